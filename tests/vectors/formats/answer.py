"""Generate `answer.json`: how a node with certain heads replies in a reconciliation (SPEC.md 6.2)."""

from dataclasses import replace

from keys.signing import PublicKey
from protocol.entry import EntryId
from protocol.message import Ranges, encode_message
from protocol.reconcile import ANSWER, FINGERPRINT, LIST, SKIP, Head, HeadIndex, Range, cut
from tests.vectors.fixtures.vector_cast import Case, filler

_SALT = filler("salt", 8)


def _make_head(log: str, size: int, *, forked: bool = False) -> Head:
    """Return a head whose key is the one-letter name `log` repeated 32 times."""
    return Head(PublicKey(log.encode() * 32), size, EntryId(filler(f"{log} {size}")), forked)


def _make_list_range(*heads: Head, upper: bytes = b"") -> Range:
    """Return a LIST range that describes these heads and ends at `upper`."""
    return Range(upper, LIST, marks=tuple(HeadIndex(heads).mark(_SALT, head) for head in heads))


def _make_case(name: str, heads: list[Head], request: Range, *answer: Range) -> Case:
    """Return a case in which a node that holds `heads` replies to `request` with the ranges in `answer`, if any."""
    return {
        "name": name,
        "heads": [[head.key.hex(), head.size, (head.id or b"").hex(), head.forked] for head in heads],
        "hex": encode_message(Ranges(_SALT, (request,))).hex(),
        "answer": encode_message(Ranges(_SALT, answer)).hex() if answer else None,
    }


def make_answer_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `answer.json` (SPEC.md 6.2).

    The first three cases are the example in that section.
    """
    first = [_make_head("v", 4), _make_head("w", 7), _make_head("x", 4), _make_head("y", 2)]
    second = [_make_head("v", 4), _make_head("w", 5), _make_head("x", 5), _make_head("z", 3)]
    reply = Range(b"", ANSWER, heads=(*second[2:],), asked=(b"y" * 8,))
    last = Range(b"", ANSWER, heads=(first[3],))
    forked = _make_head("w", 5, forked=True)
    eight_prints = Range(b"", FINGERPRINT, HeadIndex().prints(_SALT, b"", [b""]) * 8)
    twin = replace(first[0], key=PublicKey(b"v" * 31 + b"w"))
    answer_with_twins = Range(b"", ANSWER, heads=(first[0], twin), asked=(b"v" * 8,))
    many_heads = [_make_head(chr(64 + number), 1) for number in range(25)]
    empty_print = Range(b"", FINGERPRINT, HeadIndex().prints(_SALT, b"", [b""]))
    sixteen_prints = Range(b"", FINGERPRINT, HeadIndex(many_heads).prints(_SALT, b"", cut(b"", b"", 16)))
    valid = [
        _make_case("a list", second, _make_list_range(*first), reply),
        _make_case("an answer that asks for a tag", first, reply, last),
        _make_case("an answer that asks for nothing", second, last),
        _make_case(
            "a shorter log that is forked", [forked], _make_list_range(first[1]), Range(b"", ANSWER, heads=(forked,))
        ),
        _make_case(
            "eight prints, of which one differs",
            first,
            eight_prints,
            Range(b"\x60", SKIP),
            _make_list_range(*first, upper=b"\x80"),
        ),
        _make_case("two logs here have one tag", [first[0], twin], _make_list_range(first[0]), answer_with_twins),
        _make_case(
            "a list has one tag twice",
            first[:1],
            _make_list_range(first[0], twin),
            replace(answer_with_twins, heads=(first[0],)),
        ),
        _make_case("24 logs are described by a list", many_heads[:24], empty_print, _make_list_range(*many_heads[:24])),
        _make_case("25 logs are described by 16 prints", many_heads, empty_print, sixteen_prints),
    ]
    about = "SPEC.md 6.2. A node that holds `heads` gets the message `hex`, and sends `answer`; null: it sends nothing."
    return about, valid, []
