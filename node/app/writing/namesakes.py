"""Settles which of several wanted people of one name was stopped. Only somebody who has seen him can tell."""

from collections.abc import Mapping, Sequence

from ledger.search.wanted_list import is_meant_target
from node.app.core.interaction import Unranked, ask_text, choose, notify
from node.app.core.session import Session
from node.app.subjects.wanted import WantedPerson
from node.app.writing.shown import notify_once
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def identify_person(session: Session, name: str, people: Sequence[WantedPerson]) -> str | None:
    """Return the name with what tells its bearer from the other wanted people, or None if nobody can say that."""
    has_asked_year = False
    while namesakes := _list_namesakes(name, people):
        is_hidden = any(person.is_hidden for person in namesakes)
        if not session.is_answering or (is_hidden and has_asked_year):
            return None
        if is_hidden:
            text = _("Several different people of that name are wanted, and a marked alert is among their alerts.")
            notify(Notice(text, _("To choose among them, give a purpose with --why"), is_alarm=True))
            has_asked_year = True
            name = f"{name} {ask_text(_('Year of birth? If you do not know it, leave this empty'))}".strip()
            continue
        names = [*dict.fromkeys(person.text for person in namesakes)]
        question = _("Several different people of that name are wanted. Which one is it?")
        answer = choose(question, Unranked([*names, _("I cannot tell")]))
        if answer == len(names):
            return None
        name = names[answer]
    return name


def _list_namesakes(name: str, people: Sequence[WantedPerson]) -> list[WantedPerson]:
    """Return those whom the name fits, and who are certainly not all the same person."""
    fitting = [person for person in people if is_meant_target(name, [person.text])]
    texts = {person.text for person in fitting}
    return [person for person in fitting if not all(is_meant_target(person.text, [text]) for text in texts)]


def as_doubtful(session: Session, name: str, fields: Mapping[str, Value]) -> dict[str, Value]:
    """Return the fields of a report that may be about a namesake. No release shows a mere sighting as a stop."""
    if fields.get("outcome") != "stopped":
        return {**fields}
    text = _("«{name}» fits several wanted people, so this is reported as seen, and not as a stop.").format(name=name)
    advice = _("Add the patronymic or the year of birth to report the stop.")
    notify_once(session, [Notice(text, advice, is_alarm=True, kind="possibly_wanted")])
    # This goes to every reader, so it does not say that another alert wants a namesake.
    doubt = _("A person of this name was stopped, but his identity is not established.")
    return {**fields, "outcome": "seen", "text": " ".join(map(str, filter(None, (doubt, fields.get("text")))))}
