"""The rules of hits (SPEC.md 20), on desks that run in memory."""

from dataclasses import replace
from random import Random

import pytest
from nacl.bindings import crypto_core_ed25519_add

from keys.code_names import blind, code_name, derive_scalar, evaluate, unblind
from keys.errors import FormatError
from ledger.hits.clerk import KEY_LIFETIME_MS
from ledger.hits.turns import TURN_MS, DeskTurn
from protocol.codec import decode, encode
from protocol.hit import (
    KEEP,
    SILENT,
    AnswerBody,
    DeskReply,
    Evaluation,
    HeardBody,
    NamingBody,
    OrderBody,
    Progress,
    QuestionBody,
    encode_hit,
    parse_hit,
)
from protocol.question import item_tagger, open_box
from tests.support.hit_world import AGENCIES, DAY_MS, Desks, key

TRUCK, OTHER = "01A777BC", "01B888CD"
DONE = dict.fromkeys(AGENCIES, Progress.DONE)


def plates(first: int, count: int) -> list[str]:
    return [f"X{number:06}" for number in range(first, first + count)]


def calls(desks: Desks, officer: str, target: bytes) -> list[tuple[str, tuple[str, ...]]]:
    return [(one.agency, one.selectors) for one in desks.standing(officer, target).calls]


def askers(desks: Desks, officer: str, target: bytes) -> list[str]:
    return [one.caller.name for one in desks.standing(officer, target).askers]


def test_a_blinded_form_gives_the_same_code_name_and_bad_points_give_none() -> None:
    secret, factor = derive_scalar(b"k", b"a"), derive_scalar(b"r", b"a")
    point = evaluate(secret, blind(b"x", factor))
    assert unblind(b"x", factor, point) == code_name(secret, b"x") != code_name(factor, b"x")
    order_two = bytes.fromhex("ec" + "ff" * 30 + "7f")
    mixed = crypto_core_ed25519_add(point, order_two)
    for bad in (bytes(32), b"\x01" + bytes(31), order_two, mixed, b"\xff" * 32, b"\x02" + bytes(31)):
        assert evaluate(secret, bad) is None
        assert unblind(b"x", factor, bad) is None


def test_the_asker_is_told_to_call_and_the_holder_who_will_say_those_words() -> None:
    desks = Desks()
    kept = desks.ask("scc-a", "+998901234567", TRUCK, mode=KEEP)
    desks.settle()
    asked = desks.ask("mia-a", OTHER, "01 а 777 вс", why="papers do not fit")
    desks.settle()
    mine = desks.standing("mia-a", asked)
    assert (mine.progress, calls(desks, "mia-a", asked)) == (DONE, [("scc", ("01 а 777 вс",))])
    assert len(desks.clerks["scc"].reporter.inquiries(desks.now_ms)) == 1, "the desk sees it at once"
    assert askers(desks, "scc-a", kept) == [], "its unit with the round"
    desks.settle(DAY_MS)
    (asker,) = desks.standing("scc-a", kept).askers
    assert (asker.agency, asker.selectors, asker.keeps) == ("mia", (TRUCK,), False)
    assert asker.caller == ("mia-a", "mia-a", "+998 90 1", "papers do not fit", mine.calls[0].words)


def test_a_carrier_sees_the_same_entries_for_a_hit_a_silent_one_and_nothing() -> None:
    seen, told = [], []
    for text, mode in ((TRUCK, KEEP), (TRUCK, SILENT), (OTHER, KEEP)):
        desks = Desks()
        before = desks.ask("mia-b", TRUCK)  # its hit comes late
        desks.settle()
        kept = desks.ask("scc-a", text, mode=mode)
        desks.agree("scc-duty", kept)
        desks.settle()
        asked = desks.ask("mia-a", TRUCK)
        for wait_ms in (0, DAY_MS, DAY_MS):
            desks.settle(wait_ms)
        seen.append([(one.author, one.time_ms, one.readers, one.kind, len(one.body)) for one in desks.papers])
        told.append([len(calls(desks, "mia-a", asked)), len(calls(desks, "mia-b", before))])
        told[-1].append(len(askers(desks, "scc-a", kept)))
    assert told == [[1, 1, 2], [0, 0, 2], [0, 0, 0]]
    assert seen[0] == seen[1] == seen[2]


def test_a_desk_opens_no_box_but_of_its_own_targets() -> None:
    desks = Desks()
    desks.ask("scc-a", TRUCK, OTHER, mode=KEEP)
    silent = desks.ask("mia-b", TRUCK, mode=SILENT)
    desks.agree("mia-duty", silent)
    for text in (*plates(0, 5), TRUCK):
        desks.ask("mia-a", text, why=text)
    desks.settle()
    scc = desks.clerks["scc"]
    names = [name for named in scc.matcher._named.values() for name, _, _ in named.names]
    names += [one.code_name(f"1 number {text}") for one in scc.papers.keys.values() for text in plates(0, 5)]
    theirs = [one.body for one in scc.papers.questions.values() if one.agency == "mia"]
    opened = [box.why for body in theirs for name in names if (box := open_box(body, 0, name))]
    assert (len(theirs), opened) == (7, [TRUCK])


def test_shuffled_entries_give_the_same_next_entries() -> None:
    desks, random = Desks(), Random(1)
    for step in range(14):
        officer = f"{random.choice(AGENCIES)}-{random.choice('ab')}"
        known = desks.ask(officer, *random.sample(plates(0, 4), 2), mode=random.choice(("once", KEEP, SILENT)))
        desks.agree(officer[:-1] + "duty", known)
        desks.now_ms += random.choice((10, DAY_MS // 2))
        for code in random.sample(AGENCIES * 3, 6):
            desks.turn(code)
        code = AGENCIES[step % 3]
        shuffled, other = random.sample(desks.papers, len(desks.papers)), desks.clerk(code, ())
        for at in range(0, len(shuffled), 9):
            other.papers.take(shuffled[at : at + 9])
            other.due(desks.now_ms, bytes)
        desks.clerks[code].papers.take(desks.papers)
        assert other.due(desks.now_ms, bytes) == desks.clerks[code].due(desks.now_ms, bytes)
    assert {paper.kind for paper in desks.papers} == {"target", "order", "naming", "question", "answer", "heard"}


def test_a_holder_that_was_off_for_two_days_still_answers() -> None:
    desks = Desks()
    kept = desks.ask("scc-a", TRUCK, mode=KEEP)  # its desk has not even seen this
    asked = desks.ask("mia-a", TRUCK)
    desks.settle(off=["scc"])
    assert desks.standing("mia-a", asked).progress == DONE | {"scc": Progress.NONE}
    desks.settle(2 * DAY_MS)
    assert calls(desks, "mia-a", asked) == [("scc", (TRUCK,))]
    desks.settle(DAY_MS)
    assert askers(desks, "scc-a", kept) == ["mia-a"]


def test_two_who_keep_one_target_both_hear_also_when_both_were_cut_off() -> None:
    desks, apart = Desks(), []
    ids = {officer: desks.ask(officer, TRUCK, mode=KEEP) for officer in ("mia-a", "scc-a")}
    common = desks.papers
    for code in ("mia", "scc"):
        desks.papers = list(common)
        desks.settle(off=set(AGENCIES) - {code})
        apart += desks.papers
    desks.papers = apart
    desks.settle(1000)
    assert calls(desks, "mia-a", ids["mia-a"]) == [("scc", (TRUCK,))]
    assert calls(desks, "scc-a", ids["scc-a"]) == [("mia", (TRUCK,))]


def test_targets_that_never_stood_together_do_not_meet() -> None:
    desks = Desks()
    early = desks.ask("mia-a", TRUCK)
    desks.settle()
    desks.now_ms += DAY_MS
    kept, dropped = desks.ask("scc-a", TRUCK, mode=KEEP), desks.ask("scc-b", OTHER, mode=KEEP)
    desks.settle()
    desks.write("scc-a", desks.readers("scc-b"), OrderBody(drop=(dropped,)))  # not theirs to drop
    still = desks.ask("mia-b", OTHER)
    desks.settle()
    desks.write("scc-b", desks.readers("scc-b"), OrderBody(drop=(dropped,)))
    desks.settle(10)
    after_drop = desks.ask("mia-a", OTHER)
    desks.settle(180 * DAY_MS)
    late = desks.ask("mia-a", TRUCK)
    desks.settle(DAY_MS)
    assert [calls(desks, "mia-a", one) for one in (early, after_drop, late)] == [[], [], []]
    assert (askers(desks, "scc-a", kept), len(calls(desks, "mia-b", still))) == ([], 1)


@pytest.mark.parametrize(("days_back", "mode", "told"), [(27, "once", 1), (40, "once", 0), (90, KEEP, 0)])
def test_a_question_that_is_dated_back_gets_no_hit_of_which_the_holder_would_not_hear(
    days_back: int, mode: str, told: int
) -> None:
    desks = Desks(agencies=["mia", "scc"])
    kept = {officer: desks.ask(officer, TRUCK, mode=KEEP) for officer in ("scc-a", "mia-b")}
    desks.settle()
    desks.now_ms += 30 * DAY_MS
    for officer, known in kept.items() if mode == KEEP else ():
        desks.write(officer, desks.readers(officer), OrderBody(drop=(known,)))
    desks.settle(70 * DAY_MS)
    asked = desks.ask("mia-a", TRUCK, mode=mode)
    desks.papers[-1] = desks.papers[-1]._replace(time_ms=desks.now_ms - days_back * DAY_MS)
    desks.settle()
    desks.settle(DAY_MS)
    assert len(calls(desks, "mia-a", asked)) == 2 * told
    assert not told or all("mia-a" in askers(desks, officer, known) for officer, known in kept.items())


def test_two_units_of_one_agency_meet_and_one_unit_does_not_meet_itself() -> None:
    desks = Desks()
    kept = desks.ask("mia-a", "Каримов Олим 1985", mode=KEEP)
    own, other = desks.ask("mia-a", "Karimov Olim 1985"), desks.ask("mia-b", "Olim Karimov 1985")
    desks.settle(DAY_MS // 2)
    assert (calls(desks, "mia-a", own), calls(desks, "mia-b", other)) == ([], [("mia", ("Olim Karimov 1985",))])
    desks.settle(DAY_MS)
    assert askers(desks, "mia-a", kept) == ["mia-b"]


def test_a_silent_target_takes_a_second_person_at_the_desk() -> None:
    desks = Desks()
    mine, theirs = desks.ask("scc-duty", TRUCK, mode=SILENT), desks.ask("scc-a", TRUCK, mode=SILENT)
    for officer in ("scc-duty", "scc-b", "mia-duty"):
        desks.write(officer, desks.readers("scc-duty"), OrderBody(agree=(mine,)))
    desks.agree("scc-duty", theirs)
    desks.settle(DAY_MS)
    assert desks.standing("scc-duty", mine).progress["scc"] == Progress.WAITS
    assert desks.standing("scc-a", theirs).progress == DONE


def test_an_officer_is_stopped_at_the_measure_until_the_next_day() -> None:
    desks = Desks(agencies=["mia"])
    desks.ask("mia-a", *plates(0, 200))
    desks.settle()
    more, others = desks.ask("mia-a", TRUCK, mode=KEEP), desks.ask("mia-b", OTHER)
    desks.settle()
    assert desks.standing("mia-a", more).progress == {"mia": Progress.WAITS}
    assert desks.standing("mia-b", others).progress == {"mia": Progress.DONE}
    desks.settle(DAY_MS)
    assert desks.standing("mia-a", more).progress == {"mia": Progress.DONE}


@pytest.mark.medium
def test_the_others_stop_a_desk_that_has_taken_its_own_measure_away() -> None:
    desks = Desks(agencies=["mia", "scc"])
    desks.measure["mia"] = 10**7
    desks.set_up(["mia", "scc"])
    desks.ask("scc-a", TRUCK, mode=KEEP)
    for at in range(10):
        desks.ask("mia-a", *plates(200 * at, 200))
    desks.settle()
    questions = {paper.id for paper in desks.papers if paper.kind == "question" and paper.author == key("mia-1")}
    desks.papers = [paper for paper in desks.papers if paper.id not in questions]  # erasing them gains nothing
    desks.set_up(["mia", "scc"])
    beyond, kept = desks.ask("mia-a", TRUCK), desks.ask("mia-a", OTHER, mode=KEEP)
    desks.settle()
    assert (desks.standing("mia-a", beyond).progress["scc"], calls(desks, "mia-a", beyond)) == (Progress.WAITS, [])
    assert desks.standing("mia-a", kept).progress["scc"] == Progress.DONE, "what is kept has a measure of its own"
    desks.agree("scc-duty", *(one.id for one in desks.clerks["scc"].answerer.waiting()))
    desks.settle()
    assert calls(desks, "mia-a", beyond) == [("scc", (TRUCK,))]


@pytest.mark.medium
def test_an_agency_that_joins_with_much_is_given_500_code_names_a_day() -> None:
    desks = Desks(agencies=["mia", "scc"])
    for at in range(3):
        desks.agree("scc-duty", desks.ask("scc-a", *plates(200 * at, 200), mode=KEEP))
        desks.now_ms += 1
    desks.settle()
    asked = desks.ask("mia-a", *plates(399, 2))
    desks.settle()
    assert desks.standing("mia-a", asked).progress["scc"] == Progress.PARTLY
    assert calls(desks, "mia-a", asked) == [("scc", ("X000399",))]
    desks.settle(DAY_MS)
    assert desks.standing("mia-a", asked).progress["scc"] == Progress.DONE
    assert calls(desks, "mia-a", asked) == [("scc", ("X000399", "X000400"))]


def test_a_desk_that_is_set_up_later_is_asked_about_what_is_kept() -> None:
    desks = Desks(agencies=["mia"])
    kept = desks.ask("mia-a", TRUCK, mode=KEEP)
    desks.settle()
    desks.set_up(["mia", "scc"])
    asked = desks.ask("scc-a", TRUCK)
    desks.settle(1000)
    assert calls(desks, "scc-a", asked) == [("mia", (TRUCK,))]
    assert desks.standing("mia-a", kept).progress["scc"] == Progress.DONE


@pytest.mark.parametrize("cause", ["a year", "a lost machine"])
def test_a_new_key_loses_no_hit_and_asks_nothing_anew(cause: str) -> None:
    desks = Desks(agencies=["mia", "scc"])
    desks.settle()
    desks.now_ms += KEY_LIFETIME_MS - DAY_MS
    desks.ask("scc-a", TRUCK, mode=KEEP)
    desks.ask("mia-a", OTHER, mode=KEEP)
    desks.settle()
    old = desks.clerks["mia"].key(desks.now_ms).name
    if cause == "a lost machine":
        desks.world.revoke("mia", key("mia-1"), 0)
        desks.set_up(["mia", "scc"])
    desks.settle(2 * DAY_MS if cause == "a year" else 0)
    asked, silent = desks.ask("mia-b", TRUCK), desks.ask("scc-b", OTHER, mode=SILENT)
    desks.agree("scc-duty", silent)
    desks.settle()
    assert calls(desks, "mia-b", asked) == [("scc", (TRUCK,))]
    desks.settle(DAY_MS)
    assert askers(desks, "scc-b", silent) == ["mia-a"]
    used = [one.body.key for one in desks.clerks["scc"].papers.questions.values() if one.agency == "mia"]
    assert [name == old for name in used] == [True, False]


def test_a_desk_cannot_invent_a_hit_and_only_desks_speak_for_desks() -> None:
    desks = Desks()
    desks.ask("scc-a", TRUCK, mode=KEEP)
    desks.settle()
    asked = desks.ask("mia-a", OTHER)
    desks.turn("mia")
    question = desks.papers[-1]
    pair = tuple(sorted((desks.desks["mia"].circle, desks.desks["scc"].circle)))
    desks.write("scc-1", pair, AnswerBody((DeskReply(question.id, Progress.PARTLY, b"call"),)))
    desks.write("scc-duty", pair, AnswerBody((DeskReply(question.id, Progress.DONE, bytes(4)),)))
    desks.write("mia-duty", (desks.desks["mia"].circle,), NamingBody(bytes(32), desks.desks["mia"].without))
    desks.papers.append(question._replace(id=bytes(32), body=b"\xc1"))
    desks.settle(off=["scc"])
    assert (desks.standing("mia-a", asked).progress["scc"], calls(desks, "mia-a", asked)) == (Progress.PARTLY, [])
    assert len(desks.clerks["mia"].papers.keys) == 1


def test_a_question_that_does_not_say_who_asks_gets_no_hit() -> None:
    desks = Desks()
    desks.ask("scc-a", TRUCK, mode=KEEP)
    desks.settle()
    asked = desks.ask("mia-a", TRUCK)
    desks.turn("mia")
    body = parse_hit("question", desks.papers[-1].body)
    desks.papers[-1] = desks.papers[-1]._replace(body=encode_hit(replace(body, box=bytes(len(body.box)))))
    desks.settle()
    assert (desks.standing("mia-a", asked).progress, calls(desks, "mia-a", asked)) == (DONE, [])


def test_one_plate_never_has_one_item_twice_and_answers_of_one_moment_share_an_entry() -> None:
    desks = Desks(agencies=["mia", "scc"])
    for _ in range(2):
        for _ in range(4):
            desks.ask("mia-a", TRUCK)
        desks.settle()
    bodies = [parse_hit(paper.kind, paper.body) for paper in desks.papers]
    assert len({body.items[0][:16] for body in bodies if isinstance(body, QuestionBody)}) == 8
    assert [len(body.replies) for body in bodies if isinstance(body, AnswerBody)] == [4, 4]
    assert [len(body.responses) for body in bodies if isinstance(body, HeardBody)] == [8, 8]


def test_what_a_round_has_no_room_for_is_counted_and_comes_with_the_next() -> None:
    desks = Desks(agencies=["mia", "scc"])
    kept = desks.ask("scc-a", TRUCK, mode=KEEP)
    for _ in range(7):
        desks.ask("mia-a", TRUCK, why="ж" * 120)
    desks.settle()
    desks.settle(DAY_MS)
    desks.clerks["scc"].papers.take(desks.papers)
    assert (len(askers(desks, "scc-a", kept)), desks.clerks["scc"].papers.overflow[desks.readers("scc-a")][1]) == (5, 2)
    desks.settle(DAY_MS)
    assert len(askers(desks, "scc-a", kept)) == 7


def test_what_does_not_fit_in_one_entry_comes_in_several(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in ("answers", "reports"):
        monkeypatch.setattr(f"ledger.hits.{module}.ROWS_AT_ONCE", 3)
    desks = Desks(agencies=["mia"])
    ids = [desks.ask("mia-a", text, mode=KEEP) for text in plates(0, 8)]
    desks.settle()
    desks.set_up(["mia", "scc"])
    desks.settle(10_000, off=["scc"])  # eight new questions, and no response
    desks.settle()
    bodies = [parse_hit(paper.kind, paper.body) for paper in desks.papers]
    assert max(len(body.questions) for body in bodies if isinstance(body, HeardBody)) == 3
    assert max(len(body.replies) for body in bodies if isinstance(body, AnswerBody)) == 3
    assert {(len(one.questions), one.progress["scc"]) for one in (desks.standing("mia-a", known) for known in ids)} == {
        (2, Progress.DONE)
    }


def test_of_two_nodes_the_last_writer_writes_and_the_other_takes_over() -> None:
    desks = Desks(agencies=["mia"])
    desks.settle()
    papers = desks.clerks["mia"].papers
    first, second = DeskTurn(key("mia-1")), DeskTurn(key("mia-2"))
    assert [turn.wait_ms(papers, 5, is_due=True) for turn in (first, second)] == [0, TURN_MS]
    assert second.wait_ms(papers, 5 + TURN_MS, is_due=True) == 0
    desks.write("mia-2", desks.readers("mia-a"), HeardBody())
    papers.take(desks.papers)
    assert [turn.wait_ms(papers, 20_000, is_due=True) for turn in (first, second)] == [TURN_MS, 0]


def test_bodies_come_back_as_written_and_any_field_of_another_shape_is_refused() -> None:
    desks = Desks()
    desks.agree("scc-duty", desks.ask("scc-a", TRUCK, mode=KEEP))
    desks.ask("mia-a", TRUCK)
    desks.settle()
    desks.settle(DAY_MS)
    for paper in desks.papers:
        assert encode_hit(parse_hit(paper.kind, paper.body)) == paper.body
        fields = decode(paper.body, size_max=10**6)
        for name in (*fields, "other"):
            for value in ({}, [[0]], -1):
                with pytest.raises(FormatError):
                    parse_hit(paper.kind, encode(fields | {name: value}))


def test_questions_beyond_the_quota_cost_no_hashes_until_they_pass(monkeypatch: pytest.MonkeyPatch) -> None:
    desks = Desks(agencies=("mia", "scc"))
    kept = desks.ask("scc-a", TRUCK, mode=KEEP)
    desks.settle()
    monkeypatch.setattr("ledger.hits.answers.ASKED_QUOTA", 2)
    salts: list[bytes] = []
    monkeypatch.setattr("ledger.hits.matching.item_tagger", lambda salt: salts.append(salt) or item_tagger(salt))
    targets = []
    for _ in range(12):  # the same form needs a new salt each time
        desks.now_ms += 1
        targets.append(desks.ask("mia-a", TRUCK))
    desks.settle()
    answerer = desks.clerks["scc"].answerer
    assert (len(set(salts)), len(answerer.waiting()), len(answerer._open_questions)) == (2, 10, 0)
    desks.agree("scc-duty", *(question.id for question in answerer.waiting()))
    desks.settle()
    assert [calls(desks, "mia-a", target) for target in targets] == [[("scc", (TRUCK,))]] * 12
    desks.settle(DAY_MS)
    assert len(askers(desks, "scc-a", kept)) > 2


def test_points_under_ever_new_keys_are_not_unblinded(monkeypatch: pytest.MonkeyPatch) -> None:
    desks = Desks(agencies=("mia", "scc"))
    desks.ask("scc-a", TRUCK, mode=KEEP)
    desks.settle()
    (question,) = desks.clerks["scc"].papers.questions
    unblinded: list[object] = []
    monkeypatch.setattr("protocol.question.DeskKey.unblind", lambda *given: unblinded.append(given))
    rows = [Evaluation(question, bytes([n]) * 16, bytes([m]) * 32) for n in range(50) for m in range(10)]
    desks.write("mia-1", tuple(sorted(desk.circle for desk in desks.desks.values())), AnswerBody(points=tuple(rows)))
    desks.settle()
    assert len(unblinded) == 6, "three further keys, and two rows for each"
