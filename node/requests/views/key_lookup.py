"""Finds a key by a name as people say it: "imt-1", "Karimov", or the key's first digits."""

from collections.abc import Iterable

from keys.errors import UsageError
from keys.signing import PublicKey
from keys.translatable import told
from ledger.authority.evaluate import Authority, Standing


def standings_named(authority: Authority, name: str) -> list[Standing]:
    """Standings whose key begins with these digits, or whose name, agency or unit is this."""
    wanted = name.casefold()
    return [
        standing
        for key, standing in sorted(authority.standings.items())
        if key.hex().startswith(wanted)
        or wanted in standing.name.casefold()
        or wanted in (standing.agency, standing.unit)
    ]


def one_standing(authority: Authority, name: str, *, prefer_open: bool = False) -> Standing:
    """The one that is meant. Raises UsageError where none is, or several are.

    prefer_open: of those that fit equally well, one that still writes. A closed "imt-1" never gives way to "imt-10".
    """
    matches = standings_named(authority, name)
    agency, _blank, person = name.casefold().partition(" ")
    if not matches and person and agency in authority.agencies:  # "scc Aliyev", as after --to
        matches = [one for one in standings_named(authority, person) if one.agency == agency]
        name = name.partition(" ")[2] if matches else name
    chosen = [one for one in matches if one.key in meant(matches, name)]
    if prefer_open:
        chosen = [one for one in chosen if one.ended is None] or chosen
    if len(chosen) != 1:
        raise refusal(name, several=bool(chosen))
    return chosen[0]


def meant(people: Iterable[Standing], name: str) -> set[PublicKey]:
    """The keys that start with these digits or whose owner has this name; all of `people` if none match.

    The whole name or a whole word must match: "Karimov" finds A. Karimov, but not Karimova or a unit of that name.
    """
    wanted = name.casefold()
    names = {one.key: one.name.casefold() for one in people}
    called = {key for key, known in names.items() if known == wanted}
    called = called or {key for key, known in names.items() if f" {wanted} " in f" {known} "}
    return called | {key for key in names if key.hex().startswith(wanted)} or set(names)


def refusal(name: str, *, several: bool) -> UsageError:
    """The error for a name that matches no key, or several."""
    what = told("several keys") if several else told("no key")
    return UsageError("{name} names {what}; give a key's first digits (hamkor who)", name=repr(name), what=what)
