"""Steps of a reconciliation (SPEC.md 6.2), for `answer.json`: what a node that holds some heads replies."""

from dataclasses import replace

from keys.signing import PublicKey
from protocol.entry import EntryId
from protocol.message import Ranges, encode_message
from protocol.reconcile import ANSWER, FINGERPRINT, LIST, SKIP, Head, HeadIndex, Range, cut
from protocol.vectors.vector_cast import Case, filler

_SALT = filler("salt", 8)


def _head(log: str, size: int, *, forked: bool = False) -> Head:
    return Head(PublicKey(log.encode() * 32), size, EntryId(filler(f"{log} {size}")), forked)


def _list(*heads: Head, upper: bytes = b"") -> Range:
    return Range(upper, LIST, marks=tuple(HeadIndex(heads).mark(_SALT, head) for head in heads))


def _case(name: str, heads: list[Head], asked: Range, *answer: Range) -> Case:
    return {
        "name": name,
        "heads": [[head.key.hex(), head.size, (head.id or b"").hex(), head.forked] for head in heads],
        "hex": encode_message(Ranges(_SALT, (asked,))).hex(),
        "answer": encode_message(Ranges(_SALT, answer)).hex() if answer else None,
    }


def answers() -> tuple[str, list[Case], list[Case]]:
    """The first three cases are the example in SPEC.md 6.2."""
    first = [_head("v", 4), _head("w", 7), _head("x", 4), _head("y", 2)]
    second = [_head("v", 4), _head("w", 5), _head("x", 5), _head("z", 3)]
    reply, last = Range(b"", ANSWER, heads=(*second[2:],), asked=(b"y" * 8,)), Range(b"", ANSWER, heads=(first[3],))
    forked = _head("w", 5, forked=True)
    nothing = Range(b"", FINGERPRINT, HeadIndex().prints(_SALT, b"", [b""]) * 8)
    twin = replace(first[0], key=PublicKey(b"v" * 31 + b"w"))
    both = Range(b"", ANSWER, heads=(first[0], twin), asked=(b"v" * 8,))
    many = [_head(chr(64 + number), 1) for number in range(25)]
    empty = Range(b"", FINGERPRINT, HeadIndex().prints(_SALT, b"", [b""]))
    sixteen = Range(b"", FINGERPRINT, HeadIndex(many).prints(_SALT, b"", cut(b"", b"", 16)))
    valid = [
        _case("a list", second, _list(*first), reply),
        _case("an answer that asks for a tag", first, reply, last),
        _case("an answer that asks for nothing", second, last),
        _case("a shorter log that is forked", [forked], _list(first[1]), Range(b"", ANSWER, heads=(forked,))),
        _case("eight prints, of which one differs", first, nothing, Range(b"\x60", SKIP), _list(*first, upper=b"\x80")),
        _case("two logs here have one tag", [first[0], twin], _list(first[0]), both),
        _case("a list has one tag twice", first[:1], _list(first[0], twin), replace(both, heads=(first[0],))),
        _case("24 logs are described by a list", many[:24], empty, _list(*many[:24])),
        _case("25 logs are described by 16 prints", many, empty, sixteen),
    ]
    about = "SPEC.md 6.2. A node that holds `heads` gets the message `hex`, and sends `answer`; null: it sends nothing."
    return about, valid, []
