"""Prints what became of the entries in a bundle or a copy."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from ledger.search.sqlite.import_notes import NOTES_FILE
from node.api.calls.tables import ImportAnswer
from node.api.incomplete import STATUS
from node.cli.terminal.output import alarm, note, print_json, say
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.home import Home
from node.home.command_lines import command_for
from node.home.settings import FETCH_ALL_KIB
from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.transfers import warn_of_missing
from protocol import list_limits

if TYPE_CHECKING:
    from node.app.admin.copy import CopyResult


def print_admitted(answer: ImportAnswer) -> None:
    duplicates_text = _("{count} were already on this node").format(count=answer["duplicates"])
    say(_("{count} entries are new, {known}").format(count=answer["admitted"], known=duplicates_text))
    if answer["bodies"]:
        say(
            _("{count} of these were stored without their text, which has now been added").format(
                count=answer["bodies"]
            )
        )
    if void_count := answer["set_aside"].get("void"):
        say(_("left out: {count} entries that are void, because their keys were revoked").format(count=void_count))
    if waiting := {reason: count for reason, count in answer["set_aside"].items() if reason != "void"}:
        text = _("set aside: {counts} (their certificates or earlier entries have not arrived yet)")
        say(text.format(counts=counts_text(waiting)))


def counts_text(counts: Mapping[str, int]) -> str:
    """Return named counts in one line, such as "gap 2, room 1"."""
    return ", ".join(f"{name} {count}" for name, count in counts.items())


def print_copy(session: TerminalSession, copy: "CopyResult") -> int:
    """Print what a copy holds and what it lacks, and return the exit status: 1 for damage, and 9 if it lacks a file."""
    if session.json:
        lacks = {
            "unfetched_files": copy.unfetched.count,
            "unfetched_records": copy.unfetched.records,
            "missing_entries": copy.missing,
        }
        print_json({"folder": str(copy.folder), "entries": copy.entries, "root": copy.root, **lacks})
    else:
        text = _("{folder}: {entries} entries, ledger root {root}; the copy has no key, and is not a node")
        say(text.format(folder=copy.folder, entries=copy.entries, root=copy.root.hex()[:16]))
    print_notices(warn_of_missing(copy.missing))
    if not copy.is_complete and not copy.missing:
        note(_("other nodes attest entries that this node has not received; audit the copy to see which"))
    if copy.damage.has_damaged_entries:
        alarm(_("the copy has damaged entries, so keep the earlier copies; to check this node: hamkor audit"))
    if copy.damage.pieces:
        text = _("{count} pieces of attached files are damaged or missing in the copy, so keep the earlier copies")
        alarm(text.format(count=copy.damage.pieces))
    for record in copy.damage.records:
        note(_("to get the files of {id} from another node: hamkor fetch {id}").format(id=record[:10]))
    if copy.damage.has_damaged_notes:
        text = _("the list of imported rows, {path}, is damaged; put it back from an earlier copy, and keep those")
        alarm(text.format(path=session.home.path / NOTES_FILE))
    if copy.unfetched.count:
        alarm(
            _("attached files that the copy lacks, because this node never fetched them: {count}").format(
                count=copy.unfetched.count
            )
        )
        for line in list_fetch_advice(session.home, copy.unfetched.records):
            note(line)
        note(_("Then take another copy."))
    if copy.damage:
        return 1
    return STATUS if copy.unfetched.count else 0


def list_fetch_advice(home: Home, records: Sequence[str]) -> list[str]:
    """Return the lines that say how a node gets the attached files that it lacks, such as those of `records`."""
    if home.settings.fetch_kib_max == FETCH_ALL_KIB:
        lines = [_("The node fetches them while it runs, if its disk has room and a node that has them is connected.")]
    else:
        text = _("To fetch them all, set fetch_kib_max = {size} in {path} and restart the node.")
        lines = [text.format(size=FETCH_ALL_KIB, path=home.settings_path)]
    listing = cut_list(records, list_limits.STATUS_ROWS, "--json")
    if records:
        lines.append(_("To fetch those of one record, while the node runs:"))
    return [
        *lines,
        *("  " + command_for(home.path, f"fetch {record[:10]}") for record in listing.rows),
        *listing.lines("  "),
    ]
