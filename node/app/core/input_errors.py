"""Reports what a person typed wrongly as a UsageError."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from keys.errors import FormatError, UsageError
from keys.patterns import LazyPattern
from keys.translatable import translatable

_ID: Final = LazyPattern(r"[0-9a-f]{1,64}")


@contextmanager
def as_usage_error() -> Iterator[None]:
    """Turn a FormatError into a UsageError: in this block, the bad value was typed by the user."""
    try:
        yield
    except FormatError as error:
        raise UsageError(error.told) from None


def parse_id_prefix(prefix: str) -> str:
    """Return an id prefix in lower case and without surrounding spaces. Raises UsageError if it is not one."""
    normalized = prefix.strip().lower()
    if _ID.fullmatch(normalized) is None:
        raise UsageError("{id} is not an id: an id is up to 64 characters from 0-9 and a-f", id=repr(prefix))
    return normalized


def step_named_error(prefix: str, record: bytes) -> UsageError:
    """Return the refusal of a step's id by a command that would change the whole record."""
    return UsageError(
        "{id} is a step on record {record}, and this command would act on the whole record; nothing was written",
        id=prefix,
        record=record.hex()[:7],
        hint=translatable("if you mean the record, give its id"),
    )


def sealed_step_error(step_id: str, record: bytes) -> UsageError:
    """Return the error for adding anything but a comment to a sealed step whose record has other readers."""
    return UsageError(
        "{id} is sealed apart from its record {record}. You can comment on it; anything else goes on the record, "
        "for all its readers",
        id=step_id[:7],
        record=record.hex()[:7],
    )
