"""Turns the ids in the program's sentences into links, and into the names of their records.

A template only marks the ids. They are looked up together once it is rendered. Users' texts are escaped, so they
cannot contain such a mark.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Final

from markupsafe import Markup, escape

from node.reports.html import cleaned
from protocol import list_limits

# An id is shown with 7, 10 or 12 digits. Without a letter, only the first length is told from a phone number.
_ID: Final = re.compile(r"(?<![\w+./-])((?=[0-9]*[a-f])[0-9a-f]{7,12}|[0-9]{7})(?![\w/-]|[.,][0-9])")
_MARKED_ID: Final = re.compile(r' data-id="([0-9a-f]{7,12})">\1<')


def link_ids(sentence: object) -> Markup:
    """Return a sentence as HTML, in which each id of an entry is a link to it. It is for one that quotes the record."""
    return _wrap_ids(sentence, Markup('<a href="/r/{0}">{0}</a>'))


def mark_ids(sentence: object, *, is_linked: bool = True) -> Markup:
    """Return a sentence as HTML, in which `put_names` will replace each id by the name of its record."""
    if is_linked:
        return _wrap_ids(sentence, Markup('<a href="/r/{0}" data-id="{0}">{0}</a>'))
    return _wrap_ids(sentence, Markup('<span data-id="{0}">{0}</span>'))


def put_names(html: str, load_names: Callable[[Sequence[str]], Mapping[str, str]]) -> str:
    """Replace the marked ids for which `load_names` has a name."""
    prefixes = [*dict.fromkeys(_MARKED_ID.findall(html))]
    names = load_names(prefixes[: list_limits.PAGE_LINKED]) if prefixes else {}

    def replace(match: re.Match[str]) -> str:
        prefix = match[1]
        if prefix not in names:
            return match[0]
        number = f"{prefix} " if prefix.isdigit() else ""  # it may be a seal's number that only looks like an id
        return f' data-id="{prefix}">{number}«<bdi>{escape(cleaned(names[prefix]))}</bdi>»<'

    return _MARKED_ID.sub(replace, html)


def _wrap_ids(sentence: object, wrapper: Markup) -> Markup:
    parts = _ID.split(cleaned(sentence))
    return Markup().join(wrapper.format(part) if index % 2 else escape(part) for index, part in enumerate(parts))
