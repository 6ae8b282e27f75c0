"""Finds the kept targets whose time runs out without anybody's decision, and works out how to keep them longer."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import replace

from ledger.hits.forms import group_by_text
from ledger.hits.keeping import NamedSelectors, NewTarget, TargetChanges, batch_selectors
from ledger.hits.papers import HitMessages, OwnTarget
from protocol.hit import KEEP, Selector


def list_undecided(papers: HitMessages, targets: Iterable[OwnTarget]) -> list[tuple[OwnTarget, list[Selector]]]:
    """Return those of the targets that are kept and not dropped, each with the selectors that no later one keeps.

    A later target that was dropped still decides for its own record. It says nothing of another record's target.
    """
    candidates = [target for target in targets if target.is_kept and not _is_dropped(papers, target)]
    keepers: dict[str, list[OwnTarget]] = defaultdict(list)
    for keeper in papers.targets.values() if candidates else ():
        for form in keeper.masks if keeper.is_kept else ():
            keepers[form].append(keeper)

    def is_taken_over(target: OwnTarget, selector: Selector) -> bool:
        return any(
            (later.from_ms, later.id) > (target.from_ms, target.id)
            and later.readers == target.readers
            and (later.body.record == target.body.record or not _is_dropped(papers, later))
            for later in keepers[selector.forms[0]]
        )

    rests = (
        (target, [selector for selector in target.body.selectors if not is_taken_over(target, selector)])
        for target in candidates
    )
    return [(target, selectors) for target, selectors in rests if selectors]


def list_never_kept(papers: HitMessages, target: OwnTarget, named: NamedSelectors) -> list[Selector]:
    """Return what a target's record has come to name since, and none of its targets keeps.

    Once their time is over, a correction gets no target by itself.
    """
    own_targets = (other for other in papers.targets.values() if other.body.record == target.body.record)
    kept_forms = {form for other in own_targets for form in other.masks}
    return [
        selector
        for group in group_by_text(named.selectors)
        if group[0].forms[0] not in kept_forms and named.entered_ms.get(group[0].forms[0], 0) > target.from_ms
        for selector in group
    ]


def renew(
    papers: HitMessages, undecided: Sequence[tuple[OwnTarget, list[Selector]]], room: int, now_ms: int
) -> TargetChanges:
    """Return the changes that keep these selectors for another term. `room` comes from `count_room`.

    An old target stays until its own end if the new one must wait for a second person.
    """
    changes = TargetChanges()
    for target, selectors in undecided:
        batches = batch_selectors(selectors)
        changes.write += [NewTarget(target.readers, replace(target.body, selectors=batch)) for batch in batches]
        changes.added += selectors
        room -= len(selectors) if target.body.mode == KEEP else 0
        if target.body.mode == KEEP and room >= 0 and now_ms < papers.until_ms(target):
            changes.drop.append(target)
    return changes


def _is_dropped(papers: HitMessages, target: OwnTarget) -> bool:
    return (target.id, target.readers) in papers.dropped
