"""Splits a typed text that holds several answers: people, drugs or other short values."""

import re
from collections.abc import Callable
from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.search.language.birth_dates import find_birth, is_birth_word
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import concepts
from ledger.search.language.selectors import plates
from ledger.search.language.word_lists import is_listed
from node.app.core.interaction import Choose, Unranked
from node.app.forms.countries import country_written
from node.app.forms.lots import check_lots, check_shared_qualifiers, check_words_between
from node.app.forms.parse_values import is_one_item, names_a_drug
from node.text.i18n import _
from protocol.codec import Value
from protocol.field_meanings import fields_holding

PEOPLE_FIELDS: Final = tuple(name for name, field in fields_holding("person").items() if field.is_list)
_SEPARATOR: Final = LazyPattern(  # a comma between digits is a decimal separator
    r"((?:,(?!\d)|(?<!\d),)(?: ?(?:and|va|hamda|и|ва|ҳамда) )?| (?:and|va|hamda|и|ва|ҳамда|[&+]) )", re.IGNORECASE
)
_WORD: Final = LazyPattern(r"[^\W\d_](?:[^\W\d_]|['‘’ʻʼ`-])+")
_NUMBER_IN_LIST: Final = LazyPattern(r"(?<!\S)(\d\d?)[.)] ?(?=[^\W\d])")
_NAME_WITH_INITIALS: Final = LazyPattern(r"(?<!\S)[^\s\d.,]{3,}(?: ?\b[A-ZА-ЯЁЎҚҒҲ]h?\.){1,2}")
_SOMEBODY: Final = (  # not any word, since «Неизвестный Эрнст» is a name
    r"(?:лиц[оа]|личность|владелец|водитель|shaxs(?:i|lar)?|шахс(?:и|лар)?|egasi|эгаси|haydovchi|[ҳх]айдовчи"
    r"|мужчина|женщина|пассажир|отправитель|получатель|курьер|гражданин|erkak|ayol|kishi|fuqaro|эркак|аёл|persons?|man)"
)
NOBODY: Final = LazyPattern(  # in place of a name
    rf"(?:{_SOMEBODY} )?(?:не ?(?:задержан|установлен|выявлен|извест)\w*|устанавлива\w+|скрыл(?:ся|ась|ось|ись)"
    r"|бесхоз\w*|не имеет|(?:aniqlan|ushlan)m(?:adi|agan|oqda)|noma.?lum|egasiz|qochgan"
    r"|(?:ани[қк]лан|ушлан)м(?:ади|аган|о[қк]да)|нома.?лум|эгасиз"
    rf"|nobody|unidentified|unknown)(?: {_SOMEBODY})?\.?",
    re.IGNORECASE,
)
_SLASH_BETWEEN_PHONES: Final = LazyPattern(r"((?:\d[ ()-]{0,2}){9})/(?=[ +(]{0,3}(?:\d[ ()-]{0,2}){9})")
_HEADING: Final = LazyPattern(r"[^\d;:]{1,100}:")  # «брутто: героин 5 г; опий 3 г»
_SURNAME: Final = LazyPattern(r"..(?:[oe]va?|zoda|enko|skiy|skaya)$")
_DESCRIPTION: Final = LazyPattern(  # folded words that say where somebody is from or works, and are part of no name
    r"grajdan(?:in|ka|stvo)|urojen(?:es|ka)|jitel(?:nisa)?|projiva[a-z]+|respublik[a-z]*|federa[sc]i[a-z]*|oblast[a-z]*"
    r"|rayon[a-z]*|fuqaro[a-z]*|viloyat[a-z]*|tuman[a-z]*|citizen|national|resident|native|republic|federation|region"
    r"|ooo|mchj|llc"
)
_CHARS_MAX: Final = 1000  # a longer line is not split


def list_answers(value: Value) -> list[str] | None:
    """Return the texts in a field's value. Return None if it has anything else, which the schema will refuse."""
    if isinstance(value, str):
        return [part.strip() for part in re.split("[;\n]", value) if part.strip(" ,")]
    if isinstance(value, list) and all(isinstance(element, str) for element in value):
        return [str(element).strip() for element in value]
    return None


def split_list(name: str, text: str, choose: Choose) -> list[str]:
    """Split the text of the list field `name` at semicolons and line ends, and then into its people or drugs."""
    parts = [part.strip() for part in re.split("[;\n]", text)]
    if name in PEOPLE_FIELDS:
        return [person for part in parts for person in split_people(part, choose)]
    if name != "items":
        return parts
    groups = [*map(split_items, _without_numbering(parts))]
    lines = [drug for group in groups for drug in group]
    for group in groups:
        check_words_between(group)
    check_lots(lines, choose)
    for group in [lines] if _HEADING.match(text) else groups:
        check_shared_qualifiers(group, choose)
    return lines


def _without_numbering(parts: list[str]) -> list[str]:
    """Take the numbers off the lines of a list, if they count from 1: «1. героин 5 г; 2. опий 7 г»."""
    lines = [*filter(None, parts)]
    labels = [re.match(rf"{number}[.)] ?(?=[^\W\d]{{4}})", line) for number, line in enumerate(lines, 1)]
    if len(lines) < 2 or not all(labels):
        return parts
    return [label.string[label.end() :] for label in labels if label]


def split_texts(name: str, text: str, choose: Choose) -> list[str]:
    """Split the text of the list field `name`, whose elements are texts, whether it was typed or is a cell."""
    parts = split_list(name, separate_phones(name, text), choose)
    return parts if name in PEOPLE_FIELDS else [piece for part in parts for piece in split_at_commas(part)]


def separate_phones(name: str, text: str) -> str:
    """Return the text of the list field `name` with a semicolon for each slash between two whole phones."""
    return _SLASH_BETWEEN_PHONES.sub(r"\1;", text) if name == "phones" and "/" in text else text


def split_at_commas(text: str) -> list[str]:
    """Split a list of short values. A year or date of birth stays with the name before it."""
    parts: list[str] = []
    for piece in text.split(","):
        if parts and _WORD.search(parts[-1]) and not plates(parts[-1]) and is_birth(piece):
            parts[-1] += f",{piece}"
        else:
            parts.append(piece)
    return [part.strip() for part in parts]


def is_birth(text: str) -> bool:
    """Return whether a text only says when somebody was born, as «1985 г.р.» does."""
    folded = fold(text)
    if (birth := find_birth(folded)) is None:
        return False
    rest = f"{folded[: birth.start]} {folded[birth.end :]}"
    return not list_name_words(rest) and not re.search(r"\d", rest)


def list_name_words(text: str) -> list[str]:
    """Return the words of a text, apart from initials and those that go with a date of birth."""
    return [word for word in _WORD.findall(text) if not is_birth_word(word)]


def _split_where(text: str, is_next: Callable[[str, str, str], bool]) -> list[str]:
    """Split at each comma or "and" for which `is_next(the part so far, the separator, the next piece)` is true."""
    first, *rest = _SEPARATOR.split(text) if len(text) <= _CHARS_MAX else [text]
    parts = [first]
    for separator, piece in zip(rest[::2], rest[1::2], strict=True):
        if is_next(parts[-1], separator, piece):
            parts.append(piece)
        else:
            parts[-1] += separator + piece
    return [part.strip() for part in parts]


def split_people(text: str, choose: Choose) -> list[str]:
    """Split a line into people. If it may name several, ask the officer whether it does."""

    def may_be_name(word: str) -> bool:
        return word[0].isupper() or text.islower() or has_surname([word])

    def name_words(piece: str) -> list[str]:
        return [word for word in list_name_words(piece) if may_be_name(word)]

    def is_next(so_far: str, separator: str, piece: str) -> bool:
        if separator != "," and any(NOBODY.fullmatch(side.strip()) for side in (so_far, piece)):
            return True
        before, after = name_words(so_far), name_words(piece)
        is_one_word = bool(before) and separator == "," and _WORD.fullmatch(so_far.strip())
        if is_one_word and has_surname([*before, *after]):  # "Normatov, Sherzod"
            return has_surname(after) and (has_surname(before) or len(after) > 1)
        if is_birth(piece):
            return False
        if not _WORD.search(text):  # only initials
            return True
        is_remark = len(after) == 1 < len(list_name_words(piece)) and not has_surname(after)  # «житель Термеза»
        return bool(before and after) and not is_remark and not describes_origin(piece)

    if _denies_name(_WORD.findall(text[:_CHARS_MAX])):
        raise UsageError("{text} is not a name; an example is Karimov Olim 1985", text=repr(text))
    parts = [part for piece in _split_without_separators(text) for part in _split_where(piece, is_next)]
    if len(parts) == 1:
        return [text]
    question = _("One person or two?") if len(parts) == 2 else _("One person or several?")
    return parts if choose(question, Unranked([_("one person"), " + ".join(parts)])) else [text]


def _split_without_separators(text: str) -> list[str]:
    """Split a line that numbers its people from 1, or that has only surnames with initials."""
    if len(text) > _CHARS_MAX:
        return [text]
    start, *rest = _NUMBER_IN_LIST.split(text)
    if not start and len(rest) > 2 and all(int(label) == number for number, label in enumerate(rest[::2], 1)):
        return [piece.strip(" ,") for piece in rest[1::2]]
    names = _NAME_WITH_INITIALS.findall(text)
    return names if names and " ".join(names) == text else [text]


def _denies_name(words: list[str]) -> bool:
    """Return whether words are like «не Каримов» or "Sobirov Anvar emas", and not like «не установлен»."""
    for index, word in enumerate(map(fold, words)):
        if is_listed(word, "not.before") and has_surname([name for name in words[index + 1 :][:1] if name.istitle()]):
            return True
        if is_listed(word, "not.after") and has_surname(words[:index]) and words[index - 1].istitle():
            return True
    return False


def describes_origin(piece: str) -> bool:
    """Return whether a piece only says where somebody is from, as «гражданин Республики Таджикистан» does."""
    words = list_name_words(piece)
    if has_surname([word for word in words if not concepts(fold(word))]):
        return False
    descriptions = [word for word in words if _DESCRIPTION.fullmatch(fold(word))]
    is_title = len(descriptions) == 1 and fold(descriptions[0]).startswith(("grajdan", "citizen", "fuqaro"))
    has_place = any(concept[:2].isupper() for concept in concepts(fold(piece)))
    if is_title and not has_place:  # «гражданин Ли Вей» is a person
        return country_written(" ".join(word for word in words if word not in descriptions)) is not None
    return bool(descriptions) or (bool(words) and country_written(" ".join(words)) is not None and len(words) > 1)


def has_surname(words: list[str]) -> bool:
    return any(_SURNAME.search(fold(word)) for word in words)


def split_items(text: str) -> list[str]:
    """Split a line into drugs if each has its own name, amount and unit. Otherwise return it as one.

    >>> split_items("geroin 2,5 kg, kukun, 40 tabletka tramadol"), split_items("geroin 2 kg, 350 g")
    (['geroin 2,5 kg, kukun', '40 tabletka tramadol'], ['geroin 2 kg, 350 g'])
    """
    parts = _split_where(text, lambda so_far, _between, piece: names_a_drug(piece) and is_one_item(so_far))
    return parts if len(parts) > 1 and is_one_item(parts[-1]) else [text]
