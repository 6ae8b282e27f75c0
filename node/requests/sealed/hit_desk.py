"""Decrypts a node's entries about hits, and does the work of its agency's desk if it serves there (SPEC.md 20).

    desk = HitDesk(reader)                # a `SealedReader` that has followed the ledger
    desk.work(wall_ms, mono_ms, entropy)  # the sealed entries that this node is to sign
    desk.answer(request, now_ms)          # for `hamkor hit`, `hits` and `news`

All state is in memory. It is rebuilt from the entries after a start, an erasure or a change of people.
"""

from collections.abc import Mapping
from itertools import groupby, islice
from typing import Final, NamedTuple

from keys.entropy import Entropy
from keys.signing import PublicKey
from ledger.compartments.encryption import prepare
from ledger.compartments.key_repair import Draft
from ledger.compartments.teams import entries
from ledger.entries.ledger import Arrived, Ledger
from ledger.hits.clerk import DeskWorker
from ledger.hits.desks import DESK, AgencyDesk, find_desks
from ledger.hits.letters import OutgoingHitMessage
from ledger.hits.papers import HitMessages, select_hit_messages
from ledger.hits.reports import GATHER_MS
from ledger.hits.turns import DeskTurn
from node.api.arguments import Request
from node.api.calls.status import UnopenedAtDesk
from node.requests.sealed.hit_records import SourceRecords
from node.requests.sealed.hit_rows import hits_view
from node.requests.sealed.reader import ReaderSnapshot, SealedReader
from node.requests.sealed.reader_names import spaces_for
from protocol.compartment import Definition, hit_definition, is_for_hits
from protocol.entry import EntryId
from protocol.hit import HIT_KINDS, encode_hit, hit_kind_of
from protocol.limits import KEPT_MS
from protocol.sealed_body import contents

_TARGET_KINDS: Final = ("target", "order", "heard")  # enough to know what is kept


class DeskWork(NamedTuple):
    """What to sign now, and in how many ms to ask again even if nothing arrives (None if the node is at no desk)."""

    drafts: list[Draft]
    again_ms: int | None


class HitDesk:
    """Keeps the state of hit/no-hit up to date with the entries that one `SealedReader` decrypts."""

    def __init__(self, reader: SealedReader) -> None:
        self._reader = reader
        self._turn: DeskTurn | None = None
        self._desks: tuple[object, dict[str, AgencyDesk]] = (None, {})  # (what they were derived from, the desks)
        self._clerk: tuple[object, DeskWorker] | None = None
        self._records = SourceRecords(lambda: reader.reach().decrypted)
        self._unopened_by: dict[
            EntryId, tuple[PublicKey, int] | None
        ] = {}  # author and time; None if it does not count
        self._entries_seen = 0  # how many of the decrypted entries the clerk has got
        self._undefined: list[Arrived] = []  # decrypted, but their compartment's definition has not arrived

    def work(self, wall_ms: int, mono_ms: int, entropy: Entropy, *, is_behind: bool = False) -> DeskWork:
        """Return the desk's next entries, if it is this node's turn to write them. Cost: at most about a second.

        `is_behind` means that the node knows of entries that it has yet to receive.
        """
        reach = self._reader.reach()
        me, clerk = reach.ring.public, self._update_clerk(reach)  # even off the desk, to drop erased texts
        if clerk is None or me not in clerk.papers.desk.members:
            return DeskWork([], None)
        log = _ledger_of(reach).log(me)
        now_ms = max(wall_ms, log.time_ms if log is not None else 0)  # as its entries will be dated
        clerk.reporter.gather_ms = GATHER_MS if now_ms == wall_ms else 0  # time stands still while the log is ahead
        if not reach.is_whole or clerk.compare(now_ms):
            return DeskWork([], 0)
        lacks_entries = is_behind or bool(self._list_unopened(reach, clerk.papers, now_ms))
        letters = clerk.due(now_ms, entropy, lacks_entries=lacks_entries)
        self._turn = self._turn or DeskTurn(me)
        wait_ms = self._turn.wait_ms(clerk.papers, mono_ms, is_due=bool(letters))
        if wait_ms or not letters:
            return DeskWork([], wait_ms or clerk.next_ms(now_ms) - now_ms)
        return DeskWork(_seal_letters(reach, letters, entropy), 0)

    def answer(self, request: Request, now_ms: int) -> Mapping[str, object]:
        """Return the answer to "hits" (see `hits_view`), or {} if the agency has no desk.

        If the officer's "key" decrypts more than this node does, the answer has only the "arrivals" that this key must
        decrypt. It has only "busy" if the node has not compared everything yet. The node never reveals the words of a
        marked record: the officer's program asks for the "entries", decrypts them itself, and logs the reading.
        """
        reach, key = self._reader.reach(), request.get("key")
        officer = PublicKey(key) if isinstance(key, bytes) else None
        standing = reach.catalogue.people.authority.of(officer or reach.ring.public)
        desk = self._current_desks(reach).get(standing.agency) if standing is not None else None
        if desk is None:
            return {}
        if officer is not None and (
            arrivals := self._arrivals_for_officer(reach, desk, officer, request.get("entries"))
        ):
            return {"arrivals": arrivals}
        clerk = self._update_clerk(reach)
        if clerk is None or clerk.papers.desk != desk:
            return {"arrivals": []}
        if not reach.is_whole or clerk.compare(now_ms):
            return {"busy": True}
        return hits_view(
            clerk, officer or reach.ring.public, request, now_ms, self._records, _ledger_of(reach).author_of
        )

    def unopened(self, now_ms: int) -> UnopenedAtDesk | None:
        """Return what keeps this node from giving final answers, for its status; None if nothing does."""
        reach = self._reader.reach()
        clerk = self._update_clerk(reach)
        if clerk is None or reach.ring.public not in clerk.papers.desk.members or not reach.is_whole:
            return None
        definitions, papers = self._list_unopened(reach, clerk.papers, now_ms), clerk.papers
        readers = {reader for definition in definitions for reader in definition.readers}
        names = {papers.name_of(key) for reader in readers for key in papers.who.of(reader)} - {""}
        return {"count": len(definitions), "people": sorted(names)} if definitions else None

    def _list_unopened(self, reach: ReaderSnapshot, papers: HitMessages, now_ms: int) -> list[Definition]:
        """Return the compartment of each entry that this node cannot open, and that may be a target or its question.

        Only the own agency's entries count, so that no other desk can hold up the answers. What the desk's nodes wrote
        for their own agency alone is not needed: without it the targets are asked about again.
        """
        definitions = []
        for (space, _), arrivals in reach.closed.items():
            definition = reach.catalogue.definitions.get(space)
            if definition is None or not is_for_hits(definition) or papers.desk.circle not in definition.readers:
                continue
            is_shared = any(reader.agency != papers.desk.circle.agency for reader in definition.readers)
            for entry_id, arrival in arrivals.items():
                if entry_id not in self._unopened_by:
                    rows = [row for row in _ledger_of(reach).kept(arrival, 1)[0] if row.id == entry_id]
                    self._unopened_by[entry_id] = next(
                        ((row.key, row.time_ms) for row in rows if not row.disputed), None
                    )
                if (written := self._unopened_by[entry_id]) is not None and now_ms < written[1] + KEPT_MS:
                    is_needed = is_shared if written[0] in papers.desk.nodes else bool(papers.name_of(written[0]))
                    definitions += [definition] if is_needed else []
        return definitions

    def _arrivals_for_officer(
        self, reach: ReaderSnapshot, desk: AgencyDesk, officer: PublicKey, wanted: object
    ) -> list[int]:
        """Return the arrivals of the entries between an officer and the desk.

        Unless they are `wanted` (see `HitsRequest.entries`), return [] if the node decrypts them all.
        """
        catalogue = reach.catalogue
        desk_spaces = (
            space
            for space, definition in catalogue.definitions.items()
            if is_for_hits(definition) and desk.circle in definition.readers
        )
        spaces = spaces_for(catalogue, officer, desk_spaces)
        undecrypted = [
            arrival for (space, _), arrivals in reach.closed.items() if space in spaces for arrival in arrivals.values()
        ]
        kinds = _TARGET_KINDS if wanted == "targets" else HIT_KINDS
        decrypted = reach.decrypted.records.items.values() if undecrypted or wanted else ()
        return sorted(
            undecrypted
            + [arrived.arrival for arrived in decrypted if arrived.space in spaces and arrived.entry.kind in kinds]
        )

    def _current_desks(self, reach: ReaderSnapshot) -> dict[str, AgencyDesk]:
        """Return each agency's desk. The result is cached until the people or a certifier's log change."""
        ledger, members = _ledger_of(reach), reach.catalogue.people
        certifiers = (
            key for key, standing in members.authority.standings.items() if standing.rank in ("agency", "admin")
        )
        basis = members, [ledger.heads.get(key).size for key in certifiers]
        if basis != self._desks[0]:
            desk_entries = entries(ledger, DESK)
            is_complete = all(entry.body is not None for entry in desk_entries)  # otherwise look again next time
            self._desks = (basis if is_complete else None), find_desks(members, desk_entries)
        return self._desks[1]

    def _update_clerk(self, reach: ReaderSnapshot) -> DeskWorker | None:
        """Give the newly decrypted entries to the clerk of this node's agency and return it; None if it has no desk."""
        members, desks = reach.catalogue.people, self._current_desks(reach)
        standing = members.authority.of(reach.ring.public)
        basis = reach.decrypted.records, members, desks  # the first is replaced when a text is erased
        if self._clerk is None or self._clerk[0] != basis:  # nothing of an erased text may stay in the caches
            self._records, self._unopened_by = SourceRecords(lambda: reach.decrypted), {}
        if standing is None or standing.agency not in desks:
            self._clerk = None
            return None
        if self._clerk is None or self._clerk[0] != basis:
            self._clerk = basis, DeskWorker(HitMessages(standing.agency, desks, members))
            self._entries_seen = 0
            self._undefined = []
        decrypted = reach.decrypted.records.items
        unseen = islice(decrypted.values(), self._entries_seen, None)
        new_entries = [*self._undefined, *(arrived for arrived in unseen if arrived.entry.kind in HIT_KINDS)]
        self._entries_seen = len(decrypted)
        self._undefined = [arrived for arrived in new_entries if arrived.space not in reach.catalogue.definitions]
        self._clerk[1].papers.take(select_hit_messages(reach.catalogue, new_entries))
        return self._clerk[1]


def _ledger_of(reach: ReaderSnapshot) -> Ledger:
    ledger = reach.decrypted.ledger.beside
    assert ledger is not None, "a node opens what stands in its ledger"
    return ledger


def _seal_letters(reach: ReaderSnapshot, letters: list[OutgoingHitMessage], entropy: Entropy) -> list[Draft]:
    """Return the drafts for these letters, up to and including the first compartment that needs a new key.

    The others wait for the next round, because the catalogue must have that key first.
    """
    drafts: list[Draft] = []
    for readers, group in groupby(letters, lambda letter: letter.readers):
        pen = prepare(reach.catalogue, reach.ring, hit_definition(readers), entropy)
        drafts += [
            *pen.drafts,
            *(pen.seal(contents(hit_kind_of(letter.body), (), encode_hit(letter.body))) for letter in group),
        ]
        if pen.drafts:
            break
    return drafts
