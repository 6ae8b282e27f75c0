"""How a target is read, and what the wanted list says of a plate, number or person."""

from unittest.mock import Mock

import pytest

from ledger.search.language.targets import read_alert_target, read_target
from ledger.search.record_persons import find_person
from ledger.search.wanted_list import Sought, WantedAlert, WantedList, list_all_sought, read_sought


def verdict(alert, **fields):
    return [match.doubt or "wanted" for match in WantedList([alert]).compare(list_all_sought(fields))]


@pytest.mark.parametrize(
    ("target", "born"),
    [
        ("Ergashev Bobur 1980", "1980"),
        ("Yo'ldoshev Ulug'bek 1985", "1985"),
        ("Jo‘rayev Ali 1990", "1990"),
        ("Иванова Марта 1985", "1985"),
        ("Ким Майя 1985", "1985"),
        ("Каримова Майя 12.03.1990", "1990-03-12"),
        ("Иванова Марта 12 марта 1990", "1990-03-12"),
        ("Smith Anna, born April 14, 1990", "1990-04-14"),
        ("Кимова Нигора 5 мая 1985", "1985-05-05"),
        ("Ergashev Bobur (1980), Nexia 2005", "1980"),
        ("Каримов Олим Акмалович, 05.07.1975", "1975-07-05"),
        ("Hamidov Olim Rustam o‘g‘li 1990", "1990"),
        ("Ahmadi Mohammad Nasim 1981", "1981"),
        ("1980 г.р. Каримов Олим", "1980"),
        ("Каримов Олим, Термез, 1980 года рождения", "1980"),
        ("Ergashev Bobur, Nexia 2005", ""),
        ("Ergashev Bobur Nexia 2005", ""),
        ("Султанов Дилшод, выехал 28.12.2025", ""),
        ("Султанов Дилшод 28.12.2025", ""),
        ("Жураев Комил, 2005 года выпуска Нексия", ""),
        ("Boltayev Erkin, 2003 yilda sudlangan", ""),
        ("Zokirov Nodir 2008 Nexia", ""),
        ("Юлдашев Акбар 1985-86 г.р.", ""),
        ("Nazarov Temur 1985 (yoki 1987)", ""),
        ("Сафаров Анвар 1985 (1987) г.р.", ""),
        ("Сафаров Анвар 1980 г.р., по паспорту 1983", ""),
        ("Сафаров Далер с сыном 2015 г.р.", ""),
        ("Qosimov Davron, 2018 yilda tug'ilgan o'g'li bilan", ""),
        ("Назаров Шерзод, 2008 г.в. Нексия", ""),
        ("Назаров Шерзод 2008 г/в", ""),
        ("Назаров Шерзод 2008г. в. Нексия", ""),
        ("Nazarov Sherzod 2008 y. i/ch Nexia", ""),
        ("Назаров Шерзод 1980 г., т. 901234567", "1980"),
        ("Назаров Шерзод 1980 т. 901234567", "1980"),
        ("Назиров Карим 1980-1985 г.р.", ""),
        ("Назиров Карим 1980 или 1981 г.р.", ""),
        ("Назиров Карим 1980?", ""),
        ("Valiyev Temur примерно 1980 г.р.", ""),
        ("Valiyev Temur 1980 года, Термез", "1980"),
        ("Valiyev Temur 1980 tel 901234567", "1980"),
        ("Valiyev Temur 1980-07-05", "1980-07-05"),
    ],
)
def test_year_is_one_of_birth_only_beside_the_name_or_a_word_for_born(target, born):
    assert [person.born for person in read_target(target).persons] == [born]


@pytest.mark.parametrize(
    ("target", "fields", "expected"),
    [
        ("O1M223MM", {"plate": "01M223MM"}, "wanted"),
        ("белая Нексия, O1 M 223 MM", {"vehicles": ["01M223MM"]}, "wanted"),
        ("B AB 1234", {"plate": "BAB1234"}, "wanted"),
        ("01A777BC", {"plate": "777BC"}, "similar"),
        ("A 555 BC", {"plate": "01A555BC"}, "similar"),
        ("A 555 BC", {"plate": "01A555BD"}, None),
        ("Karimov Olim 1985, Volvo KLM 482", {"plate": "KLM482"}, "wanted"),
        ("Karimov Ali BMW klm-482", {"plate": "KLM482"}, "wanted"),
        ("Karimov Olim, fura 34 abc 125", {"plate": "34ABC125"}, "wanted"),
        ("Каримов Олим, Нексия с А 778 ВС", {"plate": "01A778BC"}, "similar"),
        ("931002030", {"narrative": "phones: 93 100 20 30 (жена)"}, "wanted"),
        ("AA1234567", {"narrative": "Showed the passport AA 1234567"}, "wanted"),
        ("KLM 482", {"transport": "Volvo KLM 482"}, "characters"),
        ("Karimov Olim, BMW 520, 180 sm", {"suspects": ["Nurov Ali, BMW 520, 180 sm"]}, None),
        ("тел. 234-44-56", {"phones": ["+998712344456"]}, "similar"),
        ("Каримов Олим, тел. 234-44-56", {"phones": ["+998712344456"]}, "similar"),
        ("тел. 234-44-56", {"phones": ["+998712344457"]}, None),
        ("90 123 45 67/68", {"phones": ["+998901234567"]}, "wanted"),
        ("Karimov Olim, tel. 90 123 45 67/68", {"phones": ["+998901234568"]}, "wanted"),
        ("DAF 34 ABC 123", {"plate": "34ABC123"}, "wanted"),
        ("Volvo 35 DEF 789 TR", {"plate": "35DEF789"}, "similar"),
        ("MAN 01 H 012345", {"plate": "01H012345"}, "wanted"),
        ("16 PRS 333", {"plate": "TR16PRS333"}, "similar"),
        ("34 GHK 111 / 34 LMN 222", {"plate": "34LMN222"}, "wanted"),
        ("34 GHK 111 va 34 LMN 222", {"plate": "34GHK111"}, "wanted"),
        ("Sattorov E., Mahmudov F.", {"suspects": ["Mahmudov Farhod"]}, "part_of_name"),
        ("Jurayev Anvar va Rasulov D.", {"suspects": ["Rasulov Doniyor"]}, "part_of_name"),
        ("Назаров Олим 1980", {"suspects": ["Юсупов Б.К. и Назаров О.А."]}, "part_of_name"),
        ("Саидов Рустам 1973", {"suspects": ["Саидов Рустам (по паспорту Алиев Тимур 1979 г.р.)"]}, "wanted"),
        ("Саидов Рустам 1973", {"suspects": ["Саидов Рустам он же Алиев Тимур 1979 г.р."]}, "date_of_birth"),
        ("26010/12.03.2026/0001234", {"declaration_no": "26010/12.03.2026/0001234"}, "wanted"),
        ("декларация 26010/12.03.2026/0001234", {"number": "26010/12.03.2026/0001234"}, "wanted"),
        ("26010/12.03.2026/0001234", {"number": "26010/15.04.2025/0001234"}, None),
        ("AE seriyali 7778889 raqamli pasport", {"number": "AE7778889"}, "wanted"),
        ("pasport 7778889", {"number": "AE7778889"}, "similar"),
        ("паспорт AF9312347 01A114BC", {"plate": "01A114BC"}, "wanted"),
        ("паспорт AF9312347 01A114BC", {"number": "AF9312347"}, "wanted"),
        ("Karimov Olim AA1234567 01A777BC", {"number": "AA1234567"}, "wanted"),
        ("AA 7654321 01 А 794 ВС", {"phones": ["+998765432101"]}, "characters"),
        ("AD 9012346 90 111 22 34", {"phones": ["+998901112234"]}, "wanted"),
        ("AA1234567 AB7654321", {"number": "AB7654321"}, "wanted"),
        ("352099001761481 01A777BC", {"imei": "352099001761481"}, "wanted"),
        ("Umarova Nigora 1991", {"suspects": ["Умарова Нигора 1991, с дочерью 2020 г.р."]}, "date_of_birth"),
        ("Umarova Nigora 1991", {"suspects": ["Umarova Nigora, 2021 yilda tug'ilgan bolasi bilan"]}, "date_of_birth"),
        ("Ahmad Ahmad 1980", {"suspects": ["Ahmad Ahmad 1980"]}, "wanted"),
        ("Саид Саид", {"suspects": ["Said Said"]}, "wanted"),
        ("Ahmad Noorzai", {"suspects": ["Ahmad Ahmad"]}, None),
        ("Ahmad Ahmad", {"suspects": ["Ahmad Noorzai"]}, None),
        ("Karimovlar Olim va Botir", {"suspects": ["Karimov Botir"]}, "further_name"),
        ("Karimovlar Olim va Botir", {"suspects": ["Karimov Olim"]}, "further_name"),
        ("01A777BC", {"plate": "01A777BC", "country": "TJ"}, "country"),
        ("01 KG 123 ABC", {"plate": "01123ABC"}, "country"),
        ("01123ABC", {"plate": "01KG123ABC"}, "country"),
        ("Camry 01 123 ABC KG", {"plate": "01KG123ABC"}, "wanted"),
        ("01KG123ABC", {"plate": "01123ABC", "country": "KG"}, "wanted"),
        ("Каримов Олим, паспорт aa 1234567", {"number": "AA1234567"}, "wanted"),
        ("VIN XWB3L32EDCA012345", {"vin": "XWB3L32EDCA012345"}, "wanted"),
        ("IMEI 35-209900-176148", {"imei": "352099001761481"}, "wanted"),
        ("ИНН 901234567", {"msisdn": "+998901234567"}, "characters"),
        ("90 123 45 67", {"phones": ["+998901234567"]}, "wanted"),
        ("Ergashev Bobur, Nexia 2015", {"owner": "Ergashev Bobur 1980"}, "wanted"),
        ("Ergashev Bobur 1980", {"owner": "Ergashev Bobur, Nexia 2005"}, "date_of_birth"),
        ("Ergashev Bobur 1980", {"owner": "Ergashev Bobur 1991 Denov"}, "date_of_birth"),
        ("Ergashev Bobur 1980", {"owner": "Ergashev Bobur 1980 Denov"}, "wanted"),
        ("Ergashev Bobur 1991", {"names": [{"name": "Ergashev Bobur"}], "date_of_birth": "1980"}, None),
        ("Бобоев Рустам, Каримов Олим 1980", {"owner": "BOBOEV RUSTAM 1975"}, "wanted"),
        ("Ahmadi Mohammad Nasim 1981", {"owner": "Ahmadi Nasim 1981"}, "further_name"),
        ("Ahmadi Mohammad Nasim", {"owner": "Ahmadi Mohammad"}, "further_name"),
        ("Noorzai Farid 1979", {"owner": "Noorzai Ahmad Farid 1979"}, "further_name"),
        ("Ahmadi Mohammad Nasim", {"owner": "Mohammad Nasim Ahmadi"}, "wanted"),
        ("Ahmad Shah Noorzai", {"owner": "Noorzai Ahmadshah"}, "wanted"),
        ("Каримов Олим Акмал", {"owner": "Каримов Олим Акмалович"}, "wanted"),
        ("Каримов Олимжон", {"owner": "Каримов Олим"}, "part_of_name"),
        ("Каримов О.", {"owner": "Karimov Olim"}, "part_of_name"),
        ("Hamidov Olim Rustam o‘g‘li", {"owner": "Hamidov Rustam"}, None),
        ("Pulatov Rustam 1987", {"suspects": ["Pulatov Rustam, 2005 Nexia"]}, "date_of_birth"),
        ("Юлдашева Дилноза (Ахмедова) 1990", {"owner": "Ахмедова Дилноза 1990"}, "wanted"),
        ("Каримова Нигора, девичья Усманова", {"owner": "Усманова Нигора"}, "wanted"),
        ("Усманова Нигора", {"owner": "Каримова Нигора (Усманова)"}, "wanted"),
        ("Каримов Олим, сообщить Усманову", {"owner": "Усманов Олим"}, None),
        ("контейнер MSKU 1234565", {"number": "MSKU1234565"}, "wanted"),
        ("01A777BC", {"transport": "Nexia 01 A 777 BC"}, "wanted"),
        ("AA1234567", {"suspects": ["Nurov Ali 1980, паспорт AA1234567"]}, "wanted"),
        ("Шрам", {"aliases": ["Шрам"]}, "wanted"),
        ("Турсунов Бахтиёр 1975", {"suspects": ["Турсунова Бахтиёра 1975 г.р."]}, "gender"),
        ("Хасанов Рустам 12.03.1984", {"suspects": ["у Хасанова Рустама, 12.03.1984 г.р."]}, "gender"),
        ("Каримов Азиз 1985", {"owner": "Каримова Азиза 1985"}, "gender"),
        ("Каримов Азиз 1985", {"owner": "Каримова Азиза 1990"}, None),
        ("Каримов Азиз 1985", {"owner": "Karimova Aziza 1985"}, None),
        ("Каримов Азиз", {"owner": "Каримова Азиза Олимовна"}, None),
    ],
)
def test_what_a_target_wants(target, fields, expected):
    assert verdict(WantedAlert("a", [target]), **fields) == ([expected] if expected else [])


@pytest.mark.parametrize("fields", [{"msisdn": "+998935550011"}, {"plate": "55L557LL"}, {"owner": "Bekov Timur"}])
def test_text_is_a_doubt_beside_targets_and_certain_without_any(fields):
    texts = ["Follows 55L557LL. Call Bekov Timur, tel. 93 555 00 11"]
    assert verdict(WantedAlert("a", ["01A777BC"], texts), **fields) == ["text"]
    assert verdict(WantedAlert("a", [], texts), **fields) == ["wanted"]


def test_text_that_repeats_a_target_does_not_want_his_namesake():
    assert verdict(WantedAlert("a", ["Bekov Timur 1991"], ["Detain Bekov Timur"]), owner="Bekov Timur 1960") == []


def test_cameras_get_no_uzbek_double_of_a_kyrgyz_plate():
    assert read_alert_target("01 KG 123 ABC") == [("plate", "01KG123ABC")]


def test_no_label_and_no_range_of_years_is_a_number():
    assert read_alert_target("Назиров Карим 1980-1985, tel 90 111 22 33") == [
        ("phone", "+998901112233"),
        ("name", "nazirov karim"),
    ]


@pytest.mark.parametrize(("owner", "expected"), [("Каримов Олим Алиевич", ["part_of_name"]), ("Каримов Рустам", [])])
def test_surname_with_initials_in_a_text_is_possibly_wanted(owner, expected):
    assert verdict(WantedAlert("a", [], ["Задержать Каримова О.А., везёт героин"]), owner=owner) == expected


@pytest.mark.parametrize(
    ("target", "text", "expected"),
    [
        ("IMEI 352099001761481", "IMEI1: 352099001761481 IMEI2: 352099001761499", "wanted"),
        ("IMEI 352099001761481", "Samsung A51 352099001761481", "wanted"),
        ("IMEI 352099001761481", "IMEI:352099001761481 SIM 901112233", "wanted"),
        ("VIN XWB3L32EDCA123456", "кузов xwb3l32edca123456", "wanted"),
        ("90 123 45 68", "тел 90 123 45 68 2 раза звонил", "characters"),
        ("90 123 45 68", "тел 90.123.45.68", "characters"),
        ("90 123 45 68", "тел 90–123–45–68", "wanted"),
        ("AG 1234 BH", "тягач AG 1234 BH TM", "characters"),
        ("+992 93 500 11 22", "tel 93 500 11 22", "characters"),
    ],
)
def test_number_in_a_description_is_found_beside_any_neighbour(target, text, expected):
    assert verdict(WantedAlert("a", [target]), narrative=text) == [expected]


def test_phone_that_was_signed_as_uzbek_may_be_the_wanted_foreign_one():
    assert verdict(WantedAlert("a", ["+992 93 500 11 22"]), phones=["+998935001122"]) == ["country"]
    assert verdict(WantedAlert("a", ["+998 93 500 11 22"]), narrative="tel +992 93 500 11 22") == ["characters"]


def test_surname_with_an_initial_is_possibly_wanted_in_a_look_up():
    matches = WantedList([WantedAlert("a", ["Tursunov Bekzod 1985"])]).compare(read_sought("Турсунов Б.О."))
    assert [match.kind for match in matches] == ["possibly_wanted"]


def test_people_who_share_only_a_given_name_and_patronymic_are_not_compared_one_by_one(monkeypatch):
    compared = Mock(wraps=find_person)
    monkeypatch.setattr("ledger.search.wanted_list.find_person", compared)
    targets = [f"{surname} Олим Рустамович" for surname in ("Каримов", "Юсупов", "Бобоев")] + ["Olim Rustam o‘g‘li"]
    wanted = WantedList(WantedAlert(target, [target]) for target in targets)
    matches = wanted.compare([Sought("name", "Бобоев Олим Рустамович")])
    assert [(match.target, match.doubt) for match in matches] == [(targets[2], ""), (targets[3], "part_of_name")]
    assert compared.call_count == 2


@pytest.mark.parametrize(
    ("target", "name"),
    [
        ("Каримов Д.", "Karimov Jamshid"),
        ("Каримов А.", "Karimov Olim"),
        ("Каримов К.", "Karimov Qodir"),
        ("Каримов И.", "Karimov Yigitali"),
        ("Karimov W.", "Karimov Vali"),
    ],
)
def test_a_man_who_is_wanted_by_his_initial_is_not_missed_in_another_spelling(target, name):
    wanted = WantedList([WantedAlert("alert", [target])])
    assert [match.kind for match in wanted.compare([Sought("name", name)])] == ["possibly_wanted"]
    assert wanted.compare([Sought("name", "Karimov Bobur")]) == []


@pytest.mark.parametrize("words", ["белая Нексия", "oq Cobalt", "Chevrolet Lacetti"])
def test_another_car_of_the_same_colour_and_make_is_not_wanted(words):
    wanted = WantedList([WantedAlert("alert", [f"{words} 85N121NA"])])
    assert wanted.compare(read_sought(f"{words} 85N555XX")) == []
    assert [match.kind for match in wanted.compare(read_sought(words))] == ["possibly_wanted"]
    assert read_alert_target(f"{words} 85N121NA") == [("plate", "85N121NA")]


@pytest.mark.parametrize(
    ("target", "fields"),
    [
        ("IMEI 35-693803-564380-9", {"imei": "356938035643800"}),
        ("IMEI 35-693803-564380-9", {"imei": "3569380356438001"}),
        ("Wang Xiaoming 1984", {"suspects": ["Wang Xiao Ming 1984"]}),
        ("Ли Мен Хо 1974", {"suspects": ["Ли Менхо 1974"]}),
        ("DAF 34 KRS 226", {"vehicles": ["34KRS226"]}),
        ("MAN AB 4471-7", {"vehicles": ["AB44717"]}),
        ("AD9912340", {"number": "АД9912340"}),
        ("паспорт ФА 7001234", {"number": "FA7001234"}),
        ("FA1112223", {"number": "AD5512340, FA1112223"}),
        ("TGHU1234567", {"narrative": "konteyner TGHU1234567"}),
        ("konteyner TGHU1234567", {"number": "TGHU 1234567"}),
        ("Wang Lei, E12345678", {"suspects": ["Wang Lei"]}),
        ("Sultonov Bahrom, Ким Сергей 1995 г.р.", {"suspects": ["Sultonov Bahrom 1970"]}),
        ("Qodirov Aziz/Hamidov Laziz", {"suspects": ["Hamidov Laziz"]}),
    ],
)
def test_number_or_companion_is_wanted_however_it_is_typed(target, fields):
    assert verdict(WantedAlert("alert", [target]), **fields) == ["wanted"]


@pytest.mark.parametrize(
    ("target", "fields"),
    [
        ("07 KG 912 ABC", {"vehicles": ["07912ABC"]}),
        ("05 412 ABD Киргизия", {"vehicles": ["05KG412ABD"]}),
        ("902817364", {"number": "902817364"}),
    ],
)
def test_country_that_one_side_leaves_out_is_a_doubt_and_hides_no_alert(target, fields):
    assert verdict(WantedAlert("alert", [target]), **fields) == ["country"]


@pytest.mark.parametrize("name", ["Mirzayev Shuhrat", "Sh.Mirzayev", "Mirzayev Shuhrat Olimovich", "Shuhrat Mirzayev"])
@pytest.mark.parametrize("ending", ["lar", "lardan", "dan"])
def test_plural_at_the_end_of_an_uzbek_list_hides_nobody(name, ending):
    wanted = WantedList([WantedAlert("a", ["Мирзаев Шухрат Олимович 1991"])])
    assert wanted.compare(list_all_sought({"suspects": [name + ending]}))


@pytest.mark.parametrize("form", [
    "IMEI1 {} IMEI2 {}", "IMEI1: {} IMEI2: {}", "IMEI 1 {} IMEI 2 {}", "imei-1 {} imei-2 {}", "ИМЕЙ1:{} ИМЕЙ2:{}",
    "IMEI {} IMEI {}", "IMEI {} {}", "IMEI {} IMSI {}", "Samsung A52 IMEI1 {} IMEI2 {}", "{} - {}", "A52 {} SN {}",
])  # fmt: skip
def test_both_numbers_of_a_handset_are_wanted(form):
    imeis = ["490154203237518", "352099001761481"]
    assert [value for kind, value in read_alert_target(form.format(*imeis)) if kind != "name"] == imeis


@pytest.mark.parametrize(("target", "values"), [
    ("34 BCD 771 - 34 TRM 882", ["34BCD771", "34TRM882"]),
    ("34 BCD 771 34 TRM 882", ["34BCD771", "34TRM882"]),
    ("34BCD771-34TRM882", ["34BCD771", "34TRM882"]),
    ("WGM 12345 — WGM 54321", ["WGM12345", "WGM54321"]),
    ("PINFL 31505851234567 INN 301234567", ["31505851234567", "301234567"]),
    ("IMEI 35-693803-564380-9 IMEI 49-015420-323751-8", ["356938035643809", "490154203237518"]),
    ("MSKU 1234567 TGHU 7654321", ["MSKU1234567", "TGHU7654321"]),
    ("BMW XWB3L32EDCA123456 2015", ["XWB3L32EDCA123456"]),
    ("RR123456789UZ RR987654321UZ", ["RR123456789UZ", "RR987654321UZ"]),
    ("402123456 402654321", ["402123456", "402654321"]),
    ("123 ABC 01 / 456 DEF 01", ["123ABC01", "456DEF01"]),
    ("SIM1 901234567 SIM2 931234567", ["+998901234567", "+998931234567"]),
])  # fmt: skip
def test_two_numbers_in_one_target_are_not_joined(target, values):
    assert [value for _kind, value in read_alert_target(target)] == values


@pytest.mark.parametrize(("target", "plate"), [
    ("Kia 30 H 045678", "30H045678"), ("киа 30 н 045678", "30H045678"), ("MAN 1234 AB-7", "1234AB7"),
    ("Нексия 30/K548MA", "30K548MA"), ("Nexia 30 | 548 KMA", "30548KMA"), ("Нексия г/н50H731XA", "50H731XA"),
    ("Nexia 30/K/548/MA", "30K548MA"), ("Nexia 30.K.548.MA", "30K548MA"), ("прицеп 30 4471 BA", "304471BA"),
])  # fmt: skip
def test_cameras_get_the_whole_plate_and_no_word_beside_it(target, plate):
    assert [value for _kind, value in read_alert_target(target)] == [plate]


@pytest.mark.parametrize("plate", ["34 KRS 226", "01 H 123456"])
@pytest.mark.parametrize("form", [
    "Nexia 3 {}", "ВАЗ 2107 {}", "BMW X5 {}", "Volvo FH12 {}", "{} oq", "{} 2019", "д/р {}", "{} с прицепом",
    "{}_Cobalt",
])  # fmt: skip
def test_plate_that_looks_like_a_number_takes_in_no_neighbour(form, plate):
    assert read_alert_target(form.format(plate)) == [("other", plate.replace(" ", ""))]
    assert WantedList([WantedAlert("a", [plate])]).compare(list_all_sought({"text": form.format(plate)}))


def test_end_of_a_plate_and_a_model_make_no_turkish_plate():
    assert read_alert_target("A 123 BC 77 DAF 105") == [("plate", "A123BC77")]


@pytest.mark.parametrize("word", ["ва", "hamda", "bilan", "+"])
def test_second_person_of_a_pair_is_wanted(word):
    wanted = WantedList([WantedAlert("a", [f"Rahimov Vali {word} Karimov Olim"])])
    assert [match.kind for match in wanted.compare(read_sought("Karimov Olim"))] == ["wanted"]


def test_son_who_has_his_grandfathers_name_is_only_possibly_his_father():
    wanted = WantedList([WantedAlert("a", ["Нурлан уулу Асан"])])
    assert [match.doubt for match in wanted.compare(read_sought("Асан уулу Нурлан"))] == ["patronymic"]
    assert [match.doubt for match in wanted.compare(read_sought("Asan Nurlan uulu"))] == [""]


def test_companion_of_a_suspect_is_compared():
    wanted = WantedList([WantedAlert("a", ["Каримов Олим"])])
    assert wanted.compare(list_all_sought({"suspects": ["Рахимов Вали с братом Каримовым Олимом"]}))


def test_driver_whose_plate_spells_his_name_is_wanted():
    assert ("name", "karimov ali") in read_alert_target("KARIMOV ALI 01 777 ALI")


@pytest.mark.parametrize(
    "words", ["{} 12.03.1990", "{} 12 марта 1990", "{} 36 лет", "{} 01 A 987 BC", "{} 90 123 45 67", "12.03.1990 {}"]
)
@pytest.mark.parametrize("name", ["Каримова Майя", "Марта Иванова", "Иванова Марта", "Karimova Maya"])
def test_woman_whose_name_is_also_a_month_is_wanted_beside_any_number(name, words):
    assert verdict(WantedAlert("a", [f"{name} 1990"]), suspects=[words.format(name)]) == ["wanted"]
    assert verdict(WantedAlert("a", [words.format(name)]), suspects=[f"{name} 1990"]) == ["wanted"]


@pytest.mark.parametrize("words", ["Olim Karimov 14 марта", "Olim Karimov April 14, 1990"])
def test_month_of_a_date_is_no_further_name(words):
    assert read_target(words).persons[0].names == ("karimov", "olim")


@pytest.mark.parametrize(
    ("words", "people"),
    [
        ("Hasanov Ilyos 1970 Yo'ldoshev G'ayrat 1983", ["Hasanov Ilyos 1970", "Yo'ldoshev G'ayrat 1983"]),
        ("Каримов Анвар 12.03.1970 г.р. Алиев Олим 1983 г.р.", ["Каримов Анвар 1970", "Алиев Олим 1983"]),
        ("1. Karimov Anvar 1970 2. Aliyev Olim 1983", ["Karimov Anvar 1970", "Aliyev Olim 1983"]),
        ("Karimov Anvar 1970 Termiz", ["Karimov Anvar "]),
        ("1970 Karimov Anvar 1983 Aliyev Olim", ["Karimov Anvar "]),
    ],
)
def test_year_of_birth_parts_two_people_on_one_line(words, people):
    assert [f"{person.name} {person.year}" for person in read_target(words).persons] == people


@pytest.mark.parametrize(
    ("target", "suspect", "answer"),
    [
        ("Jumabayev Tursun 1986", "Жумабаев Турсын Серикович 1986", ["wanted"]),
        ("Туркин Андрей Сергеевич, 1979", "Туркин Андрей 1979", ["wanted"]),
        ("Россихин Андрей 1979", "Rossixin Andrey Sergeyevich 1979", ["wanted"]),
        ("Umarov Soli 1977", "Умаров Соли Каримович 1977", ["wanted"]),
        ("Umarov Soli 1977", "Umarov Jasur 1977", []),
        ("Ю Виктор Петрович, 1977", "Ю Виктор 1977", ["wanted"]),
        ("Ю Виктор Петрович, 1977", "VIKTOR YU 1977", ["wanted"]),
        ("Ю Виктор Петрович, 1977", "Ким Виктор Петрович 1977", []),
        ("Ю Геннадий Петрович, 1977", "Ю Геннадий 1977", ["wanted"]),
        ("Ин Сергей 1977", "Ин Сергей Олегович 1977", ["wanted"]),
        ("Каримов Юсуф 1977", "Каримов Ю 1977", ["part_of_name"]),
        ("Каримов Олим 1977", "Каримов, соли таваллуд 1977", ["part_of_name"]),
        ("Каримов Олим 1977", "гражданин Турции Олим Каримов 1977", ["wanted"]),
    ],
)
def test_name_that_looks_like_a_country_a_filler_or_an_initial_is_compared(target, suspect, answer):
    assert verdict(WantedAlert("a", [target]), suspects=[suspect]) == answer


def test_same_word_beside_another_number_is_not_certainly_wanted():
    assert verdict(WantedAlert("a", ["фура 484"]), suspects=["фура 482"]) == ["part_of_name"]
    assert verdict(WantedAlert("a", ["Шрам, 35 лет"]), suspects=["Шрам"]) != []


def test_date_of_a_stop_beside_a_name_hides_no_alert():
    alert = WantedAlert("a", ["Xolmatov Sherzod 1984"])
    assert verdict(alert, suspects=["Xolmatov Sherzod 04.01.2027"]) == ["date_of_birth"]
    assert verdict(alert, suspects=["Xolmatov Sherzod 04.01.2012"]) == []


@pytest.mark.parametrize("born", ["1987-02-14", "14-02-1987", "14 02 1987", "1987 02 14", "14 FEB 1987", "14-Feb-1987"])
def test_stranger_with_a_wanted_mans_birthday_is_not_wanted(born):
    wanted = WantedList([WantedAlert("a", [f"Olimov Sardor {born}"])])
    assert wanted.compare(read_sought(f"Petrov Ivan {born}")) == []
    assert [match.kind for match in wanted.compare(read_sought("Olimov Sardor 1987"))] == ["wanted"]


@pytest.mark.parametrize("number", ["+993 12 03 1985", "35-14-02-1987-55", "8600 14 02 1987 5555"])
def test_groups_of_a_longer_number_are_no_date(number):
    wanted = WantedList([WantedAlert("a", [f"Olimov Sardor, {number}"])])
    assert [match.kind for match in wanted.compare(read_sought(number.replace(" ", "")))] == ["wanted"]
