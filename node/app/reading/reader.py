"""A node's answers for reading commands, joined with the records that only the officer's key opens."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from keys.errors import UsageError
from node.api.calls.sealed import UnreadForAnswer, UnreadForRequest
from node.api.errors import not_understood
from node.api.request import send
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.app.reading.cache_client import kept_answer
from node.app.reading.purpose import ask, follow, reader
from node.client import Node
from node.text.i18n import _
from protocol.codec import Value

if TYPE_CHECKING:
    from protocol.frame import Run


def answer_map(value: Value) -> dict[str, Value]:
    """An answer that is a map. Raises FormatError on anything else."""
    if not isinstance(value, dict):
        raise not_understood()
    return value


def answer_rows(value: Value) -> list[dict[str, Any]]:
    """An answer that is a list of maps, taken to have the fields that this version's nodes give."""
    if not isinstance(value, list):
        raise not_understood()
    return [row for row in value if isinstance(row, dict)]


class ReadingNode:
    """A `Node` whose answers include the records that only the officer's own key decrypts.

    `own_entries` has the ids of the entries that this key decrypted for the answers so far. It is None until the key
    has been used for an answer: for example, it stayed locked, or nothing is sealed for it.
    """

    def __init__(self, session: Session, node: Node) -> None:
        self._session = session
        self._node = node
        self.running = node.running
        self.coverage = node.coverage
        self.own_entries: set[bytes] | None = None

    def ask(self, op: str, **fields: Value) -> Value:
        """See `Node.ask`. It prompts for a passphrase only if the key would open something more."""
        answer = ask(self._session, self._node, op, fields)
        if isinstance(answer, dict) and not (
            answer.get("sealed_unread") or _is_closed(op, answer) or self._may_add(op, answer)
        ):
            return answer
        if answer is None or (isinstance(answer, list) and op != "conflicts"):
            return answer
        joined_answer, own_entries = self._with_own({"op": op, **fields}, answer)
        if own_entries is not None:
            self.own_entries = {*(self.own_entries or ()), *own_entries}
            self._session.memory.note_own(own_entries)
        return joined_answer

    def _with_own(self, request: Mapping[str, Value], answer: Value) -> tuple[Value, frozenset[bytes] | None]:
        """The cheapest way first: nothing is for the key; its keeper has it open; this process opens it."""
        session, node = self._session, self._node
        if session.own_key() is None:
            return answer, None
        if (officer := officer_of(session)) is not None and not session.memory.opened:
            if not officer_facts(session, node)["arrivals"]:
                return answer, None
            if (kept := kept_answer(session, node, officer[0], request, answer)) is not None:
                return kept
        from node.app.reading.sealed import join_own_records  # not above: it loads all that opens and searches

        return join_own_records(session, node, request, answer)

    def _may_add(self, op: str, answer: Mapping[str, Value]) -> bool:
        """Whether a key that is at hand may open sealed comments on the plain record in an answer."""
        if op not in ("show", "history") or answer.get("masked") or answer.get("sealed"):
            return False
        return bool(officer_facts(self._session, self._node)["arrivals"]) and reader(self._session) is not None

    def submit(self, run: "Run") -> Value:
        """See `Node.submit`."""
        return self._node.submit(run)

    def follow(self, op: str, **fields: Value) -> Iterator[Value]:
        """See `Node.follow`."""
        signer = reader(self._session)
        if signer is None:
            return follow(self._session, self._node, op, fields)
        from node.app.reading.sealed_stream import following  # not above: it loads all that opens what is sealed

        told = follow(self._session, self._node, op, {**fields, "unread_for": signer.public})
        return following(self._session, self._node, signer, {"op": op, **fields}, told)


def _is_closed(op: str, answer: Mapping[str, Value]) -> bool:
    """Whether the answer about one record says only that it is sealed."""
    return (op == "show" and answer.get("kind") == "sealed") or (op == "history" and "history" not in answer)


@contextmanager
def open_reading(session: Session) -> Iterator[ReadingNode]:
    """The home's node, for reading commands."""
    with session.node() as node:
        yield ReadingNode(session, node)


def agency_titles(node: Node) -> dict[str, str]:
    """The title of each agency, by its code; none from a node that still runs the program before an upgrade."""
    from node.api.calls.members import AgenciesRequest  # imported late: few commands need it

    try:
        return send(node, AgenciesRequest())
    except UsageError:
        return {}


def fit_text(hit: Mapping[str, Any]) -> str:
    """Which words a record fits that does not fit the query as it was typed."""
    return _("matches «{words}»").format(words=" ".join(hit["fits"]))


def officer_facts(session: Session, node: Node) -> UnreadForAnswer:
    """What the node knows without the officer's key: an entry for them, the keys they await, changes of their lists."""
    officer = officer_of(session)
    if officer is None:
        return {"arrivals": []}
    return send(node, UnreadForRequest(key=officer[1].public, brief=True))


def add_awaited(session: Session, node: Node, answer: dict[str, Any]) -> None:
    """Let "keys_awaited" in an answer speak of the officer rather than the node, where the officer awaits any."""
    if answer.get("sealed_unread") and (awaited := officer_facts(session, node).get("awaited")):
        answer["keys_awaited"] = awaited
