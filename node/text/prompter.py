"""Who is being talked to: a script, a person at a terminal, or a person on the page.

Questions and notices go to the current `Prompter`. A few words depend on it too, as all of them depend on the language:
a script gets codes and amounts as they are stored, and the page gets no advice on what to type. Each front end has a
subclass, so that the code for a sentence or an action never has to look at a stream.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from functools import cache
from typing import TYPE_CHECKING, Final, Protocol
lazy import logging

from keys.errors import UsageError
from node.text.i18n import _, language

if TYPE_CHECKING:
    from node.text.checklist import Checklist
    from node.text.notices import Notice
    from node.text.review import Review


class Prompter:
    """Asks the person questions and shows them notices. The terminal and the page each have a subclass.

    This base class stands for a program: it refuses every question, and logs the kinds of the notices.
    """

    can_type_commands = True
    has_shown_time = False

    def is_person(self) -> bool:
        """Return whether a person reads the output. Someone who pipes it into a script may still be present."""
        return False

    def note_time_shown(self) -> None:
        """Take note that a time was formatted in Uzbekistan's zone, which may not be the reader's."""
        self.has_shown_time = True

    def is_present(self) -> bool:
        """Return whether a person is there to answer questions. A script is not."""
        return False

    def notify(self, notice: "Notice") -> None:
        """Show a notice now, before any further question."""
        log_notice(notice, is_warning=True)

    def choose(self, question: str, options: Sequence[str]) -> int:
        """Return the index of the option that the person picks."""
        raise _cannot_ask(f"{question} ({' / '.join(options)})")

    def agree(self, question: str, *, default: bool) -> bool:
        """Return the person's yes or no."""
        raise _cannot_ask(question)

    def offer(self, question: str, *, default: bool) -> bool:
        """Do `agree` for a question on which a plan depends. The answer may be tentative until the `review`."""
        return self.agree(question, default=default)

    def check(self, checklist: "Checklist") -> "Checklist":
        """Return a checklist as the person leaves it. That may be tentative until the `review`."""
        if checklist.needs_answer:
            raise _cannot_ask(checklist.title)
        return checklist

    def has_open_offers(self) -> bool:
        """Return whether an answer to an `offer` or a `check` is tentative."""
        return False

    def review(self, review: "Review") -> bool:
        """Show a review, and return whether the person answers all of its questions with yes."""
        for notice in review.list_lines():
            self.notify(notice)
        for question in review.questions:
            if question.warning is not None:
                self.notify(question.warning)
            if not self.agree(question.text, default=question.is_yes_usual):
                return False
        return True

    def ask_text(self, question: str, initial: str = "") -> str:
        """Return the text that the person types, starting from `initial`. It may be empty."""
        raise _cannot_ask(question)

    def ask_paste(self, prompt: str, size_max: int) -> bytes:
        """Return the text form of a file (SPEC.md 19.1) as it is pasted or piped in. Stop soon after `size_max`."""
        raise _cannot_ask(prompt)

    def confirm_signing(self) -> bool:
        """Return whether the person agrees to sign what was just shown. If nobody is there, the call is the consent."""
        return not self.is_present() or self.agree(_("Sign this?"), default=False)

    def can_ask_passphrase(self) -> bool:
        return False

    def ask_passphrase(self, prompt: str) -> bytes:
        """Return a passphrase that the person types without its being shown."""
        raise _cannot_ask(prompt)

    def hidden_typing(self) -> AbstractContextManager[None]:
        """Return a block in which nothing that the person types is shown, even between two prompts."""
        return nullcontext()

    def progress(self, unit: str) -> AbstractContextManager["ProgressDisplay"]:
        """Return a display of progress that lasts for a `with` block. `unit` names what is counted, or is empty."""
        return nullcontext(_HiddenProgress())


class Unattended(Prompter):
    """Keeps questions and notices from the current prompter's person, but words all text for them."""

    def __init__(self) -> None:
        self._absent = current_prompter()
        self.can_type_commands = self._absent.can_type_commands
        self.alarms: list[Notice] = []  # that the person would have been shown

    def is_person(self) -> bool:
        return self._absent.is_person()

    def note_time_shown(self) -> None:
        self._absent.note_time_shown()

    def notify(self, notice: "Notice") -> None:
        """Show nothing."""
        if notice.is_alarm:
            self.alarms.append(notice)


class ProgressDisplay(Protocol):
    """Shows how far a long action has got."""

    def count(self, done: int, total: int, more: str = "") -> None:
        """Show that `done` of `total` units are finished, followed by the text `more`."""

    def show(self, part: float, text: str) -> None:
        """Show a fraction between 0 and 1, with a text."""

    def clear(self) -> None:
        """Remove the display, so that something else can be shown."""


class _HiddenProgress:
    def count(self, done: int, total: int, more: str = "") -> None: ...

    def show(self, part: float, text: str) -> None: ...

    def clear(self) -> None: ...


_process_prompter: Callable[[], Prompter] = cache(Prompter)
_block_prompter: Final[ContextVar[Prompter | None]] = ContextVar("prompter", default=None)


def current_prompter() -> Prompter:
    return _block_prompter.get() or _process_prompter()


def set_process_prompter(create: Callable[[], Prompter]) -> None:
    """Set the prompter that all threads use outside a `prompting` block. `create` is called when it is first needed."""
    global _process_prompter
    _process_prompter = cache(create)


@contextmanager
def prompting(prompter: Prompter) -> Iterator[None]:
    """Send this thread's questions and notices to `prompter`, and word its text for it, while the block runs."""
    token = _block_prompter.set(prompter)
    try:
        yield
    finally:
        _block_prompter.reset(token)


def log_notice(notice: "Notice", *, is_warning: bool) -> None:
    """Log that a program got a notice. Its text and ids may be sealed or marked, and a log protects neither."""
    logging.getLogger("hamkor").log(
        logging.WARNING if is_warning else logging.INFO,
        "a notice of kind %s; records that it names: %d",
        notice.kind or "other",
        len(notice.records),
    )


def shows_codes() -> bool:
    """Return whether types, fields and amounts are shown as they are stored: in English, for a script."""
    return language() == "en" and not current_prompter().is_person()


def notice_text(notice: "Notice") -> str:
    """Return a notice as part of a longer text, with its advice if the reader can type commands."""
    return notice.with_advice() if current_prompter().can_type_commands else notice.text


def _cannot_ask(question: str) -> UsageError:
    return UsageError("input is needed, but there is no terminal to ask on: {question}", question=question)


def id_and_name(short_id: str, name: str) -> str:
    """Return a record's name with the id for commands. The page would turn that id into the name a second time."""
    return f"{short_id} {name}" if current_prompter().can_type_commands else name
