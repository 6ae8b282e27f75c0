"""Decides whom the `to` of a handover calls (SPEC.md 11.4), and the `officer` of a request (SPEC.md 11.2).

Taking, the lists and the write rules all ask here.
"""

from collections.abc import Callable, Mapping

from keys.patterns import WORD
from ledger.authority.careers import Careers
from ledger.authority.evaluate import Authority, Standing
from ledger.records.field_values import named_officer, names
from protocol.codec import Value


def is_called(authority: Authority, standing: Standing, name: str, fold: Callable[[str], str]) -> bool:
    """Return True if the folded `name` is a key's unit or agency, or consists of words of its officer's name.

    `fold` makes different spellings of a name equal.
    """
    if is_called_by_place(authority, standing, name):
        return True
    words = set(WORD.findall(name))
    return standing.rank == "officer" and bool(words) and words <= set(WORD.findall(fold(standing.name)))


def is_called_by_place(authority: Authority, standing: Standing, name: str) -> bool:
    """Return True if the folded `name` is a key's unit or agency."""
    return bool(name) and name in (standing.agency, authority.unit_under(standing))


def list_called(authority: Authority, to: object, fold: Callable[[str], str]) -> list[Standing]:
    """Return the present certificates of all keys that `to` calls, also of those that have ended. Cost: O(keys)."""
    name = fold(to).strip() if isinstance(to, str) else ""
    return [standing for standing in authority.standings.values() if is_called(authority, standing, name, fold)]


def list_called_officers(authority: Authority, to: object, fold: Callable[[str], str]) -> list[Standing]:
    """Return those of `list_called` who are officers and can still sign."""
    return [key for key in list_called(authority, to, fold) if key.rank == "officer" and key.ended is None]


def list_meant_officers(careers: Careers, request: Mapping[str, Value], fold: Callable[[str], str]) -> list[Standing]:
    """Return those whom a request's `officer` calls, among the officers who can answer for its units now."""
    name = fold(named_officer(request)).strip()
    if not name:
        return []
    staff = {member.key: member for unit in names(request.get("to")) for member in careers.list_staff(unit)}
    officers = (member for member in staff.values() if member.rank == "officer")
    return [officer for officer in officers if is_called(careers.authority, officer, name, fold)]
