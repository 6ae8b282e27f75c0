"""What a ledger tells of other nodes, and what a writer heeds (SPEC.md 4.3 to 4.6, 9, 15.2), for `outlook.json`.

No code decides the outcomes.
"""

from collections.abc import Iterator
from typing import Final

from protocol.acts import Change, Propose, Rekey, Threshold, Unit, encode_act
from protocol.body import encode_address
from protocol.codec import encode
from protocol.entry import EntryId
from protocol.vectors.duty_vectors import Office
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.story import admission
from protocol.vectors.vector_cast import T0, Case, filler

_OLD, _NEW = "/dns4/old.example/tcp/4090", "/dns4/new.example/tcp/4090"
_B: Final = signer("B").public.hex()


class _Described(Office):
    """B describes itself."""

    def says(self, program: str, address: str = _OLD, space: bytes | None = None, **more: object) -> None:
        """A version entry, if there is a program, and an address entry."""
        if program:
            self.write("B", "version", encode({"can": ["suspend"], "program": program, **more}), space=space)
        self.write("B", "address", encode_address([address]), space=space)

    def runs(
        self, name: str, program: str | None, address: str = _OLD, checkpoint_s: int = 300, *, known: bool = True
    ) -> Case:
        """The case."""
        found = {"known": known, "program": program, "addresses": address.split(), "checkpoint_s": checkpoint_s}
        return self.bundle(name) | {"is": "node", "key": _B, **found}

    def signs(self, name: str, act: object, *, may: bool) -> Case:
        """The case of an act that is to be signed at N."""
        return self.bundle(name) | {"is": "word", "act": encode(act).hex(), "signs": may}


def _descriptions() -> Iterator[Case]:
    one = _Described()
    yield one.runs("the version of a node whose log is empty is unknown", None, "", known=False)
    one.says("")
    yield one.runs("a node with entries but no version entry runs 0.1", None)
    one = _Described()
    one.says("a 1")
    one.says("a 2", checkpoint_s=1200)
    one.says("", _NEW)
    yield one.runs("the last version and the last address hold", "a 2", _NEW, 1200)
    for name, stated, read in (
        ("a node may state that it signs no checkpoints", 0, 0),
        ("an interval of a day is read", 86_400, 86_400),
        ("an interval of more than a day reads as 300", 86_401, 300),
        ("an interval in text reads as 300", "600", 300),
    ):
        one = _Described()
        one.says("a 1", checkpoint_s=stated)
        yield one.runs(name, "a 1", checkpoint_s=read)

    one = _Described()
    one.says("a 1")
    one.write("B", "version", encode({"can": [], "program": "a 2"}))
    one.records("B", 1)
    one.says("")
    yield one.runs("a version that no address follows is not read", "a 1")
    one.write("B", "version", b"\x80")
    one.write("B", "address", b"\x80")
    yield one.runs("a version and an address that cannot be read are passed over", "a 1")
    one.says("a 3", _NEW, filler("compartment"))
    yield one.runs("a version and an address with a space are passed over", "a 1")

    one = _Described()
    one.says("a 1")
    one.says("a 2", _NEW)
    one.fork("B", 2)
    yield one.runs("a version and an address that do not count are passed over", "a 1")


def _words() -> Iterator[Case]:
    act, change = {"act": "suspend"}, {"act": "propose", "change": {"suspend": 1}}
    one = _Described()
    yield one.signs("an act of version 0.1 needs no word", {"act": "propose", "change": {"threshold": 1}}, may=True)
    yield one.signs("a node that has never written lacks the word for a new act", act, may=False)
    yield one.signs("a new change needs its word too", change, may=False)
    one.says("a 2")
    yield one.signs("a new act is signed when all other nodes have its word", act, may=True)
    yield one.signs("the word of a new change is its name", change, may=True)
    yield one.signs("the word for one act is none for another", {"act": "resume"}, may=False)
    one.revoke("scc", "B", 2)
    yield one.signs("a revoked node needs no word", {"act": "resume"}, may=True)


def _heads() -> Iterator[Case]:
    def announces(name: str, forked: str = "", **sizes: int) -> Case:
        heads = [
            [signer(who).public.hex(), size, one.entries[who][size - 1][0].id.hex() if size else None, who == forked]
            for who, size in ({"mia": len(one.entries["mia"]), "scc": len(one.entries["scc"])} | sizes).items()
        ]
        return one.bundle(name) | {"is": "heads", "heads": sorted(heads, key=str)}

    one = Office()
    one.records("ali", 3)
    one.records("B", 1)
    one.revoke("mia", "ali", 2)
    one.revoke("scc", "B", 0)
    yield announces("void entries are not announced, and a log of size 0 has no head", ali=2)

    one = Office()
    one.records("ali", 1)
    one.fork("ali", 0)
    yield announces("a forked log has a head though nothing of it counts", "ali", ali=0)

    one = Office()
    one.hire("admin", "vali", "officer", "mia")
    one.records("vali", 2)
    one.fork("vali", 1)
    one.revoke("mia", "admin", 0)
    yield announces("a key without standing has no head, though it is forked")

    one = Office()
    one.records("ncdc", 2)
    one.pass_(one.rekey("ncdc", 1), "mia", "scc")
    one.propose("mia", admission("sss"))
    one.records("sss", 1)
    yield announces("all of a council key's log is announced, void or without standing", ncdc=2, sss=1)


def _findings() -> Iterator[Case]:
    def finds(name: str, *findings: str) -> Case:
        return one.bundle(name) | {"is": "finding", "key": _B, "findings": sorted(findings)}

    one = Office()
    one.attest("B")
    one.attest("N")
    yield finds("a true checkpoint agrees, and another checkpoint does not leave it behind", "agrees")
    one.records("ali", 2)
    yield finds("a node is behind when its checkpoint lacks a record", "agrees", "behind")
    one.attest("B", filler("a root"))
    yield finds("the last checkpoint differs", "differs")

    one = Office()
    one.records("ali", 1)
    one.attest("B")
    one.withhold(-2)
    yield finds("an attested entry is held back", "held back")
    one.branch("ali", 0)
    one.write("ali", "record", b"\x80")
    yield finds("another entry stands where the checkpoint has one", "parts")

    one = Office()
    one.records("ali", 2)
    one.attest("B")
    one.revoke("mia", "ali", 1)
    yield finds("a node that lacks a revocation is behind, and does not count otherwise", "agrees", "behind")
    one.attest("B")
    yield finds("who attests a revocation and what it makes void counts otherwise", "agrees", "counts otherwise")
    one.withhold(-4)
    yield finds("a void entry is not held back", "counts otherwise")


def _receipts() -> Iterator[Case]:
    def receipt(name: str, checkpoint: EntryId | None) -> Case:
        found = {"entry": record.id.hex(), "receipt": checkpoint and checkpoint.hex()}
        return one.bundle(name) | {"is": "receipt", "key": _B, **found}

    one = Office()
    one.records("ali", 1)
    one.attest("B")
    [record] = one.records("ali", 1)
    yield receipt("a checkpoint that ends before an entry is no receipt", None)
    one.attest("B")
    one.withhold(-2)
    one.branch("ali", 1)
    record = one.write("ali", "record", b"\x80")
    yield receipt("a checkpoint of another branch is no receipt", None)
    first = one.attest("B")
    one.records("ali", 1)
    one.attest("B")
    yield receipt("the first checkpoint that has an entry is its receipt", first.id)


def _refs() -> Iterator[Case]:
    def names(name: str, *acts: EntryId, count: int | None = None) -> Case:
        found = {"refs": sorted(map(bytes.hex, acts)), "count": len(acts) if count is None else count}
        return one.bundle(name) | {"is": "refs", "key": signer("vali").public.hex(), **found}

    one = Office()
    by_admin = one.hire("admin", "vali", "officer", "mia")
    of_mia, of_scc = (one.entries[who][-1][0].id for who in ("mia", "scc"))
    yield names("a writer names the newest act of each log", by_admin, of_mia, of_scc)
    one.write("vali", "record", b"\x80", [by_admin, of_mia])
    one.records("vali", 63)
    yield names("an act that one of the last 64 entries has named is left out", of_scc)
    one.records("vali", 1)
    yield names("an act that was named before those is named again", by_admin, of_mia, of_scc)

    one = Office()
    by_admin = one.hire("admin", "vali", "officer", "mia")
    one.act("admin", Unit("imt-4", "Team", ()))
    yield names("a void act is not named", by_admin, one.revoke("mia", "admin", 1), of_scc)
    for number in range(20):
        one.hire("scc", f"admin {number}", "admin", "scc")
        one.act(f"admin {number}", Unit("imt-4", "Team", ()))
    yield names("of many acts 8 are named, the certifiers' among them", by_admin, one.entries["mia"][-1][0].id, count=8)


def _bodies() -> Iterator[Case]:
    def writes(name: str, kind: str, clock_ms: int, header_ms: int, *names: str) -> Case:
        found = {"kind": kind, "clock_ms": clock_ms, "header_ms": header_ms, "names": sorted(names)}
        return one.bundle(name) | {"is": "body", "key": signer("ali").public.hex(), **found}

    one = Office()
    one.now_ms = T0 + 60_000
    one.records("ali", 1)
    yield writes("a record gets a salt", "record", T0 + 60_001, T0 + 60_001, "_salt")
    yield writes("a step also says which of its refs are acts", "step", T0 + 60_001, T0 + 60_001, "_salt", "acts")
    yield writes("a log that is ahead has the true time in the body", "record", T0, T0 + 60_000, "_salt", "time_ms")


def _votes() -> Iterator[Case]:
    def votes(name: str, change: Change, *after: EntryId, may: bool = True) -> Case:
        found = {"act": encode_act(Propose(change)).hex(), "signs": may, "refs": sorted(map(bytes.hex, after))}
        return one.bundle(name) | {"is": "vote", **found}

    one = Office()
    yield votes("a writer proposes a new code and a new key", admission("sss"))
    yield votes("no key is proposed that has consented to another agency", admission("sss", "ali"), may=False)
    yield votes("nor as a new root key", Rekey("scc", signer("ali").public, 0, None), may=False)
    one.certify("mia", "sss", "officer", "mia")
    yield votes("a certificate without consent does not block a key", admission("sss"))
    removed = one.pass_(one.removal("ncdc", {}), "mia", "scc")[-1]
    one.propose("mia", Threshold(1))
    yield votes("a vote names the vote by which the latest change passed", admission("sss"), removed)
    yield votes("a code that was used is not proposed", admission("ncdc", "ncdc anew"), removed, may=False)


def outlooks() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 4.3 to 4.6, 15.2."""
    about = (
        "SPEC.md 4.3 to 4.6, 9, 15.2. The node N holds the bundle; a key's seed is SHA-256 of its name; the network"
        " is in charter.json. `is` node: the node `key` runs `program` (null: version 0.1, if the version is `known`)"
        " at `addresses`, and states `checkpoint_s`."
        " `is` word: whether anybody at N `signs` an `act` that N's own program knows. `is` finding:"
        " the `findings` about the last checkpoint of the node `key`. `is` receipt: the checkpoint of that node which"
        " is the `receipt` for `entry`. `is` refs: the next entry of `key` names `count` acts, `refs` among them. `is`"
        " vote: whether a root key `signs` this `act`, and the votes that it would name in `refs`. `is` heads: the"
        " `heads` that N announces. `is` body: `key` writes an entry of this `kind` at `clock_ms`. It is dated"
        " `header_ms`, and its body gets these `names` of 9.1."
    )
    groups = _descriptions, _words, _heads, _findings, _receipts, _refs, _bodies, _votes
    return about, [case for cases in groups for case in cases()], []
