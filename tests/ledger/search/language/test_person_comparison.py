"""One comparison says whether two persons are the same, however each is written."""

from itertools import product

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ledger.search.language.birth_dates import drop_birth_words
from ledger.search.language.person_comparison import Sameness, compare_persons, describe_person
from ledger.search.record_persons import find_person

SAME, POSSIBLY, DIFFERENT = Sameness.SAME, Sameness.POSSIBLY, Sameness.DIFFERENT
WHOLE_DATES = [
    "05.07.1975 г.р.", "5.7.1975г.р.", "05/07/1975", "05-07-1975", "1975-07-05", "05.07.75 г.р.", "д.р. 05.07.1975",
    "5 июля 1975 года рождения", "1975-yil 5-iyulda tug‘ilgan", "born 5 July 1975", "DOB: July 5, 1975",
    "дата рождения: 05.07.1975", "родился 05.07.1975", "05.07.1975 y.t.", "05.07.1975 йилда туғилган",
]  # fmt: skip
YEARS = [
    "1975", "1975 г.р.", "1975г.р.", "1975 г/р", "1975 гр", "1975 года рождения", "1975 г. рожд.", "(1975)", "75 г.р.",
    "1975-yilda tug‘ilgan", "1975 й.т.", "born in 1975", "1975 г.р., судим в 2010", "1975, в розыске с 2024",
]  # fmt: skip
NAMES = [
    "Бобоев Рустам", "Рустам Алиевич Бобоев", "BOBOEV RUSTAM ALIEVICH", "Boboyev Rustam Ali o‘g‘li",
    "гр. Бобоев Рустам А.", "Бобоевым Рустамом Алиевичем",
]  # fmt: skip


@pytest.mark.parametrize(("births", "date"), [(WHOLE_DATES, "1975-07-05"), (YEARS, "1975")])
def test_a_date_of_birth_is_read_with_any_word_for_born(births, date) -> None:
    read = {birth: describe_person(f"Бобоев Рустам, {birth}") for birth in births}
    assert {birth: (person.name, person.born) for birth, person in read.items()} == dict.fromkeys(
        births, ("Бобоев Рустам", date)
    )


@pytest.mark.parametrize("rest", ["в розыске с 2024", "2024-yildan qidiruvda", "+998901975123", "1975 или 1976"])
def test_another_number_is_no_date_of_birth(rest) -> None:
    assert describe_person(f"Бобоев Рустам, {rest}").born == ""


def test_what_only_one_side_states_makes_no_difference_and_another_year_does() -> None:
    texts = [f"{name}, {birth}" for name, birth in product(NAMES, ["", *YEARS[::3], *WHOLE_DATES[::3]])]
    people = {text: describe_person(text) for text in texts}
    for one, other in product(texts, texts[::5]):
        assert compare_persons(people[one], people[other]).sameness == SAME, (one, other)
    younger = describe_person("Бобоев Рустам Алиевич, 05.07.1991")
    for text, person in people.items():
        assert compare_persons(person, younger).sameness == (DIFFERENT if person.born else SAME), text


@pytest.mark.parametrize(
    ("one", "other", "sameness", "doubt"),
    [
        ("Бобоев Рустам Алиевич 1975", "Бобоев Рустам Каримович 1975", POSSIBLY, "patronymic"),
        ("Бобоев Рустам Алиевич", "Boboyev Rustam Karim o‘g‘li", POSSIBLY, "patronymic"),
        ("Бобоев Рустам Алиевич", "Бобоева Рустама Каримовича", POSSIBLY, "patronymic"),
        ("Ким Шоди Алиевич", "Ким Шоди Алиевна", POSSIBLY, "patronymic"),
        ("Бобоев Рустам 05.07.1975", "Бобоев Рустам 1975-07-06", POSSIBLY, "date_of_birth"),
        ("Бобоев Рустам 05.07.1975", "Бобоев Рустам 1975-08", POSSIBLY, "date_of_birth"),
        ("Бобоев Рустам 05.07.1975", "Бобоев Рустам 1975-07", SAME, ""),
        ("Бобоев Рустам Юрьевич", "Boboyev Rustam Yuriy o‘g‘li", SAME, ""),
        ("Бобоева Нигора Ильинична", "BOBOEVA NIGORA ILINICHNA", SAME, ""),
        ("Rahmonov Bobur 1980", "RAKHMONOV BOBUR", SAME, ""),
        ("Бобоев Рустам 1975", "Бобоев Р.А., 1975 г.р.", POSSIBLY, "part_of_name"),
        ("Бобоев Рустам 1975", "Бобоев Т.А., 1975 г.р.", DIFFERENT, ""),
        ("Бобоев Рустам 1975", "Бобоев Р.А., 1991 г.р.", DIFFERENT, ""),
        ("Бобоев Рустам", "Бобоев", POSSIBLY, "part_of_name"),
        ("Бобоев Рустам", "Boboyev Rustamjon", POSSIBLY, "part_of_name"),
        ("Бобоев Рустам", "Рустам", DIFFERENT, ""),
        ("Хромой", "ХРОМОЙ, 1975 г.р.", SAME, ""),
        ("Бобоев Рустам", "Бобоев Олим Рустам ўғли", DIFFERENT, ""),
        ("Каримов Азиз", "Каримова Азиза", DIFFERENT, ""),
        ("Турсунов Бахтиёр", "Турсунова Бахтиёра", POSSIBLY, "gender"),
        ("", "", DIFFERENT, ""),
    ],
)
def test_two_persons_are_compared_alike_in_either_order(one, other, sameness, doubt) -> None:
    first, second = describe_person(one), describe_person(other)
    assert compare_persons(first, second) == compare_persons(second, first)
    assert compare_persons(first, second)[:2] == (sameness, doubt)


@pytest.mark.parametrize(
    ("sought", "fields", "sameness"),
    [
        ("Турсунов Бахтиёр 1987", {"targets": ["Турсунова Бахтиёра, 1987 г.р."]}, SAME),
        ("Щеглов Яков", {"instruction": "Задержать Щеглова Якова"}, SAME),
        ("Ильин Пётр", {"instruction": "Задержать Ильина Петра"}, SAME),
        ("Каримов Азиз", {"targets": ["Каримова Азиза"]}, POSSIBLY),
        ("Каримов Азиз", {"targets": ["Каримова Азиза Олимовича"]}, SAME),
        ("Каримов Азиз", {"targets": ["Каримова Азиза Олимовна"]}, DIFFERENT),
        ("Каримова Азиза", {"targets": ["Каримов Азиз"]}, DIFFERENT),
        ("Бобоев Рустам 1975", {"targets": ["Бобоев Рустам, Каримов Олим 1980"]}, SAME),
        ("Бобоев Рустам 1975", {"targets": ["Бобоев Рустам 1991"], "instruction": "Бобоев Рустам вооружён"}, DIFFERENT),
        ("Бобоев Рустам 1975", {"targets": ["Бобоев Рустам 1991"], "instruction": "и Бобоев Рустам 1975"}, SAME),
        ("Бобоев Рустам 1975", {"instruction": "Задержать Бобоева Рустама Алиевича, 1991 г.р."}, DIFFERENT),
        ("Бобоев Рустам 1975", {"instruction": "Бобоев Рустам 14.03.2026 скрылся"}, SAME),
        ("Бобоев Рустам Каримович", {"instruction": "Задержать Рустама Алиевича Бобоева"}, POSSIBLY),
        ("Бобоев Рустам Каримович", {"instruction": "Boboyev Rustam Ali o‘g‘li qidirilmoqda"}, POSSIBLY),
        ("Бобоев Рустам", {"instruction": "Бобоев Олим, Рустам Каримов"}, DIFFERENT),
        ("Бобоев Рустам", {"instruction": "Boboyev Rustam o‘g‘li Olim"}, DIFFERENT),
        ("Бобоев", {"targets": ["Бобоев Рустам"]}, POSSIBLY),
        ("Бобоев Рустам 1975", {"names": [{"name": "Бобоев Рустам"}], "date_of_birth": "1991-01-02"}, DIFFERENT),
        ("Бобоев Рустам", {"suspects": ["Бобоев Олим", "Каримов Рустам"]}, DIFFERENT),
    ],
)
def test_a_record_is_judged_by_the_details_beside_the_name(sought, fields, sameness) -> None:
    assert find_person(describe_person(sought), [fields]).sameness == sameness


@pytest.mark.parametrize(
    ("typed", "searched"),
    [
        ("Назаров 1979 года рождения героин", "Назаров 1979 героин"),
        ("Назаров, 05.07.1979г.р.", "Назаров, 05.07.1979"),
        ("Nazarov 1979-yilda tug‘ilgan", "Nazarov 1979"),
        ("Nazarov born in 1979", "Nazarov 1979"),
        ("Назаров 5 июля 1979 г. р.", "Назаров 5 июля 1979"),
        ("Назаров Г.Р. 1979", "Назаров Г.Р. 1979"),
        ("отчёт 2025 года", "отчёт 2025 года"),
        ("день рождения", "день рождения"),
    ],
)
def test_a_query_loses_its_words_for_born_and_no_others(typed, searched) -> None:
    kept = drop_birth_words([(word, False) for word in typed.split()])
    assert " ".join(word for word, _is_phrase in kept) == searched


PIECES = [
    *" ".join([*NAMES, *WHOLE_DATES, *YEARS]).split(),
    "bin",
    "qizi",
    "s/o",
    "99.99.1975",
    "٠٥",
    "²",
    "İ",
    ",",
    '"',
]
TEXTS = st.lists(st.sampled_from(PIECES) | st.text(max_size=4), max_size=8).map(" ".join)


@settings(max_examples=60, derandomize=True, deadline=None)
@given(TEXTS, TEXTS)
def test_any_two_texts_get_one_verdict(one, other) -> None:
    first, second = describe_person(one), describe_person(other)
    assert compare_persons(first, second) == compare_persons(second, first)
    assert not first.key or compare_persons(first, first).sameness == SAME
    assert find_person(first, [{"targets": [other]}]).sameness in Sameness
    words = [(word, False) for word in one.split()]
    assert len(drop_birth_words(words)) <= len(words)
