"""Every request to a node, one row each; and the commands that read the store themselves.

These are all the ways by which content leaves a node. Marked records are shown only for a purpose, which is noted first
(SPEC.md 12); without one, no answer may depend on them. `node/requests/audit_log/disclosure.py` and
`node/requests/audit_log/marked_search.py` see to that for requests; the commands in `BESIDE` do so themselves.
`tests/node/requests/test_doors.py` tries each with a marked record.

Rows name their functions as text, because every command loads this table and few need the code behind it.
"""

from dataclasses import dataclass
from importlib import import_module
from typing import Any, Final


@dataclass(frozen=True, slots=True)
class Asked:
    """One request.

    content: where the answer has rows that say in "marked" whether they may be shown: the name of their list; "" where
    it is one row, "[]" where it is a list of them; None where no content of a single record is in it.
    answer: "file:function" of this folder, called with (sources, request); or "part.method" of `Sources`.
    join: "file:NAME" of the `Join` that adds sealed records to the answer.
    action: the method of the node that answers in place of the desk, called with (request). If only `LiveRequests` has
    it and `Direct` has not, the node must run.
    stream: the method of a running node that keeps sending, called with (request, send_items).
    """

    content: str | None = None
    index: bool = True  # it is looked up in the search index, which may lack entries
    whole: bool = False  # needs a complete index, or a record that is not found would be written twice
    answers: bool = True  # it tells a person something; False: it only helps to write
    counts: bool = False  # it says within the answer how many entries were not searched
    long: bool = False  # it may read the whole index
    answer: str = ""
    join: str = ""
    action: str = ""
    stream: str = ""
    rows_of: str | None = None  # the request whose rows its stream sends
    operating: bool = False  # only the account that runs the node may ask

    def streams(self, follow: object) -> bool:
        """Whether the asker stays connected. follow: that argument of the request."""
        return bool(self.stream and (follow or not self.answer))


TABLE: Final = {
    # one record
    "show": Asked("", answer="handlers.record:show", join="sealed.merge:SHOW"),
    "history": Asked("", answer="handlers.record:history", join="sealed.merge:HISTORY"),
    "record": Asked("", answer="handlers.record:record", answers=False),
    "erasure": Asked(answer="handlers.record:erasure", join="sealed.merge:ERASURE"),
    # many records
    "find": Asked("hits", answer="handlers.search:find", join="sealed.merge:HITS", counts=True, long=True),
    "watch": Asked(stream="stream_hits", rows_of="find"),
    "stats": Asked(answer="handlers.search:stats", join="sealed.merge:TOTALS", counts=True, long=True),
    "conflicts": Asked("[]", answer="handlers.search:conflicts", join="sealed.merge:LIST"),
    "news": Asked("rows", answer="handlers.search:news", join="sealed.merge:NEWS", long=True),
    "same": Asked("rows", answer="handlers.search:same", answers=False),
    "seizure_facts": Asked(answer="handlers.seizures:facts", answers=False, long=True),
    "seizure_briefs": Asked(answer="handlers.seizures:briefs", answers=False),
    "seizure_questions": Asked(answer="handlers.seizures:questions", long=True),
    "imported": Asked(answer="handlers.search:imported", whole=True, answers=False),
    "imported_by_0_1": Asked(answer="handlers.search:imported_by_0_1", whole=True, answers=False),
    "marks": Asked(answer="handlers.search:marks", answers=False),
    "review": Asked("rows", answer="reviews.review", join="sealed.merge:REVIEWS"),
    # teamwork
    "requests": Asked("rows", answer="boards.requests", join="sealed.merge:ROWS"),
    "alerts": Asked("rows", answer="boards.alerts", join="sealed.merge:ROWS"),
    "procedures": Asked("rows", answer="boards.procedures", join="sealed.merge:ROWS"),
    "custody": Asked("rows", answer="boards.custody", join="sealed.merge:ROWS"),
    "operations": Asked("rows", answer="boards.operations", join="sealed.merge:OPERATIONS", long=True),
    "records": Asked("rows", answer="boards.records", join="sealed.merge:ROWS"),
    "waiting": Asked("rows", answer="handlers.waiting:waiting", join="sealed.merge:ROWS", long=True),
    "progress": Asked(answer="handlers.waiting:progress", join="sealed.merge:ROWS"),
    "moves": Asked("[]", answer="boards.moves", answers=False),
    # hits
    "desks": Asked(answer="handlers.members:desks", index=False, answers=False),
    "hits": Asked(action="on_hits"),
    # who read what
    "consultations": Asked(answer="handlers.consultations:consultations", join="sealed.merge:ROWS"),
    "consult": Asked(answer="handlers.consultations:consult", answers=False),
    "signed": Asked(answer="handlers.consultations:signed", index=False, answers=False),
    # logs
    "log": Asked("entries", answer="handlers.logs:log", join="sealed.merge:LOG", stream="stream_log", index=False),
    "arrivals": Asked(stream="stream_arrivals", index=False),
    "forks": Asked(answer="handlers.logs:forks", index=False),
    "void": Asked(answer="handlers.logs:void"),
    "gone": Asked(answer="handlers.logs:erased", index=False, answers=False),
    "acts": Asked(answer="handlers.logs:acts", index=False, answers=False),
    "sealed": Asked(answer="handlers.logs:sealed", index=False, answers=False),
    "unread_for": Asked(action="on_unread_for"),
    "sealed_state": Asked(action="on_sealed_state"),
    # checkpoints
    "checkpoints": Asked(answer="checkpoints.checkpoints"),
    "checkpoint": Asked(answer="checkpoints.checkpoint"),
    "receipts": Asked(answer="checkpoints.receipts"),
    "note": Asked(action="on_note"),
    "attest": Asked(action="on_attest"),
    # members
    "who": Asked(answer="handlers.members:who", index=False),
    "agencies": Asked(answer="handlers.members:agencies", index=False, answers=False),
    "teams": Asked(answer="handlers.members:teams", index=False),
    "units": Asked(answer="handlers.members:units", index=False),
    "cannot": Asked(answer="handlers.members:cannot", index=False, answers=False),
    # writing
    "prepare": Asked(answer="handlers.next_entry:prepare", index=False, answers=False),
    "submit": Asked(action="on_submit"),
    "sent": Asked(action="on_sent"),
    "import": Asked(action="on_import", operating=True),
    "stick": Asked(action="on_stick", operating=True),
    "stick_key": Asked(action="on_stick_key", operating=True),
    # files
    "fetch": Asked(action="on_fetch"),
    "chunk": Asked(action="on_chunk"),  # parts of a file, for whoever was shown its hashes
    # the node
    "status": Asked(answer="status.handler:status", action="on_status"),
    "peers": Asked(action="on_peers"),
    "heard": Asked(action="on_heard"),
    "links": Asked(action="on_links", operating=True),
    "unlink": Asked(action="on_unlink"),
    "visit": Asked(action="on_visit"),
    "reindex": Asked(action="on_reindex", operating=True),
}
UNKNOWN: Final = Asked(index=False)  # is refused
REQUESTS: Final = {op: row for op, row in TABLE.items() if row.answer}  # a desk answers these
RUNNING: Final = {op: row.rows_of for op, row in TABLE.items() if not row.answer}
OPERATING: Final = frozenset(op for op, row in TABLE.items() if row.operating)
BESIDE: Final = {  # module and function of a command that reads the store itself: what it tells of marked records
    "commands.audit.authority:authority": "the entry of --at",
    "commands.trust.stolen:stolen": "what a key signed",
    "commands.import_export.export:export": "bundles, tables and maps",
    "commands.admin.stick:stick": "nothing: as over a link, only nodes can read what leaves",
    "commands.audit.prove:prove": "one record, as signed",
    "toplevel.as_of:as_of": "the past, which is then asked as the present is",
    "commands.audit.audit:audit": "nothing: findings name entries and no fields",
}


def row_of(op: object) -> Asked:
    """The row of a request, or UNKNOWN."""
    return TABLE.get(str(op), UNKNOWN)


def load(place: str) -> Any:
    """What a row names as "file:name"."""
    file, _, name = place.partition(":")
    return getattr(import_module(f"node.requests.{file}"), name)


def load_all() -> None:
    """Load the code of all rows. A daemon does so when it starts, because an upgrade may replace the files later."""
    for row in TABLE.values():
        for place in (row.answer, row.join):
            if ":" in place:
                load(place)
