"""Says that two records are of one seizure or of one person, denies it, or takes that back (SPEC.md 10.2)."""

from collections.abc import Sequence
from dataclasses import replace

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import LINK
from ledger.records.same_person import OTHER_PERSON, PERSON_RELATIONS, SAME_PERSON
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT
from node.app.core.interaction import QuestionKind, Unranked, choose, insist
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.discreet_search import open_discreet_search
from node.app.reading.reader import open_reading
from node.app.records.links import declare_same_seizure, find_remaining_end, write_link
from node.app.subjects.likely_pairs import (
    LikelyPair,
    OpenPersonPairs,
    describe_person,
    describe_person_record,
    find_open_person_pairs,
)
from node.app.subjects.person_ties import describe_words
from node.app.writing.change import RecordChange
from node.app.writing.duplicates import show_pair
from node.app.writing.path import write_changes
from node.app.writing.read import read_step
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def declare_same(session: Session, *, id_: str, other: str, remove: bool = False, no: bool = False) -> WriteResult:
    """Declare two seizures to be one event, or two persons to be one; with `no`, to be two.

    The answer replaces the agency's earlier one, and `remove` takes it back. Raises UsageError for other types.
    """
    if remove and (ends := find_remaining_end(session, id_, other)):
        return _take_back_ended(session, *ends, no=no)
    types = {target_of(session, prefix).type for prefix in (id_, other)}
    if types == {"seizure"}:
        return declare_same_seizure(session, id_=id_, other=other, remove=remove, no=no)
    if types != {"person"}:
        raise UsageError("only two seizures can be the same event, and only two persons the same person")
    first, second = (target_of(session, prefix, content=True) for prefix in (id_, other))
    if first.record == second.record:
        raise UsageError("a record cannot be linked to itself")
    if remove:
        return _take_back(session, first, second, (OTHER_PERSON,) if no else PERSON_RELATIONS)
    return _state(session, first, second, OTHER_PERSON if no else SAME_PERSON)


def write_any_link(session: Session, id_: str, other: str, relation: str, *, remove: bool = False) -> WriteResult:
    """Do `write_link`, unless the link says whether two persons are one. That is written as `declare_same` does."""
    may_be_tie = relation in PERSON_RELATIONS and not remove
    if may_be_tie and all(target_of(session, prefix).type == "person" for prefix in (id_, other)):
        return declare_same(session, id_=id_, other=other, no=relation == OTHER_PERSON)
    return write_link(session, id_, other, relation, remove=remove)


def _state(session: Session, first: Target, second: Target, relation: str, *, is_shown: bool = False) -> WriteResult:
    agency = session.key[1].agency
    for record in (first, second):
        if record.cause == "retracted":
            raise UsageError("{id} is retracted, so it cannot be joined to another record", id=record.short)
    opposite = OTHER_PERSON if relation == SAME_PERSON else SAME_PERSON
    steps = _read_removals(session, first, second, [opposite])
    if agency not in _list_agencies(first, second, relation):
        source, target = _choose_side(session, first, second)
        link: dict[str, Value] = {"to": target.record.hex(), "relation": relation}
        steps.insert(0, read_step(session, replace(source, saw={}), "link", link, source.refs(())))
    if steps and not is_shown:
        _show_persons(session, first, second)
    words = {name: _list_agencies(first, second, name) - {agency} for name in PERSON_RELATIONS}
    words[relation].add(agency)
    notices = [] if steps else [Notice(_("{agency} has said that already.").format(agency=agency))]
    return write_changes(session, steps).with_notices(*notices, _describe_tie(first, second, words))


def _take_back(session: Session, first: Target, second: Target, relations: Sequence[str]) -> WriteResult:
    agency = session.key[1].agency
    steps = _read_removals(session, first, second, relations)
    words = {name: _list_agencies(first, second, name) for name in PERSON_RELATIONS}
    if not steps and (speakers := sorted(words[relations[0]])):
        raise UsageError(
            "that is the word of {agencies}, and only they can take it back; nothing was written",
            agencies=", ".join(speakers),
            hint=translatable(
                "to contradict it: {command}",
                command=f"hamkor same {first.short} {second.short}" + (" --no" if relations[0] == SAME_PERSON else ""),
            ),
        )
    for relation in relations:
        words[relation].discard(agency)
    return write_changes(session, steps).with_notices(_describe_tie(first, second, words))


def _take_back_ended(session: Session, record: Target, gone_id: str, *, no: bool) -> WriteResult:
    """Remove the agency's word on a record that is gone. What stood in that record has gone with it."""
    relations = (OTHER_PERSON, OTHER_EVENT) if no else (*PERSON_RELATIONS, SAME_EVENT)
    text = _("{id} and {other}: the tie has ended, because {other} is erased or no longer counts")
    written = write_changes(session, _read_own_removals(session, record, gone_id, relations))
    return written.with_notices(Notice(text.format(id=record.short, other=gone_id[:7])))


def _list_agencies(first: Target, second: Target, relation: str) -> set[str]:
    return {
        *_list_link_steps(first, second.record.hex(), relation).values(),
        *_list_link_steps(second, first.record.hex(), relation).values(),
    }


def _list_link_steps(source: Target, other_id: str, relation: str) -> dict[str, str]:
    """Return the agency of each operation by which a link stands, by the operation's id."""
    return dict((source.members or {}).get(f"{LINK}{relation}:{other_id}", {}))


def _read_removals(session: Session, first: Target, second: Target, relations: Sequence[str]) -> list[RecordChange]:
    """Return the steps that remove the agency's own links of these kinds from both records."""
    return [
        *_read_own_removals(session, first, second.record.hex(), relations),
        *_read_own_removals(session, second, first.record.hex(), relations),
    ]


def _read_own_removals(session: Session, source: Target, other_id: str, relations: Sequence[str]) -> list[RecordChange]:
    steps = []
    for relation in relations:
        link_steps = _list_link_steps(source, other_id, relation)
        if own_steps := [id_ for id_, agency in link_steps.items() if agency == session.key[1].agency]:
            naming_only = replace(source, saw={})  # as the originator, it would also remove the links that it saw
            link: dict[str, Value] = {"to": other_id, "relation": relation, "remove": True}
            steps.append(read_step(session, naming_only, "link", link, source.refs((), *own_steps)))
    return steps


def _choose_side(session: Session, first: Target, second: Target) -> tuple[Target, Target]:
    """Return the two records, first the better protected one, which gets the link.

    Neither may be better protected in every way. Raises UsageError unless the writer accepts who will see the link.
    """
    for source, target in ((first, second), (second, first)):
        if source.is_as_protected_as(target):
            return source, target
    source, target = sorted((first, second), key=lambda record: (record.mine is None, len(record.reading_keys)))
    text = _("The link goes into {id}. Whoever reads that will see the link, even if they cannot read {other}.")
    warning = Notice(text.format(id=source.short, other=target.short), is_alarm=True)
    insist(session, QuestionKind.SHOWN_LINK, warning, _("Sign this?"))
    return source, target


def _show_persons(session: Session, first: Target, second: Target) -> None:
    """Show whom the ids stand for, since a mistyped one would put somebody else's alerts on a person."""
    if (first.marked or second.marked) and not session.purpose():
        return
    first_text, second_text = (f"{record.short}: {describe_person(record.values)}" for record in (first, second))
    show_pair((first_text, second_text))


def _describe_tie(first: Target, second: Target, words: dict[str, set[str]]) -> Notice:
    """Say what the agencies' words on two records come to."""
    stated_by, denied_by = sorted(words[SAME_PERSON]), sorted(words[OTHER_PERSON])
    if stated_by or denied_by:
        is_disputed = first.agency in denied_by or second.agency in denied_by
        state = describe_words(stated_by, denied_by, is_disputed=is_disputed)
    else:
        state = _("no agency says that they are one person")
    return Notice(_("{id} and {other}: {state}").format(id=first.short, other=second.short, state=state))


def list_open_person_pairs(session: Session) -> OpenPersonPairs:
    """Return this agency's persons that another record may be of too, and on which nothing is decided."""
    with open_reading(session) as node, open_discreet_search(session, node) as search:
        return find_open_person_pairs(search, session.key[1].agency)


def show_person_pair(pair: LikelyPair) -> None:
    show_pair((describe_person_record(pair.own), f"{describe_person_record(pair.other)} ({pair.reason})"))


def answer_person_pairs(session: Session, pairs: Sequence[LikelyPair]) -> WriteResult:
    """Ask whether each pair is one person. Each answer is signed at once, since the officer may stop at any pair."""
    written = WriteResult()
    for pair in pairs:
        show_person_pair(pair)
        options = Unranked((_("yes, one person"), _("no, two people"), _("I do not know"), _("stop here")))
        choice = choose(_("The same person?"), options)
        if choice == len(options) - 1:
            break
        if choice < 2:
            first, second = (target_of(session, row["id"], content=True) for row in (pair.own, pair.other))
            written += _state(session, first, second, (SAME_PERSON, OTHER_PERSON)[choice], is_shown=True)
    return written
