"""Resolves the name of a reader to a unit, an agency, a person or a list (SPEC.md 13.6).

Every agency chooses the names of its own people and lists. Such a name must therefore never be taken for another
agency's unit.
"""

import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from difflib import get_close_matches

from keys.errors import UsageError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.units import owner_of
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.lists import find_named_lists
from ledger.compartments.people import People
from ledger.compartments.scope import compartment, has_lost_owner
from ledger.compartments.teams import agencies
from node.client import Node
from node.client.sealed_access import Sealed, team_words
from node.requests.sealed.reader_names import list_text, reader_text
from protocol.compartment import Definition, Grantee, list_name


@dataclass(frozen=True)
class Directory:
    """The names of readers that one writer can use."""

    catalogue: Catalogue
    people: People  # includes the joint teams as the writer's agency has defined them
    key: PublicKey  # the writer's

    def resolve(self, typed: Iterable[str]) -> tuple[list[Grantee], list[Definition]]:
        """Return the readers and the lists that these texts name. Raises UsageError if one is unknown or ambiguous."""
        grantees, lists = list[Grantee](), dict[Definition, None]()
        for name in _split_names(typed, self.people):
            reader_list, other_meanings = self.find_list(name), _find_meanings(self.people, name)
            if reader_list is None:
                list_names = [list_text(self.people, definition) for definition in find_named_lists(self.catalogue)]
                grantees += readers_named(self.people, name, list_names)
            elif other_meanings and name.casefold() == list_name(reader_list):
                raise _ambiguity_error(name, [list_text(self.people, reader_list), *other_meanings])
            else:
                lists[reader_list] = None
        return grantees, list(lists)

    def find_list(self, name: str, *, prefer_own: bool = False) -> Definition | None:
        """Return the list of that name, or None. Raises UsageError if several match.

        Another agency's list needs that agency's code before its name, unless the writer is on it. With `prefer_own`,
        a list of the writer's agency is chosen over those.
        """
        catalogue = self.catalogue
        lists = [match for match in find_lists_by_name(catalogue, name) if not has_lost_owner(catalogue, match)]
        if ":" not in name:
            own = [match for match in lists if match.owner == self.people.agency(self.key)]
            joined = [match for match in lists if match not in own and self.key in compartment(catalogue, match).people]
            lists = own if (prefer_own and own) or self.is_taken(name) else own + joined
        if len(lists) > 1:
            raise _ambiguity_error(name, [list_text(self.people, match) for match in lists])
        return lists[0] if lists else None

    def is_taken(self, name: str) -> bool:
        """Return whether a name is that of a unit, an agency or a person, or is reserved for an agency's units."""
        return bool(_find_meanings(self.people, name) or owner_of(name.casefold(), self.people.authority.agencies))

    def select_members(self, members: Collection[Grantee], typed: Iterable[str]) -> list[Grantee]:
        """Return the members of a list that these texts name, even those for whom no key is certified now.

        Raises UsageError if a name is not on the list.
        """
        only_members = replace(self.people, readers=dict.fromkeys(members, frozenset()), teams={})
        selected: list[Grantee] = []
        for name in _split_names(typed, only_members):
            readers = readers_named(only_members, name) if _find_meanings(only_members, name) else []
            matches = [reader for reader in readers if reader in members]
            if not matches:
                names = [reader_text(self.people, member) for member in members if not member.name.startswith("#")]
                raise UsageError(
                    "{name} is not on the list under that name; current and former members: {names}",
                    name=repr(name),
                    names=", ".join(sorted(names)),
                )
            selected += matches
        return selected


def build_directory(sealed: Sealed, node: Node, key: PublicKey) -> Directory:
    """Return the directory of the writer who has this key, from the entries that the node holds."""
    teams = agencies(team_words(sealed, node, key))
    return Directory(sealed.held, replace(sealed.held.people, teams=teams), key)


def find_lists_by_name(catalogue: Catalogue, name: str) -> list[Definition]:
    """Return the lists of all agencies that have this name. A name such as "mia:shamol" selects one agency's."""
    wanted = name.strip().casefold()
    return [
        definition
        for definition in find_named_lists(catalogue)
        if wanted == (list_text(catalogue.people, definition) if ":" in name else list_name(definition))
    ]


def readers_named(who: People, word: str, lists: Iterable[str] = ()) -> list[Grantee]:
    """Return the readers that the name of a unit, an agency or a person stands for.

    A joint team stands for its people at the agencies that the writer's agency has named (`hamkor team`). If it has
    named none, it stands for its people at every agency.

    Raises:
        UsageError: the name is ambiguous or unknown. The message suggests similar names, including those in `lists`.
    """
    meanings = _find_meanings(who, word)
    if len(meanings) > 1:
        raise _ambiguity_error(word, meanings)
    for readers in meanings.values():
        if not readers:
            raise UsageError(
                "your agency has conflicting lists of agencies for {unit}",
                hint=translatable("set the list again: hamkor team"),
                unit=word,
            )
        return readers
    owner = owner_of(word.casefold(), who.authority.agencies)
    if owner is not None and who.member(owner) is None:
        raise UsageError("the council has removed {agency}; records can no longer be sealed for it", agency=owner)
    raise UsageError(
        "no unit, agency or person is called {name}; the nearest names are: {names}",
        name=repr(word),
        names=", ".join(_find_similar_names(who, word, lists)) or "-",
    )


def _find_similar_names(people: People, name: str, list_names: Iterable[str]) -> list[str]:
    """Return the known names that are spelt most like `name`, in alphabetical order."""
    names = {text for reader in people.readers for text in (reader.name, reader_text(people, reader))}
    names |= {*map(people.authority.unit_of, people.authority.standings), *list_names}
    candidates = sorted({text.casefold() for text in names} - {"", name.casefold()})
    closest = get_close_matches(name.casefold(), candidates, n=5, cutoff=0.5)
    return sorted(text for text in names if text.casefold() in closest)


def _split_names(typed: Iterable[str], people: People) -> list[str]:
    """Split texts into names at commas. A known name that contains a comma stays whole, unless its parts are names."""
    names = []
    for text in map(str.strip, typed):
        parts = [part.strip() for part in text.split(",") if part.strip()]
        is_one_name = (
            len(parts) > 1 and _find_meanings(people, text) and not all(_find_meanings(people, part) for part in parts)
        )
        names += [text] if is_one_name or not parts else parts
    return names


def _ambiguity_error(name: str, choices: Iterable[str]) -> UsageError:
    return UsageError(
        "{name} may be any of: {choices}; write one of these", name=repr(name), choices=", ".join(choices)
    )


def _find_meanings(people: People, name: str) -> dict[str, list[Grantee]]:
    """Return every meaning of a name, as a map from its unambiguous spelling to its readers."""
    wanted, codes = name.casefold(), people.authority.agencies
    bare = wanted.removeprefix("unit ").removeprefix("agency ")
    claimed = owner_of(re.split(r"[ /:,]", bare)[0], codes)  # the agency with whose code the name begins
    meanings: dict[str, list[Grantee]] = {}
    root_keys = map(people.member, people.authority.council.members)
    whole_agencies = {Grantee(root_key) for root_key in root_keys if root_key is not None}
    for reader in sorted(whole_agencies | people.readers.keys()):
        if any(code and people.member(code) != reader.agency for code in (owner_of(reader.unit, codes), claimed)):
            continue  # the name or the unit belongs to another agency than the one that certified this reader
        text = reader_text(people, reader)
        label = text if reader.name else f"unit {reader.unit}" if reader.unit else f"agency {text}"
        if wanted in (label.casefold(), (reader.name or reader.unit or text).casefold()):
            meanings.setdefault(label, []).append(reader)
        elif wanted == text.casefold():
            meanings[text] = [reader]
    if claimed is None and bare in people.teams:
        meanings[f"unit {bare}"] = [Grantee(agency, bare) for agency in sorted(people.teams[bare])]
    return meanings or _find_headquarters(people, bare)


def _find_headquarters(people: People, unit: str) -> dict[str, list[Grantee]]:
    """Return the whole agency as the meaning of one of its own units for which nobody is certified.

    Such a unit exists if a node without a unit bears its name, or if the agency has given it a title.
    """
    authority = people.authority
    owner = owner_of(unit, authority.agencies)
    agency = None if owner is None else people.member(owner)
    keys = (key for key, standing in authority.standings.items() if standing.serves == unit and standing.ended is None)
    if agency is None or not (unit in authority.units or any(map(authority.unit_of, keys))):
        return {}
    return {f"unit {unit}": [Grantee(agency)]}
