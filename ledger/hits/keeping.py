"""Works out which targets to write and to drop when some selectors are no longer wanted, or a record has changed.

An order can drop only a whole target (SPEC.md 20.3). So the selectors that stay are first kept in a new target. The old
one is dropped only if the new one need not wait at the desk: otherwise nobody would keep them meanwhile.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from ledger.hits.clerk import OFFICER_QUOTA
from ledger.hits.forms import group_by_text
from ledger.hits.letters import day_of
from ledger.hits.papers import Circles, HitMessages, OwnTarget
from protocol.hit import KEEP, Progress, Selector, TargetBody
from protocol.limits import KEPT_MS

# With four forms each, this many fit into one target. It is half of a day's quota, so it needs no second person.
SELECTORS_PER_TARGET_MAX: Final = 100
_SINGLY_MAX: Final = 10  # so many selectors of a record get a target each, and can be dropped without a replacement


class NewTarget(NamedTuple):
    """A target to write, and its readers."""

    readers: Circles
    body: TargetBody


@dataclass(slots=True)
class TargetChanges:
    """What to sign: first the new targets, then the drops.

    `added` and `removed` are the selectors that are kept from now on, and no longer. `deferred` ones are unwanted, but
    stay until the desk has let the replacement of their target pass.
    """

    write: list[NewTarget] = field(default_factory=list)
    drop: list[OwnTarget] = field(default_factory=list)
    added: list[Selector] = field(default_factory=list)
    removed: list[Selector] = field(default_factory=list)
    deferred: list[Selector] = field(default_factory=list)


class NamedSelectors(NamedTuple):
    """What a record names now, which is nothing if it is retracted.

    `entered_ms` says, for the first form of each selector that it has ever named, when it last began to do so.
    """

    selectors: Sequence[Selector]
    entered_ms: Mapping[str, int]
    has_changed: bool


def batch_selectors(selectors: Sequence[Selector], *, of_record: bool = False) -> list[tuple[Selector, ...]]:
    """Split selectors into those of each target. A selector's further ones go with it."""
    groups, batches = group_by_text(selectors), list[tuple[Selector, ...]]()
    size = 1 if of_record and len(groups) <= _SINGLY_MAX else SELECTORS_PER_TARGET_MAX
    for group in groups:
        if batches and len(batches[-1]) + len(group) <= size:
            batches[-1] += tuple(group)
        else:
            batches.append(tuple(group))
    return batches


def list_standing(papers: HitMessages, now_ms: int) -> list[OwnTarget]:
    """Return the kept targets that have neither ended nor been dropped, the earliest first."""
    unexpired = (target for target in papers.targets.values() if target.is_kept and now_ms < papers.until_ms(target))
    standing = (target for target in unexpired if (target.id, target.readers) not in papers.dropped)
    return sorted(standing, key=lambda target: (target.from_ms, target.id))


def count_room(papers: HitMessages, officer_name: str, now_ms: int) -> int:
    """Return how many more selectors an officer can ask about today without a second person."""
    todays = (target for target in papers.targets.values() if day_of(target.from_ms) == day_of(now_ms))
    own = (target for target in todays if not target.is_silent and papers.name_of(target.author) == officer_name)
    return OFFICER_QUOTA - sum(len(target.body.selectors) for target in own)


def withdraw(
    papers: HitMessages,
    targets: Sequence[OwnTarget],
    is_wanted: Callable[[OwnTarget, Selector], bool],
    room: int,
    why: str | None = None,
) -> TargetChanges:
    """Return the changes that end the unwanted selectors of these standing targets, and no others.

    `room` comes from `count_room`. With `why`, a target that gives another reason is replaced too.
    """
    changes = TargetChanges()
    affected, covers = _find_affected(papers, targets, is_wanted, why)
    for target, wanted in affected:
        if rest := tuple(selector for selector in wanted if _cover_key(target, selector) not in covers):
            body = replace(target.body, selectors=rest, why=target.body.why if why is None else why)
            changes.write.append(NewTarget(target.readers, body))
            passes = body.mode == KEEP and len(rest) <= room
            room -= len(rest) if passes else 0
            covers |= {_cover_key(target, selector): passes for selector in rest}
        unwanted = [selector for selector in target.body.selectors if selector not in wanted]
        if all(covers[_cover_key(target, selector)] for selector in wanted) or not _has_passed(papers, target):
            changes.drop.append(target)
            changes.removed += unwanted
        else:
            changes.deferred += unwanted
    return changes


def _find_affected(
    papers: HitMessages,
    targets: Sequence[OwnTarget],
    is_wanted: Callable[[OwnTarget, Selector], bool],
    why: str | None,
) -> tuple[list[tuple[OwnTarget, list[Selector]]], dict[tuple[object, ...], bool]]:
    """Return the targets that must go, each with its wanted selectors, and the selectors that other targets cover.

    The second result says, by `_cover_key`, whether a covering target has passed the desk.
    """
    affected: list[tuple[OwnTarget, list[Selector]]] = []
    covers: dict[tuple[object, ...], bool] = {}
    for target in targets:
        wanted = [selector for selector in target.body.selectors if is_wanted(target, selector)]
        if len(wanted) < len(target.body.selectors) or why not in (None, target.body.why):
            affected.append((target, wanted))
        elif affected:  # only a later target lasts as long as the one that it replaces
            for key in (_cover_key(target, selector) for selector in wanted):
                covers[key] = covers.get(key, False) or _has_passed(papers, target)
    return affected, covers


def follow_record(
    papers: HitMessages, targets: Sequence[OwnTarget], named: NamedSelectors, why: str | None, room: int, now_ms: int
) -> TargetChanges:
    """Return the changes after which a record's `targets`, ended ones included, keep exactly what it names.

    A selector that somebody has dropped, or whose time is over, is kept again only if the record names it again.
    """
    targets = sorted(targets, key=lambda target: (target.from_ms, target.id))
    if not targets or now_ms >= targets[-1].from_ms + KEPT_MS:
        return TargetChanges()
    standing = [t for t in targets if (t.id, t.readers) not in papers.dropped and now_ms < papers.until_ms(t)]
    first_forms = {selector.forms[0] for selector in named.selectors}
    changes = withdraw(papers, standing, lambda _, selector: not first_forms.isdisjoint(selector.forms), room, why)
    # What the record has never named was misread, or came from a correction that has been erased.
    starts_again = any(named.entered_ms.keys().isdisjoint(selector.forms) for selector in changes.removed)
    for group in group_by_text(named.selectors) if named.has_changed or starts_again else ():
        form = group[0].forms[0]
        ended_ms = max((papers.until_ms(target) for target in targets if form in target.masks), default=0)
        is_due = starts_again or named.entered_ms.get(form, 0) >= ended_ms
        if is_due and not any(form in target.masks for target in standing):
            changes.added += group
    latest = targets[-1]
    body = replace(latest.body, why=latest.body.why if why is None else why)
    batches = batch_selectors(changes.added, of_record=True)
    changes.write += [NewTarget(latest.readers, replace(body, selectors=batch)) for batch in batches]
    return changes


def _cover_key(target: OwnTarget, selector: Selector) -> tuple[object, ...]:
    return target.readers, target.body.mode, target.body.record, selector


def _has_passed(papers: HitMessages, target: OwnTarget) -> bool:
    """Return True if the desk has asked about a target, or is expected to without a second person."""
    progress = papers.told(target).progress.get(papers.agency, Progress.NONE)
    return progress > Progress.WAITS or (progress == Progress.NONE and not target.is_silent)
