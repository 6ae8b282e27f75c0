"""Compares a new exhibit's mass with its seizure, to catch kilograms that were typed as grams."""

from collections.abc import Mapping
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import decimal
from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.core.interaction import agreed, can_ask, notify
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.text.i18n import _
from node.text.labels import amount_text, describe_item
from node.text.notices import Notice
from protocol.codec import Value

_RATIO_MAX: Final = 100  # one packet of many is usual, and a wrong unit makes a factor of 1000


def confirm_exhibit_mass(session: Session, type_name: str, fields: Mapping[str, Value]) -> None:
    """Warn a person if an exhibit is far lighter or heavier than what was seized. Raises UsageError if they stop."""
    if type_name != "evidence" or not can_ask() or session.json:
        return
    warning = _describe_mismatch(session, fields)
    if not warning or warning == session.memory.mass_warning_accepted:
        return
    notify(Notice(warning, is_alarm=True))
    if not session.yes and not agreed(_("Is this mass right?"), default=False):
        raise UsageError("nothing was signed")
    session.memory.mass_warning_accepted = warning


def _describe_mismatch(session: Session, fields: Mapping[str, Value]) -> str:
    """Return the warning, or "". The exhibit is compared with the drug that it names, or else with all of them."""
    seizure_id, mass_g = fields.get("record"), decimal(fields.get("net_mass_g"))
    if not isinstance(seizure_id, str) or mass_g is None:
        return ""
    with open_reading(session) as node:
        seizure = send(node, ShowRequest(prefix=seizure_id, **session.purpose()))
    if seizure is None or seizure.get("masked") or seizure.get("type") != "seizure":
        return ""
    drugs = [drug for drug in (seizure.get("fields") or {}).get("items") or () if isinstance(drug, dict)]
    drugs = [drug for drug in drugs if describe_item(drug) == fields.get("object")] or drugs
    masses_g = [grams for drug in drugs if (grams := decimal(drug.get("mass_g")))]
    if not masses_g:
        return ""
    is_too_light = mass_g * _RATIO_MAX < min(masses_g)
    is_too_heavy = len(masses_g) == len(drugs) and mass_g > sum(masses_g) * _RATIO_MAX
    if not (is_too_light or is_too_heavy):
        return ""
    warning = _("The exhibit weighs {mass}, but the seizure has {drugs}. Check the unit: g or kg.")
    return warning.format(mass=amount_text(f"{mass_g:f}", "g"), drugs="; ".join(map(describe_item, drugs)))
