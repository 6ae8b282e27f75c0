"""Checking: what an auditor does, who trusts the charter and nothing else."""

import argparse
import subprocess
import sys
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from dataclasses import replace
from pathlib import Path
from time import perf_counter
from typing import Final

from keys.errors import FormatError, HamkorError, KeyFileError, LocalError, StorageError
from keys.files import replace_file
from keys.keyfile import load_key_file, read_owner
from keys.signing import SigningKey
from keys.translatable import told
from ledger.audit import audit_source
from ledger.audit.compare import Compared, Comparison, compare
from ledger.audit.earlier_audit import CheckpointName
from ledger.audit.finding import Finding
from ledger.audit.resume_file import JOURNAL_BYTES_MAX, Journal, read_journal
from ledger.audit.resume_file import MAGIC as JOURNAL_MAGIC
from ledger.audit.source import BundleSource, StoreSource
from ledger.audit.state import Options
from ledger.entries.ledger import other_layout
from ledger.storage.layout import FORMAT, FORMAT_ERASED
from ledger.storage.lmdb_store import open_lmdb, was_copied_open
from node.bundle_import import DAMAGED
from node.children import python
from node.commands.checking.worker_processes import on_all_cores
from node.home import SETTINGS, Home
from node.i18n import _, noted, spoken
from node.pages.audit_page import audit_csv, audit_page, print_audit
from node.render import fit, note, print_json, room
from node.session import read_file, unlock, write_new
from node.session.received import handed
from node.session.settled_store import settled_view
from protocol.bundle import is_bundle, is_damaged
from protocol.charter import Charter, decode_charter_file, verify_charter
from protocol.checkpoint import NOTE_BYTES_MAX, read_note

UNREADABLE: Final = 2
INTERRUPTED: Final = 130
_BAR: Final = 24  # characters
_SAVE_EVERY_S: Final = 30.0


def audit(args: argparse.Namespace) -> int:
    """`audit`: exit 0 sound, 1 faulty, 2 unreadable, 130 when it was interrupted."""
    try:
        charter = verify_charter(decode_charter_file(handed(args.charter, "charter")))
        for path in (args.csv, args.html):
            if path is not None and path.exists():
                raise LocalError("{path} exists already; nothing was changed", path=path)
        work = _Work(args, charter)
    except HamkorError as error:
        return _unreadable(args, error)
    try:
        found = work.run()
        if args.csv is not None:
            write_new(args.csv, audit_csv(found))
        if args.html is not None:
            write_new(args.html, audit_page(found, charter.network))
    except KeyboardInterrupt:
        return work.interrupted()
    except HamkorError as error:
        work.save()
        return _unreadable(args, error)
    if args.json:
        print_json(found)
    else:
        print_audit(found, charter.network)
    return 0 if found["verdict"] == "sound" else 1


def _unreadable(args: argparse.Namespace, error: HamkorError) -> int:
    if args.json:
        print_json({"verdict": "unreadable", "why": str(error)})
    note(f"hamkor: {_('unreadable: {why}').format(why=' '.join(spoken(error.told).split()))}")
    return UNREADABLE


class _Work:
    """One audit, of one source or several, that may be interrupted."""

    def __init__(self, args: argparse.Namespace, charter: Charter) -> None:
        self._sources: list[Path] = args.sources
        self._resume: Path = args.resume or Path(f"{args.sources[0].name or 'ledger'}.resume")
        self._charter = charter
        self._journal = Journal(charter.network_id)
        if args.resume is not None and args.resume.exists():
            self._journal = read_journal(
                read_file(args.resume, JOURNAL_BYTES_MAX, "what an interrupted audit left"), charter.network_id
            )
        self._meter = _Meter()
        self._damaged: dict[str, str] = {}  # source -> how it came to be so, where that is nobody's fault
        self._saved = perf_counter()
        key = None if args.key is None else _readers_key(args)
        self._options = Options(on_all_cores, self._journal, _mark(args.since), self._tell, key)

    def run(self) -> dict[str, object]:
        """The report, as it is printed with --json."""
        with ExitStack() as stack:
            compared: list[Compared] = []
            for path in self._sources:
                self._meter.of(path.name if len(self._sources) > 1 else "")
                if path.is_dir() and was_copied_open(_store(path)) and not _can_be_read(_store(path)):
                    raise StorageError(_COPIED)
                source = _opened(path, self._charter, stack)
                try:
                    audited = audit_source(source, self._charter, self._options)
                except OSError as error:
                    raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
                compared.append(Compared(str(path), audited, source.ids_at))
                if not audited.report.sound and (why := _why_damaged(path)):
                    self._damaged[str(path)] = why
            whole = [source for source in compared if source.name not in self._damaged]  # what others lack is no fault
            together = compare(whole) if len(whole) > 1 else Comparison((), (), 0, 0)
        self._meter.end()
        if self._is_ours():
            with suppress(OSError):
                self._resume.unlink(missing_ok=True)  # what it said is in the report now
        found = _as_json(compared, together, self._resumed())
        reports = found["sources"] if len(compared) > 1 else [found]
        assert isinstance(reports, list)
        for report in reports:
            if report["source"] in self._damaged:
                report["damaged"] = self._damaged[report["source"]]
        return found

    def interrupted(self) -> int:
        """Keep what was checked, and say how to go on."""
        self._meter.end()
        if self.save():
            told = _("interrupted; what was checked is kept: give --resume {file} to go on")
            note(f"hamkor: {told.format(file=self._resume)}")
        return INTERRUPTED

    def save(self) -> bool:
        """Write down what was checked. A disk that is full is no reason to stop."""
        if not self._journal.met:
            return False
        if self._resume.exists() and not self._is_ours():
            note("hamkor: " + _("{file} is another file, and stays as it is").format(file=self._resume))
            return False
        try:
            replace_file(self._resume, self._journal.encode())
        except OSError as error:
            told = _("{file} cannot be written: {why}").format(file=self._resume, why=error.strerror)
            note(f"hamkor: {told}")
            return False
        return True

    def _is_ours(self) -> bool:
        with suppress(OSError), self._resume.open("rb") as file:
            return file.read(len(JOURNAL_MAGIC)) == JOURNAL_MAGIC
        return False

    def _tell(self, entries: int, part: float) -> None:
        self._meter.at(entries, part)
        if perf_counter() - self._saved > _SAVE_EVERY_S:
            self._saved = perf_counter()
            self.save()

    def _resumed(self) -> tuple[Finding, ...]:
        lost = self._journal.lost()
        if not lost:
            return ()
        found = told(
            "{lost} of the {count} stretches that were checked before are not here as they were",
            lost=lost,
            count=len(self._journal.known),
        )
        means = told("the source has grown, or was changed since; what is here was checked anew")
        return (Finding("resumed", None, None, None, found, "", means),)


def _readers_key(args: argparse.Namespace) -> SigningKey:
    """The key in --key. That of a node may have no passphrase, and then none is asked for."""
    if read_owner(args.key).rank == "node" and args.passphrase_fd is None:
        with suppress(KeyFileError):
            return load_key_file(args.key, b"")[0]
    return unlock(args, args.key, "officer", "node", "admin")[0]


def _mark(since: str | None) -> CheckpointName | None:
    """What --since names: the beginning of an id, or a file with a signed note."""
    if since is None or (not Path(since).is_file() and set(since) <= set("0123456789abcdef")):
        return since
    return read_note(read_file(Path(since), NOTE_BYTES_MAX, "a signed note"))


_COPIED: Final = noted(
    "this home was copied while its node wrote to it, so it holds parts of several moments, which says nothing about"
    " anybody: copy it again with hamkor copy"
)


def _store(path: Path) -> Path:
    """The store of a home, or the folder itself."""
    return path / "store" if (path / SETTINGS).exists() else path


def _can_be_read(store: Path) -> bool:
    command, environment = python("ledger.storage.read_check", str(store))
    done = subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
    return done.returncode == 0


def _why_damaged(path: Path) -> str:
    """How a source came to be faulty, where that is known and says nothing about who wrote in it; else ""."""
    if path.is_dir():
        return _COPIED if was_copied_open(_store(path)) else ""
    with path.open("rb") as file:
        return DAMAGED if is_damaged(file) else ""


def _opened(path: Path, charter: Charter, stack: ExitStack) -> BundleSource | StoreSource:
    """A home, the folder of a store, or a bundle. Raises LocalError, FormatError or HomeError."""
    if path.is_dir():
        storage = open_lmdb(_store(path), readonly=True)
        stack.callback(storage.close)
        view, _settled = stack.enter_context(settled_view(Home(path), storage))  # a home whose node runs may be behind
        layout = view.get("meta", b"format") or b""
        if layout.isdigit() and layout not in (FORMAT, FORMAT_ERASED):
            raise other_layout(layout)  # it would look damaged
        return StoreSource(view, charter)
    try:
        file = stack.enter_context(path.open("rb"))
        known = is_bundle(file)
        file.seek(0)
    except OSError as error:
        raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
    if not known:
        raise FormatError("{path} is no hamkor bundle, nor a home", path=path)
    return BundleSource(file, charter)


def _as_json(compared: Sequence[Compared], together: Comparison, more: tuple[Finding, ...]) -> dict[str, object]:
    """One source: its report. Several: the reports by source, and what shows beside them."""
    if len(compared) == 1:
        report = compared[0].audited.report
        report = replace(report, notes=(*report.notes, *more), note_count=report.note_count + len(more))
        return {"source": compared[0].name, **report.to_json()}
    reports = [source.audited.report for source in compared]
    sound = all(report.sound for report in reports) and together.fault_count == 0
    notes = (*together.notes, *more)
    return {
        "verdict": "sound" if sound else "faulty",
        "network": reports[0].network.hex(),
        "sources": [{"source": source.name, **source.audited.report.to_json()} for source in compared],
        "faults": [fault.to_json() for fault in together.faults],
        "fault_count": together.fault_count,
        "notes": [item.to_json() for item in notes],
        "note_count": together.note_count + len(more),
    }


class _Meter:
    """A line on standard error, if that is a terminal: how much is read, how fast, how long it will take."""

    def __init__(self) -> None:
        self._shown = sys.stderr.isatty()
        self._name = ""
        self._began = self._last = perf_counter()

    def of(self, name: str) -> None:
        """Begin with a source."""
        self._name = name
        self._began = perf_counter()

    def at(self, entries: int, part: float) -> None:
        """So much is read; drawn at most ten times a second."""
        now = perf_counter()
        if not self._shown or now - self._last < 0.1:
            return
        self._last = now
        rate = entries / max(now - self._began, 1e-9)
        left_s = int((now - self._began) * (1 - part) / part) if part else 0
        full = int(_BAR * part)
        eta = f"{left_s // 3600}:{left_s // 60 % 60:02}:{left_s % 60:02}"
        told = _("{entries} entries, {rate} a second, {eta} left").format(entries=entries, rate=int(rate), eta=eta)
        line = f"[{'#' * full}{'.' * (_BAR - full)}] {told}"
        sys.stderr.write(f"\r{fit(self._name, room() - len(line) - 2)} {line}\x1b[K")  # a line that wraps would stay
        sys.stderr.flush()

    def end(self) -> None:
        """Clear the line."""
        if self._shown:
            sys.stderr.write("\r\x1b[K")
            sys.stderr.flush()
