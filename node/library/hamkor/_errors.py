"""The library's errors, sorted by what a program should do next."""

from collections.abc import Mapping, Sequence
from typing import Any, Final

from hamkor._results import Notice
from keys.errors import (
    AdmissionError,
    BusyError,
    ClockError,
    HamkorError,
    HomeInUseError,
    IndexBehindError,
    MarkNotSavedError,
    StorageError,
)
from keys.translatable import TranslatableMessage
from node.app.core.interaction import QuestionKind, RiskError
from node.text.notices import notice_of

_PASSING: Final = (BusyError, ClockError, HomeInUseError, IndexBehindError, MarkNotSavedError, StorageError, OSError)
_PASSING_REFUSALS: Final = ("moved", "uncertified")  # the certificate may be on its way


class Error(HamkorError):
    """The base of all errors of the library. Each says whether the call has signed something."""

    is_signed = False
    id: str | None = None  # of the first entry that the call has signed
    notices: tuple[Notice, ...] = ()  # up to the failure

    def __init__(self, message: str = "") -> None:
        super().__init__(TranslatableMessage(message))

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (str(self),), vars(self)  # a pool of processes passes errors on


class RefusedError(Error):
    """The call is wrong, and would be refused again. `problems` has a sentence for each invalid field or row."""

    problems: tuple[str, ...] = ()
    risk = ""  # if nobody has accepted a risk: the word by which `allow=` takes it


class UnavailableError(Error):
    """The node cannot do this now. Repeat the call later."""


class IncompleteError(UnavailableError):
    """The node lacks records that the program should get, so that "nothing" or a total would be false."""

    doubts: Mapping[str, Any] = {}  # as in `Rows`


class UnconfirmedError(Error):
    """The entry `id` is signed, but the call failed afterwards. Do not write it again, except with the same `once`.

    If the node lacks it, it is kept with the key, and is sent before the key's next write.
    """


class VerificationError(Error):
    """A ledger or a proof does not hold. `reason` is one word; "damaged" is no evidence against anybody."""

    reason = ""
    details: tuple[str, ...] = ()


def refusal(message: str, problems: Sequence[str]) -> RefusedError:
    """Return an error whose text names the first problems."""
    error = RefusedError("\n  ".join([message, *problems[:10]]))
    error.problems = tuple(problems)
    return error


def sort_error(cause: HamkorError | OSError, notices: Sequence[Notice], *, is_signed: bool) -> Error:
    """Return the library's error for that of an action. The advice on what to type at a terminal is left out."""
    if isinstance(cause, Error):
        return cause
    message = notice_of(cause).text if isinstance(cause, HamkorError) else str(cause)
    if is_signed:
        return UnconfirmedError(message)
    if isinstance(cause, _PASSING) or (isinstance(cause, AdmissionError) and cause.reason in _PASSING_REFUSALS):
        return UnavailableError(message)
    if isinstance(cause, RiskError):
        options = "to=, publish=True" if cause.kind is QuestionKind.PUBLISH else f'allow="{cause.kind}"'
        error = RefusedError(f"{message} ({options})")
        error.risk = str(cause.kind)
        return error
    return refusal(message, [str(notice) for notice in notices if notice.kind == "invalid_field"])
