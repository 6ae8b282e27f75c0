"""How files travel between nodes (SPEC.md 9.4, 13.7, 18.2), for `transfer.json`. No code decides the outcomes."""

from collections.abc import Iterator, Sequence
from hashlib import sha256

from protocol.codec import encode
from protocol.entry import EntryId
from protocol.message import Chunk, Get, Keep, Message, Piece, encode_message
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import Case, filler

_ONE, _TWO, _ABSENT = b"0123456789", b"abc", b"nobody has this"


def _hash(content: bytes) -> bytes:
    return sha256(content).digest()


def _list(*chunks: bytes) -> bytes:
    return b"".join(map(_hash, chunks))


def _wire(messages: Sequence[Message]) -> list[str]:
    return [encode_message(message).hex() for message in messages]


def _get(content: bytes, start: int = 0) -> Get:
    return Get(_hash(content), start)


def _whole(content: bytes) -> Chunk:
    return Chunk(_hash(content), content)


def _piece(content: bytes, start: int, end: int) -> Piece:
    return Piece(_hash(content), start, len(content), content[start:end])


def _served(name: str, piece_bytes: int | None, gets: Sequence[Get], *answers: Message) -> Case:
    held = [_ONE.hex(), _TWO.hex()]
    return {
        "name": name,
        "is": "serve",
        "holds": held,
        "piece_bytes": piece_bytes,
        "gets": _wire(gets),
        "answers": _wire(answers),
    }


def _serving() -> Iterator[Case]:
    nil = Chunk(_hash(_ABSENT), None)
    yield _served("a chunk that is not here is answered with nil", None, [_get(_ABSENT)], nil)
    gets = [_get(_TWO), _get(_ABSENT), _get(_ONE)]
    yield _served("answers come in the order of the questions", None, gets, _whole(_TWO), nil, _whole(_ONE))
    yield _served("a peer without pieces gets the whole chunk", None, [_get(_ONE, 4)], _whole(_ONE))
    pieces = _piece(_ONE, 0, 4), _piece(_ONE, 4, 8), _piece(_ONE, 8, 10)
    yield _served("all pieces go before the next answer", 4, [_get(_ONE), _get(_TWO)], *pieces, _whole(_TWO))
    yield _served("a get with a start is answered from that byte on", 4, [_get(_ONE, 4)], *pieces[1:])
    yield _served("the last byte shows that a chunk is here", 64, [_get(_ONE, 9)], _piece(_ONE, 9, 10))
    yield _served("a start past the end is answered with the whole chunk", 4, [_get(_ONE, 10)], _whole(_ONE))
    absent = [bytes([number]) for number in range(64)]
    nils = [Chunk(_hash(one), None) for one in absent]
    yield _served("64 open questions are all answered", None, [*map(_get, absent)], *nils)


def _step(*gets: Get, count: int | None = None, **what: object) -> Case:
    return {**what, "gets": _wire(gets) if count is None else count}


def _brings(message: Message, *gets: Get) -> Case:
    return _step(*gets, message=encode_message(message).hex())


def _fetched(
    name: str, chunks: Sequence[bytes], *steps: Case, keeps: Sequence[bytes] = (), pieces: bool = True
) -> Case:
    """The node asks for the list first; the steps begin with its coming."""
    listed = _list(*chunks)
    first = _step(_get(listed), links=True, pieces=pieces)
    kept = sorted(_hash(one).hex() for one in (listed, *keeps))
    return {"name": name, "is": "fetch", "file": _hash(listed).hex(), "steps": [first, *steps], "keeps": kept}


def _fetching() -> Iterator[Case]:
    one, listed = [_ONE], _brings(_whole(_list(_ONE)), _get(_ONE))
    yield _fetched("first the list, then its chunks", one, listed, _brings(_whole(_ONE)), _step(wait_s=30), keeps=one)
    yield _fetched("a chunk that nobody asked for is not kept", one, listed, _brings(_whole(_TWO)))
    yield _fetched("a chunk with another hash is not kept", one, listed, _brings(Chunk(_hash(_ONE), _TWO)))
    nil = _brings(Chunk(_hash(_ONE), None))
    yield _fetched("after a nil the peer is left alone for 20 seconds", one, listed, nil, _step(wait_s=19))
    again = _step(wait_s=9), _step(_get(_ONE), wait_s=3)
    yield _fetched("silence: the question is repeated after 10 seconds", one, listed, *again)
    six = [bytes([number]) for number in range(6)]
    four = _step(count=4, message=encode_message(_whole(_list(*six))).hex())
    yield _fetched("a peer without pieces is asked for four chunks at a time", six, four, pieces=False)
    begun = listed, _brings(_piece(_ONE, 0, 4))
    yield _fetched("pieces are joined", one, *begun, _brings(_piece(_ONE, 4, 10)), keeps=one)
    yield _fetched("pieces that overlap are joined", one, *begun, _brings(_piece(_ONE, 2, 10)), keeps=one)
    gap = _brings(_piece(_ONE, 6, 10))
    yield _fetched("a piece after a gap is passed over", one, *begun, gap, _brings(_piece(_ONE, 4, 10)), keeps=one)
    rest = _step(_get(_ONE, 4), links=True, pieces=True), _brings(_piece(_ONE, 4, 10))
    yield _fetched("after a cut the rest is asked for", one, *begun, *rest, keeps=one)
    older = _step(_get(_ONE), links=True, pieces=False)
    yield _fetched("a peer that comes back without pieces is sent no start", one, *begun, older)


def _keeping() -> Iterator[Case]:
    story, space = Story(), filler("a compartment")
    story.hire("mia", "ali", "officer", "mia")
    sealed, plain = story.write("ali", "sealed", filler("step"), space=space), story.write("ali", "note", encode({}))
    bare = story.without_body(story.write("ali", "sealed", filler("another step"), space=space))
    for name, step, here, room, fetches in (
        ("keep: the file of a sealed entry is fetched", sealed.id, False, True, True),
        ("keep: not of an entry that is not held", EntryId(filler("no entry")), False, True, False),
        ("keep: not of a plain entry", plain.id, False, True, False),
        ("keep: not of an entry without its body", bare.id, False, True, False),
        ("keep: not at the node where the file was attached", sealed.id, True, True, False),
        ("keep: not without room", sealed.id, False, False, False),
    ):
        [message] = _wire([Keep(_hash(_list(_ONE)), step)])
        yield story.bundle(name) | {
            "is": "keep",
            "message": message,
            "attached_here": here,
            "has_room": room,
            "fetches": fetches,
        }


def _offering() -> Iterator[Case]:
    story, chunks = Story(), [_list(_ONE, _TWO).hex(), _ONE.hex(), _TWO.hex()]
    for who, rank in (("ali", "officer"), ("giver", "node"), ("lost", "node"), ("peer", "node")):
        story.hire("mia", who, rank, "mia")
    story.revoke("mia", "lost", 0)
    step = story.write("ali", "sealed", filler("step"), space=filler("a compartment")).id
    file = _hash(_list(_ONE, _TWO))
    usual: Case = {
        "is": "offer",
        "file": file.hex(),
        "holds": chunks,
        "step": step.hex(),
        "taken_from": None,
        "peer": signer("peer").public.hex(),
        "peer_can": ["keep", "pieces"],
        "peer_holds": [],
    }
    cases: tuple[tuple[str, Case, int], ...] = (
        ("again and again, to a peer that lacks the file", {}, 2),
        ("again and again, to a peer that lacks one chunk", {"peer_holds": chunks[:2]}, 2),
        ("no more once the peer is seen to have all", {"peer_holds": chunks}, 1),
        ("not to a peer without the word", {"peer_can": ["pieces"]}, 0),
        ("not by a node that lacks a chunk", {"holds": chunks[:2]}, 0),
        ("not by a node that knows no step", {"step": None}, 0),
        ("not by a node that took it from a certified one", {"taken_from": signer("giver").public.hex()}, 0),
        ("by a node that took it from one that is revoked", {"taken_from": signer("lost").public.hex()}, 2),
    )
    for name, change, times in cases:
        yield story.bundle(f"keep is sent {name}") | usual | change | {"sends": _wire([Keep(file, step)] * times)}


def transfers() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 9.4, 13.7, 18.2."""
    about = (
        "SPEC.md 9.4, 13.7, 18.2. A node and one peer; messages are encoded. `is` serve: the node `holds` these chunks,"
        " is sent all `gets` at once and sends the `answers`; its pieces have `piece_bytes`, null: the peer has no"
        " `pieces`. `is` fetch: the node wants the `file` whose list has this hash. In each of the `steps` the peer"
        " `links`, anew if it was linked, with `pieces` or without; or sends a `message`; or `wait_s` seconds pass."
        " Then the node has sent these `gets`, or so many. In the end it `keeps` the chunks with these hashes. `is`"
        " keep: a node that fetches files unasked holds the bundle `hex`, of the network in charter.json, and is sent"
        " the `message`; the file was `attached_here` or not, the node `has_room` or not. Then it `fetches` it, or not."
        " `is` offer: a node with the bundle `hex` `holds` these chunks of a sealed `file`, and knows its `step` or"
        " none; it may have `taken_from` a node by `keep`. Its one `peer` has the words `peer_can`, and"
        " `peer_holds` these chunks. `sends`: the `keep` messages that the node ever sends, or the first two."
    )
    return about, [*_serving(), *_fetching(), *_keeping(), *_offering()], []
