"""Finds the alerts in force under a person's other names, on their vehicles and phones, and on the people of those."""

from collections.abc import Iterable
from dataclasses import replace

from node.api.calls.search import SearchMatch
from node.app.analysis.dossier import Dossier
from node.app.core.session import Session
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.subjects.identity import Likeness, Subject, mentions_in
from node.app.subjects.linked_records import LinkedRecord, SubjectLead, find_linked_records, keep_best
from node.app.subjects.person_groups import load_groups
from node.client import Node


def find_linked_alerts(session: Session, node: Node, dossier: Dossier) -> list[LinkedRecord[SearchMatch]]:
    """Return the alerts that the dossier's own lack, each once, the certain ones first and the disputed ones last."""
    with open_discreet_search(session, node) as search:
        leads = _list_associates(search, dossier)
        alerts = find_linked_records(search, [*leads, *_list_their_names(search, leads)], only_alerts=True)
    own_ids = {alert.row["id"] for alert in dossier.alerts}
    return [alert for alert in keep_best([*dossier.followed.alerts, *alerts]) if alert.row["id"] not in own_ids]


def _list_associates(search: DiscreetSearch, dossier: Dossier) -> list[SubjectLead]:
    """Return a person's vehicles and phones, or the people of a vehicle or a phone."""
    is_person = dossier.subject.kind == "Person"
    targets = [other.subject for other in dossier.associates if (other.subject.kind == "Person") != is_person]
    if not targets:
        return []
    secret_ids = {event.row["id"] for event in dossier.events if event.lead and event.lead.is_secret}
    known_rows = [row for row in dossier.named_in if row["id"] not in secret_ids and not search.is_secret(row)]
    known_to_node = {*targets} if len(known_rows) == len(dossier.named_in) else _list_subjects(known_rows)
    certain = _list_subjects(dossier.certain)
    return [
        SubjectLead(
            target,
            Likeness.SAME if target in certain else Likeness.NAME_ONLY,
            is_secret=target not in known_to_node,
            associate=target,
        )
        for target in targets
    ]


def _list_their_names(search: DiscreetSearch, leads: list[SubjectLead]) -> list[SubjectLead]:
    """Return the other names of the people among the associates."""
    groups = load_groups(search, (lead.target for lead in leads), {lead.target for lead in leads if lead.is_secret})
    return [
        replace(SubjectLead.to_name(name), likeness=min(lead.likeness, name.member.likeness), associate=lead.target)
        for lead in leads
        if lead.target in groups
        for name in groups[lead.target].names
    ]


def _list_subjects(rows: Iterable[SearchMatch]) -> set[Subject]:
    return {mention.subject for row in rows for mention in mentions_in(row["fields"])}
