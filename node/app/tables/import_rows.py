"""Files become records: signed in parts, so that memory does not grow with the file, and each row only once.

A row is identified by its key, or by its file and cells (`table_rows.py`). Two agencies that import the
same table have each written theirs, and a retracted row can be imported again.
"""

import csv
import json
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache, partial
from hashlib import sha256
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple, TextIO

from keys.errors import FormatError, HamkorError, LocalError, UsageError
from keys.files import written_file
from keys.keyfile import KeyOwner
from node.app.core.files import check_target
from node.app.core.interaction import can_ask, choose
from node.app.core.plain_text_rules import never_plain
from node.app.core.session import Session
from node.app.forms.normalize import AS_WRITTEN, record_filler
from node.app.reading.prior_records import LOOKED_UP_MAX, tell_known
from node.app.reading.purpose import to_write
from node.app.records.duplicates import TwinCheck
from node.app.tables.cells import guarded, unguarded, workbook_rows
from node.app.tables.export_table import ROWS_MAX
from node.app.tables.sheet import Sheet
from node.app.tables.table_rows import FROM, WHY, Brought, quoted
from node.app.tables.write_workbook import text_into
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.progress import ProgressBar
from node.client.writing import resubmit
from node.system.clock import wall_ms
from node.text.field_lines import lines_of
from node.text.i18n import _, spoken
from node.text.labels import is_bookkeeping, label, page_lines
from protocol.body import encode_record
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.schema import record_problems

_TOGETHER: Final = 5000  # records that are compared with the ledger, signed and handed in at once
_ASK_AT_ONCE: Final = 2000
_TOLD_MAX: Final = 1000  # refused rows listed in JSON
_ABOVE_MAX: Final = 100  # rows that are no records: a title, the header
_SHOWN: Final = 3  # records that are shown before anything is signed


@dataclass
class ImportOptions:
    """How a file is to be imported. `type` is filled in once the columns have shown it."""

    type: str | None = None
    map: Path | None = None
    dry_run: bool = False
    refused: Path | None = None


@dataclass(slots=True)
class _Counts:
    """The counts of an import."""

    rows: int = 0
    fresh: int = 0
    written: int = 0
    known: int = 0
    refused: int = 0
    problems: list[tuple[int, str]] = field(default_factory=list)


class _Ready(NamedTuple):
    """A record that can be signed."""

    ids: tuple[str, ...]  # by any of which it would be here already
    draft: Draft
    fields: Mapping[str, Value]


def check_rows(sheet: Sheet) -> None:
    """Raise UsageError on a text of over ROWS_MAX rows, before anything is made of it. Cost: 2 us a row."""
    if not sheet.sheet and next(islice(sheet.rows(), ROWS_MAX + _ABOVE_MAX, None), None) is not None:
        raise _too_many(sheet.name)


def _too_many(name: str) -> UsageError:
    return UsageError("{file} has over {count} rows; cut it into parts", file=name, count=ROWS_MAX)


@contextmanager
def named_file(path: Path) -> Iterator[tuple[Path, str]]:
    """(a file that can be read again, its name); "-" is standard input."""
    if str(path) != "-":
        yield path, path.name
        return
    with tempfile.NamedTemporaryFile(prefix="hamkor-") as file:
        shutil.copyfileobj(sys.stdin.buffer, file)
        file.flush()
        yield Path(file.name), _("standard input")


def has_rows_of_0_1(session: Session) -> bool:
    """Whether rows must also be looked for by the ids that version 0.1 gave them."""
    try:
        return session.ask("imported_by_0_1") is not False
    except HamkorError:  # an older node; any other trouble is told when rows are handed in, after the table's own
        return True


def take(
    session: Session,
    brought: Iterable[Brought],
    header: Sequence[str],
    rows: int,
    name: str,
    *,
    left_out: int = 0,
    options: ImportOptions,
) -> int:
    """Write a record for each that is brought and not here yet. rows: how many there are; left_out: a total's line."""
    if rows > ROWS_MAX:
        raise _too_many(name)
    counts = _Counts()
    preview = _SHOWN if options.dry_run and not session.json else 0
    taking = _Taking(session, name, counts, preview=preview, options=options)
    waiting: list[_Ready] = []
    with _refused_rows(options.refused, header) as refuse, ProgressBar(_("rows")) as bar:
        for one in brought:
            counts.rows += 1
            ready = taking.ready(one)
            if isinstance(ready, str):
                counts.refused += 1
                counts.problems += [(one.line, ready)] if counts.refused <= _TOLD_MAX else []
                refuse(one, ready)
            else:
                waiting.append(ready)
            if len(waiting) == _TOGETHER:
                bar.clear()
                taking.hand_in(waiting)
                waiting = []
            if counts.rows % 500 == 0:
                bar.count(counts.rows, rows)
        bar.clear()
        taking.hand_in(waiting)
    _tell(session, counts, left_out, options=options)
    return 1 if counts.refused else 0


def show_first(session: Session, brought: Iterable[Brought], name: str, *, options: ImportOptions) -> None:
    """Preview the first records as they would be signed, and the faults of those that are refused."""
    preview = 1 if can_ask() else _SHOWN  # more would push the columns off the screen
    taking = _Taking(session, name, _Counts(), preview=preview, options=options)
    for one in islice(brought, _SHOWN):
        if isinstance(ready := taking.ready(one), str):
            note(_("line {line}: {reason}").format(line=one.line, reason=ready))


class _Taking:
    """The shared state of one file's import. preview: how many of its first records are shown."""

    def __init__(self, session: Session, name: str, counts: _Counts, *, preview: int, options: ImportOptions) -> None:
        self._options = options
        self._session, self._name, self._counts = session, name, counts
        self._key_path, self._owner = session.key
        filler = partial(record_filler, owner=self._owner, now_ms=wall_ms(), choose=self._choose, typed=False)
        self._filler = cache(filler)  # by type
        self._said = session.memory.choices
        self._own_row = f'["row", {quoted(name)},'  # how the ids of this file's rows begin
        self._begun = False
        self._twins = TwinCheck(session, ask=not options.dry_run)
        self._look_up = LOOKED_UP_MAX
        self._to_show = preview

    def ready(self, one: Brought) -> _Ready | str:
        """The record, or why it cannot be one."""
        if one.problem:
            return one.problem
        type_name = one.type or self._options.type or ""
        import_id = _import_id(self._owner, type_name, one)
        try:
            filled = self._filler(type_name)(one.fields)
            filled |= {"import_id": import_id, "import_file": self._file_of(one)}
            if tlp := never_plain(filled):
                return _("TLP {tlp} is not written in plain: write it with hamkor add").format(tlp=tlp)
            if problems := record_problems(type_name, filled):
                return "; ".join(spoken(problem.told) for problem in problems)
            draft: Draft = ("record", encode_record(type_name, filled), ())
        except (UsageError, FormatError) as error:
            return spoken(error.told)
        if self._to_show:
            self._to_show -= 1
            note(_("line {line} would be signed as:").format(line=one.line))
            for name, text in _preview(filled):
                note(f"    {name}: {text}")
        return _Ready(tuple(filter(None, (import_id, one.before, one.record))), draft, filled)

    def _file_of(self, one: Brought) -> str:
        """This file, or the one that a row stood in when it was refused."""
        if one.known_as.startswith(self._own_row):
            return self._name
        try:
            said = json.loads(one.known_as or "0")
        except ValueError:  # somebody changed it
            return self._name
        return (str(said[1]) if isinstance(said, list) and len(said) == 4 else "") or self._name

    def _choose(self, question: str, options: Sequence[str]) -> int:
        """Ask the user, and reuse the answer whenever the same question comes again."""
        asked = question, tuple(options)
        if asked not in self._said:
            self._said[asked] = choose(question, options)
        return self._said[asked]

    def hand_in(self, waiting: Sequence[_Ready]) -> None:
        """Sign and write those that are not here."""
        if not waiting:
            return
        with self._session.node() as node:
            if not self._options.dry_run and not self._begun:  # rows signed before a crash count as imported
                resubmit(node, self._owner.public, self._key_path, "record")
                self._begun = True
            known: set[str] = set()
            ids = [known_as for one in waiting for known_as in one.ids]
            for start in range(0, len(ids), _ASK_AT_ONCE):
                part: list[Value] = list(ids[start : start + _ASK_AT_ONCE])
                answer = node.ask("imported", ids=part, agency=self._owner.agency, **to_write(self._session))
                known.update(str(item) for item in (answer if isinstance(answer, list) else []))
        new = [one for one in waiting if known.isdisjoint(one.ids)]
        self._look_up = tell_known(self._session, [one.fields for one in new], self._look_up)
        fresh = [draft for _fields, draft in self._twins.linked([(one.fields, one.draft) for one in new])]
        self._counts.known += len(waiting) - len(fresh)
        self._counts.fresh += len(fresh)
        if fresh and not self._options.dry_run:
            self._counts.written += len(write_all(self._session, "record", fresh))


def _preview(fields: dict[str, Value]) -> list[tuple[str, str]]:
    """(name, value) of what would be signed: in words for a person who is asked, else as a map names it."""
    if can_ask():
        shown = [name for name in fields if not is_bookkeeping(name)]
        texts = {name: page_lines(name, fields[name]).replace("\n", "; ") for name in shown}
        return [
            (label(name), text.removesuffix(" 00:00") if name + AS_WRITTEN in fields else text)  # no hour is known
            for name, text in texts.items()
        ]
    return [(name, text) for name, text in lines_of(fields, "") if not name.startswith("import_")]


def _import_id(owner: KeyOwner, type_name: str, one: Brought) -> str:
    said = f"[{quoted(owner.agency)}, {quoted(type_name)}, {quoted(one.record or one.known_as)}]"
    return sha256(said.encode("utf-8", "replace")).hexdigest()[:32]


def write_all(session: Session, kind: str, drafts: list[Draft]) -> list[EntryId]:
    """Sign entries and hand them in, without a bar of their own; returns their ids."""
    return session.write(kind, drafts, show_progress=False)


# -- what is told -------------------------------------------------------------------------------------


@contextmanager
def _refused_rows(path: Path | None, header: Sequence[str]) -> Iterator[Callable[[Brought, str], None]]:
    """Takes refused rows: into a table that can be mended and imported, else as JSON lines."""
    if path is None:
        yield lambda _one, _why: None
        return
    check_target(path)
    try:
        with written_file(path, mode=0o666) as file:
            if path.suffix.lower() == ".xlsx":
                with workbook_rows(file, path.resolve().parent) as append:
                    yield _as_table(append, header)
            elif path.suffix.lower() == ".csv":
                with text_into(file, "utf-8-sig") as out:
                    writer = csv.writer(out, delimiter=";")
                    yield _as_table(lambda cells: writer.writerow(map(guarded, cells)), header)
            else:
                with text_into(file) as out:
                    yield _as_lines(out)
    except OSError as error:
        raise LocalError("{refused}: {strerror}", refused=path, strerror=error) from None


def _as_lines(out: TextIO) -> Callable[[Brought, str], None]:
    def refuse(one: Brought, why: str) -> None:
        out.write(json.dumps({"line": one.line, "reason": why}, ensure_ascii=False) + "\n")

    return refuse


def _as_table(append: Callable[[Sequence[str]], object], header: Sequence[str]) -> Callable[[Brought, str], None]:
    """A writer of refused rows: the reason, the original cells, and the id by which a later import knows the row."""
    kept = [at for at, name in enumerate(header) if name not in (WHY, FROM)]
    append([WHY, *(unguarded(header[at]) for at in kept), FROM])

    def refuse(one: Brought, why: str) -> None:
        cells = [one.cells[at] if at < len(one.cells) else "" for at in kept] if one.cells else [""] * len(kept)
        append([unguarded(cell) for cell in [why, *cells, *one.cells[len(header) :], one.known_as]])

    return refuse


def _tell(session: Session, counts: _Counts, left_out: int, *, options: ImportOptions) -> None:
    if session.json:
        print_json(
            {
                "rows": counts.rows,
                "written": counts.written,
                "known": counts.known,
                "refused": counts.refused,
                "would_write": counts.fresh,
                "problems": [{"line": line, "reason": why} for line, why in counts.problems],
            }
        )
        return
    for line, why in islice(counts.problems, 20):
        note(_("line {line}: {reason}").format(line=line, reason=why))
    if counts.refused > 20:
        note(_("and {count} more").format(count=counts.refused - 20))
    if counts.refused and options.refused is not None:
        note(_("the refused rows are in {file}").format(file=options.refused))
    elif counts.refused and can_ask():
        note(_("to get the refused rows as a table to mend, add: --refused refused.xlsx"))
    if left_out:
        note(_("line {line} is a total of the others, and was left out").format(line=left_out))
    if options.dry_run:
        message = _("{rows} rows: {fresh} would be written, {known} are here already, {refused} are refused")
    else:
        message = _("{rows} rows: {written} written, {known} were here already, {refused} refused")
    values: Mapping[str, int] = {
        "rows": counts.rows,
        "fresh": counts.fresh,
        "written": counts.written,
        "known": counts.known,
        "refused": counts.refused,
    }
    say(message.format(**values))
