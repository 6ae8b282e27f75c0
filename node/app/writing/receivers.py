"""Checks the receiver of an exhibit before a handover is signed: whom the name calls, and whether they can read it."""

from collections.abc import Sequence
from functools import cached_property

from ledger.authority.careers import Careers
from ledger.authority.evaluate import Authority, Standing
from ledger.records.called import is_called_by_place, list_called, list_called_officers
from ledger.search.language.folding import fold
from node.app.core.interaction import QuestionKind, insist
from node.app.core.session import Session
from node.app.forms.defaults import other_units
from node.app.writing.change import RecordChange
from node.client.sealed_access import fetch, fetch_people
from node.text.i18n import _
from node.text.notices import Notice
lazy from node.app.sealing.addressee_access import can_any_read


class ReceiverCheck:
    """Checks the handovers of one command."""

    def __init__(self, session: Session) -> None:
        self._session = session

    def confirm_outsider(self, give: RecordChange) -> None:
        """Warn of a name that calls nobody who could take the exhibit. Raises UsageError unless that is meant."""
        to = str(give.fields["to"])
        if self._list_takers(to):
            return
        if list_called(self._authority, to, fold):
            text = _("No other officer answers to {name} now, so the exhibit will wait for nobody.")
            question = _("Hand it over?")
        else:
            text = _("{name} is no unit or officer of this network, so the exhibit will wait for nobody.")
            question = _("Is the receiver outside the network?")
        sentences = [text.format(name=f"«{to}»")]
        if give.is_sealed:
            sentences.append(_("The exhibit is sealed, so only one of its readers can sign for them."))
        warning = Notice(" ".join(sentences), is_alarm=True, kind="custody")
        insist(self._session, QuestionKind.ADDRESSEE, warning, question)

    def is_outside(self, to: str) -> bool:
        """Return whether a name calls no officer of the network who could sign for an exhibit."""
        return not list_called_officers(self._authority, to, fold)

    def list_shut_out(self, give: RecordChange) -> list[str]:
        """Return the names under which to share a sealed exhibit, if none of those whom it is given to can read it."""
        to, exhibit = str(give.fields["to"]), give.target
        takers = self._list_takers(to)
        if exhibit is None or exhibit.mine is None or can_any_read(exhibit.mine, exhibit.record, takers):
            return []
        if is_called_by_place(self._authority, takers[0], place := fold(to).strip()):
            return [place]
        return sorted({f"{taker.agency} {taker.name}" for taker in takers})

    def _list_takers(self, to: str) -> Sequence[Standing]:
        """Return the officers for whom an exhibit that is given to this name will wait."""
        giver = self._session.key[1].public
        return [officer for officer in list_called_officers(self._authority, to, fold) if officer.key != giver]

    @cached_property
    def _authority(self) -> Authority:
        with self._session.node() as node:
            return fetch_people(self._session.home.charter(), node).authority


def load_careers(session: Session) -> Careers:
    """Return who serves in which unit."""
    with session.node() as node:
        return fetch(session.home, node, ()).postings.careers


def list_receivers(session: Session) -> list[tuple[str, str]]:
    """Return (name, label) for each other unit, and then for each other officer, to whom an exhibit can be given."""
    with session.node() as node:
        authority = fetch_people(session.home.charter(), node).authority
    giver = session.key[1].public
    officers = (key for key in authority.standings.values() if key.rank == "officer" and key.ended is None)
    labels = {
        (key.name, f"{key.name}, {authority.unit_under(key) or key.agency}") for key in officers if key.key != giver
    }
    return [*other_units(session), *sorted(labels)]
