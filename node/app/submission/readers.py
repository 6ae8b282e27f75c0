"""Asks a form's writer who may read the record. The write path adds what follows from its sources and addressees."""

from collections.abc import Mapping
from typing import Final

from keys.errors import UsageError
from node.app.core.interaction import Unranked, ask_text, choose, notify
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.forms.questions import Answers
from node.app.reading.reader import agency_titles
from node.app.writing.protection import Protector
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.codec import Value

EVERY_AGENCY: Final = "*"  # stands among the agencies' codes in `reader_choices`


def must_choose_readers(answers: Answers, readers: Readers) -> bool:
    """Return whether the officer has yet to say who reads it. Intelligence never goes to every agency by default.

    Until they have chosen, the record may turn out to be sealed, so no draft of it may be saved.
    """
    return answers.type == "intel" and not answers.is_for_everybody and not is_sealed(answers.given, readers=readers)


def reader_choices(session: Session) -> dict[str, str]:
    """Return the labels of the usual choices of readers: `EVERY_AGENCY` first, then each agency by its code."""
    with session.node() as node:
        titles = agency_titles(node)
    choices = {EVERY_AGENCY: _("every agency")}
    for code, title in titles.items():
        choices[code] = _("only {who}").format(who=code if title == code else f"{code} ({title})")
    return choices


def choose_readers(session: Session, answers: Answers, readers: Readers) -> Readers:
    """Return `readers`, or ask for them if the officer must choose. "Every agency" is recorded in `answers`."""
    if not must_choose_readers(answers, readers):
        return readers
    choices = reader_choices(session)
    options = Unranked([*choices.values(), _("only the units or people I choose")])
    while (index := choose(_("Who may read it, besides your unit?"), options)) == len(choices):
        typed_names = ""
        while not typed_names:
            typed_names = ask_text("  " + _("Their names, separated by commas?"))
        try:
            describe_readers(session, answers.type, answers.given, [typed_names])
        except UsageError as error:
            notice = notice_of(error)
            notify(Notice("  " + notice.text, notice.advice, is_alarm=True))
        else:
            return [typed_names]
    code = [*choices][index]
    answers.is_for_everybody = code == EVERY_AGENCY
    return None if answers.is_for_everybody else [code]


def describe_readers(session: Session, type_name: str, fields: Mapping[str, Value], readers: Readers) -> str:
    """Return a sentence on who will read a record. Raises HamkorError if a name matches nobody, or may not read it."""
    protector = Protector(session)
    return protector.describe_readers(type_name, protector.plan(type_name, fields, readers))
