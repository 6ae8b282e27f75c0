"""`hamkor same`: say that two seizures are one event; it counts once when both agencies agree."""

from typing import Any, cast

from keys.errors import UsageError
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT
from node.cli.arguments import Parser, add_key, runs
from node.commands.records.link import write_link
from node.commands.records.same_seizure import ask_same, report_text, show_pair
from node.commands.records.write import tell_ids
from node.i18n import _
from node.render import note, print_json
from node.session import Session
from node.session.answers import answer_map
from node.session.prompt import can_ask
from protocol.body import encode_step
from protocol.entry import EntryId
from protocol.frame import Draft


def declare(parser: Parser) -> None:
    """The arguments of `same`."""
    runs(parser, same, "hamkor same 3fa9c1d 77be012")
    parser.add_argument("id", nargs="?", help=_("without ids it asks about each open pair of your agency"))
    parser.add_argument("other", nargs="?", help=_("the first digits of its id"))
    parser.add_argument("--no", action="store_true", help=_("they are two seizures: do not ask again"))
    parser.add_argument("--remove", action="store_true", help=_("take it back"))
    add_key(parser)


def same(session: Session, *, id_: str | None, other: str | None, remove: bool, no: bool = False) -> int:
    """`same`: two seizures are one event; sure once officers of both records' agencies have said so."""
    if id_ and other:
        return write_link(session, id_, other, OTHER_EVENT if no else SAME_EVENT, remove=remove)
    if id_ or remove or no:
        raise UsageError(_("name both seizures: hamkor same ID ID"))
    return _answer_open_pairs(session)


def _answer_open_pairs(session: Session) -> int:
    """Go through what others ask of this agency, and what looks alike. Exit 1 if there is nothing."""
    answer = answer_map(session.ask("seizure_questions", agency=session.key[1].agency, alike=True))
    pairs = cast("list[list[dict[str, Any]]]", answer["pairs"])
    if session.json:
        print_json(answer)
        return 0 if pairs else 1
    if answer["more"]:
        note(_("not compared with all seizures of other units: {why}").format(why=_("there are too many")))
    note(_("Perhaps reported by another unit already: {count}").format(count=len(pairs)))
    texts = [(report_text(ours), report_text(theirs)) for ours, theirs in pairs]
    if not can_ask() or not pairs:
        for (ours, theirs), text in zip(pairs, texts, strict=True):
            show_pair(text)
            note(f"    hamkor same {ours['short']} {theirs['short']} [--no]")
        return 0 if pairs else 1
    drafts: list[Draft] = []
    for (ours, theirs), relation in zip(pairs, ask_same(texts), strict=True):
        if relation:
            record = EntryId(bytes.fromhex(ours["id"]))
            drafts.append(("step", encode_step(record, "link", {"to": theirs["id"], "relation": relation}), (record,)))
    return tell_ids(session, session.write("step", drafts)) if drafts else 0
