"""Says which plate, phone or person a text or a record names, and whether two of them are the same.

Plates and phones are the same if their numbers are. `compare_persons` decides for people, and `Likeness` grades its
verdicts. If one of the two has no year of birth, they may be namesakes, and whoever shows the match must say so.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Final, NamedTuple

from keys.patterns import LazyPattern
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import substance_of
from ledger.search.language.name_words import is_given_name, is_surname
from ledger.search.language.person_comparison import (
    PersonDescription,
    PersonVerdict,
    Sameness,
    compare_persons,
    describe_person,
)
from ledger.search.language.same_name import NameAgreement, compare_names
from ledger.search.language.selectors import phone_written, phones, plate_key, plates
from ledger.search.language.targets import read_target, read_target_numbers
from ledger.search.query_limits import fit_query
from ledger.search.record_persons import describe_field_text, find_person
from node.api.calls.rows import Fields
from node.api.calls.search import SearchMatch
from node.text.entities import entities_in
from node.text.field_lines import lines_of
from node.text.i18n import _
from protocol.field_meanings import texts_holding

_NUMBER_FILTER: Final = LazyPattern(r"(?:(plate|phone):)?([^:]*)", re.IGNORECASE)
_PHONE_LETTERS: Final = LazyPattern(r"[\d\s()+.-]+")


class Likeness(IntEnum):
    """How surely a record is about a subject, from least to most."""

    OTHER = 0  # it names somebody or something else
    DOUBTFUL = 1  # possibly the same person: another patronymic or day of birth, or perhaps a relative
    SIMILAR = 2  # a similar spelling or number
    IN_TEXT = 3  # only a text mentions it
    NAME_ONLY = 4  # the name agrees, and a year of birth is missing
    SAME = 5


@dataclass(frozen=True, slots=True)
class Subject:
    """A plate, phone or person. Two are equal if they differ only in script, spaces, ё or the order of words."""

    kind: str  # "Vehicle", "Phone" or "Person"; "Number" for any other words that only the wanted list has answered
    key: str
    year: str = ""  # of birth
    name: str = field(default="", compare=False)  # as it is shown, without the year
    person: PersonDescription | None = field(default=None, compare=False)  # with the patronymic and the whole date

    @classmethod
    def of_person(cls, person: PersonDescription) -> "Subject":
        return cls("Person", person.key, person.year, person.name, person)

    @property
    def text(self) -> str:
        """The words that name this subject, in a search or in a form."""
        return f"{self.name} {self.year}".strip()

    @property
    def query(self) -> str:
        """The query that finds its records. A year of birth would hide those that state none."""
        return {"Vehicle": f"plate:{self.key}", "Phone": f"phone:{self.key}"}.get(self.kind, self.name)

    @property
    def safe_query(self) -> str:
        """The query for a subject from a record's field. A name or an odd number must not be read as a filter."""
        is_number = self.kind != "Person" and self.key in (*plates(self.key), *phones(self.key))
        return self.query if is_number else fit_query(self.name.translate(str.maketrans(':"@', "   ")))

    @property
    def words(self) -> str:
        """What `read_subject` reads as this subject, even if a plate has an unusual shape."""
        return self.query if self.kind == "Vehicle" and not plates(self.key) else self.text

    def is_mentioned_in(self, records: Iterable[Fields]) -> bool:
        """Return whether a record or its remarks may be about it, by any field or text."""
        if self.person is not None:
            return find_person(self.person, records).sameness != Sameness.DIFFERENT
        lines = (line for fields in records for _name, line in lines_of(fields, ""))
        return any(self.key in (*plates(line), *phones(line), *line.upper().split()) for line in lines)

    def compare(self, other: "Subject") -> Likeness:
        if self.person is not None and other.person is not None:
            return grade_verdict(compare_persons(self.person, other.person))
        return Likeness.SAME if self == other else Likeness.OTHER


class Mention(NamedTuple):
    """A subject in a field of a record."""

    subject: Subject
    field: str
    text: str  # as it is written there


def read_subject(words: str) -> Subject | None:
    """Return the subject that a search is for, or None if its words are not exactly one plate, phone or name.

    Any two words may be a name. Only the records can tell whether they are.
    """
    if (match := _NUMBER_FILTER.fullmatch(words.strip())) is None:
        return None
    kind, text = (match[1] or "").lower(), match[2]
    plate = plate_key(text)
    if plate and kind != "phone" and _is_whole_plate(text, plate, is_declared=kind == "plate"):
        return Subject("Vehicle", plate, name=plate)
    if kind != "plate" and _PHONE_LETTERS.fullmatch(text) and (phone := phone_written(text)):
        return Subject("Phone", phone, name=phone)
    if kind or '"' in text or "@" in text:
        return None
    person = describe_person(text)
    return Subject.of_person(person) if person.readings else None


def _is_whole_plate(text: str, plate: str, *, is_declared: bool) -> bool:
    """Return whether a text is one plate. After "plate:" (`is_declared`), it need not have a known pattern."""
    return plates(text) == [plate] or (is_declared and not _is_fragment(plate))


def is_unlikely_name(words: str) -> bool:
    """Return whether `read_subject` takes these words for a name, although they look ordinary or include a drug."""
    subject = read_subject(words)
    if subject is None or subject.kind != "Person":
        return False
    folded = words_of(fold(words))
    is_written_as_name = subject.year or subject.name.istitle()
    has_name = is_written_as_name or any(is_surname(word) or is_given_name(word) for word in folded)
    return not has_name or any(map(substance_of, folded))


def mentions_in(fields: Fields, kinds: Collection[str] = ("Person", "Vehicle", "Phone")) -> Iterator[Mention]:
    """Yield the subjects in a record's fields. The names of a person's own record get its date of birth."""
    if "Person" in kinds:
        for named in texts_holding(fields, "own_name", "person"):
            yield Mention(Subject.of_person(describe_field_text(fields, named)), named.field.name, named.text)
    for name, kind, _tie, text in entities_in(fields):
        if kind in kinds and kind != "Person":
            key = (plate_key(text) if kind == "Vehicle" else phone_written(text)) or text
            yield Mention(Subject(kind, key, name=key), name, text)
    for target in texts_holding(fields, "target"):
        subject = read_subject(target.text)
        if subject is not None and subject.person is not None:
            is_person = bool(read_target(target.text).persons)  # «Кобальт белый, г/н 30 В 714 КА» is none
            subject = Subject.of_person(describe_field_text(fields, target)) if is_person else None
        if subject is not None and subject.kind in kinds:
            yield Mention(subject, target.field.name, target.text)


def judge_match(subject: Subject, match: SearchMatch, mentions: Sequence[Mention]) -> Likeness:
    """Return how surely a match of the subject's query is about the subject.

    The index also finds values that were corrected away, and words from the names of two different people.
    """
    if subject.person is not None:
        verdict = compare_with_match(subject.person, match)
        if verdict.doubt == "part_of_name" and not subject.person.readings:  # the record has more than the nickname
            return Likeness.IN_TEXT
        return grade_verdict(verdict)
    targets = (read_target_numbers(target.text) for target in texts_holding(match["fields"], "target"))
    is_targeted = any(number.value == subject.key for numbers in targets for number in numbers)  # beside its make, say
    if is_targeted or any(mention.subject == subject for mention in mentions):
        return Likeness.SAME
    if subject.is_mentioned_in(_list_fields(match)):
        return Likeness.IN_TEXT
    return Likeness.SIMILAR if match.get("alike") else Likeness.OTHER


def compare_with_match(person: PersonDescription, match: SearchMatch) -> PersonVerdict:
    """Return whether a record, with its remarks, names a person."""
    return find_person(person, _list_fields(match))


def _list_fields(match: SearchMatch) -> list[Fields]:
    return [entry["fields"] for entry in (match, *match.get("remarks", ()))]


def grade_verdict(verdict: PersonVerdict) -> Likeness:
    """Return the likeness of two persons. A lone surname is too little to list a record as that person's."""
    if verdict.sameness == Sameness.DIFFERENT or verdict.doubt == "part_of_name":
        return Likeness.OTHER
    if verdict.sameness == Sameness.POSSIBLY:
        return Likeness.DOUBTFUL
    if verdict.is_in_text:
        return Likeness.IN_TEXT
    if not verdict.is_spelt_alike:
        return Likeness.SIMILAR
    return Likeness.SAME if verdict.is_dated else Likeness.NAME_ONLY


def is_same_name(subject: Subject, other: Subject) -> bool:
    """Return whether two subjects differ at most in the year of birth."""
    return (subject.kind, subject.key) == (other.kind, other.key)


def describe_likeness(likeness: Likeness) -> str:
    """Return why a record may be about something else; "" if it surely is about the subject."""
    caveats = {
        Likeness.DOUBTFUL: _("possibly another person"),
        Likeness.SIMILAR: _("similar spelling"),
        Likeness.IN_TEXT: _("only in the text"),
        Likeness.NAME_ONLY: _("name only"),
    }
    return caveats.get(likeness, "")


def is_only_a_name(words: str, recorded_names: Sequence[str]) -> bool:
    """Return whether a search has no other words than these names, a patronymic and a date of birth."""
    person = describe_person(words)
    fathers_words = words_of(fold(" ".join(father.typed for father in person.fathers)))
    known_words = [*{*words_of(fold(" ".join(recorded_names))), *fathers_words}]
    return bool(recorded_names) and all(
        compare_names([word], known_words) == NameAgreement.SAME for word in person.words
    )


def _is_fragment(plate: str) -> bool:
    """Return whether a plate is so short that whoever types it is looking for plates that contain it."""
    return len(plate) < 7
