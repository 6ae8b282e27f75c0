"""What the screen of a person's record says about other records of that person, and the action of its buttons."""

from collections.abc import Callable
from dataclasses import dataclass

from ledger.records.same_person import PERSON_RELATIONS
from node.api.calls.records import ShowAnswer
from node.api.calls.rows import Fields
from node.app.cases.choice import choose_other_person
from node.app.core.results import WriteResult
from node.app.reading.discreet_search import open_discreet_search
from node.app.records.same import declare_same
from node.app.subjects.likely_pairs import LikelyPair, describe_person, find_likely_twins
from node.app.subjects.person_ties import PersonTie, TieLoader, is_standing_person
from node.text.cut_list import CutList, cut_list
from node.text.i18n import _
from node.web.core.request import PageCall
from protocol import list_limits


@dataclass(frozen=True, slots=True)
class SamePersonPanel:
    agency: str  # the officer's
    ties: CutList[PersonTie]
    pairs: CutList[LikelyPair]
    describe: Callable[[Fields], str] = describe_person

    def shows(self, relation: str, other_id: str) -> bool:
        """Return whether a link is among the ties, so that the screen need not list it again."""
        return relation in PERSON_RELATIONS and any(tie.far["id"] == other_id for tie in self.ties.rows)


def load_same_person(call: PageCall, view: ShowAnswer) -> SamePersonPanel | None:
    """Return the ties and the likely twins of a record, or None if it is no standing person."""
    if not is_standing_person(view):
        return None
    agency, rows_max = call.shift.owner.agency, None if call.part("all") else list_limits.PAGE_SAME_PERSONS
    with call.reading() as node, open_discreet_search(call.session, node) as search:
        is_secret = search.is_secret_record(view)
        ties = TieLoader(search).list_ties(view, is_secret=is_secret)
        pairs = find_likely_twins(search, view, agency, is_secret=is_secret)
    tied_ids = {tie.far["id"] for tie in ties}
    untied = [pair for pair in pairs if pair.other["id"] not in tied_ids]
    return SamePersonPanel(agency, cut_list(ties, rows_max), cut_list(untied, rows_max))


def answer_same(call: PageCall, id_: str) -> WriteResult:
    """Say whether a record is of the same seizure or person as the one that a button or the typed words name."""
    other = call.field("other")
    if not other:
        other = choose_other_person(call.session, call.required("words", _("The other name, or the record's id")), id_)
    is_removal = call.field("remove") == "1"
    is_denial = bool(call.field("other")) and not is_removal and call.is_chosen("no")
    return declare_same(call.session, id_=id_, other=other, remove=is_removal, no=is_denial)
