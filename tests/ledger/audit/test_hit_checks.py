"""The audit of hit or no hit: counted without a key; with a desk's key who asked what, and whether the desk is true."""

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from keys.keyfile import COSTS, KeyOwner, create_key_file
from ledger.audit import audit_storage
from ledger.audit.finding import Report
from ledger.audit.state import Options
from ledger.compartments.people import people
from ledger.hits.clerk import DeskWorker
from ledger.hits.desks import build_desk
from ledger.hits.forms import read_selector
from ledger.hits.papers import Circles, HitMessage, HitMessages
from node.cli import main
from node.home.bundle_export import write_bundle
from protocol.acts import Certify, Cutoff, Remove
from protocol.compartment import Grantee, definition
from protocol.desk import DeskBody, encode_desk
from protocol.entry import EntryId
from protocol.hit import (
    KEEP,
    ONCE,
    SILENT,
    AnswerBody,
    HeardBody,
    HitBody,
    OrderBody,
    QuestionBody,
    TargetBody,
    encode_hit,
    hit_kind_of,
)
from protocol.sealed_body import contents
from sim.machines.founding import found
from tests.support.ledgers import World

CODES = ("mia", "scc", "sss")
Twist = Callable[[HitBody], HitBody]


class Case(World):
    """Three desks in one ledger. scc keeps a plate. twists: what an agency's node makes of each body that it owes."""

    def __post_init__(self) -> None:
        super().__post_init__()
        self.papers: list[HitMessage] = []
        self.twists: dict[str, Twist] = {}
        for code in CODES:
            for name, rank, unit in (("node", "node", "desk"), ("duty", "officer", "desk"), ("a", "officer", "a")):
                act = Certify(self.key(code, name).public, rank, f"{code} {name}", code, f"{code}-{unit}", ())
                self.act(self.key(code), act)
            self.write(self.key(code), [("desk", encode_desk(DeskBody(f"{code}-desk", "102")), ())])
        who = people(self.ledger.authority, self.ledger.acts)
        desks = {code: build_desk(who, code, DeskBody(f"{code}-desk", "102")) for code in CODES}
        self.clerks = {code: DeskWorker(HitMessages(code, desks, who)) for code in CODES}
        self.kept = self.ask("scc", KEEP, "a case", "01A777BC")

    def put(self, code: str, name: str, readers: Circles, body: HitBody) -> EntryId:
        signer, raw = self.key(code, name), encode_hit(body)
        [known] = self.seal(signer, definition(readers), contents(hit_kind_of(body), (), raw))
        entry = self.ledger.entry(known)
        assert entry is not None
        self.papers.append(HitMessage(known, signer.public, entry.time_ms, readers, hit_kind_of(body), raw))
        return known

    def units(self, code: str, *names: str) -> Circles:
        return tuple(Grantee(self.key(code).public, f"{code}-{name}") for name in names)

    def ask(self, code: str, mode: str, why: str, *texts: str) -> EntryId:
        known = self.put(code, "a", self.units(code, "a", "desk"), TargetBody((*map(read_selector, texts),), mode, why))
        self.settle()
        return known

    def settle(self) -> None:
        for code in CODES * 4:
            self.clerks[code].papers.take(self.papers)
            for readers, body in self.clerks[code].due(self.now_ms, lambda size, code=code: code.encode().ljust(size)):
                self.put(code, "node", readers, self.twists.get(code, lambda same: same)(body))

    def audit(self, *whose: str) -> Report:
        return audit_storage(self.ledger.storage, self.charter, Options(key=self.key(*whose) if whose else None))


def said(findings: Any) -> list[str]:
    assert {one.kind for one in findings} <= {"hit"}
    return [one.found for one in findings]


@pytest.fixture(scope="module")
def honest() -> Case:
    case = Case()
    case.ask("mia", ONCE, "a stop", "01 а 777 вс", "+998901234567")
    case.ask("mia", ONCE, "a list", *(f"01A{number}BC" for number in range(100, 140)))
    silent = case.ask("scc", SILENT, "a source", "+998901234567")
    case.put("scc", "duty", case.units("scc", "desk"), OrderBody(agree=(silent,)))
    case.settle()
    return case


def test_without_a_key_it_says_how_much_each_desk_asked_and_nothing_of_what(honest: Case) -> None:
    report: Any = honest.audit()
    assert (report.faults, report.notes) == ((), ())
    assert [(one["agency"], one["questions"]) for one in report.sealed["desks"]] == [("mia", 2), ("scc", 2), ("sss", 0)]
    assert 42 <= report.sealed["desks"][0]["day_items_max"] <= 50
    assert report.sealed.keys().isdisjoint({"targets", "asked", "replies"})


def test_a_desks_key_shows_who_asked_what_and_why_and_finds_an_honest_desk_sound(honest: Case) -> None:
    mia, scc, sss = (honest.audit(code, "duty") for code in CODES)
    assert [(one.faults, one.notes) for one in (mia, scc, sss)] == [((), ())] * 3
    ours, theirs, third = (json.loads(json.dumps(one.sealed)) for one in (mia, scc, sss))
    stop = ours["targets"][0]
    assert (stop["by"], stop["why"], stop["calls"]) == ("mia a", "a stop", ["scc"])
    assert stop["selectors"] == ["01 а 777 вс", "+998901234567"]
    assert [(one["mode"], one["agreed"], one["askers"]) for one in theirs["targets"]] == [
        ("keep", [], ["mia a (mia)"]), ("silent", ["scc duty"], ["mia a (mia)"]),
    ]  # fmt: skip
    assert (theirs["replies"], third["replies"]) == ({"count": 2, "hits": 1}, {"count": 4, "hits": 0})
    assert third["asked"]["mia"] == {"questions": 2, "once": 42, "kept": 0}
    assert "targets" not in third


def test_a_units_key_shows_its_own_targets_and_judges_no_desk(honest: Case) -> None:
    report: Any = honest.audit("mia", "a")
    assert (len(report.sealed["targets"]), "replies" in report.sealed, report.notes) == (2, False, ())


def proofs(made: bytes) -> Twist:
    return lambda body: (
        replace(body, replies=tuple(row._replace(proofs=made) for row in body.replies))
        if isinstance(body, AnswerBody) else body
    )  # fmt: skip


def masks(made: bytes) -> Twist:
    return lambda body: (
        replace(body, responses=tuple(row._replace(mask=made) for row in body.responses))
        if isinstance(body, HeardBody) else body
    )  # fmt: skip


def other_item(body: HitBody) -> HitBody:
    return replace(body, items=(bytes(48),)) if isinstance(body, QuestionBody) else body


@pytest.mark.parametrize(
    ("code", "twist", "plate", "fault", "note"),
    [
        ("scc", proofs(bytes(4)), "01A777BC", "asks about the watched target", ""),
        ("scc", proofs(b"lies"), "01A555BC", "", "claims a hit"),
        ("mia", masks(b"\x00"), "01A777BC", "does not report that scc has a hit", ""),
        ("mia", masks(b"\x01"), "01A555BC", "", "but that agency's proof is missing"),
        ("mia", other_item, "01A777BC", "differs from its target", ""),
    ],
)
def test_a_desk_that_hides_or_invents_is_named(code: str, twist: Twist, plate: str, fault: str, note: str) -> None:
    case = Case()
    case.twists[code] = twist
    case.ask("mia", ONCE, "a stop", plate)
    report = case.audit(code, "duty")
    for findings, expected in ((report.faults, fault), (report.notes, note)):
        assert {expected in text for text in said(findings)} == ({True} if expected else set())
        assert {one.owner for one in findings} <= {f"{code} node"}


def test_a_question_without_a_target_or_its_second_person_is_noted() -> None:
    case = Case()
    made_up = TargetBody((read_selector("01A555BC"),), ONCE, "nobody asked")
    officer, readers = case.key("mia", "a").public, case.units("mia", "a", "desk")
    case.papers.append(HitMessage(EntryId(bytes(32)), officer, case.now_ms, readers, "target", encode_hit(made_up)))
    case.clerks["mia"].papers.agreed[case.ask("mia", SILENT, "a friend", "01A111BC")].add("nobody")
    case.settle()
    first, second = said(case.audit("mia", "duty").notes)
    assert "no matching officer's target" in first
    assert "needs a second person" in second


def test_the_command_prints_it(honest: Case, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "charter").write_bytes(found(honest.name))
    with (tmp_path / "bundle").open("wb") as file:
        logs = filter(honest.ledger.log, honest.ledger.authority.standings)
        write_bundle(honest.ledger, file.write, dict.fromkeys(logs, 0))
    key = honest.key("mia", "node")
    owner = KeyOwner(key.public, "node", "mia node", "mia", "mia-desk")
    create_key_file(tmp_path / "key", key, b"", owner, cost=COSTS["none"])
    words = ["audit", str(tmp_path / "bundle"), "--charter", str(tmp_path / "charter")]
    assert main(words) == 0
    assert "scc: questions: 2; items in one day: at most" in capsys.readouterr().out
    assert main([*words, "--key", str(tmp_path / "key"), "--html", str(tmp_path / "page.html")]) == 0
    line = "mia a: 01 а 777 вс, +998901234567; «a stop»; told to call scc"
    assert line in " ".join(capsys.readouterr().out.split())
    assert line in (tmp_path / "page.html").read_text()


def test_each_hidden_hit_on_one_question_is_named() -> None:
    case = Case()
    case.ask("scc", KEEP, "another case", "01A555BC")
    case.twists["scc"] = proofs(bytes(4))
    case.ask("mia", ONCE, "a stop", "01A777BC", "01A555BC")
    faults = said(case.audit("scc", "duty").faults)
    assert ["asks about the watched target" in text for text in set(faults)] == [True, True]


def other_time(body: HitBody) -> HitBody:
    return replace(body, from_ms=body.from_ms - 1) if isinstance(body, QuestionBody) else body


@pytest.mark.parametrize("twist", [other_item, other_time])
def test_silent_question_that_differs_from_its_target_is_named(twist: Twist) -> None:
    case = Case()
    case.twists["mia"] = twist
    silent = case.ask("mia", SILENT, "a source", "01A555BC")
    case.put("mia", "duty", case.units("mia", "desk"), OrderBody(agree=(silent,)))
    case.settle()
    assert {"differs from its target" in text for text in said(case.audit("mia", "duty").faults)} == {True}


def test_targets_of_one_day_count_together_towards_an_officers_quota(
    honest: Case, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("ledger.audit.hit_checks._OFFICER_QUOTA", 41)  # the officer has asked about 2 and about 40
    (note,) = said(honest.audit("mia", "duty").notes)
    assert "needs a second person" in note


def test_only_an_agencys_own_people_speak_for_its_desk_and_each_in_their_part() -> None:
    case, desk = Case(), ("desk", encode_desk(DeskBody("scc-a", "102", number=9)), ())
    admin = case.certify(case.key("scc"), "admin", "scc")
    for signer in (case.key("scc", "a"), admin):
        case.write(signer, [desk])
    case.revoke(case.key("scc"), admin.public, None)
    readers = case.units("scc", "desk")
    case.put("mia", "a", (*readers, *case.units("mia", "a")), TargetBody((read_selector("01A555BC"),), KEEP, "planted"))
    question = next(paper for paper in case.papers if paper.kind == "question")
    case.seal(case.key("scc", "duty"), definition(readers), contents(question.kind, (), question.body))
    report: Any = case.audit("scc", "duty")
    assert [row["unit"] for row in report.sealed["desks"]] == ["mia-desk", "scc-desk", "sss-desk"]
    assert [target["why"] for target in report.sealed["targets"]] == ["a case"]


def test_agency_that_was_removed_has_no_desk() -> None:
    case = Case()
    root = case.key("sss").public
    head = case.ledger.heads.get(root)
    case.decide(Remove("sss", (Cutoff(root, head.size - 1, head.id),)), "mia", "scc", "ncdc")
    report: Any = case.audit()
    assert [row["agency"] for row in report.sealed["desks"]] == ["mia", "scc"]


def test_second_node_of_a_desk_is_not_blamed_for_a_target_that_only_the_first_knew() -> None:
    class TwoNodes(Case):
        def put(self, code: str, name: str, readers: Circles, body: HitBody) -> EntryId:
            is_taken_over = code == "scc" and code in self.twists and isinstance(body, AnswerBody)
            return super().put(code, "second" if is_taken_over else name, readers, body)

    case = TwoNodes()
    second = case.key("scc", "second")
    case.act(case.key("scc"), Certify(second.public, "node", "scc second", "scc", "scc-desk", ()))
    case.write(second, [("note", b"\x80", ())] * 50)  # so that its seqs are above those of the first
    case.twists["scc"] = proofs(bytes(4))
    case.ask("mia", ONCE, "a stop", "01A777BC")
    report = case.audit("scc", "duty")
    assert report.faults == ()
    assert any("asks about the watched target" in text for text in said(report.notes))


def test_desk_that_has_asked_twice_is_not_blamed_for_an_answer_that_may_be_to_the_other_question() -> None:
    case = Case()
    case.twists["mia"] = masks(b"\x00")
    case.ask("mia", ONCE, "a stop", "01A777BC")
    node = case.key("mia", "node").public
    question = next(paper for paper in case.papers if (paper.author, paper.kind) == (node, "question"))
    case.seal(case.key("mia", "node"), definition(question.readers), contents(question.kind, (), question.body))
    assert case.audit("mia", "duty").faults == ()
