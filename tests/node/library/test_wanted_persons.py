"""Whoever writes a wanted person is told so, and is told apart when the match is uncertain."""

import pytest

from node.app.forms.split_answers import split_at_commas
from tests.support.library_network import ALERT, SEIZURE
from tests.support.library_network import net as net


def list_warnings(written):
    return {notice.kind: notice.records for notice in written.notices if notice.kind.endswith("wanted")}


@pytest.mark.medium
def test_a_suspect_is_wanted_or_possibly_wanted_by_the_comparison_of_persons(net):
    client = net.client("mia")
    alert = client.add("alert", ALERT | {"targets": ["Бобоев Рустам Алиевич, 05.07.1975 г.р.", "01A777BC"]}).id
    kinds = {
        "BOBOEV RUSTAM": ["wanted"],
        "Бобоев Рустам, 1975 года рождения, житель Термеза, паспорт AA1234567": ["wanted"],
        "Бобоев Рустам Каримович, 1975 г.р.": ["possibly_wanted"],
        "Бобоев Рустам 06.07.1975": ["possibly_wanted"],
        "Бобоев": ["possibly_wanted"],
        "Бобоев Рустам Алиевич 1991": [],
    }
    for suspect, expected in kinds.items():
        written = client.add("seizure", SEIZURE | {"suspects": [suspect]})
        assert list_warnings(written) == dict.fromkeys(expected, (alert,)), suspect


def test_a_persons_record_is_compared_with_its_date_of_birth_also_when_that_is_corrected(net):
    client = net.client("mia")
    alert = client.add("alert", ALERT | {"targets": ["Бобоев Рустам 1975"]}).id
    younger = {"names": [{"name": "Бобоев Рустам"}], "date_of_birth": "1991-02-03"}
    written = client.add("person", younger)
    assert list_warnings(written) == {}
    assert list_warnings(client.fix(written.id, {"names": [{"name": "Boboyev Rustam"}]})) == {}
    assert list_warnings(client.fix(written.id, {"date_of_birth": "1975-02-03"})) == {"wanted": (alert,)}
    fed = client.feed("person", {1: younger, 2: younger | {"date_of_birth": "1975"}}, source="register")
    assert list_warnings(fed) == {"wanted": (alert,)}


def test_a_patronymic_or_a_date_in_words_does_not_hide_the_alert_under_another_name(net):
    client = net.client("mia")
    client.add("person", {"names": [{"name": "Rahmonov Bobur"}, {"name": "Nazarov Timur"}], "date_of_birth": "1980"})
    alert = client.add("alert", ALERT | {"targets": ["Назаров Тимур, 1980 г.р."]}).id
    for words in ("Рахмонов Бобур Алиевич 3 февраля 1980 года рождения", "Rahmonov Bobur Ali o‘g‘li 1980 y.t."):
        assert alert in [followed["record"]["id"] for followed in client.find(words).followed], words


@pytest.mark.parametrize("birth", ["5 июля 1979 года рождения", "born 5 July 1979", "1979-yil 5-iyulda tug‘ilgan"])
def test_a_date_of_birth_in_words_stays_with_its_target(birth):
    assert split_at_commas(f"Назаров Фаррух, {birth}, 01A777BC") == [f"Назаров Фаррух, {birth}", "01A777BC"]
