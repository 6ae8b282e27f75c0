"""Tells when the words of a query match a record only by mixing the names of different people.

The index finds a record that has all the words anywhere. But a seizure from "Rasulov Botir" and "Boboyev Tohir" says
nothing about a "Boboyev Botir". If in doubt, the match stays.
"""

from collections.abc import Iterable, Mapping, Sequence, Set
from functools import cache, lru_cache
from itertools import takewhile
from typing import Final

from ledger.records.document import MEMBER_FIELDS
from ledger.search.language.folding import fold, words_of
from ledger.search.language.name_words import CLAUSE_END, CONJUNCTIONS
from ledger.search.language.person_comparison import Sameness, describe_person
from ledger.search.language.same_name import compare_words
from ledger.search.record_persons import find_person
from protocol.codec import Value
from protocol.field_meanings import fields_holding

_PEOPLE_FIELDS: Final = tuple(fields_holding("person", "target"))  # each element is another person
_OWN_NAME_FIELDS: Final = tuple(fields_holding("own_name"))  # all of these are one person's
_NAME_FIELDS: Final = frozenset(_PEOPLE_FIELDS + _OWN_NAME_FIELDS)
_BETWEEN_PEOPLE: Final = "\x1e"  # in `pack_names`; a name that contains it makes its record be read in full
_BETWEEN_TEXTS: Final = "\x1f"
_BEFORE_OTHER_TEXTS: Final = "\x1d"
_OTHER_CHARS_MAX: Final = 2000  # a record with more text is read in full
_CACHED_NAMES_MAX: Final = 4096
_SURNAME_ENDINGS: Final = ("ov", "ev", "ova", "eva")
_WORDS_BETWEEN_MAX: Final = 1  # in a text, among the words of one name; such as a patronymic


class NameCheck:
    """Judges records by the folded words of one query.

    Only the words that occur in a person's name are judged, as the others may be about anything. With `is_name`, all
    the words are known to be one name, so `compare_persons` decides whether a record is about that person.
    """

    def __init__(self, words: Sequence[str], *, is_name: bool = False) -> None:
        self._words = words
        self.is_name = is_name
        self._find_in_word = cache(self._compare_word)
        self._find_in_person = lru_cache(_CACHED_NAMES_MAX)(self._compare_person)
        self._are_apart = cache(self._judge_people)

    def judge_packed(self, packed: str) -> bool | None:
        """Return what `mixes_names` would for the fields that `pack_names` has packed, or None if they must be read.

        This does not apply to a check with `is_name`, which judges the record's other texts too.
        """
        names, _, other_texts = packed.partition(_BEFORE_OTHER_TEXTS)
        in_people = frozenset(map(self._find_in_person, names.split(_BETWEEN_PEOPLE)))
        if not self._are_apart(in_people):
            return False
        if not other_texts:
            return None
        in_other_texts = self._find_in([word for word in words_of(fold(other_texts)) if not word[0].isdigit()])
        return None if all(words <= in_other_texts for words in in_people) else True

    def _judge_people(self, in_people: frozenset[frozenset[str]]) -> bool:
        return not self._is_harmless(frozenset[str]().union(*in_people), [*in_people])

    def _compare_person(self, packed_texts: str) -> frozenset[str]:
        return self._find_in(_words_in([*packed_texts.split(_BETWEEN_TEXTS)]))

    def mixes_names(self, fields: Mapping[str, Value], remarks: Iterable[Value] = ()) -> bool:
        """Return whether a record has the words only in the names of different people.

        `remarks` are the fields of its comments and replies.
        """
        if self.is_name:
            return self._names_only_others([fields, *(remark for remark in remarks if isinstance(remark, dict))])
        people = _list_people(fields)
        if len(people) < 2:
            return False
        in_people = [self._find_in(_words_in(person)) for person in people]
        in_names = frozenset[str]().union(*in_people)
        if self._is_harmless(in_names, in_people):
            return False
        texts = _list_texts([*_list_other_values(fields), *remarks])
        clauses = (words_of(fold(clause)) for text in texts for clause in CLAUSE_END.split(text))
        return not any(self._has_together(clause, in_names) for clause in clauses)

    def _names_only_others(self, records: Sequence[Mapping[str, Value]]) -> bool:
        """Return whether these fields have several of the words, but nobody who may be the person of that name."""
        if find_person(describe_person(" ".join(self._words)), records).sameness != Sameness.DIFFERENT:
            return False
        # The index also finds a name that is written in one word, or by letters that folding has lost.
        return len(self._find_in(_words_in([dict(fields) for fields in records]))) > 1

    def mixes_names_throughout(self, versions: Sequence[Mapping[str, Value]]) -> bool:
        """Return whether the words are of different people even if all versions of a record are taken together.

        `versions` are the fields that its entries have set, and those of its remarks.
        """
        if self.is_name:
            return self._names_only_others(versions)
        people = [person for fields in versions for person in _list_people(fields)]
        other_values = [value for fields in versions for name, value in fields.items() if name not in _NAME_FIELDS]
        return self.mixes_names({"persons": people}, other_values)

    def has_whole_name(self, fields: Mapping[str, Value]) -> bool:
        """Return whether these fields have several of the words, and not only in the names of different people."""
        return len(self._find_in(_words_in(dict(fields)))) > 1 and not self.mixes_names(fields)

    def _is_harmless(self, judged: Set[str], in_people: Sequence[Set[str]]) -> bool:
        """Return whether the judged words are too few to be mixed, or are whole names one after another."""
        words = [word for word in self._words if word in judged]
        if len(words) < 2 or all(word.endswith(_SURNAME_ENDINGS) for word in words):
            return True  # with several surnames, somebody looks for a record that has all these people
        starts = {0}  # where a name may begin, because the words before it are whole names
        for end in range(2, len(words) + 1):
            names = (set(words[start:end]) for start in starts if end - start >= 2)
            if any(name <= person for name in names for person in in_people):
                starts.add(end)
        return len(words) in starts

    def _has_together(self, clause: Sequence[str], judged: Set[str]) -> bool:
        """Return whether a clause has all the judged words next to each other, in any order."""
        size = len(judged) + _WORDS_BETWEEN_MAX
        windows = (clause[start : start + size] for start, first in enumerate(clause) if self._find_in_word(first))
        return any(
            judged <= self._find_in(takewhile(lambda word: word not in CONJUNCTIONS, window)) for window in windows
        )

    def _find_in(self, text_words: Iterable[str]) -> frozenset[str]:
        """Return the query's words that occur among these."""
        return frozenset[str]().union(*filter(None, map(self._find_in_word, text_words)))

    def _compare_word(self, text_word: str) -> frozenset[str]:
        """Return the query's words with which this one begins, or that are the same name."""
        return frozenset(word for word in self._words if text_word.startswith(word) or compare_words(word, text_word))


def pack_names(fields: Mapping[str, Value], *, with_other_texts: bool = True) -> str:
    """Return the names in a record as the index keeps them, or "" if it names fewer than two people.

    Its other texts follow if they are short, because they may have a name that no field has.
    """
    if len(people := _list_people(fields)) < 2:
        return ""
    names = _BETWEEN_PEOPLE.join(
        [person if isinstance(person, str) else _BETWEEN_TEXTS.join(_list_texts(person)) for person in people]
    ).replace(_BEFORE_OTHER_TEXTS, " ")
    if not with_other_texts or names.count(_BETWEEN_PEOPLE) >= len(people):
        return names
    other_texts = " ".join(_list_texts(_list_other_values(fields)))
    return f"{names}{_BEFORE_OTHER_TEXTS} {other_texts}" if len(other_texts) <= _OTHER_CHARS_MAX else names


def _list_other_values(fields: Mapping[str, Value]) -> list[Value]:
    """Return the values that are no names. They are the same for a record as it was written and for its state."""
    return [value for name, value in fields.items() if name not in _NAME_FIELDS and name not in MEMBER_FIELDS]


def _list_people(fields: Mapping[str, Value]) -> list[Value]:
    """Return, for each person whom the fields name, everything that they say of that person."""
    people: list[Value] = []
    for name in _PEOPLE_FIELDS:
        if name in fields and (value := fields[name]):
            people += value if isinstance(value, list) else [value]
    if not fields.keys().isdisjoint(_OWN_NAME_FIELDS):
        people.append([fields[name] for name in _OWN_NAME_FIELDS if name in fields])
    return people


def _words_in(value: Value) -> list[str]:
    return [word for text in _list_texts(value) for word in words_of(fold(text))]


def _list_texts(value: Value) -> list[str]:
    """Return every text in a value, at any depth."""
    if not isinstance(value, (list, dict)):
        return [value] if isinstance(value, str) else []
    texts = []
    for element in value.values() if isinstance(value, dict) else value:
        if isinstance(element, str):
            texts.append(element)
        else:
            texts += _list_texts(element)
    return texts
