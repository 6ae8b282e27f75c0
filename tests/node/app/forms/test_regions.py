"""A place gives its region however it is declined, and a namesake of a region gives none. Model-labelled."""

import pytest

from node.app.forms.regions import find_regions

PLACES = {
    "UZ-SU": "в Сариасийском районе Сурхандарьинской области|Termiz tumanida|в городе Термезе|Термиз шаҳрида"
    "|на таможенном посту «Айритом»|Surxondaryo viloyatining Denov tumanida|г. Термез ул. Навои 5|в Термезе"
    "|на территории Музрабадского района|“Ayritom” chegara bojxona postida|Сурхондарё вилояти Узун туманидаги уйда"
    "|на автодороге Ташкент–Термез в Байсунском районе|Termiz daryo portida|ул. Навои, Термез|Sariosiyoda",
    "UZ-TK": "Тошкент шаҳри Чилонзор туманида|в Юнусабадском районе Ташкента|в Мирзо-Улугбекском районе столицы"
    "|на рынке «Чорсу» в Шайхантахурском районе города Ташкента|Toshkent shahrining Sergeli tumanida|в Ташкенте"
    "|Toshkent shahri Navoiy ko‘chasida|poytaxtning Yashnobod tumanida|г. Ташкент, метро Алишера Навои"
    "|Toshkent shahrida|в г. Ташкенте|Мирзо Улуғбек туманида|в Алмазарском р-не",
    "UZ-TO": "в Ташкентской области|Toshkent viloyatining Zangiota tumanida|на посту «Ойбек»|в Ташкентском районе"
    "|“Yallama” chegara postida|Тошкент вилояти Қуйи Чирчиқ туманида|в городе Алмалыке|на посту «Гишткуприк»"
    "|Bekobod shahrida|в Куйичирчикском районе|в Уртачирчикском районе|в Юкоричирчикском районе",
    "UZ-NW": "в Навоийской области|Navoiy viloyati Yangiobod MFY|Navoiy viloyati bojxona boshqarmasi|в городе Навои",
    "UZ-SA": "в Ургутском районе|в аэропорту Самарканда|Samarqand temir yo‘l vokzalida|в Самарканде|Samarqandda"
    "|Самарқанд вилоятининг Пастдарғом туманида|Qo‘shrabot tumanida",
    "UZ-AN": "Andijon viloyati Xo‘jaobod tumanidagi “Do‘stlik” chegara postida|в Андижане|Андижон шаҳрида",
    "UZ-FA": "в городе Коканде Ферганской области|Farg‘ona viloyatida|Qo‘shtepa tumanida|в Фергане|Сўх туманида",
    "UZ-QR": "в Кунградском районе Республики Каракалпакстан|Qoraqalpog‘iston Respublikasida|в Каракалпакстане"
    "|Қорақалпоғистон Республикаси Амударё туманида|в Нукусе",
    "UZ-SI": "Oqoltin tumanida|в Акалтынском районе|в Сырдарьинской области|Guliston shahrida",
    "UZ-NG": "To‘raqo‘rg‘on tumanida|в Папском районе|Pop tumanida|на перевале Камчик в Наманганской области",
    "UZ-BU": "в Бухаре|Buxoro shahridagi bozorda|на посту «Алат»",
    "UZ-QA": "в городе Карши|Qashqadaryoning Kitob tumanida|в Кашкадарье",
    "UZ-XO": "в Хорезме|Xorazm viloyati Urganch shahrida|в Хиве",
    "UZ-JI": "в Джизакской области|Sharof Rashidov tumanida|Жиззах вилояти Зомин туманида",
}
NAMESAKES = (
    "метро Алишера Навои|станция метро «Беруни»|Alisher Navoiy metro bekati|ул. Навои|на улице Навои|Навои, 12"
    "|Самаркандская улица|Farg‘ona yo‘li|рынок Навои|Buxoro restoranida|кафе «Самарканд»|махалля Дустлик|парк Навои"
    "|театр имени Навои|массив Хорезм|ТЦ Самарканд Дарвоза|библиотека Навои|Navoiy MFY|на берегу реки Сырдарья"
    "|Ферганская долина|из Сурхандарьинской области|Termizdan kelayotgan avtobusda|Buxoro viloyatiga ketayotganda"
    "|кроме Навои|трасса Ташкент–Термез|Andijon ko‘chasi|Navoiy shoh ko‘chasida|Bukhara hotel|Алишер Навои"
    "|у жителя Бухарской области"
)


@pytest.mark.parametrize("region", PLACES)
def test_a_place_gives_its_region_in_any_case(region: str) -> None:
    places = PLACES[region].split("|")
    assert {place: find_regions(place) for place in places} == {place: [region] for place in places}


def test_what_only_bears_the_name_of_a_place_gives_no_region() -> None:
    assert {place: regions for place in NAMESAKES.split("|") if (regions := find_regions(place))} == {}


@pytest.mark.parametrize("place", ["Ташкент", "Ташкент, Навои", "в Бухарской и Навоийской области"])
def test_a_place_that_may_be_in_several_regions_is_not_settled(place: str) -> None:
    assert len(find_regions(place)) > 1
