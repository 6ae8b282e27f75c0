"""The rules for writing persons: a new one is compared with those on record."""

from collections.abc import Iterator, Sequence

from keys.errors import HamkorError
from node.app.reading.discreet_search import open_search_for_writing
from node.app.reading.linked import load_linked
from node.app.subjects.likely_pairs import LikelyPair, describe_person_record, find_likely_twins
from node.app.writing.change import RecordChange
from node.app.writing.rules.common import Rules
from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol import list_limits
from protocol.entry import EntryId


class PersonRules(Rules):
    def follow_up(self, signed: Sequence[tuple[RecordChange, EntryId]]) -> Iterator[Notice]:
        yield from super().follow_up(signed)
        added = [(change, id_) for change, id_ in signed if not change.step and not change.is_imported]
        if len(added) > list_limits.DETAIL_ROWS:
            yield Notice(_("The new persons were not compared with those on record."), command="hamkor same")
            return
        try:
            pairs = [pair for change, id_ in added for pair in self._find_twins(change, id_)]
        except HamkorError as error:  # they are signed, so nobody must take this for a reason to try again
            text = _("not compared with the persons on record: {why}").format(why=notice_of(error).text)
            yield Notice(text, command="hamkor same")
            return
        listed = cut_list(pairs, list_limits.TWINS, "hamkor same")
        yield from map(_offer, listed.rows)
        yield from listed.notices()

    def _find_twins(self, change: RecordChange, id_: EntryId) -> list[LikelyPair]:
        if not (change.fields.get("date_of_birth") or change.fields.get("phones")):
            return []
        with open_search_for_writing(self.session, is_secret=False) as search:
            stored = load_linked(self.session, search.node, [id_.hex()])
            return [
                pair
                for record in stored
                for pair in find_likely_twins(
                    search, {**record, "fields": dict(change.fields)}, self.agency, is_secret=search.is_secret(record)
                )
            ]


def _offer(pair: LikelyPair) -> Notice:
    text = _("Possibly the same person ({reason}): {record}")
    command = f"hamkor same {pair.own['short']} {pair.other['short']}"
    return Notice(
        text.format(reason=pair.reason, record=describe_person_record(pair.other)),
        "\n  " + _("To join them: {command}").format(command=command),
        kind="same_person",
        records=(pair.other["id"],),
    )
