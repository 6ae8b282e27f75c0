"""Reads all the fields of a form before it refuses any, so that the officer sees every mistake at once."""

from collections.abc import Callable, Mapping, Sequence

from keys.errors import UsageError


class FormErrors(UsageError):  # noqa: N818  # it stands for several
    """The errors of a form's fields, in their order."""

    def __init__(self, errors: Sequence[UsageError]) -> None:
        super().__init__(errors[0].told)
        self.errors = errors


def read_every[Value](readers: Mapping[str, Callable[[], Value]]) -> dict[str, Value]:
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
