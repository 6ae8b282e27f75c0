"""The surroundings of one call: it asks nobody, collects its notices, and changes nothing in the host's process."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from hamkor._errors import sort_error
from hamkor._results import Notice
from keys.errors import HamkorError
from node.app.core.signed_entries import SignedEntries
from node.system.clock import separate_clock
from node.text import notices
from node.text.i18n import speaking
from node.text.prompter import Prompter, log_notice, prompting


class NoticeCollector(Prompter):
    """Keeps the notices of one call, and logs their kinds."""

    can_type_commands = False

    def __init__(self) -> None:
        self.notices: list[Notice] = []

    def notify(self, notice: notices.Notice) -> None:
        if text := notice.text.strip():  # the others only advise what to type
            self.notices.append(Notice(text, notice.kind, notice.records, is_alarm=notice.is_alarm))
            log_notice(notice, is_warning=notice.is_alarm)

    def add(self, later_notices: Iterable[notices.Notice]) -> tuple[Notice, ...]:
        """Keep the notices of an action's result too, and return all."""
        for notice in later_notices:
            self.notify(notice)
        return tuple(self.notices)


@contextmanager
def calling(
    language: str = "en", signed: SignedEntries | None = None, *, is_repeatable: bool = False
) -> Iterator[NoticeCollector]:
    """Run an action in this thread, and raise only the library's errors.

    `signed` has what the action signs. One that `is_repeatable` finds out by itself what is left to do.
    """
    collector = NoticeCollector()
    with prompting(collector), speaking(language), separate_clock():
        try:
            yield collector
        except (HamkorError, OSError) as cause:
            signed_ids = [] if signed is None else signed.ids
            error = sort_error(cause, collector.notices, is_signed=bool(signed_ids) and not is_repeatable)
            error.notices = tuple(collector.notices)
            if signed_ids:
                error.is_signed, error.id = True, signed_ids[0].hex()
            if error is cause:
                raise
            raise error from cause
