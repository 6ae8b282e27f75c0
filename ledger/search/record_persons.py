"""Finds a person in a record: in the fields that name people, and in its running texts.

This file only says where a record names somebody. `compare_persons` decides whether that is the person sought.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language import name_words
from ledger.search.language.birth_dates import is_certain_birth, list_possible_births
from ledger.search.language.folding import fold
from ledger.search.language.people_lists import split_people
from ledger.search.language.person_comparison import (
    DIFFERENT,
    LAST_LIKELY_BIRTH,
    PersonDescription,
    PersonVerdict,
    Sameness,
    compare_persons,
    describe_person,
)
from ledger.search.language.same_name import compare_names, compare_words
from protocol.field_meanings import FieldText, fields_holding, texts_holding

_WORD: Final = LazyPattern(r"[^\W_]+")
_DATE: Final = LazyPattern(r"\d{4}(?:-\d\d){0,2}")  # a peer may have written anything
_SUREST: Final = PersonVerdict(Sameness.SAME, is_spelt_alike=True, is_dated=True)
_CHILD_WORDS: Final = name_words.SON | name_words.DAUGHTER
_BEFORE_FATHER: Final = LazyPattern(r"\b(?:[sd] o|(?:son|daughter) of|bin|bint|ibn|[vw]aladi?)$")  # "s/o" is two words
_NAME_WORDS_MAX: Final = 5  # that are looked for in a text
_BIRTH_CHARS: Final = 60  # after a name in a text, in which its date of birth may stand


def find_person(person: PersonDescription, records: Iterable[Mapping[str, object]]) -> PersonVerdict:
    """Return the surest verdict on a person and anybody whom these fields name: those of a record and its remarks."""
    records = [*records]
    in_fields = _select_surest(compare_persons(person, other) for fields in records for other in list_persons(fields))
    if in_fields.sameness == Sameness.SAME:
        return in_fields
    texts = (text for fields in records for text in _list_running_texts(fields))
    if in_fields.is_namesake:  # only a text with the person's own year can still name them
        texts = (text for text in texts if person.year[2:] in fold(text))
    in_texts = [verdict for text in texts for verdict in _compare_with_text(person, text)]
    if in_fields.is_namesake or in_fields.doubt in ("patronymic", "date_of_birth", "further_name"):
        # The text repeats the name of whom the field describes, unless it has a year of its own.
        in_texts = [verdict for verdict in in_texts if verdict.is_dated and in_fields.is_namesake]
    return _select_surest([in_fields, *in_texts])


def list_persons(fields: Mapping[str, object]) -> Iterator[PersonDescription]:
    """Yield the persons in a record's fields. An alert's target is among them even if it is a plate or a phone."""
    for named in texts_holding(fields, "person", "own_name", "target"):
        for text in split_people(named.text):
            yield describe_field_text(fields, named._replace(text=text))


def describe_field_text(fields: Mapping[str, object], named: FieldText) -> PersonDescription:
    """Return the person in one text of a record. The names of a person's own record get its date of birth."""
    born = read_stated_birth(fields.get("date_of_birth")) if named.field.kind == "own_name" else ""
    return describe_person(named.text, born, may_be_declined=named.field.kind == "target")


def read_stated_birth(stated: object) -> str:
    """Return a date of birth as the schema writes it, or "" for anything else."""
    born = str(stated or "")
    return born if _DATE.fullmatch(born) else ""


def _select_surest(verdicts: Iterable[PersonVerdict]) -> PersonVerdict:
    surest = DIFFERENT
    for verdict in verdicts:
        if verdict == _SUREST:  # the other people need not be read
            return verdict
        if verdict.rank > surest.rank:
            surest = verdict
    return surest


def _list_running_texts(fields: Mapping[str, object]) -> Iterator[str]:
    """Yield a record's texts, apart from the fields that name somebody in plain form. A target is typed freely."""
    plain_fields = fields_holding("person", "own_name", "officer")
    for name, value in fields.items():
        if name not in plain_fields:
            yield from _list_texts(value)


def _list_texts(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, (list, dict)):
        for element in value.values() if isinstance(value, dict) else value:
            yield from _list_texts(element)


def _compare_with_text(person: PersonDescription, text: str) -> Iterator[PersonVerdict]:
    """Yield a verdict for each place where a running text has the words of a person's name."""
    folded = fold(text)
    matches = [*_WORD.finditer(folded)]
    words = [match[0] for match in matches]
    by_further_names = [(person.names[0], name) for name in person.names[2:]]
    readings: list[tuple[str, ...]] = [*person.readings, *by_further_names]
    for sought in readings or [person.words[:_NAME_WORDS_MAX]]:
        for start, end in _locate_name(sought, words):
            if name_words.CLAUSE_END.search(folded, matches[start].end(), matches[end - 1].start()):
                continue
            name_end = _skip_patronymic(words, end)
            written = describe_person(" ".join(words[start:name_end]), may_be_declined=True)
            if person.readings:  # folded words no longer show which of them are the names
                nearby = [*words[max(0, start - 2) : start], *words[start + 1 : end - 1], *words[end : end + 2]]
                further = [word for word in nearby if any(compare_words(name, word) for name in person.names)]
                further += filter(name_words.is_given_name, words[start + 1 : end - 1] if end - start == 3 else ())
                names = words[start], words[end - 1]
                written = replace(written, readings=(names,), names=(*dict.fromkeys([*names, *further]),))
            verdict = compare_persons(person, replace(written, born=_read_birth(folded, matches[name_end - 1].end())))
            if len(sought) == 1 and verdict.sameness == Sameness.SAME:  # the text may go on with any given name
                verdict = verdict._replace(sameness=Sameness.POSSIBLY, doubt="part_of_name")
            yield verdict._replace(is_in_text=True)


def _locate_name(sought: Sequence[str], words: Sequence[str]) -> Iterator[tuple[int, int]]:
    """Yield where the words of a name begin and end."""
    is_sought = [any(compare_words(part, word) for part in sought) for word in words]
    for start in (index for index, is_found in enumerate(is_sought) if is_found):
        for end in range(start + len(sought), min(start + len(sought) + 2, len(words)) + 1):
            window = words[start:end]
            others = [word for word, is_found in zip(window, is_sought[start:end], strict=True) if not is_found]
            is_father = not _CHILD_WORDS.isdisjoint(words[end : end + 1])  # "Boboyev Olim Rustam o‘g‘li"
            is_father |= _BEFORE_FATHER.search(" ".join(words[max(0, start - 2) : start])) is not None
            if is_father or not is_sought[end - 1]:
                continue
            if _may_stand_within_name(others) and compare_names(sought, window):
                yield start, end
                break


def _may_stand_within_name(words: Sequence[str]) -> bool:
    """Return whether these words may stand between a given name and its surname: a patronymic, or a further name."""
    if len(words) != 1:
        return not words or words[-1] in _CHILD_WORDS
    is_other_person = name_words.is_surname(words[0]) or words[0] in name_words.CONJUNCTIONS
    return words[0] in name_words.SECOND_HALVES or not is_other_person


def _skip_patronymic(words: Sequence[str], end: int) -> int:
    """Return where a name ends, if a patronymic may follow its other words at `end`."""
    following = words[end : end + 2]
    if following[1:] and following[1] in _CHILD_WORDS:
        return end + 2
    return end + 1 if following and describe_person(following[0]).fathers else end


def _read_birth(folded: str, position: int) -> str:
    """Return the date of birth that directly follows a name, or ""."""
    rest = folded[position : position + _BIRTH_CHARS].lstrip(" ,(-–—")
    birth = next(list_possible_births(rest), None)
    if birth is None or birth.start or not is_certain_birth(rest, birth):
        return ""
    return birth.date if birth.is_stated or birth.year <= LAST_LIKELY_BIRTH else ""
