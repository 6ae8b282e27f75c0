"""The names of the steps and of the link by which a case is handed over. `case_handover.py` has their rules."""

from typing import Final

from keys.patterns import WHOLE_ID
from protocol.ids import EntryId

TRANSFER: Final = "transfer"
TAKEOVER: Final = "takeover"
REJECT: Final = "reject"
RECALL: Final = "recall"
ANSWERS: Final = (TAKEOVER, REJECT, RECALL)
CASE_HANDOVER_STEPS: Final = (TRANSFER, *ANSWERS)
CONTINUES: Final = "continues_case"  # the relation of the link from the receiver's case to the first one
HANDED_OVER: Final = "handed_over"  # the status of a case that another one continues


def parse_id(field: object) -> EntryId | None:
    """Return the id that a field has in lower-case hexadecimal digits, or None if it has anything else."""
    return EntryId(bytes.fromhex(field)) if isinstance(field, str) and WHOLE_ID.fullmatch(field) else None
