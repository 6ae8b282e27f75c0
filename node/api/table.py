"""What clients and the node need to know about each request, and the commands that read the store themselves.

These are all the ways by which content leaves a node. Marked records are shown only for a purpose, which is logged
first (SPEC.md 12); without a purpose, no answer may depend on them. `node/requests/audit_log` sees to that for
requests, and the commands in `DIRECT_STORE_READERS` do so themselves. The test `test_doors` tries each way with a
marked record.

The arguments and answers are in `node/api/calls/`. The functions that answer are in `node/requests/handlers/table.py`.
"""

from typing import Final, NamedTuple


class RequestSpec(NamedTuple):
    """How one kind of request is treated."""

    # Where the answer has rows whose "marked" says whether they may be shown: the key of their list; "" if the answer
    # is one row; "[]" if it is a list of rows; None if it has no content of any single record.
    content: str | None = None
    # It is looked up in the search index, which may lack entries.
    index: bool = True  # type: ignore[assignment]  # it hides `tuple.index`
    whole: bool = False  # it needs a complete index, or a record that is not found would be written twice
    answers: bool = True  # a person reads the answer; False if it only helps to write
    counts: bool = False  # the answer itself says how many entries were not searched
    long: bool = True  # it may grow with the data, so it runs in a thread. False if it uses the event loop's state
    subject: str = ""  # if a ledger and its index can answer it: its module in `node/api/calls/`
    feed: bool = False  # `node/requests/feed/` answers it in several steps; its handler is only the first
    action: bool = False  # the node itself answers it. A stopped node can carry out only some actions
    stream: bool = False  # a running node can keep sending items
    rows_of: str | None = None  # the request whose rows that stream sends
    operating: bool = False  # only the account that runs the node may send it
    patient: bool = False  # it sums up or checks, so it waits for a long backlog too. An alert never depends on it

    def streams(self, follow: object) -> bool:
        """Return whether the client stays connected. `follow` is the request's argument of that name."""
        return self.stream and (bool(follow) or not self.subject)


TABLE: Final = {
    "show": RequestSpec("", subject="records"),
    "history": RequestSpec("", subject="records"),
    "record": RequestSpec("", subject="records", answers=False),
    "marks": RequestSpec(subject="records", answers=False),
    "erasure": RequestSpec(subject="erasures", patient=True),
    "void": RequestSpec(subject="erasures", patient=True),
    "returning": RequestSpec("rows", subject="erasures", whole=True, answers=False),
    "gone": RequestSpec(subject="erasures", index=False, answers=False),
    "find": RequestSpec("hits", subject="search", counts=True),
    "match_table": RequestSpec("rows", subject="match_table"),
    "states": RequestSpec("rows", subject="states"),
    "sealed_records": RequestSpec("rows", subject="states", patient=True),
    "changes": RequestSpec("rows", subject="changes", counts=True, feed=True),
    "wanted": RequestSpec("targets", subject="changes", counts=True, feed=True),
    "watch": RequestSpec(stream=True, rows_of="find"),
    "stats": RequestSpec(subject="seizures", counts=True, patient=True),
    "same": RequestSpec("rows", subject="seizures", answers=False),
    "seizure_facts": RequestSpec(subject="seizures", answers=False),
    "seizure_briefs": RequestSpec(subject="seizures", answers=False),
    "seizure_questions": RequestSpec(subject="seizures"),
    "conflicts": RequestSpec("[]", subject="upkeep"),
    "review": RequestSpec("rows", subject="upkeep"),
    "news": RequestSpec("rows", subject="news"),
    "requests": RequestSpec("rows", subject="teamwork"),
    "alerts": RequestSpec("rows", subject="teamwork"),
    "procedures": RequestSpec("rows", subject="teamwork"),
    "custody": RequestSpec("rows", subject="teamwork"),
    "operations": RequestSpec("rows", subject="teamwork"),
    "records": RequestSpec("rows", subject="teamwork"),
    "waiting": RequestSpec("rows", subject="teamwork"),
    "progress": RequestSpec(subject="teamwork"),
    "moves": RequestSpec("[]", subject="teamwork", answers=False),
    "desks": RequestSpec(subject="hits", index=False, answers=False),
    "hits": RequestSpec(action=True),
    "consultations": RequestSpec(subject="readings", patient=True),
    "knowledge": RequestSpec("records", subject="inquiries", patient=True),
    "removed": RequestSpec("rows", subject="inquiries", patient=True),
    "consult": RequestSpec(subject="readings", answers=False, long=False),
    "signed": RequestSpec(subject="readings", index=False, answers=False, long=False),
    "log": RequestSpec("entries", subject="logs", stream=True, index=False),
    "arrivals": RequestSpec(stream=True, index=False),
    "forks": RequestSpec(subject="logs", index=False),
    "acts": RequestSpec(subject="sealed", index=False, answers=False),
    "sealed": RequestSpec(subject="sealed", index=False, answers=False),
    "unread_for": RequestSpec(action=True),
    "sealed_state": RequestSpec(action=True),
    "checkpoints": RequestSpec(subject="checkpoints", patient=True),
    "checkpoint": RequestSpec(subject="checkpoints", patient=True),
    "receipts": RequestSpec(subject="checkpoints", patient=True),
    "note": RequestSpec(action=True),
    "attest": RequestSpec(action=True),
    "who": RequestSpec(subject="members", index=False),
    "agencies": RequestSpec(subject="members", index=False, answers=False),
    "teams": RequestSpec(subject="members", index=False),
    "units": RequestSpec(subject="members", index=False),
    "cannot": RequestSpec(subject="members", index=False, answers=False, long=False),
    "visit": RequestSpec(action=True, operating=True),
    "prepare": RequestSpec(subject="writing", index=False, answers=False, long=False),
    "submit": RequestSpec(action=True),
    "sent": RequestSpec(action=True),
    "import": RequestSpec(action=True, operating=True),
    "imported": RequestSpec(subject="imports", whole=True, answers=False),
    "imported_records": RequestSpec(subject="imports", whole=True, answers=False),
    "import_notes": RequestSpec(action=True),
    "note_imports": RequestSpec(action=True),
    "imported_by_0_1": RequestSpec(subject="imports", whole=True, answers=False),
    "stick": RequestSpec(action=True, operating=True),
    "stick_key": RequestSpec(action=True, operating=True),
    "fetch": RequestSpec(action=True),
    "chunk": RequestSpec(action=True),  # parts of a file, for whoever was shown its hashes
    "status": RequestSpec(subject="status", action=True),
    "peers": RequestSpec(action=True),
    "heard": RequestSpec(action=True),
    "links": RequestSpec(action=True, operating=True),
    "unlink": RequestSpec(action=True, operating=True),
    "reindex": RequestSpec(action=True, operating=True),
}
UNKNOWN: Final = RequestSpec(index=False, long=False)  # any other request, which the node refuses
REQUESTS: Final = {op: row for op, row in TABLE.items() if row.subject}  # those that a ledger and its index answer
RUNNING: Final = {op: row.rows_of for op, row in TABLE.items() if not row.subject}  # all others
# With a purpose, these are logged even if nothing matches.
SEARCHES: Final = ("find", "stats", "sealed_records", "wanted", "match_table", "knowledge", "removed")
OPERATING: Final = frozenset(op for op, row in TABLE.items() if row.operating)
# The module and function of each command that reads the store itself, and what it reveals of marked records.
DIRECT_STORE_READERS: Final = {
    "commands.audit.authority:authority": "the entry of --at",
    "commands.trust.stolen:stolen": "what a key signed",
    "commands.import_export.export:export": "bundles, tables and maps",
    "commands.admin.stick:stick": "nothing: as over a link, only nodes can read what leaves",
    "commands.audit.prove:prove": "one record, as signed",
    "toplevel.as_of:as_of": "the past, which is then asked as the present is",
    "commands.audit.audit:audit": "nothing: findings name entries and no fields",
}


def spec_of(op: object) -> RequestSpec:
    """Return the row of a request, or UNKNOWN."""
    return TABLE.get(str(op), UNKNOWN)
