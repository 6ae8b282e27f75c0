"""Finds the rules of a record type."""

from node.app.core.session import Session
from node.app.writing.rules.common import Rules


def rules_of(session: Session, type_name: str) -> Rules:
    """Return the rules of a record type, for the changes of one command.

    Each is imported when it is needed, since a command writes one type.
    """
    match type_name:
        case "alert":
            from node.app.writing.rules.alert import AlertRules

            return AlertRules(session)
        case "asset":
            from node.app.writing.rules.asset import AssetRules

            return AssetRules(session)
        case "case":
            from node.app.writing.rules.case import CaseRules

            return CaseRules(session)
        case "evidence":
            from node.app.writing.rules.evidence import ExhibitRules

            return ExhibitRules(session)
        case "operation":
            from node.app.writing.rules.operation import OperationRules

            return OperationRules(session)
        case "person":
            from node.app.writing.rules.person import PersonRules

            return PersonRules(session)
        case "retention":
            from node.app.writing.rules.retention import RetentionRules

            return RetentionRules(session)
        case "rfi":
            from node.app.writing.rules.request import RequestRules

            return RequestRules(session)
        case "seizure":
            from node.app.writing.rules.seizure import SeizureRules

            return SeizureRules(session)
        case "sop":
            from node.app.writing.rules.addressed import AddressedRules

            return AddressedRules(session)
        case _:
            return Rules(session)
