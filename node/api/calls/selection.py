"""The request for all records that a query selects. Exports and programs get them by it."""

from typing import Any, NotRequired

from node.api.calls.rows import Maskable, SealedCoverage
from node.api.request import NodeRequest
from node.api.table import SELECTING, RequestSpec


class SelectedMarkedRecord(Maskable):
    id: str


class SelectAnswer(SealedCoverage):
    """Ids and no content. Those of plain records may include void ones, whose state says so."""

    plain_ids: list[bytes]
    sealed_ids: list[bytes]
    alike_ids: list[bytes]  # those that only a similar spelling selects, which statistics do not take
    rows: list[SelectedMarkedRecord]  # with a purpose, those that are marked: their reading has been logged
    closed: int  # records that are left out, or whose words were not searched, because their review is overdue
    marked_left_out: int  # marked records that were not searched, because no purpose was given
    # Only with `mentions_of`, instead of the ids. For each: its key, text and date of birth, the id of its record or of
    # the report that counts for that, whether it is a seizure, its agency and time, and whether it is sealed.
    mentions: NotRequired[list[list[Any]]]
    includes_sealed: NotRequired[bool]  # sealed entries have gone into it
    searched: NotRequired[int]  # marked records that were searched; the node logs and removes this key


class SelectRequest(NodeRequest[SelectAnswer]):
    """List all records that match a query as they stand now, with every seizure that "stats" counts for it.

    So a matching report of a joint seizure brings along the report that counts in its place.
    """

    op = "select"
    spec = RequestSpec(
        "rows", answered_in="search.selection", patient=True, searches=True, join="selection", joins=SELECTING
    )
    words: str = ""  # empty for all records
    counted: bool = False  # only the seizures that "stats" takes, with second reports and those closed to searches
    only_matches: bool = False  # without the reports that are brought along
    only_added: bool = False  # only what the answer would lack if the request said "plain"
    mentions_of: str = ""  # "plate", "phone" or "person": list those that the selected records have in a field
