"""Says which plate, phone or person a text or a record names, and whether two of them are the same.

Plates and phones are the same if their numbers are. People are the same if name and year of birth agree. If one of the
two has no year, they may be namesakes, and whoever shows the match must say so.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from functools import lru_cache, reduce
from itertools import product
from typing import Final, NamedTuple

from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import substance_of
from ledger.search.language.name_words import FILLERS, is_given_name, is_surname
from ledger.search.language.person_names import read_person
from ledger.search.language.same_name import NameAgreement, compare_names
from ledger.search.language.selectors import phone_written, phones, plate_key, plates
from ledger.search.language.sounds import respellings, spell_hard_signs
from ledger.search.one_name import OWN_NAME_FIELDS
from node.api.calls.rows import Fields
from node.api.calls.search import SearchMatch
from node.text.entities import entities_in
from node.text.field_lines import lines_of
from node.text.i18n import _
from protocol.field_meanings import texts_holding

_NUMBER_FILTER: Final = re.compile(r"(?:(plate|phone):)?([^:]*)", re.IGNORECASE)
_PHONE_LETTERS: Final = re.compile(r"[\d\s()+.-]+")
_YO_OR_YE: Final = re.compile("y[oe]")  # ё and е are one letter
_NAME_WORDS_MAX: Final = 5  # that are looked for in a text
_CACHED_NAMES_MAX: Final = 16  # the records of one person repeat a few names, which are slow to read


class Likeness(IntEnum):
    """How surely a record is about a subject, from least to most."""

    OTHER = 0  # it names somebody or something else
    SIMILAR = 1  # a similar spelling or number
    IN_TEXT = 2  # only a text mentions it
    NAME_ONLY = 3  # the name agrees, and a year of birth is missing
    SAME = 4


@dataclass(frozen=True, slots=True)
class Subject:
    """A plate, phone or person. Two are equal if they differ only in script, spaces, ё or the order of words."""

    kind: str  # "Vehicle", "Phone" or "Person"
    key: str
    year: str = ""  # of birth
    name: str = field(default="", compare=False)  # as it is shown, without the year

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
        return self.query if is_number else self.name.translate(str.maketrans(':"@', "   "))

    @property
    def words(self) -> str:
        """What `read_subject` reads as this subject, even if a plate has an unusual shape."""
        return self.query if self.kind == "Vehicle" and not plates(self.key) else self.text

    def occurs_in(self, text: str) -> bool:
        """Return whether a text mentions it. One word, such as a patronymic, may stand among those of a name."""
        if self.kind != "Person":
            return self.key in (*plates(text), *phones(text), *text.upper().split())
        parts, words = words_of(fold(self.name))[:_NAME_WORDS_MAX], words_of(fold(text))
        windows = (words[start : start + len(parts) + 1] for start in range(len(words)))
        return any(compare_names(parts, window) >= NameAgreement.WRITTEN_DECLINED for window in windows)

    def is_mentioned_in(self, records: Iterable[Fields]) -> bool:
        """Return whether a record or its remarks mention it, apart from the fields that name a person in plain form.

        There «Каримова Азиза» is a woman. In a text or an alert's target, she may be Каримов Азиз in the accusative.
        """
        for fields in records:
            people = [text for _field, kind, _tie, text in entities_in(fields) if kind == self.kind == "Person"]
            relatives = [text for text in people if not self._has_words_of(text)]
            for _name, line in lines_of(fields, ""):
                if self.occurs_in(reduce(lambda rest, relative: rest.replace(relative, ""), relatives, line)):
                    return True
        return False

    def _has_words_of(self, text: str) -> bool:
        """Return whether each word of its name is in a text in the same form, in any spelling."""
        written = words_of(fold(text))
        return all(compare_names([part], written) == NameAgreement.SAME for part in words_of(fold(self.name)))

    def compare(self, other: "Subject") -> Likeness:
        if self.kind != other.kind or (self.year and other.year and self.year != other.year):
            return Likeness.OTHER
        if self.key == other.key:
            return Likeness.SAME if self.kind != "Person" or (self.year and other.year) else Likeness.NAME_ONLY
        readings = product(_list_readings(self.name), _list_readings(other.name)) if self.kind == "Person" else ()
        sounds_alike = any(compare_names(ours, theirs) == NameAgreement.SAME for ours, theirs in readings)
        return Likeness.SIMILAR if sounds_alike else Likeness.OTHER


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
    if plate and kind != "phone" and (plates(text) == [plate] or (kind == "plate" and not _is_fragment(plate))):
        return Subject("Vehicle", plate, name=plate)
    if kind != "plate" and _PHONE_LETTERS.fullmatch(text) and (phone := phone_written(text)):
        return Subject("Phone", phone, name=phone)
    return _read_name(text) if not kind and '"' not in text and "@" not in text and read_person(text).pairs else None


def is_unlikely_name(words: str) -> bool:
    """Return whether `read_subject` takes these words for a name, although they look ordinary or include a drug."""
    subject = read_subject(words)
    if subject is None or subject.kind != "Person":
        return False
    folded = words_of(fold(words))
    has_name = subject.year or subject.name.istitle() or any(is_surname(word) or is_given_name(word) for word in folded)
    return not has_name or any(map(substance_of, folded))


def mentions_in(fields: Fields, kinds: Collection[str] = ("Person", "Vehicle", "Phone")) -> Iterator[Mention]:
    """Yield the subjects in a record's fields. The names of a person's own record get its date of birth."""
    born = str(fields.get("date_of_birth") or "")[:4]
    for name, kind, _tie, text in entities_in(fields):
        if kind not in kinds:
            continue
        if kind == "Person":
            yield Mention(_read_name(text, born if name in OWN_NAME_FIELDS and born.isdigit() else ""), name, text)
        else:
            key = (plate_key(text) if kind == "Vehicle" else phone_written(text)) or text
            yield Mention(Subject(kind, key, name=key), name, text)
    for target_field, text in texts_holding(fields, "target"):
        if (subject := read_subject(text)) is not None and subject.kind in kinds:
            yield Mention(subject, target_field.name, text)


def judge_match(subject: Subject, match: SearchMatch, mentions: Sequence[Mention]) -> Likeness:
    """Return how surely a match of the subject's query is about the subject."""
    others = [mention.subject for mention in mentions]
    likeness = max(map(subject.compare, others), default=Likeness.OTHER)
    if likeness != Likeness.OTHER or any(is_same_name(subject, other) for other in others):
        return likeness
    # The index also finds values that were corrected away, and words from the names of two different people.
    if subject.is_mentioned_in(entry["fields"] for entry in (match, *match.get("remarks", ()))):
        return Likeness.IN_TEXT
    return Likeness.SIMILAR if match.get("alike") and subject.kind != "Person" else Likeness.OTHER


def is_same_name(subject: Subject, other: Subject) -> bool:
    """Return whether two subjects differ at most in the year of birth."""
    return (subject.kind, subject.key) == (other.kind, other.key)


def describe_likeness(likeness: Likeness) -> str:
    """Return why a record may be about something else; "" if it surely is about the subject."""
    caveats = {
        Likeness.SIMILAR: _("similar spelling"),
        Likeness.IN_TEXT: _("only in the text"),
        Likeness.NAME_ONLY: _("name only"),
    }
    return caveats.get(likeness, "")


def has_name_words(typed_words: Iterable[str], texts: Sequence[str]) -> bool:
    """Return whether there are recorded names, and each folded word of a search is in them, in any spelling."""
    known_words = [*{*words_of(fold(" ".join(texts)))}]
    words = [word for word in typed_words if word.isalpha() and word[1:] and word not in FILLERS]
    return bool(texts) and all(compare_names([word], known_words) == NameAgreement.SAME for word in words)


@lru_cache(_CACHED_NAMES_MAX)
def _read_name(text: str, year: str = "") -> Subject:
    """Return the person in a text. One whose text has no surname and given name, such as a nickname, is that text."""
    person = read_person(text)
    name = " ".join(word.typed for word in person.pairs[0]) if person.pairs else text
    words = words_of(_YO_OR_YE.sub("e", fold(name)))
    return Subject("Person", " ".join(sorted(words)), year or person.year, name)


@lru_cache(_CACHED_NAMES_MAX)
def _list_readings(name: str) -> list[tuple[str, str]]:
    """Return each folded surname and given name that a name may be read and spelt as."""
    person = read_person(name)
    pairs = (*person.pairs, *person.variants)
    spellings = (
        [[word.folded, *respellings(word.typed), *spell_hard_signs(word.typed)] for word in pair] for pair in pairs
    )
    return [reading for surnames, given_names in spellings for reading in product(surnames, given_names)]


def _is_fragment(plate: str) -> bool:
    """Return whether a plate is so short that whoever types it is looking for plates that contain it."""
    return len(plate) < 7
