"""Finds the code for a drug's name. A drug that is not on the list gets a code of its own, never another drug's."""

import re
from collections.abc import Sequence
from difflib import SequenceMatcher, get_close_matches
from functools import cache
from hashlib import sha256
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import concepts, substance_codes, substance_name, substance_names, substance_of
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _, language
from protocol import list_limits

_SIMILARITY_MIN: Final = 0.8  # from this similarity on, a word may be a misspelt name
_OFFERED_SIMILARITY_MIN: Final = 0.6  # a form offers these names too
_NAME_CHARS_MAX: Final = 200
_SLIP_CHARS_MIN: Final = 5  # shorter names that differ in one letter are different drugs, such as MDA and MDMA
_CODE_CHARS_MAX: Final = 40  # the schema's limit
_CODE: Final = re.compile(r"[a-z][a-z0-9_]{1,39}")
_GREEK: Final = str.maketrans({"α": "alpha", "β": "beta", "γ": "gamma", "δ": "delta"})
_GENITIVES: Final = {"а": "", "ы": "а", "я": "й"}  # «400 г гашиша», «марихуаны», «опия»
_BRACKETED: Final = re.compile(r"([^()]+)\(([^()]+)\)")
_QUALIFIERS: Final = re.compile(r"^(?:other|non[ -]specified|illicit|liquid|raw) ", re.IGNORECASE)  # as UNODC has them
_CONJUNCTION: Final = re.compile(r"[,;+&/\n]| (?:and|va|и|ва) ")
_NAME_WORDS_MAX: Final = 4
# The patterns below are for folded words.
_ENDING: Final = re.compile(r"(?<=.{3})(?:ya|yem|om|oy|(?<![aeiou])ni|ning|dan|[aiyus])$")
_DESCRIBING: Final = re.compile(  # words that leave a drug what it is; any other may make it a different one
    r"(?:narkoti|sredstv|veshestv|psixotrop|silnodeystv|preparat|lekarstv|visushen|nevisushen|sushen|sux|izmelch"
    r"|rastiteln|proisxojd|poroshk|tabletirov|pressovan|kristallich|giyo[hx]vand|vosita|modda|dori|quritil|quruq"
    r"|maydalan|kuchli|gidroxlorid|hydrochlorid|narcotic|psychotropic)[a-z]*"
    r"|n|s|v|ns|pv|vide|sir(?:oy|aya|es|ets)|xom|turidagi|drugs?|substances?|dried|dry|fresh|raw|pressed|ground|hcl"
    r"|sul(?:f|ph)ate?|type|unspecified"
)
_CHEMICAL: Final = re.compile(  # the parts of a longer chemical name
    r"\d+[a-z]{0,2}|[a-z]|para|meta|orth?o|al(?:f|ph)a|beta|nor|iso|izo|cis|trans"
    r"|[a-z]*(?:yl|[tnrpz]il|fluoro?|ftor|chloro?|xlor|bromo?|oxy|oksi|nitro|hydro|gidro|thio)"
)
_DERIVED: Final = re.compile(r"(.{3,}?)(?:o?soderja[a-z]*|(?:n|ov|yn)(?:aya|iy|oye|iye|oy)|li|simon)")  # «гашишная»


def known_substance(name: str) -> str | None:
    """Return the code of a listed drug, or None. The name may have a remark in brackets, or words such as "dried".

    >>> [known_substance(name) for name in ("Cannabis herb (marijuana)", "гашиш (смола)", "heroin (opium)")]
    ['cannabis', 'hashish', None]
    """
    if code := substance_of(name) or substance_of(_QUALIFIERS.sub("", name)):
        return code
    if bracketed := _BRACKETED.fullmatch(name):
        codes = {known_substance(part.strip()) for part in bracketed.groups()} - {None, "other"}
        outer, inner = (fold(part.strip()) for part in bracketed.groups())
        is_longer_name = outer.endswith(inner) and not known_substance(bracketed[1].strip())
        return codes.pop() if len(codes) == 1 and not is_longer_name else None
    listed, other_words = _drugs_within(name) if len(name) <= _NAME_CHARS_MAX and "_" not in name else ([], [])
    return listed[0] if len(listed) == 1 and all(map(_DESCRIBING.fullmatch, other_words)) else None


def _drugs_within(name: str) -> tuple[list[str], list[str]]:
    """Return the listed drugs that are whole words of a name, and its other words, folded."""
    words, codes, other_words, start = words_of(fold(name)), [], [], 0
    while start < len(words):
        for end in range(min(len(words), start + _NAME_WORDS_MAX), start, -1):
            if code := _codes_by_words().get(tuple(map(_stem, words[start:end]))):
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
    codes, other_words = _drugs_within(name)
    if (
        len(codes) == 1
        and all(map(_CHEMICAL.fullmatch, other_words))
        and any(word[2:].isalpha() for word in other_words)
    ):
        return []
    codes = codes or [concept for concept in concepts(other_words) if concept in substance_codes()]
    stems = [match[1] for match in map(_DERIVED.fullmatch, other_words) if match]
    return list(dict.fromkeys([*codes, *filter(None, (_codes_by_words().get((_stem(stem),)) for stem in stems))]))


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
    if code := known_substance(text):
        return code
    meant = [] if "_" in text and _CODE.fullmatch(text) else _drugs_meant(text)  # a code that a record has stays
    if len({known_substance(part.strip()) for part in _CONJUNCTION.split(text)} - {None}) > 1:
        raise UsageError("{text} names several drugs; give each its own amount", text=repr(text))
    new_code, slips = own_code(text), [*meant, *_one_letter_away(text)]
    similar_codes = list(dict.fromkeys([*slips, *(_similar(text, _SIMILARITY_MIN) if typed else ())]))
    if new_code is None or not similar_codes:
        return new_code
    return _ask_which(text, similar_codes, new_code, choose, needs_answer=bool(slips))


def substance_in_line(name: str, line: str, choose: Choose) -> str:
    """Return the code of the drug in a typed line, asking unless `name` is spelt like a listed one.

    Raises UsageError if the line names no drug.
    """
    spellings = _codes_by_spelling()
    if name[-1:] in _GENITIVES and (nominative_code := spellings.get(fold(name[:-1] + _GENITIVES[name[-1]]))):
        return spellings.get(fold(name), nominative_code)
    new_code = own_code(name) if len(name) <= _NAME_CHARS_MAX else None
    if new_code is None:
        raise UsageError("{text}: which substance?", text=repr(line))
    code = known_substance(name)
    own_spellings = [word for word in spellings if spellings[word] == code]
    if code is not None and ("(" in name or get_close_matches(fold(name), own_spellings, 1, 0.9)):
        return code
    likely_codes = [code] if code else [concept for concept in concepts(fold(name)) if concept in substance_codes()]
    likely_codes += _one_letter_away(name)
    codes = list(dict.fromkeys([*likely_codes, *_similar(name, _OFFERED_SIMILARITY_MIN)]))[: list_limits.OFFERED_DRUGS]
    return _ask_which(name, codes, new_code, choose, needs_answer=bool(likely_codes))


def resembles_a_drug(name: str) -> bool:
    """Return whether a name is that of a listed drug, perhaps misspelt."""
    return len(name) <= _NAME_CHARS_MAX and bool(known_substance(name) or _similar(name, _SIMILARITY_MIN))


def _ask_which(name: str, codes: Sequence[str], new_code: str, choose: Choose, *, needs_answer: bool) -> str:
    """Ask whether a name means one of `codes`, with no default among them.

    If nobody can be asked, the name keeps its own code, unless it `needs_answer`.
    """
    question = _("{name} is not a known drug; is it one of these?").format(name=name)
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


def _one_letter_away(name: str) -> list[str]:
    """Return the codes of the drugs whose name differs from this one in a single letter, as a slip of the pen does."""
    folded = fold(name)
    if len(folded) < _SLIP_CHARS_MIN or not folded.isalpha():
        return []
    codes = []
    for spelling, code in _codes_by_spelling().items():
        if abs(len(spelling) - len(folded)) <= 1 and (spelling[:2] == folded[:2] or spelling[-2:] == folded[-2:]):
            equal_letters = sum(block.size for block in SequenceMatcher(None, folded, spelling).get_matching_blocks())
            if max(len(spelling), len(folded)) - equal_letters <= 1:
                codes.append(code)
    return list(dict.fromkeys(codes))


@cache
def _codes_by_words() -> dict[tuple[str, ...], str]:
    return {tuple(map(_stem, words_of(spelling))): code for spelling, code in _codes_by_spelling().items()}


@cache
def _codes_by_spelling() -> dict[str, str]:
    """Return the code of a drug for each of its folded names, in every language."""
    return {fold(name): code for code in substance_codes() for name in (code.replace("_", " "), *substance_names(code))}
