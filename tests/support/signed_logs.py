"""Logs that a test signs entry by entry and then audits. No node admits them, so they may say anything."""

from collections import defaultdict
from functools import cache
from hashlib import sha256
from io import BytesIO

from keys.sealing import mask_secret, seal_secret, sealing_public
from ledger.audit.run import audit_bundle
from ledger.audit.state import Options
from protocol.acts import Approve, Certify, Propose, Revoke, encode_act
from protocol.charter import Agency, Charter
from protocol.compartment import Grantee, circle_space, definition, encode_readers
from protocol.entry import Place, open_row, sign_row
from protocol.frame import Run
from protocol.sealed_body import contents, context_of, seal_content
from protocol.sealed_keys import Keys, circle_pair, encode_keys, epoch_name, proof_of
from tests.support.audit_world import World, bundle, erase
from tests.support.random_acts import consent, key, signer

AGENCIES = ("iib", "mia", "scc")
CHARTER = Charter("exercise", tuple(Agency(code, code.upper(), key(code)) for code in AGENCIES), 2, 0, bytes(16))
NETWORK = CHARTER.network_id
DAY_MS = 86_400_000


class SignedLogs:
    """Keys are called by name, and a root key by its agency's code. Each entry is dated a second after the last."""

    def __init__(self):
        self.now_ms = 20_000 * DAY_MS
        self.entries = {}  # by id
        self._rows = defaultdict(list)
        self._last_entries = {}

    def write(self, author, kind, body, refs=(), space=None, *, is_withheld=False):
        """Sign an entry, and return its id."""
        self.now_ms += 1000
        last = self._last_entries.get(author)
        place = Place(key(author), 0, None) if last is None else last.after
        row = sign_row(
            signer(author), NETWORK, place, kind=kind, body=body, time_ms=self.now_ms, refs=refs, space=space
        )
        entry = open_row(row, place)
        self.entries[entry.id] = self._last_entries[author] = entry
        self._rows[author].append(erase(row) if is_withheld else row)
        return entry.id

    def act(self, author, act, refs=()):
        return self.write(author, "act", encode_act(act), refs)

    def certify(self, author, subject, rank="officer", *, agency="", unit="", roles=(), consents=False, refs=()):
        """Certify a key under its own name. Unless `agency` is given, it is the first word of the author's name."""
        agency = agency or author.split()[0]
        signature = consent(subject, agency) if consents else None
        return self.act(author, Certify(key(subject), rank, subject, agency, unit, roles, signature), refs)

    def revoke(self, author, subject, last_id=None):
        """Make the entries of `subject` void that come after `last_id`, or all of them."""
        seq = 0 if last_id is None else self.entries[last_id].seq
        return self.act(author, Revoke(key(subject), seq, last_id, ""))

    def decide(self, change, proposer, approver):
        return self.act(approver, Approve(self.act(proposer, Propose(change))))

    def define(self, author, *readers, owner=None):
        """State the definition of a compartment, and return its space."""
        compartment = definition(readers, owner and key(owner))
        self.write(author, "readers", encode_readers(compartment))
        return compartment.space(NETWORK)

    def give(self, author, space, word, people=(), *, circles=(), carries=(), broken=(), name=None, made=()):
        """Give the epoch called `word` to people and to circles' keys, with the older epochs in `carries`.

        What is in `broken` gets zeros instead of its secret. For a circle's key, `name` is its public half.
        """
        secret, giver = secret_of(word), key(author)

        def make_box(reader, public):
            return bytes(80) if reader in broken else seal_secret(secret, giver, public)

        carried = {}
        for older_word in carries:
            older_name = epoch_name(secret_of(older_word), space)
            masked = mask_secret(secret_of(older_word), secret, giver, older_name)
            carried[older_name] = bytes(32) if older_word in broken else masked
        keys = Keys(
            name or epoch_name(secret, space),
            {key(person): make_box(person, _sealing_key(person)) for person in people},
            {public: make_box(public, public) for public in circles},
            carried,
            made,
            proof_of(secret, giver),
        )
        return self.write(author, "keys", encode_keys(keys), space=space)

    def give_circle_key(self, author, readers, word, people):
        """Give people the key of the circle `readers`, and return its public half."""
        space = circle_space(NETWORK, readers.agency, readers.unit)
        public = circle_pair(secret_of(word), space).public
        self.give(author, space, word, people, name=public)
        return public

    def seal(self, author, space, word, kind="record", body=b"\x80", refs=()):
        """Write an entry that is sealed under the epoch called `word`, and return its id."""
        return self.write(author, "sealed", seal_body(author, space, word, kind, body), refs, space)

    def audit(self, reader=None):
        """Audit a bundle of all logs, with the key of `reader` if there is one."""
        runs = [Run(key(author), 0, None, tuple(rows)) for author, rows in self._rows.items()]
        stream = BytesIO(bundle(World({}), runs, NETWORK))
        return audit_bundle(stream, CHARTER, Options(key=reader and signer(reader)))


def circle(agency, unit=""):
    return Grantee(key(agency), unit)


def secret_of(word):
    return sha256(word.encode()).digest()


def seal_body(author, space, word, kind="record", body=b"\x80"):
    context = context_of(NETWORK, key(author), space)
    return seal_content(contents(kind, (), body), secret_of(word), space, context, bytes)


def ids_of_kind(findings, kind):
    """Return the sorted ids of the entries that have a finding of this kind."""
    return sorted(finding.id for finding in findings if finding.kind == kind)


def kinds_and_ids(findings):
    return sorted((finding.kind, finding.id) for finding in findings)


@cache
def _sealing_key(person):
    return sealing_public(key(person))
