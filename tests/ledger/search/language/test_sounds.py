"""Names are found however they are spelled: a measure over a few hundred, which was written before the rules were."""

import pytest

from keys.errors import UsageError
from ledger.search.index_terms import hyphened, selector_tokens
from ledger.search.language.folding import fold
from ledger.search.language.sounds import sounds
from ledger.search.query import parse_query
from tests.support.name_index import NOW, Index
from tests.support.paths import ROOT


def spelled() -> dict[str, list[list[str]]]:
    """Kind of name -> for each name its spellings."""
    kinds: dict[str, list[list[str]]] = {}
    for line in (ROOT / "tests/support/names_spelled.txt").read_text().splitlines():
        if line.startswith("["):
            kinds[line.strip("[]")] = []
        elif line and not line.startswith("#"):
            kinds[list(kinds)[-1]].append(list(dict.fromkeys(part.strip() for part in line.split(";"))))
    return kinds


@pytest.mark.medium
@pytest.mark.parametrize(
    ("kind", "least"), [("regions", 0.98), ("districts", 0.98), ("persons", 0.97), ("villages", 0.93)]
)
def test_name_is_found_in_any_spelling(kind: str, least: float) -> None:
    names = spelled()[kind]
    texts = [(number, one) for number, spellings in enumerate(names) for one in spellings]
    index = Index([["seizure", one, "yonilg‘i baki, 22:40"] for _, one in texts])
    there = right = found = 0
    for number, spelling in texts:
        hits = {at for at in index.find(spelling) if texts[at][1] != spelling}
        there += sum(1 for other, one in texts if other == number and one != spelling)
        right += sum(1 for at in hits if texts[at][0] == number)
        found += len(hits)
    assert right / there >= least
    assert right / found >= 0.95


@pytest.mark.parametrize(
    ("one", "other"), [("Hasan", "Husan"), ("Nodir", "Nodira"), ("Karimov", "Karimova"), ("Denov", "Termiz")]
)
def test_other_names_sound_otherwise(one: str, other: str) -> None:
    assert not set(sounds(fold(one))) & set(sounds(fold(other)))


def test_name_with_hyphens_is_one_word_too() -> None:
    assert hyphened("из Кара-Куля, Qora–ko‘l, 24-35 и a-1") == ["karakulya", "qorakol"]


def test_a_name_typed_with_a_hyphen_meets_one_without_beside_others() -> None:
    index = Index([["Исмаилов Абдулазиз, 1990"], ["Ismoilov Aziz"], ["Ismoilov Abdul"]])
    assert list(index.find("Ismoilov Abdul-Aziz")) == [0]


@pytest.mark.parametrize(
    ("text", "query"),
    [
        ("pasport AA 1234567", "AA1234567"), ("паспорт АА1234567", "AA 1234567"),
        ("IMEI 352099001761481", "35-209900-176148-1"), ("35-209900-176148-1", "352099001761481"),
        ("VIN XWB 3K32ED BA217431", "XWB3K32EDBA217431"), ("№ 004512", "№004512"),
        ("karta 8600 1234 5678 9012", "8600123456789012"), ("G‘ijduvon", "plate:01 A 777 BC"),
    ],
)  # fmt: skip
def test_number_is_found_however_it_is_spaced(text: str, query: str) -> None:
    tokens = [selector_tokens({"plate": "01A777BC"}), []]
    assert list(Index([[text], ["AB 7654321, 01B204CA, № 4513"]], tokens).find(query)) == [0]


def test_plate_is_what_stands_in_its_field_from_any_country() -> None:
    plates = ["34ABC123", "WA12345", "B1234CD", "77AB123"]
    tokens = [selector_tokens({"vehicles": [plate]}) for plate in plates]
    index = Index([[plate] for plate in plates], tokens)
    for number, plate in enumerate(plates):
        assert list(index.find(f"plate:{plate}")) == [number]
    assert list(index.find("34 ABC 123")) == [0]
    assert selector_tokens({"msisdn": "+861065529988"}) == ["zqt861065529988"]


def test_time_that_ends_before_it_begins_is_refused() -> None:
    with pytest.raises(UsageError, match="2026-02"):
        parse_query("since:2026-05 until:2026-02", NOW)


NEIGHBOURS = (
    "Семёнов Семенов Semyonov Semenov", "Пётр Петр", "Королёв Королев Korolev", "Ёлкин Елкин", "Артём Артем",
    "Ҷӯраев Джураев Juraev", "Раҳмонӣ Рахмони Rahmoni", "Нұрсұлтан Нурсултан Nursultan", "Әбішев Абишев Abishev",
    "Өмүрбеков Омурбеков Omurbekov", "Жеңишбек Женишбек Zhenishbek", "Qálliev Каллиев", "Táńirbergenov Тангирбергенов",
    "Çaryýew Чарыев Charyyev", "Aşyrow Аширов", "Məmmədov Мамедов Mammadov", "Hüseynov Гусейнов Huseynov",
    "Quliyev Гулиев Guliyev", "Şahin Шахин", "Şimşek SIMSEK", "Yılmaz Йылмаз YILMAZ", "Öztürk Озтюрк OEZTUERK OZTURK",
    "Cemal Джемаль", "İbrahim Ибрахим", "Mohammad Мухаммед Muhammad", "Mahmoud Махмуд", "Hossein Хусейн Hussain",
    "Noorullah Нурулла", "Rasheed Рашид",
)  # fmt: skip


@pytest.mark.parametrize("name", NEIGHBOURS)
def test_neighbours_name_is_found_as_papers_and_passports_write_it(name: str) -> None:
    texts = " ".join(NEIGHBOURS).split()
    index = Index([[text] for text in texts])
    for spelling in name.split():
        assert {texts[at] for at in index.find(spelling)} == set(name.split()), spelling


@pytest.mark.parametrize(
    ("text", "queries"),
    [
        ("Damas 75\u00a0В\u00a0443\u00a0КА", "75В443;B443KA;443 KA;plate:75B4;plate:443;plate:B 443 KA;plate:443ка"),
        ("01O707BC", "O1O7O7BC;010707BC;plate:О1О707ВС"),
        ("тел. 80 123 45 67", "1234567;123-45-67;34567;80 123;phone:+99880123;phone:4567;phone:123 45 67"),
        ("паспорт АВ7654321", "AB7654321;7654321;54321;AB76543"),
    ],
)  # fmt: skip
def test_number_is_found_by_a_part(text: str, queries: str) -> None:
    index = Index([[text], ["75A434KB, +998901110443, AC1111111, 443 kg"]])
    for query in queries.split(";"):
        assert list(index.find(query)) == [0], query
