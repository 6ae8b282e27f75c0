"""What a node shows where people of several agencies use it (SPEC.md 13.6).

A node answers whoever sits at it. So a joint team's node shows only what is for the whole team. It still has the keys
of the rest, and gives them to newcomers.
"""

from keys.signing import PublicKey
from ledger.authority.units import owner_of
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.people import People
from ledger.compartments.scope import readers_of
from protocol.compartment import Grantee, Space


def other_users(who: People, node: PublicKey) -> frozenset[PublicKey]:
    """The people of other agencies in a node's joint team; nobody where the key is no such node's."""
    standing = who.authority.of(node)
    if (
        standing is None
        or standing.rank != "node"
        or not standing.unit
        or owner_of(standing.unit, who.authority.agencies)
    ):
        return frozenset()
    circles = [Grantee(agency, standing.unit) for agency in set(who.roots.values()) if agency != who.agency(node)]
    return frozenset(key for circle in circles for key in who.of(circle) if not who.authority.is_node(key))


def unshown_spaces(held: Catalogue, node: PublicKey) -> frozenset[Space]:
    """The compartments that a node does not open, because one of its users is not known to read there."""
    users = other_users(held.people, node)

    def is_for_all(space: Space) -> bool:
        grantees = readers_of(held, held.definitions[space])[0] if space in held.definitions else ()
        return not users.difference(*map(held.people.of, grantees))

    return frozenset(space for space in held.epochs if not is_for_all(space)) if users else frozenset()
