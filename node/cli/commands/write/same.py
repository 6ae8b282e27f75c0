"""`hamkor same`: say that two seizures are one event, or that two records are of one person."""

from keys.errors import UsageError
from node.api.calls.seizures import SeizureQuestionsAnswer
from node.app.core.interaction import can_ask, new_action
from node.app.core.results import WriteResult
from node.app.records import links
from node.app.records.same import answer_person_pairs, declare_same, list_open_person_pairs, show_person_pair
from node.app.subjects.likely_pairs import OpenPersonPairs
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
        help=_("the first seizure or person; without ids, you are asked about each undecided pair of your agency"),
    )
    parser.add_argument("other", nargs="?", help=_("the first digits of the record's id"))
    parser.add_argument(
        "--no", action="store_true", help=_("mark them as two different seizures or people, and do not ask again")
    )
    parser.add_argument("--remove", action="store_true", help=_("undo an earlier answer"))
    add_key(parser)


def same(
    session: TerminalSession, *, id_: str | None, other: str | None, remove: bool, no: bool = False
) -> int | WriteResult:
    """Answer for the two records that are named, or go through all open pairs. Exits with 1 if there are none."""
    if id_ and other:
        return declare_same(session, id_=id_, other=other, remove=remove, no=no)
    if id_ or remove or no:
        raise UsageError("name both records: hamkor same ID ID")
    answer, persons = links.find_open_pairs(session), list_open_person_pairs(session)
    status = 0 if answer["pairs"] or persons.pairs else 1
    if session.json:
        answer.pop("rows", None)  # they only tell the node which readings to log
        rows = [pair.describe_for_programs() for pair in persons.pairs]
        print_json({**answer, "persons": rows, "more_persons": persons.is_incomplete})
        return status
    with new_action():
        written = _offer_seizures(session, answer)
    written += _offer_persons(session, persons)
    return written if can_ask() and not status else status


def _offer_seizures(session: TerminalSession, answer: SeizureQuestionsAnswer) -> WriteResult:
    pairs = answer["pairs"]
    if answer["more"]:
        note(_("not compared with all seizures of other units: {why}").format(why=_("there are too many")))
    note(_("Possibly already reported by another unit: {count}").format(count=len(pairs)))
    if pairs and can_ask():
        return links.answer_open_pairs(session, pairs)
    for own_report, twin in pairs:
        show_pair((report_text(own_report), report_text(twin)))
        note(f"    hamkor same {own_report['short']} {twin['short']} [--no]")
    return WriteResult()


def _offer_persons(session: TerminalSession, persons: OpenPersonPairs) -> WriteResult:
    if persons.is_incomplete:
        note(_("not compared with the persons on record: {why}").format(why=_("there are too many")))
    if not persons.pairs:
        return WriteResult()
    note(_("Persons who may be on record twice: {count}").format(count=len(persons.pairs)))
    if session.is_answering:
        return answer_person_pairs(session, persons.pairs)
    for pair in persons.pairs:
        show_person_pair(pair)
        note(f"    hamkor same {pair.own['short']} {pair.other['short']} [--no]")
    return WriteResult()
