"""Invented people whose names are rich in ё, я, ю, щ, ц and х, spelt by `iuliia` and declined by `pytrovich`."""

from collections.abc import Iterator
from random import Random
from typing import NamedTuple

import iuliia
from pytrovich.enums import Case, Gender, NamePart
from pytrovich.maker import PetrovichDeclinationMaker

SURNAMES = """
Фёдоров Семёнов Королёв Воробьёв Соловьёв Ковалёв Киселёв Журавлёв Муравьёв Селезнёв Пономарёв Горбачёв Хрущёв Ёлкин
Артёмов Аксёнов Потёмкин Пугачёв Щёголев Щербаков Мещеряков Щукин Щеглов Рощин Гущин Лещенко Ющенко Полищук Щедрин
Кузнецов Цветков Зайцев Скворцов Воронцов Синицын Цыганков Мальцев Румянцев Цой Кравец Коломиец Троицкий Хмельницкий
Вишневецкий Яблонский Крюков Юдин Юрьев Ключников Тюрин Костюк Беляев Яковлев Поляков Рябов Дьяков Третьяков Лукьянов
Ульянов Зиновьев Ильин Подъячев Михайлов Тихонов Харитонов Хохлов Сухой Тихий Горячий Черных Хачатурян Цхай Гулямов
Худоёров Норниёзов Ёкубов Ёрматов Бахтиёров Диёров Ниязов Юлдашев Юсупов Юнусов Якубов Яхъяев Ахмедов Рахимов Халилов
Хамидов Ходжаев Хайдаров Махмудов Шарахметов Исхаков Мухамедьяров Аллаяров Саъдиев Хусаинов Каюмов Аюпов Ахметов
Бексултанов Жаксыбеков Сулейменов Баялинов Хайруллаев Шоназаров Турсунов Каримов Алиев Ким Хан Шарифзода
""".split()  # noqa: SIM905
MEN = """
Пётр Фёдор Семён Артём Яков Юрий Ярослав Вячеслав Илья Михаил Тихон Харитон Захар Алексей Александр Максим Евгений
Дмитрий Валерьян Емельян Юлиан Игорь Павел Лев Сергей Никита Бахтиёр Дониёр Элёр Ёкуб Илёс Ниёз Хуршид Шухрат Фаррух
Баходир Хасан Хусан Юсуф Юнус Яхъё Хаёт Гулям Хамза Шерзод Максат Бауыржан Ильяс Данияр Аюб Мухаммад Али Алим Азиз
""".split()  # noqa: SIM905
WOMEN = """
Алёна Фёкла Наталья Татьяна Юлия Ксения Мария Дарья Софья Любовь Людмила Яна Ульяна Евгения Зоя Майя Анастасия
Оксана Александра Валерия Цецилия Диёра Сайёра Зиёда Рухсора Мухаббат Шахноза Хадича Юлдуз Зульфия Марьям Хуршида
Гузель Асель Алия Нурия Мохира Дилноза Азиза Ёкутхон
""".split()  # noqa: SIM905
PATRONYMICS = [
    pair.split("/")
    for pair in """
Фёдорович/Фёдоровна Юрьевич/Юрьевна Яковлевич/Яковлевна Ильич/Ильинична Михайлович/Михайловна Семёнович/Семёновна
Бахтиёрович/Бахтиёровна Хасанович/Хасановна Вячеславович/Вячеславовна Алексеевич/Алексеевна Юсупович/Юсуповна
""".split()  # noqa: SIM905
]
REQUIRED_SCHEMES = ("icao_doc_9303", "mvd_310", "mvd_782", "uz")
_DECLINER = PetrovichDeclinationMaker()


class Person(NamedTuple):
    surname: str
    given: str
    patronymic: str
    is_woman: bool

    @property
    def name(self) -> str:
        return f"{self.surname} {self.given}"

    @property
    def full_name(self) -> str:
        return f"{self.name} {self.patronymic}"

    def spelt(self, scheme: str) -> str:
        return transliterate(self.name, scheme)

    def declined(self) -> Iterator[str]:
        """Yield the full name in the five oblique cases."""
        gender = Gender.FEMALE if self.is_woman else Gender.MALE
        parts = list(zip((NamePart.LASTNAME, NamePart.FIRSTNAME, NamePart.MIDDLENAME), self, strict=False))
        for case in (Case.GENITIVE, Case.DATIVE, Case.ACCUSATIVE, Case.INSTRUMENTAL, Case.PREPOSITIONAL):
            yield " ".join(_DECLINER.make(part, gender, case, word) for part, word in parts)


def transliterate(text: str, scheme: str) -> str:
    return iuliia.schemas.get(scheme).translate(text).upper()


def list_namesakes(person: Person) -> list[Person]:
    """Return the people who differ from one only in the patronymic."""
    patronymics = [forms[person.is_woman] for forms in PATRONYMICS]
    return [person._replace(patronymic=other) for other in patronymics if other != person.patronymic]


def make_people(count: int, seed: int) -> list[Person]:
    """Return people of whom no two have the same surname and given name."""
    random, people = Random(seed), dict[str, Person]()
    while len(people) < count:
        surname, is_woman = random.choice(SURNAMES), random.random() < 0.4
        if is_woman and surname.endswith(("ов", "ев", "ёв", "ин", "ын")):
            surname += "а"
        elif is_woman and surname.endswith(("ий", "ой")) and len(surname) > 3:
            surname = surname[:-2] + "ая"
        given = random.choice(WOMEN if is_woman else MEN)
        person = Person(surname, given, random.choice(PATRONYMICS)[is_woman], is_woman)
        people[person.name] = person
    return list(people.values())
