"""`hamkor same`: say that two seizures are one event; it counts once when both agencies agree."""

from keys.errors import UsageError
from node.app.core.interaction import can_ask
from node.app.core.results import WriteResult
from node.app.records import links
from node.app.writing.duplicates import report_text, show_pair
from node.cli.parsing.arguments import Parser, add_key, runs
from node.cli.terminal.output import note, print_json
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, same, "hamkor same 3fa9c1d 77be012")
    parser.add_argument(
        "id",
        nargs="?",
        help=_("the first seizure; without ids, you are asked about each undecided pair of your agency"),
    )
    parser.add_argument("other", nargs="?", help=_("the first digits of the record's id"))
    parser.add_argument(
        "--no", action="store_true", help=_("mark them as two different seizures, and do not ask again")
    )
    parser.add_argument("--remove", action="store_true", help=_("undo an earlier answer"))
    add_key(parser)


def same(
    session: TerminalSession, *, id_: str | None, other: str | None, remove: bool, no: bool = False
) -> int | WriteResult:
    """Answer for the two seizures that are named, or go through all open pairs. Exits with 1 if there are none."""
    if id_ and other:
        return links.declare_same_seizure(session, id_=id_, other=other, remove=remove, no=no)
    if id_ or remove or no:
        raise UsageError("name both seizures: hamkor same ID ID")
    answer = links.find_open_pairs(session)
    pairs = answer["pairs"]
    if session.json:
        answer.pop("rows", None)  # they only tell the node which readings to log
        print_json(answer)
        return 0 if pairs else 1
    if answer["more"]:
        note(_("not compared with all seizures of other units: {why}").format(why=_("there are too many")))
    note(_("Possibly already reported by another unit: {count}").format(count=len(pairs)))
    if pairs and can_ask():
        return links.answer_open_pairs(session, pairs)
    for own_report, twin in pairs:
        show_pair((report_text(own_report), report_text(twin)))
        note(f"    hamkor same {own_report['short']} {twin['short']} [--no]")
    return 0 if pairs else 1
