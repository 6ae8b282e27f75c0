"""Made-up people and phones of Uzbekistan and its five neighbours, each written in two ways that officers use."""

from collections import Counter, defaultdict
from itertools import takewhile
from random import Random
from typing import NamedTuple

import pytest

from keys.errors import UsageError
from ledger.hits.forms import read_selector
from tests.support.paths import ROOT

COUNT = 300
Spellings = list[str]  # of one name; the same position has the same alphabet throughout a country


class Country(NamedTuple):
    surnames: list[Spellings]
    given_names: list[Spellings]
    fathers: tuple[str, ...]  # for each position in the spellings
    citizen: tuple[str, ...]
    operators: tuple[str, ...]
    phone_layouts: tuple[str, ...]  # each # is the next digit of the national number


def names(text: str) -> list[Spellings]:
    return [name.split("/") for name in text.split()]


def uzbek_names(position: int) -> list[Spellings]:
    lines = (ROOT / "tests/support/names_spelled.txt").read_text().splitlines()
    persons = takewhile(lambda line: line[:1] != "[", lines[lines.index("[persons]") + 1 :])
    return [[spelling.split()[position] for spelling in line.split("; ")[:4]] for line in persons]


COUNTRIES = (
    Country(
        uzbek_names(0), uzbek_names(1), ("Akmal o‘g‘li", "Акмал ўғли", "Акмалович", "Akmalovich"),
        ("O‘zbekiston fuqarosi", "гр. РУз"), ("90", "93", "94", "97", "99", "88", "33"),
        ("+998 ## ###-##-##", "998#########", "(##) ### ## ##", "#########", "8 ## ### ## ##", "+998.##.###.##.##"),
    ),
    Country(
        names("Раҷабов/Раджабов/Rajabov Сафаров/Сафаров/Safarov Шарифзода/Шарифзода/Sharifzoda "
              "Ҳакимов/Хакимов/Hakimov Қурбонов/Курбанов/Qurbonov Назарӣ/Назари/Nazari Давлатов/Давлатов/Davlatov"),
        names("Фаррух/Фаррух/Farrukh Умед/Умед/Umed Ҷамшед/Джамшед/Jamshed Фирӯз/Фируз/Firuz "
              "Далер/Далер/Daler Хуршед/Хуршед/Khurshed Манучеҳр/Манучехр/Manuchehr"),
        ("Саидович", "Саидович", "Saidovich"), ("гражданин Таджикистана", "Tojikiston fuqarosi"), ("93", "92", "98"),
        ("+992 ## ### ####", "992#########", "8 10 992 ### ## ## ##", "00992 ## ### ## ##", "## ### ## ##"),
    ),
    Country(
        names("Жұмабаев/Жумабаев/Zhumabayev Сейітов/Сеитов/Seitov Ахметов/Ахметов/Akhmetov "
              "Омаров/Омаров/Omarov Сүлейменов/Сулейменов/Suleimenov Ысқақов/Искаков/Iskakov"),
        names("Нұрлан/Нурлан/Nurlan Ерлан/Ерлан/Yerlan Серік/Серик/Serik Қайрат/Кайрат/Kairat "
              "Бауыржан/Бауыржан/Bauyrzhan Дәурен/Даурен/Dauren"),
        ("Болатұлы", "Болатович", "Bolatuly"), ("гражданин Казахстана", "гр. РК"), ("701", "705", "747", "777"),
        ("+7 ### ### ## ##", "8##########", "8 (###) ###-##-##", "7##########", "### ### ## ##"),
    ),
    Country(
        names("Асан_уулу/Асан_уулу/Asan_uulu Өмүрбеков/Омурбеков/Omurbekov Токтосунов/Токтосунов/Toktosunov "
              "Жээнбеков/Жээнбеков/Jeenbekov Таалай_уулу/Таалайуулу/Taalai_uulu Сыдыков/Сыдыков/Sydykov"),
        names("Бакыт/Бакыт/Bakyt Азамат/Азамат/Azamat Тилек/Тилек/Tilek Чыңгыз/Чингиз/Chyngyz "
              "Эрмек/Эрмек/Ermek Айбек/Айбек/Aibek"),
        ("", "", ""), ("гражданин Кыргызстана", "Qirg‘iziston fuqarosi"), ("555", "700", "772", "220"),
        ("+996 ### ### ###", "0### ### ###", "0### ##-##-##", "996#########", "+996 (0) ### ######"),
    ),
    Country(
        names("Çaryýew/Чарыев/Charyyev Gurbanow/Гурбанов/Gurbanov Annaýew/Аннаев/Annayev "
              "Öwezow/Овезов/Ovezov Berdiýew/Бердыев/Berdiyev Nuryýew/Нурыев/Nuryyev"),
        names("Merdan/Мердан/Merdan Begenç/Бегенч/Begench Döwlet/Довлет/Dovlet Serdar/Сердар/Serdar "
              "Aşyr/Ашир/Ashyr Annaguly/Аннагулы/Annaguly"),
        ("Orazowiç", "Оразович", "Orazovich"), ("гражданин Туркменистана", "citizen of Turkmenistan"),
        ("65", "61", "64"),
        ("+993 ## ######", "993########", "8 ## ######", "00993 ## ## ## ##"),
    ),
    Country(
        names("Noorzai/Нурзай/Nurzai Ahmadi/Ахмади/Ahmady Popal/Попал/Popal Stanikzai/Станикзай/Stanekzai "
              "Rahimi/Рахими/Rahimy Wardak/Вардак/Wardak Hotak/Хотак/Hotak"),
        names("Ahmad_Shah/Ахмад_Шах/Ahmadshah Abdul_Karim/Абдулкарим/Abdulkarim Najibullah/Наджибулла/Najibullah "
              "Mohammad_Nabi/Мухаммад_Наби/Muhammad_Nabi Zalmai/Залмай/Zalmay Farid/Фарид/Farid"),
        ("s/o Habib", "", ""), ("Afghan national", "гражданин Афганистана"), ("70", "79", "78", "77"),
        ("+93 ## ### ####", "0#########", "0## ### ####", "+93 (0) ## ### ####", "0093#########", "93#########"),
    ),
)  # fmt: skip
ORDERS = ("{s} {g}", "{g} {s}", "{s} {g} {f}", "{g} {f} {s}", "{s}, {g}")
FRAMES = (
    "{name} {year}", "{name}, {year} г.р.", "{name} 14.03.{year}", "{year} yilda tug‘ilgan {name}",
    "ФИО: {name} {year}", "{citizen} {name} {year}", "{name} ({year}), {citizen}",
    "{name}, born 2 March {year}", "{name} {year} года рождения",
)  # fmt: skip


def write_person(random: Random, country: Country, surname: Spellings, given: Spellings, year: int) -> str:
    at = random.randrange(len(country.fathers))
    name = random.choice(ORDERS).format(s=surname[at], g=given[at], f=country.fathers[at]).replace("_", " ")
    text = random.choice(FRAMES).format(name=name, year=year, citizen=random.choice(country.citizen))
    return random.choice((str, str, str.upper, str.lower))(text)


def write_phone(random: Random, layout: str, national: str) -> str:
    return random.choice(("", "", "тел. ", "tel:")) + layout.replace("#", "{}").format(*national)


def make_pairs(random: Random) -> list[tuple[str, str]]:
    """Return two texts for each of 300 people and 300 phones."""
    pairs, people = [], set[tuple[str, int]]()
    while len(people) < COUNT:
        country = COUNTRIES[len(people) % len(COUNTRIES)]
        surname, given = random.choice(country.surnames), random.choice(country.given_names)
        if (person := (f"{surname[0]} {given[0]}", random.randrange(1980, 1990))) in people:
            continue
        people.add(person)
        one, other = (write_person(random, country, surname, given, person[1]) for _ in range(2))
        layouts = random.sample(country.phone_layouts, 2)
        national = random.choice(country.operators) + str(random.randrange(10**8, 10**9))
        first, second = (write_phone(random, layout, national) for layout in layouts)
        pairs += [(one, other), (first, second)]
    return pairs


@pytest.mark.medium
@pytest.mark.parametrize("seed", range(3))
def test_nearly_all_hit_the_rest_are_refused_and_no_two_people_hit(seed: int) -> None:
    outcomes, missed, owners = Counter[str](), [], defaultdict[str, set[tuple[str, str]]](set)
    for pair in make_pairs(Random(seed)):
        try:
            one, other = (set(read_selector(text).forms) for text in pair)
        except UsageError:
            outcomes["refused"] += 1
            continue
        outcomes["hit"] += bool(one & other)
        missed += [] if one & other else [pair]
        for form in one | other:
            owners[form].add(pair)
    assert missed == []
    assert [pairs for pairs in owners.values() if len(pairs) > 1] == []
    assert outcomes["hit"] >= 0.98 * 2 * COUNT
