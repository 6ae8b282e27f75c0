"""Finds the names in a text that say where something happened, and not what a street or a market is called."""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from keys.patterns import LazyPattern
from ledger.search.language.case_endings import plain_forms
from ledger.search.language.folding import coarse, fold, words_of
from ledger.search.language.gazetteer import (
    SHORT_REGION,
    concepts,
    is_kind,
    named,
    places_spelt_like,
    region_name,
    region_of,
)
from ledger.search.language.unused_words import denies, is_negation
from ledger.search.language.word_lists import expand, is_listed

_ALSO_ELSEWHERE: Final = ("/yangiobod", "/boz", "/dostlik")  # districts with a town or post of that name far away
_HOUSE: Final = LazyPattern(  # as written: «д. 12а», "12-uy"
    r"\s*(?:(?:д|дом|uy)\.? ?)?\d{1,3}[^\W\d]?(?:-uy|-уй)?\s*", re.IGNORECASE
)
_DISTANCE_FROM: Final = LazyPattern(  # as written: «в 40 км от Ташкента» may lie in another region
    r"(?:км|километр\w*|km)\.? (?:к \w+ |\w+ )?(?:от|from|of) .*|\b(?:севернее|южнее|западнее|восточнее) .*"
)
_NEIGHBOUR: Final = LazyPattern(  # as written: «на границе с Бухарской областью» names the other side
    r"\b(?:границ\w+|border) (?:со?|with) \S+ (?:обл|район|region)\w*|\bграниц\w+ с Каракалпак\w+"
    r"|(?<!\S)\S+ (?:(?:viloyati|tumani|вилояти|тумани) )?(?:bilan|билан) (?=chegara|чегара)",
    re.IGNORECASE,
)
_REWORDED: Final = {  # folded phrases, and the words for them that the gazetteer and these rules know
    "capital": (r"\b@place_synonym.capital\b", "город Ташкент"),  # «в столице»
    "post": (r"\b@place_synonym.post\b", "КПП"),  # «пункт пропуска»
    "village": (r"^ ?s\. ?", "село "),  # «с. Навои»
    "river": (r"\b@river.on (?=@river.placed\b)|^ ?(?=@river.alone$)", "река "),  # «на Сырдарье»
    "road": (r"\b@place_synonym.road\b", "автодорога"),  # «а/д»
    "on the way": (r"\b@on_the_way.way @on_the_way.to\b", "towards"),  # «по пути в»
    "district": (r"\b@place_synonym.district\b", "район"),  # «р-н»
    "railway": (r"\b@place_synonym.railway\b", "railway"),  # "temir yo‘l", whose station is in the town of its name
}


class PlaceName(NamedTuple):
    """A name, with the gazetteer's concepts that it may stand for."""

    concepts: Sequence[str]
    is_stated: bool  # the text says that it is a region, a city, a district or a post

    @property
    def is_region(self) -> bool:
        return all("/" not in concept for concept in self.concepts)

    @property
    def is_bare_region(self) -> bool:
        return self.is_region and not self.is_stated


class NameKey(NamedTuple):
    """What the spellings of one name share. «таможенный пост Ойбек» and "Oybek posti" have the same key."""

    letters: str
    is_post: bool


def key_of_name(name: str) -> NameKey:
    """Return the key of a whole name, which the gazetteer need not know."""
    return _key_of_words(_split_words(name))


def list_name_keys(place: str) -> list[NameKey]:
    """Return the keys of the names that a place may be: the whole text, and then each part between commas."""
    parts = place.split(",")
    texts = [place]
    for part, next_part in zip(parts, [*parts[1:], ""], strict=True):
        if not _HOUSE.fullmatch(next_part):  # «Навои, 12» is a street
            texts.append(part)
    keys = []
    for text in dict.fromkeys(texts):
        words = [word for word in _split_words(text) if not is_listed(word, "at_place.near")]
        if words and not _is_post_passed(words[-1]):
            keys.append(_key_of_words(words))
            keys.append(_key_of_words([*words[:-1], words[-1].removesuffix("da")]))  # "Vodilda" is "in Vodil"
    return [key for key in dict.fromkeys(keys) if key.letters]


def _is_post(word: str) -> bool:
    return is_listed(word, "post")


def _is_to_or_from(word: str) -> bool:
    """Return whether a word is like "Termizdan" or "Buxoroga": three letters or more, and such an ending."""
    return word[3:].endswith(("dan", "ga", "gacha"))


def _is_post_passed(word: str) -> bool:
    """Return whether a word is "from the post" or "to the post" in Uzbek."""
    return _is_post(word) and _is_to_or_from(word)


def _key_of_words(words: Sequence[str]) -> NameKey:
    own_words = [word for word in words if not is_listed(word, "at_place.at", "post")]
    spellings = (coarse(word) if word.isalpha() else f" {word} " for word in own_words if not is_kind(word))
    return NameKey("".join(spellings), any(map(_is_post, words)))


def read_place_names(place: str) -> list[PlaceName]:
    """Return the names that say where a place is. «улица Навои», «из Термеза» and «кроме Навои» have none."""
    parts = place.split(",")
    names: list[PlaceName] = []
    if denies(parts[-1]):  # «Бухара, ошибочно»
        return names
    for part, next_part in zip(parts, [*parts[1:], ""], strict=True):
        words = _split_words(_NEIGHBOUR.sub("", _DISTANCE_FROM.sub("", part)))
        if any(map(_points_elsewhere, words)):
            continue
        is_street = _HOUSE.fullmatch(next_part) is not None  # «Навои, 12»
        names += (name for name in _read_part(words) if not (is_street and name.is_bare_region))
    return [name for name in names if name.is_stated or not name.concepts[0].endswith(_ALSO_ELSEWHERE)]


def _points_elsewhere(word: str) -> bool:
    return is_listed(word, "journey") or (word != "no" and is_negation(word))


def _split_words(part: str) -> list[str]:
    folded = fold(part)
    for pattern, usual_words in _REWORDED.values():
        folded = re.sub(expand(pattern), fold(usual_words), folded)
    return words_of(SHORT_REGION.sub(_write_out_region, folded))


def _write_out_region(short: re.Match[str]) -> str:
    code = None if concepts(short[0]) else region_of(short[0])
    return f"{fold(region_name(code, 'uz'))} " if code else short[0]


def _read_part(words: Sequence[str]) -> Iterator[PlaceName]:
    """Yield the names in the words between two commas."""
    bare_names, other_words, free_words = list[PlaceName](), [*words], [*words]
    spans = list(named(words))
    for start, end, name_concepts in spans:
        other_words[start:end] = [""] * (end - start)
        if _is_passed_through(words, end):
            continue
        if _is_stated(words, start, end):
            free_words[start:end] = [""] * (end - start)
            yield PlaceName(name_concepts, is_stated=True)
        else:
            bare_names.append(PlaceName(name_concepts, is_stated=False))
    if posts := _find_posts(free_words):
        is_inland = any(is_listed(word, "inland_post") for word in words)  # «пост ГАИ Навои»
        towns = [concept for name in bare_names for concept in name.concepts if is_inland]
        yield PlaceName([*posts, *towns], is_stated=True)
    elif not any(is_listed(word, "namesake") for word in other_words):
        own_words = [word for word in other_words if word and not _is_kind_in_any_case(word)]
        has_unknown_word = not all(is_listed(word, "of_a_town", "and:ru", "and:uz", "post") for word in own_words)
        if has_unknown_word and _has_route(spans):
            return
        # No list has everything that is named after a region, so beside an unknown word such a name is none.
        yield from (name for name in bare_names if not (has_unknown_word and name.is_bare_region))
        if not spans and (alike := _find_spelt_like(own_words)):
            yield PlaceName(alike, is_stated=False)


def _has_route(spans: Sequence[tuple[int, int, Sequence[str]]]) -> bool:
    """Return whether two names of different regions follow each other, as in «автобус Термез-Ташкент»."""
    for (_start, end, first), (start, _end, second) in pairwise(spans):
        origins, goals = ({name.partition("/")[0] for name in names if name[0].isupper()} for names in (first, second))
        if end == start and origins and goals and origins.isdisjoint(goals):
            return True
    return False


def _is_stated(words: Sequence[str], start: int, end: int) -> bool:
    """Return whether a name has a word for a region, a city or a district: within it, after it, or as «г.» before."""
    if any(map(_is_kind_in_any_case, words[start:end])):
        return True
    is_preceded = start > 0 and is_listed(words[start - 1], "city.letter", "city.short", "city.before")
    is_followed = end < len(words) and not is_listed(words[end], "city.letter") and _is_kind_in_any_case(words[end])
    return is_preceded or (is_followed and not is_listed(words[end], "city.any"))


def _is_passed_through(words: Sequence[str], end: int) -> bool:
    """Return whether the name that ends here has the Uzbek ending for "from" or "to", perhaps on "shahri"."""
    last_word = words[end] if end < len(words) and _is_kind_in_any_case(words[end]) else words[end - 1]
    return _is_to_or_from(last_word)


def _is_kind_in_any_case(word: str) -> bool:
    return is_kind(word) or any(len(form) > 3 and is_kind(form) for form in plain_forms(word))


def _find_posts(words: Sequence[str]) -> list[str]:
    """Return the border posts that are named. Beside a word for a post, a district of that name is not meant."""
    if not any(map(_is_post, words)):
        return []
    names = (name for word in words if word for name in concepts(["post", word]) + concepts([word, "post"]))
    return [name for name in names if name.endswith("posti")]


def _find_spelt_like(own_words: Sequence[str]) -> list[str]:
    """Return the places whose name these words are in another transliteration, perhaps after «в»."""
    return places_spelt_like("".join(word for word in own_words if not is_listed(word, "in.short")))
