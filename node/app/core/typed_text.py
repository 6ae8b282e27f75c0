"""Asks for a text that the command line lacks, and keeps what was typed until it is signed.

A shell takes `;`, `(` and `'` for itself, and Uzbek is full of apostrophes; at a prompt every letter arrives.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Final

from keys.errors import UsageError
from node.app.core.interaction import ask_text, can_ask, notify
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from node.text.dashes import dashed_words
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value

_KEPT_MAX: Final = 20
_OPTIONS: Final = ("sealed", "urgent")  # that somebody may type after the text, as on the command line


def text_of(words: Sequence[str], question: str, typed: str = "") -> str:
    """The words of the command line, else the answer to a question. Raises UsageError where there is neither."""
    if words:
        return " ".join(words)
    if not can_ask():
        raise UsageError("the text is missing: give it after the command, in double quotes")
    while True:
        try:
            typed = ask_text(question, typed)
        except EOFError:
            typed = ""
        if not typed:
            raise UsageError("no text was given; nothing was done")
        option = next((word.name for word in dashed_words(typed) if word.name in _OPTIONS), None)
        if option is None:
            return typed
        advice = _(
            "--{option} has no effect within the text. Take it out, or press Ctrl-C and give it with the command"
        )
        notify(Notice("", advice.format(option=option), is_alarm=True))


@contextmanager
def text_to_sign(
    session: Session, words: Sequence[str], question: str, about: str, *, secret: bool = False
) -> Iterator[str]:
    """`text_of`. What was typed is offered again by the same command `about` the same thing, until the block succeeds.

    secret: it is sealed or marked, and must not lie on the disk.
    """
    if words or not can_ask():
        yield text_of(words, question)
        return
    text = text_of(words, question, str(unsigned(session, about) or "").replace("\n", " "))
    with kept_until_signed(session, about, text, secret=secret):
        yield text


def unsigned(session: Session, about: str) -> Value:
    """What this command kept about something and did not sign; None: nothing."""
    return read_own(own_file(session, "unsigned")).get(f"{session.command} {about}")


@contextmanager
def kept_until_signed(session: Session, about: str, content: Value, *, secret: bool) -> Iterator[None]:
    """Keep answers beside the officer's key while the block runs, and afterwards if it fails."""
    session.memory.has_answers = True
    keep_unsigned(session, about, None if secret else content)
    try:
        yield
    except BaseException:
        if not secret:
            notify(Notice("", _("NOT SENT. What you typed is kept: the same command offers it again.")))
        raise
    keep_unsigned(session, about, None)


def keep_unsigned(session: Session, about: str, content: Value) -> None:
    """Keep answers for `unsigned`; None forgets them."""
    path, name = own_file(session, "unsigned"), f"{session.command} {about}"
    before = read_own(path)
    kept = [(key, value) for key, value in (before | {name: content}).items() if value is not None]
    if kept:
        write_own(path, dict(kept[-_KEPT_MAX:]))
    elif before:
        path.unlink(missing_ok=True)
