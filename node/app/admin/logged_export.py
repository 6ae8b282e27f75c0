"""Logs that marked records leave the node in a bundle or a copy, whose holder can read them (SPEC.md 12)."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from keys.errors import LocalError, StorageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.records.logged_exports import name_export
from node.api.calls.readings import ConsultRequest
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.purpose import ask
from node.client import open_node
from node.client.local_index import up_to_date
from node.home.write_check import why_unwritable
from node.text.i18n import _, translate
from node.text.notices import Notice


@contextmanager
def logged_export(session: Session, logs: Mapping[PublicKey, int]) -> Iterator[None]:
    """Log the export that is written inside this context. `logs` has the first exported seq, unless that is 0.

    It is logged beforehand, and once more if a marked record has arrived meanwhile.
    """
    logged_count = log_marked_export(session, logs)
    yield
    if logged_count is not None:
        log_marked_export(session, logs, logged_count)


def log_marked_export(session: Session, logs: Mapping[PublicKey, int], logged_count: int = 0) -> int | None:
    """Log an export if it has more marked records than `logged_count`. Return their number; None if it cannot."""
    home = session.home
    try:
        with open_reader(home) as ledger:
            marked = up_to_date(home, ledger).marked_in({head.key: logs.get(head.key, 0) for head in ledger.heads})
            latest_ms = _find_latest_date(ledger) if len(marked) > logged_count else None
        if latest_ms is not None:
            summary = _("a bundle; marked records in it: {count}").format(count=len(marked))
            why = session.purpose().get("why")
            purpose = session.purpose(f"{summary}: {why}" if why else summary)
            purpose["command"] = name_export(purpose["command"], latest_ms)
            # A reading needs a record (SPEC.md), and this one is shown for the latest.
            request = ConsultRequest(records=marked[:1], is_export=True, **purpose)
            with open_node(home) as node:
                ask(session, node, request.op, request.fields())
    except LocalError as error:  # the export goes on, to save what is left of a damaged or full home
        if not isinstance(error, StorageError) and not why_unwritable(home.path):
            raise
        notify(Notice(_("the export of this bundle was not logged: {why}").format(why=translate(error.told))))
        return None
    return len(marked)


def _find_latest_date(ledger: Ledger) -> int:
    """Return the latest date in the header of any person's entry. Dates never go back along a log."""
    standings = ((ledger.authority.of(head.key), head.id) for head in ledger.heads)
    ids = [last_id for standing, last_id in standings if last_id and (standing is None or standing.rank != "node")]
    return max((entry.time_ms for entry in ledger.entries_of(ids)), default=0)
