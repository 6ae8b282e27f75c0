"""The changes that can be made to many records at once. Each can be repeated without signing anything twice."""

from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import dataclass

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import TAG
from ledger.records.same_person import PERSON_RELATIONS
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT
from node.app.cases.membership import confirm_removal, read_removal_from_case
from node.app.core.session import Session
from node.app.reading.case_links import INCLUDES, PART_OF
from node.app.records.field_edits import read_field_edits
from node.app.records.proposals import read_answer
from node.app.writing.case_ties import read_ties
from node.app.writing.change import RecordChange
from node.app.writing.read import read_correction, read_step
from node.app.writing.retraction import retraction_fields
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.labels import is_bookkeeping, label, relation_label
from protocol.body import CORRECTING_STEPS
from protocol.codec import Value


@dataclass(frozen=True, slots=True)
class ManyAction:
    """`read` returns the steps for one record, which are none if it is as they would make it. It raises UsageError."""

    title: str
    read: Callable[[Target], Sequence[RecordChange]]
    steps: Container[str] | None = None  # as in `target_of`
    needs_purpose: bool = False  # for a marked record
    takes_retracted: bool = False  # from a query
    answers_proposals: bool = False
    removed_targets: Sequence[str] = ()  # that its words name
    content: object = None  # what it writes, as far as its title does not say
    ask: Callable[[Target], None] | None = None  # about a risk that only the action knows, for a record that changes


def fixing(session: Session, words: Sequence[str], unset: Sequence[str] = ()) -> ManyAction:
    """Correct fields with words such as `name=value` and `name+=value`."""

    def read(target: Target) -> list[RecordChange]:
        return [read_field_edits(session, target, words, unset, is_repeatable=True)]

    title = f"{_('correction')}: {'; '.join([*words, *(f'{name}=' for name in unset)])}"
    removed = [word.removeprefix("targets-=") for word in words if word.startswith("targets-=")]
    return ManyAction(title, read, CORRECTING_STEPS, needs_purpose=True, removed_targets=removed)


def setting(session: Session, values: Mapping[str, Value]) -> ManyAction:
    """Set fields to values. None removes one."""

    def read(target: Target) -> list[RecordChange]:
        return [read_correction(session, target, values)]

    return ManyAction(_("correction"), read, CORRECTING_STEPS, needs_purpose=True, content=values)


def tagging(session: Session, add: Sequence[str], remove: Sequence[str] = ()) -> ManyAction:
    """Each step names only the tags that change, so that undoing it leaves those that the record had before."""

    def read(target: Target) -> list[RecordChange]:
        present = {slot.removeprefix(TAG) for slot, steps in (target.members or {}).items() if steps}
        changed = {"add": [tag for tag in add if tag not in present], "remove": [*present.intersection(remove)]}
        fields: dict[str, Value] = {name: [*sorted(tags)] for name, tags in changed.items() if tags}
        return [read_step(session, target, "tag", fields)] if fields else []

    words = [*(f"+{tag}" for tag in add), *(f"−{tag}" for tag in remove)]
    return ManyAction(f"{label('tags')}: {' '.join(words)}", read)


def linking(session: Session, other_id: str, relation: str, *, remove: bool = False) -> ManyAction:
    """Link each record to another, or remove those links. A tie to a case goes where it is protected."""
    if relation in (*PERSON_RELATIONS, SAME_EVENT, OTHER_EVENT):
        hint = translatable("see: hamkor {command} --help", command="same")
        raise UsageError("whether two records are the same is decided pair by pair", hint=hint)
    other = target_of(session, other_id, content=remove)

    def find_case_and_member(target: Target) -> tuple[Target, Target] | None:
        pair = {PART_OF: (other, target), INCLUDES: (target, other)}.get(relation)
        return pair if pair and pair[0].type == "case" else None

    def read(target: Target) -> list[RecordChange]:
        if target.record == other.record:
            raise UsageError("a record cannot be linked to itself")
        if pair := find_case_and_member(target):
            return read_removal_from_case(session, *pair)[0] if remove else read_ties(session, *pair)
        link: dict[str, Value] = {"to": other.record.hex(), "relation": relation}
        return [read_step(session, target, "link", link | {"remove": True} if remove else link)]

    def ask(target: Target) -> None:
        if remove and (pair := find_case_and_member(target)):
            confirm_removal(session, *pair)

    text = _("remove the link «{relation}» to {id}") if remove else _("add the link «{relation}» to {id}")
    return ManyAction(text.format(relation=relation_label(relation), id=other.short), read, ask=ask)


def retracting(session: Session, reason: str, *, keep_text: bool = False) -> ManyAction:
    """The agency's own sealed records are also hidden from other agencies, unless `keep_text` is set."""
    if not reason.strip():
        raise UsageError("a reason is required", hint=translatable("--undo restores the record"))

    def read(target: Target) -> list[RecordChange]:
        if target.cause == "retracted":  # also by an import: undoing a second retraction would end the first
            return []
        fields = retraction_fields(target, session.key[1].agency, reason, keep_text=keep_text)
        return [read_step(session, target, "retract", fields)]

    return ManyAction(_("retraction: {reason}").format(reason=reason), read, steps=())


def restoring(session: Session) -> ManyAction:
    def read(target: Target) -> list[RecordChange]:
        return [read_step(session, target, "retract", {"undo": True})]

    return ManyAction(_("restoration"), read, steps=(), takes_retracted=True)


def answering(session: Session, decline: str | None) -> ManyAction:
    """Accept the proposals, or decline them for the reason `decline`."""

    def read(target: Target) -> Sequence[RecordChange]:
        proposals = [row for op, row in target.proposals.items() if op == target.named or not target.names_step]
        if len(proposals) == 1 and decline is None:
            if not proposals[0]["set"] and target.cause != "retracted":
                return retracting(session, _("as {agency} has proposed").format(agency=proposals[0]["agency"])).read(
                    target
                )
            if overtaken := [name for name in proposals[0].get("overtaken", ()) if not is_bookkeeping(name)]:
                raise UsageError(
                    "{field} was corrected after this was proposed, so decide on it by itself",
                    field=label(overtaken[0]),
                )
        return [read_answer(session, target, decline)] if proposals else []

    title = _("accept the proposals") if decline is None else _("decline the proposals")
    return ManyAction(title, read, ("amend", "retract"), takes_retracted=True, answers_proposals=True)
