"""What a node keeps and hands out after an erasure (SPEC.md 14.3), for `erasing.json`. No code decides the outcomes."""

from collections.abc import Iterator
from hashlib import sha256

from protocol.body import encode_record, encode_step
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.sealed_story import AWAY, HOME, SealedStory
from protocol.vectors.vector_cast import Case

_WORD = "zarafshonlik"


def _list_hash(content: bytes) -> bytes:
    return sha256(sha256(content).digest()).digest()


class _Office(SealedStory):
    """A record by mia's officer "author", and another. "first" and "second" are coordinators of mia."""

    def __init__(self) -> None:
        super().__init__()
        self._bundles: list[object] = []
        self._chunks: set[bytes] = set()
        self._noted: dict[str, list[list[str]]] = {"attached_here": [], "taken": []}
        self.hire("mia", "author", "officer", "mia", "officer")
        for who in ("first", "second"):
            self.hire("mia", who, "officer", "mia", "coordinator")
        self.record = self.write("author", "record", encode_record("sitrep", {"text": _WORD})).id
        self.other = self.records("author", 1)[0].id

    def arrives(self) -> None:
        """The node takes in all that was signed so far, with every text."""
        self._bundles.append(self.bundle("")["hex"])

    def order(self, *names: str, text: EntryId | None = None) -> None:
        """Each of them orders a text erased, by default the record, and that arrives."""
        for who in names:
            self.write(who, "erasure", encode_erasure(Erasure((text or self.record,), "court", "as ordered")))
        self.arrives()

    def erase(self, text: EntryId) -> None:
        """All so far arrives, and then two orders."""
        self.arrives()
        self.order("first", "second", text=text)

    def attach(self, record: EntryId, content: bytes, where: Definition | None = None, how: str = "") -> EntryId:
        """Attach a file of one chunk, which the node has. how: it knows this step, though it need not open it."""
        listed = sha256(content).digest()
        self._chunks |= {content, listed}
        hashes = {"sha256": listed.hex(), "chunks": sha256(listed).hexdigest()}
        body = encode_step(record, "attach", {"name": "photo.jpg", "size": len(content), **hashes})
        step = self.seal("ali" if where else "author", where, "step", body, [record])
        if how:
            self._noted[how].append([_list_hash(content).hex(), step.hex()])
        return step

    def ends(self, name: str, *bare: EntryId, files: tuple[bytes, ...] = ()) -> Case:
        """The case. files: those that stay."""
        kept = (chunk for content in files for chunk in (content, sha256(content).digest()))
        return {
            "name": name,
            "chunks": sorted(map(bytes.hex, self._chunks)),
            "bundles": [*self._bundles],
            "word": _WORD,
            "bare": sorted(map(bytes.hex, bare)),
            "kept": sorted(map(bytes.hex, kept)),
            "on_disk": self.record not in bare,
            "seed": signer("post").seed.hex(),
            "key": signer("post").public.hex(),
            **{how: [*noted] for how, noted in self._noted.items()},
        }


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


def _sealed_files() -> Iterator[Case]:
    face = b"a sealed face"
    for name, where, how in (
        ("a node that could read the step deletes the sealed file", HOME, ""),
        ("so does the node at which it was attached", AWAY, "attached_here"),
        ("so does a node that took it by keep", AWAY, "taken"),
        ("any other node cannot tell which chunks they are", AWAY, ""),
    ):
        one = _Office()
        step = one.attach(one.other, face, where, how)
        one.erase(step)
        yield one.ends(name, step, files=(face,) if where == AWAY and not how else ())
    for name, where, first, second in (
        ("two steps that it took by keep", AWAY, "taken", "taken"),
        ("two steps that it reads", HOME, "", ""),
        ("its own step, and one that it reads", HOME, "attached_here", ""),
    ):
        one = _Office()
        steps = one.attach(one.other, face, where, first), one.attach(one.record, face, where, second)
        one.erase(steps[0])
        yield one.ends(f"{name}: the file stays while one is left", steps[0], files=(face,))
        one.order("first", "second", text=steps[1])
        yield one.ends(f"{name}: it goes with the last", *steps)
    for name, how in (("spares a sealed file attached here", "attached_here"), ("takes its chunks along", "taken")):
        one = _Office()
        one.attach(one.other, face, AWAY, how)
        plain = one.attach(one.other, face)
        one.erase(plain)
        yield one.ends(f"an erased plain step {name}", plain, files=(face,) if how == "attached_here" else ())
    one = _Office()
    step = one.attach(one.other, face, HOME)
    one.attach(one.other, face)
    one.erase(step)
    yield one.ends("a plain step keeps the file of an erased sealed one", step, files=(face,))


def _people() -> Iterator[Case]:
    one = _Office()
    one.hire("ncdc", "guest", "officer", "ncdc")
    steps = [one.step(one.record, "comment", None, who, text="so") for who in ("dilya", "dilya", "guest", "ali")]
    one.step(one.record, "receipt", None, "gate", unit="scc-hq")
    one.step(one.record, "comment", AWAY, "dilya", text="sealed")
    one.step(one.other, "comment", None, "dilya", text="on another")
    dilya, guest, ali = (signer(who).public.hex() for who in ("dilya", "guest", "ali"))

    def shown(state: str) -> Case:
        told = {dilya: [state, 2], guest: [state, 1]} if state else dict.fromkeys((dilya, guest))
        return {"record": one.record.hex(), "others": {"ncdc": 1, "scc": 2}, "told": {**told, ali: None}}

    one.arrives()
    yield one.ends("before an order: how many steps of which other agencies would go") | shown("")
    one.order("first")
    yield one.ends("their writers are told when the record is closed") | shown("closed")
    one.order("second")
    yield one.ends("their writers are told when it is erased", one.record, *steps) | shown("erased")


def erasings() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 14.3."""
    about = (
        "SPEC.md 14.3. A node of the network in charter.json has the `chunks` of attached files; its `key` has this"
        " `seed`. Some [list, sealed step] were `attached_here`, or `taken` by `keep`. It takes in the"
        " `bundles` one after another. Then it sends and exports the entries in `bare` without their bodies, and all"
        " others whole; it has the chunks in `kept` and no others. `on_disk`: whether `word` is still in any of its"
        " files, the search index included. Who would erase `record` is shown the steps by `others`. These writers"
        " are `told` [its state, how many of their steps go with it], or nothing."
    )
    return about, [*_cases(), *_sealed_files(), *_people()], []
