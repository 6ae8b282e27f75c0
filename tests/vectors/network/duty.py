"""Generate `duty.json`: which entries a node writes on its own, and when (SPEC.md 4.5, 4.6, 11.2, 12, 15).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator
from typing import Final

from protocol.body import encode_record
from protocol.charter import encode_charter_file
from protocol.codec import encode
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.merkle import tree_root
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.proof_cast import ProofScript
from tests.vectors.fixtures.story import Story
from tests.vectors.fixtures.vector_cast import Case, filler, founded

_HERE, _THERE = "/dns4/here.example/tcp/4090", "/dns4/there.example/tcp/4090"
_WHY: Final = "case 7"
_INTERVAL_S: Final = 310  # A little longer than the checkpoint interval.


class OfficeStory(Story, ProofScript):
    """A story in which mia has the node N, the officer ali and an admin, and scc has the node B."""

    def __init__(self, network: str = "example", unit: str = "imt-4") -> None:
        super().__init__()
        self.charter = founded(network)
        self.network = self.charter.charter.network_id
        self.hire("mia", "N", "node", "mia", unit=unit)
        self.hire("mia", "ali", "officer", "mia", "officer")
        self.hire("mia", "admin", "admin", "mia")
        self.hire("scc", "B", "node", "scc")

    @property
    def sent(self) -> int:
        """Return the number of messages in the bundle so far."""
        return len(self._runs)

    def swap(self) -> None:
        """Swap the last two messages of the bundle."""
        self._runs[-2:] = reversed(self._runs[-2:])

    def withhold(self, index: int) -> None:
        """Remove the message at `index` from the bundle."""
        del self._runs[index]

    def write_unknown_act(self, who: str = "admin") -> None:
        """Write an act that only a newer program would understand."""
        self.write(who, "act", encode({"act": "suspend"}))


class _NodeDay(OfficeStory):
    """A sequence of events at the node N, with the entries that N must write. Only those of `kinds` are checked."""

    def __init__(self, kinds: str, network: str = "example", unit: str = "imt-4") -> None:
        super().__init__(network, unit)
        self._kinds = kinds.split()
        self._steps: list[Case] = []

    def add_step(self, *writes: list[object], wait_s: int = 5, **event: object) -> None:
        """Add a step: everything signed so far arrives, `event` happens, and N writes `writes` within `wait_s`."""
        self._steps.append({"holds": self.sent, **event, "wait_s": wait_s, "writes": [*writes]})

    def start_node(self, *writes: list[object], program: str = "a 1", can: str = "fleets", at: str = _HERE) -> None:
        """Add a step in which N starts or restarts. `can` lists its capabilities and `at` its addresses."""
        self.add_step(*writes, starts={"program": program, "can": can.split(), "addresses": at.split()})

    def report(self, text: str, tlp: str = "", kind: str = "sitrep", **more: object) -> EntryId:
        """Let ali write a record of the type `kind`, and return its id."""
        handling = {"handling": {"tlp": tlp}} if tlp else {}
        return self.write("ali", "record", encode_record(kind, {"text": text, **handling, **more})).id

    def query(self, *writes: list[object], shown: list[EntryId], **request: str) -> None:
        """Add a step in which a user at N asks for a record or searches for a word, and sees the records in `shown`."""
        self.add_step(*writes, asks=request, shown=sorted(map(bytes.hex, shown)))

    def attest_wrong_root(self, node: str = "B") -> list[object]:
        """Let `node` write a checkpoint with a wrong root, and return the alarm that N should raise about it."""
        sizes = self.in_order({who: len(log) for who, log in self.entries.items()})
        root = tree_root(self.leaf(*log) for log in sizes)
        return ["alarm", self.attest(node, filler("a root")).id.hex(), root.hex()]

    def check_only(self, kind: str) -> None:
        """Check only entries of `kind`, and expect none of them in the steps so far."""
        self._kinds = [kind]
        self._steps = [step | {"writes": []} for step in self._steps]

    def to_case(self, name: str) -> Case:
        """Return the case that consists of the bundle and the steps so far."""
        charter = {} if self.charter == founded() else {"charter": encode_charter_file(self.charter).hex()}
        return self.bundle(name) | charter | {"kinds": self._kinds, "steps": [*self._steps]}


def _make_version_and_address_cases() -> Iterator[Case]:
    """Yield cases about when a node writes `version` and `address` entries."""

    def version(program: str = "a 1", can: str = "fleets") -> list[object]:
        return ["version", program, can.split()]

    here: list[object] = ["address", [_HERE]]
    day = _NodeDay("version address")
    day.start_node(version(), here)
    day.start_node()
    yield day.to_case("a node writes its version and then its address, and not again at the next start")
    day.start_node(version("a 2"), here, program="a 2")
    day.start_node(version("a 2", "fleets stick"), here, program="a 2", can="fleets stick")
    day.start_node(version(), here)
    yield day.to_case("another program or other words make a new version, and the same address follows it")

    day = _NodeDay("version address")
    day.start_node(version(), ["address", []], at="")
    day.start_node(here)
    day.start_node(["address", [_THERE, _HERE]], at=f"{_THERE} {_HERE}")
    day.start_node(["address", []], at="")
    yield day.to_case("other addresses are written alone; no address is an empty list")


def _start_attesting_node() -> _NodeDay:
    """Return a day on which N has started and written its first checkpoint."""
    day = _NodeDay("checkpoint")
    day.start_node(["checkpoint", 4])
    return day


def _make_checkpoint_cases() -> Iterator[Case]:
    """Yield cases about when a regular checkpoint is due."""
    day = _start_attesting_node()
    day.add_step(wait_s=1000)
    day.attest("B")
    day.add_step(wait_s=1000)
    yield day.to_case("no checkpoint follows in a quiet network, nor after another node's checkpoint")

    day = _start_attesting_node()
    day.records("ali", 1)
    day.add_step(wait_s=100)
    day.write("ali", "unheard-of", b"\x80")
    day.add_step(["checkpoint", 6], wait_s=_INTERVAL_S - 100)
    yield day.to_case("one checkpoint in an interval has all that came, of any kind")

    day = _NodeDay("checkpoint")
    day.records("ali", 2)
    day.start_node(["checkpoint", 6])
    day.branch("ali", 1)
    day.report("another")
    day.add_step(["checkpoint", 5], wait_s=_INTERVAL_S)
    yield day.to_case("a checkpoint follows when an entry ceases to count")

    day = _start_attesting_node()
    day.add_step(wait_s=_INTERVAL_S)
    day.start_node()
    yield day.to_case("a start makes no checkpoint due")
    day.start_node(["checkpoint", 4], at=_THERE)
    yield day.to_case("an entry of the node itself makes one due")

    day = _start_attesting_node()
    for count in range(5, 69):
        day.records("ali", 1)
        day.add_step(["checkpoint", count], wait_s=_INTERVAL_S)
    yield day.to_case("of 64 checkpoints in a row one is full")


def _start_fleet() -> tuple[_NodeDay, list[str]]:
    """Return a day on which N has attested a checkpoint of each of five nodes, and those in the ring of keys from N."""
    day, nodes = _NodeDay("checkpoint"), [f"post {number}" for number in range(50, 55)]
    for node in nodes:
        day.hire("scc", node, "node", "scc")
        day.attest(node)
    day.start_node(["checkpoint", 14])
    own_key = signer("N").public
    ring = sorted(nodes, key=lambda node: (signer(node).public < own_key, signer(node).public))
    assert signer(ring[-1]).public < own_key < signer(ring[0]).public, "the ring must pass the highest key"
    return day, ring


def _make_lagging_cases() -> Iterator[Case]:
    """Yield cases about the logs that have grown by checkpoints alone. Each step has one record of ali."""

    def add_round(day: _NodeDay, new_checkpoints: dict[str, int], attested_entries: int) -> None:
        for node, count in new_checkpoints.items():
            for _ in range(count):
                day.attest(node)
        day.records("ali", 1)
        day.add_step(["checkpoint", attested_entries], wait_s=_INTERVAL_S)

    day, ring = _start_fleet()
    add_round(day, dict(zip(ring, (1, 2, 6, 3, 4), strict=True)), 14 + 1 + 1 + 6)
    yield day.to_case("of the logs that lag, the next in the ring and the one that lags most advance")
    add_round(day, {}, 22 + 1 + 2 + 4)
    add_round(day, {}, 29 + 1 + 3)
    yield day.to_case("logs that lag advance with later checkpoints, though they have not grown again")

    day, ring = _start_fleet()
    add_round(day, dict(zip(ring, (1, 2, 1, 1, 2), strict=True)), 14 + 1 + 1 + 2)
    add_round(day, {ring[4]: 1}, 18 + 1 + 1 + 3)
    yield day.to_case("of two logs that lag as much, the first in the ring advances")

    day, ring = _start_fleet()
    day.write(ring[3], "unheard-of", b"\x80")
    add_round(day, dict(zip(ring, (1, 1, 4, 2, 1), strict=True)), 14 + 1 + 1 + 4 + 3)
    yield day.to_case("a log that has gained any other entry advances, with its checkpoints")

    day, ring = _start_fleet()
    for entries in range(15, 78):
        add_round(day, {}, entries)
    add_round(day, dict.fromkeys(ring, 1), 77 + 1 + 5)
    yield day.to_case("a full checkpoint advances every log")


def _make_early_checkpoint_cases() -> Iterator[Case]:
    """Yield cases in which an erasure or a peer's call brings a checkpoint forward."""
    day = _start_attesting_node()
    record = day.report("wrong")
    day.write("admin", "erasure", encode_erasure(Erasure((record,), "court", "as ordered")))
    day.add_step(wait_s=20)
    day.write("mia", "erasure", encode_erasure(Erasure((record,), "court", "as ordered")))
    day.add_step(["checkpoint", 7], wait_s=12)
    yield day.to_case("a checkpoint comes sooner when an erased text has left the disk")

    day = _start_attesting_node()
    day.records("ali", 1)
    day.add_step(wait_s=3, called=True)
    day.add_step(["checkpoint", 5])
    for count in range(6, 21):
        day.records("ali", 1)
        day.add_step(["checkpoint", count], wait_s=10, called=True)
    day.records("ali", 1)
    day.add_step(wait_s=150, called=True)
    day.add_step(["checkpoint", 21], called=True)
    yield day.to_case("calls bring a checkpoint every 10 seconds, 16 in a row, and then one in 300")

    day = _start_attesting_node()
    day.add_step(wait_s=20, called=True)
    yield day.to_case("a call brings no checkpoint that is not due")


def _make_alarm_cases() -> Iterator[Case]:
    day = _NodeDay("alarm")
    day.start_node()
    day.attest("B")
    day.add_step()
    yield day.to_case("a true checkpoint raises no alarm")
    day.add_step(day.attest_wrong_root())
    day.records("ali", 1)
    day.add_step()
    day.start_node()
    day.add_step(day.attest_wrong_root())
    yield day.to_case("each checkpoint that differs raises one alarm, also over a start")

    day = _NodeDay("alarm")
    day.start_node()
    day.attest_wrong_root("ali")
    day.add_step()
    yield day.to_case("an officer's checkpoint raises no alarm")

    day = _NodeDay("alarm")
    day.start_node()
    day.records("ali", 1)
    alarm = day.attest_wrong_root()
    day.swap()
    day.add_step(holds=day.sent - 1)
    day.add_step(alarm)
    yield day.to_case("an alarm waits for the entries that the checkpoint attests")


def _make_unknown_act_cases() -> Iterator[Case]:
    """Yield cases about what a node still writes while the ledger has an act that it does not know."""
    day = _NodeDay("version address checkpoint alarm receipt consultation")
    day.write_unknown_act()
    alarm = day.attest_wrong_root()
    day.start_node(["version", "a 1", ["fleets"]], ["address", [_HERE]])
    alert = day.report("stop it", "RED", "alert", to=["imt-9", "imt-4"])
    day.add_step(["receipt", alert.hex()], wait_s=_INTERVAL_S, called=True)
    day.query(["consultation", [alert.hex()], _WHY, None], shown=[alert], word="stop", why=_WHY)
    yield day.to_case("with an unknown act a node writes all but checkpoints and alarms")
    day.check_only("alarm")
    day.revoke("mia", "admin", 0)
    day.add_step(alarm)
    yield day.to_case("an alarm is raised once the unknown act is void")

    day = _start_attesting_node()
    day.records("ali", 1)
    day.add_step()
    day.write_unknown_act()
    day.add_step(wait_s=2 * _INTERVAL_S)
    yield day.to_case("an unknown act stops a checkpoint that was due before it came")
    day.revoke("mia", "admin", 0)
    day.add_step(["checkpoint", 6], wait_s=_INTERVAL_S)
    yield day.to_case("a checkpoint is written once the unknown act is void")

    day = _NodeDay("checkpoint")
    day.write_unknown_act("ali")
    day.start_node(["checkpoint", 5])
    yield day.to_case("an officer's unknown act stops no checkpoint")


def _start_with_records(network: str = "example", unit: str = "imt-4") -> tuple[_NodeDay, list[EntryId]]:
    """Return a day on which N has started, and the ids of its GREEN, RED and AMBER records about a "lorry"."""
    day = _NodeDay("consultation reading search", network, unit)
    records = [day.report("a lorry", "GREEN"), day.report("a red lorry", "RED"), day.report("a white lorry", "AMBER")]
    day.start_node()
    return day, records


def _expect_consultation(*records: EntryId, why: str = _WHY, officer: str | None = None) -> list[object]:
    """Return the description of a consultation of these records, as it appears in a step's `writes`."""
    return ["consultation", sorted(map(bytes.hex, records)), why, officer]


def _make_consultation_cases() -> Iterator[Case]:
    """Yield cases about which reads and searches a node must log."""
    day, (plain, red, amber) = _start_with_records()
    day.query(shown=[plain], record=plain.hex(), why=_WHY)
    yield day.to_case("neither sync nor a plain record makes a consultation")
    day.query(shown=[], record=red.hex())
    day.query(shown=[plain], word="lorry")
    day.query(shown=[], word="white")
    yield day.to_case("without a purpose no marked record is shown or found, and nothing is written")

    day, _ = _start_with_records()
    day.query(_expect_consultation(red), shown=[red], record=red.hex(), why=_WHY)
    day.query(_expect_consultation(red), shown=[red], record=red.hex(), why=_WHY)
    yield day.to_case("each reading of a marked record is a consultation")
    day.query(_expect_consultation(red, amber), shown=[plain, red, amber], word="lorry", why=_WHY)
    day.query(["search", _WHY, None], shown=[], word="barge", why=_WHY)
    yield day.to_case("a search names the marked records that it found, or that it found none")

    day, _ = _start_with_records()
    day.query(
        ["reading"], _expect_consultation(red, officer="ali"), shown=[red], record=red.hex(), why=_WHY, signs="ali"
    )
    day.add_step(signs_again=True, shown=[])
    day.query(["search", _WHY, "ali"], shown=[], word="barge", why=_WHY, signs="ali")
    yield day.to_case("a signature stands before its consultation or within its search, and is taken once")

    day, _ = _start_with_records()
    day.query(_expect_consultation(red), shown=[red], record=red.hex(), why=_WHY, officer="ali")
    day.query(shown=[], record=red.hex(), why=_WHY, officer="ali", signs="admin")
    yield day.to_case("an officer who does not sign is not named, and another's signature shows nothing")

    day, _ = _start_with_records()
    day.add_step(stops=True)
    day.query(shown=[red], record=red.hex(), why=_WHY)
    day.start_node(_expect_consultation(red))
    yield day.to_case("what is read at a stopped node is written when it starts")


def _make_exercise_cases() -> Iterator[Case]:
    """Yield cases about the logging of unmarked records in an exercise network."""
    day, (plain, red, _) = _start_with_records("EXERCISE north")
    day.query(_expect_consultation(plain, why="exercise"), shown=[plain], record=plain.hex())
    day.query(shown=[plain], record=plain.hex())
    day.query(_expect_consultation(red), shown=[red], record=red.hex(), why=_WHY)
    yield day.to_case("in an exercise a plain record is written down once")
    for name, network, unit in (
        ("the node that leads an exercise writes no plain record down", "EXERCISE north", "control"),
        ("only the first word of its name makes a network an exercise", "EXERCISES and EXERCISE", "imt-4"),
    ):
        day, (plain, _, _) = _start_with_records(network, unit)
        day.query(shown=[plain], record=plain.hex())
        yield day.to_case(name)


def _make_receipt_cases() -> Iterator[Case]:
    """Yield cases about when a node writes `receipt` and `read` steps for an alert."""
    day = _NodeDay("receipt read")
    day.start_node()
    alert, other = (day.report("stop it", kind="alert", to=[unit]) for unit in ("imt-4", "imt-9"))
    day.add_step(["receipt", alert.hex()])
    day.query(shown=[other], record=other.hex())
    day.query(["read", alert.hex()], shown=[alert], record=alert.hex())
    day.query(shown=[alert], record=alert.hex())
    yield day.to_case("an alert for the node's unit is read when it is first shown")

    day = _NodeDay("read")
    alert, other = (day.report(text, "RED", "alert", to=["imt-4"]) for text in ("stop it", "follow it"))
    day.start_node()
    day.query(shown=[], record=alert.hex())
    day.query(["read", alert.hex()], shown=[alert], record=alert.hex(), why=_WHY)
    day.query(["read", other.hex()], shown=[other], record=other.hex(), why=_WHY, signs="ali")
    yield day.to_case("a marked alert is read when its content is shown, with a signature or without")


def make_duty_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `duty.json` (SPEC.md 4.5, 4.6, 11.2, 12, 15)."""
    about = (
        "SPEC.md 4.5, 4.6, 11.2, 12, 15. The node N is in the network of charter.json, or of `charter`. A key's seed is"
        " SHA-256 of its name. N's log is empty, it knows that, and its checkpoint_s is 300. In each of the `steps`, in"
        " this order: N `holds` so many messages of the bundle; it `stops`; it `starts`, or restarts, as this"
        " program at these addresses; it is `called` to attest; somebody `asks` for a `record` or for those with a"
        " `word`, with a purpose `why` or none, as an `officer` or as who `signs`; or hands in the last signature"
        " again (`signs_again`). They are `shown` the content of these records. Then, within `wait_s`, N `writes` these"
        ' entries and no others of the `kinds`, a step counting as its name: ["version", program, can], ["address",'
        ' addresses], ["checkpoint", its entries in the logs of others], ["alarm", checkpoint, root], ["receipt" or'
        ' "read", record], ["reading"], ["consultation", records, why, officer], ["search", why, officer]. Its'
        " checkpoints are sound, and of 64 in a row one is full; a named officer's signature holds."
    )
    groups = (
        _make_version_and_address_cases,
        _make_checkpoint_cases,
        _make_lagging_cases,
        _make_early_checkpoint_cases,
        _make_alarm_cases,
        _make_unknown_act_cases,
        _make_consultation_cases,
        _make_exercise_cases,
        _make_receipt_cases,
    )
    return about, [case for make_cases in groups for case in make_cases()], []
