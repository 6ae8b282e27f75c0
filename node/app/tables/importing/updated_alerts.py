"""Finds the imported alerts that an officer has updated, or has given a further target. No feed ends that work."""

from collections.abc import Mapping, Sequence

from ledger.records.field_values import names
from node.api.row_state import binding_successor, is_in_force
from node.app.core.session import Session
from node.app.reading.linked import load_states_by_id
from node.app.reading.reader import ReadingNode
from node.app.tables.importing.record_facts import RecordFacts, RecordReader
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import describe_remaining_update
from protocol.codec import Value


def find_updates_in_force(session: Session, node: Node, records: Sequence[bytes]) -> dict[bytes, str]:
    """Return the id of the update in force, for each of these alerts that has one. Nothing marked is read."""
    reading = ReadingNode(session, node)
    alerts = load_states_by_id(reading, map(bytes.hex, records), {}, is_shown=False)
    successors = {id_: binding_successor(alert) for id_, alert in alerts.items() if alert["cause"] == "replaced"}
    update_ids = {id_: successor["id"] for id_, successor in successors.items() if successor is not None}
    updates = load_states_by_id(reading, update_ids.values(), {}, is_shown=False)
    in_force_ids = {id_ for id_, update in updates.items() if is_in_force(update)}
    return {bytes.fromhex(id_): update_id for id_, update_id in update_ids.items() if update_id in in_force_ids}


def has_added_target(facts: RecordFacts) -> bool:
    """Return whether a record is an alert in force with a target that its row lacks.

    Nothing tells a corrected slip from another car, so that counts too.
    """
    return _is_alert_in_force(facts) and not set(facts.target.all_targets) <= set(names(facts.imported.get("targets")))


def has_removed_target(row: Mapping[str, Value], facts: RecordFacts) -> bool:
    """Return whether a row names a target that an officer has taken off its alert in force."""
    kept_in_row = set(names(row.get("targets"))) & set(names(facts.imported.get("targets")))
    return _is_alert_in_force(facts) and not kept_in_row <= set(facts.target.all_targets)


def was_restored_by_officer(facts: RecordFacts) -> bool:
    """Return whether an officer has put a record back, although its row was gone. An import gives a reason for that."""
    retractions = [step for step in facts.history if step["step"] == "retract"]
    return bool(retractions) and not facts.target.retraction and not retractions[-1]["fields"].get("reason")


def describe_restored_records(records: Sequence[bytes]) -> list[Notice]:
    text = _("The row of record {id} is gone, but it stays, because an officer has restored it.")
    return [
        Notice(text.format(id=id_[:7]), command=f"hamkor retract {id_[:7]}", kind="gone", records=(id_,))
        for id_ in map(bytes.hex, records)
    ]


def _is_alert_in_force(facts: RecordFacts) -> bool:
    return facts.target.type == "alert" and not facts.target.cause


def describe_extended_alerts(records: Sequence[bytes]) -> list[Notice]:
    """Name each alert that stays in force without its row, for the sake of a target that an officer has added."""
    text = _("The row of alert {id} is gone, but it stays in force, because an officer has added a target.")
    return [
        Notice(
            text.format(id=id_[:7]),
            command=f"hamkor alert cancel {id_[:7]}",
            is_alarm=True,
            kind="updated_alert",
            records=(id_,),
        )
        for id_ in map(bytes.hex, records)
    ]


def describe_updated_alerts(gone: Mapping[bytes, str], changed: Mapping[bytes, str]) -> list[Notice]:
    """Name each update that the source no longer controls, although its row is `gone` or has `changed`."""
    gone_text = _("The row of alert {id} is gone, but an officer's update stays in force: {update_id}")
    changed_text = _("The row of alert {id} has changed, but an officer's update stays as it is: {update_id}")
    kinds = ((gone, gone_text, "hamkor alert cancel"), (changed, changed_text, "hamkor alert send --update"))
    return [
        Notice(
            text.format(id=record.hex()[:7], update_id=update_id[:7]),
            command=f"{command} {update_id[:7]}",
            is_alarm=True,
            kind="updated_alert",
            records=(update_id, record.hex()),
        )
        for updates, text, command in kinds
        for record, update_id in updates.items()
    ]


def name_remaining_updates(session: Session, reader: RecordReader, records: Sequence[bytes]) -> list[Notice]:
    """Name the officers' updates that stay in force although these imported records are retracted."""
    alerts = [facts.record for facts in reader.list_touched(records) if facts.target.type == "alert"]
    with session.node() as node:
        return [*map(describe_remaining_update, find_updates_in_force(session, node, alerts).values())]
