"""Decrypts sealed entries with the officer's key as they arrive, while following a node that cannot read them.

The key must be unlocked (`hamkor unlock`) or its passphrase given: a stream never prompts.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import cast

from keys.signing import SigningKey
from ledger.compartments.ring import Ring
from node.api.arguments import LIMIT_MAX
from node.api.calls.sealed import UnreadForRequest
from node.api.masking import hide_or_collect
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.sealed import note_reading
from node.client import Node
from node.client.sealed_access import DecryptedView, fetch
from node.requests.sealed.index import DecryptedIndex
from node.requests.sealed.merge import merge_answer
from protocol.codec import Value
from protocol.ids import EntryId


def following(
    session: Session, node: Node, signer: SigningKey, asked: Mapping[str, Value], told: Iterable[Value]
) -> Iterator[Value]:
    """Yield the node's stream `told`, with the entries that only `signer` decrypts. `asked` is the whole request."""
    decryptor = _StreamDecryptor(session, node, signer, asked)
    for streamed in told:
        match streamed:
            case {"unread": list() as arrivals}:
                yield from decryptor.find_matches([number for number in arrivals if isinstance(number, int)])
            case {"kind": "sealed", "arrival": int() as arrival}:
                yield decryptor.decrypt_log_row(cast("dict[str, Value]", streamed), arrival)
            case _:
                yield streamed


class _StreamDecryptor:
    """Decrypts the entries that a stream names, and keeps them in an index."""

    def __init__(self, session: Session, node: Node, signer: SigningKey, request: Mapping[str, Value]) -> None:
        self._session = session
        self._node = node
        self._signer = signer
        self._request = request
        self._arrivals: dict[EntryId, int] = {}  # of every entry that was fetched
        self._index: DecryptedIndex | None = None

    def find_matches(self, arrivals: Collection[int]) -> Iterator[Value]:
        """Decrypt the entries with these arrivals, and yield those that match the watched query, oldest first."""
        self._decrypt_older(arrivals)
        count_before = self._decrypt(arrivals)
        # The stand-in purpose makes the index search marked records too. They are logged or hidden below.
        search = {**self._request, "op": "find", "after": count_before - 1, "limit": LIMIT_MAX, "why": "own"}
        answer = self._answer(search)
        rows = [{**hit, "sealed": True} for hit in reversed(cast("list[dict[str, Value]]", answer["hits"]))]
        yield from self._disclose(rows)

    def decrypt_log_row(self, row: dict[str, Value], arrival: int) -> Value:
        """Return the row of a sealed log entry decrypted, or unchanged if this key cannot decrypt it."""
        if arrival not in self._fetch_unread_arrivals():
            return row
        self._decrypt_older([arrival])
        self._decrypt([arrival])
        views = self._answer({"op": "entries", "ids": [row["id"]]})
        log_page = merge_answer({"op": "log"}, {"entries": [row]}, {"answer": views})
        return next(self._disclose(cast("dict[str, list[dict[str, Value]]]", log_page)["entries"]))

    def _disclose(self, rows: list[dict[str, Value]]) -> Iterator[Value]:
        """Yield the rows, after logging the reading of the marked ones or hiding them."""
        if records := hide_or_collect(self._request, [row for row in rows if "marked" in row]):
            # A new step shows a record that may have come long ago, and the reading is sealed like that record.
            arrivals = sorted(self._arrivals[record] for record in records & self._arrivals.keys())
            is_all_fetched = len(arrivals) == len(records)
            sealed = fetch(self._session.home, self._node, arrivals if is_all_fetched else None)
            command, why = str(self._request["command"]), str(self._request["why"])
            note_reading(self._session, self._node, DecryptedView(sealed, Ring(self._signer)), records, command, why)
        yield from rows

    def _answer(self, question: Mapping[str, Value]) -> dict[str, Value]:
        assert self._index is not None, "something was taken"
        answer = self._index.answer(question)
        assert isinstance(answer, dict)
        return answer

    def _fetch_unread_arrivals(self) -> set[int]:
        """Return the arrivals of the entries that the node cannot read and this key may."""
        return set(send(self._node, UnreadForRequest(key=self._signer.public))["arrivals"])

    def _decrypt_older(self, arrivals: Collection[int]) -> None:
        """At the first call, decrypt all entries but these. A new step needs its record, which has its mark."""
        if self._index is None:
            self._decrypt(self._fetch_unread_arrivals() - set(arrivals))

    def _decrypt(self, arrivals: Collection[int]) -> int:
        """Fetch and decrypt the entries with these arrivals. Return how many entries come before them in the index."""
        sealed = fetch(self._session.home, self._node, sorted(arrivals))
        ring = Ring(self._signer)
        self._arrivals |= {arrived.entry.id: arrived.arrival for arrived in sealed.entries}
        if self._index is None:
            self._index = sealed.decrypt(ring)
            return 0
        ledger = self._index.ledger
        count_before = ledger.arrival()
        sealed.decrypt(ring, self._index)
        if self._index.ledger is not ledger:  # a withdrawal rebuilt the index; the new entries are still last
            return sum(arrived.arrival < min(arrivals, default=0) for arrived in self._index.ledger.found())
        return count_before
