"""`hamkor as-of`: what a node held when it signed a checkpoint: find, show, history, stats, log.

The entries of the checkpoint's state are copied into a small home of their own, `as-of/CHECKPOINT` in this node's home,
and the command runs there. The newest few copies are kept; all may be deleted at any time.
"""

import fcntl
import os
from argparse import REMAINDER
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import replace
from pathlib import Path
from shutil import rmtree
from typing import Final

from keys.errors import LocalError, UsageError
from keys.files import owned_folder
from ledger.authority.evaluate import Standing
from ledger.entries.as_of import Lacking, checkpoint_at, lacking, replay
from ledger.entries.checkpoint_store import Stated, latest, survey
from ledger.entries.eraser import emptied, tell_copy
from ledger.entries.ledger import Ledger, create
from ledger.records.view import author_view, short_id
from ledger.search.language.moments import span
from ledger.search.sqlite.projection import Projection
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.cli.parsing.adapter import session_of
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import note, print_json, say, table
from node.cli.terminal.progress import progress
from node.cli.toplevel.dispatch import dispatch
from node.cli.toplevel.parser import parse
from node.home import Home
from node.home.layout import Past, Settings, create_home
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.i18n import _

_KEPT: Final = 4  # copies
_READING: Final = ("find", "show", "history", "stats", "log")
_DIGITS_MIN: Final = 7  # of a checkpoint's id, where a time might be meant


def declare(parser: Parser) -> None:
    """The arguments of `as-of`."""
    runs(parser, as_of, "hamkor as-of imt-4 2026-03-14T22:40 find geroin")
    parser.add_argument("node", metavar="NODE_OR_UNIT", help=_("whose checkpoints; a key's first digits will do"))
    parser.add_argument(
        "moment",
        metavar="TIME_OR_CHECKPOINT",
        help=_("its last checkpoint by then, by its clock (2026-03-14, 2026-03-14T22:40, 7d), or a checkpoint's id"),
    )
    parser.add_argument("words", nargs=REMAINDER, metavar="COMMAND", help=_("the command to run for that moment"))


def as_of(session: Session, *, node: str, moment: str, words: list[str]) -> int:
    """`as-of`: exit 1 where that cannot be shown, else as the command that is run."""
    inner = parse(words)
    if inner.typed not in _READING or getattr(inner, "follow", False):
        raise UsageError("as-of needs a command and its arguments: find, show, history, stats or log")
    as_json = inner.json or session.json
    home = session.home
    with open_reader(home) as ledger:
        attester = _node_named(ledger, node, as_json=as_json)
        if attester is None:
            return 2
        stated = _find_checkpoint(ledger, attester, moment)
        if stated is None:
            note(_("no checkpoint of {name} from that time or earlier is here").format(name=attester.name))
            return 1
        header = _header(ledger, attester, stated)
        with ledger.storage.read() as reader:
            missing = lacking(reader, stated.state)
        if missing:
            _say_missing(ledger, header, missing)
            return 1
        path = _copy(home, ledger, stated)
    if path is None:
        note(header)
        note(
            _(
                "this copy does not match the checkpoint of {name}. Either the checkpoint is wrong, or entries "
                "that are "
                "missing here changed which ones are valid. Run: hamkor audit"
            ).format(name=attester.name)
        )
        return 1
    programs = as_json or getattr(inner, "format", "text") != "text"
    (note if programs else say)(header)
    past = Home(path, past=Past(home.path, stated.time_ms))
    return dispatch(inner, replace(session_of(inner), command=f"as-of {inner.typed}", json=as_json, past=past))


# -- whose, and when ------------------------------------------------------------------------------


def _node_named(ledger: Ledger, name: str, *, as_json: bool) -> Standing | None:
    """The node that is meant; where it may be several they are listed, with their last checkpoints, and None."""
    wanted = name.casefold()
    nodes = [
        standing
        for _key, standing in sorted(ledger.authority.standings.items())
        if standing.rank == "node"
        and (standing.key.hex().startswith(wanted) or wanted in (standing.name.casefold(), standing.unit))
    ]
    if not nodes:
        raise UsageError("no node has the name, unit or key {name}; see: hamkor peers", name=name)
    if len(nodes) == 1:
        return nodes[0]
    with ledger.storage.read() as reader:
        rows = [(node, latest(reader, node.key)) for node in nodes]
    if as_json:
        print_json(
            [
                author_view(ledger.authority, node.key)
                | {"checkpoint": known.id.hex() if known else None, "time_ms": known.time_ms if known else None}
                for node, known in rows
            ]
        )
    else:
        table(
            (_("node"), _("key"), _("last checkpoint")),
            [(node.name, node.key.hex()[:12], when(known.time_ms) if known else _("never")) for node, known in rows],
        )
    note(_("{name} may be any of these nodes; give one's name or key").format(name=name))
    return None


def _find_checkpoint(ledger: Ledger, node: Standing, moment: str) -> Stated | None:
    """The checkpoint that is meant: by its id, or the node's last by a time."""
    digits = moment.strip().lower()
    if len(digits) >= _DIGITS_MIN and set(digits) <= set("0123456789abcdef"):
        return _by_id(ledger, node, digits)
    until_ms = span("until", moment, wall_ms())[1]
    with ledger.storage.read() as reader:
        return checkpoint_at(reader, node.key, until_ms - 1)


def _by_id(ledger: Ledger, node: Standing, digits: str) -> Stated:
    found = [entry for known in ledger.ids_with(digits) if (entry := ledger.entry(known)) is not None]
    if len(found) == 1 and (found[0].kind, found[0].key) == ("checkpoint", node.key):
        with ledger.storage.read() as reader:
            stated = latest(reader, node.key, found[0].seq + 1)
        if stated is not None and stated.id == found[0].id:
            return stated
    raise UsageError("{id} is not a complete checkpoint of {name}", id=digits, name=node.name)


def _header(ledger: Ledger, node: Standing, stated: Stated) -> str:
    return _("as of checkpoint {id} of {name} ({agency}/{unit}), {time} by its clock, {entries} entries").format(
        id=short_id(ledger, stated.id),
        name=node.name,
        agency=node.agency,
        unit=node.unit or "-",
        time=when(stated.time_ms),
        entries=stated.whole.entries,
    )


def _say_missing(ledger: Ledger, header: str, missing: Sequence[Lacking]) -> None:
    note(header)
    note(_("not all of it is here, so it cannot be shown:"))
    for item in missing:
        view = author_view(ledger.authority, item.key)
        name = f"{view['name']} ({view['agency']})" if view["name"] else item.key.hex()[:12]
        if item.other:
            note("  " + _("{name}: that node held another branch of this log").format(name=name))
        else:
            note("  " + _("{name}: {count} entries are not here").format(name=name, count=item.count))


# -- the copy -------------------------------------------------------------------------------------


def _copy(home: Home, ledger: Ledger, stated: Stated) -> Path | None:
    """The home that holds the state, made where it is not there; None where its root is another than attested."""
    path = home.pasts_path / stated.id.hex()
    try:
        with _alone(home.pasts_path):
            if path.exists() and not _knows_what_went(path, ledger):
                rmtree(path)
            if not path.exists():
                for left in home.pasts_path.glob(".*.part"):  # of a run that was interrupted
                    rmtree(left)
                part = path.with_name(f".{path.name}.part")
                if not _build(part, ledger, stated):
                    rmtree(part)
                    return None
                part.rename(path)
            os.utime(path)
            copies = [item for item in home.pasts_path.iterdir() if not item.name.startswith(".")]
            for old in sorted(copies, key=lambda item: item.stat().st_mtime_ns)[:-_KEPT]:
                rmtree(old)
    except OSError as error:
        raise LocalError(
            "{folder} cannot be used: {why}; it may be deleted", folder=home.pasts_path, why=error.strerror
        ) from None
    return path


def _knows_what_went(path: Path, ledger: Ledger) -> bool:
    """Whether no texts were closed, opened again or erased since the copy was made."""
    with closing(Home(path).open_store(readonly=True)) as storage, storage.read() as reader:
        return emptied(reader) == ledger.emptied()


def _build(path: Path, ledger: Ledger, stated: Stated) -> bool:
    """Fill a home with the state and index it; whether its root is the one attested."""
    copy = create_home(path, ledger.charter_file, Settings())
    with closing(copy.open_store()) as storage:
        target = create(storage, ledger.charter_file)
        total = stated.whole.entries
        replay(ledger.storage, target, stated.state, lambda done: progress(_("copied"), done, total))
        with storage.read() as reader:
            if survey(reader).root != stated.whole.root:
                return False
        with ledger.storage.read() as reader, storage.write() as txn:
            tell_copy(reader, txn)
        projection = Projection(copy.search_path)
        while projection.catch_up(target):
            progress(_("indexed"), projection.cursor(), total)
    return True


@contextmanager
def _alone(folder: Path) -> Iterator[None]:
    """One at a time makes or deletes copies. Raises OSError."""
    owned_folder(folder)
    descriptor = os.open(folder / ".lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)
