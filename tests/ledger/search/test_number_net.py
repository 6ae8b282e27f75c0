"""A wanted number is found among any neighbours, and unrelated texts that share dates and models raise no alarm."""

from random import Random

import pytest

from ledger.search.named_targets import list_named_targets
from ledger.search.wanted_list import WantedAlert, WantedList, list_all_sought, read_sought
from tests.support.number_texts import SHARED, make_number, write_phrase, write_prose

COUNT = 1500


def make_alert(draw, number, id_="a"):
    if draw.random() < 0.7:
        return WantedAlert(id_, [write_phrase(draw, *number)], [draw.choice(SHARED)])
    return WantedAlert(id_, [], [write_prose(draw, *number)])


def make_sought(draw, number):
    if draw.random() < 0.5:
        sought = read_sought(write_phrase(draw, *number))
    else:
        sought = list_all_sought({"narrative": write_prose(draw, *number)})
    return [value for value in sought if value.kind != "name"]


def compare(target, words, text=""):
    return WantedList([WantedAlert("a", [target] if target else [], [text])]).compare(read_sought(words))


@pytest.mark.medium
def test_at_most_two_pairs_in_a_thousand_miss():
    draw = Random(2)
    numbers = [make_number(draw) for _ in range(COUNT)]
    misses = [n for n in numbers if not WantedList([make_alert(draw, n)]).compare(make_sought(draw, n))]
    assert len(misses) <= 2 * COUNT // 1000


@pytest.mark.medium
def test_net_alone_raises_at_most_two_alarms_in_a_thousand_unrelated_look_ups():
    draw = Random(3)
    alerts = WantedList(make_alert(draw, make_number(draw), str(index)) for index in range(200))
    answers = [alerts.compare(make_sought(draw, make_number(draw))) for _ in range(COUNT)]
    assert sum(bool(matches) and all(m.characters for m in matches) for matches in answers) <= 2 * COUNT // 1000


def test_net_is_never_certain_and_shows_the_shared_characters():
    [match] = compare("AG 1234 BH", "Nexia 3 AG 1234 BH")
    assert (match.kind, match.characters) == ("possibly_wanted", "AG1234BH")


@pytest.mark.parametrize(
    ("text", "words"),
    [("04.01.2027 в 14:55", "12.03.2027 в 14:10"), ("MAN TGS 26440 01 A 777 BC", "MAN TGS 26440 30 B 222 KA")],
)
def test_dates_and_models_give_no_key(text, words):
    assert not [match for match in compare("", words, text) if match.characters]


def test_sum_of_money_is_not_wanted():
    assert compare("Каримов Олим, 1500000 сум", "1500000") == []


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Stop Karimov Olim Botir o‘g‘li, 1985, passport AA1234567.", ["AA1234567", "Karimov Olim Botir o‘g‘li 1985"]),
        ("Проверить Белую Нексию у Термеза 12.03.2027 в 14:10", []),
        ("Нексия 01 A 777 BC и 30 B 222 KA", ["30B222KA"]),
    ],
)
def test_text_offers_what_is_no_target_yet(text, expected):
    assert list_named_targets(text, ["01A777BC"]) == expected


@pytest.mark.parametrize("article", ["273-modda 5-qism", "JK 276-moddasi 2-qismida"])
def test_article_makes_nothing_possibly_wanted(article):
    alerts = WantedList([WantedAlert("a", ["01A777BC"], [f"To‘xtatilsin, {article}"])])
    assert alerts.compare(list_all_sought({"narrative": f"Ish qo‘zg‘atildi, {article}"})) == []
