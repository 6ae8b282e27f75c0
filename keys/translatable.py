"""Sentences that keep their template and values, so that they can be translated later.

    told("{path} is no hamkor home", path=path)

returns the English text as a `str`. To translate it, its `template` is looked up and its `values` are filled in again.
A value that is itself such a sentence, or an error, is translated too. Plain text never is.
"""

import re
from collections.abc import Iterable, Mapping
from functools import reduce
from typing import Final

_PLACE: Final = re.compile(r"\{(\w+)\}")


class Told(str):
    """A sentence in English, with its template and the values in it."""

    template: str
    values: Mapping[str, str]

    def __new__(cls, text: str) -> "Told":
        """The text alone: it is its own template."""
        sentence = super().__new__(cls, text)
        sentence.template, sentence.values = text, {}
        return sentence


def told(template: str, /, **values: object) -> Told:
    """The sentence that `template` gives with `values` in its places."""
    texts = {name: _text(value) for name, value in values.items()}
    sentence = Told(filled(template, texts) if texts else template)
    sentence.template, sentence.values = template, texts
    return sentence


def either(choices: Iterable[str]) -> Told:
    """Join alternatives, each translated by itself: "officer or admin"."""
    return reduce(lambda said, word: told("{one} or {other}", one=said, other=word), map(told, choices))


def listed(words: Iterable[str]) -> Told:
    """Words that all are meant, each a sentence of its own: "officer, auditor"."""
    return reduce(lambda said, word: told("{one}, {other}", one=said, other=word), map(told, words))


def parted(text: str) -> object:
    """A sentence as lists, maps and text, for another process: see `joined`. Mere text is itself."""
    if not isinstance(text, Told):
        return text
    return [text.template, {name: parted(value) for name, value in text.values.items()}]


def joined(parts: object) -> Told | None:
    """Rebuild a sentence that `parted` took apart; None for plain text or any other value."""
    match parts:
        case [str() as template, dict() as values]:
            return told(template, **{str(name): joined(value) or str(value) for name, value in values.items()})
        case _:
            return None


def filled(template: str, values: Mapping[str, str]) -> str:
    """The template with its places filled. What a value holds is never taken for a place; a place without one stays."""
    return _PLACE.sub(lambda place: str(values.get(place[1], place[0])), template)


def _text(value: object) -> str:
    if isinstance(value, OSError) and value.strerror:
        return Told(value.strerror)  # without the file name, which the sentence gives separately
    if isinstance(value, Exception) and value.args and isinstance(value.args[0], Told):
        return value.args[0]
    return value if isinstance(value, str) else str(value)
