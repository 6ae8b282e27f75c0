"""A stand-in for a node, which answers the requests for signals from rows that a test has made.

It selects nothing by unit or urgency, just as a real node cannot for marked records or for sealed steps on plain ones.
"""

from hashlib import sha256

from ledger.search.wanted_list import WantedAlert, WantedList, list_all_sought
from node.app.alerts.signals import Listener

NOW_MS = 1_773_500_000_000  # 14 March 2026, 14:53:20 UTC
_REQUESTS_MAX = 200  # so that an endless loop fails its test


def make_author(name, agency, unit):
    return {"key": sha256(name.encode()).hexdigest(), "name": name, "agency": agency, "unit": unit}


SENDER = make_author("sender", "mia", "mia-hq")
TEAMMATE = make_author("teammate", "mia", "mia-hq")
COLLEAGUE = make_author("colleague", "mia", "imt-4")  # of the sender's agency, in another unit
ADDRESSEE = make_author("addressee", "scc", "scc-hq")
OUTSIDER = make_author("outsider", "sss", "sss-hq")


class RowNode:
    running = False

    def __init__(self):
        self.rows = []  # in the order of their arrival; the methods that add one return it, and a test may change it
        self.unreadable = []  # rows that cannot be decrypted just now
        self.requests = []  # each as (op, fields)

    def make_listener(self, author, **options):
        return Listener(self, author["unit"], bytes.fromhex(author["key"]), NOW_MS, **{"purpose": {}} | options)

    def add_entry(self, author, type_name, **fields):
        arrival = len(self.rows)
        row = {"id": sha256(b"%d" % arrival).hexdigest(), "type": type_name, "author": author, "seq": arrival}
        self.rows.append(row | {"time_ms": NOW_MS - 1000 + arrival, "marked": "", "fields": fields})
        return self.rows[-1]

    def add_record(self, author, type_name, **fields):
        row = self.add_entry(author, type_name, **fields)
        row.update(status="ok", state="stands", cause="", links=[])
        return row

    def add_step(self, author, record, type_name, **fields):
        row = self.add_entry(author, type_name, **fields)
        row.update(record=record["id"], first_alert=record["id"])
        return row

    def add_alert(self, author=SENDER, **fields):
        return self.add_record(author, "alert", **{"kind": "alert", "status": "actual", "to": ["scc-hq"]} | fields)

    def add_update(self, alert, author=SENDER):
        update = self.add_alert(author, **alert["fields"] | {"kind": "update"})
        update["follows"] = [{"id": alert["id"], "author": alert["author"]}]
        successor = {"id": update["id"], "relation": "updates", "binding": True}
        alert.update(state="ended", cause="replaced", followed_by=[successor])
        return update

    def list_shown_ids(self):
        """Return the ids of the records that an exercise would count as read."""
        shown = [fields for op, fields in self.requests if op == "states" and not fields.get("is_unshown")]
        return {record.hex() for fields in shown for record in fields["records"]}

    def ask(self, op, **fields):
        self.requests.append((op, fields))
        assert len(self.requests) < _REQUESTS_MAX
        match op:
            case "states":
                return {"rows": self._select(fields["records"])}
            case "requests":
                return {"rows": self._select(fields["only"])}
            case "new_seizures":
                rows = [row for row in self._list_seizures(fields["after"]) if row["time_ms"] >= fields["since_ms"]]
                return {"rows": rows, "cursor": len(self.rows) - 1}
            case "show":
                return self._select([bytes.fromhex(fields["prefix"])])[0]
            case "wanted_among":
                return {"hits": self._find_wanted(fields["among"], fields["alerts"])}
        raise AssertionError(op)

    def _list_readable(self):
        return [row for row in self.rows if row not in self.unreadable]

    def _select(self, ids):
        return [row for row in self._list_readable() if bytes.fromhex(row["id"]) in ids]

    def _list_seizures(self, after):
        seizures = [row for row in self._list_readable() if row["type"] == "seizure"]
        return [row for row in reversed(seizures) if row.get("sealed") or self.rows.index(row) > after]

    def _find_wanted(self, ids, alerts):
        wanted = WantedList(map(WantedAlert.unpack, alerts))
        return [row for row in self._select(ids) if wanted.compare(list_all_sought(row["fields"]))]
