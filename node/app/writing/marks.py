"""Decides the mark that a record will have, for a new record and for a correction alike.

A record takes the marks of its sources. A mark is lowered only in the parts that the request names, and only as far as
its writer could have chosen for a new record with every source that this one has or has had.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import FIELD, LINK
from ledger.records.handling import handling_level, is_weaker, keep_mark, list_stated_parts, strictest, with_mark
from ledger.records.same_person import PERSON_RELATIONS
from ledger.records.sharing_limits import sealed_level
from node.api.source_ids import list_source_ids
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.app.writing.change import RecordChange, apply_step
from node.app.writing.read import read_correction
from node.app.writing.sources import RecordFinder, RecordSource
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.notices import Notice
from protocol.body import encode_step, parse_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import REFS_MAX


@dataclass(frozen=True, slots=True)
class MarkedStep:
    """A step that leaves its record with the right mark, and what its writer must be told."""

    change: RecordChange
    notices: tuple[Notice, ...] = ()  # each alarm among them is about a weaker mark


def take_marks(
    handling: Value, sources: Sequence[RecordSource], named_parts: Collection[str], agencies: Collection[str]
) -> tuple[Value, list[Notice]]:
    """Return a `handling` value with the sources' marks, and what to say about that.

    The `named_parts` may stay weaker than the mark of a source that belongs to one of the writer's `agencies`.
    """
    notices = []
    for source in sources:
        own_mark, source_mark = handling_level(handling), mark_to_pass_on(source)
        handling = keep_mark(handling, source_mark, named_parts if source.agency in agencies else ())
        mark = handling_level(handling)
        if mark != own_mark:
            text = _("It is marked {mark}, because {id} is.").format(mark=mark, id=source.short)
            notices.append(Notice(text, is_detail=True))
        if is_weaker(mark, source_mark):
            notices.append(_weaker_notice(source))
    return handling, notices


def mark_to_pass_on(source: RecordSource) -> str:
    """Return a source's mark. It is AMBER if it is not known yet, or if it asks to seal what everybody has already."""
    if source.mark and not strictest(source.mark):
        return "AMBER"
    level = sealed_level(source.mark)
    return source.mark.replace(level, "AMBER") if level and source.view is None else source.mark


def list_new_source_ids(step: RecordChange) -> list[str]:
    """Return the ids of the sources to which a step ties its record.

    A tie between persons is left out, because `same` writes it into the better protected one.
    """
    if step.step == "link" and not step.fields.get("remove") and step.fields.get("relation") not in PERSON_RELATIONS:
        return list_source_ids(step.type, {"links": [dict(step.fields)]})
    if not step.assigned:
        return []
    earlier_ids = list_source_ids(step.type, step.before)
    return [id_ for id_ in list_source_ids(step.type, step.assigned) if id_ not in earlier_ids]


class StepMarker:
    """Decides the marks of the records on which one command writes steps."""

    def __init__(self, session: Session, finder: RecordFinder) -> None:
        self._session = session
        self._finder = finder

    @cached_property
    def _agency(self) -> str:
        return self._session.key[1].agency

    def mark(self, step: RecordChange, target: Target, tied: Sequence[RecordSource]) -> MarkedStep:
        """Return a step that ties its record to these new sources. Raises HamkorError if it may not lower the mark."""
        if "handling" in step.assigned:
            return self._mark_correction(step, target, tied)
        stricter = [source for source in tied if is_weaker(target.marked, mark_to_pass_on(source))]
        if not stricter:
            return MarkedStep(step)
        if target.is_masked:  # the rest of its handling must stay as it is
            target = target_of(self._session, target.record.hex(), content=True)
        if step.step == "link":
            return self._mark_link(step, target, stricter)
        return self._mark_correction(step, target, stricter)

    def _mark_link(self, link: RecordChange, target: Target, sources: Sequence[RecordSource]) -> MarkedStep:
        """A link sets no field, so a correction goes before it. Only the record's own agency can make one."""
        is_linked = f"{LINK}{link.fields['relation']}:{link.fields['to']}" in (target.members or ())
        if is_linked or target.agency != self._agency:
            return MarkedStep(link, () if is_linked else tuple(map(_weaker_notice, sources)))
        handling, notices = take_marks(with_mark(target.values.get("handling"), target.marked), sources, (), ())
        marking = read_correction(self._session, target, {"handling": handling})
        return MarkedStep(replace(link, earlier=(marking,)), tuple(notices))

    def _mark_correction(self, correction: RecordChange, target: Target, tied: Sequence[RecordSource]) -> MarkedStep:
        asked_handling = correction.assigned.get("handling", target.values.get("handling"))
        named_parts = correction.named_mark_parts
        if named_parts is None:
            named_parts = list_stated_parts(correction.assigned.get("handling"))
        kept_handling = keep_mark(asked_handling, target.marked, named_parts)
        agencies = self._list_requesters(correction, target)
        handling, notices = take_marks(kept_handling, tied, named_parts, agencies)
        if kept_handling is not asked_handling and "handling" in correction.assigned:
            notices.insert(0, _kept_notice(target, handling_level(kept_handling)))
        is_proposal = target.agency != self._agency  # it is checked when it is accepted
        if is_weaker(handling_level(handling), target.marked) and not is_proposal:
            sources = self._finder.list_all_sources(target, correction.after)
            if not correction.is_imported:  # one row must not stop a feed, so that gets the mark of a new row
                _check_may_lower(target, handling_level(handling), sources, agencies)
            handling, more_notices = take_marks(handling, sources, named_parts, agencies)
            notices += more_notices
        if handling is not asked_handling:
            correction = self._with_handling(correction, target, handling)
        lowering = None if is_proposal else _describe_lowering(target, handling_level(handling))
        return MarkedStep(correction, (*notices, lowering) if lowering else (*notices,))

    def _list_requesters(self, correction: RecordChange, target: Target) -> set[str]:
        """Return the writer's agency, and the one whose proposal they accept."""
        proposal = target.proposals.get(str(correction.fields.get("proposal")))
        return {self._agency} if proposal is None else {self._agency, proposal["agency"]}

    def _with_handling(self, correction: RecordChange, target: Target, handling: Value) -> RecordChange:
        """Return a correction that gives its record this handling, and is otherwise the same."""
        kind, body, refs = correction.draft
        values, slot = {**correction.assigned, "handling": handling}, FIELD + "handling"
        replaced = [EntryId(bytes.fromhex(step)) for step in target.live.get(slot, ())]
        is_unchanged = handling == target.values.get("handling") and "handling" not in target.conflicting
        if is_unchanged and correction.step == "amend":
            del values["handling"]
        else:
            refs = tuple(dict.fromkeys([*refs, *replaced]))[:REFS_MAX]
        with as_usage_error():
            body = encode_step(
                target.record, correction.step, {**correction.fields, "set": values}, parse_step(body).saw
            )
        marked = apply_step(target, (kind, body, refs), self._agency)
        return replace(correction, fields=marked.fields, draft=marked.draft, after=marked.after)


def _check_may_lower(target: Target, mark: str, sources: Sequence[RecordSource], agencies: Collection[str]) -> None:
    for source in sources:
        if source.agency not in agencies and is_weaker(mark, mark_to_pass_on(source)):
            raise UsageError(
                "{id} is or was tied to {source}, which is marked {mark}. Only {agency} can choose a weaker mark; "
                "nothing was written",
                hint=translatable("its officers can propose that with: hamkor fix {id}", id=target.short),
                id=target.short,
                source=source.short,
                mark=mark_to_pass_on(source),
                agency=source.agency,
            )


def _weaker_notice(source: RecordSource) -> Notice:
    text = _("This has a weaker mark than {id}, which is marked {mark}.")
    return Notice(text.format(id=source.short, mark=mark_to_pass_on(source)), is_alarm=True)


def _kept_notice(target: Target, mark: str) -> Notice:
    text = _("{id} stays marked {mark}, because leaving something out does not lower a mark.")
    advice = _("To remove the mark: {command}").format(command=f"hamkor fix {target.short} --unset handling")
    return Notice(text.format(id=target.short, mark=mark), advice)


def _describe_lowering(target: Target, mark: str) -> Notice | None:
    if not is_weaker(mark, target.marked):
        return None
    if mark:
        text = _("This lowers the mark of {id} from {old} to {new}.")
    else:
        text = _("This removes the mark {old} from {id}. Its readers will need no purpose, and will not be logged.")
    return Notice(text.format(id=target.short, old=target.marked, new=mark), is_alarm=True, kind="lowered_mark")
