"""Generate `unit.json`: whom a unit's name stands for, and what a joint team's node decrypts (SPEC.md 13.6).

The expected results are written out here, not computed. The boxes are filler.
"""

from collections.abc import Iterator

from keys.sealing import BOX_BYTES
from protocol.compartment import Grantee, definition, encode_readers
from protocol.sealed_keys import EPOCH_BYTES, Keys, encode_keys
from protocol.team import encode_team, team
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.story import Story
from tests.vectors.fixtures.vector_cast import NETWORK, Case, filler

_TEAM = "imt-4"


def _make_circle(agency: str, unit: str = _TEAM) -> Grantee:
    """Return the reader that stands for the people of `agency` in `unit`."""
    return Grantee(signer(agency).public, unit)


class _UnitStory(Story):
    """A story in which the unit imt-4 has mia's officer ali and node post, and scc's officer dilya."""

    def __init__(self) -> None:
        super().__init__()
        self.hire("mia", "ali", "officer", "mia", unit=_TEAM)
        self.hire("mia", "post", "node", "mia", unit=_TEAM)
        self.hire("scc", "dilya", "officer", "scc", unit=_TEAM)

    def write_team(self, agency: str, unit: str, members: str) -> None:
        """Let `agency` state that the space-separated agencies in `members` form the joint team `unit`."""
        self.write(agency, "team", encode_team(team(unit, (signer(code).public for code in members.split()))))

    def readers_case(self, name: str, unit: str, *readers: Grantee) -> Case:
        """Return a case in which ali writes to `unit`, and that name stands for `readers`."""
        reader_rows = sorted([reader.agency.hex(), reader.unit] for reader in readers)
        return self.bundle(name) | {"author": signer("ali").public.hex(), "unit": unit, "readers": reader_rows}

    def opening_case(self, name: str, *readers: Grantee, node: str = "post", does: bool) -> Case:
        """Let ali define a compartment for `readers` and give its key to `node`, and return the case.

        `does` says whether the node then opens the compartment.
        """
        defined, key = definition(readers, None), signer(node).public
        space = defined.space(NETWORK)
        self.write("ali", "readers", encode_readers(defined))
        keys = Keys(filler("unit key", EPOCH_BYTES), {key: bytes(BOX_BYTES)}, made=())
        self.write("ali", "keys", encode_keys(keys), space=space)
        return self.bundle(name) | {"node": key.hex(), "space": space.hex(), "opens": does}


def _make_addressing_cases() -> Iterator[Case]:
    """Yield cases about which readers a unit's name stands for."""
    story = _UnitStory()
    both = (_make_circle("mia"), _make_circle("scc"))
    yield story.readers_case("nothing was said: all agencies that have people there", _TEAM, *both)
    story.write_team("scc", _TEAM, "scc")
    yield story.readers_case("what another agency says does not bind the writer", _TEAM, *both)
    story.write_team("mia", _TEAM, "mia scc")
    story.hire("ncdc", "guest", "officer", "ncdc", unit=_TEAM)
    yield story.readers_case("an agency that the writer's has not named is left out", _TEAM, *both)

    story = _UnitStory()
    story.hire("ncdc", "gate", "node", "ncdc", unit=_TEAM)
    story.revoke("scc", "dilya", 0)
    yield story.readers_case(
        "a node is somebody there, and a revoked officer is not", _TEAM, _make_circle("mia"), _make_circle("ncdc")
    )
    story.write_team("mia", _TEAM, "mia scc")
    yield story.readers_case("an agency that was named is meant though it has nobody there", _TEAM, *both)

    story = _UnitStory()
    story.hire("scc", "clerk", "officer", "scc", unit="scc-hq")
    story.hire("scc", "porter", "node", "scc", unit="scc-hq")
    story.hire("scc", "retired", "officer", "scc", unit="scc-hq")
    story.revoke("scc", "retired", 0)
    case = story.readers_case(
        "the readers are shown before anything is signed", "scc-hq", _make_circle("scc", "scc-hq")
    )
    yield case | {"seed": signer("ali").seed.hex(), "shown": ["ali", "clerk", "porter", "post"]}

    story = _UnitStory()
    story.hire("scc", "scc-hq", "node", "scc")
    yield story.readers_case("a unit that is only a node's name is the whole agency", "scc-hq", _make_circle("scc", ""))
    story.hire("mia", "guest", "officer", "mia", unit="scc-hq")
    yield story.readers_case("it stays so when another agency certifies for it", "scc-hq", _make_circle("scc", ""))
    story.hire("scc", "clerk", "officer", "scc", unit="scc-hq")
    yield story.readers_case(
        "an agency's own unit is that agency's circle alone", "scc-hq", _make_circle("scc", "scc-hq")
    )
    story.write_team("mia", "scc-hq", "mia scc")
    yield story.readers_case("whatever the writer's agency says of it", "scc-hq", _make_circle("scc", "scc-hq"))


def _make_opening_cases() -> Iterator[Case]:
    """Yield cases about which compartments a joint team's node opens."""
    both = _make_circle("mia"), _make_circle("scc")
    yield _UnitStory().opening_case("a team's node opens what the whole team reads", *both, does=True)
    yield _UnitStory().opening_case(
        "a team's node does not open what is for one agency's part", _make_circle("mia"), does=False
    )
    story = _UnitStory()
    story.hire("ncdc", "chief", "admin", "ncdc", unit=_TEAM)
    yield story.opening_case("another agency's admin in the team must read, too", *both, does=False)
    story = _UnitStory()
    story.hire("ncdc", "gate", "node", "ncdc", unit=_TEAM)
    yield story.opening_case("another agency's node in the team need not read", *both, does=True)
    story = _UnitStory()
    story.hire("mia", "desk", "node", "mia", unit="mia-hq")
    story.hire("scc", "guest", "officer", "scc", unit="mia-hq")
    yield story.opening_case(
        "an agency's own unit is no joint team", _make_circle("mia", "mia-hq"), node="desk", does=True
    )


def make_unit_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `unit.json` (SPEC.md 13.6)."""
    about = (
        "SPEC.md 13.6. Bundles of the network in charter.json. `readers`: [first root key, unit] of each reader that"
        ' is meant when `author` writes to `unit`; the unit "" is the agency as a whole. `shown`: the names that the'
        " author, whose key has this `seed`, sees before signing; the author's own circle reads too. `opens`: whether"
        " `node`, given the key, opens the compartment `space`. The boxes in these bundles are filler."
    )
    return about, [*_make_addressing_cases(), *_make_opening_cases()], []
