"""Says which ties between persons a retraction or an erasure would end, before it is signed."""

from collections.abc import Iterator, Sequence

from keys.errors import HamkorError
from ledger.records.same_person import OTHER_PERSON, SAME_PERSON
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.purpose import reader
from node.app.reading.reader import ReadingNode
from node.app.subjects.likely_pairs import describe_tie
from node.app.subjects.person_ties import PersonTie, load_stated_ties
from node.client import Node
from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol import list_limits


def describe_ending_ties(session: Session, ids: Sequence[str], *, has_sealed: bool) -> list[Notice]:
    """Say what would become of the ties without these records or steps. Other entries among them are skipped."""
    try:
        with session.node() as plain_node:
            node = ReadingNode(session, plain_node, opens_key=has_sealed or reader(session) is not None)
            return [notice for id_ in ids for notice in _describe_entry(session, node, id_)]
    except HamkorError as error:  # a broken index must not stop an erasure
        return [Notice(_("not checked for persons who are joined to it: {why}").format(why=notice_of(error).text))]


def _describe_entry(session: Session, node: Node, id_: str) -> Iterator[Notice]:
    entry = send(node, ShowRequest(prefix=id_, is_unshown=True))  # without a purpose, it logs no reading
    if entry is None or "gone" in entry or entry["type"] not in ("person", "link"):
        return
    if entry.get("masked") and (purpose := session.purpose()):
        entry = send(node, ShowRequest(prefix=id_, is_unshown=True, **purpose)) or entry
    if entry["type"] == "link":
        yield from _describe_link(entry)
    elif entry.get("masked"):
        text = _("{id} is marked, so it was not checked for persons who are joined to it. Any such tie ends.")
        yield Notice(text.format(id=entry["short"]), _("--why has it checked"))
    elif ties := load_stated_ties(session, node, entry):
        yield _describe_record(entry, ties)


def _describe_link(step: ShowAnswer) -> Iterator[Notice]:
    texts = {
        SAME_PERSON: _("This ends the statement of {agency} that {id} and {other} are one person."),
        OTHER_PERSON: _("This ends the denial by {agency} that {id} and {other} are one person."),
    }
    fields = step["fields"]
    if (text := texts.get(str(fields.get("relation")))) and not fields.get("remove") and step["status"] == "ok":
        ends = {"id": step.get("record", "")[:7], "other": str(fields.get("to"))[:7]}
        yield Notice(text.format(agency=step["author"]["agency"], **ends), is_alarm=True)


def _describe_record(record: ShowAnswer, ties: Sequence[PersonTie]) -> Notice:
    text = _("This ends the ties of {id}. A look-up will no longer lead through it to:").format(id=record["short"])
    listed = cut_list(ties, list_limits.DETAIL_ROWS)
    lines = [text, *(f"  {describe_tie(tie)}" for tie in listed.rows), *listed.lines("  ")]
    joined = [tie.far["short"] for tie in ties if not tie.is_disputed]
    advice = ""
    if len(joined) > 1:
        command = f"hamkor same {joined[0]} {joined[1]}"
        advice = "\n" + _("To keep the others joined, first join them directly: {command}").format(command=command)
    return Notice("\n".join(lines), advice, is_alarm=True, records=tuple(tie.far["id"] for tie in ties))
