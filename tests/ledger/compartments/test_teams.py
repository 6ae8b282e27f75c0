"""Of which agencies a joint team is made: each agency says it for its own writers."""

from hashlib import sha256

import pytest

from keys.signing import SigningKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Authority, evaluate
from ledger.compartments.people import members
from ledger.compartments.teams import agencies, entries, voices, words
from protocol.acts import Certify, Revoke, encode_act
from protocol.entry import Entry, EntryId, Place, open_row, sign_row
from protocol.frame import sign_run
from protocol.team import encode_team, team
from tests.support.ledgers import World as Ledgers
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, founded, seeded

MIA, SCC, NCDC = (ROOTS[name].public for name in ("mia", "scc", "ncdc"))
ADMIN, OTHER, OFFICER = (seeded(name) for name in ("admin one", "admin two", "an officer"))


class World:
    """Logs, and what is read of them."""

    def __init__(self) -> None:
        self.places: dict[bytes, Place] = {}
        self.acts: list[ActEntry] = []
        self.said: list[Entry] = []
        for key, rank in ((ADMIN, "admin"), (OTHER, "admin"), (OFFICER, "officer")):
            self.act(ROOTS["mia"], Certify(key.public, rank, rank, "mia", "", ()))

    def write(self, key: SigningKey, kind: str, body: bytes, space: bytes | None = None) -> Entry:
        place = self.places.get(key.public, Place(key.public, 0, None))
        entry = open_row(sign_row(key, NETWORK, place, kind=kind, body=body, time_ms=1, space=space), place)
        self.places[key.public] = entry.after
        return entry

    def act(self, key: SigningKey, said: Certify | Revoke) -> None:
        entry = self.write(key, "act", encode_act(said))
        self.acts.append(ActEntry(entry.id, entry.key, entry.seq, (), entry.body))

    def name(self, key: SigningKey, *who: bytes, saw: tuple[EntryId, ...] = (), space: bytes | None = None) -> EntryId:
        self.said.append(self.write(key, "team", encode_team(team("imt-4", who, saw)), space))
        return self.said[-1].id

    @property
    def authority(self) -> Authority:
        return evaluate(founded().charter, self.acts)

    def read(self) -> dict[bytes, set[bytes]]:
        """By whose word -> the agencies, in whatever order entries come."""
        counting = [entry for entry in self.said if self.authority.of(entry.key).counts(entry.seq)]
        found = [agencies(words(members(self.authority), order)) for order in (counting, counting[::-1])]
        assert found[0] == found[1]
        return {agency: set(named) for (agency, unit), named in found[0].items() if unit == "imt-4"}


@pytest.fixture
def world() -> World:
    return World()


def test_no_agency_speaks_for_another(world: World) -> None:
    world.name(ROOTS["mia"], MIA, SCC)
    world.name(ROOTS["ncdc"], MIA, SCC, NCDC)
    assert world.read() == {MIA: {MIA, SCC}, NCDC: {MIA, SCC, NCDC}}


def test_what_is_named_is_replaced_and_what_was_not_seen_narrows(world: World) -> None:
    first = world.name(ADMIN, MIA, SCC, NCDC)
    world.name(OTHER, MIA, SCC, saw=(first,))
    assert world.read() == {MIA: {MIA, SCC}}
    unseen = world.name(ADMIN, MIA, NCDC, saw=(first,))
    assert world.read() == {MIA: {MIA}}
    world.name(ADMIN, NCDC, saw=(unseen, world.said[1].id))
    assert world.read() == {MIA: {NCDC}}


def test_words_with_nothing_in_common_name_nobody(world: World) -> None:
    world.name(ADMIN, SCC)
    world.name(OTHER, NCDC)
    assert world.read() == {MIA: set()}


def test_what_a_thief_said_goes_with_the_cutoff_and_what_it_replaced_is_back(world: World) -> None:
    first = world.name(ROOTS["mia"], MIA, SCC)
    world.name(ADMIN, NCDC, saw=(first,))
    assert world.read() == {MIA: {NCDC}}
    world.act(ROOTS["mia"], Revoke(ADMIN.public, 0, None, "stolen"))
    assert world.read() == {MIA: {MIA, SCC}}


def test_officers_and_entries_with_a_space_say_nothing(world: World) -> None:
    world.name(OFFICER, MIA, NCDC)
    world.name(ADMIN, MIA, NCDC, space=sha256(b"any").digest())
    assert world.read() == {}


def test_entry_of_another_kind_defines_no_team_whatever_its_body_says(world: World) -> None:
    world.said.append(world.write(ADMIN, "desk", encode_team(team("imt-4", [MIA, NCDC], ()))))
    assert world.read() == {}


def test_ledger_gives_the_teams_of_all_its_certifiers_but_no_void_one() -> None:
    world = Ledgers()
    mia, scc = world.key("mia"), world.key("scc")
    admin = world.certify(mia, "admin", "mia")

    def define(signer: SigningKey, unit: str, *roots: SigningKey, kind: str = "team") -> EntryId:
        return world.draft(signer, kind, None, encode_team(team(unit, [root.public for root in roots], ())))

    valid_ids = [define(mia, "imt-4", mia, scc), define(scc, "imt-4", scc), define(admin, "imt-5", mia)]
    define(mia, "imt-6", mia, kind="desk")
    define(admin, "imt-4", mia)
    world.revoke(mia, admin.public, valid_ids[-1])
    assert sorted(entry.id for entry in entries(world.ledger)) == sorted(valid_ids)
    assert voices(world.ledger).teams == {
        ("mia", "imt-4"): {"mia", "scc"},
        ("scc", "imt-4"): {"scc"},
        ("mia", "imt-5"): {"mia"},
    }


def test_team_is_left_out_as_soon_as_a_lower_cutoff_of_its_author_is_stored() -> None:
    """Another thread may read the ledger after a commit and before its result is applied."""
    world = Ledgers()
    mia = world.key("mia")
    admin = world.certify(mia, "admin", "mia")
    first, second = (
        world.draft(admin, "team", None, encode_team(team(unit, [mia.public], ()))) for unit in ("imt-4", "imt-5")
    )
    world.draft(admin, "team", None, encode_team(team("imt-6", [mia.public], ())))
    world.revoke(mia, admin.public, second)
    revocation = ("act", encode_act(Revoke(admin.public, 0, first, "stolen")), ())
    run, _ = sign_run(mia, world.ledger.network_id, world.place(mia.public), [revocation], world.now_ms, [None])
    world.ledger.commit([(run,)])
    assert [entry.id for entry in entries(world.ledger)] == [first]
