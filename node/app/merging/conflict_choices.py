"""Puts the conflicts of a record into words: for each one a title, and the values among which to choose."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from node.text.field_lines import lines_of
from node.text.i18n import _
from node.text.labels import label, page_lines, value_text
from node.text.prompter import shows_codes

if TYPE_CHECKING:
    from node.api.calls.element_conflicts import ElementConflict
    from node.api.calls.records import ConflictRow, ShowAnswer
    from node.api.calls.rows import FieldValue, FieldVersion


class ConflictChoice(NamedTuple):
    text: str
    version: "FieldVersion"


class WordedConflict(NamedTuple):
    """A conflict about a field, or about one of its elements."""

    field: str
    name: str  # what to give to `--take`: the field's name, or one such as "items[0]"
    title: str
    choices: list[ConflictChoice]


def worded_conflicts(record: "ShowAnswer | ConflictRow") -> Iterator[WordedConflict]:
    """Yield a record's conflicts. Of a list or map that has merged, only the elements in conflict are yielded."""
    merged_fields = record.get("element_conflicts") or {}
    for field, versions in (record.get("conflicts") or {}).items():
        if field not in merged_fields:
            yield WordedConflict(field, field, field if shows_codes() else label(field), _choices(field, versions))
            continue
        for element in merged_fields[field]["elements"]:
            last_key = [field, *(part for part in element["path"] if isinstance(part, str))][-1]
            yield WordedConflict(
                field, element["name"], _title(field, element), _choices(last_key, element["versions"])
            )


def _title(field: str, element: "ElementConflict") -> str:
    """Return a title such as "seized, No. 1" or "handling, TLP". A script gets the element's name."""
    if shows_codes():
        return element["name"]
    parts = [
        label(part) if isinstance(part, str) else _("No. {number}").format(number=part + 1) for part in element["path"]
    ]
    return ", ".join([label(field), *parts])


def _choices(name: str, versions: Sequence["FieldVersion"]) -> list[ConflictChoice]:
    """Return the text of each version. If the usual words hide a difference, all the parts are spelled out."""
    texts = [_version_text(name, version) for version in versions]
    if len(set(texts)) < len(texts):
        texts = [_all_parts(version.get("value")) or text for version, text in zip(versions, texts, strict=True)]
    return list(map(ConflictChoice, texts, versions, strict=False))


def _version_text(name: str, version: "FieldVersion") -> str:
    if "repeat" in version:
        return _("leave it out: it is in the list already")
    if version.get("removed"):
        return _("removed")
    value = version.get("value")
    if isinstance(value, str):
        return value if shows_codes() else page_lines(name, value)
    return "; ".join(page_lines(name, value).split("\n"))


def _all_parts(value: "FieldValue") -> str:
    if not isinstance(value, (list, dict)):
        return ""
    return ", ".join(f"{label(name)} {value_text(text)}" for name, text in lines_of(value, ""))
