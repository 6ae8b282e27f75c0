"""Lists the sealed records that some keys can open, without any of their text."""

from collections.abc import Set
from typing import TypedDict

from keys.signing import PublicKey
from ledger.compartments.holders import Holders, envelope_of
from ledger.entries.rows import stretches
from node.api.calls.logs import LogRequest
from node.api.calls.rows import Author
from node.api.request import send
from node.app.core.session import Session
from node.client.sealed_access import fetch
from node.requests.sealed.reader_names import compartment_text


class ExposedRecord(TypedDict):
    id: str
    short: str
    type: str  # "" if this node cannot open the entry, which may then be a step
    time_ms: int
    author: Author
    marked: str
    readers: str


def exposed_records(session: Session, keys: Set[PublicKey]) -> list[ExposedRecord]:
    """Return the sealed records of officers that any of these keys can open, newest first."""
    with session.node() as node:
        sealed = fetch(session.home, node)
        catalogue, holders = sealed.held, Holders(sealed.held)
        readers_by_arrival = {}
        for stored in sealed.entries:
            if not catalogue.people.is_officer(stored.entry.key):
                continue
            envelope = envelope_of(stored.entry)
            if not keys.isdisjoint(holders.of_entry(envelope)):
                audience = catalogue.definitions.get(envelope.space)
                readers_by_arrival[stored.arrival] = compartment_text(catalogue, audience) if audience else ""
        ranges = stretches(sorted(readers_by_arrival))
        pages = [send(node, LogRequest(cursor=first, limit=count)) for first, count in ranges]
    entries = [entry for page in pages for entry in page["entries"] if entry["arrival"] in readers_by_arrival]
    record_ids = {entry["id"] for entry in entries if entry["kind"] == "record"}
    return [
        ExposedRecord(
            id=entry["id"],
            short=entry["short"],
            type=entry["type"],
            time_ms=entry["time_ms"],
            author=entry["author"],
            marked=entry["marked"],
            readers=readers_by_arrival[entry["arrival"]],
        )
        for entry in reversed(entries)
        if entry["kind"] in ("record", "sealed", "step") and entry.get("record") not in record_ids
    ]
