"""Generate `outlook.json`: what a node learns about other nodes from the ledger, and what a writer must respect.

See SPEC.md 4.3 to 4.6, 9 and 15.2. The expected results are written out here, not computed.
"""

from collections.abc import Iterator
from typing import Final

from protocol.acts import Change, Propose, Rekey, Threshold, Unit, encode_act
from protocol.body import encode_address
from protocol.codec import encode
from protocol.entry import EntryId
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.story import admission
from tests.vectors.fixtures.vector_cast import T0, Case, filler, new_root_name
from tests.vectors.network.duty import OfficeStory

_OLD, _NEW = "/dns4/old.example/tcp/4090", "/dns4/new.example/tcp/4090"
_B: Final = signer("B").public.hex()


class _VersionStory(OfficeStory):
    """A story in which the node B publishes its version and address."""

    def publish(self, program: str, address: str = _OLD, space: bytes | None = None, **more: object) -> None:
        """Let B write a `version` entry, unless `program` is empty, and then an `address` entry."""
        if program:
            self.write("B", "version", encode({"can": ["suspend"], "program": program, **more}), space=space)
        self.write("B", "address", encode_address([address]), space=space)

    def node_case(
        self, name: str, program: str | None, address: str = _OLD, checkpoint_s: int = 300, *, known: bool = True
    ) -> Case:
        """Return a case in which N believes that B has this program, address and checkpoint interval.

        `known` says whether N can tell B's version at all.
        """
        expected = {"known": known, "program": program, "addresses": address.split(), "checkpoint_s": checkpoint_s}
        return self.bundle(name) | {"is": "node", "key": _B, **expected}

    def signing_case(self, name: str, act: object, *, may: bool) -> Case:
        """Return a case that says whether `act` may be signed at N."""
        return self.bundle(name) | {"is": "word", "act": encode(act).hex(), "signs": may}


def _make_version_and_address_cases() -> Iterator[Case]:
    """Yield cases about which of a node's `version` and `address` entries is in force."""
    office = _VersionStory()
    yield office.node_case("the version of a node whose log is empty is unknown", None, "", known=False)
    office.publish("")
    yield office.node_case("a node with entries but no version entry runs 0.1", None)
    office = _VersionStory()
    office.publish("a 1")
    office.publish("a 2", checkpoint_s=1200)
    office.publish("", _NEW)
    yield office.node_case("the last version and the last address hold", "a 2", _NEW, 1200)
    for name, stated_s, expected_s in (
        ("a node may state that it signs no checkpoints", 0, 0),
        ("an interval of a day is read", 86_400, 86_400),
        ("an interval of more than a day reads as 300", 86_401, 300),
        ("an interval in text reads as 300", "600", 300),
    ):
        office = _VersionStory()
        office.publish("a 1", checkpoint_s=stated_s)
        yield office.node_case(name, "a 1", checkpoint_s=expected_s)

    office = _VersionStory()
    office.publish("a 1")
    office.write("B", "version", encode({"can": [], "program": "a 2"}))
    office.records("B", 1)
    office.publish("")
    yield office.node_case("a version that no address follows is not read", "a 1")
    office.write("B", "version", b"\x80")
    office.write("B", "address", b"\x80")
    yield office.node_case("a version and an address that cannot be read are passed over", "a 1")
    office.publish("a 3", _NEW, filler("compartment"))
    yield office.node_case("a version and an address with a space are passed over", "a 1")

    office = _VersionStory()
    office.publish("a 1")
    office.publish("a 2", _NEW)
    office.fork("B", 2)
    yield office.node_case("a version and an address that do not count are passed over", "a 1")


def _make_capability_cases() -> Iterator[Case]:
    """Yield cases in which a new kind of act may be signed only once all other nodes support it."""
    act, change = {"act": "suspend"}, {"act": "propose", "change": {"suspend": 1}}
    office = _VersionStory()
    yield office.signing_case(
        "an act of version 0.1 needs no word", {"act": "propose", "change": {"threshold": 1}}, may=True
    )
    yield office.signing_case("a node that has never written lacks the word for a new act", act, may=False)
    yield office.signing_case("a new change needs its word too", change, may=False)
    office.publish("a 2")
    yield office.signing_case("a new act is signed when all other nodes have its word", act, may=True)
    yield office.signing_case("the word of a new change is its name", change, may=True)
    yield office.signing_case("the word for one act is none for another", {"act": "resume"}, may=False)
    office.revoke("scc", "B", 2)
    yield office.signing_case("a revoked node needs no word", {"act": "resume"}, may=True)


def _make_head_cases() -> Iterator[Case]:
    """Yield cases about which heads a node announces."""

    def announces(name: str, forked: str = "", **sizes: int) -> Case:
        heads = [
            [signer(who).public.hex(), size, office.entries[who][size - 1][0].id.hex() if size else None, who == forked]
            for who, size in ({"mia": len(office.entries["mia"]), "scc": len(office.entries["scc"])} | sizes).items()
        ]
        return office.bundle(name) | {"is": "heads", "heads": sorted(heads, key=str)}

    office = OfficeStory()
    office.records("ali", 3)
    office.records("B", 1)
    office.revoke("mia", "ali", 2)
    office.revoke("scc", "B", 0)
    yield announces("void entries are not announced, and a log of size 0 has no head", ali=2)

    office = OfficeStory()
    office.records("ali", 1)
    office.fork("ali", 0)
    yield announces("a forked log has a head though nothing of it counts", "ali", ali=0)

    office = OfficeStory()
    office.hire("admin", "vali", "officer", "mia")
    office.records("vali", 2)
    office.fork("vali", 1)
    office.revoke("mia", "admin", 0)
    yield announces("a key without standing has no head, though it is forked")

    office = OfficeStory()
    office.records("ncdc", 2)
    office.pass_(office.rekey("ncdc", 1), "mia", "scc")
    office.propose("mia", admission("sss"))
    office.records("sss", 1)
    yield announces("all of a council key's log is announced, void or without standing", ncdc=2, sss=1)


def _make_finding_cases() -> Iterator[Case]:
    """Yield cases about what a node concludes from another node's last checkpoint."""

    def finds(name: str, *findings: str) -> Case:
        return office.bundle(name) | {"is": "finding", "key": _B, "findings": sorted(findings)}

    office = OfficeStory()
    office.attest("B")
    office.attest("N")
    yield finds("a true checkpoint agrees, and another checkpoint does not leave it behind", "agrees")
    office.records("ali", 2)
    yield finds("a node is behind when its checkpoint lacks a record", "agrees", "behind")
    office.attest("B", filler("a root"))
    yield finds("the last checkpoint differs", "differs")

    office = OfficeStory()
    office.records("ali", 1)
    office.attest("B")
    office.withhold(-2)
    yield finds("an attested entry is held back", "held back")
    office.branch("ali", 0)
    office.write("ali", "record", b"\x80")
    yield finds("another entry stands where the checkpoint has one", "parts")

    office = OfficeStory()
    office.records("ali", 2)
    office.attest("B")
    office.revoke("mia", "ali", 1)
    yield finds("a node that lacks a revocation is behind, and does not count otherwise", "agrees", "behind")
    office.attest("B")
    yield finds("who attests a revocation and what it makes void counts otherwise", "agrees", "counts otherwise")
    office.withhold(-4)
    yield finds("a void entry is not held back", "counts otherwise")


def _make_receipt_cases() -> Iterator[Case]:
    """Yield cases about which checkpoint is the receipt for an entry."""

    def receipt(name: str, checkpoint: EntryId | None) -> Case:
        expected = {"entry": record.id.hex(), "receipt": checkpoint and checkpoint.hex()}
        return office.bundle(name) | {"is": "receipt", "key": _B, **expected}

    office = OfficeStory()
    office.records("ali", 1)
    office.attest("B")
    [record] = office.records("ali", 1)
    yield receipt("a checkpoint that ends before an entry is no receipt", None)
    office.attest("B")
    office.withhold(-2)
    office.branch("ali", 1)
    record = office.write("ali", "record", b"\x80")
    yield receipt("a checkpoint of another branch is no receipt", None)
    first = office.attest("B")
    office.records("ali", 1)
    office.attest("B")
    yield receipt("the first checkpoint that has an entry is its receipt", first.id)


def _make_ref_cases() -> Iterator[Case]:
    """Yield cases about which acts a writer names in the refs of its next entry."""

    def names(name: str, *acts: EntryId, count: int | None = None) -> Case:
        expected = {"refs": sorted(map(bytes.hex, acts)), "count": len(acts) if count is None else count}
        return office.bundle(name) | {"is": "refs", "key": signer("vali").public.hex(), **expected}

    office = OfficeStory()
    by_admin = office.hire("admin", "vali", "officer", "mia")
    of_mia, of_scc = (office.entries[who][-1][0].id for who in ("mia", "scc"))
    yield names("a writer names the newest act of each log", by_admin, of_mia, of_scc)
    office.write("vali", "record", b"\x80", [by_admin, of_mia])
    office.records("vali", 63)
    yield names("an act that one of the last 64 entries has named is left out", of_scc)
    office.records("vali", 1)
    yield names("an act that was named before those is named again", by_admin, of_mia, of_scc)

    office = OfficeStory()
    by_admin = office.hire("admin", "vali", "officer", "mia")
    office.act("admin", Unit("imt-4", "Team", ()))
    yield names("a void act is not named", by_admin, office.revoke("mia", "admin", 1), of_scc)
    for number in range(20):
        office.hire("scc", f"admin {number}", "admin", "scc")
        office.act(f"admin {number}", Unit("imt-4", "Team", ()))
    yield names(
        "of many acts 8 are named, the certifiers' among them", by_admin, office.entries["mia"][-1][0].id, count=8
    )


def _make_body_cases() -> Iterator[Case]:
    """Yield cases about the fields that a writer adds to a body, and how it dates the entry."""

    def writes(name: str, kind: str, clock_ms: int, header_ms: int, *names: str) -> Case:
        expected = {"kind": kind, "clock_ms": clock_ms, "header_ms": header_ms, "names": sorted(names)}
        return office.bundle(name) | {"is": "body", "key": signer("ali").public.hex(), **expected}

    office = OfficeStory()
    office.now_ms = T0 + 60_000
    office.records("ali", 1)
    yield writes("a record gets a salt", "record", T0 + 60_001, T0 + 60_001, "_salt")
    yield writes("a step also says which of its refs are acts", "step", T0 + 60_001, T0 + 60_001, "_salt", "acts")
    yield writes("a log that is ahead has the true time in the body", "record", T0, T0 + 60_000, "_salt", "time_ms")


def _make_vote_cases() -> Iterator[Case]:
    """Yield cases about which proposals a root key may sign, and which votes it names in the refs."""

    def votes(name: str, change: Change, *after: EntryId, may: bool = True) -> Case:
        expected = {"act": encode_act(Propose(change)).hex(), "signs": may, "refs": sorted(map(bytes.hex, after))}
        return office.bundle(name) | {"is": "vote", **expected}

    office = OfficeStory()
    yield votes("a writer proposes a new code and a new key", admission("sss"))
    yield votes("no key is proposed that has consented to another agency", admission("sss", "ali"), may=False)
    yield votes("nor as a new root key", Rekey("scc", signer("ali").public, 0, None), may=False)
    office.certify("mia", "sss", "officer", "mia")
    yield votes("a certificate without consent does not block a key", admission("sss"))
    removed = office.pass_(office.removal("ncdc", {}), "mia", "scc")[-1]
    office.propose("mia", Threshold(1))
    yield votes("a vote names the vote by which the latest change passed", admission("sss"), removed)
    yield votes("a code that was used is not proposed", admission("ncdc", new_root_name("ncdc")), removed, may=False)


def make_outlook_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `outlook.json` (SPEC.md 4.3 to 4.6, 9, 15.2)."""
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
    groups = (
        _make_version_and_address_cases,
        _make_capability_cases,
        _make_head_cases,
        _make_finding_cases,
        _make_receipt_cases,
        _make_ref_cases,
        _make_body_cases,
        _make_vote_cases,
    )
    return about, [case for make_cases in groups for case in make_cases()], []
