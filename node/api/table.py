"""What clients and the node need to know about each request, and the commands that read the store themselves.

These are all the ways by which content leaves a node. Marked records are shown only for a purpose, which is logged
first (SPEC.md 12); without a purpose, no answer may depend on them. `node/requests/audit_log` sees to that for
requests, and the commands in `BESIDE` do so themselves. The test `test_doors` tries each way with a marked record.

The arguments and answers are in `node/api/calls/`. The functions that answer are in `node/requests/handlers/table.py`.
"""

from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True, slots=True)
class Asked:
    """How one kind of request is treated."""

    # Where the answer has rows whose "marked" says whether they may be shown: the key of their list; "" if the answer
    # is one row; "[]" if it is a list of rows; None if it has no content of any single record.
    content: str | None = None
    index: bool = True  # it is looked up in the search index, which may lack entries
    whole: bool = False  # it needs a complete index, or a record that is not found would be written twice
    answers: bool = True  # a person reads the answer; False if it only helps to write
    counts: bool = False  # the answer itself says how many entries were not searched
    long: bool = False  # it may read the whole index
    subject: str = ""  # if a ledger and its index can answer it: its module in `node/api/calls/`
    action: bool = False  # the node itself answers it. A stopped node can carry out only some actions
    stream: bool = False  # a running node can keep sending items
    rows_of: str | None = None  # the request whose rows that stream sends
    operating: bool = False  # only the account that runs the node may send it

    def streams(self, follow: object) -> bool:
        """Return whether the client stays connected. `follow` is the request's argument of that name."""
        return self.stream and (bool(follow) or not self.subject)


TABLE: Final = {
    "show": Asked("", subject="records"),
    "history": Asked("", subject="records"),
    "record": Asked("", subject="records", answers=False),
    "marks": Asked(subject="records", answers=False),
    "erasure": Asked(subject="erasures"),
    "void": Asked(subject="erasures"),
    "gone": Asked(subject="erasures", index=False, answers=False),
    "find": Asked("hits", subject="search", counts=True, long=True),
    "watch": Asked(stream=True, rows_of="find"),
    "stats": Asked(subject="seizures", counts=True, long=True),
    "same": Asked("rows", subject="seizures", answers=False),
    "seizure_facts": Asked(subject="seizures", answers=False, long=True),
    "seizure_briefs": Asked(subject="seizures", answers=False),
    "seizure_questions": Asked(subject="seizures", long=True),
    "conflicts": Asked("[]", subject="upkeep"),
    "review": Asked("rows", subject="upkeep"),
    "news": Asked("rows", subject="news", long=True),
    "requests": Asked("rows", subject="teamwork"),
    "alerts": Asked("rows", subject="teamwork"),
    "procedures": Asked("rows", subject="teamwork"),
    "custody": Asked("rows", subject="teamwork"),
    "operations": Asked("rows", subject="teamwork", long=True),
    "records": Asked("rows", subject="teamwork"),
    "waiting": Asked("rows", subject="teamwork", long=True),
    "progress": Asked(subject="teamwork"),
    "moves": Asked("[]", subject="teamwork", answers=False),
    "desks": Asked(subject="hits", index=False, answers=False),
    "hits": Asked(action=True),
    "consultations": Asked(subject="readings"),
    "consult": Asked(subject="readings", answers=False),
    "signed": Asked(subject="readings", index=False, answers=False),
    "log": Asked("entries", subject="logs", stream=True, index=False),
    "arrivals": Asked(stream=True, index=False),
    "forks": Asked(subject="logs", index=False),
    "acts": Asked(subject="sealed", index=False, answers=False),
    "sealed": Asked(subject="sealed", index=False, answers=False),
    "unread_for": Asked(action=True),
    "sealed_state": Asked(action=True),
    "checkpoints": Asked(subject="checkpoints"),
    "checkpoint": Asked(subject="checkpoints"),
    "receipts": Asked(subject="checkpoints"),
    "note": Asked(action=True),
    "attest": Asked(action=True),
    "who": Asked(subject="members", index=False),
    "agencies": Asked(subject="members", index=False, answers=False),
    "teams": Asked(subject="members", index=False),
    "units": Asked(subject="members", index=False),
    "cannot": Asked(subject="members", index=False, answers=False),
    "visit": Asked(action=True),
    "prepare": Asked(subject="writing", index=False, answers=False),
    "submit": Asked(action=True),
    "sent": Asked(action=True),
    "import": Asked(action=True, operating=True),
    "imported": Asked(subject="imports", whole=True, answers=False),
    "imported_by_0_1": Asked(subject="imports", whole=True, answers=False),
    "stick": Asked(action=True, operating=True),
    "stick_key": Asked(action=True, operating=True),
    "fetch": Asked(action=True),
    "chunk": Asked(action=True),  # parts of a file, for whoever was shown its hashes
    "status": Asked(subject="status", action=True),
    "peers": Asked(action=True),
    "heard": Asked(action=True),
    "links": Asked(action=True, operating=True),
    "unlink": Asked(action=True),
    "reindex": Asked(action=True, operating=True),
}
UNKNOWN: Final = Asked(index=False)  # any other request, which the node refuses
REQUESTS: Final = {op: row for op, row in TABLE.items() if row.subject}  # those that a ledger and its index answer
RUNNING: Final = {op: row.rows_of for op, row in TABLE.items() if not row.subject}  # all others
OPERATING: Final = frozenset(op for op, row in TABLE.items() if row.operating)
# The module and function of each command that reads the store itself, and what it reveals of marked records.
BESIDE: Final = {
    "commands.audit.authority:authority": "the entry of --at",
    "commands.trust.stolen:stolen": "what a key signed",
    "commands.import_export.export:export": "bundles, tables and maps",
    "commands.admin.stick:stick": "nothing: as over a link, only nodes can read what leaves",
    "commands.audit.prove:prove": "one record, as signed",
    "toplevel.as_of:as_of": "the past, which is then asked as the present is",
    "commands.audit.audit:audit": "nothing: findings name entries and no fields",
}


def row_of(op: object) -> Asked:
    """Return the row of a request, or UNKNOWN."""
    return TABLE.get(str(op), UNKNOWN)
