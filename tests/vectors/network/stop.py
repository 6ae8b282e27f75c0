"""Generate `stop.json`: what a node takes from a stick, and what it writes to it (SPEC.md 21.3).

The expected results are written out here, not computed. The stick files are short ones, without their padding.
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
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.proof_cast import ProofScript
from tests.vectors.fixtures.story import Story
from tests.vectors.fixtures.vector_cast import T0, Case, filler
from tests.vectors.formats.stick import make_unpadded_file, make_word_part

type _Part = tuple[int, bytes]
_HOUR_MS = 3_600_000
_NOW_MS = T0 + 3 * _HOUR_MS
_SMALL_BYTES = 68_000  # A stick with space for the smallest file, and little more.


def _make_chunk_list(content: bytes) -> bytes:
    """Return the chunk list of a file whose only chunk is `content`."""
    return sha256(content).digest()


def _hash_files(files: Iterable[bytes]) -> list[bytes]:
    """Return the hash of the chunk list of each of these one-chunk files."""
    return [sha256(_make_chunk_list(content)).digest() for content in files]


def _name_files(*files: bytes) -> list[str]:
    """Return the name of each one-chunk file: the hash of its chunk list, in hexadecimal."""
    return [list_hash.hex() for list_hash in _hash_files(files)]


def _describe_stored_files(*files: bytes) -> Case:
    """Return the `chunks` field for a node that stores these files. Trailing zeros are implied by the size."""
    chunks = [chunk for content in files for chunk in (_make_chunk_list(content), content)]
    return {"chunks": [[chunk.rstrip(b"\0").hex(), len(chunk)] for chunk in chunks]}


def _make_file_parts(content: bytes) -> tuple[_Part, _Part]:
    """Return the two stick parts of a one-chunk file: its chunk list and its chunk."""
    return (PartKind.FILE, _make_chunk_list(content)), (PartKind.CHUNK, content)


class _StopStory(Story, ProofScript):
    """A story in which a stick is plugged into mia's node "here".

    The other node is "there", and the officer ali has written three records.
    """

    def __init__(self) -> None:
        super().__init__()
        self.hire("mia", "here", "node", "mia", unit="post")
        self.hire("mia", "there", "node", "mia")
        self.hire("mia", "ali", "officer", "mia")
        self.records("ali", 3)
        self.store_all()

    def store_all(self) -> None:
        """Let the node hold everything that was signed so far."""
        self._stored_bundle = self.bundle("")["hex"]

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
        """Return a part with the word of `node`, which claims to hold all entries except as limited by `sizes`.

        `last` replaces the last id of each log in `sizes`. `more` sets other fields of the word.
        """
        holding = {who: (len(log), log[-1][0].id[:]) for who, log in self.entries.items()}
        holding |= {who: (size, last or self.entries[who][size - 1][0].id) for who, size in sizes.items()}
        heads = pack_heads(
            {signer(who).public: (size, last_id[:PRINT_BYTES]) for who, (size, last_id) in holding.items()}
        )
        word = replace(Word(signer(node).public, time_ms, time_ms, signed, heads), **more)
        return PartKind.WORDS, make_word_part(word, signer(node))

    def attach(self, content: bytes, who: str = "ali") -> None:
        """Let `who` attach a file of one chunk to ali's first record."""
        record = self.entries["ali"][0][0].id
        hashes = {"sha256": _make_chunk_list(content).hex(), "chunks": _name_files(content)[0]}
        self.write(who, "step", encode_step(record, "attach", {"name": "a", "size": len(content), **hashes}), [record])

    def frame(self, first: int, end: int) -> _Part:
        """Return a part with ali's entries from seq `first` up to, but not including, `end`."""
        log = self.entries["ali"][first:end]
        run = Run(signer("ali").public, first, log[0][0].prev, tuple(row for _, row in log))
        return PartKind.FRAME, encode_frame([run], compress=False)

    def to_case(
        self,
        name: str,
        *files: bytes,
        stay: tuple[int, ...] = (),
        words: str = "here there",
        takes: int = 0,
        receipts: int = 0,
        **seqs: range,
    ) -> Case:
        """Return a case in which the stick arrives with `files`, of which those at the indexes in `stay` remain.

        The node imports `takes` entries and signs `receipts` receipts. Its new file has the words of the nodes in
        `words`, the log of mia, which certifies, the receipts, and the entries in `seqs`.
        """
        logs: Mapping[str, range] = {"mia": range(len(self.entries["mia"])), "here": range(receipts), **seqs}
        return {
            "name": name,
            "hex": self._stored_bundle,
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


def _make_file_fields(**lists: bytes) -> Case:
    """Return the fields `wants`, `offers` or `took` of a word, each naming the file with the given content."""
    return {name: _hash_files([content])[0] for name, content in lists.items()}


def _expect_own_word(serial: int = _NOW_MS, signed: int = 0, bodies: Iterable[object] = (), **lists: bytes) -> Case:
    """Return the `says` field of a case: what the node's own word must contain."""
    files = {name: _name_files(lists[name]) if name in lists else [] for name in ("wants", "offers", "took")}
    return {"says": {"time_ms": _NOW_MS, "serial": serial, "signed": signed, "bodies": [*bodies], **files}}


def _make_stick_file(*parts: _Part, reader: str = "here") -> bytes:
    return make_unpadded_file(parts, signer(reader))


def _make_missing_entry_cases() -> Iterator[Case]:
    """Yield cases about which entries a node writes to the stick for the nodes that lack them."""
    stop = _StopStory()
    yield stop.to_case("a node of which nothing is known holds nothing", words="here", ali=range(3))
    yield stop.to_case("nobody lacks anything: the words and the log that certifies", _make_stick_file(stop.word()))
    yield stop.to_case("what a word lacks", _make_stick_file(stop.word(ali=1)), ali=range(1, 3))
    other = stop.word(ali=2, last=filler("another branch"))
    yield stop.to_case("a word with another last id lacks the whole log", _make_stick_file(other), ali=range(3))
    stop.hire("mia", "third", "node", "mia")
    stop.store_all()
    file = _make_stick_file(stop.word(ali=1), stop.word(node="third", ali=2))
    yield stop.to_case("what any node lacks", file, words="here there third", ali=range(1, 3))

    stop = _StopStory()
    stop.hire("mia", "bek", "officer", "mia")
    stop.records("bek", 2)
    stop.fork("bek", 1)
    stop.store_all()
    yield stop.to_case("a fork proof goes though nobody lacks an entry", _make_stick_file(stop.word()))

    stop = _StopStory()
    stop.now_ms = T0 + 2 * _HOUR_MS
    stop.attest("there")
    stop.records("ali", 1)
    stop.store_all()
    yield stop.to_case(
        "a checkpoint that is dated later than the word", _make_stick_file(stop.word(ali=1)), ali=range(3, 4)
    )
    later = stop.word(ali=1, time_ms=stop.now_ms)
    yield stop.to_case("a checkpoint of the same time as the word", _make_stick_file(later), ali=range(1, 4))
    yield stop.to_case(
        "a later checkpoint with a seq below `signed`", _make_stick_file(stop.word(ali=1, signed=1)), ali=range(1, 4)
    )


def _make_receipt_cases() -> Iterator[Case]:
    """Yield cases about when a node signs the receipt for an alert during the same stop."""
    stop = _StopStory()
    stop.write("ali", "record", encode_record("alert", {"to": ["post"], "headline": "A white van", "kind": "lookout"}))
    alert = stop.frame(3, 4)
    yield stop.to_case(
        "a new word: the receipt leaves with this stick", _make_stick_file(stop.word(), alert), takes=1, receipts=1
    )
    yield stop.to_case("no word, no receipt", _make_stick_file(alert), words="here", takes=1, ali=range(4))
    ahead = stop.word(here=1, last=filler("lost entry"))
    yield stop.to_case("a word names more of the node's own log: no receipt", _make_stick_file(ahead, alert), takes=1)


def _make_old_file_cases() -> Iterator[Case]:
    """Yield cases about which of the files on the stick are deleted after they are read."""
    stop = _StopStory()
    stop.records("ali", 2)
    word = stop.word()
    fourth = stop.frame(3, 4)
    fifth = stop.frame(4, 5)
    yield stop.to_case(
        "every file is taken in, and goes", _make_stick_file(word, fifth), _make_stick_file(fourth), takes=2
    )
    yield stop.to_case(
        "a file without a box stays", _make_stick_file(word), _make_stick_file(fourth, reader="there"), stay=(1,)
    )
    yield stop.to_case("a damaged file stays", _make_stick_file(word), _make_stick_file(fourth)[:-1], stay=(1,))
    yield stop.to_case("a file with an entry after a gap stays", _make_stick_file(word, fifth), stay=(0,))
    yield stop.to_case(
        "a file that begins with 32 zeros goes unread",
        _make_stick_file(word),
        bytes(32) + _make_stick_file(fourth)[32:],
    )

    stop = _StopStory()
    stop.hire("mia", "chief", "admin", "mia")
    for who in ("mia", "chief"):
        stop.write(who, "erasure", encode_erasure(Erasure((stop.entries["ali"][0][0].id,), "court", "as ordered")))
    stop.store_all()
    stop.records("ali", 2)
    file = _make_stick_file(stop.word(), stop.frame(0, 1), stop.frame(4, 5))
    yield stop.to_case("a file with an erased text goes in spite of a gap", file, chief=range(1))


def _make_word_cases() -> Iterator[Case]:
    """Yield cases about which words a node accepts, and what its own word says."""
    stop = _StopStory()
    there = signer("there").public.hex()
    older = stop.word(time_ms=T0 + 2, more={"serial": 5})
    newer = stop.word(ali=1, time_ms=T0 + 1, more={"serial": 6})
    case = stop.to_case(
        "the word with the greatest serial holds", _make_stick_file(older, newer, older), ali=range(1, 3)
    )
    yield case | {"serials": {there: 6}} | _expect_own_word()
    ahead = stop.word(node="here", time_ms=_NOW_MS + 9), stop.word(here=2, last=filler("lost entry"))
    yield stop.to_case("the node's own word follows its last one", _make_stick_file(*ahead)) | _expect_own_word(
        _NOW_MS + 10, signed=2
    )
    lacks = stop.word(more={"bodies": pack_spans([(signer("ali").public, 1, 2)])})
    yield stop.to_case("a stretch in which a word lacks bodies", _make_stick_file(lacks), ali=range(1, 2))
    stop.without_body(stop.records("ali", 1)[0])
    stop.store_all()
    bodies = [[signer("ali").public.hex(), 3, 4]]
    yield stop.to_case("the node names the bodies that it lacks", _make_stick_file(stop.word())) | _expect_own_word(
        bodies=bodies
    )

    stop = _StopStory()
    stop.hire("mia", "lost", "node", "mia")
    stop.revoke("mia", "lost", 0)
    stop.store_all()
    file = _make_stick_file(stop.word(), stop.word(node="lost", ali=1), stop.word(node="ali", ali=1))
    opens = {signer(who).seed.hex(): who in ("here", "there") for who in ("here", "there", "lost", "ali")}
    yield stop.to_case("no word of a revoked node or an officer, and no box for them", file) | {"opens": opens}


def _make_incoming_file_cases() -> Iterator[Case]:
    """Yield cases about which attached files a node keeps from the stick."""
    stop = _StopStory()
    face = b"a face"
    other = b"a map"
    stop.hire("mia", "thief", "officer", "mia")
    stop.attach(other, "thief")
    stop.revoke("mia", "thief", 0)
    stop.attach(face)
    stop.store_all()
    word = stop.word()
    offer = stop.word(more=_make_file_fields(offers=other))
    kept_hashes = sorted(_make_chunk_list(chunk).hex() for chunk in (face, _make_chunk_list(face)))
    both_parts = (*_make_file_parts(face), *_make_file_parts(other))
    case = stop.to_case("a file is kept if a step that counts attaches it", _make_stick_file(word, *both_parts))
    yield case | {"keeps": kept_hashes} | _expect_own_word()
    case = stop.to_case(
        "a chunk is kept only after its list", _make_stick_file(word, both_parts[1], both_parts[0], both_parts[3])
    )
    yield case | {"keeps": _name_files(face)} | _expect_own_word(wants=face)
    kept_hashes = sorted(_make_chunk_list(chunk).hex() for _, chunk in both_parts)
    yield (
        stop.to_case("an offered file is kept", _make_stick_file(offer, *both_parts))
        | {"keeps": kept_hashes}
        | _expect_own_word(took=other)
    )
    case = stop.to_case("an offered file is not kept a second time", _make_stick_file(offer, *_make_file_parts(other)))
    yield case | {"had": _name_files(other), "keeps": []} | _expect_own_word(wants=face, took=other)


def _make_outgoing_file_cases() -> Iterator[Case]:
    """Yield cases about which attached files a node writes to the stick, and in which order."""
    stop = _StopStory()
    old = b"an old one"
    wanted = b"one that is wanted"
    new = b"new"
    sealed = b"a sealed one"
    for content in (old, wanted, new):
        stop.attach(content)
    stop.hire("mia", "bek", "officer", "mia")
    stop.records("bek", 1)
    stop.fork("bek", 0)
    stop.store_all()
    stored_files = _describe_stored_files(old, wanted, new, sealed) | {"attached_here": _name_files(sealed)}
    name = "the files of entries that go, wanted and offered ones: last, and the small ones first"
    case = (
        stop.to_case(name, _make_stick_file(stop.word(ali=5, more=_make_file_fields(wants=wanted))), ali=range(5, 6))
        | stored_files
    )
    yield (
        case
        | {"attached": _name_files(new, sealed, wanted), "kinds": [1, 2, 3, 4, 5, 4, 5, 4, 5]}
        | _expect_own_word(offers=sealed)
    )
    yield (
        stop.to_case(
            "an offered file that all took stays behind",
            _make_stick_file(stop.word(more=_make_file_fields(took=sealed))),
        )
        | stored_files
    )


def _make_log_order_cases() -> Iterator[Case]:
    """Yield cases about the order of the logs in the new file."""
    for urgent in ("alert", "rfi", "sop"):
        stop = _StopStory()
        stop.hire("mia", "bek", "officer", "mia")
        stop.now_ms = _NOW_MS
        stop.write("bek", "record", encode_record(urgent, {}))
        stop.now_ms = _NOW_MS + 2 * 24 * _HOUR_MS
        stop.write("ali", "record", encode_record(urgent, {}))
        stop.store_all()
        name = f"first who certifies, then who wrote a record of type {urgent} within 7 days"
        case = stop.to_case(name, words="here", ali=range(4), bek=range(1)) | {"now_ms": _NOW_MS + 8 * 24 * _HOUR_MS}
        yield case | {"order": [signer(who).public.hex() for who in ("mia", "ali", "bek")]}


def _make_full_stick_cases() -> Iterator[Case]:
    """Yield cases about how the new file replaces the old one, and what is left out when space is short."""
    stop = _StopStory()
    old = _make_stick_file(stop.word(), (9, bytes(3000)))
    states_if_both_fit = [["whole", "zeros"], ["whole", "whole"], ["zeros", "whole"], ["none", "whole"]]
    states_if_one_fits = [["zeros", "none"], ["none", "none"], ["none", "zeros"], ["none", "whole"]]
    yield stop.to_case("the new file is whole before an old one goes", old) | {
        "states": states_if_both_fit,
        "size_bytes": 65_536,
    }
    case = stop.to_case("where both do not fit, the old one goes first", old)
    yield case | {"room_bytes": _SMALL_BYTES, "states": states_if_one_fits}
    case = stop.to_case("where no file fits, the old one stays", old, stay=(0,), words="")
    yield case | {"room_bytes": 30_000, "states": [], "entries": {}}
    closed = _StopStory()
    closed.write("mia", "erasure", encode_erasure(Erasure((closed.entries["ali"][0][0].id,), "court", "as ordered")))
    closed.store_all()
    case = closed.to_case("where no file fits and a text was closed, the old one goes", old, words="")
    yield case | {"room_bytes": 30_000, "entries": {}}
    small, large, largest = (b"\1" + bytes(size) for size in (10_000, 30_000, 40_000))
    for content in (largest, small, large):
        stop.attach(content)
    stop.store_all()
    case = stop.to_case(
        "where not all files fit, the small ones go", _make_stick_file(stop.word(ali=3)), ali=range(3, 6)
    )
    yield (
        case
        | _describe_stored_files(small, large, largest)
        | {"room_bytes": _SMALL_BYTES, "attached": _name_files(small, large)}
    )

    stop = _StopStory()
    stop.hire("mia", "third", "node", "mia")
    stop.hire("mia", "bek", "officer", "mia")
    stop.write("bek", "note", shake_128(b"more than the stick takes").digest(66_000))
    stop.attach(b"a face", "bek")
    stop.store_all()
    file = _make_stick_file(stop.word(bek=1), stop.word(node="third", bek=0))
    name = "where not all entries fit, the node that lacks least is served, and no file goes"
    case = stop.to_case(name, file, words="here there third", bek=range(1, 2))
    yield case | _describe_stored_files(b"a face") | {"room_bytes": _SMALL_BYTES}


def make_stop_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `stop.json` (SPEC.md 21.3)."""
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
    groups = (
        _make_missing_entry_cases,
        _make_receipt_cases,
        _make_old_file_cases,
        _make_word_cases,
        _make_incoming_file_cases,
        _make_outgoing_file_cases,
        _make_log_order_cases,
        _make_full_stick_cases,
    )
    return about, [case for make_cases in groups for case in make_cases()], []
