"""Where an export reads the states of its plain records: in the store, or at the node if this account cannot read that.

Both give the same rows. The store is several times as fast. Which records they are, `records/selection.py` decides.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass

from ledger.search.current import CurrentStates
from node.api.calls.rows import RelatedAlert
from node.api.calls.states import PlainStatesRequest, StatesRequest
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.reader import open_reading
from node.app.records.selection import RecordSelection, fetch_states
from node.app.tables.export_rows import ExportedState, read_plain
from node.client.local_index import is_indexer_stalled, up_to_date
from node.home.layout import is_closed
from node.system.clock import wall_ms

# Gives the states of records. The flag says whether they are of the selection: only then is marked content shown.
type StateReader = Callable[[Iterable[bytes], bool], Iterable[ExportedState]]


def open_source(session: Session) -> "StoreExport | NodeExport":
    """Return the source that this account can use. Call it before selecting, as it waits for the node's index."""
    if is_closed(session.home):
        return NodeExport(session)
    with open_reader(session.home) as ledger:
        return StoreExport(session, selects_in_store=is_indexer_stalled(session.home, ledger))


@dataclass(slots=True)
class StoreExport:
    """Reads the store. It closes it again before the node is asked, since a stopped node opens it in this process."""

    session: Session
    damage: str = ""  # of the store, once it has been read
    selects_in_store: bool = False  # so that an export is complete even if the node's indexer has failed

    @contextmanager
    def reading(self, selection: RecordSelection) -> Iterator[StateReader]:
        home, may_show = self.session.home, selection.marked
        later_alerts = self._fetch_later_alerts(selection) if selection.has_sealed_entries else {}
        with open_reader(home) as ledger:
            index = up_to_date(home, ledger)
            states = CurrentStates(ledger, index, wall_ms(), marked=bool(self.session.purpose()))
            yield lambda records, _: read_plain(states, records, may_show, later_alerts)
        self.damage = ledger.damage

    def _fetch_later_alerts(self, selection: RecordSelection) -> Mapping[str, list[RelatedAlert]]:
        """Return the alerts that follow each selected plain one. The store does not tell of the sealed ones."""
        with open_reader(self.session.home) as ledger:
            alerts = {listed.record for listed in up_to_date(self.session.home, ledger).listed("alert")}
        with open_reading(self.session) as node:
            states = fetch_states(node, (record for record in selection.plain if record in alerts), {})
            return {state["id"]: state.get("followed_by", []) for state in states}


@dataclass(slots=True)
class NodeExport:
    """Asks the running node, which reports its own faults."""

    session: Session
    damage: str = ""
    selects_in_store: bool = False

    @contextmanager
    def reading(self, selection: RecordSelection) -> Iterator[StateReader]:
        with open_reading(self.session) as node:

            def read(records: Iterable[bytes], are_selected: bool) -> Iterable[ExportedState]:  # noqa: FBT001
                request = StatesRequest if selection.has_sealed_entries and are_selected else PlainStatesRequest
                return fetch_states(node, records, self.session.purpose() if are_selected else {}, request)

            yield read
