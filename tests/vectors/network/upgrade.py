"""Generate `upgrade.json`: a node that does not know an act, before and after its upgrade (SPEC.md 4.6).

Every program knows the same acts so far, so `revoke` stands in for a new one. The expected results are written out
here, not computed.
"""

from collections.abc import Iterator

from protocol.checkpoint import Attested, draft
from protocol.merkle import tree_root
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.vector_cast import Case, filler
from tests.vectors.network.duty import OfficeStory


class _RestartStory(OfficeStory):
    """A story in which N is started several times. ali has written three records."""

    def __init__(self) -> None:
        super().__init__()
        self._starts: list[Case] = []
        self.records("ali", 3)

    def start_node(self, *unknown_acts: str, counts: int, upgrade: bool = False, blames: bool = False) -> None:
        """Start N as a program that does not know `unknown_acts`, and deliver everything signed so far.

        N must then count `counts` entries of ali. `upgrade` says whether it asks to be upgraded, and `blames` whether
        it blames B for its checkpoint.
        """
        expected = {"counts": counts, "upgrade": upgrade, "blames": blames}
        self._starts.append({"lacks": unknown_acts, "holds": self.sent, **expected})

    def attest_up_to(self, counts: int) -> None:
        """Let B write a correct checkpoint of the first `counts` entries of ali, and of all other logs in full."""
        logs = self.in_order({who: len(log) for who, log in self.entries.items()} | {"ali": counts})
        heads = [Attested(signer(who).public, size, self.entries[who][size - 1][0].id) for who, size in logs]
        [body] = draft(signer("B"), self.network, tree_root(self.leaf(*log) for log in logs), heads, None)
        self.write("B", "checkpoint", body)

    def to_case(self, name: str) -> Case:
        """Return the case that consists of the bundle and the starts so far."""
        return self.bundle(name) | {"starts": [*self._starts]}


def _make_recount_cases() -> Iterator[Case]:
    """Yield cases in which a node recomputes what counts after an upgrade."""
    story = _RestartStory()
    story.revoke("mia", "ali", 1)
    story.attest_up_to(1)
    story.start_node("revoke", counts=3, upgrade=True)
    story.start_node(counts=1)
    yield story.to_case("an upgraded node counts again, though nothing has arrived")

    story = _RestartStory()
    story.attest_up_to(3)
    story.start_node(counts=3)
    story.revoke("mia", "ali", 2)
    story.attest_up_to(2)
    story.start_node("revoke", counts=3, upgrade=True)
    story.start_node(counts=2)
    yield story.to_case("a node that went back to an older program for a while counts again too")


def _make_blame_cases() -> Iterator[Case]:
    """Yield cases in which a node blames a peer for its checkpoint only while it knows every act."""
    story = _RestartStory()
    story.revoke("mia", "ali", 1)
    story.attest_up_to(3)
    story.start_node("revoke", counts=3, upgrade=True)
    story.start_node(counts=1, blames=True)
    story.write_unknown_act()
    story.attest_up_to(3)
    story.start_node(counts=1, upgrade=True)
    yield story.to_case("a peer that counts otherwise is blamed only while no act is unknown")

    story = _RestartStory()
    story.write_unknown_act()
    story.attest("B", filler("a root"))
    story.start_node(counts=3, upgrade=True)
    story.revoke("mia", "admin", 0)
    story.start_node(counts=3, blames=True)
    yield story.to_case("a peer whose checkpoint differs is blamed once the unknown act is void")

    story = _RestartStory()
    story.write_unknown_act("ali")
    story.attest("B", filler("a root"))
    story.start_node(counts=4, blames=True)
    yield story.to_case("an officer's unknown act shields no peer")


def make_upgrade_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `upgrade.json` (SPEC.md 4.6)."""
    about = (
        "SPEC.md 4.6. The node N is in the network of charter.json; a key's seed is SHA-256 of its name. In each of"
        " the `starts` N opens its store as a program that `lacks` these acts, and then takes in the bundle until it"
        " `holds` so many messages. It `counts` and announces so many entries of ali, and shows the records among them"
        " and no others. It tells its operator to `upgrade` it, or not; and it `blames` the node B for its checkpoint,"
        " or not."
    )
    return about, [*_make_recount_cases(), *_make_blame_cases()], []
