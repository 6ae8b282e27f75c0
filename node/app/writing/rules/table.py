"""Finds the rules of a record type."""

from importlib import import_module
from typing import Final, cast

from node.app.core.session import Session
from node.app.writing.rules.common import Rules

RULES: Final = {  # each is loaded when it is needed, since a command writes one type
    "alert": (".alert", "AlertRules"),
    "asset": (".asset", "AssetRules"),
    "case": (".case", "CaseRules"),
    "evidence": (".evidence", "ExhibitRules"),
    "operation": (".operation", "OperationRules"),
    "person": (".person", "PersonRules"),
    "retention": (".retention", "RetentionRules"),
    "rfi": (".request", "RequestRules"),
    "seizure": (".seizure", "SeizureRules"),
    "sop": (".addressed", "AddressedRules"),
}


def rules_of(session: Session, type_name: str) -> Rules:
    """Return the rules of a record type, for the changes of one command."""
    if type_name not in RULES:
        return Rules(session)
    module, name = RULES[type_name]
    return cast("type[Rules]", getattr(import_module(module, __package__), name))(session)
