"""Who reads the text that is being produced: a script, a person at a terminal, or a person on the page.

A few words depend on that, as all of them depend on the language. A script gets codes and amounts as they are stored,
and the page gets no advice on what to type. Each front end has a subclass of `TextAudience`, so that the code for a
sentence never has to look at a stream.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final

from node.text.i18n import language
from node.text.notices import Notice


class TextAudience:
    """The reader of this process's or this request's output. The base class stands for a program."""

    can_type_commands = True

    def is_person(self) -> bool:
        return False

    def note_time_shown(self) -> None:
        """Take note that a time was formatted in Uzbekistan's zone, which may not be the reader's."""

    def notify(self, notice: Notice) -> None:
        """Pass on a warning from code below `node.app`, which cannot reach the prompter."""
        import logging  # imported late: commands have an audience of their own

        logging.getLogger("hamkor").warning("%s", notice.with_advice())


_process_audience = TextAudience()
_block_audience: Final[ContextVar[TextAudience | None]] = ContextVar("audience", default=None)


def audience() -> TextAudience:
    return _block_audience.get() or _process_audience


def set_process_audience(reader: TextAudience) -> None:
    """Make `reader` the audience of all threads outside a `writing_for` block."""
    global _process_audience
    _process_audience = reader


@contextmanager
def writing_for(reader: TextAudience) -> Iterator[None]:
    """Word this thread's text for `reader` while the block runs."""
    token = _block_audience.set(reader)
    try:
        yield
    finally:
        _block_audience.reset(token)


def shows_codes() -> bool:
    """Return whether types, fields and amounts are shown as they are stored: in English, for a script."""
    return language() == "en" and not audience().is_person()


def notice_text(notice: Notice) -> str:
    """Return a notice as part of a longer text, with its advice if the reader can type commands."""
    return notice.with_advice() if audience().can_type_commands else notice.text
