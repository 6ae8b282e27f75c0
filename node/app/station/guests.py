"""Keeps an officer from using a station whose node shows sealed records that their own key could not read."""

from keys.errors import KeyFileError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.units import owner_of
from node.api.calls.members import WhoRequest
from node.api.request import send
from node.app.reading.reader import agency_titles
from node.client import Node
from node.client.sealed_access import read_node_key
from node.home import Home


def refuse_guest(home: Home, node: Node, key: PublicKey) -> None:
    """Raise KeyFileError unless the officer with this key is a reader of all that the node shows (SPEC.md 13.6).

    A key without a certificate passes, since it cannot sign in anyway.
    """
    node_key = read_node_key(home)
    station, officer = node_key and _find_post(node, node_key), _find_post(node, key)
    if not station or not officer:
        return
    (agency, unit), (officer_agency, officer_unit) = station, officer
    if officer_agency == agency and unit in ("", officer_unit):
        return
    if unit and unit == officer_unit and not owner_of(unit, agency_titles(node)):  # a joint team
        return
    raise KeyFileError(
        "this officer does not serve in {unit}, and a device of this station would show what is sealed for {unit}",
        unit=unit or agency,
        hint=translatable("pair the device with a station of the officer's own unit"),
    )


def _find_post(node: Node, key: PublicKey) -> tuple[str, str] | None:
    """Return the agency and the unit for which a key is certified now."""
    rows = (chain[0] for chain in send(node, WhoRequest(name=key.hex())))
    return next(((row["agency"], row["unit"]) for row in rows if row["key"] == key.hex() and row["act"]), None)
