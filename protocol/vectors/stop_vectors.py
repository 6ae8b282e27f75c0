"""What a node takes from a stick and what it leaves there (SPEC.md 21.3), for `stop.json`.

No code decides the outcomes. The files are short ones, without their padding.
"""

from collections.abc import Iterator, Mapping

from protocol.body import encode_record
from protocol.erasure import Erasure, encode_erasure
from protocol.frame import Run, encode_frame
from protocol.stick import PartKind
from protocol.stick_word import PRINT_BYTES, Word, pack_heads
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.proof_cast import ProofScript
from protocol.vectors.stick_vectors import short_file, word_part
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import T0, Case, filler

_Part = tuple[int, bytes]
_HOUR_MS = 3_600_000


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
        self, *, node: str = "there", time_ms: int = T0 + _HOUR_MS, signed: int = 0, last: bytes = b"", **sizes: int
    ) -> _Part:  # fmt: skip
        """A node says that it holds everything, but of these logs so much. last: its id of each of these."""
        holding = {who: (len(log), log[-1][0].id[:]) for who, log in self.entries.items()}
        holding |= {who: (size, last or self.entries[who][size - 1][0].id) for who, size in sizes.items()}
        heads = pack_heads({signer(who).public: (size, known[:PRINT_BYTES]) for who, (size, known) in holding.items()})
        return PartKind.WORDS, word_part(Word(signer(node).public, time_ms, time_ms, signed, heads), signer(node))

    def frame(self, first: int, end: int) -> _Part:
        """A stretch of ali's log."""
        log = self.entries["ali"][first:end]
        run = Run(signer("ali").public, first, log[0][0].prev, tuple(row for _, row in log))
        return PartKind.FRAME, encode_frame([run], compress=False)

    def leaves(
        self, name: str, *files: bytes, stay: tuple[int, ...] = (), words: str = "here there", takes: int = 0,
        receipts: int = 0, **seqs: range,
    ) -> Case:  # fmt: skip
        """The case. seqs: what the new file has beside the log of mia, which certifies."""
        logs: Mapping[str, range] = {"mia": range(len(self.entries["mia"])), "here": range(receipts), **seqs}
        return {
            "name": name, "hex": self._held, "seed": signer("here").seed.hex(), "files": [raw.hex() for raw in files],
            "takes": takes, "receipts": receipts, "stay": list(stay), "forks": len(self.forks),
            "words": sorted(signer(who).public.hex() for who in words.split()),
            "entries": {signer(who).public.hex(): list(log) for who, log in logs.items() if log},
        }  # fmt: skip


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


def stops() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 21.3."""
    about = (
        "SPEC.md 21.3. The node of `seed`, in the network of charter.json, holds the bundle `hex`, has heard no word,"
        " and has met no node. A stick has `files`, under names such as a node gives. The node `takes` so many new"
        " entries and signs so many `receipts`; the files with the indexes in `stay` stay. Its one new file has the"
        " `words` of these nodes, of each log the seqs in `entries`, and so many fork proofs (`forks`)."
    )
    return about, [*_lacks(), *_receipts(), *_old_files()], []
