"""Finds the code for a drug's name. A drug that is not on the list gets a code of its own, never another drug's."""

import re
from collections.abc import Iterable, Sequence
from difflib import SequenceMatcher, get_close_matches
from functools import cache, lru_cache
from hashlib import sha256
from typing import Final, NamedTuple

from keys.errors import UsageError
from keys.patterns import LazyPattern
from keys.translatable import translatable
from ledger.records.lookalikes import LOOKALIKES
from ledger.search.language.findings import CATHINONES, read_finding
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import concepts, substance_codes, substance_name, substance_names, substance_of
from ledger.search.language.unused_words import SIGNS, WordReading, WordVerdict, denies, judge, meaningful_words
from ledger.search.language.word_lists import WordPattern, expand, has_listed, is_listed, meaning_of
from node.app.core.interaction import Choose, Unranked
from node.app.forms.drug_forms import NEVER_IN_TABLETS, form_of
from node.text.i18n import _, language, translate
from protocol import list_limits
from protocol.country import LANGUAGES

_SIMILARITY_MIN: Final = 0.8  # from this similarity on, a word may be a misspelt name
_OFFERED_SIMILARITY_MIN: Final = 0.6  # a form offers these names too
_NAME_CHARS_MAX: Final = 200
_SLIP_CHARS_MIN: Final = 5  # shorter names that differ in one letter are different drugs, such as MDA and MDMA
_CODE_CHARS_MAX: Final = 40  # the schema's limit
_CODE: Final = LazyPattern(r"[a-z][a-z0-9_]{1,39}")  # as a record has it: "poppy_straw"
_GREEK: Final = str.maketrans({"α": "alpha", "β": "beta", "γ": "gamma", "δ": "delta"})
_BRACKETED: Final = LazyPattern(r"([^()]+)\(([^()]+)\)")  # «гашиш (смола)»
_WORD: Final = LazyPattern(  # a sign, a word, or the one form that has two: «не указано»
    rf"[{SIGNS}]|(?i:не указано|non[- ]specified)|[^\W_](?:[^\W_]|['‘’ʻʼ`])*"
)
STRENGTHS: Final = frozenset(("50", "75", "100", "120", "150", "200", "225", "250", "300"))  # of tablets, in mg
_CONJUNCTION: Final = LazyPattern(r"[,;+&/\n]| (?:and|va|и|ва) ")  # as written: «героин и опий»
_UZBEK_CASE: Final = LazyPattern("(?<=.{4})(?:ga|га|ning|нинг)$")  # "nashaga"; the gazetteer leaves it on slang
_NEGATIVE_SIGN: Final = LazyPattern(r'[(\[«"] ?[-–—−] ?[)\]»"]|[≠✗✘❌]')  # a test's result: «героин (-)»
_BUSHES: Final = WordPattern(r"^%bushes.itself(?= %bushes.of\b)", re.IGNORECASE)  # «кусты конопли»
_NUMBERED_ABBREVIATION: Final = LazyPattern(r"\b\d-?[^\W\d]{1,4}(?:-[^\W\d]{1,4})?\b")  # «4-ММС»
_WITH_OR_IN: Final = ("li", "ли", "da", "да", "dagi", "даги", "ами")  # as written, since «смолы» folds to -li
_NAME_WORDS_MAX: Final = 4
# The patterns below are for folded words. Their endings are grammar, and fit any drug's name.
_ENDING: Final = LazyPattern(  # «опия», «опием», «героином», "geroinni"
    r"(?<=.{3})(?:ya|yem|om|oy|(?<![aeiou])ni|ning|dan|ga|[aiyus])$"
)
_CHEMICAL: Final = WordPattern(r"\d+[a-z]{0,2}|[a-z]|@chemical.prefix|[a-z]*@chemical.radical")  # «4», «метил»
_LIKE_A_CHEMICAL: Final = WordPattern(  # by its ending, as «толуол»; as a code; or as an abbreviation such as JWH
    r"[a-z]{4}(?:in|[iyoa]l|on|am|id|at|[zf]en)[ae]?\b|@chemical.acid|_|\b[a-z]?[b-df-hj-np-tv-xz]{2,}\b"
)
_DERIVED: Final = WordPattern(  # «опийсодержащий», «гашишная», "geroinli"
    r"(.{3,}?)(?:o?@containing|(?:n|ov|yn)(?:aya|iy|oye|iye|oy)|li|simon)"
)
_BESIDE: Final = WordPattern(  # «с семенами» and «в пакете», but not «в виде масла»
    r"\b(?:@beside_drug.link(?! @beside_drug.as)|@container)\b"
)
_PRODUCTS: Final = {  # the listed drug that a word of the group "product" makes of another
    ("cannabis", "resin"): "hashish", ("cannabis", "oil"): "cannabis_oil", ("hashish", "oil"): "cannabis_oil",
    ("cannabis", "seeds"): "cannabis_seeds", ("cannabis", "synthetic"): "synthetic_cannabinoid",
    ("poppy", "straw"): "poppy_straw", ("poppy", "seeds"): "poppy_seeds", ("cocaine", "base"): "cocaine_base",
    ("opium", "extracted"): "poppy_straw_extract",
    ("opium", "acetylated"): "acetylated_opium", ("cathinone", "synthetic"): "synthetic_cathinone",
}  # fmt: skip
_FROM_PLANTS: Final = (NEVER_IN_TABLETS - {"lsd"}) | {"thc", "psilocybin", "kratom", "morphine", "codeine"}
_LIKE_OR_NOT: Final = WordPattern(  # «героиноподобное», "nashamas", «героин или опий»
    r"\b@like_a_drug.drug[a-z]{0,2}@like_a_drug.ending\b| @like_a_drug.either "
)
_HOW_TO_QUALIFY: Final = translatable("if it is in doubt, type its name with a question mark")
_SLANG_FOR_SEVERAL: Final = {  # by the meanings of the group "slang"
    "salt": ("synthetic_cathinone", *CATHINONES),
    "grass": ("cannabis", "hashish"),
    "speed": ("synthetic_cathinone", *CATHINONES, "amphetamine"),
    "synthetics": ("synthetic_cathinone", "synthetic_cannabinoid", "nps"),
}


class NamedDrug(NamedTuple):
    """What a name says: a listed drug, if it names exactly one, and forms.

    `is_remark` says that the unused words stand apart from the drug's name, on the other side of a bracket.
    """

    code: str | None
    forms: tuple[str, ...] = ()
    is_remark: bool = False


@lru_cache(1 << 12)
def read_drug(name: str) -> WordReading[NamedDrug]:
    """Read a drug's name with the words for its form. A listed name is read whole, even if a form is part of it.

    >>> read_drug("смола каннабиса").value.code, read_drug("героин, порошок (афганский)").unused
    ('hashish', ('афганский',))
    """
    words = _WORD.findall(name) if len(name) <= _NAME_CHARS_MAX else [name]
    if len(name) > _NAME_CHARS_MAX or ("_" in name and _CODE.fullmatch(name)):  # a code names no part of itself
        code = substance_of(name)
        return WordReading(NamedDrug(code), () if code else (name,))
    if len(words) == 1 and (code := substance_of(name)):  # the usual cell needs none of the tables below
        return WordReading(NamedDrug(code))
    reading = _read_words(_WORD.findall(_in_listed_words(name)))
    if _may_be_herb(name) and ("plant" in reading.value.forms or has_listed(fold(name), "herb.sign")):
        return WordReading(NamedDrug(None, reading.value.forms), tuple(word for word in words if not form_of(word)))
    bracketed = _BRACKETED.fullmatch(name)
    if bracketed is None or (reading.value.code and judge(reading.unused, "drug") == "ignore"):
        return reading
    return _read_with_remark(bracketed, words, reading.value.forms)


def _may_be_herb(name: str) -> bool:
    """«анаша» is listed as hashish, but many call the herb so."""
    return re.search(expand("@herb.name"), fold(name)) is not None


def _in_listed_words(name: str) -> str:
    """Reword «кусты конопли», and an abbreviation such as 4-MMC that was typed on a Cyrillic keyboard."""

    def in_latin(abbreviation: re.Match[str]) -> str:
        latin = abbreviation[0].translate(LOOKALIKES)
        return latin if substance_of(latin) else abbreviation[0]

    return _NUMBERED_ABBREVIATION.sub(in_latin, _BUSHES.sub("растения", name))


def _read_with_remark(bracketed: re.Match[str], words: Sequence[str], forms: tuple[str, ...]) -> WordReading[NamedDrug]:
    """Read a name with a bracket, of which one side may be a listed drug and the other a remark."""
    outer, inner = (_read_words(_WORD.findall(part)) for part in bracketed.groups())
    codes = {outer.value.code, inner.value.code} - {None, "other"}
    main, remark = (outer, inner) if outer.value.code in codes else (inner, outer)
    is_longer_name = main is inner and fold(bracketed[1].strip()).endswith(fold(bracketed[2].strip()))
    is_longer_name = is_longer_name or _may_name_another(remark.unused, bracketed[1] if main is outer else bracketed[2])
    if len(codes) != 1 or is_longer_name or judge(main.unused, "drug") != "ignore":
        return WordReading(NamedDrug(None, forms), tuple(word for word in words if not form_of(word)))
    return WordReading(NamedDrug(codes.pop(), forms, is_remark=True), remark.unused)


def _may_name_another(remark: Sequence[str], name: str) -> bool:
    """Return whether a bracket may make another drug of a name, as «(производное)» does, or «(мет)» of amphetamine."""
    return any(_product_of(word) not in ("", "base") or substance_of(word + name.strip()) for word in remark)


@lru_cache(1 << 10)
def _product_of(word: str) -> str:
    return meaning_of(fold(word), "product")


def _read_words(words: Sequence[str]) -> WordReading[NamedDrug]:
    """Read a name that has no remark. A form outside the listed name wins over one within it."""
    codes, others = _drugs_within(words)
    if not codes and any(map(_product_of, words)):  # "nasha smolasi"
        codes, others = [*filter(None, map(substance_of, words))], [word for word in words if not substance_of(word)]
    unused = [word for word in others if not form_of(word)]
    product_words = [word for word in others if len(codes) == 1 and (codes[0], _product_of(word)) in _PRODUCTS]
    if product_words and _names_product(product_words[0], words, others):
        codes = [_PRODUCTS[codes[0], _product_of(product_words[0])]]
        unused = [word for word in unused if word != product_words[0]]
    elif not product_words and (whole_name := _find_whole_name(words, others)):
        codes, others = [whole_name[0]], whole_name[1]
        unused = [word for word in others if not form_of(word)]
    forms = [*filter(None, map(form_of, others))] or [*filter(None, map(form_of, words))]
    has_leaves = any(is_listed(fold(word), "leaves") for word in others)  # «листья, семена конопли»
    if len(codes) != 1 or (has_leaves and codes[0].endswith("_seeds")):
        codes, unused = [], [word for word in words if not form_of(word)]
    else:
        unused = _without_restating_words(unused, codes[0])
    return WordReading(NamedDrug(codes[0] if codes else None, tuple(dict.fromkeys(forms))), tuple(unused))


def _names_product(product_word: str, words: Sequence[str], others: Sequence[str]) -> bool:
    """Return False if a word may name something beside the drug: «с семенами», «в синтетическом мешке», "moyda".

    `others` are the words that are no part of the drug's name.
    """
    index, folded = words.index(product_word), [*map(fold, words)]
    nearest = min(
        (at for at, word in enumerate(words) if word not in others), key=lambda at: abs(at - index), default=0
    )
    between = " ".join(folded[min(index, nearest) + 1 : max(index, nearest)])
    following = "".join(folded[index + 1 : index + 2])
    previous = "".join(folded[:index][-1:])
    if _BESIDE.search(between) or is_listed(previous, "in.short") or is_listed(following, "with.after"):
        return False
    if product_word.lower().endswith(_WITH_OR_IN):
        return False
    is_adjective = product_word.endswith(("ом", "ой", "ого", "ых", "их", "ik", "ик", "ic"))
    return not (index > nearest and is_adjective and is_listed(following, "container", "material", "colour"))


def _without_restating_words(unused: list[str], code: str) -> list[str]:
    """Return the unused words of a name, apart from those that make no other drug of this one."""
    if unused and unused[-1] in STRENGTHS and code not in NEVER_IN_TABLETS:  # «Трамадол-225»
        unused = unused[:-1]
    if code not in _FROM_PLANTS:  # «синтетический наркотик мефедрон»
        unused = [word for word in unused if _product_of(word) != "synthetic"]
    return unused


def _find_whole_name(words: Sequence[str], others: Sequence[str]) -> tuple[str, list[str]] | None:
    """Return the drug that the words name in any order, spelling or slang, and its forms and empty words, or None.

    `others` are the words that are no part of a listed name. Only those may be left out.
    """
    if any(word in SIGNS for word in words):
        return None
    forms = [word for word in others if form_of(word)]
    empty_words = [word for word in others if judge([word], "drug") == "ignore"]
    for left_out in ([], forms, [*forms, *empty_words]):
        own_words = [word for word in words if word not in left_out]
        code = substance_of(" ".join(own_words)) or substance_of(_UZBEK_CASE.sub("", " ".join(own_words)))
        if not code and len(others) < len(words):
            code = _codes_by_sorted_words().get(_sort_stems(map(fold, own_words)))
        if code:
            return code, left_out
    return None


def judge_drug(reading: WordReading[NamedDrug]) -> WordVerdict:
    """Return what follows from the words that `read_drug` did not use. A name without a listed drug is asked about."""
    if reading.value.code is None:
        return "ask"
    return judge(reading.unused, "remark" if reading.value.is_remark else "drug")


def known_substance(name: str) -> str | None:
    """Return the code of a listed drug, or None. The name may have a form, a remark, or words such as "dried".

    >>> [known_substance(name) for name in ("Cannabis herb (marijuana)", "гашиш (смола)", "heroin (opium)")]
    ['cannabis', 'hashish', None]
    """
    reading = read_drug(name)
    return None if judge_drug(reading) == "ask" else reading.value.code


def _drugs_within(words: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the listed drugs that are among these words, and the other words."""
    stems, codes, other_words, start = [_stem(fold(word)) for word in words], [], [], 0
    while start < len(words):
        for end in range(min(len(words), start + _NAME_WORDS_MAX), start, -1):
            if code := _codes_by_words().get(tuple(stems[start:end])):
                codes.append(code)
                break
        else:
            other_words.append(words[start])
        start = end
    return list(dict.fromkeys(codes)), other_words


def _stem(word: str) -> str:
    """Return a folded word without the ending of its case: «героина», «опия», geroinni."""
    return _ENDING.sub("", word)


def _drugs_meant(name: str) -> list[str]:
    """Return the listed drugs that a name may stand for. A longer chemical name stands for none of them."""
    codes, other_words = _drugs_within(words_of(fold(name)))
    if codes == ["hashish"] and _may_be_herb(name):
        return ["cannabis", "hashish"]
    bare_name = " ".join(word for word in meaningful_words(other_words, "drug") if not form_of(word))
    if not codes and (slang := meaning_of(bare_name, "slang")):
        return [*_SLANG_FOR_SEVERAL[slang]]
    if (
        len(codes) == 1
        and all(map(_CHEMICAL.fullmatch, other_words))
        and any(word[2:].isalpha() for word in other_words)
    ):
        return []
    codes = codes or [concept for concept in concepts(other_words) if concept in substance_codes()]
    codes = codes or [code for word in bare_name.split() for code in _drugs_called(word)]
    stems = [match[1] for match in map(_DERIVED.fullmatch, other_words) if match]
    return list(dict.fromkeys([*codes, *filter(None, (_codes_by_words().get((_stem(stem),)) for stem in stems))]))


def _drugs_called(word: str) -> list[str]:
    """Return the drugs of which one folded word in a longer name is the slang or a misspelling: "nashani topildi"."""
    slang_codes = (substance_of(spelling) for spelling in (word, word.removesuffix("ni"), _stem(word)))
    return [code for code in (*slang_codes, *_one_letter_away(word)) if code and code != "other"]


def may_be_strength(digits: str, code: str | None) -> bool:
    """Return whether a number may be the milligrams in one tablet. Only those of the commonest drugs are known."""
    if code in ("tramadol", "pregabalin", "mdma", *NEVER_IN_TABLETS):
        return digits in STRENGTHS or (code, digits) == ("pregabalin", "25")
    return len(digits) <= 3


def own_code(name: str) -> str | None:
    """Return the Latin code for a drug that is not on the list; None if the name has fewer than two letters.

    >>> own_code("Серная кислота"), own_code("JWH - 018"), own_code("2C-B")
    ('sernaya_kislota', 'jwh_018', 'drug_2c_b')
    """
    if _CODE.fullmatch(name):
        return name
    if sum(map(str.isalpha, name)) < 2:
        return None
    full_code = "_".join(words_of(fold(name).translate(_GREEK)))
    code = re.sub(r"[^a-z0-9]+", "_", full_code).strip("_")
    prefix = "" if code[:1].isalpha() else "drug_"
    if code == full_code and _CODE.fullmatch(prefix + code):
        return prefix + code
    suffix = sha256(full_code.encode("utf-8", "replace")).hexdigest()[:6]  # keeps shortened names apart
    return f"{(prefix + code)[: _CODE_CHARS_MAX - len(suffix) - 1].rstrip('_')}_{suffix}"


def substance_code(text: str, choose: Choose, *, typed: bool) -> str | None:
    """Return the code for a drug's name; None if the text cannot be a name.

    A person who has `typed` it is asked about similar drugs. A file is asked about only if the name contains a listed
    one, or differs from one by a single letter. Raises UsageError if the text names several drugs.
    """
    if not text or len(text) > _NAME_CHARS_MAX:
        return None
    _refuse_negative_sign(text)
    if code := known_substance(text):
        return code
    meant = [] if "_" in text and _CODE.fullmatch(text) else _drugs_meant(text)  # a code that a record has stays
    if not _CODE.fullmatch(text) and not meant and read_finding(text) != "named":  # «не обнаружено»
        raise UsageError("{text}: which substance?", text=repr(text))
    if not meant and (named := read_drug(text).value).is_remark and named.code:
        meant = [named.code]
    _refuse_several(text)
    new_code, slips = own_code(text), [*meant, *_one_letter_away(text)]
    similar_codes = list(dict.fromkeys([*slips, *(_similar(text, _SIMILARITY_MIN) if typed else ())]))
    if new_code is None or not similar_codes:
        return new_code
    return _ask_which(text, similar_codes, new_code, choose, needs_answer=bool(slips))


def substance_in_line(name: str, line: str, choose: Choose) -> str:
    """Return the code of the drug in a typed line, asking unless `name` is that of a listed one and nothing else.

    A remark is asked about too, since it stands beside the amount. Raises UsageError if the line names no drug.
    """
    _refuse_negative_sign(line)
    reading = read_drug(name)
    code, own_name = reading.value.code, " ".join(word for word in name.split() if not form_of(word.strip(",")))
    own_names = [fold(substance_name("other", each)) for each in LANGUAGES]
    is_vague = code == "other" and fold(own_name) not in own_names  # such as "unknown"
    if code is not None and judge_drug(reading) == "ignore" and not is_vague:
        return code
    name = own_name.strip(" ,;:-")
    new_code = own_code(name) if len(name) <= _NAME_CHARS_MAX else None
    if new_code is None:
        raise UsageError("{text}: which substance?", text=repr(line))
    _refuse_several(name)
    likely_codes = [code] if code else [concept for concept in concepts(fold(name)) if concept in substance_codes()]
    likely_codes += [*_drugs_meant(name), *_one_letter_away(name)]
    own_words = meaningful_words(reading.unused, "drug")
    if all(is_listed(fold(word), "no_name") for word in own_words):  # «найден белый порошок» is no name
        likely_codes.append("other")
    codes = list(dict.fromkeys([*likely_codes, *_similar(name, _OFFERED_SIMILARITY_MIN)]))[: list_limits.OFFERED_DRUGS]
    return _ask_which(name, codes, new_code, choose, needs_answer=bool(likely_codes))


def _refuse_negative_sign(text: str) -> None:
    if _NEGATIVE_SIGN.search(text):
        raise UsageError("{text}: which substance? {advice}", text=repr(text), advice=_HOW_TO_QUALIFY)


def _refuse_several(name: str) -> None:
    parts = [part.strip() for part in _CONJUNCTION.split(name)]
    if len({known_substance(part) or _name_one_drug(part) for part in parts} - {None}) > 1:
        raise UsageError("{text} names several drugs; give each its own amount", text=repr(name))


def _name_one_drug(text: str) -> str | None:
    """Return the drug with which a text such as «опий по» begins. A longer chemical name begins otherwise."""
    return known_substance(text.partition(" ")[0])


def may_be_drug_name(name: str) -> bool:
    """Return whether words resemble a listed drug, or are formed like the name of a chemical."""
    return _LIKE_A_CHEMICAL.search(fold(name)) is not None or resembles_a_drug(name) or bool(_drugs_meant(name))


def resembles_a_drug(name: str) -> bool:
    """Return whether a name is that of a listed drug, perhaps misspelt."""
    return len(name) <= _NAME_CHARS_MAX and bool(known_substance(name) or _similar(name, _SIMILARITY_MIN))


def _ask_which(name: str, codes: Sequence[str], new_code: str, choose: Choose, *, needs_answer: bool) -> str:
    """Ask whether a name means one of `codes`, with no default among them.

    If nobody can be asked, the name keeps its own code, unless it `needs_answer`.
    """
    if _LIKE_OR_NOT.search(fold(name)) or (needs_answer and any(map(denies, _WORD.findall(name)))):
        raise UsageError("{text}: which substance? {advice}", text=repr(name), advice=_HOW_TO_QUALIFY)
    question = _("{name} is not a known drug; is it one of these?").format(name=name)
    reading = read_drug(name)
    if reading.value.code and (other_words := meaningful_words(reading.unused, "drug")):
        warning = _("«{words}» will then not count, and the drug is signed as certain ({advice}).")
        question += " " + warning.format(words=" ".join(other_words), advice=translate(_HOW_TO_QUALIFY))
    options = [substance_name(code, language()) for code in codes]
    options.append(_("none: keep the word {word}").format(word=new_code))
    try:
        return [*codes, new_code][choose(question, Unranked(options) if codes else options)]
    except UsageError:
        if needs_answer:
            raise
        return new_code


def _similar(name: str, similarity_min: float) -> list[str]:
    """Return the codes of the drugs with a similar name, the most similar first."""
    spellings = _codes_by_spelling()
    return [
        spellings[word] for word in get_close_matches(fold(name), spellings, list_limits.OFFERED_DRUGS, similarity_min)
    ]


@lru_cache(1 << 10)
def _one_letter_away(name: str) -> tuple[str, ...]:
    """Return the codes of the drugs whose name differs from this one in a single letter, as a slip of the pen does.

    Names are compared as written too, since one Cyrillic letter may become two Latin ones: «героен» is geroyen.
    """
    folded, written = fold(name), name.casefold()
    if len(folded) < _SLIP_CHARS_MIN or not folded.isalpha():
        return ()
    codes = [code for spelling, code in _codes_by_spelling().items() if _is_slip(folded, spelling)]
    if len(written) >= _SLIP_CHARS_MIN:
        codes += [code for spelling, code in _codes_by_cyrillic_name().items() if _is_slip(written, spelling)]
    return tuple(dict.fromkeys(codes))


def _is_slip(word: str, spelling: str) -> bool:
    """Return whether a word is a spelling with at most one letter added, dropped, changed or moved."""
    shares_an_end = spelling[:2] == word[:2] or spelling[-2:] == word[-2:]
    if abs(len(spelling) - len(word)) > 1 or not shares_an_end:
        return False
    equal_letters = sum(block.size for block in SequenceMatcher(None, word, spelling).get_matching_blocks())
    return max(len(spelling), len(word)) - equal_letters <= 1


@cache
def _codes_by_cyrillic_name() -> dict[str, str]:
    return {name.casefold(): code for code in substance_codes() for name in substance_names(code) if not name.isascii()}


@cache
def _codes_by_words() -> dict[tuple[str, ...], str]:
    return {tuple(map(_stem, words_of(spelling))): code for spelling, code in _codes_by_spelling().items()}


@cache
def _codes_by_sorted_words() -> dict[tuple[str, ...], str]:
    return {_sort_stems(words_of(spelling)): code for spelling, code in _codes_by_spelling().items()}


def _sort_stems(words: Iterable[str]) -> tuple[str, ...]:
    """Return what a name has in any order and case. The s of «каннабис» looks like an ending too."""
    return tuple(sorted(_stem(word).rstrip("s").removesuffix("i") for word in words))


@cache
def _codes_by_spelling() -> dict[str, str]:
    """Return the code of a drug for each of its folded names, in every language."""
    return {fold(name): code for code in substance_codes() for name in (code.replace("_", " "), *substance_names(code))}
