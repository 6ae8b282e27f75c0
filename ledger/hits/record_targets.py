"""Finds the plates, phones, numbers and persons in a record that its desk should keep (SPEC.md 20.3)."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from keys.errors import UsageError
from ledger.hits.forms import (
    TargetMeaning,
    TextSelectors,
    find_numbers,
    group_by_text,
    list_compared,
    read_parts,
    read_selectors,
    unique_selectors,
)
from ledger.hits.keeping import NamedSelectors
from ledger.search.language.person_comparison import describe_person
from protocol.codec import Value
from protocol.field_meanings import field_meanings, is_never_matched, list_field_texts, texts_holding
from protocol.hit import Selector

_MARKED: Final = "marked "


class RecordVersion(NamedTuple):
    """A record from one time on."""

    time_ms: int
    fields: Mapping[str, Value]
    is_retracted: bool = False


def read_record(type_name: str, fields: Mapping[str, Value]) -> TextSelectors:
    """Read those fields of a record that its schema declares as `matched`.

    Free text is ignored, because it may name a source. Witnesses and victims yield no selectors.
    """
    selectors, unread = list[Selector](), list[str]()
    if not is_never_matched(type_name, fields):
        for text in _list_values(type_name, fields):
            try:
                text_selectors = read_selectors(text)
            except UsageError:
                text_selectors = find_numbers(text)
            parts = read_parts(text, text_selectors)
            selectors += (*text_selectors, *parts.selectors)
            unread += parts.unread if text_selectors or parts.selectors else [text]
    return TextSelectors(unique_selectors(selectors), unread)


def list_doubtful_births(selectors: Iterable[Selector]) -> list[TargetMeaning]:
    """Return the persons who are compared with a year that the wanted list does not take for their year of birth.

    That is a car's in "Ergashev Bobur, Nexia 2008". The selector stays, since "Ergashev Bobur, Termez, 1980" is right.
    """
    persons = []
    for selector, *_further in group_by_text(selectors):
        person = next((meaning for meaning in list_compared(selector) or () if meaning.kind == "person"), None)
        described = describe_person(selector.text, may_be_declined=True) if person else None
        if person and described and not described.born.startswith(person.year):
            persons.append(person._replace(value=described.name))
    return persons


def read_history(type_name: str, versions: Sequence[RecordVersion]) -> NamedSelectors:
    """Return what the last of a record's versions names, and since when each selector has been named."""
    selectors, entered_ms = list[Selector](), dict[str, int]()
    for version in versions:
        before = {selector.forms[0] for selector in selectors}
        selectors = [] if version.is_retracted else read_record(type_name, version.fields).selectors
        entered_ms |= {selector.forms[0]: version.time_ms for selector in selectors if selector.forms[0] not in before}
    return NamedSelectors(selectors, entered_ms, len(versions) > 1)


def reason_for_mark(mark: str) -> str:
    """Return the `why` of a record's targets. It tells those who cannot read the record that it is marked."""
    return _MARKED + mark if mark else ""


def mark_of_reason(why: str) -> str:
    """Return the mark that `reason_for_mark` has put into a target, or ""."""
    return why.removeprefix(_MARKED) if why.startswith(_MARKED) else ""


def _list_values(type_name: str, fields: Mapping[str, Value]) -> Iterator[str]:
    birth_year = "".join(list_field_texts(fields.get("date_of_birth")))[:4]
    for field, text in texts_holding(fields, "plate", "phone", "number", "own_name", "person", "target"):
        # In a type that is unknown here, a field called `number` may count anything.
        is_doubtful = field.kind == "number" and field.path not in field_meanings(type_name)
        if is_doubtful or not field.is_matched:
            continue
        lacks_year = field.kind == "own_name" and birth_year not in text
        yield f"{text} {birth_year}" if lacks_year else text
