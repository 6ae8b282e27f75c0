"""What a name after `--to`, `--add` or `--remove` means: a unit, an agency, a person or a list (SPEC.md 13.6).

Any agency chooses the names of its people and lists. So no such name may ever stand in for another agency's unit.
"""

import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, replace
from difflib import get_close_matches

from keys.errors import UsageError
from keys.signing import PublicKey
from ledger.authority.units import owner_of
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.lists import named_lists
from ledger.compartments.people import People
from ledger.compartments.scope import compartment, has_lost_owner
from ledger.compartments.teams import agencies
from node.client import Node
from node.client.sealed_access import Sealed, team_words
from node.requests.views.reader_names import list_text, reader_text
from protocol.compartment import Definition, Grantee, list_name


@dataclass(frozen=True)
class Directory:
    """The names that one writer can use."""

    held: Catalogue
    who: People  # with the joint teams as the writer's agency has named them
    key: PublicKey

    def resolve(self, typed: Iterable[str]) -> tuple[list[Grantee], list[Definition]]:
        """The readers and the lists that these options name. Raises UsageError."""
        grantees, lists = list[Grantee](), dict[Definition, None]()
        for word in _words(typed, lambda word: bool(_named(self.who, word))):
            chosen, others = self.own_list(word), _named(self.who, word)
            if chosen is not None and others and word.casefold() == list_name(chosen):
                raise _ambiguous(word, [list_text(self.who, chosen), *others])
            if chosen is not None:
                lists[chosen] = None
            else:
                grantees += readers_named(self.who, word, [list_text(self.who, one) for one in named_lists(self.held)])
        return grantees, list(lists)

    def own_list(self, word: str, *, changing: bool = False) -> Definition | None:
        """The list of that name. Another agency's needs its code before it, unless the writer is on it.

        changing: the writer adds readers, so the own agency's list is meant if there is one.
        """
        lists = [one for one in lists_called(self.held, word) if not has_lost_owner(self.held, one)]
        if ":" not in word:
            own = [one for one in lists if one.owner == self.who.agency(self.key)]
            joined = [one for one in lists if one not in own and self.key in compartment(self.held, one).people]
            lists = own if (changing and own) or self.is_taken(word) else own + joined
        if len(lists) > 1:
            raise _ambiguous(word, [list_text(self.who, one) for one in lists])
        return lists[0] if lists else None

    def is_taken(self, word: str) -> bool:
        """Whether a word names a unit, an agency or a person, or is kept for an agency's units."""
        return bool(_named(self.who, word) or owner_of(word.casefold(), self.who.authority.agencies))

    def among(self, grantees: Collection[Grantee], typed: Iterable[str]) -> list[Grantee]:
        """Those of a list's readers that are named, also where nobody is certified for them now. Raises UsageError."""
        listed = replace(self.who, readers=dict.fromkeys(grantees, frozenset()), teams={})
        chosen: list[Grantee] = []
        for word in _words(typed, lambda word: bool(_named(listed, word))):
            meant = [one for one in readers_named(listed, word) if one in grantees] if _named(listed, word) else []
            if not meant:
                names = sorted(reader_text(self.who, one) for one in grantees if not one.name.startswith("#"))
                raise UsageError(
                    "{name} is not on the list by that name; it has or had: {names}",
                    name=repr(word),
                    names=", ".join(names),
                )
            chosen += meant
        return chosen


def directory_of(sealed: Sealed, node: Node, key: PublicKey) -> Directory:
    """The directory of a writer at a node."""
    return Directory(sealed.held, replace(sealed.held.people, teams=agencies(team_words(sealed, node, key))), key)


def lists_called(held: Catalogue, word: str) -> list[Definition]:
    """The lists of all agencies that have this name; for mia:shamol, that one."""
    wanted = word.strip().casefold()
    return [
        one for one in named_lists(held) if wanted == (list_text(held.people, one) if ":" in word else list_name(one))
    ]


def _words(typed: Iterable[str], is_name: Callable[[str], bool]) -> list[str]:
    """The names in these options. Commas part them, except in one name whose parts name nobody."""
    words = []
    for option in typed:
        parts = [part.strip() for part in option.split(",") if part.strip()]
        is_whole = len(parts) > 1 and is_name(option.strip()) and not all(map(is_name, parts))
        words += [option.strip()] if is_whole or not parts else parts
    return words


def readers_named(who: People, word: str, lists: Iterable[str] = ()) -> list[Grantee]:
    """The circles of a unit or agency, or the person of that name. Raises UsageError with the nearest names.

    A joint team means the people of the agencies that the writer's own has named (`hamkor team`). If it has named none,
    it means those of every agency. lists: more names to suggest.
    """
    meanings = _named(who, word)
    if len(meanings) > 1:
        raise _ambiguous(word, meanings)
    for readers in meanings.values():
        if not readers:
            raise UsageError(
                "your agency has named different agencies for {unit} at once; name them again: hamkor team", unit=word
            )
        return readers
    owner = owner_of(word.casefold(), who.authority.agencies)
    if owner is not None and who.member(owner) is None:
        raise UsageError("the council has removed {agency}; nothing is sealed for it any more", agency=owner)
    texts = {text for reader in who.readers for text in (reader.unit, reader.name, reader_text(who, reader))}
    texts |= {*map(who.authority.unit_of, who.authority.standings), *lists}
    near = get_close_matches(
        word.casefold(), sorted({text.casefold() for text in texts} - {"", word.casefold()}), 5, 0.5
    )
    names = ", ".join(sorted(text for text in texts if text.casefold() in near)) or "-"
    raise UsageError(
        "no unit, agency or person is called {name}; the nearest names are: {names}", name=repr(word), names=names
    )


def _ambiguous(word: str, choices: Iterable[str]) -> UsageError:
    return UsageError(
        "{name} may be any of: {choices}; write one of these", name=repr(word), choices=", ".join(choices)
    )


def _named(who: People, word: str) -> dict[str, list[Grantee]]:
    """Each meaning of a name: the spelling that means nothing else -> its readers."""
    wanted, codes = word.casefold(), who.authority.agencies
    bare = wanted.removeprefix("unit ").removeprefix("agency ")
    claimed = owner_of(re.split(r"[ /:,]", bare)[0], codes)  # the agency with whose code the name begins
    meanings: dict[str, list[Grantee]] = {}
    whole = {Grantee(agency) for code in who.authority.council.members if (agency := who.member(code)) is not None}
    for reader in sorted(whole | who.readers.keys()):
        if any(code and who.member(code) != reader.agency for code in (owner_of(reader.unit, codes), claimed)):
            continue
        text = reader_text(who, reader)
        label = text if reader.name else f"unit {reader.unit}" if reader.unit else f"agency {text}"
        if wanted in (label.casefold(), (reader.name or reader.unit or text).casefold()):
            meanings.setdefault(label, []).append(reader)
        elif wanted == text.casefold():
            meanings[text] = [reader]
    if claimed is None and bare in who.teams:
        meanings[f"unit {bare}"] = [Grantee(agency, bare) for agency in sorted(who.teams[bare])]
    return meanings or _headquarters(who, bare)


def _headquarters(who: People, unit: str) -> dict[str, list[Grantee]]:
    """The whole agency, for a unit of its own for which nobody is certified.

    Such a unit exists if a node without a unit bears its name, or if the agency has given it a title.
    """
    owner = owner_of(unit, who.authority.agencies)
    agency = None if owner is None else who.member(owner)
    served = (key for key, one in who.authority.standings.items() if one.serves == unit and one.ended is None)
    if agency is None or not (unit in who.authority.units or any(who.authority.unit_of(key) for key in served)):
        return {}
    return {f"unit {unit}": [Grantee(agency)]}
