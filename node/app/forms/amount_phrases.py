"""Takes the phrases out of a text that qualify a drug or an amount, or that only say how it was packed."""

import re
from collections.abc import Collection, Sequence
from functools import cache, lru_cache
from itertools import groupby, takewhile
from typing import Final, NamedTuple

from keys.patterns import LazyPattern
from ledger.records.seized_items import GRAMS
from ledger.search.language import word_kinds as kinds
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import concepts, substance_of
from ledger.search.language.unused_words import fold_beside_amount, multiplier_of
from ledger.search.language.word_lists import expand, is_listed, meaning_of
from node.app.forms.amounts import NUMBER, PIECES, merge_two_units, read_unit
from node.app.forms.number_words import is_number_word, read_number_words

# These patterns are for text as it is written.
_TOKEN: Final = LazyPattern(  # «героин», "1,5", "~"
    r"[^\W\d_](?:[^\W\d_]|['‘’ʻʼ`])*|\d(?:[\d.,]*\d)?|[~≈×*@(),;:]|\?(?![^\W\d])|\+(?= ?[,)]|$)"
)
_UZBEK_SUFFIX: Final = LazyPattern(  # "5 grammgacha"
    r"(?<=\d)( ?[^\W\d_]+?)(gacha|гача|dan|дан|ga|га|cha|ча|lik|лик)\b", re.IGNORECASE
)
_EMPTY_BRACKETS: Final = LazyPattern(r"\([\s,;]*\)")  # what is left of «(брутто)»
_COMMA_AT_BRACKET: Final = LazyPattern(r"(?<=\()\s*[,;] |[,;]\s*(?=\))")  # what is left of «(около, 5 г)»
_AND_A_HALF: Final = LazyPattern(  # "2 yarim kg"
    r"(?<!\S)(\d{1,3}) (?:yarim|ярим|с половиной)"
    r"(?= (?:kg|kilo|gr|(?:kilo)?gramm|кг|кило|гр|(?:кило)?грамма?)\b(?!.?(?:lik|лик)))",
    re.IGNORECASE,
)
_HALF_KILO: Final = LazyPattern(r"(?<!\S)пол[ -]?кило(?:грамма)?(?!\S)", re.IGNORECASE)  # «полкило»
_SHORT_QUANTITY: Final = LazyPattern(r"(?<=\bв )кол-ве\b", re.IGNORECASE)  # «в кол-ве 5 г»
# These are for folded tokens with a space between them.
_FIRST_OF_TWO_UNITS: Final = (  # «1 кг» in «1 кг 200 г»
    r"\d+ (?:@mass_unit.kilogram|@mass_unit.kilo|@mass_unit.gram(?= \d+ @mass_unit.milligram))"
)
_MASS: Final = (  # «1 200 г»
    rf"(?:{_FIRST_OF_TWO_UNITS} |\d{{1,3}} (?=\d{{3}}\b))?\d[\d.,]* "
    "(?:@mass_unit.kilogram|@mass_unit.milligram|@mass_unit.gram)"
)
_PATTERNS: Final = {
    "net": kinds.NET,
    "gross": kinds.GROSS,
    "gross or net": f"{kinds.GROSS}|{kinds.NET}",
    "suspected": kinds.SUSPECTED,
    "own smell": kinds.OWN_SMELL,
    "likeness": "@likeness",
    # «ок рангли» is white, and not «около»
    "plain colour": "(?:@keyboard_colour.white|@keyboard_colour.other)"
    "(?: @keyboard_colour.colour|(?= @keyboard_colour.before| @container))",
    "white": "@keyboard_colour.white",
    "wet": "@moisture.wet",
    "dry": "@moisture.dry",
    "total": "@total",
    "quantity": "@quantity",
    "mass of a container": "@weight.subject:ru (?:@one.any |1 )?(?:@container|@container_mass)(?! @with.before:ru )"
    "|@weight_of (?:@one.any|1) (?:@container|@portion)"  # «вес пакета», «массой одного куска»
    r"|@container(?<!da)(?<!dagi) @weight.subject:uz(?= \d| :)",  # "paket og‘irligi 2 g"
    "weighed with its content": f"@container(?: @mass_label)* {_MASS} @with.before",  # «пакет весом 7 г с героином»
    "capacity": f"@capacity.before {_MASS} @container"  # "in a 50 kg sack"
    f"|^{_MASS} (?:@material )?@container(?:(?<=da)|(?<=dagi))"  # "50 kg qopda nasha"
    f"|@container @capacity.between {_MASS}",  # «мешок на 50 кг»
    "part": "@part_of_total",
    "mass label": "@mass_label",
    "container": "@container",
    "tablet": "@form.tablet",
    "approximate": f"{kinds.ABOUT}|cha|[+]",  # also "5 grammcha" and «5 г +»
    "material": r"(?:(?:@colour|@material) )+(?=@container(?!\S))",  # «белом бумажном» before «свёртке»
    "packages": r"(?:\d{1,4}|@count)(?: @pieces.counter)? (?:@container|@portion)",  # «3 пакета», "uch ta paket"
    "former content": "@former_content.from @former_content.thing",  # «от сигарет»
    "container or portion": "@container|@portion",
    "divided": "@divided",
    "one container": "(?:1|@one.subject) @container",  # «один пакет»
    "pieces": "@pieces.unit",
    "in wrapping": "@in_wrapping",
    # «по 5 г», "5 grammdan", "3 x 5 g", "bags of 5 g"
    "each": r"@each|dan(?! @more)|(?:[x×*@]|@container:en(?<=s) @of_each)(?= \d)",
    "number word": r"(?!an?(?!\S))@count",  # «два», but not the English article
    # «полтора кг», but not "o‘n bir yarim kg". Looking back needs a word of one length
    "one and a half": "(?<!on )@half.one_and_a_half(?= @half.unit)",
    "half": "@half.alone(?= @half.whole_unit$)",  # "yarim kilo"
    "confirmed": "@confirmed",
    "exact": "@exact",
    "net label": f"@net.label|{kinds.NET}",
    # «брутто: 7 г» and «7 г (брутто)»
    "gross, then its mass": f"(?:{kinds.GROSS})(?: @mass_label| :)*(?: (?:{kinds.ABOUT}))? {_MASS}",
    "mass, then gross": rf"(?:(?:{kinds.ABOUT}) )?{_MASS} (?:{kinds.GROSS}|\( (?:{kinds.GROSS}) \)(?! [\d:]))",
    # «сверток 1 250 г» may be the first packet, and «120 150 г» two masses
    "two numbers": r"(?:@container|@portion|@numbered_thing)(?: :)? \d{1,3} \d{3}\S*|\d{3} \d{3} (?:gr?|gramm[a-z]*)",
    "total mass": "@total(?: @mass_label| :)*"  # «общим весом» before the last mass
    f"(?=(?: (?:{kinds.ABOUT}))? {_MASS}(?: (?:{kinds.GROSS}|{kinds.NET}))?$)",
    "adjective ending": "lik",  # "980 grammlik"
}
_NEEDS_ONE_OF: Final = {"total mass": ("total",), "gross or net": ("gross", "net")}  # or they are not even compiled
_ADJECTIVE_ENDINGS: Final = tuple(fold("ый ая ым ой").split())
_IN_SEVERAL_ENDINGS: Final = tuple(fold("ах larda").split())
_DOSE_UNITS: Final = frozenset(("mg", "ml", "tablet", PIECES))
_LABEL_DISTANCE: Final = 3  # in tokens, from an amount's number to a label after it
LINE_CHARS_MAX: Final = 300


class QualifiedText(NamedTuple):
    """A text without the phrases that qualify its value, and the qualifiers that they stand for."""

    text: str
    qualifiers: tuple[str, ...] = ()
    declared: tuple[str, ...] = ()  # the phrases that it has lost, whose numbers are plainly not the amount


class _Phrase(NamedTuple):
    """Where a phrase is in a text, and the folded tokens before and after it."""

    start: int
    end: int
    before: Sequence[str]
    after: Sequence[str]
    words: str  # its own, folded

    @property
    def last_word(self) -> str:
        return self.words.rpartition(" ")[2]


@lru_cache(1 << 12)
def split_name_qualifiers(name: str) -> QualifiedText:
    """Read the qualifiers beside a drug's name, as in «вещество, похожее на героин»."""
    return _split_qualifiers(name, ("suspected", "gross"))


@lru_cache(1 << 12)
def split_amount_qualifiers(text: str) -> QualifiedText:
    """Read the qualifiers in a text that has an amount. A number of packages goes too: see `check_amount_numbers`.

    >>> split_amount_qualifiers("3 пакета с опием, всего около 2 кг брутто")
    QualifiedText(text='с опием, всего 2 кг', qualifiers=('approximate', 'gross'), declared=('3 пакета',))
    """
    if len(text) > LINE_CHARS_MAX:
        return QualifiedText(text)
    text = _SHORT_QUANTITY.sub("количестве", text)
    text, gross_masses = _split_gross_from_net(detach_suffixes(with_digits(text)))
    qualified = _split_phrases(text, gross_masses)
    return QualifiedText(text, (), gross_masses) if _has_joined_amounts(text, qualified.text) else qualified


def split_total_mass(text: str) -> tuple[str, str]:
    """Split a number of tablets or plants from their mass. Any other text is returned whole, with "".

    >>> split_total_mass("трамадол 20 таблеток общим весом 8 г")
    ('трамадол 20 таблеток', '8 г')
    """
    for label in find_phrases("total mass", text) if len(text) <= LINE_CHARS_MAX else ():
        count_text = text[: label.start].rstrip(" ,")
        if _counts_containers(count_text):  # "3 ta qutida jami 45 g"
            continue
        if _list_units(label.before) in ({"tablet"}, {"plant"}, {PIECES}) and len(NUMBER.findall(count_text)) == 1:
            return count_text, text[label.end :].strip(" -–—")
    return text, ""


def _counts_containers(text: str) -> bool:
    """Return whether a number in a text stands before a word for packages, as in "3 ta oq paketda"."""
    return bool(find_phrases("packages", cut_phrases(text, find_phrases("material", text))))


def _has_joined_amounts(text: str, rest: str) -> bool:
    """Return whether two amounts would be read as one, as in «1 кг, без упаковки 950 г» without its words."""
    if not {*NUMBER.findall(rest)} <= {*NUMBER.findall(text)}:
        return True
    return merge_two_units(rest)[1] and not merge_two_units(text)[1]


def _split_phrases(text: str, gross_masses: tuple[str, ...]) -> QualifiedText:
    text, qualifiers, _declared = _split_qualifiers(text, ("suspected", "approximate", "gross"))
    text = cut_phrases(text, find_phrases("material", text))
    text = cut_phrases(text, find_phrases("former content", text))
    packages = find_phrases("packages", text)
    if not packages:
        return QualifiedText(cut_phrases(text, find_phrases("adjective ending", text)), qualifiers, gross_masses)
    units = _list_units([*packages[0].before, *packages[0].after])
    if len(packages) > 1 or find_phrases("each", text) or not units:
        return QualifiedText(text, qualifiers, gross_masses)
    counts = [text[packages[0].start : packages[0].end]] if _is_plain_count(packages[0], text, units) else []
    return QualifiedText(cut_phrases(text, packages), qualifiers, (*gross_masses, *counts))


def list_outer_qualifiers(first: str, last: str) -> set[str]:
    """Return the qualifiers that stand before all else in a line's first item, or after all else in its last."""

    def has_value(words: Sequence[str]) -> bool:
        return any(word[0].isdigit() for word in words) or bool(concepts(words))

    def is_outer(kind: str) -> bool:
        closing = (phrase for phrase in find_phrases(kind, last) if phrase.last_word != "?")
        is_opening = any(not has_value(phrase.before) for phrase in find_phrases(kind, first))
        return is_opening or any(not has_value(phrase.after) for phrase in closing)

    if max(len(first), len(last)) > LINE_CHARS_MAX:
        return set()
    has_heading = any(phrase.after[:1] == [":"] for phrase in find_phrases("approximate", first))  # «примерно: …»
    has_footnote = any(not {",", "("}.isdisjoint(phrase.before[-2:]) for phrase in find_phrases("approximate", last))
    return {*filter(is_outer, ["suspected", "gross", *["approximate"] * (has_heading or has_footnote)])}


def may_name_total(text: str) -> bool:
    """Return whether a text says that its amount is a total or a part of one, or is gross or net."""
    return any(find_phrases(kind, text) for kind in ("total", "part", "gross", "net label", "in wrapping"))


def find_total_word(text: str) -> str:
    """Return the word by which a text calls its amount a total, or ""."""
    return next((text[phrase.start : phrase.end] for phrase in find_phrases("total", text[:LINE_CHARS_MAX])), "")


def may_be_weighed_twice(lines: Sequence[str]) -> bool:
    """Return whether lots of one drug may be the same one, before and after it was dried."""
    return len({(bool(find_phrases("wet", line)), bool(find_phrases("dry", line))) for line in lines}) > 1


def is_per_package(text: str) -> bool:
    """Return whether a text may give the amount in each package, as «по 5 г» does."""
    return bool(find_phrases("each", text))


def _write_in_digits(text: str) -> str:
    """Return a text with digits for its numbers, provided that each stands before a unit and each unit after one."""
    tokens, words = _split_tokens(text)
    runs = [[*run] for is_number, run in groupby(range(len(words)), lambda at: is_number_word(words[at])) if is_number]
    units = {at for at, word in enumerate(words) if not is_number_word(word) and read_unit((word,)).value.code in GRAMS}
    if not units or units != {run[-1] + 1 for run in runs}:
        return ""
    for run in reversed(runs):
        if (number := read_number_words([words[at] for at in run])) is None:
            return ""
        text = f"{text[: tokens[run[0]].start()]}{number}{text[tokens[run[-1]].end() :]}"
    return text


def with_digits(text: str) -> str:
    """Write the number in «два килограмма» in digits, unless the text has another; also the half in "2 yarim kg"."""
    if any(map(str.isdigit, text)):
        return _AND_A_HALF.sub(r"\1.5", text)
    if spelt_out := _write_in_digits(text):
        return spelt_out
    if halves := find_phrases("one and a half", text):
        return f"{text[: halves[0].start]}1.5{text[halves[0].end :]}"
    numbers = find_phrases("number word", text)
    if (halves := find_phrases("half", text)) and not numbers and not _list_units(halves[0].before):
        return f"{text[: halves[0].start]}0.5{text[halves[0].end :]}"
    if not numbers and not _list_units(_HALF_KILO.sub("", text).split()):
        return _HALF_KILO.sub("0.5 kg", text, 1)
    if len(numbers) != 1:
        return text
    from_number = f"{kinds.count_of(numbers[0].last_word)}{text[numbers[0].end :]}"
    if not read_unit(tuple(numbers[0].after)).value.code and not _AND_A_HALF.match(from_number):
        return text
    return text[: numbers[0].start] + _AND_A_HALF.sub(r"\1.5", from_number)


def list_opposed_qualifiers(text: str) -> set[str]:
    """Return the qualifiers of which a text says the opposite."""
    opposites = {"gross": "net label", "suspected": "confirmed", "approximate": "exact"}
    if len(text) > LINE_CHARS_MAX or not any(map(str.isalpha, text)):
        return set()
    return {qualifier for qualifier, kind in opposites.items() if find_phrases(kind, text)}


def _split_gross_from_net(text: str) -> tuple[str, tuple[str, ...]]:
    """Return a text that gives both masses, as «нетто 5 г, брутто 7 г» does, with only the net one; and the other."""
    net_labels, gross_labels = find_phrases("net label", text), find_phrases("gross", text)
    if not net_labels or len(gross_labels) != 1:
        return text, ()
    first_label = min(net_labels[0], gross_labels[0])
    after_mass, before_mass = find_phrases("mass, then gross", text), find_phrases("gross, then its mass", text)
    masses = (after_mass or before_mass) if _follows_amount(first_label) else (before_mass or after_mass)
    if any(_list_units(mass.before) & GRAMS.keys() and _list_units(mass.after) & GRAMS.keys() for mass in masses):
        return text, ()  # what stands on its two sides would be read as one mass
    rest = cut_phrases(text, masses)
    if not any(map(str.isdigit, rest)) or not find_phrases("net label", rest):
        return text, ()
    return rest, tuple(text[mass.start : mass.end] for mass in masses)


def detach_suffixes(text: str) -> str:
    return _UZBEK_SUFFIX.sub(_detach_suffix, text)


def _detach_suffix(match: re.Match[str]) -> str:
    """Make a word of the ending in "5 grammgacha" or "2 kgga yaqin", which changes what the amount means."""
    stem = match[1].strip()
    is_own_word = is_listed(fold(stem + match[2]), "small_container")
    is_unit = bool(read_unit((stem,)).value.code) or multiplier_of(stem) > 1
    return f"{match[1]} {match[2]}" if is_unit and not is_own_word else match[0]


def _split_qualifiers(text: str, wanted: Sequence[str]) -> QualifiedText:
    if len(text) > LINE_CHARS_MAX:
        return QualifiedText(text)
    text, qualifiers = cut_phrases(text, find_phrases("net", text)), []
    text = cut_phrases(text, find_phrases("plain colour", text))
    text = cut_phrases(text, [word for word in find_phrases("white", text) if _is_white_drug(word, text)])
    text = cut_phrases(text, [*filter(_is_own_smell, find_phrases("own smell", text))])
    if likenesses := [*filter(_compares_with_drug, find_phrases("likeness", text))]:
        text, qualifiers = cut_phrases(text, likenesses), ["suspected"]
    for qualifier in wanted:
        if phrases := [phrase for phrase in find_phrases(qualifier, text) if _qualifies(phrase)]:
            text = cut_phrases(text, phrases)
            qualifiers += [meaning for phrase in phrases for meaning in _list_meanings(qualifier, phrase)]
    return QualifiedText(text, tuple(dict.fromkeys(qualifiers)))


def _qualifies(phrase: _Phrase) -> bool:
    """Return False for the words in «5 г около дома» and «сумка с брикетами гашиша», which say where it was."""
    previous, following = "".join(phrase.before[-1:]), "".join(phrase.after[:1])
    if is_listed(phrase.last_word, "about_or_near") and following.isalpha() and _list_units(phrase.before):
        return False
    is_inner_container = all(is_listed(word, "container") for word in (previous, phrase.last_word))
    return not (is_inner_container and concepts([following])) and not _doubts_amount(phrase)


def _is_white_drug(word: _Phrase, text: str) -> bool:
    """Return whether «ок» stands before a drug's name, and has no point that makes it an abbreviation."""
    return bool(concepts(word.after[:1])) and not text.startswith(".", word.end)


def _is_own_smell(smell: _Phrase) -> bool:
    """Return False if the drug only describes the smell: «с запахом (марихуана)», "nashaga o‘ziga xos hidli"."""
    if "".join(smell.before[-1:]).endswith(("ga", "ning")):
        return False
    before_drug = [*takewhile(lambda word: not concepts([word]), smell.after)]
    return bool(concepts(smell.before)) or {"(", ":"}.isdisjoint(before_drug)


def _compares_with_drug(likeness: _Phrase) -> bool:
    """Return whether a substance only has a drug's looks: «цвета гашиша», "geroin rangli"."""
    previous = likeness.before[-1:]
    meaning = meaning_of(likeness.words, "likeness")
    if meaning == "shape":  # unlike «наркотическое средство в виде гашиша»
        is_called_drug = concepts(likeness.before) or any(is_listed(word, "called_a_drug") for word in likeness.before)
        return bool(concepts(likeness.after[:1])) and not is_called_drug
    if meaning == "colour":
        return bool(concepts(likeness.after[:1])) and not is_listed("".join(previous), "colour")
    return bool(concepts(previous) or substance_of("".join(previous)))


def _list_meanings(qualifier: str, phrase: _Phrase) -> list[str]:
    """A word such as «ориентировочно» qualifies what it stands beside. Where that is unclear, it qualifies both."""
    if not is_listed(phrase.last_word, "of_drug_or_amount"):
        return [qualifier]
    labels = [*takewhile(_is_mass_label, phrase.after)]
    is_before_amount = "".join(phrase.after[len(labels) :])[:1].isdigit()
    if qualifier == "approximate":
        is_after_amount = _follows_amount(phrase._replace(before=[word for word in phrase.before if word not in "(,"]))
        is_of_amount = is_before_amount or (is_after_amount and not concepts(phrase.after))
        return [qualifier] if is_of_amount else ["suspected", qualifier]
    previous = "".join(phrase.before[-1:])
    is_adjective = phrase.last_word.endswith(_ADJECTIVE_ENDINGS)  # «предполагаемый вес»
    if is_before_amount and (_is_mass_label(previous) or (labels and is_adjective)):
        return ["approximate"]
    is_apart_from_drug = previous in ("", ",") and not concepts(phrase.after)
    return [qualifier, "approximate"] if is_before_amount and is_apart_from_drug else [qualifier]


def _is_mass_label(word: str) -> bool:
    return is_listed(word, "mass_label")


def _doubts_amount(phrase: _Phrase) -> bool:
    """Return whether a phrase is the question mark in "5 g?", of which nobody knows what it doubts."""
    *_earlier, number, last = "_", "_", *(word for word in phrase.before if word != "(")
    is_after_number = last[0].isdigit() or bool(_unit_of_amount([number, last]))
    return phrase.last_word == "?" and is_after_number


def _is_plain_count(packages: _Phrase, text: str, units: Collection[str]) -> bool:
    """Return whether the words say that the amount beside a number of packages is that in them all."""
    neighbours = [*packages.before[-1:], *packages.after[:1]]
    if "+" in text or any(is_listed(word, "and") for word in neighbours):  # «5 г + 1 пакет»
        return False
    # In «всего 10 мл 50 флаконов» and «4 упаковки 300 мг всего», the word may sum up the packages.
    is_total_between = any(_list_units(label.after) for label in find_phrases("total", text[packages.end :]))
    may_be_dose = not _DOSE_UNITS.isdisjoint(units) or re.search(r"\b0[.,]", text) is not None
    if labels_amount("total", text) and (is_total_between or not may_be_dose):
        return True
    count = text[packages.start : packages.end].split()[0]
    is_one = count == "1" or kinds.count_of(fold(count)) == 1
    is_one = is_one and not any(
        other.last_word.endswith(_IN_SEVERAL_ENDINGS) for other in find_phrases("container", text)
    )
    is_inside = is_listed("".join(packages.before[-1:]), "in.short") or packages.last_word.endswith(("da", "dagi"))
    is_one = is_one and (is_inside or not {"tablet", PIECES}.intersection(units))  # «1 пачка, 3 таблетки» may be both
    other_containers = find_phrases("container", cut_phrases(text, [packages]))  # «в 3 пачках, в пачке 20 таблеток»
    is_inside = is_inside and not other_containers
    is_inside = is_inside and not is_listed(packages.last_word, "dose_container")
    return is_one or (is_inside and not {"mg", "ml"}.intersection(units))  # those are the sizes of doses and vials


def labels_amount(kind: str, text: str) -> bool:
    """Return whether a word of this kind belongs to the amount. In «всего 4 упаковки» it belongs to the packages."""
    for label in find_phrases(kind, text):
        following = [index for index, word in enumerate(label.after) if word[0].isdigit() or kinds.count_of(word)]
        lead = [label.last_word, *label.after[: following[0]]] if following else []
        if concepts(lead) and not any(is_listed(word, "weight.any") for word in lead):  # «всего Лирика 300 мг»
            continue
        if following and _unit_of_amount(label.after[following[0] :]) and not _counts_packages(text, label):
            return True
        if not following and _list_units(label.before[max(0, len(label.before) - _LABEL_DISTANCE) :]):  # "5 g in total"
            return True
    return False


def _counts_packages(text: str, label: _Phrase) -> bool:
    later = [packages for packages in find_phrases("packages", text) if packages.start >= label.end]
    return any(not any(map(str.isdigit, text[label.end : packages.start])) for packages in later)


def _list_units(tokens: Sequence[str]) -> set[str]:
    """Return the units of the amounts among some tokens, apart from packages."""
    return {_unit_of_amount(tokens[index : index + 3]) for index in range(len(tokens))} - {""}


def _follows_amount(phrase: _Phrase) -> bool:
    """Return whether a number and its unit stand directly before a phrase."""
    *_earlier, number, unit = "_", "_", *phrase.before
    return bool(_unit_of_amount([number, unit]))


def _unit_of_amount(tokens: Sequence[str]) -> str:
    """Return the unit of the amount with which tokens begin; "" if there is none, or if it counts packages."""
    code = read_unit(tuple(tokens[1:3])).value.code if tokens and tokens[0][0].isdigit() else ""
    return "" if code == "package" else code


@cache
def _compile(kind: str) -> re.Pattern[str]:
    return re.compile(expand(rf"(?<!\S)(?:{_PATTERNS[kind]})(?:(?<= )|(?!\S))"))


@lru_cache(1 << 4)
def _split_tokens(text: str) -> tuple[list[re.Match[str]], list[str]]:
    tokens = [*_TOKEN.finditer(text)]
    return tokens, [fold_beside_amount(token[0]).replace(" ", "") or "_" for token in tokens]


def find_phrases(kind: str, text: str) -> list[_Phrase]:
    """Return the phrases of one kind in a text."""
    if kind in _NEEDS_ONE_OF and not any(find_phrases(part, text) for part in _NEEDS_ONE_OF[kind]):
        return []
    tokens, words = _split_tokens(text)
    joined, phrases = " ".join(words), []
    for match in _compile(kind).finditer(joined):
        first = joined.count(" ", 0, match.start())
        last = first + match[0].strip().count(" ")
        phrases.append(
            _Phrase(tokens[first].start(), tokens[last].end(), words[:first], words[last + 1 :], match[0].strip())
        )
    return phrases


def cut_phrases(text: str, phrases: Sequence[_Phrase]) -> str:
    """Return a text without these phrases, and without the point that ends an abbreviation among them."""
    if not phrases:
        return text
    for phrase in reversed(phrases):
        is_abbreviation = is_listed(phrase.last_word, "abbreviation")  # «ок.25 г» is not 0.25 g
        rest = re.sub(r"^\." if is_abbreviation else r"^\.(?!\d)", "", text[phrase.end :])
        rest = re.sub(r"^,(?=\d)", ", ", rest)
        text = f"{text[: phrase.start]} {rest}"
    text = _COMMA_AT_BRACKET.sub("", _EMPTY_BRACKETS.sub(" ", text))
    return " ".join(text.split()).strip(" ,;")
