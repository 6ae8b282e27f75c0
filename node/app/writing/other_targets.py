"""Finds a wanted person's other names, which a new alert may want too. Only what somebody names is wanted."""

from collections.abc import Iterator, Sequence
from shlex import quote

from keys.errors import HamkorError
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing
from node.app.subjects.identity import Likeness, Subject, is_same_name, mentions_in
from node.app.subjects.person_groups import OtherName, load_groups
from node.app.writing.change import RecordChange
from node.app.writing.protection import Protector
from node.text.checklist import ChecklistRow
from node.text.i18n import _
from node.text.notices import Notice, notice_of


def list_other_names(session: Session, alert: RecordChange, targets: Sequence[str]) -> list[ChecklistRow]:
    """Return an unticked row for each other name of the people among these targets. A script is only told of them."""
    wanted = [mention.subject for mention in mentions_in({"targets": [*targets]}, ("Person",))]
    rows = []
    for subject, name in _list_offers(session, alert, wanted) if wanted else ():
        text = _("{name} is also known as {other}").format(name=subject.text, other=name.label)
        if name.member.likeness < Likeness.SAME:
            text += f" ({_('they may be namesakes: a year of birth is missing')})"
        rows.append(ChecklistRow(name.subject.text, is_ticked=False, note=text))
        if not session.is_answering:
            advice = _("That name is not a target. To make it one: {option}")
            notify(Notice(text, kind="other_name", records=(name.member.record["id"],)))
            notify(Notice("", advice.format(option=f"--target {quote(name.subject.text)}")))
    return rows


def _list_offers(session: Session, alert: RecordChange, wanted: list[Subject]) -> Iterator[tuple[Subject, OtherName]]:
    """Yield each other name that the alert lacks, unless its readers would learn more than they may."""
    protector = Protector(session)
    try:
        with open_search_for_writing(session, is_secret=protector.is_change_secret(alert)) as search:
            groups = load_groups(search, wanted, with_similar=False)
    except HamkorError as error:  # nothing must keep an alert from being sent
        notify(Notice(_("not checked for other names: {why}").format(why=notice_of(error).text)))
        return
    offered, withheld = {*wanted}, set[Subject]()
    for subject, group in groups.items():
        for notice in group.list_notices():
            notify(notice)
        for name in group.undisputed_names:
            is_named = any(is_same_name(name.subject, other) and not other.year for other in wanted)
            if is_named or name.subject in offered:
                continue
            if all(protector.covers(alert, record["id"]) for record in name.member.way):
                offered.add(name.subject)
                yield subject, name
            else:
                withheld.add(name.subject)
    if count := len(withheld - offered):
        text = _("Other names that are not offered, since they are better protected than this alert: {count}")
        notify(Notice(text.format(count=count)))
