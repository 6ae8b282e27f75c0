"""Finds a key by a name as people say it: "imt-1", "Karimov", or the key's first digits."""

from collections.abc import Iterable, Sequence
from typing import Final

from keys.errors import UsageError
from keys.signing import PublicKey
from keys.translatable import translatable
from keys.workplace import workplace_of
from ledger.authority.evaluate import Authority, Standing
from node.text.formatting import abbreviate_list
from protocol import list_limits

_KEY_DIGITS_MIN: Final = 6  # fewer may begin a key by chance


def standings_named(authority: Authority, name: str) -> list[Standing]:
    """Return the standings that `name` matches: as the key's first digits, part of a name, an agency or a unit."""
    folded = name.casefold()
    matching = []
    for key, standing in sorted(authority.standings.items()):
        matches_owner = folded in standing.name.casefold() or folded in (standing.agency, standing.unit)
        if matches_owner or key.hex().startswith(folded):
            matching.append(standing)
    return matching


def one_standing(authority: Authority, name: str, *, prefer_open: bool = False, is_whole: bool = False) -> Standing:
    """Return the standing that `name` means. Raises UsageError if it means none or several.

    With `prefer_open`, a valid key wins over a revoked one that matches equally well. A revoked "imt-1" still wins
    over a valid "imt-10". With `is_whole`, a unit or a part of a word is not enough: "Karimov" never means Karimova.
    """
    matches = standings_named(authority, name)
    agency, _space, person = name.casefold().partition(" ")
    if not matches and person and agency in authority.agencies:  # "scc Aliyev", as after --to
        matches = [standing for standing in standings_named(authority, person) if standing.agency == agency]
        name = name.partition(" ")[2] if matches else name
    best_keys = best_matching_keys(matches, name)
    best = [standing for standing in matches if standing.key in best_keys]
    if prefer_open:
        best = [standing for standing in best if standing.ended is None] or best
    if not best:
        raise key_name_error(name, several=False)
    if len(best) > 1 or (is_whole and not _is_called(best[0], name.casefold())):
        raise _ambiguity_error(name, best)
    return best[0]


def _is_called(standing: Standing, folded: str) -> bool:
    is_key = len(folded) >= _KEY_DIGITS_MIN and standing.key.hex().startswith(folded)
    return is_key or f" {folded} " in f" {standing.name.casefold()} "


def _ambiguity_error(name: str, matches: Sequence[Standing]) -> UsageError:
    """Return the error for a name that fits several keys, or one only in part. It lists them."""
    rows = [f"{match.name} ({workplace_of(match)}) {match.key.hex()[:12]}" for match in matches]
    return UsageError(
        "{name} matches {what}",
        name=repr(name),
        what=translatable("several keys") if len(rows) > 1 else translatable("no whole name"),
        hint=translatable(
            "give the whole name or the key's digits: {keys}", keys=abbreviate_list(rows, list_limits.MENU_ROWS, "; ")
        ),
    )


def keys_of_one_owner(authority: Authority, name: str) -> list[PublicKey]:
    """Return the key that `name` means, or all keys that one agency has certified for an owner of exactly that name.

    A person whose key was replaced has several. Raises UsageError as `one_standing` does.
    """
    matches = standings_named(authority, name)
    keys = sorted(best_matching_keys(matches, name))
    owners = {(standing.agency, standing.name, standing.rank) for standing in matches if standing.key in keys}
    return keys if len(owners) == 1 else [one_standing(authority, name).key]


def best_matching_keys(people: Iterable[Standing], name: str) -> set[PublicKey]:
    """Return the keys that start with these digits or whose owner has this name; all of `people` if none does.

    The whole name or a whole word must match: "Karimov" finds A. Karimov, but not Karimova or a unit of that name.
    """
    folded = name.casefold()
    owners = {standing.key: standing.name.casefold() for standing in people}
    by_name = {key for key, owner in owners.items() if owner == folded}
    by_name = by_name or {key for key, owner in owners.items() if f" {folded} " in f" {owner} "}
    by_digits = {key for key in owners if key.hex().startswith(folded)}
    return by_name | by_digits or set(owners)


def key_name_error(name: str, *, several: bool) -> UsageError:
    """Return the error for a name that matches no key, or several."""
    what = translatable("several keys") if several else translatable("no key")
    return UsageError(
        "{name} matches {what}",
        name=repr(name),
        what=what,
        hint=translatable("give a name or a key's first digits; hamkor who AGENCY lists them"),
    )
