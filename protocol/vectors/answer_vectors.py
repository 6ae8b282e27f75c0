"""Steps of a reconciliation (SPEC.md 6.2), for `answer.json`: what a node that holds some heads replies."""

from keys.signing import PublicKey
from protocol.entry import EntryId
from protocol.message import Ranges, encode_message
from protocol.reconcile import ANSWER, FINGERPRINT, LIST, SKIP, Head, HeadIndex, Range
from protocol.vectors.vector_cast import Case, filler

_SALT = filler("salt", 8)


def _head(log: str, size: int, *, forked: bool = False) -> Head:
    return Head(PublicKey(log.encode() * 32), size, EntryId(filler(f"{log} {size}")), forked)


def _list(*heads: Head, upper: bytes = b"") -> Range:
    return Range(upper, LIST, marks=tuple(HeadIndex(heads).mark(_SALT, head) for head in heads))


def _case(name: str, heads: list[Head], asked: Range, *answer: Range) -> Case:
    return {
        "name": name, "heads": [[head.key.hex(), head.size, (head.id or b"").hex(), head.forked] for head in heads],
        "hex": encode_message(Ranges(_SALT, (asked,))).hex(),
        "answer": encode_message(Ranges(_SALT, answer)).hex() if answer else None,
    }  # fmt: skip


def answers() -> tuple[str, list[Case], list[Case]]:
    """The first three cases are the example in SPEC.md 6.2."""
    first = [_head("v", 4), _head("w", 7), _head("x", 4), _head("y", 2)]
    second = [_head("v", 4), _head("w", 5), _head("x", 5), _head("z", 3)]
    reply, last = Range(b"", ANSWER, heads=(*second[2:],), asked=(b"y" * 8,)), Range(b"", ANSWER, heads=(first[3],))
    forked = _head("w", 5, forked=True)
    nothing = Range(b"", FINGERPRINT, HeadIndex().prints(_SALT, b"", [b""]) * 8)
    valid = [
        _case("a list", second, _list(*first), reply),
        _case("an answer that asks for a tag", first, reply, last),
        _case("an answer that asks for nothing", second, last),
        _case("a shorter log that is forked", [forked], _list(first[1]), Range(b"", ANSWER, heads=(forked,))),
        _case("eight prints, of which one differs", first, nothing, Range(b"\x60", SKIP), _list(*first, upper=b"\x80")),
    ]
    about = "SPEC.md 6.2. A node that holds `heads` gets the message `hex`, and sends `answer`; null: it sends nothing."
    return about, valid, []
