"""A car, a place or a trade beside a name neither hides a wanted person nor makes another one wanted."""

import pytest

from ledger.hits.forms import read_target as read_hit_target
from ledger.search.language.targets import read_alert_target
from ledger.search.wanted_list import WantedAlert, WantedList, list_all_sought

SURROUNDINGS = [
    "{} 1977, Нексия", "{} 1977 Нексия", "{} 1977, белая Нексия", "{}, Термез", "{} (Шуртан)", "{}, Денов",
    "Термез, {} 1977", "{}, Chevrolet Cobalt, Термез", "{}, ул. Амира Темура 5", "{} - таксист", "{} на Нексии",
    "Нексия 01A123BC, водитель {}", "{}, гражданин Таджикистана", "{}, уроженец Термеза", "{} 1977, Денов шахар",
    "{} 1977, Алиева Нигора 1980", "Алиева Нигора 1980, {} 1977",
]  # fmt: skip


def compare(target, suspect):
    matches = WantedList([WantedAlert("a", [target])]).compare(list_all_sought({"suspects": [suspect]}))
    return [match.doubt or "wanted" for match in matches]


@pytest.mark.parametrize(
    ("whole_name", "typed_name", "answer"),
    [
        ("Umarov Soli 1977", "Умаров Соли", "wanted"),
        ("Ю Виктор 1977", "Ю Виктор", "wanted"),
        ("Ю Геннадий Петрович 1977", "Ю Геннадий", "wanted"),
        ("Ким Виктор 1977", "Ким Виктор", "wanted"),
        ("Wang Lei 1977", "Wang Lei", "wanted"),
        ("Каримов Эшмат 1977", "Эшмат Каримов", "wanted"),
        ("Каримов Олим 1977", "Каримов О.", "part_of_name"),
        ("Каримов Олим 1977", "О.А. Каримов", "part_of_name"),
        ("Ким Виктор 1977", "Ким В.", "part_of_name"),
    ],
)
def test_words_beside_a_name_hide_no_wanted_person(whole_name, typed_name, answer):
    texts = [surrounding.format(typed_name) for surrounding in SURROUNDINGS]
    assert [text for text in texts if compare(whole_name, text) != [answer]] == []
    assert [text for text in texts if not compare(text, whole_name)] == []


@pytest.mark.parametrize(
    ("target", "suspect"),
    [
        ("Ким Виктор, Денов", "Ким Сергей, Денов"),
        ("Каримов Жасур", "Каримов, Эшмат"),
    ],
)
def test_words_beside_a_name_make_nobody_else_wanted(target, suspect):
    assert compare(target, suspect) == []


@pytest.mark.parametrize(
    "name",
    ["Гагарин, Юрий Алексеевич", "Денов, Олим", "Ким, Виктор Петрович", "Popal, Ahmad Shah", "Ю, Виктор",
     "Каримова, Ширин", "Каримов, Фуркат", "Умаров, Соли", "Ahmad Shah, Popal", "Эшмат А. Каримов"],
)  # fmt: skip
def test_comma_within_a_name_cuts_nothing_off(name):
    assert compare(name.replace(",", ""), name) == ["wanted"]


def test_same_town_makes_two_incomplete_names_no_surer():
    assert compare("Каримов О., Термез", "Каримов Ж., Термез") == compare("Каримов О.", "Каримов Ж.")


def test_cameras_and_desks_get_the_name_without_the_town():
    assert read_alert_target("Ким Виктор 1977, Денов") == [("name", "kim viktor")]
    assert read_hit_target("Ким Виктор, Денов, 1977").main == read_hit_target("Ким Виктор 1977").main


UNLISTED_SURROUNDINGS = [
    "{}, Ростов", "{} 1977, Тамбов, Лада", "{}, 1977 г.р., прож. г. Денов, ул. Алиева 5", "{}, Ош", "{}, брат Алиева",
    "{}, 1977, Каримов Жасур, 1980", "{}, ООО «Алиев Транс»",
]  # fmt: skip


@pytest.mark.parametrize("name", ["Ким Виктор", "Умаров Соли", "Асан уулу Бакыт"])
def test_name_at_the_beginning_stays_whatever_follows_it(name):
    texts = [surrounding.format(name) for surrounding in UNLISTED_SURROUNDINGS]
    assert [text for text in texts if compare(f"{name} 1977", text) != ["wanted"]] == []
    assert compare(f"{name}, Ростов", f"{name}, Тамбов") == ["wanted"]


@pytest.mark.parametrize("name", ["Ким Виктор", "Wang Lei", "Раҳмон Шариф", "Мельник Оксана"])
def test_wanted_name_among_words_that_look_more_like_one_is_still_shown(name):
    surroundings = [*UNLISTED_SURROUNDINGS, "Ростов, {}", "{} Денов", "Honda Fit, {}", "Каримов Жасур, 1980, {}, 1977"]
    texts = [surrounding.format(name) for surrounding in surroundings]
    assert [text for text in texts if not compare(f"{name} 1977", text)] == []


@pytest.mark.parametrize(
    ("suspect", "answer"),
    [
        ("Ahmad Shah Noorzai", ["part_of_name"]),
        ("Ahmad Shah Noorzai 1990", []),
        ("Ростов, Ahmad Shah 1990", []),
        ("Ahmad Noorzai, Shah Karimi", []),
    ],
)
def test_name_among_other_words_is_never_certain_and_keeps_its_year(suspect, answer):
    assert compare("Ahmad Shah 1977", suspect) == answer


def test_address_gives_cameras_no_person():
    target = "Ким Виктор, 1977 г.р., прож. г. Денов, ул. Алиева 5"
    assert read_alert_target(target) == [("name", "kim viktor")]
