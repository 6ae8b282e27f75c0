"""Decrypts a node's entries about hits, and does the work of its agency's desk if it serves there (SPEC.md 20).

    desk = HitDesk(reader)                # a `SealedReader` that has followed the ledger
    desk.work(wall_ms, mono_ms, entropy)  # the sealed entries that this node is to sign
    desk.answer(request, now_ms)          # for `hamkor hit`, `hits` and `news`

All state is in memory. It is rebuilt from the entries after a start, an erasure or a change of people.
"""

from collections.abc import Mapping
from itertools import groupby, islice
from typing import NamedTuple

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
from node.requests.sealed.hit_rows import hits_view
from node.requests.sealed.reader import ReaderSnapshot, SealedReader
from node.requests.views.reader_names import spaces_for
from protocol.compartment import hit_definition, is_for_hits
from protocol.hit import HIT_KINDS, encode_hit, hit_kind_of
from protocol.sealed_body import contents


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
        self._entries_seen = 0  # how many of the decrypted entries the clerk has got
        self._undefined: list[Arrived] = []  # decrypted, but their compartment's definition has not arrived

    def work(self, wall_ms: int, mono_ms: int, entropy: Entropy) -> DeskWork:
        """Return the desk's next entries, if it is this node's turn to write them. Cost: at most about a second."""
        reach = self._reader.reach()
        me, clerk = reach.ring.public, self._update_clerk(reach)  # even off the desk, to drop erased texts
        if clerk is None or me not in clerk.papers.desk.members:
            return DeskWork([], None)
        log = _ledger_of(reach).log(me)
        now_ms = max(wall_ms, log.time_ms if log is not None else 0)  # as its entries will be dated
        clerk.reporter.gather_ms = GATHER_MS if now_ms == wall_ms else 0  # time stands still while the log is ahead
        if not reach.is_whole or clerk.matcher.step(now_ms):
            return DeskWork([], 0)
        letters = clerk.due(now_ms, entropy)
        self._turn = self._turn or DeskTurn(me)
        wait_ms = self._turn.wait_ms(clerk.papers, mono_ms, is_due=bool(letters))
        if wait_ms or not letters:
            return DeskWork([], wait_ms or clerk.next_ms(now_ms) - now_ms)
        return DeskWork(_seal_letters(reach, letters, entropy), 0)

    def answer(self, request: Request, now_ms: int) -> Mapping[str, object]:
        """Return the answer to "hits" (see `hits_view`), or {} if the agency has no desk.

        If the officer's "key" decrypts more than this node does, the answer has only the "arrivals" that this key must
        decrypt. It has only "busy" if the node has not compared everything yet.
        """
        reach, key = self._reader.reach(), request.get("key")
        officer = PublicKey(key) if isinstance(key, bytes) else None
        standing = reach.catalogue.people.authority.of(officer or reach.ring.public)
        desk = self._current_desks(reach).get(standing.agency) if standing is not None else None
        if desk is None:
            return {}
        if officer is not None and (arrivals := self._arrivals_for_officer(reach, desk, officer)):
            return {"arrivals": arrivals}
        clerk = self._update_clerk(reach)
        if clerk is None or clerk.papers.desk != desk:
            return {"arrivals": []}
        if not reach.is_whole or clerk.matcher.step(now_ms):
            return {"busy": True}
        return hits_view(clerk, officer or reach.ring.public, request, now_ms)

    def _arrivals_for_officer(self, reach: ReaderSnapshot, desk: AgencyDesk, officer: PublicKey) -> list[int]:
        """Return the arrivals of all entries between an officer and the desk, or [] if the node decrypts them all."""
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
        decrypted = reach.opened.records.items.values() if undecrypted else ()
        return sorted(undecrypted + [arrived.arrival for arrived in decrypted if arrived.space in spaces])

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
        if standing is None or standing.agency not in desks:
            self._clerk = None
            return None
        basis = reach.opened, members, desks
        if self._clerk is None or self._clerk[0] != basis:
            self._clerk = basis, DeskWorker(HitMessages(standing.agency, desks, members))
            self._entries_seen = 0
            self._undefined = []
        decrypted = reach.opened.records.items
        unseen = islice(decrypted.values(), self._entries_seen, None)
        new_entries = [*self._undefined, *(arrived for arrived in unseen if arrived.entry.kind in HIT_KINDS)]
        self._entries_seen = len(decrypted)
        self._undefined = [arrived for arrived in new_entries if arrived.space not in reach.catalogue.definitions]
        self._clerk[1].papers.take(select_hit_messages(reach.catalogue, new_entries))
        return self._clerk[1]


def _ledger_of(reach: ReaderSnapshot) -> Ledger:
    ledger = reach.opened.ledger.beside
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
