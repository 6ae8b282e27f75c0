"""Names the alerts that still want a plate, phone or person that a correction takes out of a record."""

from collections.abc import Iterator, Sequence

from ledger.search.wanted_list import Sought, find_target_of, list_all_sought
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing
from node.app.subjects.wanted import WantingAlert, load_readable_wanted
from node.app.writing.change import RecordChange
from node.app.writing.protection import Protector
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import sender_name


def warn_of_outdated_alerts(
    session: Session, corrections: Sequence[RecordChange], protector: Protector
) -> Iterator[Notice]:
    """An alert that was sent from the record at a terminal has no link to it, so each that wants the value is named."""
    changed: list[tuple[set[Sought], list[Sought]]] = []  # what a correction takes out, and what stays
    is_secret = False
    for correction in corrections:
        if correction.target is None or (correction.target.marked and not session.purpose()):
            continue  # the earlier value must not be shown
        earlier, staying = (
            list_all_sought({name: fields[name] for name in correction.assigned if name in fields})
            for fields in (correction.before, correction.after)
        )
        if removed := {*earlier} - {*staying}:
            changed.append((removed, staying))
            is_secret = is_secret or (correction.is_sealed and protector.is_change_secret(correction))
    if not changed:
        return
    with open_search_for_writing(session, is_secret=is_secret) as search:
        sought = {value for removed, _staying in changed for value in removed}
        alerts = load_readable_wanted(search, sought, is_secret=is_secret)
    for removed, staying in changed:
        yield from _describe_outdated(alerts.compare(removed), staying)


def _describe_outdated(alerts: Sequence[WantingAlert], staying: Sequence[Sought]) -> Iterator[Notice]:
    text = _("Alert {id} from {unit} still wants {target}. This correction does not change the alert.")
    for row, match in alerts:
        new_match = find_target_of(staying, [match.target])
        if match.target and not match.doubt and (new_match is None or new_match.doubt):
            sentences = [text.format(id=row["short"], unit=sender_name(row), target=match.target)]
            if not row.get("links"):
                sentences.append(_("This record's case will no longer list it, unless you add it there."))
            yield Notice(
                " ".join(sentences),
                command=f"hamkor fix {row['short']}",
                is_alarm=True,
                kind="outdated_alert",
                records=(row["id"],),
            )
