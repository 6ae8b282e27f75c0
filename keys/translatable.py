"""Messages that keep their template and values, so that they can be translated later.

    translatable("{path} is no hamkor home", path=path)

returns the English text as a `str`. To translate it, its `template` is looked up and its `values` are filled in again.
A value that is itself such a message, or an error, is translated too. Plain text never is.
"""

from collections.abc import Iterable, Mapping
from functools import reduce
from typing import Final

from keys.patterns import LazyPattern

_PLACEHOLDER: Final = LazyPattern(r"\{(\w+)\}")
_SENTENCE_WITH_ADVICE: Final = "{message} {advice}"
_CLAUSE_WITH_ADVICE: Final = "{message}; {advice}"


class TranslatableMessage(str):
    """An English message that remembers its template and the values that were filled in."""

    template: str
    values: Mapping[str, str]

    def __new__(cls, text: str) -> "TranslatableMessage":
        """Create a message without values, whose text is its own template."""
        message = super().__new__(cls, text)
        message.template, message.values = text, {}
        return message


def translatable(template: str, /, **values: object) -> TranslatableMessage:
    """Fill the placeholders of `template` with `values`, and return a message that can be translated later."""
    texts = {name: _to_text(value) for name, value in values.items()}
    message = TranslatableMessage(filled(template, texts) if texts else template)
    message.template, message.values = template, texts
    return message


def with_advice(message: str, advice: str) -> TranslatableMessage:
    """Append what to type at a terminal to a message, such that `split_advice` can take it off again."""
    template = _SENTENCE_WITH_ADVICE if message.endswith((".", ":", "!", "?")) else _CLAUSE_WITH_ADVICE
    return translatable(template, message=message, advice=advice)


def split_advice(message: str) -> tuple[str, str]:
    """Return the two parts that `with_advice` joined, or the whole message and ""."""
    if isinstance(message, TranslatableMessage) and message.template in (_SENTENCE_WITH_ADVICE, _CLAUSE_WITH_ADVICE):
        return message.values.get("message", ""), message.values.get("advice", "")
    return message, ""


def either(choices: Iterable[str]) -> TranslatableMessage:
    """Join alternatives, each translated by itself: "officer or admin"."""
    return reduce(
        lambda so_far, word: translatable("{one} or {other}", one=so_far, other=word), map(translatable, choices)
    )


def listed(words: Iterable[str]) -> TranslatableMessage:
    """Join words with commas, each translated by itself: "officer, auditor"."""
    return reduce(lambda so_far, word: translatable("{one}, {other}", one=so_far, other=word), map(translatable, words))


def serialize_message(text: str) -> object:
    """Serialize a message as lists, maps and text, for another process; see `deserialize_message`.

    Plain text is unchanged.
    """
    if not isinstance(text, TranslatableMessage):
        return text
    return [text.template, {name: serialize_message(value) for name, value in text.values.items()}]


def deserialize_message(parts: object) -> TranslatableMessage | None:
    """Rebuild a message that `serialize_message` serialized. Return None for plain text or any other value."""
    match parts:
        case [str() as template, dict() as values]:
            return translatable(
                template, **{str(name): deserialize_message(value) or str(value) for name, value in values.items()}
            )
        case _:
            return None


def filled(template: str, values: Mapping[str, str]) -> str:
    """Fill the placeholders of a template. Braces in a value are not expanded, and unknown placeholders stay."""
    return _PLACEHOLDER.sub(lambda match: str(values.get(match[1], match[0])), template)


def _to_text(value: object) -> str:
    """Convert a placeholder's value to text, keeping messages and the texts of errors translatable."""
    if isinstance(value, OSError) and value.strerror:
        return TranslatableMessage(value.strerror)  # without the file name, which the message gives separately
    if isinstance(value, Exception) and value.args and isinstance(value.args[0], TranslatableMessage):
        return value.args[0]
    return value if isinstance(value, str) else str(value)
