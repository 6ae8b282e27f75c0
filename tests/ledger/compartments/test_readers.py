"""Who can read what is sealed: each rule by one small story, which ends otherwise when the rule is left out."""

from collections.abc import Callable
from dataclasses import replace
from random import Random

import pytest

import ledger.compartments.usable_keys as goods
from keys.entropy import system_entropy
from keys.sealing import Secret, seal_secret
from keys.signing import PublicKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Standing, evaluate
from ledger.compartments import key_repair, people, ring, scope
from ledger.compartments.audiences import draft_grants
from ledger.compartments.catalogue import Catalogue, empty_catalogue
from ledger.compartments.encryption import NoWriterError, Unread, prepare, read_sealed
from ledger.compartments.holders import Holders
from ledger.compartments.key_graph import layers, reach
from ledger.compartments.lists import members_of
from ledger.compartments.ring import Ring, seal_to
from ledger.compartments.scope import Scope, circle, compartment
from protocol.acts import Admit, Approve, Propose, Rekey
from protocol.body import encode_record
from protocol.charter import Agency
from protocol.compartment import Definition, Grantee, Removal, definition, encode_readers
from protocol.entry import EntryId, open_row, sign_row
from protocol.frame import Run
from protocol.grant import parse_grant
from protocol.sealed_body import contents, epoch_of
from protocol.sealed_keys import Keys, KnownPosition, circle_pair, encode_keys, parse_keys, proof_of
from tests.support.compartment_world import CHARTER, Note, World, person
from tests.support.ledgers import World as Ledgers
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS

MIA, SCC = ROOTS["mia"].public, ROOTS["scc"].public
TEAM = definition([Grantee(MIA, "imt-4"), Grantee(SCC)])
OWNED = definition([Grantee(MIA, "imt-4"), Grantee(SCC)], owner=SCC, nonce=bytes(16))
PERSONS = definition([Grantee(MIA, name="Karimov"), Grantee(SCC, name="Saidova"), Grantee(MIA, name="Umarov")])


class Story(World):
    """Two agencies: a node and two officers of mia's in imt-4, a node and an officer of scc's."""

    def __init__(self) -> None:
        super().__init__(1, [TEAM, OWNED, PERSONS])
        for agency, rank, name, unit in (
            ("mia", "node", "imt-4", "imt-4"), ("mia", "officer", "Karimov", "imt-4"),
            ("mia", "officer", "Umarov", "imt-4"), ("scc", "node", "scc-hq", ""), ("scc", "officer", "Saidova", ""),
        ):  # fmt: skip
            self.come(agency, rank, name, unit)
        self.sync_all()

    def come(self, agency: str, rank: str, name: str, unit: str) -> PublicKey:
        key = self.join(person(name), name)
        self.certify(agency, key, rank, name, unit)
        return key

    def __getitem__(self, name: str) -> PublicKey:
        return person(name).public

    def note(self, who: str, where: Definition = TEAM) -> Note:
        note = self.seal(self[who], where)
        assert note is not None
        return note

    def readers(self, note: Note) -> set[str]:
        held = self.view(None)
        return {name for key, name in self.names.items() if self.reads(key, note, held)}


def everybody_reads() -> None:
    story = Story()
    first = story.note("Karimov")
    story.sync_all()
    second = story.note("Saidova")
    assert story.readers(first) == story.readers(second) == {"imt-4", "Karimov", "Umarov", "scc-hq", "Saidova"}
    assert epoch_of(first.row.body or b"") == epoch_of(second.row.body or b""), "one key is enough"


def outsiders_key_is_not_used() -> None:
    story = Story()
    story.come("ncdc", "officer", "Nazarov", "imt-4")
    story.sync_all()
    for _ in range(4):
        story.offer(story["Nazarov"], TEAM)
    story.sync_all()
    assert "Nazarov" not in story.readers(story.note("Karimov"))


def wrong_boxes_are_made_good() -> None:
    story = Story()
    story.offer(story["Karimov"], PERSONS, wrong=[story["Saidova"]])
    story.sync_all()
    assert story.readers(story.note("Umarov", PERSONS)) == {"Karimov", "Umarov", "Saidova"}


def other_agencies_people_in_a_unit_do_not_read() -> None:
    story = Story()
    story.come("ncdc", "officer", "Nazarov", "imt-4")
    story.sync_all()
    assert "Nazarov" not in story.readers(story.note("Karimov"))


def void_removals_are_void() -> None:
    story = Story()
    story.change(story["Saidova"], OWNED, Grantee(MIA, "imt-4"), add=False)
    story.revoke("scc", story["Saidova"], 0)
    story.sync_all()
    assert story["Karimov"] in compartment(story.view(None), OWNED).people


def who_has_not_heard_passes_nothing_on() -> None:
    story = Story()
    story.note("Karimov")
    story.sync_all()
    story.revoke("mia", story["Umarov"], 0)
    story.sync(MIA, story["Karimov"])
    late = story.note("Karimov")
    for key in story.logs:  # all but the revocation comes to the team's node, by somebody's will
        if key != MIA:
            story.has[story["imt-4"]][key] = len(story.logs[key])
    story.help(story["imt-4"])
    story.note("imt-4")
    assert "Umarov" not in story.readers(late)


def keys_of_another_compartment_are_not_handed_over() -> None:
    story = Story()
    secret = story.note("Umarov", PERSONS)
    story.sync_all()
    story.copy(story["scc-hq"], TEAM)  # a reader there, who is none of the persons: "this key is ours"
    story.sync_all()
    for name in ("imt-4", "Karimov", "Umarov", "Saidova"):
        story.help(story[name])
        story.note(name)
        story.sync_all()
    assert "scc-hq" not in story.readers(secret)


def newcomers_read_what_was_before_them() -> None:
    story = Story()
    note = story.note("Saidova")
    story.come("mia", "officer", "Tosheva", "imt-4")
    story.sync_all()
    assert "Tosheva" not in story.readers(note)
    story.help(story["imt-4"])
    story.sync_all()
    assert "Tosheva" in story.readers(note)


def a_newcomer_writes_before_being_given_the_circles_key() -> None:
    story = Story()
    story.note("Karimov")
    story.come("mia", "officer", "Tosheva", "imt-4")
    story.sync_all()
    note = story.note("Tosheva")
    kinds = [(row.kind, row.space == TEAM.space(NETWORK)) for row in story.logs[story["Tosheva"]]]
    assert kinds == [("keys", True), ("sealed", True)], "no new key for a whole circle"
    story.rings = {key: Ring(person(name)) for key, name in story.names.items()}  # another day
    assert story.readers(note) == {"imt-4", "Karimov", "Umarov", "scc-hq", "Saidova", "Tosheva"}


def what_a_revoked_maker_sealed_to_others_is_not_lost() -> None:
    story = Story()
    story.note("Karimov")
    story.sync_all()
    note = story.note("Umarov")  # under a key that Karimov made
    story.sync_all()
    story.revoke("mia", story["Karimov"], 0)
    story.come("scc", "officer", "Aliyev", "")
    story.sync_all()
    for name in ("imt-4", "scc-hq", "imt-4", "scc-hq"):
        story.help(story[name])
        story.sync_all()
    assert {"imt-4", "Umarov", "Saidova", "Aliyev"} <= story.readers(note)


def a_circle_that_lost_all_its_keys_is_helped_by_others() -> None:
    story = Story()
    note = story.note("Saidova")
    story.sync_all()
    for name in ("imt-4", "Karimov", "Umarov"):
        story.revoke("mia", story[name], len(story.logs[story[name]]))
    story.come("mia", "node", "imt-4 anew", "imt-4")
    story.come("mia", "officer", "Karimov anew", "imt-4")
    story.sync_all()
    for name in ("imt-4 anew", "scc-hq"):
        story.help(story[name])
        story.sync_all()
    assert {"imt-4 anew", "Karimov anew"} <= story.readers(note)


def who_has_left_cannot_keep_old_keys_from_newcomers() -> None:
    story = Story()
    note = story.note("Umarov")
    story.sync_all()
    held, epoch = story.view(None), epoch_of(note.row.body or b"")
    secret = story.rings[story["Umarov"]].secrets(held, TEAM.space(NETWORK))[epoch]
    story.certify("mia", story["Umarov"], "officer", "Umarov", "imt-5")
    box = seal_to(secret, story["Umarov"], story["Saidova"]) or b""
    claim = Keys(
        epoch, {story["Saidova"]: box}, made=(KnownPosition(MIA, 999),)
    )  # "made by me, who knew what nobody knows"
    claim = replace(claim, proof=proof_of(secret, story["Umarov"]))
    story.write(story["Umarov"], "keys", encode_keys(claim), TEAM.space(NETWORK))
    story.come("scc", "officer", "Aliyev", "")
    story.sync_all()
    for name in ("imt-4", "scc-hq", "imt-4", "scc-hq"):
        story.help(story[name])
        story.sync_all()
    assert {"Aliyev", "Saidova", "Karimov"} <= story.readers(note)


def whoever_left_reads_nothing_new() -> None:
    story = Story()
    story.note("Karimov")
    story.sync_all()
    story.revoke("mia", story["Umarov"], 0)
    story.sync_all()
    assert story.readers(story.note("Saidova")) == {"imt-4", "Karimov", "scc-hq", "Saidova"}


def newcomers_read_though_a_revocation_became_void() -> None:
    """Its maker knew of a revocation that is void by now, and so does not come to everybody."""
    story = Story()
    admin = story.come("mia", "admin", "Admin", "")
    story.sync_all()
    story.revoke("mia", story["Umarov"], 0, by=admin)
    story.sync(admin, story["Karimov"])
    note = story.note("Karimov")
    story.revoke("mia", admin, 0)
    story.come("scc", "officer", "Aliyev", "")
    story.sync_all()
    assert not story.has[story["scc-hq"]][admin]
    for name in ("scc-hq", "imt-4"):
        story.help(story[name])
        story.sync_all()
    assert {"Aliyev", "Saidova", "Umarov"} <= story.readers(note)


def whose_log_is_forked_reads_nothing_new() -> None:
    """A copied key: somebody who has not heard of it yet passes nothing on to it."""
    story = Story()
    story.note("Karimov")
    story.sync_all()
    story.forks[story["Karimov"]] = {story["Umarov"]}
    late = story.note("Karimov")
    for key in story.logs:
        story.has[story["imt-4"]][key] = len(story.logs[key])
    story.help(story["imt-4"])
    story.note("imt-4")
    assert "Umarov" not in story.readers(late)


def whom_a_copied_admins_key_certified_reads_nothing_new() -> None:
    """The certificate lies beyond a fork: who knows of that one does not read it, who does not has a newcomer."""
    story = Story()
    admin = story.come("mia", "admin", "Admin", "")
    story.note("Karimov")
    story.sync_all()
    story.forks[story["Karimov"]] = {admin}
    late = story.note("Karimov")
    story.certify("mia", story.join(person("accomplice"), "accomplice"), "officer", "accomplice", "imt-4", by=admin)
    story.has[story["imt-4"]] = {key: len(log) for key, log in story.logs.items()}
    story.help(story["imt-4"])
    assert "accomplice" not in story.readers(late)


def whom_a_revoked_admin_certifies_later_reads_nothing() -> None:
    """Whoever has not heard of the revocation has a newcomer; whoever wrote did not know of the certificate."""
    story = Story()
    admin = story.come("mia", "admin", "Admin", "")
    story.sync_all()
    story.revoke("mia", admin, 0)
    story.sync(MIA, story["Saidova"])
    late = story.note("Saidova", definition([Grantee(MIA, "imt-4"), Grantee(SCC, name="Saidova")]))
    story.certify("mia", story.join(person("accomplice"), "accomplice"), "officer", "accomplice", "imt-4", by=admin)
    story.has[story["imt-4"]] = {key: len(log) for key, log in story.logs.items() if key != MIA}
    story.has[story["imt-4"]][MIA] = len(story.logs[MIA]) - 1
    story.help(story["imt-4"])
    assert "accomplice" not in story.readers(late)


def whom_a_revoked_owner_adds_later_reads_nothing() -> None:
    story = Story()
    story.come("ncdc", "officer", "Nazarov", "")
    story.sync_all()
    story.revoke("scc", story["Saidova"], 0)
    story.sync(SCC, story["Karimov"])
    late = story.note("Karimov", OWNED)
    story.change(story["Saidova"], OWNED, Grantee(ROOTS["ncdc"].public, name="Nazarov"), add=True)
    story.has[story["imt-4"]] = {key: len(log) for key, log in story.logs.items() if key != SCC}
    story.has[story["imt-4"]][SCC] = len(story.logs[SCC]) - 1
    story.help(story["imt-4"])
    assert "Nazarov" not in story.readers(late)


def stolen_root(story: Story) -> tuple[EntryId, EntryId]:
    """A thief with mia's root key certifies an admin, who certifies an officer; then mia gets another root key."""
    old = len(story.logs[MIA])
    thief = story.come("mia", "admin", "thief", "")
    story.certify("mia", story.join(person("accomplice"), "accomplice"), "officer", "accomplice", "imt-4", by=thief)
    story.sync_all()
    story.note("Karimov")
    story.sync_all()
    assert "accomplice" in story.readers(story.notes[-1])
    change = Rekey("mia", person("new root").public, old - 1, story.last(MIA, old))
    first = story.act(SCC, Propose(change))
    return first, story.act(ROOTS["ncdc"].public, Approve(first), refs=(first,))


def whom_a_thief_of_a_root_key_certified_reads_nothing_new() -> None:
    story = Story()
    stolen_root(story)
    story.sync(SCC, story["Karimov"])
    story.sync(ROOTS["ncdc"].public, story["Karimov"])
    late = story.note("Karimov")
    has = {key: len(story.logs[key]) for key in story.logs}
    for missing in ([SCC, ROOTS["ncdc"].public], [SCC], [ROOTS["ncdc"].public]):  # of what makes the change pass
        story.has[story["imt-4"]] = has | {key: has[key] - 1 for key in missing}
        story.help(story["imt-4"])
        assert "accomplice" not in story.readers(late)


def whoever_falls_back_to_an_older_certificate_reads_nothing_new() -> None:
    """Certified for another unit first; the certificate for this one became void."""
    story = Story()
    admin = story.come("mia", "admin", "Admin", "")
    mover = story.join(person("mover"), "mover")
    story.certify("mia", mover, "officer", "mover", "imt-5", by=admin)
    old = len(story.logs[admin])
    story.certify("mia", mover, "officer", "mover", "imt-4", by=admin)
    story.sync_all()
    story.note("Karimov")
    story.sync_all()
    assert "mover" in story.readers(story.notes[-1])
    story.revoke("mia", admin, old)
    story.sync(MIA, story["Karimov"])
    late = story.note("Karimov")
    for key in story.logs:
        if key != MIA:
            story.has[story["imt-4"]][key] = len(story.logs[key])
    story.help(story["imt-4"])
    assert "mover" not in story.readers(late)


def whoever_left_by_an_act_that_became_void_reads_again() -> None:
    """And keeps what was given to them meanwhile, but gets nothing new once they have left anew."""
    story = Story()
    old = len(story.logs[MIA])
    story.certify("mia", story["Umarov"], "officer", "Umarov", "imt-5")
    story.sync_all()
    meanwhile = story.note("Karimov")
    assert "Umarov" not in story.readers(meanwhile)
    new = story.join(person("new root"))
    first = story.act(SCC, Propose(Rekey("mia", new, old - 1, story.last(MIA, old))))
    story.act(ROOTS["ncdc"].public, Approve(first), refs=(first,))
    story.sync_all()
    story.note("imt-4")
    assert "Umarov" in story.readers(meanwhile)
    story.certify("mia", story["Umarov"], "officer", "Umarov", "imt-5", by=new)
    story.sync_all()
    assert "Umarov" not in story.readers(story.note("Karimov"))
    assert "Umarov" in story.readers(meanwhile)


# -- each rule, left out --------------------------------------------------------------------------


def anybody_makes_keys(patch: pytest.MonkeyPatch) -> None:
    honest = key_repair._plan_repair

    def from_anybody(held: Catalogue, ring: Ring, scope: Scope) -> object:
        return honest(held, ring, replace(scope, people=frozenset(held.people.authority.standings)))

    patch.setattr(key_repair, "_plan_repair", from_anybody)


def boxes_are_believed(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(Ring, "have", lambda self, space, said: {key for one in said for key in one.keys.people})


def units_are_open_to_all_agencies(patch: pytest.MonkeyPatch) -> None:
    own = people._list_grantees

    def of_all(agency: PublicKey, standing: Standing) -> list[Grantee]:
        more = [Grantee(one, standing.unit) for one in (MIA, SCC)] if standing.unit else []
        return list(dict.fromkeys([*own(agency, standing), *more]))

    patch.setattr(people, "_list_grantees", of_all)


def void_removals_count(patch: pytest.MonkeyPatch) -> None:
    own = Catalogue.with_rows
    patch.setattr(Catalogue, "with_rows", lambda self, rows: own(self, [row._replace(disputed=False) for row in rows]))


def nobody_asks_what_the_maker_knew(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(goods, "is_known", lambda held, made: True)
    patch.setattr(key_repair, "is_known", lambda held, made: True)
    patch.setattr(goods, "_covers", lambda made, left: True)


STORIES = [
    everybody_reads, keys_of_another_compartment_are_not_handed_over, newcomers_read_what_was_before_them,
    a_newcomer_writes_before_being_given_the_circles_key,
    what_a_revoked_maker_sealed_to_others_is_not_lost, a_circle_that_lost_all_its_keys_is_helped_by_others,
    whoever_left_reads_nothing_new, who_has_left_cannot_keep_old_keys_from_newcomers,
    newcomers_read_though_a_revocation_became_void, whose_log_is_forked_reads_nothing_new,
    whom_a_copied_admins_key_certified_reads_nothing_new, whom_a_revoked_owner_adds_later_reads_nothing,
    whom_a_revoked_admin_certifies_later_reads_nothing,
    whom_a_thief_of_a_root_key_certified_reads_nothing_new,
    whoever_falls_back_to_an_older_certificate_reads_nothing_new,
    whoever_left_by_an_act_that_became_void_reads_again,
]  # fmt: skip
RULES = [
    (outsiders_key_is_not_used, anybody_makes_keys), (wrong_boxes_are_made_good, boxes_are_believed),
    (other_agencies_people_in_a_unit_do_not_read, units_are_open_to_all_agencies),
    (void_removals_are_void, void_removals_count),
    (who_has_not_heard_passes_nothing_on, nobody_asks_what_the_maker_knew),
]  # fmt: skip


def test_record_is_sealed_signed_admitted_and_read() -> None:
    """As a node does it, with a real ledger."""
    world = Ledgers()
    officer = world.certify(world.key("mia"), "officer", "mia", "Karimov")
    node = world.certify(world.key("scc"), "node", "scc", "hq")
    stranger = world.certify(world.key("ncdc"), "officer", "ncdc", "Nazarov")
    ledger = world.ledger

    def held() -> Catalogue:
        return empty_catalogue(ledger.network_id, people.people(ledger.authority, ledger.acts)).with_rows(
            ledger.kept(0, 1000)[0]
        )

    who = held().people
    mia, scc = who.member("mia"), who.member("scc")
    assert mia is not None
    assert scc is not None
    pen = prepare(held(), Ring(officer), definition([Grantee(mia), Grantee(scc, "unit-scc")]), system_entropy)
    assert "secret" not in repr(pen)
    assert "seed" not in repr(Ring(officer))
    content = contents("record", (), encode_record("intel", {"text": "maxfiy"}))
    drafts = [*pen.drafts, pen.seal(content)]
    assert [draft.kind for draft in drafts] == ["readers", "keys", "keys", "sealed"]

    start = place = world.place(officer.public)
    rows = []
    for draft in drafts:
        row = sign_row(
            officer, ledger.network_id, place, kind=draft.kind, body=draft.body, time_ms=world.now_ms, space=draft.space
        )
        rows.append(row)
        place = open_row(row, place).after
    world.admit(Run(officer.public, start.seq, start.prev, tuple(rows)))

    last = ledger.kept(0, 1000)[0][-1]
    assert last.kind == "sealed"
    assert b"maxfiy" not in (last.body or b"")
    assert read_sealed(held(), Ring(officer), last) == content
    assert read_sealed(held(), Ring(node), last) == content
    assert read_sealed(held(), Ring(stranger), last) is Unread.NO_KEY
    with pytest.raises(NoWriterError) as caught:
        prepare(held(), Ring(stranger), definition([Grantee(mia)]), system_entropy)
    assert caught.value.reason == "no-reader"


def test_boxes_for_a_large_agency_take_two_entries() -> None:
    people = {PublicKey(number.to_bytes(32, "big")): bytes(80) for number in range(3000)}
    entries = list(key_repair._split_into_entries(Keys(bytes(32)), people, {}, {bytes(31) + b"1": bytes(32)}))
    assert [len(one.people) for one in entries] == [2200, 800]
    assert sum(len(encode_keys(one)) for one in entries) < 340_000
    assert {key: box for one in entries for key, box in one.people.items()} == people
    assert sum(len(one.carries) for one in entries) == 1


def test_who_has_left_does_not_follow_from_acts_that_not_everybody_holds() -> None:
    """An admin has no say in the council, and what an admin wrote may be void, and be here and not there."""
    story = Story()
    admin = story.come("ncdc", "admin", "Admin", "")
    proposal, _ = stolen_root(story)
    before = compartment(story.view(None), TEAM).left
    story.act(admin, Approve(proposal))
    for number in range(3):  # nor has a key that somebody would like to be an agency's
        wanted = story.join(person(f"wanted {number}"))
        story.act(ROOTS["ncdc"].public, Propose(Admit(Agency(f"new-{number}", "New", wanted))))
        story.act(wanted, Approve(proposal))
    assert before == compartment(story.view(None), TEAM).left != frozenset()


def test_who_has_left_does_not_follow_from_a_void_yes_on_a_branch() -> None:
    """Above a fork nobody hands on what is void, of root keys neither."""
    story = Story()
    fork = len(story.logs[MIA])
    proposal, _ = stolen_root(story)

    def left() -> object:
        acts = [ActEntry(row.id, row.key, row.seq, row.refs, row.body) for row in story.rows(None) if row.kind == "act"]
        found = people.people(evaluate(CHARTER, acts), acts, {MIA: fork})
        return found.left, found.stopped

    before = left()
    story.act(MIA, Approve(proposal))
    assert left() == before


def test_strangers_boxes_cost_others_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    """Anybody may write entries about a key that others use: a thousand boxes in 112 kB."""
    story = Story()
    note = story.note("Karimov")
    stranger = story.come("ncdc", "officer", "Nazarov", "")
    boxes = {PublicKey(number.to_bytes(32, "big")): bytes(80) for number in range(1000)}
    claim = Keys(epoch_of(note.row.body or b""), boxes, made=())
    story.write(stranger, "keys", encode_keys(claim), TEAM.space(NETWORK))
    story.sync_all()
    made = []
    for module in (ring, key_repair):
        monkeypatch.setattr(module, "seal_secret", lambda *given: made.append(given) or seal_secret(*given))
    assert story.readers(story.note("Saidova")) == {"imt-4", "Karimov", "Umarov", "scc-hq", "Saidova"}
    assert len(made) < 20


def test_one_member_cannot_fill_others_entries_with_boxes() -> None:
    """Who makes a hundred keys for a circle gets one box in each epoch, as anybody."""
    story = Story()
    held = story.view(None)
    mine = circle(held, Grantee(MIA, "imt-4"))
    for _ in range(100):
        secret = Secret(story.entropy(32))
        made = Keys(circle_pair(secret, mine.space).public, {story["Umarov"]: bytes(80)}, made=())
        story.write(story["Umarov"], "keys", encode_keys(made), mine.space)
    story.sync_all()
    story.note("Saidova")
    entries = [parse_keys(row.body or b"") for row in story.logs[story["Saidova"]] if row.kind == "keys"]
    assert sum(len(keys.circles) for keys in entries) <= 2


def test_strangers_removals_are_read_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Anybody may write that somebody reads no longer; it costs others as much as it cost them."""
    story = Story()
    stranger = story.come("ncdc", "officer", "Nazarov", "")
    for _ in range(50):
        story.write(stranger, "readers", encode_readers(Removal(OWNED.space(NETWORK), (Grantee(SCC),))))
    looked = []
    monkeypatch.setattr(scope, "may_remove_reader", lambda *given: looked.append(given))
    assert story["Saidova"] in compartment(story.view(None), OWNED).people
    assert len(looked) == 50


@pytest.mark.parametrize("seed", range(20))
def test_groups_of_keys_that_carry_each_other(seed: int) -> None:
    random, names = Random(seed), [bytes([number]) for number in range(12)]
    carried = {one: set(random.sample(names, random.choice((0, 1, 1, 2)))) for one in names}
    from_ = {one: reach([one], carried) for one in names}
    groups = layers(carried)
    assert sorted(one for group in groups for one in group) == names
    for at, group in enumerate(groups):
        assert all(set(group) == {one for one in from_[other] if other in from_[one]} for other in group)
        assert not any(from_[one] & set(above) for one in group for above in groups[:at]), "from above to below"


@pytest.mark.parametrize("story", [*STORIES, *(story for story, _ in RULES)])
def test_story(story: Callable[[], None]) -> None:
    story()


@pytest.mark.parametrize(("story", "fault"), RULES)
def test_planted_fault_shows(
    story: Callable[[], None], fault: Callable[[pytest.MonkeyPatch], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    fault(monkeypatch)
    with pytest.raises(AssertionError):
        story()


def test_key_under_a_leaked_key_stays_unsafe_whatever_is_offered_later() -> None:
    story = Story()
    outsider, author, space = story.come("ncdc", "officer", "Nazarov", ""), story["Karimov"], PERSONS.space(NETWORK)
    story.sync_all()
    name, leaked = story.offer(author, PERSONS), bytes(16)

    def is_safe() -> bool:
        held = story.view(None)
        return name in goods.find_good_keys(held, compartment(held, PERSONS))

    story.write(
        author, "keys", encode_keys(Keys(leaked, {story["Umarov"]: bytes(80)}, carries={name: bytes(32)})), space
    )
    assert is_safe()
    for receiver in (outsider, story["Saidova"]):
        story.write(author, "keys", encode_keys(Keys(leaked, {receiver: bytes(80)})), space)
        assert not is_safe()


def test_nobody_writes_under_a_key_whose_offer_does_not_count() -> None:
    story, space = Story(), PERSONS.space(NETWORK)
    story.offer(story["Karimov"], PERSONS)
    held = story.view(None)
    held = replace(held, epochs={space: [offer._replace(counts=False) for offer in held.epochs[space]]})
    assert goods.find_good_keys(held, compartment(held, PERSONS)) == frozenset()


def test_new_key_must_know_of_every_departure_from_a_circle() -> None:
    story = Story()
    for name in ("Karimov", "Umarov"):
        story.revoke("mia", story[name], 0)
    last_seq = len(story.logs[MIA]) - 1
    assert {place.seq for place in circle(story.view(None), Grantee(MIA, "imt-4")).left} >= {last_seq - 1, last_seq}


def test_newcomer_is_given_the_keys_of_all_their_circles() -> None:
    story = Story()
    for readers in (TEAM, definition([Grantee(MIA)])):
        story.note("Karimov", readers)
    story.come("mia", "officer", "Yusupov", "imt-4")
    story.sync_all()
    missing = key_repair.list_suppliable_keys(story.view(None), story.rings[story["Karimov"]])
    assert [key.asked for key in missing].count(story["Yusupov"]) == 2


@pytest.mark.parametrize("names", [(b"a", b"b"), (b"b", b"a")])
def test_all_writers_choose_the_same_of_two_unrelated_keys(names: tuple[bytes, ...]) -> None:
    assert key_repair._choose_write_key({*names}, [[name] for name in names], dict.fromkeys(names, ())) == b"a"


def test_reader_who_has_no_people_yet_is_listed_as_a_member() -> None:
    readers = definition([Grantee(MIA, "imt-9"), Grantee(SCC)])
    assert set(members_of(Story().view(None), readers)) == {Grantee(MIA, "imt-9"), Grantee(SCC)}


def test_sharing_a_long_record_hands_over_the_keys_of_all_its_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ledger.compartments.audiences.NAMED_ENTRIES_MAX", 2)
    story, body_keys = Story(), {EntryId(bytes([number]) * 32): bytes(32) for number in range(5)}
    pen = prepare(story.view(None), story.rings[story["Karimov"]], PERSONS, story.entropy)
    drafts = draft_grants(pen, min(body_keys), body_keys)
    assert [entry_id for draft in drafts for entry_id in parse_grant(draft.body).entries] == [*body_keys]


def test_outsiders_offer_does_not_hide_who_can_read_the_readers_key() -> None:
    story = Story()
    outsider = story.come("ncdc", "officer", "Nazarov", "")
    name = epoch_of(story.note("Karimov", PERSONS).row.body or b"")
    story.sync_all()
    story.offer(outsider, PERSONS)
    assert story["Saidova"] in Holders(story.view(None)).of_epoch(PERSONS.space(NETWORK), name)


def test_circle_whose_new_key_does_not_carry_its_old_one_is_repaired() -> None:
    story, team = Story(), Grantee(MIA, "imt-4")
    story.note("Karimov")
    story.note("Umarov")  # who has not heard of Karimov's key, and makes another
    story.sync_all()
    held = story.view(None)
    missing = key_repair.list_suppliable_keys(held, story.rings[story["Karimov"]])
    assert circle(held, team).space in [key.asked for key in missing]


def test_key_goes_only_to_the_circles_that_were_asked_for_and_whose_key_can_take_a_box() -> None:
    story = Story()
    name = story.offer(story["Karimov"], PERSONS)
    held, unusable = story.view(None), bytes(32)
    asked, other = (circle_pair(Secret(bytes([number]) * 32), bytes(32)).public for number in (1, 2))
    plan = key_repair._Plan(name, frozenset(), frozenset({asked, other, unusable}), ())
    arguments = story.rings[story["Karimov"]], compartment(held, PERSONS), plan, story.entropy
    (keys,) = key_repair._execute_plan(held, *arguments, {asked, unusable}).entries
    assert keys.circles.keys() == {asked}
