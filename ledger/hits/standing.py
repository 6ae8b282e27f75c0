"""Where each target stands, for people: who has answered, who says "call us", and who has asked about it."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ledger.hits.papers import OwnTarget, Papers
from protocol.entry import EntryId
from protocol.hit import Inquirer, Inquiry, Progress


class Call(NamedTuple):
    """An agency says "call us" about these selectors."""

    agency: str
    selectors: tuple[str, ...]
    words: bytes


class Asker(NamedTuple):
    """Somebody has asked about these selectors. keeps: they go on asking."""

    time_ms: int
    agency: str
    selectors: tuple[str, ...]
    keeps: bool
    caller: Inquirer


@dataclass(frozen=True, slots=True)
class TargetStanding:
    """One target. progress: of every agency that has a desk."""

    target: OwnTarget
    until_ms: int
    questions: tuple[EntryId, ...]
    progress: Mapping[str, Progress]
    calls: tuple[Call, ...]
    askers: tuple[Asker, ...]


def standings(papers: Papers, seen: Iterable[Inquiry] = ()) -> list[TargetStanding]:
    """All targets as their units were told, the earliest first. seen: what the desk knows before its round."""
    more: dict[EntryId, set[Inquiry]] = defaultdict(set)
    for inquiry in seen:
        more[inquiry.target].add(inquiry)
    targets = sorted(papers.targets.values(), key=lambda one: (one.from_ms, one.id))
    return [standing_of(papers, target, more.get(target.id, ())) for target in targets]


def standing_of(papers: Papers, target: OwnTarget, seen: Iterable[Inquiry] = ()) -> TargetStanding:
    """One target; see `standings`."""
    told, masks = papers.told(target), defaultdict[tuple[int, str, int, Inquirer], int](int)
    for one in told.inquiries.union(seen):
        masks[one.time_ms, one.agency, one.kept, one.caller] |= int.from_bytes(one.mask, "little")
    askers = tuple(
        Asker(time_ms, agency, _selectors(target, mask), bool(kept), caller)
        for (time_ms, agency, kept, caller), mask in sorted(masks.items())
    )
    calls = tuple(Call(agency, _selectors(target, mask), words) for (agency, words), mask in sorted(told.hits.items()))
    progress = {agency: told.progress.get(agency, Progress.NONE) for agency in papers.desks}
    return TargetStanding(target, papers.until_ms(target), tuple(sorted(told.questions)), progress, calls, askers)


def _selectors(target: OwnTarget, mask: int) -> tuple[str, ...]:
    return tuple(one.text for index, one in enumerate(target.body.selectors) if mask >> index & 1)
