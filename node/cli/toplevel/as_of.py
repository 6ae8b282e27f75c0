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
from typing import Final

from keys.errors import LocalError, UsageError
from keys.files import delete_durably, owned_folder
from keys.paths import exists
from ledger.authority.evaluate import Standing
from ledger.entries.as_of import Lacking, checkpoint_at, lacking, replay
from ledger.entries.checkpoint_store import Stated, latest, survey
from ledger.entries.eraser import copy_erasure_states, emptied
from ledger.entries.ledger import Ledger, create
from ledger.records.view import author_view, short_id
from ledger.search.language.moments import span
from ledger.search.sqlite.projection import Projection
from node.app.core.store import open_reader
from node.cli.parsing.adapter import session_of
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import note, print_json, say, table
from node.cli.terminal.progress import progress
from node.cli.terminal.session import TerminalSession
from node.cli.toplevel.dispatch import dispatch
from node.cli.toplevel.parser import parse
from node.home import Home
from node.home.layout import Past, create_home
from node.home.settings import Settings
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.i18n import _

_COPIES_MAX: Final = 4
_READING: Final = ("find", "show", "history", "stats", "log")
_DIGITS_MIN: Final = 7  # a shorter word is read as a time, not as a checkpoint's id


def declare(parser: Parser) -> None:
    runs(parser, as_of, "hamkor as-of imt-4 2026-03-14T22:40 find geroin")
    parser.add_argument(
        "node",
        metavar="NODE_OR_UNIT",
        help=_("the node whose checkpoints to use: a name, a unit or a key's first digits"),
    )
    parser.add_argument(
        "moment",
        metavar="TIME_OR_CHECKPOINT",
        help=_(
            "a checkpoint's id, or a time by that node's clock (2026-03-14, 2026-03-14T22:40, 7d) to use its last "
            "checkpoint up to then"
        ),
    )
    parser.add_argument("words", nargs=REMAINDER, metavar="COMMAND", help=_("the command to run for that moment"))


def as_of(session: TerminalSession, *, node: str, moment: str, words: list[str]) -> int:
    """Run a reading command on what a node held at a checkpoint.

    Return that command's exit status; 1 if that state cannot be shown, and 2 if the node's name is ambiguous.
    """
    inner = parse(words)
    if inner.typed not in _READING or getattr(inner, "follow", False):
        raise UsageError("as-of needs a command and its arguments: find, show, history, stats or log")
    as_json = inner.json or session.json
    session.charter_option = session.charter_option or inner.source_charter
    home = session.home
    with open_reader(home) as ledger:
        attester = _find_node(ledger, node, as_json=as_json)
        if attester is None:
            return 2
        checkpoint = _find_checkpoint(ledger, attester, moment)
        if checkpoint is None:
            note(_("this node has no checkpoint of {name} from that time or earlier").format(name=attester.name))
            return 1
        header = _format_header(ledger, attester, checkpoint)
        with ledger.storage.read() as reader:
            missing = lacking(reader, checkpoint.state)
        if missing:
            _print_missing(ledger, header, missing)
            return 1
        path = _get_or_build_copy(home, ledger, checkpoint)
    if path is None:
        note(header)
        note(
            _(
                "this copy does not match the checkpoint of {name}. Either the checkpoint is wrong, or entries "
                "missing from this node changed which ones are valid. Run: hamkor audit"
            ).format(name=attester.name)
        )
        return 1
    is_for_program = as_json or getattr(inner, "format", "text") != "text"
    (note if is_for_program else say)(header)
    past = Home(path, past=Past(home.path, checkpoint.time_ms, home.source))
    return dispatch(inner, replace(session_of(inner), command=f"as-of {inner.typed}", json=as_json, past=past))


# -- whose, and when ------------------------------------------------------------------------------


def _find_node(ledger: Ledger, name: str, *, as_json: bool) -> Standing | None:
    """Return the node with this name, unit or key. If several match, print them and return None."""
    wanted = name.casefold()
    all_nodes = [standing for _key, standing in sorted(ledger.authority.standings.items()) if standing.rank == "node"]
    nodes = [
        node for node in all_nodes if node.key.hex().startswith(wanted) or wanted in (node.name.casefold(), node.unit)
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
                | {
                    "checkpoint": checkpoint.id.hex() if checkpoint else None,
                    "time_ms": checkpoint.time_ms if checkpoint else None,
                }
                for node, checkpoint in rows
            ]
        )
    else:
        table(
            (_("node"), _("key"), _("last checkpoint")),
            [
                (node.name, node.key.hex()[:12], when(checkpoint.time_ms) if checkpoint else _("never"))
                for node, checkpoint in rows
            ],
        )
    note(_("{name} matches all of these nodes; give the name or key of one").format(name=name))
    return None


def _find_checkpoint(ledger: Ledger, node: Standing, moment: str) -> Stated | None:
    """Return the checkpoint whose id begins with `moment`, or the node's last one by that time; None if it has none."""
    digits = moment.strip().lower()
    if len(digits) >= _DIGITS_MIN and set(digits) <= set("0123456789abcdef"):
        return _find_checkpoint_by_id(ledger, node, digits)
    until_ms = span("until", moment, wall_ms())[1]
    with ledger.storage.read() as reader:
        return checkpoint_at(reader, node.key, until_ms - 1)


def _find_checkpoint_by_id(ledger: Ledger, node: Standing, digits: str) -> Stated:
    """Return the node's complete checkpoint whose id begins with `digits`. Raises UsageError."""
    entries = [entry for entry_id in ledger.ids_with(digits) if (entry := ledger.entry(entry_id)) is not None]
    if len(entries) == 1 and (entries[0].kind, entries[0].key) == ("checkpoint", node.key):
        with ledger.storage.read() as reader:
            checkpoint = latest(reader, node.key, entries[0].seq + 1)
        if checkpoint is not None and checkpoint.id == entries[0].id:
            return checkpoint
    raise UsageError("{id} is not a complete checkpoint of {name}", id=digits, name=node.name)


def _format_header(ledger: Ledger, node: Standing, stated: Stated) -> str:
    return _("as of checkpoint {id} of {name} ({agency}/{unit}), {time} by its clock, {entries} entries").format(
        id=short_id(ledger, stated.id),
        name=node.name,
        agency=node.agency,
        unit=node.unit or "-",
        time=when(stated.time_ms),
        entries=stated.whole.entries,
    )


def _print_missing(ledger: Ledger, header: str, missing: Sequence[Lacking]) -> None:
    """Print which logs lack entries that the checkpoint covers."""
    note(header)
    note(_("that state cannot be shown, because this node lacks some of its entries:"))
    for gap in missing:
        view = author_view(ledger.authority, gap.key)
        name = f"{view['name']} ({view['agency']})" if view["name"] else gap.key.hex()[:12]
        if gap.other:
            note("  " + _("{name}: that node held another branch of this log").format(name=name))
        else:
            note("  " + _("{name}: {count} entries are missing").format(name=name, count=gap.count))


# -- the copy -------------------------------------------------------------------------------------


def _get_or_build_copy(home: Home, ledger: Ledger, stated: Stated) -> Path | None:
    """Return the path of a home that holds the checkpoint's state, building it if needed, and delete the oldest copies.

    Return None if the copy's root differs from the one that the checkpoint attests.
    """
    path = home.pasts_path / stated.id.hex()
    try:
        with _lock_folder(home.pasts_path):
            if exists(path) and not _has_current_erasures(path, ledger):
                delete_durably(path)
            if not exists(path):
                for leftover in home.pasts_path.glob(".*.part"):  # of a run that was interrupted
                    delete_durably(leftover)
                part = path.with_name(f".{path.name}.part")
                if not _build_copy(part, ledger, stated):
                    delete_durably(part)
                    return None
                part.rename(path)
            os.utime(path)
            copies = [folder for folder in home.pasts_path.iterdir() if not folder.name.startswith(".")]
            for old in sorted(copies, key=lambda folder: folder.stat().st_mtime_ns)[:-_COPIES_MAX]:
                delete_durably(old)
    except OSError as error:
        raise LocalError(
            "{folder} cannot be used: {why}; it is safe to delete it", folder=home.pasts_path, why=error.strerror
        ) from None
    return path


def _has_current_erasures(path: Path, ledger: Ledger) -> bool:
    """Return whether no texts were closed, reopened or erased since the copy at `path` was made."""
    with closing(Home(path).open_store(readonly=True)) as storage, storage.read() as reader:
        return emptied(reader) == ledger.emptied()


def _build_copy(path: Path, ledger: Ledger, stated: Stated) -> bool:
    """Create a home with the checkpoint's state and index it. Return whether its root is the attested one."""
    copy = create_home(path, ledger.charter_file, Settings())
    with closing(copy.open_store()) as storage:
        target = create(storage, ledger.charter_file)
        total = stated.whole.entries
        replay(ledger.storage, target, stated.state, lambda done: progress(_("copied"), done, total))
        with storage.read() as reader:
            if survey(reader).root != stated.whole.root:
                return False
        with ledger.storage.read() as reader, storage.write() as txn:
            copy_erasure_states(reader, txn)
        projection = Projection(copy.search_path)
        while projection.catch_up(target):
            progress(_("indexed"), projection.cursor(), total)
    return True


@contextmanager
def _lock_folder(folder: Path) -> Iterator[None]:
    """Hold the lock that lets one process at a time create or delete copies. Raises OSError."""
    owned_folder(folder)
    descriptor = os.open(folder / ".lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)
