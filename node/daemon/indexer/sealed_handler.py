"""Answers the daemon's questions to the indexer, most of them about the sealed entries that it has decrypted.

The two use a private socket pair, over which the daemon first sends the node's key. Messages are framed by
`node/api/framing.py`. Decrypted texts stay in the memory of these two processes.
"""

import socket
from collections.abc import Iterable, Mapping
from typing import Final

from keys.entropy import system_entropy
from keys.errors import HamkorError
from keys.signing import PublicKey, SigningKey
from ledger.compartments.key_repair import Draft
from ledger.entries.eraser import ErasedText
from ledger.entries.follower import Follower
from ledger.search.sqlite.projection import Projection
from node.api.arguments import ids_in
from node.api.errors import error_value, not_understood
from node.api.framing import framed, read_message
from node.api.request import as_value
from node.requests.sealed.hit_desk import HitDesk
from node.requests.sealed.reader import SealedReader
from node.system.clock import now
from node.system.descriptors import wait_readable
from protocol.codec import Value
from protocol.compartment import Space
from protocol.entry import EntryId

_FOLLOW_NS: Final = 500_000_000  # the longest time spent on catching up before an answer


class SealedQuestionHandler:
    """The indexer's end of the channel. `more` is True while work is left."""

    def __init__(self, descriptor: int, search: Projection, follower: Follower) -> None:
        self._stream = socket.socket(fileno=descriptor)
        self._follower = follower
        self._search = search
        self.more = False
        seed = read_message(self._stream.recv).get("key")
        self._reader = SealedReader(SigningKey.from_seed(seed if isinstance(seed, bytes) else b""), search)
        self._hits = HitDesk(self._reader)

    def fileno(self) -> int:
        """Return the socket's descriptor, so that this object can be passed to `select`."""
        return self._stream.fileno()

    def follow(self) -> bool:
        """Decrypt some newly arrived entries, and return whether more are left."""
        self.more = False  # it stays False if the next line raises
        self.more = self._reader.follow(self._follower.ledger())
        return self.more

    def answer_waiting(self) -> bool:
        """Answer all waiting questions, and return whether they leave work. Raises EOFError if the daemon has gone."""
        has_restarted = False
        while wait_readable([self], 0):
            received = read_message(self._stream.recv)
            number, question = received.get("number"), received.get("question")
            has_restarted |= question == {"op": "reindex"}
            try:
                answer = self._answer(question if isinstance(question, dict) else {})
                self._stream.sendall(framed({"number": number, "answer": as_value(answer)}))
            except HamkorError as error:
                self._stream.sendall(framed({"number": number, "error": error_value(error)}))
        return has_restarted or self.more

    def _answer(self, question: dict[str, Value]) -> Mapping[str, object]:
        """Answer one of the daemon's questions."""
        match question:
            case {"op": "reindex"}:
                self._search.start_again()
                return {}
            case {"op": "index", "entry": bytes() as entry_id}:
                ledger = self._follower.ledger()
                for entry in ledger.entries_of([entry_id]):
                    self._search.index_record(ledger, entry)
                return {}
            case _:
                return self._answer_about_sealed(question)

    def _answer_about_sealed(self, question: dict[str, Value]) -> Mapping[str, object]:
        """Answer a question about sealed entries, after briefly catching up with new entries."""
        until_ns = now().mono_ns + _FOLLOW_NS
        while self.follow() and self._reader.is_worth_waiting() and now().mono_ns < until_ns:
            continue
        match question:
            case {"op": "unread_for", "key": bytes() as key}:
                about = [*map(EntryId, ids_in(question, "about"))]
                return self._reader.for_officer(PublicKey(key), brief=question.get("brief") is True, about=about)
            case {"op": "state"}:
                return self._reader.state()
            case {"op": "files_gone", "texts": list() as texts}:
                erased_files = self._reader.files_gone(ErasedText(*text) for text in texts if isinstance(text, list))
                return {"files": None if erased_files is None else [*erased_files]}
            case {"op": "files"}:
                return {"files": self._reader.files()}
            case {"op": "receipts"}:
                return {"due": [*self._reader.receipts_due()]}
            case {"op": "status"}:
                return self._reader.status() | {"desk_unopened": as_value(self._hits.unopened(now().wall_ms))}
            case {"op": "help"}:
                drafts, again_ms = self._reader.help(now().mono_ns // 1_000_000, system_entropy)
                return {"drafts": _draft_rows(drafts), "again_ms": again_ms}
            case {"op": "desk"}:
                mono_ms, is_behind = now().mono_ns // 1_000_000, question.get("is_behind") is True
                drafts, again_ms = self._hits.work(now().wall_ms, mono_ms, system_entropy, is_behind=is_behind)
                return {"drafts": _draft_rows(drafts), "again_ms": again_ms}
            case {"op": "hits", "request": dict() as request}:
                return self._hits.answer(request, now().wall_ms)
            case {
                "op": "seal",
                "space": bytes() as space,
                "kind": str() as kind,
                "body": bytes() as body,
                "refs": list() as refs,
            }:
                ref_ids = [EntryId(ref) for ref in refs if isinstance(ref, bytes)]
                entries = self._reader.seal(Space(space), kind, body, system_entropy, ref_ids)
                return {"drafts": _draft_rows(entries)}
            case {"op": "read", "question": dict() | None as sealed_question}:
                return self._reader.answer(sealed_question)
            case _:
                raise not_understood()


def _draft_rows(drafts: Iterable[Draft]) -> list[Value]:
    return [[draft.kind, draft.space, draft.body] for draft in drafts]
