"""Finds the work that hangs on imported records, so that an edition or an undo can leave those and take the rest."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from node.app.core.session import Session
from node.app.tables.importing.read_rows import BATCH_ROWS
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.importing.row_changes import load_row_targets
from node.app.tables.limits import batches
from node.app.writing.gate.dependents import Dependent, list_dependents
from node.text.cut_list import cut_list
from node.text.notices import Notice
from protocol import list_limits


def find_work_on_rows(session: Session, reader: RecordReader, records: Sequence[bytes]) -> list[Dependent]:
    """Return what the gate would find if all these loaded records were retracted."""
    hanging: list[Dependent] = []
    for batch in batches(records, BATCH_ROWS):
        targets = load_row_targets(session, reader, [(record, "retract", {}) for record in batch])
        hanging += list_dependents(session, [*targets.values()])
    ending = {*records} - {work.record for work in hanging if not work.own_record}
    return [work for work in hanging if work.own_record not in ending]


def describe_kept_records(reasons: Mapping[bytes, str], sentence: str) -> list[Notice]:
    """Name each record that stays, in a `sentence` that has its {id}, with the reason."""
    notices = [
        Notice(
            f"{sentence.format(id=id_[:7])} {text}",
            command=f"hamkor show {id_[:7]}",
            is_alarm=True,
            kind="gone",
            records=(id_,),
        )
        for id_, text in ((record.hex(), text) for record, text in reasons.items())
    ]
    listed = cut_list(notices, list_limits.DETAIL_ROWS)
    return [
        *listed.rows,
        *(replace(notice, is_cut_off=True) for notice in notices[len(listed.rows) :]),
        *listed.notices(),
    ]
