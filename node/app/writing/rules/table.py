"""Finds the rules of a record type."""

from node.app.core.session import Session
from node.app.writing.rules.common import Rules
lazy from node.app.writing.rules.addressed import AddressedRules
lazy from node.app.writing.rules.alert import AlertRules
lazy from node.app.writing.rules.asset import AssetRules
lazy from node.app.writing.rules.case import CaseRules
lazy from node.app.writing.rules.evidence import ExhibitRules
lazy from node.app.writing.rules.operation import OperationRules
lazy from node.app.writing.rules.person import PersonRules
lazy from node.app.writing.rules.request import RequestRules
lazy from node.app.writing.rules.retention import RetentionRules
lazy from node.app.writing.rules.seizure import SeizureRules


def rules_of(session: Session, type_name: str) -> Rules:
    """Return the rules of a record type, for the changes of one command.

    Each is imported when it is needed, since a command writes one type.
    """
    match type_name:
        case "alert":
            return AlertRules(session)
        case "asset":
            return AssetRules(session)
        case "case":
            return CaseRules(session)
        case "evidence":
            return ExhibitRules(session)
        case "operation":
            return OperationRules(session)
        case "person":
            return PersonRules(session)
        case "retention":
            return RetentionRules(session)
        case "rfi":
            return RequestRules(session)
        case "seizure":
            return SeizureRules(session)
        case "sop":
            return AddressedRules(session)
        case _:
            return Rules(session)
