"""Keeps a seizure that every agency would read from giving away what only a sealed alert has named."""

from dataclasses import replace
from typing import TYPE_CHECKING

from keys.workplace import workplace_of
from ledger.records.handling import handling_level, is_weaker, strictest
from node.app.core.interaction import QuestionKind, YesOrNo, notify, protects
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.protection import Protector
from node.text.i18n import _
from node.text.notices import Notice
lazy from node.app.subjects.wanted import list_senders

if TYPE_CHECKING:
    from node.app.subjects.prior_records import SealedLeads


def warn_of_sealed_lead(target: str) -> RuleFinding:
    text = _("Only a sealed alert has named {target}, but every agency will read its seizure.").format(target=target)
    return RuleFinding(Notice(text, is_alarm=True, kind="sealed_lead"), QuestionKind.SEALED_LEAD, _("Sign this?"))


def seal_for_senders(
    session: Session, protector: Protector, seizure: RecordChange, leads: "SealedLeads"
) -> RecordChange:
    """Return a new seizure sealed for its writer's unit and the alerts' senders, unless somebody declines that."""
    alerts = [alert for rows in leads.values() for alert in rows]
    units = [*dict.fromkeys([workplace_of(session.officer), *list_senders("seizure", alerts)])]
    question = _("Only a sealed alert has named this. Seal the seizure for {units}?").format(units=", ".join(units))
    choices, key = session.memory.choices, (question, (*leads,))
    if key not in choices:  # a form checks its record several times
        mark = strictest(*(alert["marked"] for alert in alerts))
        if is_weaker(handling_level(seizure.fields.get("handling")), mark):
            notify(Notice(_("The alert is marked {mark}. The seizure does not get that mark.").format(mark=mark)))
        labelled = YesOrNo(question, _("Seal it for them"), _("Let every agency read it"))
        choices[key] = protects(session, QuestionKind.SEALED_LEAD, labelled)
        if choices[key]:
            text = _("Only a sealed alert has named {target}, so its seizure is sealed for {units}.")
            notify(Notice(text.format(target=", ".join(leads), units=", ".join(units)), kind="sealed_lead"))
    if not choices[key]:
        return seizure
    readers = protector.planner.resolve("seizure", seizure.fields, units)
    return protector.protect(replace(seizure, readers=readers))[0]
