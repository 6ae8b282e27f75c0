"""The hits that a node opens, and the work of its agency's desk if it serves there (SPEC.md 20).

    desk = HitDesk(reader)                       # a `SealedReader` that has followed the ledger
    desk.work(now, entropy)                      # the sealed entries that this node is to sign
    desk.answer(request, now_ms)                 # for `hamkor hit`, `hits` and `news`

All of it is in memory, and is made again from the entries after a start, an erasure or a change of people.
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
from ledger.hits.clerk import Clerk
from ledger.hits.desks import DESK, AgencyDesk, desks_of
from ledger.hits.letters import Letter
from ledger.hits.papers import Papers, papers_of
from ledger.hits.reports import GATHER_MS
from ledger.hits.turns import DeskTurn
from node.api.arguments import Request
from node.requests.sealed.hit_rows import hits_view
from node.requests.sealed.reader import Reach, SealedReader
from node.requests.views.reader_names import spaces_for
from protocol.compartment import hit_definition, is_for_hits
from protocol.hit import HIT_KINDS, encode_hit, kind_of
from protocol.sealed_body import contents


class DeskWork(NamedTuple):
    """What to sign now, and in how many ms to ask again although nothing has come; None: the node is at no desk."""

    drafts: list[Draft]
    again_ms: int | None


class HitDesk:
    """Follows one reader."""

    def __init__(self, reader: SealedReader) -> None:
        self._reader = reader
        self._turn: DeskTurn | None = None
        self._desks: tuple[object, dict[str, AgencyDesk]] = (None, {})  # with what they follow from
        self._clerk: tuple[object, Clerk] | None = None
        self._taken = 0  # of the opened entries
        self._undefined: list[Arrived] = []  # opened, while the entry that names their readers has not come

    def work(self, wall_ms: int, mono_ms: int, entropy: Entropy) -> DeskWork:
        """The desk's next entries, if it is this node's turn. Cost: at most about a second."""
        reach = self._reader.reach()
        me, clerk = reach.ring.public, self._follow(reach)  # also elsewhere: erased texts must not stay in a clerk
        if clerk is None or me not in clerk.papers.desk.members:
            return DeskWork([], None)
        log = _ledger_of(reach).log(me)
        now_ms = max(wall_ms, log.time_ms if log is not None else 0)  # as its entries will be dated
        clerk.reporter.gather_ms = GATHER_MS if now_ms == wall_ms else 0  # a log that ran ahead has no time passing
        if not reach.is_whole or clerk.matcher.step(now_ms):
            return DeskWork([], 0)
        letters = clerk.due(now_ms, entropy)
        self._turn = self._turn or DeskTurn(me)
        wait_ms = self._turn.wait_ms(clerk.papers, mono_ms, is_due=bool(letters))
        if wait_ms or not letters:
            return DeskWork([], wait_ms or clerk.next_ms(now_ms) - now_ms)
        return DeskWork(_sealed(reach, letters, entropy), 0)

    def answer(self, request: Request, now_ms: int) -> Mapping[str, object]:
        """The answer to "hits": see `hits_view`; {} where the agency has no desk.

        If the officer's "key" opens more than this node does, it has only "arrivals": of all that this key must open.
        "busy": the node has not compared everything yet.
        """
        reach, key = self._reader.reach(), request.get("key")
        officer = PublicKey(key) if isinstance(key, bytes) else None
        standing = reach.held.people.authority.of(officer or reach.ring.public)
        desk = self._desks_now(reach).get(standing.agency) if standing is not None else None
        if desk is None:
            return {}
        if officer is not None and (arrivals := self._for_own_key(reach, desk, officer)):
            return {"arrivals": arrivals}
        clerk = self._follow(reach)
        if clerk is None or clerk.papers.desk != desk:
            return {"arrivals": []}
        if not reach.is_whole or clerk.matcher.step(now_ms):
            return {"busy": True}
        return hits_view(clerk, officer or reach.ring.public, request, now_ms)

    def _for_own_key(self, reach: Reach, desk: AgencyDesk, officer: PublicKey) -> list[int]:
        held = reach.held
        with_desk = (at for at, one in held.definitions.items() if is_for_hits(one) and desk.circle in one.readers)
        spaces = spaces_for(held, officer, with_desk)
        closed = [at for (space, _), found in reach.closed.items() if space in spaces for at in found.values()]
        opened = reach.opened.records.items.values() if closed else ()
        return sorted(closed + [one.arrival for one in opened if one.space in spaces])

    def _desks_now(self, reach: Reach) -> dict[str, AgencyDesk]:
        ledger, who = _ledger_of(reach), reach.held.people
        certifiers = (key for key, one in who.authority.standings.items() if one.rank in ("agency", "admin"))
        basis = who, [ledger.heads.get(key).size for key in certifiers]
        if basis != self._desks[0]:
            said = entries(ledger, DESK)
            self._desks = basis if all(one.body is not None for one in said) else None, desks_of(who, said)
        return self._desks[1]

    def _follow(self, reach: Reach) -> Clerk | None:
        """The clerk of this node's agency, with all that is open; None if that has no desk."""
        who, desks = reach.held.people, self._desks_now(reach)
        standing = who.authority.of(reach.ring.public)
        if standing is None or standing.agency not in desks:
            self._clerk = None
            return None
        basis = reach.opened, who, desks
        if self._clerk is None or self._clerk[0] != basis:
            self._clerk, self._taken, self._undefined = (basis, Clerk(Papers(standing.agency, desks, who))), 0, []
        items = reach.opened.records.items
        fresh = [one for one in islice(items.values(), self._taken, None) if one.entry.kind in HIT_KINDS]
        fresh, self._taken = [*self._undefined, *fresh], len(items)
        self._undefined = [one for one in fresh if one.space not in reach.held.definitions]
        self._clerk[1].papers.take(papers_of(reach.held, fresh))
        return self._clerk[1]


def _ledger_of(reach: Reach) -> Ledger:
    ledger = reach.opened.ledger.beside
    assert ledger is not None, "a node opens what stands in its ledger"
    return ledger


def _sealed(reach: Reach, letters: list[Letter], entropy: Entropy) -> list[Draft]:
    """The entries for these letters, up to the first compartment that needs a key: the next must know of it."""
    drafts: list[Draft] = []
    for readers, same in groupby(letters, lambda letter: letter.readers):
        pen = prepare(reach.held, reach.ring, hit_definition(readers), entropy)
        drafts += [*pen.drafts, *(pen.seal(contents(kind_of(one.body), (), encode_hit(one.body))) for one in same)]
        if pen.drafts:
            break
    return drafts
