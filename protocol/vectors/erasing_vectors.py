"""What a node keeps and hands out after an erasure (SPEC.md 14.3), for `erasing.json`. No code decides the outcomes."""

from collections.abc import Iterator
from hashlib import sha256

from protocol.body import encode_record, encode_step
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import Case

_WORD = "zarafshonlik"


class _Office(Story):
    """A record by mia's officer "author", and another. "first" and "second" are coordinators of mia."""

    def __init__(self) -> None:
        super().__init__()
        self._bundles: list[object] = []
        self._chunks: set[bytes] = set()
        self.hire("mia", "author", "officer", "mia", "officer")
        for who in ("first", "second"):
            self.hire("mia", who, "officer", "mia", "coordinator")
        self.record = self.write("author", "record", encode_record("sitrep", {"text": _WORD})).id
        self.other = self.records("author", 1)[0].id

    def arrives(self) -> None:
        """The node takes in all that was signed so far, with every text."""
        self._bundles.append(self.bundle("")["hex"])

    def order(self, *names: str) -> None:
        """Each of them orders the record erased, and that arrives."""
        for who in names:
            self.write(who, "erasure", encode_erasure(Erasure((self.record,), "court", "as ordered")))
        self.arrives()

    def attach(self, record: EntryId, content: bytes) -> EntryId:
        """Attach a file of one chunk, which the node has."""
        listed = sha256(content).digest()
        self._chunks |= {content, listed}
        hashes = {"sha256": listed.hex(), "chunks": sha256(listed).hexdigest()}
        body = encode_step(record, "attach", {"name": "photo.jpg", "size": len(content), **hashes})
        return self.write("author", "step", body, [record]).id

    def ends(self, name: str, *bare: EntryId, files: tuple[bytes, ...] = ()) -> Case:
        """The case. files: those that stay."""
        kept = (chunk for content in files for chunk in (content, sha256(content).digest()))
        return {
            "name": name, "chunks": sorted(map(bytes.hex, self._chunks)), "bundles": [*self._bundles], "word": _WORD,
            "bare": sorted(map(bytes.hex, bare)), "kept": sorted(map(bytes.hex, kept)), "on_disk": not bare,
        }  # fmt: skip


def _cases() -> Iterator[Case]:
    one = _Office()
    one.order("first")
    yield one.ends("after one order the text is still kept and sent")
    one.order("second")
    yield one.ends("the second order drops it", one.record)
    one.write("author", "step", encode_step(one.record, "comment", {"text": _WORD}), [one.record])
    one.arrives()
    yield one.ends("a step that arrives later loses its text", one.record, one.entries["author"][-1][0].id)

    one = _Office()
    one.order("first", "second")
    yield one.ends("a text that comes together with its orders is not kept", one.record)
    one.revoke("mia", "second", 0)
    one.arrives()
    one.arrives()
    yield one.ends("the text is not taken in again when an order has become void", one.record)

    one = _Office()
    steps = one.attach(one.record, b"a face"), one.attach(one.record, b"a map")
    one.attach(one.other, b"a map")
    one.order("first")
    yield one.ends("after one order the files stay", files=(b"a face", b"a map"))
    one.order("second")
    yield one.ends("a file goes unless another step names it", one.record, *steps, files=(b"a map",))


def erasings() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 14.3."""
    about = (
        "SPEC.md 14.3. A node of the network in charter.json has the `chunks` of attached files, and takes in the"
        " `bundles` one after another. Then it sends and exports the entries in `bare` without their bodies, and all"
        " others whole; it has the chunks in `kept` and no others. `on_disk`: whether `word` is still in any of its"
        " files, the search index included."
    )
    return about, [*_cases()], []
