"""A node in memory that answers requests, with a program that follows its change feed."""

from typing import Any

from ledger.search.reviews import DAY_MS
from node.requests.alerts.kept_list import KeptWantedList
from node.requests.dispatch import dispatch_now
from node.requests.router import RequestRouter
from protocol.zone import local
from tests.support.changing_ledger import ChangingLedger

AMBER = {"tlp": "AMBER"}


class Journal:
    """Keeps the readings that a node would log."""

    def __init__(self):
        self.readings = []

    def add(self, notes):
        self.readings += [note.read.records for note in notes]

    def parts(self, records):
        return [tuple(sorted(records))] if records else []

    def marks(self, _records):
        return {}


class FeedNode(ChangingLedger):
    """Answers requests as a node does, and keeps a mirror as a program does."""

    def __init__(self):
        super().__init__()
        self.journal, self.is_index_stuck = Journal(), False
        self.cursor, self.mirror, self.wanted_list = "", {}, KeptWantedList()

    @property
    def desk(self):
        desk = RequestRouter(self.ledger, self._index, journal=self.journal, clock=lambda: self.now_ms)
        desk.wanted_list = self.wanted_list
        return desk

    async def catch_up(self, _row):
        return self.ledger.arrival() - (self._index if self.is_index_stuck else self.index).cursor()

    def index_trouble(self):
        return ""

    async def look_up(self, request, _row):
        return self.desk.look_up(request)

    def request(self, op, **fields) -> Any:
        return dispatch_now(self, {"op": op, **fields})

    def follow(self, **fields):
        """Read all waiting pages into the mirror, and return them."""
        pages = []
        while not pages or pages[-1]["more"]:
            pages.append(page := self.request("changes", since=self.cursor, **fields))
            self.cursor = page["cursor"]
            self.mirror = ({} if page["reset"] else self.mirror) | {row["id"]: row for row in page["rows"]}
        return pages

    def news(self, **fields):
        """Return the status of each record that has come since the last call. There must be no reset."""
        pages = self.follow(**fields)
        assert not any(page["reset"] for page in pages)
        return {bytes.fromhex(row["id"]): row["status"] for page in pages for row in page["rows"]}

    def alert(self, *targets, days=None, **fields):
        until = {} if days is None else {"valid_until": local(self.now_ms + days * DAY_MS).isoformat()}
        fields = {"kind": "alert", "status": "actual", "instruction": "Stop", "targets": [*targets]} | until | fields
        return self.add(self.mia, "alert", **fields)

    def cancel(self, alert, **fields):
        return self.alert(kind="cancel", links=[{"relation": "cancels", "to": alert.hex()}], **fields)

    def plates(self, **fields):
        return sorted(target["value"] for target in self.request("wanted", **fields)["targets"])
