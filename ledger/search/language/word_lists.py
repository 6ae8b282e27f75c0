"""Loads, inflects and folds the groups of words in `words/`, which has one file for each language.

A name such as "container" stands for a group in all languages, "form.powder" for one of its meanings, and "with:ru"
for its words in one language. In a `WordPattern`, `@name` stands for those words folded, and `%name` for them as they
are written. A group is parsed when it is first needed, so a command pays only for the words that it reads.
"""

import re
import tomllib
from collections.abc import Iterable, Iterator, Mapping
from functools import cache, cached_property
from pathlib import Path
from typing import Final, NamedTuple

from keys.patterns import LazyPattern
from ledger.search.language.folding import fold

FOLDER: Final = Path(__file__).with_name("words")
ENDINGS: Final = {  # by language and key. They are folded, and allow for Russian that is typed in Latin letters
    ("ru", "adjectives"): "(?:[ioe]y|y?aya|[oie]y?e|y?uyu|[oe]go|[oe]mu|[oie]mi?|ix|o)",  # белый, белая, белого
    ("ru", "nouns"): "(?:y?[aeu]|[io]|y?[oe]m|ov|[oe]?y|y?ami?|y?ax)?",  # пакет, пакетом, пакетах
    ("uz", "nouns"): "(?:lar)?(?:s?i)?(?:ning|ni|[gkq]a|da|dagi|dan|li)?",  # paketlaridagi
    ("uz", "numerals"): "(?:ta|i?nchi)?(?:dan|da|ga|larda)?",  # ikkitadan
    ("uz", "periods"): "(?:lik|ligi|lari?|i)?(?:da|ning)?",  # oyligida
    ("en", "nouns"): "(?:e?s)?",  # boxes
}
_DICTIONARY_ENDINGS: Final = {  # which make way for those
    ("ru", "adjectives"): "[ыио]й$",  # белый
    ("ru", "nouns"): "[аяоеёиыьй]$",  # сумка
    ("uz", "nouns"): "(?<=g)i$|(?<=g‘)i$",  # qadog‘i
    ("uz", "periods"): "(?<=g)i$",  # choragi
}
_NAME: Final = LazyPattern(r"([@%])([a-z_]+(?:\.[a-z_]+)?(?::[a-z][a-z]\b)?)")


class WordEntry(NamedTuple):
    """A word or phrase as a file has it. `key` is "words", or says which endings it takes."""

    language: str
    meaning: str
    key: str
    text: str

    @property
    def is_plain(self) -> bool:
        return self.key == "words" and "*" not in self.text and "- " not in f"{self.text} "

    def list_stems(self) -> list[str]:
        """Return the text without the ending of its dictionary form, and with е for ё."""
        ending = _DICTIONARY_ENDINGS.get((self.language, self.key))
        stem = re.sub(ending, "", self.text) if ending else self.text
        return [stem, stem.replace("ё", "е")] if "ё" in stem else [stem]


class WordPattern(LazyPattern):
    """A pattern with names of groups in it.

    >>> bool(WordPattern("[0-9]+ @container").fullmatch(fold("3 пакета")))
    True
    """

    @cached_property
    def compiled(self) -> re.Pattern[str]:
        return re.compile(expand(self.pattern), self.flags)


@cache
def expand(pattern: str) -> str:
    """Return a regular expression in which each name of a group is replaced by its words."""
    return _NAME.sub(lambda name: _expand_name(name[1], name[2]), pattern)


@cache
def _expand_name(sign: str, name: str) -> str:
    return _join(list_entries(name), is_folded=sign == "@")


def is_listed(folded: str, *names: str) -> bool:
    """Return whether a folded word or phrase is in one of these groups."""
    plain_words, others = _split_entries(names)
    return folded in plain_words or (others is not None and others.fullmatch(folded) is not None)


def has_listed(folded: str, name: str) -> bool:
    """Return whether a word or phrase of a group stands anywhere in a folded text."""
    return re.search(expand(rf"\b@{name}\b"), folded) is not None


def meaning_of(folded: str, group: str) -> str:
    """Return which meaning of a group a folded word has, or "".

    >>> meaning_of(fold("таблеток"), "form")
    'tablet'
    """
    if meaning := list_words(group).get(folded):
        return meaning
    return next((each for each in _list_inflected_meanings(group) if is_listed(folded, f"{group}.{each}")), "")


@cache
def list_words(name: str) -> Mapping[str, str]:
    """Return the meaning of each folded word of a group that takes no endings."""
    plain_entries = (entry for entry in list_entries(name) if entry.is_plain)
    return {fold(stem): entry.meaning for entry in plain_entries for stem in entry.list_stems()}


@cache
def list_entries(name: str) -> tuple[WordEntry, ...]:
    """Return the entries that a name stands for. Raises KeyError if there are none."""
    path, _colon, language = name.partition(":")
    group, _point, meaning = path.partition(".")
    entries = (entry for entry in _parse_group(group) if language in ("", entry.language))
    if named_entries := tuple(entry for entry in entries if meaning in ("", entry.meaning)):
        return named_entries
    raise KeyError(f"no file in {FOLDER} has the words {name}")


@cache
def read_sections() -> Mapping[str, Mapping[str, str]]:
    """Return the text of each group, by language."""
    texts = {path.stem: path.read_text("utf-8-sig") for path in sorted(FOLDER.iterdir()) if path.suffix == ".toml"}
    return {language: dict(part.split("]", 1) for part in text.split("\n[")[1:]) for language, text in texts.items()}


@cache
def _parse_group(group: str) -> list[WordEntry]:
    entries: list[WordEntry] = []
    for language, sections in read_sections().items():
        for name, value in tomllib.loads(sections[group]).items() if group in sections else ():
            meaning, lists = (name, value) if isinstance(value, dict) else ("", {name: value})
            for key, text in lists.items():
                entries += (WordEntry(language, meaning, key, word) for word in _split_list(text))
    return entries


def _split_list(text: str) -> Iterator[str]:
    return filter(None, map(str.strip, text.replace("\n", ",").split(",")))


@cache
def _list_inflected_meanings(group: str) -> list[str]:
    return [*dict.fromkeys(entry.meaning for entry in list_entries(group) if not entry.is_plain)]


@cache
def _split_entries(names: tuple[str, ...]) -> tuple[frozenset[str], re.Pattern[str] | None]:
    """Return the words that take no endings, and a pattern for the others. A set is much quicker to build."""
    others = [entry for name in names for entry in list_entries(name) if not entry.is_plain]
    plain_words = frozenset(word for name in names for word in list_words(name))
    return plain_words, re.compile(_join(others, is_folded=True)) if others else None


def _join(entries: Iterable[WordEntry], *, is_folded: bool) -> str:
    """Return a pattern for any of the entries. A phrase comes before the shorter ones with which it begins."""
    stems_by_ending: dict[str, set[str]] = {"": set()}
    for entry in entries:
        ending = "" if entry.key == "words" else ENDINGS[entry.language, entry.key]
        stems_by_ending.setdefault(ending, set()).update(map(fold if is_folded else str, entry.list_stems()))
    letter, parts = "[a-z]" if is_folded else r"\w", []
    for ending, stems in stems_by_ending.items():
        longest_first = sorted(stems, key=lambda stem: (-stem.count(" "), -len(stem), stem))
        words = "|".join(re.escape(f"{stem} ").replace(r"\-\ ", rf"{letter}+\ ")[:-2] for stem in longest_first)
        words = words.replace(r"\*", f"{letter}*").replace("‘", ".?")  # as written, an apostrophe is any sign or none
        parts += [f"(?:{words}){ending}"] if stems else []
    return f"(?:{'|'.join(parts)})"
