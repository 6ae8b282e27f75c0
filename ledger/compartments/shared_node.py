"""Decides what a node may show if people of several agencies use it (SPEC.md 13.6).

A node answers anybody who uses it. So a joint team's node shows only what is sealed for the whole team. It still has
the keys of the rest, and gives them to newcomers.
"""

from keys.signing import PublicKey
from ledger.authority.units import owner_of
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.people import People
from ledger.compartments.scope import readers_of
from protocol.compartment import Definition, Grantee, Space


def find_other_agency_users(people: People, node: PublicKey) -> frozenset[PublicKey]:
    """Return the keys of the other agencies' people in a node's joint team; none if it is not a joint team's node."""
    standing = people.authority.of(node)
    if (
        standing is None
        or standing.rank != "node"
        or not standing.unit
        or owner_of(standing.unit, people.authority.agencies)
    ):
        return frozenset()
    circles = [Grantee(agency, standing.unit) for agency in set(people.roots.values()) if agency != people.agency(node)]
    return frozenset(key for circle in circles for key in people.of(circle) if not people.authority.is_node(key))


def find_hidden_spaces(catalogue: Catalogue, node: PublicKey) -> frozenset[Space]:
    """Return the compartments that a node must not show, because one of its users is not known to be a reader."""
    users = find_other_agency_users(catalogue.people, node)
    if not users:
        return frozenset()
    definitions = catalogue.definitions
    return frozenset(space for space in catalogue.epochs if not _are_readers(catalogue, users, definitions.get(space)))


def is_shown_by_node(catalogue: Catalogue, node: PublicKey, definition: Definition) -> bool:
    """Return whether a node decrypts the records of a compartment, which need not exist yet."""
    users = find_other_agency_users(catalogue.people, node)
    return _are_readers(catalogue, users | {node}, definition)


def _are_readers(catalogue: Catalogue, keys: frozenset[PublicKey], definition: Definition | None) -> bool:
    grantees = () if definition is None else readers_of(catalogue, definition)[0]
    return not keys.difference(*map(catalogue.people.of, grantees))
