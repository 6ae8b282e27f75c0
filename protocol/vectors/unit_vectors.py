"""Whom a unit's name stands for, and what a joint team's node opens (SPEC.md 13.6), for `unit.json`.

No code decides the outcomes. The boxes are filler.
"""

from collections.abc import Iterator

from keys.sealing import BOX_BYTES
from protocol.compartment import Grantee, definition, encode_readers
from protocol.sealed_keys import EPOCH_BYTES, Keys, encode_keys
from protocol.team import encode_team, team
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import NETWORK, Case, filler

_TEAM = "imt-4"


def _circle(agency: str, unit: str = _TEAM) -> Grantee:
    return Grantee(signer(agency).public, unit)


class _Units(Story):
    """mia has ali and the node post in imt-4, scc has dilya there."""

    def __init__(self) -> None:
        super().__init__()
        self.hire("mia", "ali", "officer", "mia", unit=_TEAM)
        self.hire("mia", "post", "node", "mia", unit=_TEAM)
        self.hire("scc", "dilya", "officer", "scc", unit=_TEAM)

    def says(self, agency: str, unit: str, meant: str) -> None:
        """An agency names those that make a joint team."""
        self.write(agency, "team", encode_team(team(unit, (signer(one).public for one in meant.split()))))

    def means(self, name: str, unit: str, *readers: Grantee) -> Case:
        """The case: ali writes to a unit."""
        listed = sorted([one.agency.hex(), one.unit] for one in readers)
        return self.bundle(name) | {"author": signer("ali").public.hex(), "unit": unit, "readers": listed}

    def opens(self, name: str, *readers: Grantee, node: str = "post", does: bool) -> Case:
        """The case: ali makes a compartment, and gives its key to a node."""
        defined, key = definition(readers, None), signer(node).public
        space = defined.space(NETWORK)
        self.write("ali", "readers", encode_readers(defined))
        keys = Keys(filler("unit key", EPOCH_BYTES), {key: bytes(BOX_BYTES)}, made=())
        self.write("ali", "keys", encode_keys(keys), space=space)
        return self.bundle(name) | {"node": key.hex(), "space": space.hex(), "opens": does}


def _writing() -> Iterator[Case]:
    one, both = _Units(), (_circle("mia"), _circle("scc"))
    yield one.means("nothing was said: all agencies that have people there", _TEAM, *both)
    one.says("scc", _TEAM, "scc")
    yield one.means("what another agency says does not bind the writer", _TEAM, *both)
    one.says("mia", _TEAM, "mia scc")
    one.hire("ncdc", "guest", "officer", "ncdc", unit=_TEAM)
    yield one.means("an agency that the writer's has not named is left out", _TEAM, *both)

    one = _Units()
    one.hire("ncdc", "gate", "node", "ncdc", unit=_TEAM)
    one.revoke("scc", "dilya", 0)
    yield one.means("a node is somebody there, and a revoked officer is not", _TEAM, _circle("mia"), _circle("ncdc"))
    one.says("mia", _TEAM, "mia scc")
    yield one.means("an agency that was named is meant though it has nobody there", _TEAM, *both)

    one = _Units()
    one.hire("scc", "clerk", "officer", "scc", unit="scc-hq")
    one.hire("scc", "porter", "node", "scc", unit="scc-hq")
    one.hire("scc", "retired", "officer", "scc", unit="scc-hq")
    one.revoke("scc", "retired", 0)
    case = one.means("the readers are shown before anything is signed", "scc-hq", _circle("scc", "scc-hq"))
    yield case | {"seed": signer("ali").seed.hex(), "shown": ["ali", "clerk", "porter", "post"]}

    one = _Units()
    one.hire("scc", "scc-hq", "node", "scc")
    yield one.means("a unit that is only a node's name is the whole agency", "scc-hq", _circle("scc", ""))
    one.hire("mia", "guest", "officer", "mia", unit="scc-hq")
    yield one.means("it stays so when another agency certifies for it", "scc-hq", _circle("scc", ""))
    one.hire("scc", "clerk", "officer", "scc", unit="scc-hq")
    yield one.means("an agency's own unit is that agency's circle alone", "scc-hq", _circle("scc", "scc-hq"))
    one.says("mia", "scc-hq", "mia scc")
    yield one.means("whatever the writer's agency says of it", "scc-hq", _circle("scc", "scc-hq"))


def _opening() -> Iterator[Case]:
    both = _circle("mia"), _circle("scc")
    yield _Units().opens("a team's node opens what the whole team reads", *both, does=True)
    yield _Units().opens("a team's node does not open what is for one agency's part", _circle("mia"), does=False)
    one = _Units()
    one.hire("ncdc", "chief", "admin", "ncdc", unit=_TEAM)
    yield one.opens("another agency's admin in the team must read, too", *both, does=False)
    one = _Units()
    one.hire("ncdc", "gate", "node", "ncdc", unit=_TEAM)
    yield one.opens("another agency's node in the team need not read", *both, does=True)
    one = _Units()
    one.hire("mia", "desk", "node", "mia", unit="mia-hq")
    one.hire("scc", "guest", "officer", "scc", unit="mia-hq")
    yield one.opens("an agency's own unit is no joint team", _circle("mia", "mia-hq"), node="desk", does=True)


def units() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 13.6."""
    about = (
        "SPEC.md 13.6. Bundles of the network in charter.json. `readers`: [first root key, unit] of each reader that"
        ' is meant when `author` writes to `unit`; the unit "" is the agency as a whole. `shown`: the names that the'
        " author, whose key has this `seed`, sees before signing; the author's own circle reads too. `opens`: whether"
        " `node`, given the key, opens the compartment `space`. The boxes in these bundles are filler."
    )
    return about, [*_writing(), *_opening()], []
