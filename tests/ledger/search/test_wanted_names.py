"""A wanted person is found by any form of the name, and an alert that nearly matches is never left unsaid."""

from typing import Any

import pytest

from ledger.search.named_targets import list_named_targets
from node.app.subjects.identity import Likeness, read_subject
from protocol.entry import EntryId
from tests.support.changing_ledger import ChangingLedger, drug


@pytest.fixture
def world() -> ChangingLedger:
    return ChangingLedger()


def send_alert(world: ChangingLedger, text: str, valid_until: str = "2999-01-01T00:00:00Z", **fields: Any) -> EntryId:
    return world.add(world.mia, "alert", kind="alert", instruction=text, valid_until=valid_until, **fields)


def find(world: ChangingLedger, words: str, key: str = "alike", **options: Any) -> list[tuple[bytes, Any]]:
    return [(bytes.fromhex(hit["id"]), hit.get(key)) for hit in world.ask("find", words=words, **options)["hits"]]


def test_a_declined_name_is_found_after_the_exact_one(world: ChangingLedger) -> None:
    exact = world.record(world.mia, items=[drug("heroin", 5)], suspects=["Турсунов Бахтиёр"])
    alert = send_alert(world, "Задержать Турсунова Бахтиёра, 1987 г.р., вооружён.")
    for is_name in (False, True):
        assert find(world, "Турсунов Бахтиёр", is_name=is_name) == [(exact, None), (alert, True)]
    assert find(world, "TURSUNOV BAKHTIER 1987") == [(alert, True)]
    assert find(world, "Турсуновым Бахтиёром") == [(alert, True), (exact, True)]


def test_a_suspect_is_not_known_for_what_his_sister_did(world: ChangingLedger) -> None:
    world.record(world.mia, items=[drug("heroin", 5)], suspects=["Каримова Азиза"])
    alert = send_alert(world, "Задержать", targets=["Каримова Азиза"])
    assert find(world, "Каримов Азиз", is_name=True) == [(alert, True)]


def test_a_subject_is_in_a_text_in_any_case_but_not_in_the_name_of_a_relative() -> None:
    man, woman = read_subject("Каримов Азиз"), read_subject("Каримова Азиза")
    assert man is not None
    assert woman is not None
    assert man.compare(woman) == woman.compare(man) == Likeness.OTHER
    assert man.is_mentioned_in([{"narrative": "Передано Азизу Олимовичу Каримову"}])
    assert not man.is_mentioned_in([{"suspects": ["Каримова Азиза"]}])
    assert not woman.is_mentioned_in([{"narrative": "Каримов Азиз скрылся"}])
    assert read_subject("Фёдоров Пётр 1980") == read_subject("Петр Федоров 1980")


def test_a_preposition_or_the_name_of_a_type_does_not_spoil_a_search(world: ChangingLedger) -> None:
    seizure = world.record(world.mia, items=[drug("heroin", 5)], region="UZ-SU")
    alert = send_alert(world, "Сурхандарья: героин")
    assert find(world, "героин в Сурхандарье") == [(alert, None), (seizure, None)]
    for words in ("изъятие Сурхандарья", "изъятия героина в Сурхандарье", "Surxondaryoda musodaralar"):
        assert find(world, words) == [(seizure, None)]


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("Задержать Турсунова Бахтиёра, 1987 г.р.", "Турсунов Бахтиёр 1978"),
        ("Задержать Турсунова Бахтиёра", "Турсунов Баходир"),
        ("Задержать Ли Виктора", "Ли Олег"),
        ("героин через Термез", "героин Термез Турсунов"),
    ],
)
def test_an_alert_in_force_that_lacks_one_word_comes_first(world: ChangingLedger, text: str, words: str) -> None:
    alert = send_alert(world, text)
    send_alert(world, text, "2020-01-01T00:00:00Z")
    world.step(world.mia, send_alert(world, text), "retract", reason="a mistake")
    for _ in range(3):
        world.add(world.mia, "intel", narrative=text)
    assert find(world, words) == []
    listed = find(world, words, "near_alert", partly=True, limit=3)
    assert [record for record, is_near in listed if is_near] == [listed[0][0]] == [alert]


def test_a_marked_alert_is_no_near_match_without_a_purpose(world: ChangingLedger) -> None:
    send_alert(world, "Задержать Турсунова Бахтиёра", handling={"tlp": "AMBER"})
    answer = world.ask("find", words="Турсунов Баходир", partly=True)
    assert (answer["hits"], answer["marked_left_out"]) == ([], 1)


@pytest.mark.parametrize("is_name", [False, True])
def test_a_name_whose_words_were_corrected_into_two_people_is_an_earlier_value(world: ChangingLedger, is_name) -> None:
    present = world.record(world.mia, items=[drug("heroin", 5)], suspects=["Boboyev Botir"])
    seizure = world.record(world.mia, items=[drug("heroin", 900)], suspects=["Boboyev Botir"])
    world.step(world.mia, seizure, "amend", set={"suspects": ["Rasulov Botir", "Boboyev Tohir"]})
    assert find(world, "Boboyev Botir", "only_in", is_name=is_name) == [(present, None), (seizure, "earlier")]
    for options in ({"earlier": False}, {"limit": 1}):
        assert find(world, "Boboyev Botir", "only_in", is_name=is_name, **options) == [(present, None)]
    assert world.ask("match_table", words="Boboyev Botir")["total"] == 2
    assert [row["mass_g"] for row in world.ask("stats", words="Boboyev Botir", by="region")["rows"]] == ["5"]


def test_a_proposed_name_is_found_although_the_present_suspects_mix_it(world: ChangingLedger) -> None:
    seizure = world.record(world.mia, items=[drug("heroin", 900)], suspects=["Rasulov Botir", "Boboyev Tohir"])
    world.step(world.mia, seizure, "amend", set={"place": "Denov"})
    assert find(world, "Boboyev Botir") == []
    world.step(world.scc, seizure, "amend", set={"suspects": ["Boboyev Botir"]})
    assert find(world, "Boboyev Botir", "only_in") == [(seizure, "proposal")]


FULLY = "Бобоев Рустам Алиевич, 05.07.1975 г.р."


def test_a_search_with_more_details_than_a_record_finds_the_same_person(world: ChangingLedger) -> None:
    def seize(*suspects: str) -> EntryId:
        return world.record(world.mia, items=[drug("heroin", 5)], suspects=[*suspects])

    dated = seize("Бобоев Рустам, 1975 года рождения")
    seize("Бобоев Рустам")
    seize("Бобоев Рустам Каримович 1975")
    seize("Бобоев Рустам 1991", "Каримов Олим 1975")
    undated = send_alert(world, "Задержать", targets=["Бобоев Рустам", "Каримов Олим Алиевич, 05.07.1975"])
    respelt = send_alert(world, "Задержать", targets=["BOBOEV RUSTAM 1975"])
    send_alert(world, "Задержать", targets=["Бобоев Рустам 1991"])
    assert dict(find(world, FULLY, "comparison")) == {dated: "same", undated: None, respelt: "same"}
    assert world.ask("find", words=FULLY, limit=1, total=True)["total"] == 3


def test_an_uncertain_alert_is_a_partial_match_even_beside_full_ones_and_a_watch_gets_it(world: ChangingLedger) -> None:
    own = world.record(world.mia, items=[drug("heroin", 5)], suspects=[FULLY])
    doubts = {
        send_alert(world, "Задержать", targets=["Бобоев Рустам Каримович"]): "patronymic",
        send_alert(world, "Задержать", targets=["Бобоев Рустам 1975-01-02"]): "date_of_birth",
        send_alert(world, "Задержать", targets=["Бобоев Р.А., 1975 г.р."]): "part_of_name",
    }
    assert find(world, FULLY) == [(own, None)]
    assert dict(find(world, FULLY, "comparison", partly=True)) == {own: None, **doubts}
    assert dict(find(world, FULLY, "near_alert", partly=True)) == {own: None, **dict.fromkeys(doubts, True)}
    assert dict(find(world, FULLY, "comparison", after=-1, alerts_after=-1)) == {own: None, **doubts}


def test_a_person_who_was_corrected_into_another_matches_only_by_the_earlier_value(world: ChangingLedger) -> None:
    alert = send_alert(world, "Задержать", targets=[FULLY])
    world.step(world.mia, alert, "amend", set={"targets": ["Бобоев Рустам 1991"]})
    assert find(world, FULLY, "only_in") == [(alert, "earlier")]
    assert find(world, FULLY, earlier=False) == []


@pytest.mark.parametrize(
    ("text", "people"),
    [
        ("Stop Karimov Olim now", ["Karimov Olim"]),
        ("driven by Karimov at night", []),
        ("with Karimov Olim Saidov Rustam Aliyev Botir Umarov in it", []),
    ],
)
def test_text_offers_only_a_whole_name_as_a_target(text, people):
    assert list_named_targets(text, []) == people
