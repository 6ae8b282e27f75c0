"""Searches and statistics go by what a record says now, and a name is never put together from two people."""

from random import Random
from typing import Any

import pytest

from ledger.search.one_name import NameCheck, pack_names
from ledger.search.query import find_name_words
from protocol.body import encode_step
from protocol.entry import EntryId
from tests.support.changing_ledger import ChangingLedger, drug

SUSPECTS = ["Rasulov Botir Olimovich", "Boboyev Tohir"]


@pytest.fixture
def world() -> ChangingLedger:
    return ChangingLedger()


def found(world: ChangingLedger, words: str, **options: Any) -> list[tuple[bytes, str]]:
    """Return each match with the place of its words, which is "" for its present fields."""
    return [
        (bytes.fromhex(hit["id"]), hit.get("only_in", "")) for hit in world.ask("find", words=words, **options)["hits"]
    ]


def counted_grams(world: ChangingLedger, words: str) -> list[str]:
    return [row["mass_g"] for row in world.ask("stats", words=words, by="region")["rows"]]


def correct_seizure(world: ChangingLedger) -> tuple[EntryId, EntryId]:
    """Write a seizure of heroin, and correct its drug and its plate. Return the seizure and the correction."""
    seizure = world.record(world.mia, place="Hazorasp", items=[drug("heroin", 900)], vehicles=["30B111AA"])
    return seizure, world.step(
        world.mia, seizure, "amend", set={"items": [drug("opium", 900)], "vehicles": ["30B112AA"]}
    )


def test_a_value_that_was_corrected_away_is_found_last_with_a_label_and_never_counts(world: ChangingLedger) -> None:
    older = world.record(world.scc, items=[drug("heroin", 5)], vehicles=["30B111AA"])
    seizure, _correction = correct_seizure(world)
    for words in ("geroin", "30B111AA", "plate:30B111AA"):
        assert found(world, words) == [(older, ""), (seizure, "earlier")]
        assert found(world, words, earlier=False) == found(world, words, limit=1) == [(older, "")]
        assert counted_grams(world, words) == ["5"]
    for words in ("опий", "plate:30B112AA", "Hazorasp", "Хазарасп 30B112AA opiy"):
        assert found(world, words) == [(seizure, "")]
    assert counted_grams(world, "Hazorasp opiy") == ["900"]


def test_a_value_counts_again_when_it_is_put_back(world: ChangingLedger) -> None:
    seizure, correction = correct_seizure(world)
    world.step(world.mia, seizure, "amend", [correction], set={"items": [drug("heroin", 900)]})
    assert (found(world, "geroin"), counted_grams(world, "geroin")) == ([(seizure, "")], ["900"])
    assert (found(world, "opiy"), counted_grams(world, "opiy")) == ([(seizure, "earlier")], [])


def test_a_void_correction_or_comment_does_not_count(world: ChangingLedger) -> None:
    seizure, _correction = correct_seizure(world)
    world.step(world.mia, seizure, "comment", text="qoradori")
    assert counted_grams(world, "qoradori") == ["900"]
    world.revoke(world.key("mia"), world.mia.public, seizure)
    assert (found(world, "geroin"), counted_grams(world, "geroin")) == ([(seizure, "")], ["900"])
    assert counted_grams(world, "qoradori") == counted_grams(world, "30B112AA") == []


def test_a_proposal_counts_only_once_it_is_accepted(world: ChangingLedger) -> None:
    seizure = world.record(world.mia, place="Denov", items=[drug("heroin", 7)])
    proposal = world.step(world.scc, seizure, "amend", set={"place": "Boysun"})
    assert (found(world, "Boysun"), counted_grams(world, "Boysun")) == ([(seizure, "proposal")], [])
    world.step(world.mia, seizure, "accept", [proposal], proposal=proposal.hex(), set={"place": "Boysun"})
    assert (found(world, "Boysun"), counted_grams(world, "Boysun")) == ([(seizure, "")], ["7"])
    assert found(world, "Denov") == [(seizure, "earlier")]


def test_the_side_of_a_conflict_that_is_not_counted_is_labelled_as_such(world: ChangingLedger) -> None:
    seizure = world.record(world.mia, place="Denov", items=[drug("heroin", 7)])
    for place in ("Boysun", "Muzrabot"):  # the second did not see the first
        world.write(world.mia, [("step", encode_step(seizure, "amend", {"set": {"place": place}}, {}), (seizure,))])
    assert sorted(found(world, "Boysun") + found(world, "Muzrabot")) == [(seizure, ""), (seizure, "conflict")]


def test_a_tag_that_was_removed_selects_nothing(world: ChangingLedger) -> None:
    seizure = world.record(world.mia, items=[drug("heroin", 7)])
    tagging = world.step(world.mia, seizure, "tag", add=["shamol"])
    assert counted_grams(world, "geroin tag:shamol") == ["7"]
    world.step(world.mia, seizure, "tag", [tagging], remove=["shamol"])
    assert (found(world, "tag:shamol"), counted_grams(world, "tag:shamol")) == ([(seizure, "earlier")], [])


def test_a_correction_is_a_new_match_only_if_it_makes_the_record_match(world: ChangingLedger) -> None:
    seizure = world.record(world.mia, place="Hazorasp", items=[drug("heroin", 900)])
    after = world.index.cursor() - 1
    world.step(world.mia, seizure, "amend", set={"vehicles": ["30B112AA"]})
    assert found(world, "Hazorasp 30B112AA", after=after) == [(seizure, "")]
    assert found(world, "Hazorasp", after=after) == []


def test_two_suspects_do_not_make_a_third(world: ChangingLedger) -> None:
    real = world.record(world.mia, items=[drug("heroin", 5)], suspects=["Boboyev Botir"])
    mixed = world.record(world.mia, items=[drug("heroin", 900)], suspects=SUSPECTS)
    for words in ("Boboyev Botir", "Ботир Бобоев", "geroin Boboyev Botir"):
        assert found(world, words, limit=1) == [(real, "")]
        assert counted_grams(world, words) == ["5"]
    hits = world.ask("find", words="Boboyev Botir 1985", partly=True)["hits"]
    assert [(hit["id"], hit["fits"]) for hit in hits] == [(real.hex(), ["Boboyev", "Botir"])]
    world.step(world.scc, mixed, "comment", text="The driver was Boboyev Botir")
    assert found(world, "Boboyev Botir") == [(mixed, ""), (real, "")]


@pytest.mark.parametrize("is_name", [False, True])
def test_two_suspects_do_not_make_a_third_after_a_correction_or_in_a_proposal(world: ChangingLedger, is_name) -> None:
    corrected = world.record(world.mia, items=[drug("heroin", 900)], suspects=SUSPECTS)
    world.step(world.mia, corrected, "amend", set={"suspects": SUSPECTS[1:]})
    proposed_for = world.record(world.mia, items=[drug("heroin", 5)])
    world.step(world.scc, proposed_for, "amend", set={"suspects": SUSPECTS})
    assert found(world, "Rasulov Botir", is_name=is_name) == [(proposed_for, "proposal"), (corrected, "earlier")]
    for words in ("Boboyev Botir", "Ботир Бобоев"):
        assert found(world, words, is_name=is_name) == []
        assert world.ask("match_table", words=words)["total"] == 0


def test_a_name_that_a_record_once_had_is_found_although_another_version_mixes_it(world: ChangingLedger) -> None:
    seizure = world.record(world.mia, items=[drug("heroin", 900)], suspects=["Boboyev Botir"])
    first_correction = world.step(world.mia, seizure, "amend", set={"suspects": SUSPECTS})
    world.step(world.mia, seizure, "amend", [first_correction], set={"suspects": ["Aliyev Vali"]})
    assert found(world, "Boboyev Botir") == [(seizure, "earlier")]


@pytest.mark.parametrize(
    ("words", "fields", "is_mixed"),
    [
        ("Boboyev Botir", {"suspects": SUSPECTS}, True),
        ("Olimovich Boboyev", {"suspects": SUSPECTS}, True),
        ("Boboyev Botir Olimovich", {"suspects": SUSPECTS}, True),
        ("Boboyev Botir", {"persons": [{"name": name} for name in SUSPECTS]}, True),
        ("Boboyev Botir", {"suspects": SUSPECTS, "narrative": "Rasulov Botir va Boboyev Tohir"}, True),
        ("Boboyev Botir", {"suspects": SUSPECTS, "narrative": "Rasulov Botir, Boboyev Tohir"}, True),
        ("Boboyev Botir", {"suspects": SUSPECTS, "narrative": "ukasi Botir Boboyev qochdi"}, False),
        ("Ботир Расулов", {"suspects": SUSPECTS}, False),
        ("Rasulov Bot", {"suspects": SUSPECTS}, False),
        ("Rasulov Botir Boboyev Tohir", {"suspects": SUSPECTS}, False),
        ("Rasulov Boboyev", {"suspects": SUSPECTS}, False),
        ("Rasulov vokzal", {"suspects": SUSPECTS, "place": "vokzal"}, False),
        ("Karimov Qora", {"names": ["Karimov Olim"], "aliases": ["Qora"]}, False),
    ],
)
def test_words_mix_names_only_if_nobody_has_them_all(words: str, fields: Any, *, is_mixed: bool) -> None:
    assert NameCheck(find_name_words([words])).mixes_names(fields) is is_mixed


def test_words_that_are_known_to_be_a_name_must_stand_together_in_a_text_too() -> None:
    name = find_name_words(["Boboyev Botir"])
    apart: Any = {"suspects": ["Rasulov Botir"], "narrative": "Stopped by sergeant Boboyev"}
    assert not NameCheck(name).mixes_names(apart)
    assert NameCheck(name, is_name=True).mixes_names(apart)
    assert not NameCheck(name, is_name=True).mixes_names({"narrative": "Botir Olimovich Boboyev was seen"})


def test_figures_by_agency_say_what_another_agency_has_reported(world: ChangingLedger) -> None:
    world.record(world.mia, items=[drug("heroin", 5)], counting_agency="mia")
    world.record(world.scc, items=[drug("heroin", 900)], counting_agency="mia")
    answer = world.ask("stats", by="agency")
    assert [(row["key"], row["mass_g"]) for row in answer["rows"]] == [("mia", "905")]
    assert answer["credited"] == [{"agency": "mia", "reported_by": "scc", "count": 1, "mass_g": "900"}]


@pytest.mark.parametrize("seed", range(3))
def test_the_packed_names_are_judged_as_the_record_would_be(seed: int) -> None:
    rng, verdicts = Random(seed), set()
    words = ["Boboyev", "Бобоев", "Botir", "Rasulov", "Tohir", "va", "01A777BC", ",", "\x1d", "\x1e", "yuk"]

    def draw_text() -> str:
        return " ".join(rng.choices(words, k=rng.randint(1, 3)))

    for _ in range(300):
        fields: Any = {"suspects": [draw_text(), draw_text()], "place": draw_text(), "items": [{"form": draw_text()}]}
        check = NameCheck(find_name_words([rng.choice(["Boboyev Botir", "Bobo Tohir", "Rasulov Tohir yuk"])]))
        verdict = check.judge_packed(pack_names(fields))
        verdicts.add(verdict)
        if "\x1e" not in "".join(fields["suspects"]):
            assert verdict in (None, check.mixes_names(fields)), fields
        else:
            assert verdict is not True
    assert verdicts == {True, False, None}


def test_only_unexpired_alerts_are_listed_on_request_also_by_the_words_of_their_steps(world: ChangingLedger) -> None:
    def add_alert(valid_until: str) -> EntryId:
        return world.add(world.mia, "alert", kind="alert", instruction="tekshiring", valid_until=valid_until)

    expired, in_force, retracted = (add_alert(f"{year}-01-01T00:00:00Z") for year in (2020, 2999, 2999))
    world.step(world.mia, retracted, "retract", reason="a mistake")
    world.add(world.mia, "intel", narrative="tekshiring Denov")
    for alert in (expired, in_force):
        world.step(world.scc, alert, "comment", text="Denov")
    for words in ("tekshiring", "Denov", "since:2020"):
        assert found(world, words, unexpired_alerts=True) == [(in_force, "")]


def test_index_keeps_the_same_names_for_a_new_record_and_for_its_state() -> None:
    state = {"suspects": ["Rasulov Botir", "Boboyev Tohir"], "place": "Boysun"}
    written = {**state, "tags": ["kanal"], "links": [{"relation": "same_event", "to": "ab" * 32}]}
    assert pack_names(written) == pack_names(state)
