"""Generate `transfer.json`: how attached files travel between nodes (SPEC.md 9.4, 13.7, 18.2).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator, Sequence
from hashlib import sha256

from protocol.codec import encode
from protocol.entry import EntryId
from protocol.message import Chunk, Get, Keep, Message, Piece, encode_message
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.story import Story
from tests.vectors.fixtures.vector_cast import Case, filler

_ONE, _TWO, _ABSENT = b"0123456789", b"abc", b"nobody has this"


def _hash(content: bytes) -> bytes:
    return sha256(content).digest()


def _make_chunk_list(*chunks: bytes) -> bytes:
    return b"".join(map(_hash, chunks))


def _encode_hex(messages: Sequence[Message]) -> list[str]:
    return [encode_message(message).hex() for message in messages]


def _make_get(content: bytes, start: int = 0) -> Get:
    """Return the request for the chunk `content`, from byte `start` on."""
    return Get(_hash(content), start)


def _make_chunk(content: bytes) -> Chunk:
    return Chunk(_hash(content), content)


def _make_piece(content: bytes, start: int, end: int) -> Piece:
    """Return the message that carries the bytes `start` to `end` of the chunk `content`."""
    return Piece(_hash(content), start, len(content), content[start:end])


def _make_serve_case(name: str, piece_bytes: int, gets: Sequence[Get], *answers: Message) -> Case:
    """Return a case in which a node that holds two chunks replies to `gets` with `answers`.

    `piece_bytes` is the size of its pieces.
    """
    stored_chunks = [_ONE.hex(), _TWO.hex()]
    return {
        "name": name,
        "is": "serve",
        "holds": stored_chunks,
        "piece_bytes": piece_bytes,
        "gets": _encode_hex(gets),
        "answers": _encode_hex(answers),
    }


def _make_serving_cases() -> Iterator[Case]:
    """Yield cases about how a node answers requests for chunks."""
    nil = Chunk(_hash(_ABSENT), None)
    yield _make_serve_case("a chunk that is not here is answered with nil", 100, [_make_get(_ABSENT)], nil)
    gets = [_make_get(_TWO), _make_get(_ABSENT), _make_get(_ONE)]
    yield _make_serve_case(
        "answers come in the order of the questions", 100, gets, _make_chunk(_TWO), nil, _make_chunk(_ONE)
    )
    pieces = _make_piece(_ONE, 0, 4), _make_piece(_ONE, 4, 8), _make_piece(_ONE, 8, 10)
    yield _make_serve_case(
        "all pieces go before the next answer", 4, [_make_get(_ONE), _make_get(_TWO)], *pieces, _make_chunk(_TWO)
    )
    yield _make_serve_case("a get with a start is answered from that byte on", 4, [_make_get(_ONE, 4)], *pieces[1:])
    yield _make_serve_case(
        "the last byte shows that a chunk is here", 64, [_make_get(_ONE, 9)], _make_piece(_ONE, 9, 10)
    )
    yield _make_serve_case(
        "a start past the end is answered with the whole chunk", 4, [_make_get(_ONE, 10)], _make_chunk(_ONE)
    )
    absent = [bytes([number]) for number in range(64)]
    nils = [Chunk(_hash(content), None) for content in absent]
    yield _make_serve_case("64 open questions are all answered", 100, [*map(_make_get, absent)], *nils)


def _make_step(*gets: Get, count: int | None = None, **event: object) -> Case:
    """Return a step in which `event` happens, and the node then sends `gets`, or any `count` requests."""
    return {**event, "gets": _encode_hex(gets) if count is None else count}


def _make_message_step(message: Message, *gets: Get) -> Case:
    """Return a step in which the peer sends `message`, and the node then sends `gets`."""
    return _make_step(*gets, message=encode_message(message).hex())


def _make_fetch_case(name: str, chunks: Sequence[bytes], *steps: Case, keeps: Sequence[bytes] = ()) -> Case:
    """Return a case in which a node fetches the file of `chunks`, and ends up with its list and `keeps`.

    The node's request for the list is added as the first step, so `steps` begin with the list's arrival.
    """
    chunk_list = _make_chunk_list(*chunks)
    first = _make_step(_make_get(chunk_list), links=True)
    kept_hashes = sorted(_hash(chunk).hex() for chunk in (chunk_list, *keeps))
    return {
        "name": name,
        "is": "fetch",
        "file": _hash(chunk_list).hex(),
        "steps": [first, *steps],
        "keeps": kept_hashes,
    }


def _make_fetching_cases() -> Iterator[Case]:
    """Yield cases about how a node requests chunks and joins their pieces."""
    chunks = [_ONE]
    list_arrives = _make_message_step(_make_chunk(_make_chunk_list(_ONE)), _make_get(_ONE))
    yield _make_fetch_case(
        "first the list, then its chunks",
        chunks,
        list_arrives,
        _make_message_step(_make_chunk(_ONE)),
        _make_step(wait_s=30),
        keeps=chunks,
    )
    yield _make_fetch_case(
        "a chunk that nobody asked for is not kept", chunks, list_arrives, _make_message_step(_make_chunk(_TWO))
    )
    yield _make_fetch_case(
        "a chunk with another hash is not kept", chunks, list_arrives, _make_message_step(Chunk(_hash(_ONE), _TWO))
    )
    nil = _make_message_step(Chunk(_hash(_ONE), None))
    yield _make_fetch_case(
        "after a nil the peer is left alone for 20 seconds", chunks, list_arrives, nil, _make_step(wait_s=19)
    )
    retry_steps = _make_step(wait_s=9), _make_step(_make_get(_ONE), wait_s=3)
    yield _make_fetch_case("silence: the question is repeated after 10 seconds", chunks, list_arrives, *retry_steps)
    six_chunks = [bytes([number]) for number in range(6)]
    four_requests = _make_step(count=4, message=encode_message(_make_chunk(_make_chunk_list(*six_chunks))).hex())
    yield _make_fetch_case("a peer is first asked for four chunks at a time", six_chunks, four_requests)
    begun = list_arrives, _make_message_step(_make_piece(_ONE, 0, 4))
    yield _make_fetch_case(
        "pieces are joined", chunks, *begun, _make_message_step(_make_piece(_ONE, 4, 10)), keeps=chunks
    )
    yield _make_fetch_case(
        "pieces that overlap are joined", chunks, *begun, _make_message_step(_make_piece(_ONE, 2, 10)), keeps=chunks
    )
    gap = _make_message_step(_make_piece(_ONE, 6, 10))
    yield _make_fetch_case(
        "a piece after a gap is passed over",
        chunks,
        *begun,
        gap,
        _make_message_step(_make_piece(_ONE, 4, 10)),
        keeps=chunks,
    )
    rest = _make_step(_make_get(_ONE, 4), links=True), _make_message_step(_make_piece(_ONE, 4, 10))
    yield _make_fetch_case("after a cut the rest is asked for", chunks, *begun, *rest, keeps=chunks)


def _make_keep_cases() -> Iterator[Case]:
    """Yield cases about when a `keep` message makes a node fetch a sealed file."""
    story = Story()
    space = filler("a compartment")
    story.hire("mia", "ali", "officer", "mia")
    sealed = story.write("ali", "sealed", filler("step"), space=space)
    plain = story.write("ali", "note", encode({}))
    bare = story.without_body(story.write("ali", "sealed", filler("another step"), space=space))
    for name, step, attached_here, has_room, fetches in (
        ("keep: the file of a sealed entry is fetched", sealed.id, False, True, True),
        ("keep: not of an entry that is not held", EntryId(filler("no entry")), False, True, False),
        ("keep: not of a plain entry", plain.id, False, True, False),
        ("keep: not of an entry without its body", bare.id, False, True, False),
        ("keep: not at the node where the file was attached", sealed.id, True, True, False),
        ("keep: not without room", sealed.id, False, False, False),
    ):
        [message] = _encode_hex([Keep(_hash(_make_chunk_list(_ONE)), step)])
        yield story.bundle(name) | {
            "is": "keep",
            "message": message,
            "attached_here": attached_here,
            "has_room": has_room,
            "fetches": fetches,
        }


def _make_offer_cases() -> Iterator[Case]:
    """Yield cases about when a node offers a sealed file to a peer with `keep`."""
    story = Story()
    chunks = [_make_chunk_list(_ONE, _TWO).hex(), _ONE.hex(), _TWO.hex()]
    for who, rank in (("ali", "officer"), ("giver", "node"), ("lost", "node"), ("peer", "node")):
        story.hire("mia", who, rank, "mia")
    story.revoke("mia", "lost", 0)
    step = story.write("ali", "sealed", filler("step"), space=filler("a compartment")).id
    file = _hash(_make_chunk_list(_ONE, _TWO))
    defaults: Case = {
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
        yield (
            story.bundle(f"keep is sent {name}")
            | defaults
            | change
            | {"sends": _encode_hex([Keep(file, step)] * times)}
        )


def make_transfer_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `transfer.json` (SPEC.md 9.4, 13.7, 18.2)."""
    about = (
        "SPEC.md 9.4, 13.7, 18.2. A node and one peer; messages are encoded. `is` serve: the node `holds` these chunks,"
        " is sent all `gets` at once and sends the `answers`; its pieces have `piece_bytes`."
        " `is` fetch: the node wants the `file` whose list has this hash. In each of the `steps` the peer"
        " `links`, again if it was linked; or sends a `message`; or `wait_s` seconds pass."
        " Then the node has sent these `gets`, or so many. In the end it `keeps` the chunks with these hashes. `is`"
        " keep: a node that fetches files by itself holds the bundle `hex`, of the network in charter.json, and gets"
        " the `message`; the file was `attached_here` or not, the node `has_room` or not. Then it `fetches` it, or not."
        " `is` offer: a node with the bundle `hex` `holds` these chunks of a sealed `file`, and knows its `step` or"
        " none; it may have `taken_from` a node by `keep`. Its one `peer` has the words `peer_can`, and"
        " `peer_holds` these chunks. `sends`: the `keep` messages that the node ever sends, or the first two."
    )
    return about, [*_make_serving_cases(), *_make_fetching_cases(), *_make_keep_cases(), *_make_offer_cases()], []
