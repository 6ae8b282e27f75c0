"""What a node writes by itself, and when (SPEC.md 4.5, 4.6, 11.2, 12, 15), for `duty.json`. No code decides that."""

from collections.abc import Iterator
from typing import Final

from protocol.body import encode_record
from protocol.charter import encode_charter_file
from protocol.codec import encode
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.merkle import tree_root
from protocol.vectors.proof_cast import ProofScript
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import Case, filler, founded

_HERE, _THERE = "/dns4/here.example/tcp/4090", "/dns4/there.example/tcp/4090"
_WHY: Final = "case 7"
_INTERVAL_S: Final = 310  # a little more than one


class Office(Story, ProofScript):
    """mia's node N, its officer ali and its admin; scc's node B."""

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
        """How many messages the bundle has."""
        return len(self._runs)

    def swap(self) -> None:
        """Let the bundle's last two messages change places."""
        self._runs[-2:] = self._runs[:-3:-1]

    def withhold(self, index: int) -> None:
        """Take a message out of the bundle."""
        del self._runs[index]

    def unknown_act(self, who: str = "admin") -> None:
        """An act of a newer program."""
        self.write(who, "act", encode({"act": "suspend"}))


class _Day(Office):
    """A scene, of which the entries of these kinds are looked at."""

    def __init__(self, kinds: str, network: str = "example", unit: str = "imt-4") -> None:
        super().__init__(network, unit)
        self._kinds = kinds.split()
        self._steps: list[Case] = []

    def then(self, *writes: list[object], wait_s: int = 5, **happens: object) -> None:
        """All that was signed so far arrives, and this happens; within the wait N writes these entries."""
        self._steps.append({"holds": self.sent, **happens, "wait_s": wait_s, "writes": [*writes]})

    def starts(self, *writes: list[object], program: str = "a 1", can: str = "fleets", at: str = _HERE) -> None:
        """N starts, or starts anew."""
        self.then(*writes, starts={"program": program, "can": can.split(), "addresses": at.split()})

    def report(self, text: str, tlp: str = "", kind: str = "sitrep", **more: object) -> EntryId:
        """A record by ali."""
        handling = {"handling": {"tlp": tlp}} if tlp else {}
        return self.write("ali", "record", encode_record(kind, {"text": text, **handling, **more})).id

    def asks(self, *writes: list[object], shown: list[EntryId], **asked: str) -> None:
        """Somebody at N asks for a record, or for a word."""
        self.then(*writes, asks=asked, shown=sorted(map(bytes.hex, shown)))

    def lie(self, node: str = "B") -> list[object]:
        """A checkpoint with a wrong root; returns the alarm that it deserves."""
        sizes = self.in_order({who: len(log) for who, log in self.entries.items()})
        root = tree_root(self.leaf(*log) for log in sizes)
        return ["alarm", self.attest(node, filler("a root")).id.hex(), root.hex()]

    def looks_at(self, kind: str) -> None:
        """Look at one kind only, from the first step on."""
        self._kinds = [kind]
        self._steps = [step | {"writes": []} for step in self._steps]

    def scene(self, name: str) -> Case:
        """The case."""
        charter = {} if self.charter == founded() else {"charter": encode_charter_file(self.charter).hex()}
        return self.bundle(name) | charter | {"kinds": self._kinds, "steps": [*self._steps]}


def _descriptions() -> Iterator[Case]:
    def version(program: str = "a 1", can: str = "fleets") -> list[object]:
        return ["version", program, can.split()]

    here: list[object] = ["address", [_HERE]]
    one = _Day("version address")
    one.starts(version(), here)
    one.starts()
    yield one.scene("a node writes its version and then its address, and not again at the next start")
    one.starts(version("a 2"), here, program="a 2")
    one.starts(version("a 2", "fleets stick"), here, program="a 2", can="fleets stick")
    one.starts(version(), here)
    yield one.scene("another program or other words make a new version, and the same address follows it")

    one = _Day("version address")
    one.starts(version(), ["address", []], at="")
    one.starts(here)
    one.starts(["address", [_THERE, _HERE]], at=f"{_THERE} {_HERE}")
    one.starts(["address", []], at="")
    yield one.scene("other addresses are written alone; no address is an empty list")


def _attesting() -> _Day:
    one = _Day("checkpoint")
    one.starts(["checkpoint", 4])
    return one


def _checkpoints() -> Iterator[Case]:
    one = _attesting()
    one.then(wait_s=1000)
    one.attest("B")
    one.then(wait_s=1000)
    yield one.scene("no checkpoint follows in a quiet network, nor after another node's checkpoint")

    one = _attesting()
    one.records("ali", 1)
    one.then(wait_s=100)
    one.write("ali", "unheard-of", b"\x80")
    one.then(["checkpoint", 6], wait_s=_INTERVAL_S - 100)
    yield one.scene("one checkpoint in an interval has all that came, of any kind")

    one = _Day("checkpoint")
    one.records("ali", 2)
    one.starts(["checkpoint", 6])
    one.branch("ali", 1)
    one.report("another")
    one.then(["checkpoint", 5], wait_s=_INTERVAL_S)
    yield one.scene("a checkpoint follows when an entry ceases to count")

    one = _attesting()
    one.then(wait_s=_INTERVAL_S)
    one.starts()
    yield one.scene("a start makes no checkpoint due")
    one.starts(["checkpoint", 4], at=_THERE)
    yield one.scene("an entry of the node itself makes one due")

    one = _attesting()
    for count in range(5, 69):
        one.records("ali", 1)
        one.then(["checkpoint", count], wait_s=_INTERVAL_S)
    yield one.scene("of 64 checkpoints in a row one is full")


def _sooner() -> Iterator[Case]:
    one = _attesting()
    record = one.report("wrong")
    one.write("admin", "erasure", encode_erasure(Erasure((record,), "court", "as ordered")))
    one.then(wait_s=20)
    one.write("mia", "erasure", encode_erasure(Erasure((record,), "court", "as ordered")))
    one.then(["checkpoint", 7], wait_s=12)
    yield one.scene("a checkpoint comes sooner when an erased text has left the disk")

    one = _attesting()
    one.records("ali", 1)
    one.then(wait_s=3, called=True)
    one.then(["checkpoint", 5])
    for count in range(6, 21):
        one.records("ali", 1)
        one.then(["checkpoint", count], wait_s=10, called=True)
    one.records("ali", 1)
    one.then(wait_s=150, called=True)
    one.then(["checkpoint", 21], called=True)
    yield one.scene("calls bring a checkpoint every 10 seconds, 16 in a row, and then one in 300")

    one = _attesting()
    one.then(wait_s=20, called=True)
    yield one.scene("a call brings no checkpoint that is not due")


def _alarms() -> Iterator[Case]:
    one = _Day("alarm")
    one.starts()
    one.attest("B")
    one.then()
    yield one.scene("a true checkpoint raises no alarm")
    one.then(one.lie())
    one.records("ali", 1)
    one.then()
    one.starts()
    one.then(one.lie())
    yield one.scene("each checkpoint that differs raises one alarm, also over a start")

    one = _Day("alarm")
    one.starts()
    one.lie("ali")
    one.then()
    yield one.scene("an officer's checkpoint raises no alarm")

    one = _Day("alarm")
    one.starts()
    one.records("ali", 1)
    alarm = one.lie()
    one.swap()
    one.then(holds=one.sent - 1)
    one.then(alarm)
    yield one.scene("an alarm waits for the entries that the checkpoint attests")


def _unknown_acts() -> Iterator[Case]:
    one = _Day("version address checkpoint alarm receipt consultation")
    one.unknown_act()
    alarm = one.lie()
    one.starts(["version", "a 1", ["fleets"]], ["address", [_HERE]])
    alert = one.report("stop it", "RED", "alert", to=["imt-9", "imt-4"])
    one.then(["receipt", alert.hex()], wait_s=_INTERVAL_S, called=True)
    one.asks(["consultation", [alert.hex()], _WHY, None], shown=[alert], word="stop", why=_WHY)
    yield one.scene("with an unknown act a node writes all but checkpoints and alarms")
    one.looks_at("alarm")
    one.revoke("mia", "admin", 0)
    one.then(alarm)
    yield one.scene("an alarm is raised once the unknown act is void")

    one = _attesting()
    one.records("ali", 1)
    one.then()
    one.unknown_act()
    one.then(wait_s=2 * _INTERVAL_S)
    yield one.scene("an unknown act stops a checkpoint that was due before it came")
    one.revoke("mia", "admin", 0)
    one.then(["checkpoint", 6], wait_s=_INTERVAL_S)
    yield one.scene("a checkpoint is written once the unknown act is void")

    one = _Day("checkpoint")
    one.unknown_act("ali")
    one.starts(["checkpoint", 5])
    yield one.scene("an officer's unknown act stops no checkpoint")


def _archive(network: str = "example", unit: str = "imt-4") -> tuple[_Day, list[EntryId]]:
    """A plain record and two marked ones, all with the word "lorry"."""
    one = _Day("consultation reading search", network, unit)
    records = [one.report("a lorry", "GREEN"), one.report("a red lorry", "RED"), one.report("a white lorry", "AMBER")]
    one.starts()
    return one, records


def _read(*records: EntryId, why: str = _WHY, officer: str | None = None) -> list[object]:
    return ["consultation", sorted(map(bytes.hex, records)), why, officer]


def _consultations() -> Iterator[Case]:
    one, (plain, red, amber) = _archive()
    one.asks(shown=[plain], record=plain.hex(), why=_WHY)
    yield one.scene("neither sync nor a plain record makes a consultation")
    one.asks(shown=[], record=red.hex())
    one.asks(shown=[plain], word="lorry")
    one.asks(shown=[], word="white")
    yield one.scene("without a purpose no marked record is shown or found, and nothing is written")

    one, _ = _archive()
    one.asks(_read(red), shown=[red], record=red.hex(), why=_WHY)
    one.asks(_read(red), shown=[red], record=red.hex(), why=_WHY)
    yield one.scene("each reading of a marked record is a consultation")
    one.asks(_read(red, amber), shown=[plain, red, amber], word="lorry", why=_WHY)
    one.asks(["search", _WHY, None], shown=[], word="barge", why=_WHY)
    yield one.scene("a search names the marked records that it found, or that it found none")

    one, _ = _archive()
    one.asks(["reading"], _read(red, officer="ali"), shown=[red], record=red.hex(), why=_WHY, signs="ali")
    one.then(signs_again=True, shown=[])
    one.asks(["search", _WHY, "ali"], shown=[], word="barge", why=_WHY, signs="ali")
    yield one.scene("a signature stands before its consultation or within its search, and is taken once")

    one, _ = _archive()
    one.asks(_read(red), shown=[red], record=red.hex(), why=_WHY, officer="ali")
    one.asks(shown=[], record=red.hex(), why=_WHY, officer="ali", signs="admin")
    yield one.scene("an officer who does not sign is not named, and another's signature shows nothing")

    one, _ = _archive()
    one.then(stops=True)
    one.asks(shown=[red], record=red.hex(), why=_WHY)
    one.starts(_read(red))
    yield one.scene("what is read at a stopped node is written when it starts")


def _exercises() -> Iterator[Case]:
    one, (plain, red, _) = _archive("EXERCISE north")
    one.asks(_read(plain, why="exercise"), shown=[plain], record=plain.hex())
    one.asks(shown=[plain], record=plain.hex())
    one.asks(_read(red), shown=[red], record=red.hex(), why=_WHY)
    yield one.scene("in an exercise a plain record is written down once")
    for name, network, unit in (
        ("the node that leads an exercise writes no plain record down", "EXERCISE north", "control"),
        ("only the first word of its name makes a network an exercise", "EXERCISES and EXERCISE", "imt-4"),
    ):
        one, (plain, _, _) = _archive(network, unit)
        one.asks(shown=[plain], record=plain.hex())
        yield one.scene(name)


def _receipts() -> Iterator[Case]:
    one = _Day("receipt read")
    one.starts()
    alert, other = (one.report("stop it", kind="alert", to=[unit]) for unit in ("imt-4", "imt-9"))
    one.then(["receipt", alert.hex()])
    one.asks(shown=[other], record=other.hex())
    one.asks(["read", alert.hex()], shown=[alert], record=alert.hex())
    one.asks(shown=[alert], record=alert.hex())
    yield one.scene("an alert for the node's unit is read when it is first shown")

    one = _Day("read")
    alert, other = (one.report(text, "RED", "alert", to=["imt-4"]) for text in ("stop it", "follow it"))
    one.starts()
    one.asks(shown=[], record=alert.hex())
    one.asks(["read", alert.hex()], shown=[alert], record=alert.hex(), why=_WHY)
    one.asks(["read", other.hex()], shown=[other], record=other.hex(), why=_WHY, signs="ali")
    yield one.scene("a marked alert is read when its content is shown, with a signature or without")


def duties() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 4.5, 4.6, 11.2, 12, 15."""
    about = (
        "SPEC.md 4.5, 4.6, 11.2, 12, 15. The node N is in the network of charter.json, or of `charter`. A key's seed is"
        " SHA-256 of its name. N's log is empty, it knows that, and its checkpoint_s is 300. In each of the `steps`, in"
        " this order: N `holds` so many messages of the bundle; it `stops`; it `starts`, or starts anew, as this"
        " program at these addresses; it is `called` to attest; somebody `asks` for a `record` or for those with a"
        " `word`, with a purpose `why` or none, as an `officer` or as who `signs`; or hands in the last signature"
        " again (`signs_again`). They are `shown` the content of these records. Then, within `wait_s`, N `writes` these"
        ' entries and no others of the `kinds`, a step counting as its name: ["version", program, can], ["address",'
        ' addresses], ["checkpoint", its entries in the logs of others], ["alarm", checkpoint, root], ["receipt" or'
        ' "read", record], ["reading"], ["consultation", records, why, officer], ["search", why, officer]. Its'
        " checkpoints are sound, and of 64 in a row one is full; a named officer's signature holds."
    )
    scenes = _descriptions, _checkpoints, _sooner, _alarms, _unknown_acts, _consultations, _exercises, _receipts
    return about, [case for cases in scenes for case in cases()], []
