"""Reads all the fields of a form before it refuses any, so that the officer sees every mistake at once."""

from collections.abc import Callable, Mapping, Sequence
from typing import TypeVar

from keys.errors import UsageError

_Value = TypeVar("_Value")


class FormErrors(UsageError):  # noqa: N818  # it stands for several
    """The errors of a form's fields, in their order."""

    def __init__(self, errors: Sequence[UsageError]) -> None:
        super().__init__(errors[0].told)
        self.errors = errors


def read_every(readers: Mapping[str, Callable[[], _Value]]) -> dict[str, _Value]:
    """Return what each function returns, under its name. Raises FormErrors with the errors of all of them."""
    values, errors = {}, []
    for name, read in readers.items():
        try:
            values[name] = read()
        except UsageError as error:
            errors.append(error)
    if errors:
        raise FormErrors(errors)
    return values
