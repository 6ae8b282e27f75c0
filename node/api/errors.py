"""Carries errors from a node to the command that asked, which raises them again in the user's language."""

from collections.abc import Mapping
from typing import cast

from keys import errors
from keys.errors import AdmissionError, FormatError, HamkorError, LocalError
from keys.translatable import joined, parted, told
from protocol.codec import Value


def error_value(error: HamkorError) -> dict[str, Value]:
    """An error as it goes to the client."""
    told_in_parts = cast("Value", parted(error.told))
    value: dict[str, Value] = {"kind": type(error).__name__, "message": str(error), "told": told_in_parts}
    return value | {"reason": error.reason} if isinstance(error, AdmissionError) else value


def raised(error: Mapping[str, Value]) -> HamkorError:
    """The error that the node reported, as an error of the same class. A node of 0.1 gives its text alone."""
    kind, message = str(error.get("kind")), joined(error.get("told")) or told(str(error.get("message")))
    error_class = getattr(errors, kind, LocalError)
    if error_class is AdmissionError:
        return AdmissionError(str(error.get("reason", "")), message)
    if error_class is errors.DamagedError:  # where in the store, is of use there only
        return errors.StorageError(message)
    if isinstance(error_class, type) and issubclass(error_class, HamkorError):
        return error_class(message)
    return LocalError(message)


def not_understood() -> FormatError:
    """The error for an answer whose form this program does not know."""
    return FormatError("the node's answer is not understood; command line and node differ in version")
