"""Guesses the plain forms of a word that may have a Russian or an Uzbek case ending.

Nothing says whether a word is declined: «Турсунова» is a woman, and also the accusative of a man. So an ending is never
cut off for good, as a stemmer would. The word stays, and its possible plain forms are compared as well.
"""

from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language.name_words import is_given_name

_LETTERS_MIN: Final = 3  # of a word and of its plain form
_LETTERS_MAX: Final = 40
_LAST_LETTERS: Final = ("a", "e", "i", "o", "u", "m", "y", "x", "ning", "dan", "lar")  # spares most words the rules
_RULES: Final = tuple(  # on folded words: (the declined form, its plain forms)
    (LazyPattern(declined), plain.split())
    for declined, plain in (
        # Russian surnames. Adjectives in -ский need no rule, since `sounds` drops their endings.
        (r"(.+(?:[oe]v|in))(?:im|imi|ix|i)", "{0}"),  # Каримовым, Каримовых
        (r"(.{3,})(?:[oe]go|[oe]mu)", "{0}iy {0}oy"),  # Белого, Толстому
        (r"(.{3,})(?<![oe]v)(?:oy|uyu)", "{0}aya"),  # Белой
        # Russian nouns that end in a consonant, in й or in ь.
        (r"(.+[^aeiou])(?:a|u|e|om|em)", "{0}"),  # Олима, Сергею
        (r"(.+[^aeiouy])y(?:a|u|e|em|om)", "{0}"),  # Игоря, Любовью
        (r"(.{3,}[lv])i", "{0}"),  # Гузели
        (r"(.+[^aeiouy]|l)([ls]|(?<=\bl)v)(?:a|u|e|om|em)", "{0}e{1}"),  # Павла, Кравцу, Льва
        (r"(.+[^aeiouy])k(?:a|u|e|om)", "{0}ok {0}ek"),  # Волчка
        (r"(.+[aeiou])ys(?:a|u|e|om|em)", "{0}yes {0}yas"),  # Коломийца, Зайцу
        (r"(.{3,}[bv])y(?:a|u|e|em|om)", "{0}ey"),  # Воробья
        # Russian nouns in -а and -я.
        (r"(.+[^aeiou])(?:i|e|u|oy|ey)", "{0}a"),  # Дилнозу, Натальей
        (r"(.+[aeiou])i", "{0}ya {0}y"),  # Марии, опии
        (r"(.{2,}[^aeiouy])(?:i|e|ey)", "{0}ya"),  # Натальи, конопле
        # Uzbek, in both alphabets.
        (r"(.+)(?:ning|ni|niki|gacha|ga|dagi|dan|da)", "{0}"),
        (r"(.+[kq])[kq]a(?:cha)?", "{0}"),  # Otabekka
        (r"(.+(?:[oe]va?|ina?|vich|vna))lar(?:ning|ni|ga|dan|da)?", "{0}"),  # Karimovlar, as Каримовы above
    )
)
_ADJECTIVE: Final = LazyPattern(r"(.{3,})(?<![oe]v)(?:im|om|(?<=[hj])em)")  # Белым, Толстом; but not Карим


def plain_forms(word: str) -> list[str]:
    """Return the words of which a folded word may be a case form.

    >>> plain_forms("tursunovim"), plain_forms("sanjarning")
    (['tursunov'], ['sanjar'])
    """
    if not _LETTERS_MIN <= len(word) <= _LETTERS_MAX or (len(word) == _LETTERS_MIN and is_given_name(word)):
        return []
    if not word.endswith(_LAST_LETTERS):
        return []
    forms = []
    for declined, templates in _RULES:
        if match := declined.fullmatch(word):
            forms += [template.format(*match.groups()) for template in templates]
    if (adjective := _ADJECTIVE.fullmatch(word)) and not is_given_name(word):
        forms += [adjective[1] + "iy", adjective[1] + "oy"]
    return [form for form in dict.fromkeys(forms) if len(form) >= _LETTERS_MIN]
