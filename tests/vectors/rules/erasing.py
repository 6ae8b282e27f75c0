"""Generate `erasing.json`: what a node keeps and sends after an erasure (SPEC.md 14.3).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator
from hashlib import sha256

from protocol.body import encode_record, encode_step
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.sealed_story import AWAY, HOME, SealedStory
from tests.vectors.fixtures.vector_cast import Case

_WORD = "zarafshonlik"


def _hash_chunk_list(content: bytes) -> bytes:
    """Return the hash of the chunk list of a file whose only chunk is `content`."""
    return sha256(sha256(content).digest()).digest()


class _ErasingStory(SealedStory):
    """Two records by mia's officer "author". The officers "first" and "second" are coordinators of mia."""

    def __init__(self) -> None:
        super().__init__()
        self._bundles: list[object] = []
        self._chunks: set[bytes] = set()
        self._known_steps: dict[str, list[list[str]]] = {"attached_here": [], "taken": []}
        self.hire("mia", "author", "officer", "mia", "officer")
        for who in ("first", "second"):
            self.hire("mia", who, "officer", "mia", "coordinator")
        self.record = self.write("author", "record", encode_record("sitrep", {"text": _WORD})).id
        self.other = self.records("author", 1)[0].id

    def deliver(self) -> None:
        """Let the node import everything that was signed so far, with all bodies."""
        self._bundles.append(self.bundle("")["hex"])

    def order(self, *names: str, text: EntryId | None = None) -> None:
        """Let each of `names` order `text` (by default the record) erased, and deliver the orders to the node."""
        for who in names:
            self.write(who, "erasure", encode_erasure(Erasure((text or self.record,), "court", "as ordered")))
        self.deliver()

    def erase(self, text: EntryId) -> None:
        """Deliver everything so far, and then the two orders that erase `text`."""
        self.deliver()
        self.order("first", "second", text=text)

    def attach(self, record: EntryId, content: bytes, where: Definition | None = None, how: str = "") -> EntryId:
        """Attach a file of one chunk, which the node stores, and return the step's id.

        The step is sealed in `where`, if that is given. `how` ("attached_here" or "taken") says why the node knows that
        the file belongs to this step, even if it cannot decrypt the step.
        """
        chunk_list = sha256(content).digest()
        self._chunks |= {content, chunk_list}
        hashes = {"sha256": chunk_list.hex(), "chunks": sha256(chunk_list).hexdigest()}
        body = encode_step(record, "attach", {"name": "photo.jpg", "size": len(content), **hashes})
        step = self.seal("ali" if where else "author", where, "step", body, [record])
        if how:
            self._known_steps[how].append([_hash_chunk_list(content).hex(), step.hex()])
        return step

    def to_case(self, name: str, *bare: EntryId, files: tuple[bytes, ...] = ()) -> Case:
        """Return a case in which the entries in `bare` have lost their bodies, and only `files` remain."""
        kept_chunks = (chunk for content in files for chunk in (content, sha256(content).digest()))
        return {
            "name": name,
            "chunks": sorted(map(bytes.hex, self._chunks)),
            "bundles": [*self._bundles],
            "word": _WORD,
            "bare": sorted(map(bytes.hex, bare)),
            "kept": sorted(map(bytes.hex, kept_chunks)),
            "on_disk": self.record not in bare,
            "seed": signer("post").seed.hex(),
            "key": signer("post").public.hex(),
            **{how: [*steps] for how, steps in self._known_steps.items()},
        }


def _make_basic_cases() -> Iterator[Case]:
    """Yield cases in which an unencrypted record is erased with its steps and files."""
    office = _ErasingStory()
    office.order("first")
    yield office.to_case("after one order the text is still kept and sent")
    office.order("second")
    yield office.to_case("the second order drops it", office.record)
    office.write("author", "step", encode_step(office.record, "comment", {"text": _WORD}), [office.record])
    office.deliver()
    yield office.to_case("a step that arrives later loses its text", office.record, office.entries["author"][-1][0].id)

    office = _ErasingStory()
    office.order("first", "second")
    yield office.to_case("a text that comes together with its orders is not kept", office.record)
    office.revoke("mia", "second", 0)
    office.deliver()
    office.deliver()
    yield office.to_case("the text is not taken in again when an order has become void", office.record)

    office = _ErasingStory()
    steps = office.attach(office.record, b"a face"), office.attach(office.record, b"a map")
    office.attach(office.other, b"a map")
    office.order("first")
    yield office.to_case("after one order the files stay", files=(b"a face", b"a map"))
    office.order("second")
    yield office.to_case("a file goes unless another step names it", office.record, *steps, files=(b"a map",))


def _make_sealed_file_cases() -> Iterator[Case]:
    """Yield cases about when a node deletes the file of an erased sealed step."""
    face = b"a sealed face"
    for name, where, how in (
        ("a node that could read the step deletes the sealed file", HOME, ""),
        ("so does the node at which it was attached", AWAY, "attached_here"),
        ("so does a node that took it by keep", AWAY, "taken"),
        ("any other node cannot tell which chunks they are", AWAY, ""),
    ):
        office = _ErasingStory()
        step = office.attach(office.other, face, where, how)
        office.erase(step)
        yield office.to_case(name, step, files=(face,) if where == AWAY and not how else ())
    for name, where, first, second in (
        ("two steps that it took by keep", AWAY, "taken", "taken"),
        ("two steps that it reads", HOME, "", ""),
        ("its own step, and one that it reads", HOME, "attached_here", ""),
    ):
        office = _ErasingStory()
        steps = office.attach(office.other, face, where, first), office.attach(office.record, face, where, second)
        office.erase(steps[0])
        yield office.to_case(f"{name}: the file stays while one is left", steps[0], files=(face,))
        office.order("first", "second", text=steps[1])
        yield office.to_case(f"{name}: it goes with the last", *steps)
    for name, how in (("spares a sealed file attached here", "attached_here"), ("takes its chunks along", "taken")):
        office = _ErasingStory()
        office.attach(office.other, face, AWAY, how)
        plain = office.attach(office.other, face)
        office.erase(plain)
        yield office.to_case(f"an erased plain step {name}", plain, files=(face,) if how == "attached_here" else ())
    office = _ErasingStory()
    step = office.attach(office.other, face, HOME)
    office.attach(office.other, face)
    office.erase(step)
    yield office.to_case("a plain step keeps the file of an erased sealed one", step, files=(face,))


def _make_notification_cases() -> Iterator[Case]:
    """Yield cases about how other agencies' writers learn that their steps are closed or erased with a record."""
    office = _ErasingStory()
    office.hire("ncdc", "guest", "officer", "ncdc")
    steps = [office.step(office.record, "comment", None, who, text="so") for who in ("dilya", "dilya", "guest", "ali")]
    office.step(office.record, "receipt", None, "gate", unit="scc-hq")
    office.step(office.record, "comment", AWAY, "dilya", text="sealed")
    office.step(office.other, "comment", None, "dilya", text="on another")
    dilya, guest, ali = (signer(who).public.hex() for who in ("dilya", "guest", "ali"))

    def expected(state: str) -> Case:
        notices = {dilya: [state, 2], guest: [state, 1]} if state else dict.fromkeys((dilya, guest))
        return {"record": office.record.hex(), "others": {"ncdc": 1, "scc": 2}, "told": {**notices, ali: None}}

    office.deliver()
    yield office.to_case("before an order: how many steps of which other agencies would go") | expected("")
    office.order("first")
    yield office.to_case("their writers are told when the record is closed") | expected("closed")
    office.order("second")
    yield office.to_case("their writers are told when it is erased", office.record, *steps) | expected("erased")


def make_erasing_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `erasing.json` (SPEC.md 14.3)."""
    about = (
        "SPEC.md 14.3. A node of the network in charter.json has the `chunks` of attached files; its `key` has this"
        " `seed`. Some [list, sealed step] were `attached_here`, or `taken` by `keep`. It takes in the"
        " `bundles` one after another. Then it sends and exports the entries in `bare` without their bodies, and all"
        " others whole; it has the chunks in `kept` and no others. `on_disk`: whether `word` is still in any of its"
        " files, the search index included. Who would erase `record` is shown the steps by `others`. These writers"
        " are `told` [its state, how many of their steps go with it], or nothing."
    )
    return about, [*_make_basic_cases(), *_make_sealed_file_cases(), *_make_notification_cases()], []
