"""Describes the readers of a sealed record in one line."""

from collections.abc import Iterable

from ledger.compartments.catalogue import Catalogue
from ledger.compartments.lists import members_of
from node.client.sealed_access import Sealed
from node.requests.sealed.reader_names import list_text, names_of, reader_text
from node.text.i18n import _
from protocol.compartment import Definition, Grantee, list_name


def describe_readers(sealed: Sealed, definition: Definition) -> str:
    """Describe all readers of a compartment in one line, with the people behind each."""
    readers = grantees_text(sealed.held, members_of(sealed.held, definition))
    if not list_name(definition):
        return readers
    text = _("{readers}; and anyone added to the list {name} later")
    return text.format(readers=readers, name=list_text(sealed.held.people, definition))


def grantees_text(catalogue: Catalogue, grantees: Iterable[Grantee]) -> str:
    """Describe readers in one line, with the people behind each. A person who has only one key is named once.

    If a whole agency is among the readers, its people are not named again with their unit.
    """
    readers, parts = set(grantees), []
    for reader in readers:
        text, names = reader_text(catalogue.people, reader), names_of(catalogue, reader)
        agency = Grantee(reader.agency)
        listed = names_of(catalogue, agency) if reader != agency and agency in readers else []
        further = [name for name in names if name not in listed]
        is_complete = names == [reader.name] or (names and not further)
        shown_names = ["…", *further] if further != names else further
        parts.append(text if is_complete else f"{text} ({', '.join(shown_names) or '-'})")
    return "; ".join(sorted(parts))
