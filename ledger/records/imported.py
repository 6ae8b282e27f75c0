"""What imports write into records besides their content, and how that content is compared.

A **register** is a table that comes again, and each import of it is an **edition**. A record names its register in
`import_source`, and its edition's id in `import_edition`. A correction sets that field to a sentence with the id, and a
retraction or restoration has the same sentence in its reason. So the ledger alone says what an edition has signed.

One change to many records is an edition too. Each of its steps has its id in the field `edition`.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from hashlib import blake2b
from typing import Final, NamedTuple

from keys.patterns import LazyPattern
from protocol.codec import Value

DIGEST_BYTES: Final = 16
EDITION: Final = "edition"
IMPORT_FIELDS: Final = frozenset({"import_id", "import_file", "import_key", "import_source", "import_edition"})
_NOT_CONTENT: Final = IMPORT_FIELDS | {"links", "tags"}  # these two are changed by steps of their own
_AUTOMATIC_REASON: Final = LazyPattern(r"import of .* undone|no longer in the source .*", re.DOTALL)
_ABSENCE: Final = "no longer in the source "
_EDITION: Final = LazyPattern(r"(?:.*: )?import of (.*) \(edition ([0-9a-f]{7})\)( undone)?", re.DOTALL)
_CHANGE_OF_MANY: Final = LazyPattern("([0-9a-f]{7})( undone)?")
_GENERATED_NAME: Final = LazyPattern(r".* #[0-9a-f]{7}", re.DOTALL)


class EditionStep(NamedTuple):
    """A step of an edition. One that no import has signed has no file, and the action "changed" or "undone"."""

    edition: str
    file: str
    action: str  # "corrected", "gone", "restored", "moved" to a register or key, or "undone" if it takes one back


def row_content(fields: Mapping[str, Value]) -> dict[str, Value]:
    """Return the fields that say what a record means, without those that say how it was written."""
    return {name: value for name, value in fields.items() if _is_content(name)}


@lru_cache(256)
def _is_content(name: str) -> bool:
    return name not in _NOT_CONTENT and not name.endswith("_as_written")


def content_digest(agency: str, type_name: str, fields: Mapping[str, Value]) -> bytes:
    """Return a hash that is equal for an agency's records with the same content, whichever file they came from."""
    content = [
        (name, value if type(value) is str else _in_order(value)) for name, value in fields.items() if _is_content(name)
    ]
    return blake2b(ascii([agency, type_name, sorted(content)]).encode(), digest_size=DIGEST_BYTES).digest()


def row_digest(agency: str, type_name: str, fields: Mapping[str, Value]) -> bytes:
    """Return the `content_digest` without the mark, since a table may lose its stamp and still have the same rows."""
    content = {name: value for name, value in fields.items() if name != "handling"} if "handling" in fields else fields
    return content_digest(agency, type_name, content)


def short_hash(digest: bytes) -> int:
    """Return the start of a hash as a number that SQLite can store."""
    return int.from_bytes(digest[:7])


def _in_order(value: Value) -> object:
    """Return a value with each map as a tuple of its sorted pairs. This takes a third of the time of encoding it."""
    if isinstance(value, dict):
        return tuple(sorted([(name, part if type(part) is str else _in_order(part)) for name, part in value.items()]))
    return [part if type(part) is str else _in_order(part) for part in value] if isinstance(value, list) else value


def register_name(fields: Mapping[str, Value]) -> str:
    """Return the name of a record's register. Up to 0.9.0 few records had one, and their file stands for it."""
    return str(fields.get("import_source") or fields.get("import_file") or "")


def register_of(agency: str, type_name: str, fields: Mapping[str, Value]) -> int:
    return register_key(agency, type_name, register_name(fields))


@lru_cache(64)
def register_key(agency: str, type_name: str, name: str) -> int:
    """Return the number under which the index has a register. Asking by it tells a node no name."""
    return short_hash(blake2b(ascii([agency, type_name, name]).encode()).digest())


def generate_name(file_name: str, edition: str) -> str:
    """Return the name of a register that nobody has named."""
    return f"{file_name} #{edition}"


def given_name(fields: Mapping[str, Value]) -> str:
    """Return the name that somebody has given a record's register, or ""."""
    name = str(fields.get("import_source") or "")
    return "" if _GENERATED_NAME.fullmatch(name) else name


def describe_edition(file_name: str, edition: str, *, is_undone: bool = False) -> str:
    """Return the sentence by which a step names its edition, or the one that it takes back."""
    return f"import of {file_name} (edition {edition}){' undone' * is_undone}"


def absence_reason(register: str, edition_sentence: str) -> str:
    """Return the reason with which a record is retracted because its row is gone."""
    return f"{_ABSENCE}{register}: {edition_sentence}"


def is_absence(reason: str) -> bool:
    return reason.startswith(_ABSENCE)


def edition_of_record(fields: Mapping[str, Value], author: bytes, time_ms: int) -> str:
    """Return the id of the edition that wrote a record. Up to 0.9.0, that is whatever a key signed at one time."""
    return str(fields.get("import_edition") or blake2b(author + b"%d" % time_ms).hexdigest()[:7])


def edition_of_step(step: str, fields: Mapping[str, Value]) -> EditionStep | None:
    """Return what a step did for an edition, or None if it belongs to none."""
    if isinstance(stated := fields.get(EDITION), str) and (named := _CHANGE_OF_MANY.fullmatch(stated)):
        return EditionStep(named[1], "", "undone" if named[2] else "changed")
    values = fields.get("set") if step == "amend" else None
    sentence = values.get("import_edition") if isinstance(values, dict) else step == "retract" and fields.get("reason")
    if not (isinstance(sentence, str) and (named := _EDITION.fullmatch(sentence))):
        return None
    if named[3]:
        action = "undone"
    elif isinstance(values, dict):
        is_moved = not row_content(values) and not values.keys().isdisjoint({"import_source", "import_key"})
        action = "moved" if is_moved else "corrected"
    else:
        action = "restored" if fields.get("undo") else "gone"
    return EditionStep(named[2], named[1], action)


def is_retracted_by_import(reason: str) -> bool:
    """Return whether an import or its undo gave this reason. Nobody has judged such a record, so its row may return."""
    return _AUTOMATIC_REASON.fullmatch(reason) is not None
