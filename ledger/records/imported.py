"""What imports write into records besides their content, and how that content is compared."""

import re
from collections.abc import Mapping
from functools import lru_cache
from hashlib import blake2b
from typing import Final

from keys.patterns import LazyPattern
from protocol.codec import Value

DIGEST_BYTES: Final = 16
IMPORT_FIELDS: Final = frozenset({"import_id", "import_file", "import_key", "import_source"})  # a record's origin
_NOT_CONTENT: Final = IMPORT_FIELDS | {"links", "tags"}  # these two are changed by steps of their own
_AUTOMATIC_REASON: Final = LazyPattern(r"import of .* undone|no longer in the source .*", re.DOTALL)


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


def _in_order(value: Value) -> object:
    """Return a value with each map as a tuple of its sorted pairs. This takes a third of the time of encoding it."""
    if isinstance(value, dict):
        return tuple(sorted([(name, part if type(part) is str else _in_order(part)) for name, part in value.items()]))
    return [part if type(part) is str else _in_order(part) for part in value] if isinstance(value, list) else value


def undo_reason(file_name: str) -> str:
    """Return the reason with which `import --undo` retracts a record."""
    return f"import of {file_name} undone"


def absence_reason(source: str) -> str:
    """Return the reason with which `import --whole` retracts a record."""
    return f"no longer in the source {source}"


def is_retracted_by_import(reason: str) -> bool:
    """Return whether a reason is one of the two above. Nobody has then judged the record, so its row may come again."""
    return _AUTOMATIC_REASON.fullmatch(reason) is not None
