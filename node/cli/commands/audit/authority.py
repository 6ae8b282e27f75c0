"""`hamkor authority`: the council, keys and units, now or as the writer of an entry knew them."""

from typing import Any

from ledger.authority.evaluate import Authority, Standing
from ledger.entries.causal_past import causal_past, known_authority, unknown_acts
from ledger.entries.ledger import Ledger
from ledger.records.view import entry_view, standing_view
from ledger.search.marked_records import record_marks
from node.api.masking import hide, record_id_of
from node.app.core.files import check_own
from node.app.core.input_errors import as_usage_error
from node.app.core.store import open_reader
from node.app.reading.gaps import add_node_faults
from node.app.reading.purpose import consult
from node.cli.parsing.arguments import Parser, add_why, runs
from node.cli.terminal.output import note, print_json, red, say, table
from node.cli.terminal.session import TerminalSession
from node.cli.views.entry_page import entry_line
from node.cli.views.key_changes import ended_words
from node.client.local_index import up_to_date
from node.text.formatting import when, who_of
from node.text.i18n import _
from protocol.entry import EntryId


def declare(parser: Parser) -> None:
    runs(parser, authority, "hamkor authority --at 3fa9c1d")
    parser.add_argument("--at", metavar="ENTRY", help=_("show what the author of this entry could know"))
    add_why(parser)


def authority(session: TerminalSession, *, at: str | None) -> int:
    """Run `hamkor authority`. Return 1 if --at names no entry."""
    home, marked = session.home, list[EntryId]()
    check_own(home)
    add_node_faults(session)
    with open_reader(home) as ledger:
        standing = ledger.authority
        answer: dict[str, Any] = {}
        if at:
            with as_usage_error():
                matching_ids = ledger.ids_with(at, 2)
            entry = ledger.entry(matching_ids[0]) if len(matching_ids) == 1 else None
            if entry is None:
                note(_("no entry on this node has that id, or several ids begin with it"))
                return 1
            past = causal_past(ledger, entry)
            standing = known_authority(ledger, past)
            missed = [_act_view(ledger, act.id) for act in unknown_acts(ledger, past, entry.key)]
            acts = sum(act.seq >= past.get(act.key, 0) for act in ledger.acts)
            answer = {
                "at": entry_view(ledger, entry),
                "knew": sum(past.values()),
                "logs": len(past),
                "missed": missed,
                "acts_not_known": acts,
            }
            if entry.kind in ("record", "step"):
                record = record_id_of(answer["at"])
                answer["at"]["marked"] = record_marks(ledger, up_to_date(home, ledger), [record])[record]
                marked += [record] if answer["at"]["marked"] else []
        answer |= _authority_view(ledger, standing)
    if marked and not consult(session, marked):
        hide(answer["at"])
    if session.json:
        print_json(answer)
    else:
        _say_authority(answer)
    return 0


def _act_view(ledger: Ledger, entry_id: EntryId) -> dict[str, Any]:
    entry = ledger.entry(entry_id)
    return entry_view(ledger, entry) if entry is not None else {"id": entry_id.hex()}


def _authority_view(ledger: Ledger, standing: Authority) -> dict[str, Any]:
    """Return the council, keys and units of an authority as plain values for printing."""
    members = sorted(standing.council.members.items())
    return {
        "threshold": standing.council.threshold,
        "members": [{"name": name, "title": item.title, "key": item.key} for name, item in members],
        "keys": [standing_view(ledger, item, standing) for item in _sorted_standings(standing)],
        "units": [
            {"unit": name, "title": item.title, "regions": list(item.regions)}
            for name, item in sorted(standing.units.items())
        ],
    }


def _sorted_standings(standing: Authority) -> list[Standing]:
    ranks = ("agency", "admin", "node", "officer")
    return sorted(standing.standings.values(), key=lambda item: (item.agency, ranks.index(item.rank), item.name))


def _say_authority(answer: dict[str, Any]) -> None:
    if "at" in answer:
        at = answer["at"]
        say(
            _("what {who} could know when writing {id} at {time}:").format(
                who=who_of(at), id=at["short"], time=when(at["time_ms"])
            )
        )
    names = ", ".join(item["name"] for item in answer["members"])
    say(
        _("{threshold} of {count} agencies decide: {names}").format(
            threshold=answer["threshold"], count=len(answer["members"]), names=names
        )
    )
    table(
        (_("agency"), _("rank"), _("who"), _("unit"), _("roles"), _("key"), _("ended")),
        [
            (
                row["agency"],
                _(row["rank"]),
                row["name"],
                row["unit"],
                ", ".join(map(_, row["roles"])),
                row["key"][:12],
                ended_words(row["ended"]),
            )
            for row in answer["keys"]
        ],
    )
    for unit in answer["units"]:
        say(f"{unit['unit']}: {unit['title']}, {', '.join(unit['regions']) or '-'}")
    if "at" not in answer:
        return
    if answer["missed"]:
        say()
        say(red(_("acts that concern the author, but that the entry does not show them to have known:")))
        for act in answer["missed"]:
            entry_line(act)
    say(
        _("the entry does not show that its author knew {count} acts on this node").format(
            count=answer["acts_not_known"]
        )
    )
