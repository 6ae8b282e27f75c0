"""Finds the records that were taken out of an earlier case, so that the case which continues it can say so."""

from collections.abc import Iterator

from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.calls.search import FindRequest
from node.api.request import send
from node.app.case_contents.members import member_ids
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.case_links import INCLUDES, PART_OF
from node.client import Node


def find_removed_ids(session: Session, node: Node, case: ShowAnswer) -> list[str]:
    """Return the ids of the records whose tie to a case was removed, whichever end had it."""
    removed_ids, present_ids = {*_list_unlinked(case, INCLUDES)}, {*member_ids(case)}
    # A search still finds a record by the id in a link that is gone.
    request = FindRequest(words=case["id"], brief_fields=["title"], **session.purpose())
    for id_ in {row["id"] for row in find_all(node, request)["hits"]} - present_ids - {case["id"]}:
        record = send(node, ShowRequest(prefix=id_, is_unshown=True, **session.purpose()))
        if record is not None and case["id"] in _list_unlinked(record, PART_OF):
            removed_ids.add(id_)
    return sorted(removed_ids - present_ids)


def _list_unlinked(record: ShowAnswer, relation: str) -> Iterator[str]:
    links = (step["fields"] for step in record["steps"] if step["type"] == "link" and step["status"] == "ok")
    return (str(link.get("to")) for link in links if link.get("remove") and link.get("relation") == relation)
