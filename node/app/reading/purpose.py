"""The purpose for reading marked records: from --why, HAMKOR_WHY or a prompt. The node logs it (SPEC.md 12).

The reader signs the reading if their key is unlocked or its passphrase was given. Otherwise the node names only the
account.

Without a purpose, lists show that marked records exist but hide their content, and a command about one marked record
refuses.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from keys.errors import UsageError
from keys.keyfile import read_owner
from keys.signing import SigningKey
from keys.translatable import told
from node.api.errors import not_understood
from node.api.masking import content_rows, record_id_of
from node.api.request import Answer, NodeRequest, Purpose, as_value, send
from node.api.table import REQUESTS, RUNNING
from node.app.core.interaction import ask_text, can_ask, current_prompter, notify
from node.app.core.session import Session
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
from protocol.ids import EntryId

if TYPE_CHECKING:
    from node.api.calls.seizures import SameSeizureRow

_ASK_AT_ONCE: Final = 4000  # records in one request


def ask(session: Session, node: Node, op: str, fields: Mapping[str, Value]) -> Value:
    """The node's answer. With a purpose, who reads signs that marked records are read, where they can."""
    signer = reader(session) if fields.get("why") else None
    if signer is None:
        return node.ask(op, **fields)
    return _sign_for_answer(node, signer, op, fields, node.ask(op, **fields, officer=signer.public, sign=True))


def send_signed(session: Session, node: Node, request: NodeRequest[Answer]) -> Answer:
    """Send a typed request as `ask` does: the officer signs the reading of any marked records in the answer."""
    return request.answer_from(ask(session, node, request.op, request.fields()))


def follow(session: Session, node: Node, op: str, fields: Mapping[str, Value]) -> Iterator[Value]:
    """Like `ask`, for a stream of answers."""
    signer = reader(session) if fields.get("why") else None
    if signer is None:
        yield from node.follow(op, **fields)
        return
    asked = RUNNING.get(op) or op
    for item in node.follow(op, **fields, officer=signer.public, sign=True):
        answer = _sign_for_answer(node, signer, asked, fields, item)
        if answer is item:
            yield item
        elif isinstance(answer, dict):
            rows = answer[REQUESTS[asked].content or ""]
            yield from reversed(rows) if op == "watch" and isinstance(rows, list) else rows  # type: ignore[misc]


def _sign_for_answer(node: Node, signer: SigningKey, op: str, fields: Mapping[str, Value], answer: Value) -> Value:
    """The answer that the node keeps until the reading is signed; or the one that needs no signature."""
    given = answer.get("to_sign") if isinstance(answer, dict) else None
    if given is None or not isinstance(answer, dict):
        return answer
    from node.api.calls.readings import SignedRequest
    from node.api.signed_reading import check_read, sign_reading  # not above: few answers have marked records

    found = sign_reading(signer, given, str(fields["command"]), str(fields["why"]))
    match send(node, SignedRequest.parse(found)):
        case {"answer": released, "read": read}:
            rows = content_rows(op, released)
            shown = {record_id_of(row) for row in rows if row["marked"] and not row.get("masked")}
            named = fields.get("records")  # of "consult"
            shown |= {EntryId(one) for one in named if isinstance(one, bytes)} if isinstance(named, list) else set()
            check_read(given, as_value(read), None if op == "stats" else shown)
        case _:
            raise not_understood()
    beside = {name: value for name, value in answer.items() if name not in ("to_sign", "cursor")}
    return {**released, **beside} if isinstance(released, dict) else as_value(released)


def read_one(session: Session, node: Node, op: str, **fields: Value) -> Value:
    """The node's answer about one record. Where that is marked and no purpose was given, asks for it.

    Raises UsageError where there is nobody to ask.
    """
    found = node.ask(op, **fields, **session.purpose())
    if isinstance(found, dict) and found.get("masked"):
        found = node.ask(op, **fields, **session.purpose(asked(str(found["marked"]))))
    return found


def same_in_plain(
    session: Session, node: Node, request: Mapping[str, Value], records: Collection[bytes]
) -> "list[SameSeizureRow]":
    """The node's plain reports of the same events as these sealed ones, using the request's purpose."""
    from node.api.calls.seizures import SameRequest  # imported late: only statistics need it

    purpose: Purpose = {name: request[name] for name in ("why", "command") if name in request}
    try:
        return send_signed(session, node, SameRequest(records=sorted(records), **purpose))["rows"]
    except UsageError:  # the node has not been restarted since the upgrade that added this request
        return []


def consult(session: Session, records: Iterable[bytes], mark: str = "") -> bool:
    """Have the node write down that these marked records are read; for commands that show them in their own way.

    False, with nothing written, where no purpose was given; with `mark` it is asked for then. Durable when it returns.
    """
    from node.api.calls.readings import ConsultRequest  # imported late: few commands need it

    purpose = session.purpose(asked(mark) if mark and not session.purpose() else None)
    ids = sorted(set(records))
    if purpose and ids:
        with session.node() as node:
            for start in range(0, len(ids), _ASK_AT_ONCE):
                send_signed(session, node, ConsultRequest(records=ids[start : start + _ASK_AT_ONCE], **purpose))
    return bool(purpose)


def reader(session: Session) -> SigningKey | None:
    """The reader's key, if it is available without a passphrase prompt."""
    path = session.own_key()
    if path is None or not path.exists() or read_owner(path).rank != "officer":
        return None
    if session.passphrase_fd is not None:
        return session.signer(path)[0]
    found = session.open_signer(path)
    return found[0] if found is not None else None


def asked(mark: str) -> str:
    """Ask the person for their purpose. Raises UsageError if they cannot be asked now, or give no answer.

    The page cannot wait for an answer in the middle of a reading, just as it cannot wait for a passphrase. It has a
    form of its own for the purpose.
    """
    if can_ask() and current_prompter().can_ask_passphrase():
        notify(Notice(_("Your answer stays in the ledger for ever: give a case number, and no name.")))
        with suppress(EOFError):
            if purpose := ask_text(_("This record is marked {mark}. Why do you need to read it?").format(mark=mark)):
                return purpose
    raise UsageError(
        "this record is marked {mark}: say what you read it for",
        hint=told("give it with --why TEXT or in HAMKOR_WHY; it is written into the ledger"),
        mark=mark,
    )


def to_write(session: Session) -> Purpose:
    """The purpose for reading a record in order to write a step: the user's own, or else a default."""
    return session.purpose() or session.purpose(_("to write the next step on it"))


def ask_to_write(session: Session, node: Node, op: str, **fields: Value) -> Value:
    """The node's answer about one record, with such content; signed by who writes, as every reading."""
    return ask(session, node, op, {**fields, **to_write(session)})
