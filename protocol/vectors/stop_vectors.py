"""What a node takes from a stick and what it leaves there (SPEC.md 21.3), for `stop.json`.

No code decides the outcomes. The files are short ones, without their padding.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from hashlib import sha256, shake_128
from typing import Any

from protocol.body import encode_record, encode_step
from protocol.erasure import Erasure, encode_erasure
from protocol.frame import Run, encode_frame
from protocol.stick import PartKind
from protocol.stick_word import PRINT_BYTES, Word, pack_heads, pack_spans
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.proof_cast import ProofScript
from protocol.vectors.stick_vectors import short_file, word_part
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import T0, Case, filler

_Part = tuple[int, bytes]
_HOUR_MS = 3_600_000
_NOW_MS = T0 + 3 * _HOUR_MS
_SMALL_BYTES = 68_000  # a stick for the smallest file, and little more


def _list(content: bytes) -> bytes:
    """Of a file of one chunk."""
    return sha256(content).digest()


def _hashes(files: Iterable[bytes]) -> list[bytes]:
    return [sha256(_list(content)).digest() for content in files]


def _named(*files: bytes) -> list[str]:
    return [known.hex() for known in _hashes(files)]


def _has(*files: bytes) -> Case:
    """The node has these files. Zeros at their ends are counted."""
    chunks = [chunk for content in files for chunk in (_list(content), content)]
    return {"chunks": [[chunk.rstrip(b"\0").hex(), len(chunk)] for chunk in chunks]}


def _parts(content: bytes) -> tuple[_Part, _Part]:
    return (PartKind.FILE, _list(content)), (PartKind.CHUNK, content)


class _Stop(Story, ProofScript):
    """The stick is at mia's node "here". "there" is the other node, and the officer ali has written three records."""

    def __init__(self) -> None:
        super().__init__()
        self.hire("mia", "here", "node", "mia", unit="post")
        self.hire("mia", "there", "node", "mia")
        self.hire("mia", "ali", "officer", "mia")
        self.records("ali", 3)
        self.hold()

    def hold(self) -> None:
        """The node holds all that was signed so far."""
        self._held = self.bundle("")["hex"]

    def word(
        self,
        *,
        node: str = "there",
        time_ms: int = T0 + _HOUR_MS,
        signed: int = 0,
        last: bytes = b"",
        more: Mapping[str, Any] = {},
        **sizes: int,
    ) -> _Part:
        """A node says that it holds everything, but of these logs so much. last: its id of each of these.

        more: other fields of the word.
        """
        holding = {who: (len(log), log[-1][0].id[:]) for who, log in self.entries.items()}
        holding |= {who: (size, last or self.entries[who][size - 1][0].id) for who, size in sizes.items()}
        heads = pack_heads({signer(who).public: (size, known[:PRINT_BYTES]) for who, (size, known) in holding.items()})
        word = replace(Word(signer(node).public, time_ms, time_ms, signed, heads), **more)
        return PartKind.WORDS, word_part(word, signer(node))

    def attach(self, content: bytes, who: str = "ali") -> None:
        """Attach a file of one chunk to ali's first record."""
        record, hashes = self.entries["ali"][0][0].id, {"sha256": _list(content).hex(), "chunks": _named(content)[0]}
        self.write(who, "step", encode_step(record, "attach", {"name": "a", "size": len(content), **hashes}), [record])

    def frame(self, first: int, end: int) -> _Part:
        """A stretch of ali's log."""
        log = self.entries["ali"][first:end]
        run = Run(signer("ali").public, first, log[0][0].prev, tuple(row for _, row in log))
        return PartKind.FRAME, encode_frame([run], compress=False)

    def leaves(
        self,
        name: str,
        *files: bytes,
        stay: tuple[int, ...] = (),
        words: str = "here there",
        takes: int = 0,
        receipts: int = 0,
        **seqs: range,
    ) -> Case:
        """The case. seqs: what the new file has beside the log of mia, which certifies."""
        logs: Mapping[str, range] = {"mia": range(len(self.entries["mia"])), "here": range(receipts), **seqs}
        return {
            "name": name,
            "hex": self._held,
            "seed": signer("here").seed.hex(),
            "files": [raw.hex() for raw in files],
            "key": signer("here").public.hex(),
            "now_ms": _NOW_MS,
            "takes": takes,
            "receipts": receipts,
            "stay": list(stay),
            "forks": len(self.forks),
            "attached": [],
            "words": sorted(signer(who).public.hex() for who in words.split()),
            "entries": {signer(who).public.hex(): list(log) for who, log in logs.items() if log},
        }


def _says(**lists: bytes) -> Case:
    """What a word wants, offers or took: these files."""
    return {name: _hashes([content])[0] for name, content in lists.items()}


def _own(serial: int = _NOW_MS, signed: int = 0, bodies: Iterable[object] = (), **lists: bytes) -> Case:
    """The node's own word."""
    files = {name: _named(lists[name]) if name in lists else [] for name in ("wants", "offers", "took")}
    return {"says": {"time_ms": _NOW_MS, "serial": serial, "signed": signed, "bodies": [*bodies], **files}}


def _file(*parts: _Part, reader: str = "here") -> bytes:
    return short_file(parts, signer(reader))


def _lacks() -> Iterator[Case]:
    one = _Stop()
    yield one.leaves("a node of which nothing is known holds nothing", words="here", ali=range(3))
    yield one.leaves("nobody lacks anything: the words and the log that certifies", _file(one.word()))
    yield one.leaves("what a word lacks", _file(one.word(ali=1)), ali=range(1, 3))
    other = one.word(ali=2, last=filler("another branch"))
    yield one.leaves("a word with another last id lacks the whole log", _file(other), ali=range(3))
    one.hire("mia", "third", "node", "mia")
    one.hold()
    file = _file(one.word(ali=1), one.word(node="third", ali=2))
    yield one.leaves("what any node lacks", file, words="here there third", ali=range(1, 3))

    one = _Stop()
    one.hire("mia", "bek", "officer", "mia")
    one.records("bek", 2)
    one.fork("bek", 1)
    one.hold()
    yield one.leaves("a fork proof goes though nobody lacks an entry", _file(one.word()))

    one = _Stop()
    one.now_ms = T0 + 2 * _HOUR_MS
    one.attest("there")
    one.records("ali", 1)
    one.hold()
    yield one.leaves("a checkpoint that is dated later than the word", _file(one.word(ali=1)), ali=range(3, 4))
    later = one.word(ali=1, time_ms=one.now_ms)
    yield one.leaves("a checkpoint of the same time as the word", _file(later), ali=range(1, 4))
    yield one.leaves("a later checkpoint with a seq below `signed`", _file(one.word(ali=1, signed=1)), ali=range(1, 4))


def _receipts() -> Iterator[Case]:
    one = _Stop()
    one.write("ali", "record", encode_record("alert", {"to": ["post"], "headline": "A white van", "kind": "lookout"}))
    alert = one.frame(3, 4)
    yield one.leaves("a new word: the receipt leaves with this stick", _file(one.word(), alert), takes=1, receipts=1)
    yield one.leaves("no word, no receipt", _file(alert), words="here", takes=1, ali=range(4))
    ahead = one.word(here=1, last=filler("lost entry"))
    yield one.leaves("a word names more of the node's own log: no receipt", _file(ahead, alert), takes=1)


def _old_files() -> Iterator[Case]:
    one = _Stop()
    one.records("ali", 2)
    word, fourth, fifth = one.word(), one.frame(3, 4), one.frame(4, 5)
    yield one.leaves("every file is taken in, and goes", _file(word, fifth), _file(fourth), takes=2)
    yield one.leaves("a file without a box stays", _file(word), _file(fourth, reader="there"), stay=(1,))
    yield one.leaves("a damaged file stays", _file(word), _file(fourth)[:-1], stay=(1,))
    yield one.leaves("a file with an entry after a gap stays", _file(word, fifth), stay=(0,))
    yield one.leaves("a file that begins with 32 zeros goes unread", _file(word), bytes(32) + _file(fourth)[32:])

    one = _Stop()
    one.hire("mia", "chief", "admin", "mia")
    for who in ("mia", "chief"):
        one.write(who, "erasure", encode_erasure(Erasure((one.entries["ali"][0][0].id,), "court", "as ordered")))
    one.hold()
    one.records("ali", 2)
    file = _file(one.word(), one.frame(0, 1), one.frame(4, 5))
    yield one.leaves("a file with an erased text goes in spite of a gap", file, chief=range(1))


def _words() -> Iterator[Case]:
    one, there = _Stop(), signer("there").public.hex()
    older, newer = one.word(time_ms=T0 + 2, more={"serial": 5}), one.word(ali=1, time_ms=T0 + 1, more={"serial": 6})
    case = one.leaves("the word with the greatest serial holds", _file(older, newer, older), ali=range(1, 3))
    yield case | {"serials": {there: 6}} | _own()
    ahead = one.word(node="here", time_ms=_NOW_MS + 9), one.word(here=2, last=filler("lost entry"))
    yield one.leaves("the node's own word follows its last one", _file(*ahead)) | _own(_NOW_MS + 10, signed=2)
    lacks = one.word(more={"bodies": pack_spans([(signer("ali").public, 1, 2)])})
    yield one.leaves("a stretch in which a word lacks bodies", _file(lacks), ali=range(1, 2))
    one.without_body(one.records("ali", 1)[0])
    one.hold()
    bodies = [[signer("ali").public.hex(), 3, 4]]
    yield one.leaves("the node names the bodies that it lacks", _file(one.word())) | _own(bodies=bodies)

    one = _Stop()
    one.hire("mia", "lost", "node", "mia")
    one.revoke("mia", "lost", 0)
    one.hold()
    file = _file(one.word(), one.word(node="lost", ali=1), one.word(node="ali", ali=1))
    opens = {signer(who).seed.hex(): who in ("here", "there") for who in ("here", "there", "lost", "ali")}
    yield one.leaves("no word of a revoked node or an officer, and no box for them", file) | {"opens": opens}


def _files_in() -> Iterator[Case]:
    one, face, other = _Stop(), b"a face", b"a map"
    one.hire("mia", "thief", "officer", "mia")
    one.attach(other, "thief")
    one.revoke("mia", "thief", 0)
    one.attach(face)
    one.hold()
    word, offer = one.word(), one.word(more=_says(offers=other))
    kept, both = sorted(_list(chunk).hex() for chunk in (face, _list(face))), (*_parts(face), *_parts(other))
    case = one.leaves("a file is kept if a step that counts attaches it", _file(word, *both))
    yield case | {"keeps": kept} | _own()
    case = one.leaves("a chunk is kept only after its list", _file(word, both[1], both[0], both[3]))
    yield case | {"keeps": _named(face)} | _own(wants=face)
    kept = sorted(_list(chunk).hex() for _, chunk in both)
    yield one.leaves("an offered file is kept", _file(offer, *both)) | {"keeps": kept} | _own(took=other)
    case = one.leaves("an offered file is not kept a second time", _file(offer, *_parts(other)))
    yield case | {"had": _named(other), "keeps": []} | _own(wants=face, took=other)


def _files_out() -> Iterator[Case]:
    one, old, wanted, new, sealed = _Stop(), b"an old one", b"one that is wanted", b"new", b"a sealed one"
    for content in (old, wanted, new):
        one.attach(content)
    one.hire("mia", "bek", "officer", "mia")
    one.records("bek", 1)
    one.fork("bek", 0)
    one.hold()
    has = _has(old, wanted, new, sealed) | {"attached_here": _named(sealed)}
    name = "the files of entries that go, wanted and offered ones: last, and the small ones first"
    case = one.leaves(name, _file(one.word(ali=5, more=_says(wants=wanted))), ali=range(5, 6)) | has
    yield case | {"attached": _named(new, sealed, wanted), "kinds": [1, 2, 3, 4, 5, 4, 5, 4, 5]} | _own(offers=sealed)
    yield one.leaves("an offered file that all took stays behind", _file(one.word(more=_says(took=sealed)))) | has


def _order() -> Iterator[Case]:
    for urgent in ("alert", "rfi", "sop"):
        one = _Stop()
        one.hire("mia", "bek", "officer", "mia")
        one.now_ms = _NOW_MS
        one.write("bek", "record", encode_record(urgent, {}))
        one.now_ms = _NOW_MS + 2 * 24 * _HOUR_MS
        one.write("ali", "record", encode_record(urgent, {}))
        one.hold()
        name = f"first who certifies, then who wrote a record of type {urgent} within 7 days"
        case = one.leaves(name, words="here", ali=range(4), bek=range(1)) | {"now_ms": _NOW_MS + 8 * 24 * _HOUR_MS}
        yield case | {"order": [signer(who).public.hex() for who in ("mia", "ali", "bek")]}


def _room() -> Iterator[Case]:
    one = _Stop()
    old = _file(one.word(), (9, bytes(3000)))
    beside = [["whole", "zeros"], ["whole", "whole"], ["zeros", "whole"], ["none", "whole"]]
    instead = [["zeros", "none"], ["none", "none"], ["none", "zeros"], ["none", "whole"]]
    yield one.leaves("the new file is whole before an old one goes", old) | {"states": beside, "size_bytes": 65_536}
    case = one.leaves("where both do not fit, the old one goes first", old)
    yield case | {"room_bytes": _SMALL_BYTES, "states": instead}
    case = one.leaves("where no file fits, the old one stays", old, stay=(0,), words="")
    yield case | {"room_bytes": 30_000, "states": [], "entries": {}}
    closed = _Stop()
    closed.write("mia", "erasure", encode_erasure(Erasure((closed.entries["ali"][0][0].id,), "court", "as ordered")))
    closed.hold()
    case = closed.leaves("where no file fits and a text was closed, the old one goes", old, words="")
    yield case | {"room_bytes": 30_000, "entries": {}}
    small, large, largest = (b"\1" + bytes(size) for size in (10_000, 30_000, 40_000))
    for content in (largest, small, large):
        one.attach(content)
    one.hold()
    case = one.leaves("where not all files fit, the small ones go", _file(one.word(ali=3)), ali=range(3, 6))
    yield case | _has(small, large, largest) | {"room_bytes": _SMALL_BYTES, "attached": _named(small, large)}

    one = _Stop()
    one.hire("mia", "third", "node", "mia")
    one.hire("mia", "bek", "officer", "mia")
    one.write("bek", "note", shake_128(b"more than the stick takes").digest(66_000))
    one.attach(b"a face", "bek")
    one.hold()
    file = _file(one.word(bek=1), one.word(node="third", bek=0))
    name = "where not all entries fit, the node that lacks least is served, and no file goes"
    case = one.leaves(name, file, words="here there third", bek=range(1, 2))
    yield case | _has(b"a face") | {"room_bytes": _SMALL_BYTES}


def stops() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 21.3."""
    about = (
        "SPEC.md 21.3. The node of `seed`, in the network of charter.json, holds the bundle `hex`, has heard no word,"
        " and has met no node. A stick has `files`, under names such as a node gives. The node `takes` so many new"
        " entries and signs so many `receipts`; the files with the indexes in `stay` stay. Its one new file has the"
        " `words` of these nodes, of each log the seqs in `entries`, so many fork proofs (`forks`), and the"
        " `attached` files in this order. Its clock shows `now_ms`. Where a case says so, the node has `chunks` [first"
        " bytes, size; the rest are zeros], sealed files were `attached_here`, it once `had` others, and the stick has"
        " `room_bytes` in all. Files are named by the hashes of their lists. A case may also state: the hashes of the"
        " chunks that the node then `keeps`; what its own word `says`; others' `serials`; the `kinds` of the parts and"
        " the `order` of the logs; the `size_bytes`; whether the file `opens` for these seeds; and the `states` of"
        " [old file, new file] that become durable in turn: none, whole, or whole but for 32 zeros."
    )
    parts = _lacks, _receipts, _old_files, _words, _files_in, _files_out, _order, _room
    return about, [case for part in parts for case in part()], []
