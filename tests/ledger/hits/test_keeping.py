"""Dropping some selectors keeps the others, and a record's targets keep what it names."""

from collections.abc import Sequence

import pytest

from ledger.hits.forms import read_selector
from ledger.hits.keeping import TargetChanges, count_room, follow_record, list_standing, withdraw
from ledger.hits.papers import HitMessages
from ledger.hits.record_targets import RecordVersion, read_history
from protocol.entry import EntryId
from protocol.hit import KEEP, SILENT, OrderBody, Selector, TargetBody
from tests.support.hit_world import DAY_MS, Desks

A, B, C = "01A111AA", "01A222AA", "01A333AA"
NAME = "Фёдоров Олег 1980"  # it needs a further selector
RECORD = EntryId(bytes(range(32)))


class Unit:
    """The officer scc-a, who signs what the rules say."""

    def __init__(self) -> None:
        self.desks = Desks(agencies=("scc",))
        self.versions: list[RecordVersion] = []

    @property
    def papers(self) -> HitMessages:
        return self.desks.clerk("scc", self.desks.papers).papers

    def kept(self) -> list[list[str]]:
        return sorted([one.text for one in t.body.selectors] for t in list_standing(self.papers, self.desks.now_ms))

    def sign(self, changes: TargetChanges) -> TargetChanges:
        for readers, body in changes.write:
            self.desks.write("scc-a", readers, body)
        for target in changes.drop:
            self.desks.write("scc-a", target.readers, OrderBody(drop=(target.id,)))
        self.desks.settle()
        return changes

    def drop(self, text: str) -> TargetChanges:
        papers, now_ms = self.papers, self.desks.now_ms
        room = count_room(papers, "scc-a", now_ms)
        return self.sign(withdraw(papers, list_standing(papers, now_ms), lambda _, one: one.text != text, room))

    def write_record(self, selectors: Sequence[Selector]) -> None:
        self.versions = [RecordVersion(self.desks.now_ms, {"targets": [one.text for one in selectors]})]
        self.desks.write("scc-a", self.desks.readers("scc-a"), TargetBody(tuple(selectors), KEEP, "", record=RECORD))
        self.desks.settle()

    def change(self, *texts: str, is_retracted: bool = False) -> TargetChanges:
        self.versions.append(RecordVersion(self.desks.now_ms, {"targets": [*texts]}, is_retracted))
        return self.follow()

    def follow(self, why: str = "") -> TargetChanges:
        papers, named = self.papers, read_history("operation", self.versions)
        return self.sign(follow_record(papers, [*papers.targets.values()], named, why, 200, self.desks.now_ms))


def test_dropping_one_plate_keeps_the_rest_of_its_list() -> None:
    unit = Unit()
    unit.desks.ask("scc-a", A, B, C, mode=KEEP)
    unit.desks.settle()
    assert [one.text for one in unit.drop(B).removed] == [B]
    assert unit.kept() == [[A, C]]


@pytest.mark.parametrize("mode", [KEEP, SILENT])
def test_a_list_stays_until_its_replacement_has_passed_the_desk(mode: str) -> None:
    unit = Unit()
    target = unit.desks.ask("scc-a", A, B, mode=mode)
    if mode == SILENT:
        unit.desks.agree("scc-duty", target)
    else:
        unit.desks.ask("scc-a", *[C] * 198)
    unit.desks.settle()
    for _ in range(2):
        assert [one.text for one in unit.drop(B).deferred] == [B]
        assert unit.kept() == [[A], [A, B]]
    unit.desks.agree("scc-duty", list_standing(unit.papers, unit.desks.now_ms)[-1].id)
    unit.desks.settle()
    assert (unit.drop(B).write, unit.kept()) == ([], [[A]])


def test_targets_follow_corrections_a_retraction_and_its_undoing() -> None:
    unit = Unit()
    unit.write_record([read_selector(A), read_selector(B)])
    assert unit.follow() == TargetChanges()
    for texts, is_retracted, kept in (
        ((A, C), False, [A, C]),
        ((A, C), True, []),
        ((A, C), False, [A, C]),
        ((B,), False, [B]),
    ):
        unit.change(*texts, is_retracted=is_retracted)
        assert unit.kept() == [[text] for text in kept]


def test_what_was_dropped_on_purpose_or_has_expired_is_not_kept_again() -> None:
    unit = Unit()
    unit.write_record([read_selector(A), read_selector(B)])
    unit.drop(A)
    unit.change(A, C)
    assert unit.kept() == [[C]]
    unit.desks.now_ms += 181 * DAY_MS
    assert unit.change(A, B, C) == TargetChanges()


def test_erasing_a_correction_brings_the_earlier_target_back() -> None:
    unit = Unit()
    unit.write_record([read_selector(A)])
    unit.change(B)
    del unit.versions[1]
    unit.follow()
    assert unit.kept() == [[A]]


def test_a_misread_target_of_a_record_is_replaced_and_a_new_mark_reaches_it() -> None:
    unit, text = Unit(), "Olim Akmalovich Karimov 1985"
    unit.write_record([Selector(text, ("1 person akmalavic alim 1985",))])
    unit.follow()
    unit.follow("marked AMBER")
    (target,) = list_standing(unit.papers, unit.desks.now_ms)
    assert (target.body.selectors, target.body.why) == ((read_selector(text),), "marked AMBER")


def test_a_further_selector_comes_and_goes_with_its_name() -> None:
    unit = Unit()
    unit.write_record([read_selector("01A777BC")])
    unit.change("01A777BC", NAME)
    assert unit.kept() == [["01A777BC"], [NAME, NAME]]
    unit.change("01A777BC")
    assert unit.kept() == [["01A777BC"]]


def test_a_name_that_was_kept_without_a_further_selector_and_dropped_does_not_return() -> None:
    unit = Unit()
    unit.write_record([read_selector("01A777BC"), read_selector(NAME)])
    unit.drop(NAME)
    assert unit.change("01A777BC", NAME, "01A888BC").added == [read_selector("01A888BC")]
