"""Understands the choices of a command line in every language. What is signed is always the code."""

from collections.abc import Iterable, Mapping
from typing import Final

from ledger.search.language.folding import fold
from node.text.i18n import _, language, noted, speaking
from node.text.labels import code_label
from protocol.country import LANGUAGES

# The words for a code that has no label, or whose label nobody would type. The first is the one that commands show.
_WORDS: Final[Mapping[str, str]] = {
    "seen": noted("seen, sighted"),
    "stopped": noted("stopped, detained"),
    "unfounded": noted("unfounded, groundless"),
    "court": noted("court, ruling"),
}


def read_choice(typed: str, codes: Iterable[str]) -> str:
    """Return the code that a word stands for, and any other word as it is. The officer's own language comes first."""
    for code_of_language in (language(), *LANGUAGES):
        with speaking(code_of_language):
            for code in codes:
                if fold(typed) in map(fold, list_choice_words(code)):
                    return code
    return typed


def list_choice_words(code: str) -> list[str]:
    """Return the words for a code in the language in use."""
    return [*(_(_WORDS[code]).split(", ") if code in _WORDS else ()), code_label("kind", code)]


def name_choice(code: str) -> str:
    """Return a code as a command shows it. Its first word has no sign that a shell would take for a quote."""
    return list_choice_words(code)[0]
