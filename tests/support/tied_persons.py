"""Records of persons with links between them, and a search that answers from them without a ledger or an index."""

from contextlib import ExitStack
from types import SimpleNamespace

from ledger.records.same_person import OTHER_PERSON, SAME_PERSON
from node.api.incomplete import Coverage
from node.app.reading.discreet_search import DiscreetSearch


class Lookup:
    """Answers from `rows`, and keeps the requests in `heard`. A search by words finds every record."""

    def __init__(self, rows):
        self._rows, self.heard, self.coverage = rows, [], Coverage()

    def ask(self, op, **fields):
        self.heard.append((op, fields))
        if op == "show":
            return self._rows[fields["prefix"]]
        if op == "states":
            return {"rows": [self._rows[record.hex()] for record in fields["records"]]}
        if "of_records" not in fields:
            return {"hits": [*self._rows.values()]}
        ids = {record.hex() for record in fields["of_records"]}
        return {"hits": [row for row in self._rows.values() if any(link["to"] in ids for link in row["links"])]}


class TiedPersons(DiscreetSearch):
    """Requests go to `node`, or to `private` if the node must not hear them."""

    def __init__(self):
        self._rows, self._secret_ids = {}, set()
        super().__init__(SimpleNamespace(purpose=dict), Lookup(self._rows), ExitStack(), is_all_secret=False)
        self.private = Lookup(self._rows)

    def is_secret(self, row):
        return row["id"] in self._secret_ids

    def for_words(self, *, is_secret=False):
        return self.private if is_secret else self.node

    def add(self, *names, owner="mia", born=None, is_secret=False):
        number = len(self._rows) + 1
        row = {
            "id": f"{number:064x}", "short": f"{number}", "time_ms": number, "author": {"agency": owner},
            "kind": "record", "type": "person", "status": "ok", "state": "stands", "cause": "", "marked": "",
            "fields": {"names": [*names], "date_of_birth": born}, "links": [], "steps": [],
        }  # fmt: skip
        self._rows[row["id"]] = row
        if is_secret:
            self._secret_ids.add(row["id"])
        return row


def join(source, target, by="mia", time_ms=100):
    _link(source, target, SAME_PERSON, by, time_ms)


def deny(source, target, by="mia", time_ms=100):
    _link(source, target, OTHER_PERSON, by, time_ms)


def _link(source, target, relation, by, time_ms):
    source["links"].append({"to": target["id"], "relation": relation, "by": [by]})
    source["steps"].append(make_link_step(target, relation, by, time_ms))


def make_link_step(target, relation, by, time_ms, **more_fields):
    fields = {"to": target["id"], "relation": relation, **more_fields}
    return {"type": "link", "status": "ok", "author": {"agency": by}, "time_ms": time_ms, "fields": fields}
