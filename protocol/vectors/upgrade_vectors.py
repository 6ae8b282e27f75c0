"""A node that does not know an act, before and after its upgrade (SPEC.md 4.6), for `upgrade.json`.

Every program knows the same acts so far, so `revoke` stands in for a new one. No code decides the outcomes.
"""

from collections.abc import Iterator

from protocol.checkpoint import Attested, draft
from protocol.merkle import tree_root
from protocol.vectors.duty_vectors import Office
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.vector_cast import Case, filler


class _Runs(Office):
    """N is started again and again. ali has written three records."""

    def __init__(self) -> None:
        super().__init__()
        self._starts: list[Case] = []
        self.records("ali", 3)

    def runs(self, *lacks: str, counts: int, upgrade: bool = False, blames: bool = False) -> None:
        """N starts as a program that lacks these acts, and all that was signed so far arrives."""
        found = {"counts": counts, "upgrade": upgrade, "blames": blames}
        self._starts.append({"lacks": lacks, "holds": self.sent, **found})

    def attests(self, counts: int) -> None:
        """B signs a true checkpoint of all acts, and of so many of ali's entries."""
        logs = self.in_order({who: len(log) for who, log in self.entries.items()} | {"ali": counts})
        heads = [Attested(signer(who).public, size, self.entries[who][size - 1][0].id) for who, size in logs]
        [body] = draft(signer("B"), self.network, tree_root(self.leaf(*log) for log in logs), heads, None)
        self.write("B", "checkpoint", body)

    def scene(self, name: str) -> Case:
        """The case."""
        return self.bundle(name) | {"starts": [*self._starts]}


def _counting() -> Iterator[Case]:
    one = _Runs()
    one.revoke("mia", "ali", 1)
    one.attests(1)
    one.runs("revoke", counts=3, upgrade=True)
    one.runs(counts=1)
    yield one.scene("an upgraded node counts anew, though nothing has arrived")

    one = _Runs()
    one.attests(3)
    one.runs(counts=3)
    one.revoke("mia", "ali", 2)
    one.attests(2)
    one.runs("revoke", counts=3, upgrade=True)
    one.runs(counts=2)
    yield one.scene("a node that went back to an older program for a while counts anew too")


def _blaming() -> Iterator[Case]:
    one = _Runs()
    one.revoke("mia", "ali", 1)
    one.attests(3)
    one.runs("revoke", counts=3, upgrade=True)
    one.runs(counts=1, blames=True)
    one.unknown_act()
    one.attests(3)
    one.runs(counts=1, upgrade=True)
    yield one.scene("a peer that counts otherwise is blamed only while no act is unknown")

    one = _Runs()
    one.unknown_act()
    one.attest("B", filler("a root"))
    one.runs(counts=3, upgrade=True)
    one.revoke("mia", "admin", 0)
    one.runs(counts=3, blames=True)
    yield one.scene("a peer whose checkpoint differs is blamed once the unknown act is void")

    one = _Runs()
    one.unknown_act("ali")
    one.attest("B", filler("a root"))
    one.runs(counts=4, blames=True)
    yield one.scene("an officer's unknown act shields no peer")


def upgrades() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 4.6."""
    about = (
        "SPEC.md 4.6. The node N is in the network of charter.json; a key's seed is SHA-256 of its name. In each of"
        " the `starts` N opens its store as a program that `lacks` these acts, and then takes in the bundle until it"
        " `holds` so many messages. It `counts` and announces so many entries of ali, and shows the records among them"
        " and no others. It tells its operator to `upgrade` it, or not; and it `blames` the node B for its checkpoint,"
        " or not."
    )
    return about, [*_counting(), *_blaming()], []
