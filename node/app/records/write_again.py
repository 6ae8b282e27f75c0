"""Lets a colleague write a void record again, under their own key and without retyping it."""

from typing import cast

from keys.errors import UsageError
from node.api.calls.status import WRITTEN_AGAIN
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.records.show import load_entry
from protocol.codec import Value


def copy_void_record(session: Session, id_prefix: str) -> tuple[str, dict[str, Value]]:
    """Return the type and the fields of a void record as it was created, with a link to it. Raises UsageError."""
    with open_reading(session) as node:
        record = load_entry(session, node, id_prefix).entry
    if record is None or record["kind"] != "record" or not record["fields"] or record.get("masked"):
        raise UsageError("{id} is not a record that you can read on this node", id=id_prefix)
    if record["status"] != "void":
        raise UsageError("{id} is not void, so it need not be written again", id=record["short"])
    copies = [link["short"] for link in record.get("linked_from") or () if link["relation"] == WRITTEN_AGAIN]
    if copies:
        raise UsageError("{id} has already been written again as {copy}", id=record["short"], copy=copies[0])
    fields = cast("dict[str, Value]", dict(record["fields"]))
    if fields.get("counting_agency") == record["author"]["agency"]:
        del fields["counting_agency"]  # that was the default, and the new author's agency is the default now
    links = fields.get("links")
    fields["links"] = [*(links if isinstance(links, list) else ()), {"relation": WRITTEN_AGAIN, "to": record["id"]}]
    return record["type"], fields
