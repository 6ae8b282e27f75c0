"""Keeps the names in an erased text out of the reason for erasing it, which stays in plain for ever."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

from keys.errors import FormatError, HamkorError
from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from ledger.entries.rows import said_at
from ledger.search.index import HISTORY_MAX
from ledger.search.personal_words import personal_spans
from node.client.direct import up_to_date
from node.client.sealed_access import fetch
from node.i18n import _, spoken
from node.render import note
from node.session import Session
from node.session.store import open_reader
from protocol.codec import Value, decode
from protocol.entry import EntryId
from protocol.limits import BODY_BYTES_MAX

_GAP: Final = "[…]"


def without_names(session: Session, signer: SigningKey, rows: Sequence[Mapping[str, Any]], reason: str) -> str:
    """The reason, less the names, plates and phones of the texts that go. rows: the node's facts about these.

    Call it only when the erasure is about to be signed: it tells a little of marked and closed texts.
    """
    bodies = _bodies(session, signer, rows)
    spans = personal_spans(reason, [value for texts in bodies.values() for value in _decoded(texts)])
    if spans:
        text = _("{words} would stay in the ledger for ever, so the reason is signed without that")
        note(text.format(words=", ".join(reason[start:stop] for start, stop in spans)))
    for start, stop in reversed(spans):
        reason = reason[:start] + _GAP + reason[stop:]
    unread = [row for row in rows if not bodies.get(row["id"])]
    earlier = [word["reason"] for row in unread for word in row["words"] if word["counts"] and _GAP in word["reason"]]
    if earlier:
        note(
            _("names were taken out of the first key's reason, so that one is signed again: {text}").format(
                text=earlier[0]
            )
        )
        return str(earlier[0])
    if unread:
        note(_("this key cannot open the text, so the reason was not compared with the names in it"))
    return reason


def _bodies(session: Session, signer: SigningKey, rows: Sequence[Mapping[str, Any]]) -> dict[str, list[bytes]]:
    """For each id the bodies of that entry and of the steps on it, as far as they can be read."""
    bodies: dict[str, list[bytes]] = {}
    if sealed := [EntryId(bytes.fromhex(row["id"])) for row in rows if row["kind"] == "sealed"]:
        with session.node() as node:
            records = fetch(session.home, node, with_hits=True).open(signer).opened.records
        for known in records.items.keys() & sealed:
            bodies[known.hex()] = [item.entry.body or b"" for item in records.thread(known) or [records.items[known]]]
    try:
        with open_reader(session.home) as ledger:
            index = up_to_date(session.home, ledger)
            for plain in (bytes.fromhex(row["id"]) for row in rows if row["kind"] != "sealed"):
                entries = [plain, *index.steps_of(plain, HISTORY_MAX)]
                bodies[plain.hex()] = [body for one in entries if (body := _stored_body(ledger, one))]
    except HamkorError as error:  # the store may be another account's; that must not stop an erasure
        note(spoken(error.told))
    return bodies


def _stored_body(ledger: Ledger, known: bytes) -> bytes | None:
    """The body of an entry, even if the first key has closed it."""
    entry = ledger.entry(known)
    if entry is None or entry.body is not None:
        return None if entry is None else entry.body
    log = ledger.log(entry.key)
    with ledger.storage.read() as view:
        return said_at(view, log, entry.seq).body if log is not None and entry.seq < log.held else None


def _decoded(bodies: Sequence[bytes]) -> Iterator[Value]:
    for body in bodies:
        with suppress(FormatError):  # a malformed body has no fields
            yield decode(body, size_max=BODY_BYTES_MAX)
