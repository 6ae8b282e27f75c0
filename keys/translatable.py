"""Messages that keep their template and values, so that they can be translated later.

    told("{path} is no hamkor home", path=path)

returns the English text as a `str`. To translate it, its `template` is looked up and its `values` are filled in again.
A value that is itself such a message, or an error, is translated too. Plain text never is.
"""

import re
from collections.abc import Iterable, Mapping
from functools import reduce
from typing import Final

_PLACEHOLDER: Final = re.compile(r"\{(\w+)\}")
_SENTENCE_WITH_ADVICE: Final = "{message} {advice}"
_CLAUSE_WITH_ADVICE: Final = "{message}; {advice}"


class Told(str):
    """An English message that remembers its template and the values that were filled in."""

    template: str
    values: Mapping[str, str]

    def __new__(cls, text: str) -> "Told":
        """Create a message without values, whose text is its own template."""
        message = super().__new__(cls, text)
        message.template, message.values = text, {}
        return message


def told(template: str, /, **values: object) -> Told:
    """Fill the placeholders of `template` with `values`, and return a message that can be translated later."""
    texts = {name: _to_text(value) for name, value in values.items()}
    message = Told(filled(template, texts) if texts else template)
    message.template, message.values = template, texts
    return message


def with_advice(message: str, advice: str) -> Told:
    """Append what to type at a terminal to a message, such that `split_advice` can take it off again."""
    template = _SENTENCE_WITH_ADVICE if message.endswith((".", ":", "!", "?")) else _CLAUSE_WITH_ADVICE
    return told(template, message=message, advice=advice)


def split_advice(message: str) -> tuple[str, str]:
    """Return the two parts that `with_advice` joined, or the whole message and ""."""
    if isinstance(message, Told) and message.template in (_SENTENCE_WITH_ADVICE, _CLAUSE_WITH_ADVICE):
        return message.values.get("message", ""), message.values.get("advice", "")
    return message, ""


def either(choices: Iterable[str]) -> Told:
    """Join alternatives, each translated by itself: "officer or admin"."""
    return reduce(lambda so_far, word: told("{one} or {other}", one=so_far, other=word), map(told, choices))


def listed(words: Iterable[str]) -> Told:
    """Join words with commas, each translated by itself: "officer, auditor"."""
    return reduce(lambda so_far, word: told("{one}, {other}", one=so_far, other=word), map(told, words))


def parted(text: str) -> object:
    """Serialize a message as lists, maps and text, for another process; see `joined`. Plain text is unchanged."""
    if not isinstance(text, Told):
        return text
    return [text.template, {name: parted(value) for name, value in text.values.items()}]


def joined(parts: object) -> Told | None:
    """Rebuild a message that `parted` serialized. Return None for plain text or any other value."""
    match parts:
        case [str() as template, dict() as values]:
            return told(template, **{str(name): joined(value) or str(value) for name, value in values.items()})
        case _:
            return None


def filled(template: str, values: Mapping[str, str]) -> str:
    """Fill the placeholders of a template. Braces in a value are not expanded, and unknown placeholders stay."""
    return _PLACEHOLDER.sub(lambda match: str(values.get(match[1], match[0])), template)


def _to_text(value: object) -> str:
    """Convert a placeholder's value to text, keeping messages and the texts of errors translatable."""
    if isinstance(value, OSError) and value.strerror:
        return Told(value.strerror)  # without the file name, which the message gives separately
    if isinstance(value, Exception) and value.args and isinstance(value.args[0], Told):
        return value.args[0]
    return value if isinstance(value, str) else str(value)
