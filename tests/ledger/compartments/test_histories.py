"""People write, come, move and go, hear of it late and in part; whoever should read reads, and nobody else."""

import pytest

from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.compartments.catalogue import empty_catalogue
from ledger.compartments.scope import compartment, readers_of
from ledger.compartments.usable_keys import find_good_keys
from protocol.compartment import Addition, Definition, Grantee, Removal, definition, parse_readers
from tests.support.compartment_world import World, counts, person
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS

MIA, SCC = ROOTS["mia"].public, ROOTS["scc"].public
CAST = [  # agency, rank, name, unit
    ("mia", "node", "mia-hq", ""), ("mia", "node", "imt-4", "imt-4"), ("mia", "officer", "Karimov", "imt-4"),
    ("mia", "officer", "Tosheva", "mia-hq"), ("mia", "officer", "Umarov", "imt-4"), ("scc", "node", "scc-hq", "scc-hq"),
    ("scc", "officer", "Aliyev", "imt-4"), ("scc", "officer", "Saidova", ""), ("ncdc", "officer", "Nazarov", "imt-4"),
]  # fmt: skip
SPACES = [
    definition([Grantee(MIA)]), definition([Grantee(MIA, "imt-4"), Grantee(SCC, "imt-4")]),
    definition([Grantee(MIA, "imt-4"), Grantee(SCC)]),
    definition([Grantee(SCC, name="Aliyev"), Grantee(MIA, name="Karimov")]),
    definition([Grantee(MIA, "imt-4"), Grantee(SCC)], owner=SCC, nonce=bytes(16)),
]  # fmt: skip


def play(seed: int, steps: int = 30) -> World:
    """Anything may happen, at any machine, whatever it has heard of."""
    world = World(seed, SPACES)
    random = world.random
    for agency, rank, name, unit in CAST:
        key = world.join(person(name), name)
        if random.random() < 0.7:
            world.certify(agency, key, rank, name, unit)
    world.sync_all()
    for _ in range(steps):
        agency, rank, name, unit = random.choice(CAST)
        who, where = person(name).public, random.choice(SPACES)
        match random.randrange(16):
            case 0:
                world.certify(agency, who, rank, name, random.choice((unit, unit, "imt-4", "")))
            case 1:
                world.revoke(agency, who, random.randint(0, len(world.logs[who])))
                for one in random.sample(sorted(world.names), 3):
                    world.sync(ROOTS[agency].public, one, share=0.8)
            case 2 | 3 | 4:
                world.sync(*random.sample(sorted(world.has), 2), share=random.choice((1.0, 0.6)))
            case 5 | 6:
                world.help(who)
            case 7:
                reader = random.choice([*SPACES[-1].readers, Grantee(MIA, name="Tosheva")])
                world.change(who, SPACES[-1], reader, add=random.random() < 0.5)
            case 8:
                world.offer(who, where, wrong=random.sample(sorted(world.names), 2))
            case 9:
                world.copy(who, where)
            case 10:
                if random.randrange(4) == 0:
                    world.forks.setdefault(random.choice(sorted(world.has)), set()).add(who)
            case _:
                world.seal(who, where)
    return world


def settle(world: World) -> None:
    """Everybody hears everything. Nodes help unasked, others when they write."""
    world.sync_all()
    nodes_help(world)
    for definition_ in SPACES:
        for _, key in sorted((name, key) for key, name in world.names.items()):
            world.seal(key, definition_)
            world.sync_all()
    nodes_help(world)


def nodes_help(world: World) -> None:
    """Until there is nothing left to do."""
    for _ in range(8):
        if not sum(world.help(key) for key in world.names):
            return
        world.sync_all()
    raise AssertionError("nodes help for ever")


def plain_readers(world: World, definition_: Definition) -> set[PublicKey]:
    """Who reads a compartment, found once more in the plainest way."""
    authority, rows = world.view(None).people.authority, list(world.rows(None))
    code = {root.public: name for name, root in ROOTS.items()}

    def is_(standing: Standing, reader: Grantee) -> bool:
        if standing.agency != code[reader.agency] or standing.ended or standing.rank == "agency":
            return False
        if reader.unit:
            return standing.unit == reader.unit
        if reader.name:
            return standing.rank != "node" and standing.name == reader.name
        return standing.rank != "node" or (standing.unit or standing.name).split("-")[0] == standing.agency

    changes = [
        (row.id, authority.standings[row.key], parse_readers(row.body or b"")) for row in rows
        if row.kind == "readers" and counts(authority, row)
    ]  # fmt: skip
    mine = [
        (id_, who, said) for id_, who, said in changes
        if not isinstance(said, Definition) and said.space == definition_.space(NETWORK) and definition_.owner
    ]  # fmt: skip
    readers = set()
    for reader in {*definition_.readers, *(reader for _, _, said in mine for reader in said.readers)}:
        out = {
            id_ for id_, who, said in mine if isinstance(said, Removal) and reader in said.readers
            and who.rank != "node" and (code[definition_.owner] == who.agency or (is_(who, reader) and reader.name))
        }  # fmt: skip
        grants = [set[bytes]()] if reader in definition_.readers else []
        grants += [
            set(said.saw) for _, who, said in mine if isinstance(said, Addition) and reader in said.readers
            and who.rank != "node" and code[definition_.owner] == who.agency
        ]  # fmt: skip
        if any(out <= saw for saw in grants):
            readers.add(reader)
    forked = set[PublicKey]().union(*world.forks.values())
    return {
        key for key, standing in authority.standings.items()
        if key not in forked and any(is_(standing, reader) for reader in readers)
    }  # fmt: skip


def check(world: World) -> None:
    notes = list(world.notes)
    held = world.view(None)
    living = {}
    for definition_ in SPACES:
        assert compartment(held, definition_).people == plain_readers(world, definition_), "other readers than said"
    for note in notes:
        scope = compartment(held, note.definition)
        able = {key for key in world.rings if world.reads(key, note, held)}
        assert able <= world.ever[scope.space], "somebody reads who never was a reader"
        assert not able & note.gone - scope.people, "somebody reads who had left, as the writer knew"
        living[note.row.id] = able & scope.people
    settle(world)
    held = world.view(None)
    for note in notes:
        scope = compartment(held, note.definition)
        able = {key for key in world.rings if world.reads(key, note, held)}
        if living[note.row.id] and counts(held.people.authority, note.row):
            assert able >= scope.people, "somebody should read and does not"


@pytest.mark.medium
@pytest.mark.parametrize("seed", range(6))
def test_whoever_should_read_reads_and_nobody_else(seed: int) -> None:
    check(play(seed))


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize("first_seed", range(100, 600, 100))
def test_whoever_should_read_reads_and_nobody_else_in_many_worlds(first_seed: int) -> None:
    for seed in range(first_seed, first_seed + 100):
        check(play(seed, 40))


@pytest.mark.parametrize("seed", range(3))
def test_same_entries_in_any_order_give_the_same_readers_and_keys(seed: int) -> None:
    world = play(seed)
    whole, rows = world.view(None), list(world.rows(None))
    for _ in range(3):
        world.random.shuffle(rows)
        held = empty_catalogue(NETWORK, whole.people)
        for row in [*rows, *rows[:5]]:  # some come twice
            held = held.with_rows([row._replace(disputed=not counts(whole.people.authority, row))])
        for definition_ in SPACES:
            assert readers_of(held, definition_) == readers_of(whole, definition_)
            scope = compartment(held, definition_)
            assert scope == compartment(whole, definition_)
            assert find_good_keys(held, scope) == find_good_keys(whole, scope)
