"""A name is the same however it is spelt or declined, and different people stay different."""

from itertools import product

import pytest

from ledger.hits.forms import forms_of
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import concepts
from ledger.search.language.name_words import is_surname
from ledger.search.language.person_comparison import Sameness
from ledger.search.language.query_words import types_named
from ledger.search.language.same_name import NameAgreement, compare_names, compare_words
from ledger.search.query import split_query
from node.text import i18n
from node.text.labels import TYPES, type_label
from tests.bench.names import (
    count_verdicts,
    declined_pairs,
    find_false_matches,
    list_warning_pairs,
    missed_by_find,
    missed_by_hit,
    spelt_pairs,
)
from tests.support.name_index import Index
from tests.support.wanted_names import REQUIRED_SCHEMES, make_people

SIZES = [(25, 7), pytest.param(1000, 1, marks=pytest.mark.slow)]


@pytest.mark.parametrize(("count", "seed"), SIZES)
def test_declined_names_are_found_by_their_plain_form_and_the_other_way_round(count: int, seed: int) -> None:
    pairs = declined_pairs(make_people(count, seed))
    assert len(missed := missed_by_find(pairs)) <= 0.02 * len(pairs), missed


@pytest.mark.parametrize(("count", "seed"), SIZES)
@pytest.mark.parametrize("scheme", REQUIRED_SCHEMES)
def test_find_and_hit_join_a_name_with_its_passport_spelling(scheme: str, count: int, seed: int) -> None:
    pairs = spelt_pairs(make_people(count, seed), scheme)
    for missed in (missed_by_find(pairs), missed_by_hit(pairs)):
        assert len(missed) <= 0.02 * len(pairs), missed


@pytest.mark.medium
def test_people_who_share_a_year_and_one_name_are_seldom_joined() -> None:
    people = make_people(1000, 1)
    for write in (lambda one: one.name, lambda one: one.spelt("icao_doc_9303")):
        count, by_find, by_hit = find_false_matches(people, write)
        assert max(len(by_find), len(by_hit)) <= 0.002 * count


@pytest.mark.parametrize("count", [25, pytest.param(300, marks=pytest.mark.medium)])
def test_at_most_one_in_1000_pairs_of_different_people_is_called_wanted(count: int) -> None:
    for title, pairs in list_warning_pairs(make_people(count, 7)).items():
        verdicts = count_verdicts(pairs, "icao_doc_9303")
        if title.startswith("the same"):
            assert verdicts[Sameness.SAME] >= 0.99 * len(pairs), title
        else:
            assert verdicts[Sameness.SAME] <= 0.001 * len(pairs), title
        if title == "namesakes":
            assert verdicts[Sameness.POSSIBLY] >= 0.99 * len(pairs)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Фёдоров Олег", "Федоров Олег"), ("Норниёзов Ёқуб", "Норниезов Екуб"), ("Воробьёва Алёна", "Воробьева Алена"),
        ("Гулямов Сардор", "GULIAMOV SARDOR"), ("G‘ulomov Baxtiyor", "GULIAMOV BAKHTIER"),
        ("Yo‘ldoshev Baxtiyor", "IULDASHEV BAKHTIER"), ("Щербакова Наталия", "SHCHERBAKOVA NATALIA"),
        ("Ахметов Максат", "AKHMETOV MAXAT"), ("Есенов Бексұлтан", "YESSENOV BEXULTAN"),
        ("Жээнбеков Чыңгыз", "DZHEENBEKOV CHYNGYZ"), ("Ҷӯраев Фирӯз", "JURAEV FIRUZ"),
        ("Кузнецов Юрий", "KUZNETCOV IURII"), ("Троицкая Юлия", "TROITSKAIA IULIIA"),
        ("Яхъяев Илья", 'YAKH"YAEV IL\'YA'), ("Саъдиев Олим", "SAIEDIEV OLIM"), ("Ибрагимов Алим", "Ibrohimov Olim"),
        ("Саидов Рустам", "Cаидов Pустам"), ("Назаров Бобур", "HАЗАРОВ БОБУР"), ("Nazarov Bobur", "Nazarоv Вobur"),
        ("Фёдоров Олег", "Фëдоров Олег"),
    ],
)  # fmt: skip
def test_two_spellings_are_one_person_for_find_and_hit(one: str, other: str) -> None:
    pairs = [(one, other), (other, one)]
    assert missed_by_find(pairs) == missed_by_hit(pairs) == []


@pytest.mark.parametrize("name", ["Sanjar", "Karimova", "Qo‘chqorov", "Otabek", "Ali", "Санжар", "Дилноза"])
def test_uzbek_endings_are_optional(name: str) -> None:
    endings = ("ni", "ning", "ga", "da", "dan") if name[0].isascii() else ("ни", "нинг", "га", "да", "дан")
    pairs = [(name + ending, name) for ending in endings]
    assert missed_by_find([*pairs, *(pair[::-1] for pair in pairs)]) == []


@pytest.mark.parametrize(
    ("sought", "written", "agreement"),
    [
        ("Каримов", "Karimov", NameAgreement.SAME),
        ("Каримов", "Каримова", NameAgreement.WRITTEN_DECLINED),
        ("Каримова", "Каримов", NameAgreement.SOUGHT_DECLINED),
        ("Каримов", "Каримовой", NameAgreement.DIFFERENT),
        ("Кучкаров", "Qo‘chqorovni", NameAgreement.WRITTEN_DECLINED),
        ("Али", "Алим", NameAgreement.DIFFERENT),
        ("Кора", "Карим", NameAgreement.DIFFERENT),
        ("Али", "Алла", NameAgreement.DIFFERENT),
        ("Карим", "Каримов", NameAgreement.DIFFERENT),
    ],
)
def test_words_agree_by_spelling_or_only_by_a_case_ending(sought: str, written: str, agreement: NameAgreement) -> None:
    assert compare_words(fold(sought), fold(written)) == agreement


def test_one_written_word_does_not_stand_for_two_names() -> None:
    assert compare_names(["olim", "alim"], ["olim", "karimov"]) == NameAgreement.DIFFERENT
    assert compare_names(["olim", "karimov"], ["karimova", "rustamovicha", "alima"]) == NameAgreement.WRITTEN_DECLINED


def test_the_index_finds_exactly_the_words_that_agree() -> None:
    words = sorted({word for person in make_people(8, 3) for text in person.declined() for word in text.split()})
    index = Index([[word] for word in words])
    found = {word: set(index.find(f'{word} ""')) for word in words}
    for sought, (number, written) in product(words, enumerate(words)):
        assert (number in found[sought]) == bool(compare_words(fold(sought), fold(written))), (sought, written)


@pytest.mark.parametrize(
    ("declined", "plain"),
    [("Сурхандарье", "Сурхандарья"), ("Хиве", "Хива"), ("опия", "опий"), ("кокаина", "кокаин"),
     ("конопле", "конопля"), ("Popdan", "Pop"), ("Ирана", "Иран"), ("termizlik", "Termiz")],
)  # fmt: skip
def test_a_declined_place_or_drug_is_the_same_thing(declined: str, plain: str) -> None:
    assert concepts(fold(declined)) == concepts(fold(plain)) != []


@pytest.mark.parametrize(
    ("query", "words"),
    [
        ("героин в Сурхандарье", "героин Сурхандарье"), ("В Термезе", "Термезе"),
        ("geroin bilan Termiz", "geroin Termiz"),
        ("Каримов В Термез", "Каримов В Термез"), ("01 в 777 вс", "01 в 777 вс"), ("из", "из"),
        ("2. UZB FA1234567", "FA1234567"), ('YAKH"YAEV Ilya', "YAKH'YAEV Ilya"),
    ],
)  # fmt: skip
def test_a_query_loses_its_prepositions_but_no_initial_or_part_of_a_plate(query: str, words: str) -> None:
    assert " ".join(word for word, _is_phrase in split_query(query)[0]) == words


@pytest.mark.parametrize("language", ["en", "uz", "ru"])
def test_every_word_of_a_types_translated_name_finds_that_type(language: str) -> None:
    before = i18n.language()
    i18n.use(language)
    labels = {code: type_label(code) for code in TYPES}
    i18n.use(before)
    for code, label in labels.items():
        words = [fold(word) for word, _is_phrase in split_query(label)[0]]
        assert all(word == code or code in types_named(word) for word in words), label


def test_hit_does_not_join_a_brother_and_a_sister() -> None:
    assert forms_of("Каримов Азиз 1985").isdisjoint(forms_of("Каримова Азиза 1985"))


@pytest.mark.parametrize(
    "names",
    ["Ахмеджанов Ahmadjonov", "Сулейманов Sulaymonov", "Худайбергенов Xudoyberganov", "Искандер Iskandar",
     "Шамсутдинов Shamsiddinov", "Насретдинов Nasriddinov", "Арипова Orifova", "Пайзиев Fayziyev", "Раджапов Rajabov",
     "Талип Tolib", "Нигматов Ne'matov", "Сагдиев Sa'diyev", "Тагиров Tohirov", "Муратов Murodov",
     "Абдрахманов Abdurahmonov", "Измаилов Ismoilov", "Дусматов Do'stmatov", "Рузметов Ro'zmatov",
     "Эргашев Ergashov", "Юлдашева Yo'ldoshova", "Киличев Qilichov", "Эргашевич Ergashovich", "Авезов Avazov",
     "Рахматуллаев Rahmatillayev", "Абдыкадыров Abduqodirov", "Тимуров Temirov", "Умурзаков Umrzoqov",
     "Бекзод Begzod", "Максудов Maxsudov", "Шавкат Shafkat"],
)  # fmt: skip
def test_soviet_and_uzbek_form_are_one_name(names):
    russian, uzbek = fold(names).split()
    assert compare_words(russian, uzbek) == compare_words(uzbek, russian) == NameAgreement.SAME


@pytest.mark.parametrize("words", ["пакет faqat", "Белов Балов", "Сабиров Сафаров", "Назаров Назиров", "Bekzod Behzod"])
def test_soviet_forms_join_no_other_words(words):
    assert compare_words(*fold(words).split()) == NameAgreement.DIFFERENT


def test_word_that_folds_to_nothing_is_no_surname():
    assert not is_surname(fold("ь"))
