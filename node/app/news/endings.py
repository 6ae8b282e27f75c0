"""Lists what ends although nobody decided that: unreviewed alerts, old watches, and changes that an end has crossed.

Each stays on the list until somebody renews it or ends it on purpose.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ledger.search.reviews import day_of
from node.api.calls.hits import EndingWatchRow
from node.api.calls.reviews import ReviewRequest
from node.api.request import Purpose, send
from node.api.row_state import is_in_force, is_lapsed, public_cause_in
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.client import Node
from node.system.clock import wall_ms
from node.text.formatting import abbreviate_list
from node.text.i18n import _
from node.text.record_state import describe_crossed_change
from node.text.summaries import row_text, with_protections


class Ending(NamedTuple):
    kind: str  # "alert", "watch", or the "crossed" of an alert's row
    id: str  # of the alert; of the watched record, or else of the target
    short: str
    end_ms: int
    what: str  # the alert's text, or the watched values
    is_masked: bool = False  # a marked alert was not read, so it may have expired long ago
    is_unattended: bool = False  # its agency can no longer review it, so another must send it again
    is_sealed: bool = False
    is_cancelled: bool = False  # or ended otherwise without an update, so that nothing is left to replace

    @property
    def is_crossed(self) -> bool:
        return self.kind not in ("alert", "watch")

    @property
    def needs_new_alert(self) -> bool:
        return self.is_unattended or self.is_cancelled

    @property
    def has_ended(self) -> bool:
        return self.end_ms <= wall_ms()

    @property
    def sentence(self) -> str:
        """When it ends or ended, and what that means."""
        if self.is_crossed:
            return describe_crossed_change(self.kind)
        if self.kind == "watch":
            text = _("NOT WATCHED since {day}") if self.has_ended else _("watched only until {day}")
        elif self.is_masked and self.has_ended:
            text = _("alert LAPSED on {day}, unless it had expired")
        elif self.is_masked:
            text = _("alert lapses on {day}, unless it has expired")
        elif self.has_ended:
            text = _("alert LAPSED on {day}: searches do not find it")
        else:
            text = _("alert lapses on {day} without a review")
        sentence = text.format(day=day_of(self.end_ms))
        return f"{sentence}; {_('nobody answers for it, so send it again')}" if self.is_unattended else sentence

    @property
    def renewing_command(self) -> str:
        if self.kind == "watch":
            return f"hamkor hits --renew {self.short}"
        if self.kind == "conflict":
            return f"hamkor conflicts {self.short}"
        if self.is_crossed and not self.is_cancelled:
            return f"hamkor alert send --update {self.short} --target …"
        return "hamkor alert send" if self.needs_new_alert else f"hamkor review keep {self.short} --reason …"

    @property
    def ending_command(self) -> str:
        return f"hamkor hits --drop {self.short}" if self.kind == "watch" else f"hamkor alert cancel {self.short}"


def load_lapsing_alerts(session: Session, node: Node, purpose: Purpose) -> list[Ending]:
    """Return the alerts that only the lack of a review ends, now or within a month, and the crossed ones.

    They are those of the officer's agency, and those that nobody answers for.
    """
    agency = officer[1].agency if (officer := officer_of(session)) else None
    request = ReviewRequest(agency=agency, lapsing=True, **purpose)
    answer = send(node, request)
    return [
        Ending(
            row.get("crossed", "alert"),
            row["id"],
            row["short"],
            row["closes_ms"],
            with_protections(row, row_text(row)),
            is_masked=bool(row.get("masked")),
            is_unattended=bool(row.get("unattended")) or agency not in (None, row["author"]["agency"]),
            is_sealed=bool(row.get("sealed")),
            is_cancelled=(public_cause_in(row) or row.get("crossed")) in ("cancelled", "correction"),
        )
        for row in answer["rows"]
        if "closes_ms" in row and (is_in_force(row) or is_lapsed(row) or "crossed" in row)
    ]


def list_endings(lapsing_alerts: Iterable[Ending], watches: Iterable[EndingWatchRow]) -> list[Ending]:
    """Return one list of both. What ends or ended nearest to today is first, so that no old pile hides it."""
    now_ms = wall_ms()
    return sorted([*lapsing_alerts, *_describe_watches(watches)], key=lambda one: (abs(one.end_ms - now_ms), one.id))


def _describe_watches(watches: Iterable[EndingWatchRow]) -> Iterator[Ending]:
    """Yield one row for the targets of each record, and one for each target that has no record."""
    by_id: dict[str, list[EndingWatchRow]] = {}
    for watch in watches:
        by_id.setdefault(watch["record"] or watch["id"], []).append(watch)
    for id_, rows in by_id.items():
        what = abbreviate_list([text for row in rows for text in row["selectors"]])
        yield Ending("watch", id_, id_[:7], min(row["until_ms"] for row in rows), what)
