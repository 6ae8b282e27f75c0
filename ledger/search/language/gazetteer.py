"""Synonyms that no spelling rule connects: places, drugs, units (`gazetteer.json`).

A **concept** is what a name stands for: a region's ISO 3166-2 code, a place within one ("UZ-SU/termiz"), a drug's
code word, a country's ISO 3166-1 code. One name may stand for several: Toshkent is a city and a region. Names are
compared folded (`ledger/search/language/folding.py`), so each spelling that folds to another need not be listed.

Each word of a name and of a text is brought to one form before they are compared: words for a region, a city, a
district and a post, in any language, become one word each; Russian adjectives lose their endings (Термезский,
термезской); and a word that is then in no name is tried without the endings of Uzbek cases and Russian nouns.
"""

import json
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, lru_cache
from pathlib import Path
from typing import Any, Final

from keys.patterns import LazyPattern
from ledger.search.language.case_endings import plain_forms
from ledger.search.language.folding import Remembered, coarse, fold, words_of
from protocol.country import COUNTRY, LANGUAGE_NAMES

_WORDS_MAX: Final = 5  # in one name
_WORD_MIN: Final = 4  # shorter words are not searched for an ending
_FORMS_MAX: Final = 1 << 16  # words whose form is cached
_COARSE_MIN: Final = 5  # shorter names are not compared coarsely
_DERIVED: Final = LazyPattern(r"(.{4,})lik|(.{5,})ov")  # termizlik, опиатов
_ADJECTIVE: Final = tuple(
    "sk" + ending for ending in ("aya", "iy", "oy", "uyu", "ogo", "omu", "om", "im", "oye", "oe", "iye", "ie", "ix")
)
_KINDS: Final = {  # folded word -> the word that stands for all of its kind
    word: kind
    for kind, words in {
        "oblast": "viloyati viloyat vil oblast oblasti oblastyu obl region province",
        "gorod": "shahri shahar sh gorod goroda gorode gorodu g city",
        "rayon": "tumani tuman tum rayon rayona rayone rayonu rayonom district",
        "post": "posti post posta poste postu checkpoint",
    }.items()
    for word in words.split()
}
_LANGUAGES: Final = tuple(code + script for code in LANGUAGE_NAMES for script in ("", "_cyrl"))
_NEVER_ALONE: Final = frozenset({"other"})  # the code for anything unnamed; no text refers to it
UNKNOWN_REGION: Final = f"{COUNTRY}-XX"  # somewhere in Uzbekistan. ISO 3166-2 lacks this code, but the schema allows it
_UNKNOWN_REGION_NAMES: Final = {"en": "region unknown", "uz": "hududi noma’lum", "ru": "регион неизвестен"}
_UNKNOWN_REGION_WORDS: Final = frozenset(
    map(fold, (UNKNOWN_REGION, "unknown", "noma’lum", "неизвестно", "неизвестен", *_UNKNOWN_REGION_NAMES.values()))
)
SHORT_REGION: Final = LazyPattern(r"\b([a-z]{3,7}?)\.? ?(?:obl(?:ast[iy]?)?|vil(?:oyati)?)\b\.?")  # in folded text
_PLACE_ENDING: Final = LazyPattern(r"(?:in|i)?sk(?:ii?|aia|ai?|aga)?$|[aeiu]+$")  # of a coarse word


@cache
def _load_tables() -> dict[str, dict[str, Any]]:
    text = Path(__file__).with_name("gazetteer.json").read_text()
    tables: dict[str, dict[str, Any]] = json.loads(text)
    return tables


def _list_spellings(entry: dict[str, Any]) -> list[str]:
    """Return every spelling of a gazetteer entry, in all languages."""
    return [*(entry[language] for language in _LANGUAGES if language in entry), *entry.get("also", ())]


def _split_name(name: str) -> tuple[str, ...]:
    """Split a name into folded, normalised words."""
    return tuple(_normalise_word(word) for word in words_of(fold(name)))


def _normalise_word(word: str) -> str:
    """Normalise a folded word: strip a Russian adjective's ending, and unify the words for a kind of place."""
    if word.endswith(_ADJECTIVE):
        suffix_start = word.rindex("sk")
        return word[: suffix_start + 2] if suffix_start >= 3 else word
    return _KINDS.get(word, word)


type _Names = dict[str, dict[tuple[str | None, ...], tuple[str, ...]]]  # no name has None in it; a text's forms may


@cache
def _index_names() -> _Names:
    """Return all names as {first word: {all words of the name: its concepts}}."""
    concepts_by_name: dict[tuple[str, ...], set[str]] = {}
    for code, entry in _load_tables()["regions"].items():
        for words in map(_split_name, _list_spellings(entry)):
            concepts_by_name.setdefault(words, set()).add(code)
            if len(words) == 2 and words[0].endswith("sk"):  # the adjective alone
                concepts_by_name.setdefault(words[:1], set()).add(code)
    for concept, entry in _load_tables()["countries"].items():
        for words in map(_split_name, _list_spellings(entry)):
            concepts_by_name.setdefault(words, set()).add(concept)
    region_and_country_names = frozenset(concepts_by_name)  # a smaller place does not get these adjectives for itself
    for concept, entry in _load_tables()["places"].items():
        for words in map(_split_name, _list_spellings(entry)):
            concepts_by_name.setdefault(words, set()).add(concept)
            if len(words) == 2 and words[0].endswith("sk") and words[:1] not in region_and_country_names:
                concepts_by_name.setdefault(words[:1], set()).add(concept)
    for concept, entry in _load_tables()["substances"].items():
        for words in map(_split_name, _list_spellings(entry)):
            if concept not in _NEVER_ALONE:
                concepts_by_name.setdefault(words, set()).add(concept)
    index: _Names = {}
    for words, name_concepts in concepts_by_name.items():
        index.setdefault(words[0], {})[words] = tuple(sorted(name_concepts))
    return index


@cache
def _index_first_words() -> dict[str | None, tuple[int, dict[tuple[str | None, ...], tuple[str, ...]]]]:
    """Return {first word: (number of words in the longest name that begins with it, those names)}."""
    return {first: (max(map(len, names)), names) for first, names in _index_names().items()}


@cache
def _collect_vocabulary() -> frozenset[str]:
    """Return every normalised word that occurs in some name."""
    all_names = (words for names in _index_names().values() for words in names)
    return frozenset(word for words in all_names for word in words if word is not None)


def _find_known_form(word: str) -> str | None:
    """Return the form in which a folded word occurs in some name, trying it without endings too, or None."""
    vocabulary = _collect_vocabulary()
    normalised = _normalise_word(word)
    if normalised in vocabulary:
        return normalised
    if len(word) < _WORD_MIN:
        return None
    for stem in _guess_stems(word):
        normalised = _normalise_word(stem)
        if normalised in vocabulary:
            return normalised
    return None


_FORMS: Final = Remembered(_find_known_form, _FORMS_MAX)


def _guess_stems(word: str) -> Iterable[str]:
    """Yield a word's possible plain forms. One of three letters needs a clear ending: «Папа» is not the town of Pop."""
    yield from (form for form in plain_forms(word) if len(form) >= _WORD_MIN or len(word) > len(form) + 1)
    if derived := _DERIVED.fullmatch(word):
        yield derived[1] or derived[2]


def concepts(words: str | Sequence[str]) -> list[str]:
    """Return the concepts named in a folded text or its words (`words_of`), taking the longest name at each place.

    The result is sorted and has no duplicates. Cost: about 2 us for 40 words, and 2 us more to split them.
    """
    all_concepts: set[str] = set()
    for _start, _end, name_concepts in named(words_of(words) if isinstance(words, str) else words):
        all_concepts.update(name_concepts)
    return sorted(all_concepts)


def named(words: Sequence[str]) -> Iterator[tuple[int, int, Sequence[str]]]:
    """Yield (index of the first word, index after the last, concepts) for each known name among the folded words."""
    if not words:  # a query of filters alone need not wait for the table of names
        return
    forms = [_FORMS[word] if word.isalpha() else None for word in words]  # no name has digits in it
    starts = _index_first_words()
    name_end = 0  # where the last name ended
    for start, form in enumerate(forms):
        if form is None or start < name_end:
            continue
        longest, names = starts.get(form, (0, {}))
        end = start + 1
        while end < start + longest and end < len(forms) and forms[end] is not None:
            end += 1
        for name_end in range(end, start, -1):
            if (name_concepts := names.get(tuple(forms[start:name_end]))) is not None:
                yield start, name_end, name_concepts
                break
        else:
            if name_concepts := _name_declined(form):
                yield start, start + 1, name_concepts


@cache
def _name_declined(form: str) -> tuple[str, ...]:
    """Return the concepts of a word that is listed only as part of longer names, and is declined there: «кокаина»."""
    listed = (_index_names().get(stem, {}).get((stem,)) for stem in _guess_stems(form) if len(stem) > _WORD_MIN)
    return next(filter(None, listed), ())


def is_kind(word: str) -> bool:
    """Return True if a folded word only means "region", "city" or "district". Names are recognised without it."""
    return _KINDS.get(word) in ("oblast", "gorod", "rayon")


def means_region(word: str) -> bool:
    """Return True if a folded word only means "region"."""
    return _KINDS.get(word) == "oblast"


@lru_cache(1 << 12)
def concept_token(concept: str) -> str:
    """Return the token that stands for a concept in the search index. It is not a word that people write."""
    return "zqc" + "".join(letter if letter.isalnum() else "z" for letter in concept.lower())


@cache
def _index_by_name(table: str) -> dict[tuple[str, ...], set[str]]:
    """Return {words of a name: codes} for one table of the gazetteer, including its codes and slang."""
    codes_by_name: dict[tuple[str, ...], set[str]] = {}
    for code, entry in _load_tables()[table].items():
        # Slang means the drug only where a drug is expected.
        slang = () if isinstance(entry, list) else entry.get("slang", ())
        for name in (code, *(entry if isinstance(entry, list) else _list_spellings(entry)), *slang):
            codes_by_name.setdefault(_split_name(name), set()).add(code)
    return codes_by_name


@cache
def _index_by_coarse_name(table: str) -> dict[tuple[str, ...], set[str]]:
    """Return {coarse forms of a name's words: codes} for one table of the gazetteer."""
    codes_by_name: dict[tuple[str, ...], set[str]] = {}
    for words, codes in _index_by_name(table).items():
        codes_by_name.setdefault(tuple(map(coarse, words)), set()).update(codes)
    return codes_by_name


@lru_cache(1 << 12)
def _look_up_code(table: str, text: str) -> str | None:
    """Return the code that `text` names in one table, or None if it names none or several.

    The name is tried as written, then without endings, and then in its coarse form. Short names are only tried as
    written.
    """
    words = _split_name(text)
    if not words or len(words) > _WORDS_MAX:
        return None
    codes = _index_by_name(table).get(words)
    if codes is None and sum(map(len, words)) >= _COARSE_MIN:
        codes = _index_by_name(table).get(tuple(_FORMS[word] or word for word in words))
        codes = codes or _index_by_coarse_name(table).get(tuple(map(coarse, words)))
    return next(iter(codes)) if codes is not None and len(codes) == 1 else None


def region_of(text: str) -> str | None:
    """Return the code of the region that a name in any spelling, or a code, means. None if unknown or ambiguous."""
    code = text.strip().upper()
    if code in _load_tables()["regions"]:
        return code
    if fold(text.strip()) in _UNKNOWN_REGION_WORDS:
        return UNKNOWN_REGION
    if code.endswith((" V.", " В.", " V", " В")):  # «Тошкент в.»
        text = f"{text.strip().rpartition(' ')[0]} viloyati"
    return _look_up_code("regions", text) or _look_up_region_adjective(text) or _look_up_short_region(text)


def _look_up_short_region(text: str) -> str | None:
    """Return the code of the only region whose name a text such as «Таш. обл.» or "Tosh. vil." shortens, or None."""
    short = SHORT_REGION.fullmatch(fold(text).strip())
    names = _index_by_name("regions").items() if short else ()
    codes = {
        code
        for words, codes in names
        if words[1:] == ("oblast",) and short and words[0].startswith(short[1])
        for code in codes
    }
    return codes.pop() if len(codes) == 1 else None


def _look_up_region_adjective(text: str) -> str | None:
    """Return the code of the region whose Russian adjective is the single word in `text`, or None."""
    words = _split_name(text)
    name_concepts = _index_names().get(words[0], {}).get(words, ()) if len(words) == 1 else ()
    return name_concepts[0] if len(name_concepts) == 1 and name_concepts[0] in _load_tables()["regions"] else None


def places_spelt_like(word: str) -> list[str]:
    """Return the regions and places whose name is another transliteration of a word, or of its Russian adjective."""
    return sorted(_index_place_stems().get(_place_stem(word), ()))


def _place_stem(word: str) -> str:
    """Return what the spellings of a place's name share: «Музрабадский» and "Muzrabot" have the same stem."""
    return _PLACE_ENDING.sub("", coarse(word)).replace("d", "t")


@cache
def _index_place_stems() -> dict[str, set[str]]:
    """Return {stem: concepts} for the regions and places. Short names are left out, since many words resemble them."""
    index: dict[str, set[str]] = {}
    for concept, entry in (_load_tables()["regions"] | _load_tables()["places"]).items():
        for name in _list_spellings(entry):
            stem = _place_stem("".join(word for word in words_of(fold(name)) if not is_kind(word)))
            if len(stem) >= _COARSE_MIN:
                index.setdefault(stem, set()).add(concept)
    return index


def substance_of(text: str) -> str | None:
    """Return the code word of the drug that `text` names, or None."""
    return _look_up_code("substances", text)


def country_of(text: str) -> str | None:
    """Return the ISO 3166-1 code of the country that `text` names, or None."""
    return _look_up_code("countries", text)


def unit_of(text: str) -> str | None:
    """Return the unit that `text` names (kg, g, mg, l, ml, tablet, plant or package), or None."""
    is_place_word = fold(text.strip(" .")) in _KINDS.keys() - {"g"}  # "city" has the same normal form as «г»
    return None if is_place_word else _look_up_code("units", text)


def region_codes() -> tuple[str, ...]:
    """Return the sorted codes of all regions."""
    return tuple(sorted(_load_tables()["regions"]))


def substance_codes() -> tuple[str, ...]:
    """Return the sorted code words of all known drugs."""
    return tuple(sorted(set(_load_tables()["substances"]) - _NEVER_ALONE))


def substance_names(code: str) -> tuple[str, ...]:
    """Return every spelling that is listed for the drug with this code word."""
    return tuple(_list_spellings(_load_tables()["substances"][code]))


def region_name(code: str, lang: str) -> str:
    """Return a region's name in `lang` (en, uz or ru), or the code itself if it is unknown."""
    if code == UNKNOWN_REGION:
        return _UNKNOWN_REGION_NAMES.get(lang, code)
    return str(_load_tables()["regions"].get(code, {}).get(lang, code))


def substance_name(code: str, lang: str) -> str:
    """Return a drug's name in `lang` (en, uz or ru), or the words of its code if it is not on the list."""
    return str(_load_tables()["substances"].get(code, {}).get(lang, code.replace("_", " ")))


def country_name(code: str, lang: str) -> str:
    """Return a country's name in `lang` (en, uz or ru), or the code itself if it is not listed."""
    return str(_load_tables()["countries"].get(code, {}).get(lang, code))
