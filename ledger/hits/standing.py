"""Summarises each target for display: who has answered, who says "call us", and who has asked about it."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

from ledger.hits.forms import list_texts
from ledger.hits.papers import HitMessages, OwnTarget
from protocol.entry import EntryId
from protocol.hit import Inquirer, Inquiry, Progress
from protocol.limits import ASKED_MS, KEPT_MS

_CLOCK_SLACK_MS: Final = 3_600_000  # an answer that is dated further in the future shows that a clock is wrong


class CallRequest(NamedTuple):
    """An agency says "call us" about these selectors."""

    agency: str
    selectors: tuple[str, ...]
    words: bytes


class Asker(NamedTuple):
    """Somebody who has asked about these selectors. `keeps` is True if they keep them as a target."""

    time_ms: int
    agency: str
    selectors: tuple[str, ...]
    keeps: bool
    caller: Inquirer


@dataclass(frozen=True, slots=True)
class TargetStatus:
    """The status of one target. `progress` covers every agency that has a desk."""

    target: OwnTarget
    until_ms: int
    questions: tuple[EntryId, ...]
    progress: Mapping[str, Progress]
    calls: tuple[CallRequest, ...]
    askers: tuple[Asker, ...]


def list_target_statuses(papers: HitMessages, unreported: Iterable[Inquiry] = ()) -> list[TargetStatus]:
    """Return the status of all targets as reported to their units, earliest first.

    `unreported` adds the inquiries that the desk knows of before its round reports them.
    """
    unreported_by_target: dict[EntryId, set[Inquiry]] = defaultdict(set)
    for inquiry in unreported:
        unreported_by_target[inquiry.target].add(inquiry)
    targets = sorted(papers.targets.values(), key=lambda target: (target.from_ms, target.id))
    return [get_target_status(papers, target, unreported_by_target.get(target.id, ())) for target in targets]


def get_target_status(papers: HitMessages, target: OwnTarget, unreported: Iterable[Inquiry] = ()) -> TargetStatus:
    """Return the status of one target as reported to its unit, with the inquiries in `unreported` added."""
    results, masks = papers.told(target), defaultdict[tuple[int, str, int, Inquirer], int](int)
    for inquiry in results.inquiries.union(unreported):
        masks[inquiry.time_ms, inquiry.agency, inquiry.kept, inquiry.caller] |= int.from_bytes(inquiry.mask, "little")
    askers = tuple(
        Asker(time_ms, agency, _list_selector_texts(target, mask), bool(is_kept), caller)
        for (time_ms, agency, is_kept, caller), mask in sorted(masks.items())
    )
    calls = tuple(
        CallRequest(agency, _list_selector_texts(target, mask), words)
        for (agency, words), mask in sorted(results.hits.items())
    )
    progress = {agency: results.progress.get(agency, Progress.NONE) for agency in papers.desks}
    return TargetStatus(target, papers.until_ms(target), tuple(sorted(results.questions)), progress, calls, askers)


def find_time_fault(papers: HitMessages, target: OwnTarget, agency: str, now_ms: int) -> str:
    """Return why an agency's "done" says nothing about the day on which it was given, or "" if it does.

    A question is compared only with the targets that were watched on the day that it claims (SPEC.md 20.4).

    - "behind": the question had ended when it was answered, and the answer's time has not come yet on this computer.
    - "late": the same, but that time has passed. The question was delayed, or the clock has been set since.
    - "ahead": the question is dated more than a day after its answer.
    """
    results = papers.told(target)
    if agency not in results.done_ms:
        return ""
    replies = (papers.replies.get((question, agency)) for question in results.questions)  # only the desk reads these
    reply_times_ms = (reply.done_ms for reply in replies if reply is not None and reply.done_ms is not None)
    answered_ms = min(reply_times_ms, default=results.done_ms[agency])
    if answered_ms >= target.from_ms + (KEPT_MS if target.is_kept else ASKED_MS):
        return "behind" if answered_ms > now_ms + _CLOCK_SLACK_MS else "late"
    return "ahead" if target.from_ms > answered_ms + ASKED_MS else ""


def _list_selector_texts(target: OwnTarget, mask: int) -> tuple[str, ...]:
    """Return the texts of the target's selectors whose bits are set in `mask`."""
    return tuple(list_texts(selector for index, selector in enumerate(target.body.selectors) if mask >> index & 1))
