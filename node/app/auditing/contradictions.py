"""Finds the laboratories' results that the proof of a seizure must mention, and may."""

from ledger.records.exhibit_accounts import RESULT
from ledger.records.handling import is_weaker
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.request import send
from node.app.case_contents.drug_difference import load_drug_differences, load_exhibits_of, warning_of_marked_exhibits
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.text.i18n import _
from node.text.notices import Notice
from protocol.entry import EntryId


def list_contradictions(session: Session, seizure_id: EntryId) -> list[str]:
    """Return a sentence for each result that contradicts a seizure. The officer is told of those left out too."""
    sentences = []
    with open_reading(session) as node, warning_of_marked_exhibits(node):
        seizure = send(node, ShowRequest(prefix=seizure_id.hex(), **session.purpose()))
        exhibits = load_exhibits_of(session, node, seizure) if seizure else ()
        # Each with the records that it quotes. A difference's seizure may be another agency's report.
        findings = [
            (difference.text, [difference.exhibit["id"], difference.seizure["id"]])
            for difference in load_drug_differences(session, node, exhibits)
        ]
        gap = _("A step of exhibit {exhibit} is missing. It may have been a laboratory's result.")
        findings += [(gap.format(exhibit=row["short"]), [row["id"]]) for row in exhibits if _may_lack_result(row)]
        for text, quoted_ids in findings:
            quoted = [send(node, ShowRequest(prefix=record, **session.purpose())) for record in quoted_ids]
            if seizure and all(record and not _is_more_protected(record, seizure) for record in quoted):
                sentences.append(text)
                advice = _("The proof says so on its first page.")
            else:
                advice = _("The proof does not say so, because its source is more protected than the seizure.")
            notify(Notice(text, advice, is_alarm=True, kind="differs"))
    return sentences


def _may_lack_result(exhibit: ExhibitRow) -> bool:
    """A void step can still be read, and so may be known to be something else."""
    return any(step.get("step", "") in ("", RESULT) for step in exhibit.get("missing_steps", ()))


def _is_more_protected(quoted: ShowAnswer, seizure: ShowAnswer) -> bool:
    if is_weaker(seizure.get("marked", ""), quoted.get("marked", "")):
        return True
    quoted_readers, seizure_readers = _list_readers(quoted), _list_readers(seizure)
    return quoted_readers is not None and (seizure_readers is None or not seizure_readers <= quoted_readers)


def _list_readers(record: ShowAnswer) -> set[str] | None:
    """Return the people who can read a sealed record, or None for a plain one."""
    access = record.get("sealed")
    return {name for reader in access["readers"] for name in reader["people"]} if isinstance(access, dict) else None
