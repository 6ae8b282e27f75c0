"""Builds texts that name a number, as different people would write it among other words."""

from random import Random

LETTERS = "ABCDEFGHKLMNPRSTUVXYZ"
CYRILLIC = str.maketrans("ABEKMHPCTYX", "АВЕКМНРСТУХ")
# D stands for a digit, L for a letter, R for a region's code and V for either. A space is where a gap may be.
SHAPES = {
    "vehicle": [
        "R L DDD LL", "R DDD LLL", "R DDDD LL", "DDDD LL 0D", "LL DDDD LL", "DDDD LL D", "LL DDDD DD", "DDD LLL 0D",
        "L DDD LL DD", "DD LLL DDD", "0D KG DDD LLL", "LLL DDDD",
    ],
    "container": ["LLLU DDDDDD D"],
    "vin": ["XWBVVVVVVVVDDDDDD"],
    "document": ["LL DDDDDDD", "DD DD DDDDDD", "L DDDDDDDD"],
    "phone": ["90 DDD DD DD", "93 DDD DD DD"],
}  # fmt: skip
MODELS = [
    "Опель", "Nexia 3", "Malibu 2", "MAN TGS 26440", "Cobalt", "Camry 70", "ГАЗ 3302", "Volvo FH 12", "DAF XF 105",
    "белая Ласетти", "Lexus LX 570", "КамАЗ 65115", "Mercedes Actros 1844", "oq Damas", "BMW X5",
]  # fmt: skip
BEFORE = {
    "vehicle": ["", "г/н", "д/р", "госномер", "davlat raqami", "№", "прицеп", "plate", "с номером"],
    "container": ["", "контейнер", "40 ft", "20 ft konteyner", "конт. №"],
    "vin": ["", "VIN", "кузов №", "вин:"],
    "document": ["", "паспорт", "pasport", "док. №", "Петров Иван 1984, паспорт", "passport No"],
    "phone": ["", "тел.", "tel:", "+998", "тел. +998", "raqami", "8"],
}
AFTER = ["", "", "", "белого цвета", "из Душанбе", "на посту", "to‘xtatildi", "2 человека", "в 14:10", "TJ", "20 т"]
ENDINGS = ["", "", "", "", "ga", "ni", "da", "ning"]
# Unrelated texts draw on these few, so that they share them.
SHARED = [
    "12.03.2027 в 14:10", "04.01.2027 в 14:55", "12 марта 2027 в 14 часов", "2027-01-04 14:00", "2027-yil 4-yanvar",
    "приказ № 245 от 12.03.2027", "исх. № 15/3-2471", "дело № 1234/2026", "заказ 445-26", "до 18:00 05.01.27",
    "с 08.00 до 20.00", "1500000 сум", "2 500 000 so‘m", "ст. 273 УК", "пост 12, 340 км",
    "273-modda 5-qism", "JK 276-moddasi 2-qismida", "ст. 246 ч. 2 УК", "1250 gramm geroin", "250 dona tabletka",
    "1500 litrdan", "12 400 dollarga", "45 000 tenge", "3,5 tonna 120 qopda",
]  # fmt: skip


def make_number(draw: Random) -> tuple[str, list[str]]:
    """Return a kind of number, and the groups of one."""
    kind = draw.choice(["vehicle"] * 6 + [*SHAPES])
    signs = {"D": "0123456789", "L": LETTERS, "V": LETTERS + "0123456789", "R": ["01", "10", "30", "40", "75", "90"]}
    groups = draw.choice(SHAPES[kind]).split()
    return kind, ["".join(draw.choice(signs.get(sign, sign)) for sign in group) for group in groups]


def write_phrase(draw: Random, kind: str, groups: list[str]) -> str:
    """Return the number with a label and its neighbours, as in a target or a search."""
    number = draw.choice([" ", " ", "", "-"]).join(groups)
    number = draw.choice([number, number, number, number.lower(), number.translate(CYRILLIC)])
    if number.isupper():
        number += draw.choice(ENDINGS)
    model = draw.choice(["", *MODELS]) if kind == "vehicle" else ""
    return " ".join(filter(None, (model, draw.choice(BEFORE[kind]), number, draw.choice(AFTER))))


def write_prose(draw: Random, kind: str, groups: list[str]) -> str:
    """Return a sentence that names the number, as in a report or an instruction."""
    first, second = draw.sample(SHARED, 2)
    return f"{first} {draw.choice(['замечен', 'остановлен', 'aniqlandi'])} {write_phrase(draw, kind, groups)}, {second}"
