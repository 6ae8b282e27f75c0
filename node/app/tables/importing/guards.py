"""Keeps one bad run from doing lasting harm: imports take turns, and a wide change to a source needs consent."""

import fcntl
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from keys.errors import BusyError, LocalError, UsageError
from keys.translatable import translatable
from node.app.core.interaction import YesOrNo, agreed, can_ask, notify
from node.app.core.session import Session
from node.app.tables.importing.plan import ImportPlan
from node.text.i18n import _
from node.text.notices import Notice

_WAIT_S_MAX: Final = 3600  # a million rows take about ten minutes
_PERSON_WAIT_S_MAX: Final = 10
_POLL_S: Final = 0.1
_FEW_RECORDS: Final = 10  # so many may always be retracted or rewritten
_ROWS_PER_CHANGED: Final = 5  # and so may one in five
_RETRACTED_SHARE_MAX: Final = 0.05  # of a source; more must be confirmed, since the file may have been cut off


@contextmanager
def import_turn(session: Session, *, is_needed: bool = True) -> Iterator[None]:
    """Wait until no other import writes at this node, and keep the others out. Raises BusyError or LocalError.

    The lock is on the settings file, which every account that uses the node can open. It ends with the process.
    """
    if not is_needed:
        yield
        return
    path = session.home.settings_path
    try:
        file = path.open("rb")
    except OSError as error:
        raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
    with file:
        for attempt in range(round((_PERSON_WAIT_S_MAX if can_ask() else _WAIT_S_MAX) / _POLL_S)):
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if not attempt:
                    notify(Notice(_("waiting for another import at this node to finish")))
                time.sleep(_POLL_S)
        else:
            raise BusyError("nothing was written, because another import is running at this node; try again later")
        yield


def find_stopping_error(plan: ImportPlan) -> UsageError | None:
    """Return the error that stops a plan which nobody is asked about; None if it may go on."""
    return _unreadable_source_error(plan) or (None if can_ask() else _wide_change_error(plan))


def _unreadable_source_error(plan: ImportPlan) -> UsageError | None:
    """A key cannot match rows with records that it does not decrypt, so it would take them for new and for gone."""
    if not plan.unreadable_count or not (plan.options.whole or (plan.options.readers and len(plan.new_rows))):
        return None
    return UsageError(
        "the import stops: your key cannot decrypt {count} of the source's records, so their rows would be doubled",
        hint=translatable(
            "import as one of their readers. A new key gets access when another reader is online, or with: hamkor "
            "rekey --key OLD.key --hand-to NEW.key. If nobody can read them any more, give --source a new name"
        ),
        count=plan.unreadable_count,
    )


def _wide_change_error(plan: ImportPlan) -> UsageError | None:
    count, total = _count_ended(plan) + len(plan.corrected), plan.register_size
    if count <= max(_FEW_RECORDS, total // _ROWS_PER_CHANGED, plan.options.expect or 0):
        return None
    return UsageError(
        "the import stops: {count} of the {total} rows of the source have changed or are missing from {file} "
        "(missing: {gone})",
        hint=translatable("check the file; if that is intended, add --expect {count}", count=count),
        file=plan.file_name,
        gone=_count_ended(plan),
        count=count,
        total=total,
    )


def _count_ended(plan: ImportPlan) -> int:
    """Count the records in force that are retracted because their rows are missing."""
    return len({*plan.retracted} - plan.reader.ended - {*plan.ended_searches})


def check_changes(session: Session, plan: ImportPlan) -> None:
    """Raise UsageError if a plan must stop, or would change much of its register and nobody has agreed to that."""
    if error := _unreadable_source_error(plan):
        raise error
    count, total = _count_ended(plan), plan.register_size
    if error := _wide_change_error(plan):
        text = _("Records that this corrects or retracts: {count} of {total}. Is the file right?")
        question = YesOrNo(text.format(count=count + len(plan.corrected), total=total), _("Yes, it is right"))
        if session.is_answering and agreed(question, default=False):
            return
        raise error
    if plan.options.confirms_retractions or count <= max(_RETRACTED_SHARE_MAX * total, plan.options.expect or 0):
        return
    question = YesOrNo(
        _("Retract {count} of the {total} records of this source?").format(count=count, total=total), _("Retract them")
    )
    if not session.is_answering or not agreed(question, default=False):
        raise UsageError(
            "nothing was written: {count} of the {total} rows of the source are missing from {file}",
            hint=translatable("if that is correct, add --yes"),
            count=count,
            total=total,
            file=plan.file_name,
        )
