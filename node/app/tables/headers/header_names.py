"""Says which field a column's name stands for, in Uzbek, Russian or English, and how sure that is."""

import json
import re
from collections.abc import Mapping, Sequence
from functools import cache, lru_cache
from importlib import resources
from itertools import zip_longest
from typing import Final, NamedTuple

from ledger.records.seized_items import GRAMS
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import unit_of
from ledger.search.language.unused_words import SIGNS, WordVerdict, changes_meaning, judge, multiplier_of
from node.app.forms.amount_phrases import cut_phrases, find_phrases, split_amount_qualifiers
from node.app.forms.amounts import COUNTED, is_piece_word, kilograms_in
from node.app.forms.substances import known_substance, read_drug
from node.app.tables.column_maps import AMOUNT, SUBSTANCE
from protocol.schema import resolve, type_schema

_NAME_CHARS_MAX: Final = 200  # a longer text is no column's name
_PREFIX_CHARS_MIN: Final = 4
_UNIT_AFTER: Final = re.compile(r"[,(]\s*([^\W\d]{1,12})\.?\s*\)?\s*$")
_LETTER: Final = r"(?:[^\W\d]|['‘’ʻʼ`])"
_LAST_PART: Final = re.compile(rf"\s*[,(]\s*({_LETTER}{{1,12}}[ /]{_LETTER}{{1,12}})\s*\)?\s*$")  # "dona tabletka"
_LAST_WORD: Final = re.compile(rf"(?:^|[\s,(]+)({_LETTER}{{1,13}})\.?\s*\)?\s*$")
_IN_UNIT: Final = re.compile(  # «в граммах», "in kg", "grammda", "kg hisobida"
    rf"(?:в|in) ({_LETTER}+?)(?:ах|ях)?\.?|({_LETTER}+?)(?:lar|лар)?(?:[ -]?(?:da|да)| (?:hisobida|[хҳ]исобида))",
    re.IGNORECASE,
)
_LAST_PHRASE: Final = re.compile(rf"(?:^|[\s,(]+)({_IN_UNIT.pattern})\s*\)?\s*$", re.IGNORECASE)
_WORD: Final = re.compile(rf"[{SIGNS}]|[^\W_]+")
_THOUSAND: Final = re.compile(r"(?:[xх×] ?)?(?:1 ?|['’])000s?", re.IGNORECASE)  # as statistical tables write it
_FACTOR: Final = re.compile(
    rf"(?:(?<![^\W_])(?:в|in) )?(?<![^\W_])({_THOUSAND.pattern}|[^\W\d_]+)(?![^\W_])\.?", re.IGNORECASE
)
_MASS_NAME: Final = re.compile(r"\b(?:ves|massa|netto|vazni?|ogirli[gk]i?|weight)\b")  # folded
_OF_THE_SUSPECT: Final = re.compile(fold(" (?:задержанного|подозреваемого|нарушителя|лица)$"))
_PARTS: Final = {  # the columns that together make one field
    "surname": "фамилия, familiya, familiyasi, фамилияси, surname, last name, lastname, family name, familya, "
    "familyasi, фамилия имя, фамилия и имя, familiyasi ismi, familiyasi va ismi",
    "given name": "имя, имя отчество, ism, ismi, ismi sharifi, исми, name, first name, given name, given names, "
    "first names, firstname, forename, forenames, и о, инициалы, имя и отчество",
    "patronymic": "отчество, otasining ismi, sharifi, отасининг исми, patronymic, middle name, father's name",
    "day": "день, число, kun, kuni, day",
    "month": "месяц, oy, oyi, month",
    "year": "год, yil, yili, year",
    "time": "время, время изъятия, время задержания, час, vaqt, vaqti, soat, time, seizure time, time of seizure",
    "series": "серия, серия паспорта, паспорт серия, seriya, seriyasi, pasport seriyasi, series, passport series",
    "document": "паспорт, номер паспорта, серия и номер паспорта, паспорт серия и номер, документ, номер документа, "
    "pasport, pasporti, pasport raqami, pasport seriyasi va raqami, hujjat, hujjat raqami, passport, passport no, "
    "passport number, document, document no, document number",
    "country": "страна изъятия, country of seizure, country territory of seizure",
}
_OF_THE_EVENT: Final = re.compile(  # folded words that only say "of the seizure": "Aniqlangan sana", «Дата выявления»
    r"^(?:aniqlangan|olingan|ushlangan|topilgan|(?:musodara|fosh) (?:qilingan|etilgan)|olib qoyilgan|[hx]odisa|voqea"
    r"|(?:izyat|viyavlenn|obnarujenn|predpolagay?em)(?:[oi]ye|oe|iy|ogo)|suspected|seizure|detection|incident) "
    r"| (?:viyavleniya|obnarujeniya|izyatiya|zaderjaniya|of (?:seizure|detection)|seized|detected|found)$"
)
_KEPT_QUALIFIERS: Final = {  # they hold for each cell below
    AMOUNT: ("net", "gross", "approximate"), SUBSTANCE: ("suspected",),
}  # fmt: skip
_EVENT_FIELDS: Final = ("seized_at", "region", "place")
_MARKINGS: Final = {  # every type has these fields
    "handling.tlp": ("tlp", "гриф", "гриф секретности", "секретность", "maxfiylik", "maxfiylik darajasi", "махфийлик"),
    "handling.codes": ("handling code",),
}
# If the rest of a name has a word that begins like one of these, the column holds something else than its first word.
_OTHER_MEANINGS: Final = {
    "": "рожд родил tugil birth born житель прожив пропис yashash residen home работ ish_ work employ сотрудник "
    "следовател инспектор свидетел понят xodim tergovchi guvoh officer witness investigator выдач berilgan issu "
    "оконча срок expir смерт death паспорт pasport passport документ hujjat document экспертиз ekspertiza суда_ "
    "приговор уничтож destr отправ назнач происхожд origin destination departure хранен storage отца матери father "
    "mother ввода entry updat modif creat дежурн заявител служебного служебной исполнител navbatchi",
    AMOUNT: "факт случа изъятий_ дел_ лиц человек задержанных подозреваемых протокол упаков тары_ брутто holat shaxs "
    "kishi fakt qadoq case seizures_ incident event person people suspect arrest packag gross денег сум_ usd price",
    SUBSTANCE: "транспорт деятельн преступл наруш упаков поста орган подраздел учрежд организ transport jinoyat "
    "offen crime vehicle group class categor unit form price",
}


class NameMatch(NamedTuple):
    """The field that a column's name stands for."""

    field: str
    rank: int  # of the name among those of its field; the commonest is 0
    rest: str = ""  # the folded words that the match did not use; "" if the whole name did
    is_specific: bool = False  # the name has several words, such as «дата изъятия»

    def names_something_else(self) -> bool:
        """Return whether the rest of the name gives it another meaning, as in «Дата рождения» for a seizure's date."""
        return has_other_meaning(self.field, self.rest.split())

    @property
    def unknown_words(self) -> str:
        """The unused words, apart from further names of an amount and the qualifiers that each of its cells gets."""
        words = self.rest
        for qualifier in _KEPT_QUALIFIERS.get(self.field, ()):
            words = cut_phrases(words, phrases) if (phrases := find_phrases(qualifier, words)) else words
        return " ".join(word for word in words.split() if self.field != AMOUNT or word not in _amount_words())

    @property
    def verdict(self) -> WordVerdict:
        """What follows from the unused words. Those of an amount's name stand beside its unit, so none is just kept."""
        words = self.unknown_words.split()
        if has_other_meaning(self.field, words):
            return "ask"
        return judge(words, "amount header" if self.field == AMOUNT else "header")


def has_other_meaning(field: str, words: Sequence[str]) -> bool:
    """Return whether one of the folded words in a column's name says that it holds something else than this field."""
    stems = _other_stems("") + _other_stems(field)
    return any(f"{word}_".startswith(stems) for word in words)


@cache
def _amount_words() -> frozenset[str]:
    return frozenset(word for name in known_headers()["seizure"][AMOUNT] for word in normalize(name).split())


@cache
def _other_stems(field: str) -> tuple[str, ...]:
    return tuple(fold(_OTHER_MEANINGS.get(field, "")).split())


@cache
def known_headers() -> Mapping[str, Mapping[str, Sequence[str]]]:
    """Return the usual column names by type and field, the commonest first."""
    headers: Mapping[str, Mapping[str, Sequence[str]]] = json.loads(
        resources.files("node.app.tables").joinpath("headers.json").read_text()
    )
    return headers


def names_by_field(type_name: str) -> Mapping[str, Sequence[str]]:
    """Return the column names for each field of a type. For a type without a list, its simple fields have none."""
    if type_name in known_headers():
        return {**known_headers()[type_name], **_MARKINGS}
    simple_fields = {
        name: ()
        for name, schema in type_schema(type_name)["properties"].items()
        if name in ("to", "targets") or resolve(schema).get("type") not in ("object", "array")
        if not name.startswith("import_")
    }
    return {**simple_fields, **_MARKINGS}


@cache
def _fields_by_name(type_name: str) -> Mapping[str, tuple[str, int]]:
    """Return, for each normalized column name, its field and its rank among that field's names."""
    fields: dict[str, tuple[str, int]] = {}
    for field, names in names_by_field(type_name).items():
        for rank, name in enumerate([*names, field.replace("_", " ")]):
            fields.setdefault(normalize(name), (field, rank))
    return fields


@lru_cache(1 << 12)
def normalize(name: str) -> str:
    """Return a column's name as folded words; "" if it is too long to be one."""
    return " ".join(words_of(fold(name))) if len(name) <= _NAME_CHARS_MAX else ""


def list_words(name: str) -> list[str]:
    """Return the folded words of a column's name, and signs such as ">" as words of their own."""
    return _WORD.findall(fold(name[:_NAME_CHARS_MAX]))


def match_name(type_name: str, column: str) -> NameMatch | None:
    """Return the field that a column's name stands for, or None.

    The full name is tried first, then the name without its unit, and last its first words.
    """
    if not normalize(column):
        return None
    names = _fields_by_name(type_name)
    unitless = split_unit(column)[0]
    upper_name, _slash, lower_name = unitless.partition(" / ")  # of a header in two rows
    signs = [word for word in list_words(column) if word in SIGNS]
    for name, group in ((column, ""), (unitless, ""), (lower_name, upper_name)):
        if (normalized := normalize(name)) in names:
            field, rank = names[normalized]
            unused = [*unused_in_group(type_name, group, field), *(signs if field == AMOUNT else ())]
            return NameMatch(field, rank, " ".join(unused), is_specific=" " in normalized)
    if type_name == "seizure" and (match := _match_of_event(normalize(unitless))):
        return match._replace(rest=" ".join(signs))
    words = normalize(unitless).split()
    has_remark = _UNIT_AFTER.search(unitless) is not None  # «Вес (нетто)»
    for size in range(len(words) - 1, 0, -1):
        start = " ".join(words[:size])
        is_long_enough = len(start) >= _PREFIX_CHARS_MIN or (
            size == len(words) - 1 and (has_remark or words[-1].isdigit())
        )
        if start in names and (is_long_enough or unitless != column or names[start][0] == AMOUNT):
            return NameMatch(*names[start], rest=" ".join(words[size:]))
    return None


def _match_of_event(normalized: str) -> NameMatch | None:
    """Return the field for a name that is a known one with a word such as "detected"."""
    plain_name = _OF_THE_EVENT.sub("", normalized, 1)
    field, rank = _fields_by_name("seizure").get(plain_name, ("", 0))
    is_leading = normalized.endswith(plain_name)  # «Вид изъятия» is no drug, but «Изъятое вещество» is
    if field in _EVENT_FIELDS or (field == SUBSTANCE and is_leading):
        return NameMatch(field, rank, is_specific=True)
    return None


def is_birth_column(column: str) -> bool:
    """Return whether a column has a date or a year of birth."""
    match = match_name("person", column)
    return match is not None and match.field == "date_of_birth" and not match.rest


def unused_in_group(type_name: str, group: str, field: str) -> list[str]:
    """Return the words of the title above several columns, unless all are known and leave this one what it seems."""
    words = list_words(split_unit(group)[0])
    if _fields_by_name(type_name).get(" ".join(words), ("",))[0] == field or known_substance(group):
        return []
    unknown = [word for word in words if word not in _known_words(type_name)]
    is_known = judge(unknown, "amount header") == "ignore" and not any(map(changes_meaning, words))
    return [] if is_known and not has_other_meaning("", words) else words


@cache
def _known_words(type_name: str) -> frozenset[str]:
    return frozenset(word for name in _fields_by_name(type_name) for word in name.split())


def part_named(column: str) -> str:
    """Return the part of a field that a column holds, such as "surname" or "time"; "" for any other column."""
    name = normalize(column.rpartition(" / ")[2])
    is_time = _parts_by_name().get(_OF_THE_EVENT.sub("", name, 1)) == "time"
    return "time" if is_time else _parts_by_name().get(_OF_THE_SUSPECT.sub("", name), "")


def may_have_surname(column: str) -> bool:
    """Return whether a column may have the surname of the person whom its row is about."""
    words = list_words(column)
    return any(word.startswith(("famili", "familya", "surname")) for word in words) and not has_other_meaning("", words)


@cache
def _parts_by_name() -> Mapping[str, str]:
    return {normalize(name): part for part, names in _PARTS.items() for name in names.split(", ")}


def drug_named(column: str) -> tuple[str, str] | None:
    """Return (drug, unit) for a column of one drug's amounts, such as «Героин, г». The unit is "" if it has none."""
    if not normalize(column):
        return None
    parts = _split_drug_column(column)
    drugs = [drug for name, _unit in parts if (drug := known_substance(name.strip()))]
    return (drugs[-1], next((unit for _name, unit in reversed(parts) if unit), "")) if drugs else None


def _split_drug_column(column: str) -> list[tuple[str, str]]:
    """Return (name, unit) for each row of a column's name, without the qualifiers that its cells will get."""
    qualified = split_amount_qualifiers(column)
    is_only_qualified = qualified.qualifiers and not any(map(str.isdigit, column))
    return [split_unit(part) for part in (qualified.text if is_only_qualified else column).split(" / ")]


def judge_drug_column(column: str) -> WordVerdict:
    """Return what follows from the words beside the drug and the unit in a name that `drug_named` has read."""
    names = [name.strip() for name, _unit in _split_drug_column(column)]
    others = [word for name in names if not known_substance(name) for word in list_words(name)]
    if has_other_meaning("", others) or any(map(changes_meaning, others)):
        return "ask"
    remarks = [word for name in names if known_substance(name) for word in read_drug(name).unused]
    return judge(remarks, "amount header")


def unit_named(word: str) -> str:
    """Return the code of the unit that a word names, or the word itself for one that is converted to kg; else ""."""
    for plain_word in _list_plain_units(word) if len(word) <= _NAME_CHARS_MAX else ():
        if unit := unit_of(plain_word) or (plain_word if kilograms_in(plain_word) else ""):
            return unit
    return ""


def _list_plain_units(text: str) -> list[str]:
    """Return a text, and the words of which it may say "in": «тонна» for «в тоннах»."""
    if (match := _IN_UNIT.fullmatch(text.strip())) is None:
        return [text.strip()]
    stem = match[1] or match[2]
    return [text.strip(), stem, *([stem + "а"] if text.strip().endswith("ах") else [])]


def split_unit(column: str) -> tuple[str, str]:
    """Return a column's name without the unit at its end, and that unit or "". «Вес, кг» gives ("Вес", "kg").

    A factor such as «тыс.» is part of neither: `factor_in` reads it.
    """
    return _split_last_unit(with_unit_last(_without_factor(column)))


@lru_cache(1 << 12)
def with_unit_last(column: str) -> str:
    """Reorder a name such as «Вес, кг (с упаковкой)» into «Вес с упаковкой, кг». Any other is unchanged."""
    for kind in ("net label", "gross", "approximate") if len(column) <= _NAME_CHARS_MAX else ():
        for label in find_phrases(kind, column):
            unlabelled = cut_phrases(column, [label])
            name, unit = _split_last_unit(unlabelled)
            if unit and not any(map(str.isalnum, label.after)):
                return f"{name} {column[label.start : label.end]} {unlabelled[len(name) :]}"
    return column


def _split_last_unit(name: str) -> tuple[str, str]:
    for pattern in (_LAST_PHRASE, _LAST_PART, _LAST_WORD) if len(name) <= _NAME_CHARS_MAX else ():
        if (last := pattern.search(name)) and (unit := unit_named(last[1])):
            if unit in COUNTED and not is_piece_word(last[1]) and _is_weighed(name):
                break
            is_strength = re.search(r"\d ?$", name[: last.start(1)]) is not None  # «Лирика 300 мг»
            return name[: last.start()], "" if is_strength else unit
    return name, ""


def _is_weighed(column: str) -> bool:
    """Return whether the tablets or packages in a name are not its unit: «Масса таблеток», «Героин с упаковкой»."""
    return names_a_mass(column) or bool(find_phrases("gross or net", column))


def names_a_mass(column: str) -> bool:
    return _MASS_NAME.search(fold(column)) is not None


def counts_pieces(column: str) -> bool:
    """Return whether a column's unit is «шт.» or the like, which `split_unit` takes for tablets."""
    phrase = _LAST_PHRASE.search(column[:_NAME_CHARS_MAX])
    words = _list_plain_units(phrase[1]) if phrase else list_words(column)[-1:]
    return any(map(is_piece_word, words))


def factor_in(column: str) -> int:
    """Return the number by which a column's name says to multiply its cells: 1,000 for «Количество, тыс. шт.»."""
    match = _find_factor(column)
    return 1 if match is None else max(1000, multiplier_of(match[1]))


def _find_factor(column: str) -> re.Match[str] | None:
    matches = _FACTOR.finditer(column) if len(column) <= _NAME_CHARS_MAX else iter(())
    return next((match for match in matches if _THOUSAND.fullmatch(match[1]) or multiplier_of(match[1]) > 1), None)


@lru_cache(1 << 12)
def _without_factor(column: str) -> str:
    """Return a name without its factor. A second one stays, and is then an unused word."""
    if (match := _find_factor(column)) is None:
        return column
    return re.sub(r"\(\s*\)", "", f"{column[: match.start()]} {column[match.end() :]}").rstrip(" ,")


def is_same_mass_in_other_unit(amounts: str, column: str) -> bool:
    """Return whether the name `column` means the same weight as the column named `amounts`, in another unit of mass."""
    (name, unit), (other_name, other_unit) = split_unit(amounts), split_unit(column)
    return other_unit in GRAMS and other_unit != unit and normalize(other_name) in ("", normalize(name))


@cache
def exact_names() -> frozenset[str]:
    """Return the normalized names that stand for a field of any type, or for a part of one."""
    return frozenset(_parts_by_name()).union(*map(_fields_by_name, known_headers()))


def is_column_name(text: str) -> bool:
    return bool(part_named(text)) or any(match_name(type_name, text) for type_name in known_headers())


def joined_names(upper: Sequence[str], lower: Sequence[str]) -> list[str]:
    """Return the column names that two header rows give together, or [] if the lower row may be a record."""
    pairs = [(above.strip(), below.strip()) for above, below in zip_longest(upper, lower, fillvalue="")]
    parts = [below for above, below in pairs if below not in ("", above)]
    if any(map(str.isdigit, "".join(parts))):
        return []
    recognised = [part for part in parts if _may_be_in_header(part)]
    has_merged_cells = any(below and not above for above, below in pairs) and len(recognised) > 1
    if not (has_merged_cells or (parts and all(map(unit_named, parts)))):
        return []
    names, group = [], ""
    for above, below in pairs:
        group = (above or group) if below else ""
        joint = ", " if unit_named(below) else " / "
        names.append(group + joint + below if group not in ("", below) else below or above)
    return names


def _may_be_in_header(text: str) -> bool:
    return bool(unit_named(text) or is_column_name(text) or drug_named(text))
