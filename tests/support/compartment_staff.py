"""The staff of two agencies in a `World`, and ways to write keys and grants exactly as a test needs them."""

from dataclasses import replace
from functools import cache

from keys.sealing import Secret, mask_secret
from ledger.compartments.audiences import draft_grants
from ledger.compartments.encryption import Encryptor, find_body_key, prepare_for_any_writer
from ledger.compartments.key_repair import state
from ledger.compartments.people import people
from ledger.compartments.ring import seal_to
from protocol.compartment import Grantee, definition
from protocol.sealed_body import contents, context_of
from protocol.sealed_keys import Keys, encode_keys, epoch_name, proof_of
from tests.support.compartment_world import World, person
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS

MIA, SCC, NCDC = (ROOTS[name].public for name in ("mia", "scc", "ncdc"))
STAFF = (
    ("mia", "node", "imt-4", "imt-4"),
    ("mia", "officer", "Karimov", "imt-4"),
    ("mia", "officer", "Umarov", "imt-4"),
    ("mia", "admin", "Aliyev", ""),
    ("scc", "node", "scc-hq", ""),
    ("scc", "officer", "Saidova", "imt-4"),
)
TEAM_NODE, KARIMOV, UMAROV, ADMIN, SCC_NODE, SAIDOVA = (person(name).public for _, _, name, _ in STAFF)
STRANGER = person("stranger").public
GUEST = Grantee(MIA, name="Karimov")
PERSONS = definition([GUEST, Grantee(MIA, name="Umarov"), Grantee(SCC, name="Saidova")])
PERSONS_SPACE = PERSONS.space(NETWORK)
OWNED = definition([Grantee(SCC)], owner=SCC, nonce=bytes(16))
HOME, AUDIENCE = definition([GUEST]), definition([Grantee(SCC, name="Saidova")])


def make_staffed_world():
    """Return a world in which everybody has heard of the whole staff."""
    world = World(1, [])
    for certificate in STAFF:
        hire(world, *certificate)
    world.sync_all()
    return world


def hire(world, agency, rank, name, unit="", by=None):
    """Certify a new key, and return it."""
    key = world.join(person(name), name)
    world.certify(agency, key, rank, name, unit, by)
    return key


def people_with_forks(world, forks, endorsed=()):
    everybody = world.view(None).people
    return people(replace(everybody.authority, endorsed=frozenset(endorsed)), everybody.acts, forks)


def share(world, author, row, audience=AUDIENCE, *, key=None, tell=None, record=None):
    """Write a grant of a sealed entry's key, and return the grant's entry. `record` is given if `row` is a step."""
    catalogue = world.view(None)
    key = key or find_body_key(catalogue, world.rings[author], row).key
    encryptor = prepare_for_any_writer(catalogue, world.rings[author], audience, world.entropy)
    grants = draft_grants(encryptor, record or row.id, {row.id: key}, tell)
    return world.sign(author, [*encryptor.drafts, *grants])[-1]


def secret_of(number):
    return Secret(bytes([number]) * 32)


@cache
def name_of(number):
    """Return the name of the key of `PERSONS` that has this number."""
    return epoch_name(secret_of(number), PERSONS_SPACE)


def write_key(world, author, number, *, to=(KARIMOV, UMAROV, SAIDOVA), carries=(), made=()):
    """Write a correct `keys` entry for a numbered key of `PERSONS`. With `made=None`, the author only shares it."""
    secret = secret_of(number)
    keys = Keys(
        name_of(number),
        people={reader: seal_to(secret, author, reader) for reader in to},
        carries={name_of(older): mask_secret(secret_of(older), secret, author, name_of(older)) for older in carries},
        made=made,
        proof=proof_of(secret, author),
    )
    return world.write(author, "keys", encode_keys(keys), PERSONS_SPACE)


def use_keys(world, author, *numbers):
    """Seal an entry under each of these keys of `PERSONS`, and return the entries."""
    world.sign(author, state(world.view(None), PERSONS))
    context, content = context_of(NETWORK, author, PERSONS_SPACE), contents("record", (), b"")
    encryptors = [Encryptor((), PERSONS_SPACE, secret_of(number), context, world.entropy) for number in numbers]
    return world.sign(author, [encryptor.seal(content) for encryptor in encryptors])
