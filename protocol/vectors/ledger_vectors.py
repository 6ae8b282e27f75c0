"""Cases for `ledger.json`: small ledgers as bundles, and which entries count in each (SPEC.md 4.4.5 and more).

The expected values are written out here, log by log, not computed.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from hashlib import sha256

from keys.signing import PublicKey, SigningKey
from protocol.acts import (
    Act,
    Admit,
    Approve,
    Certify,
    Change,
    Cutoff,
    Propose,
    Rekey,
    Remove,
    Revoke,
    Threshold,
    Unit,
    encode_act,
)
from protocol.body import encode_record
from protocol.bundle import BundleWriter
from protocol.card import consent_bytes
from protocol.charter import Agency
from protocol.codec import pack, unpack_row
from protocol.entry import Entry, EntryId, NetworkId, Place, open_row, sign_row
from protocol.frame import Run, encode_frame
from protocol.merkle import tree_root
from protocol.message import Fork, Frame
from protocol.team import encode_team, team
from protocol.vectors.vector_cast import AGENCIES, NETWORK, ROOTS, T0, Case, seeded


@dataclass
class Script:
    """Builds a small ledger by signing entries one after another.

    Keys are referred to by name (see `signer`). An agency's code is the name of its root key.
    """

    entries: dict[str, list[tuple[Entry, bytes]]] = field(default_factory=dict)
    forks: list[Fork] = field(default_factory=list)
    # The time of new entries. If None, the entry at seq n is dated n seconds after T0.
    now_ms: int | None = field(default=None, init=False)
    network: NetworkId = field(default=NETWORK, init=False)

    def write(
        self,
        who: str,
        kind: str,
        body: bytes,
        refs: Sequence[EntryId] = (),
        at: int | None = None,
        space: bytes | None = None,
    ) -> Entry:
        """Sign an entry, append it to the log of `who`, and return it.

        With `at`, the entry follows the first `at` entries on another branch, and is not appended.
        """
        log = self.entries.setdefault(who, [])
        earlier = log if at is None else log[:at]
        key = signer(who)
        place = earlier[-1][0].after if earlier else Place(key.public, 0, None)
        time_ms = T0 + 1000 * len(earlier) if self.now_ms is None else self.now_ms
        row = sign_row(key, self.network, place, kind=kind, body=body, time_ms=time_ms, refs=sorted(refs), space=space)
        entry = open_row(row, place)
        if at is None:
            log.append((entry, row))
        return entry

    def spoilt(self, who: str, kind: str, body: bytes, refs: Sequence[EntryId] = ()) -> Entry:
        """Append an entry with an invalid signature to the log of `who`, and return it."""
        log = self.entries.setdefault(who, [])
        place = log[-1][0].after if log else Place(signer(who).public, 0, None)
        time_ms = T0 + 1000 * len(log)
        row = sign_row(signer(who), NETWORK, place, kind=kind, body=body, time_ms=time_ms, refs=sorted(refs))
        row = bytes(pack([*unpack_row(row)[:5], bytes(64)]))
        log.append((open_row(row, place), row))
        return log[-1][0]

    def act(self, who: str, act: Act, refs: Sequence[EntryId] = ()) -> EntryId:
        """Let `who` sign an act, and return its id."""
        return self.write(who, "act", encode_act(act), refs).id

    def certify(self, who: str, subject: str, rank: str, agency: str, *, consenting: bool = False) -> EntryId:
        """Let `who` certify `subject` with this rank in `agency`, and return the act's id."""
        key = signer(subject)
        consent = key.sign(consent_bytes(agency)) if consenting else None
        return self.act(who, Certify(key.public, rank, subject, agency, "", (), consent))

    def records(self, who: str, count: int) -> list[Entry]:
        """Let `who` write `count` sample records, and return them."""
        body = encode_record("sitrep", {"text": "calm"})
        return [self.write(who, "record", body) for _ in range(count)]

    def cutoff(self, whose: str, count: int) -> Cutoff:
        """Return the cutoff that keeps the first `count` entries of the log of `whose`."""
        key = signer(whose).public
        return Cutoff(key, count - 1, self.entries[whose][count - 1][0].id) if count else Cutoff(key, 0, None)

    def revoke(self, who: str, whose: str, count: int) -> EntryId:
        """Let `who` revoke the key `whose`, keeping its first `count` entries. Return the act's id."""
        cutoff = self.cutoff(whose, count)
        return self.act(who, Revoke(cutoff.key, cutoff.seq, cutoff.id, "lost"))

    def decide(self, change: Change, *voters: str, refs: Sequence[EntryId] = ()) -> list[EntryId]:
        """Let the first voter propose `change` and the others approve it, and return the ids of their acts.

        Each approval names all the earlier votes in its refs.
        """
        votes = [self.act(voters[0], Propose(change), refs)]
        for voter in voters[1:]:
            votes.append(self.act(voter, Approve(votes[0]), (*refs, *votes)))
        return votes

    def fork(self, who: str, at: int) -> None:
        """Sign a second entry at seq `at` of the log of `who`, and add the fork proof to `forks`."""
        rival = self.write(who, "record", encode_record("sitrep", {"text": "not so calm"}), at=at)
        original = self.entries[who][at][0]
        first, second = sorted((original, rival), key=lambda entry: entry.id)
        self.forks.append(Fork((first.header, first.signature), (second.header, second.signature), (), ()))

    def case(
        self, name: str, counts: dict[str, int], standing: dict[str, str], sent: dict[str, int] | None = None
    ) -> Case:
        """Return a case of `ledger.json` with the bundle, the ledger root, and the expected sizes and ranks.

        `counts` is how many entries of a log count, and `sent` how many are in the bundle. Both default to the whole
        log. `standing` maps the name of a key to its rank.
        """
        sent = sent or {}
        counts = {who: len(log) for who, log in self.entries.items()} | counts
        parts: list[bytes] = []
        writer = BundleWriter(parts.append, NETWORK)
        for fork in self.forks:
            writer.add(fork)
        order = sorted(self.entries, key=lambda who: (who not in AGENCIES, "admin" not in who, who))
        for number, who in enumerate(order):
            rows = [row for _, row in self.entries[who][: sent.get(who)]]
            run = Run(signer(who).public, 0, None, tuple(rows))
            writer.add(Frame(number, encode_frame([run], compress=False)))
        writer.close()
        keys = {who: signer(who).public for who in self.entries}
        sizes = sorted((keys[who], who, counts[who]) for who in self.entries)
        root = tree_root(self._hash_leaf(key, who, size) for key, who, size in sizes if size)
        return {
            "name": name,
            "hex": b"".join(parts).hex(),
            "root": root.hex(),
            "logs": [[key.hex(), size, len(self.entries[who][: sent.get(who)])] for key, who, size in sizes],
            "standing": {signer(who).public.hex(): rank for who, rank in sorted(standing.items())},
        }

    def _hash_leaf(self, key: PublicKey, who: str, size: int) -> bytes:
        """Return the leaf of the ledger's Merkle tree for the first `size` entries of a log."""
        log_root = tree_root(entry.id for entry, _ in self.entries[who][:size])
        return sha256(b"\x00" + key + size.to_bytes(8, "big") + log_root).digest()


def signer(who: str) -> SigningKey:
    """Return the signing key with this name: a founder's root key, or else a key derived from the name."""
    return ROOTS[who] if who in ROOTS else seeded(who)


def _make_officer_cases() -> Iterator[Case]:
    """Yield cases in which officers are certified and revoked."""
    script = Script()
    script.certify("mia", "officer one", "officer", "mia", consenting=True)
    script.records("officer one", 3)
    yield script.case("an officer with a certificate", {}, {"officer one": "officer"})

    script = Script()
    script.certify("mia", "officer one", "officer", "mia")
    script.records("officer one", 4)
    script.revoke("mia", "officer one", 2)
    yield script.case("a stolen officer's key: void after the cutoff", {"officer one": 2}, {"officer one": "officer"})
    script.revoke("mia", "officer one", 1)
    yield script.case("of two cutoffs the lower counts", {"officer one": 1}, {"officer one": "officer"})
    script.revoke("mia", "officer one", 0)
    yield script.case("a cutoff at nothing is the lowest", {"officer one": 0}, {"officer one": "officer"})

    script = Script()
    script.certify("mia", "officer one", "officer", "mia")
    script.records("officer one", 2)
    script.revoke("scc", "officer one", 0)
    yield script.case("another agency's revocation has no effect", {}, {"officer one": "officer"})


def _make_admin_cases() -> Iterator[Case]:
    """Yield cases about admins' certificates, and about an officer's consent."""
    script = Script()
    script.certify("mia", "admin one", "admin", "mia")
    script.certify("admin one", "officer one", "officer", "mia")
    script.certify("admin one", "officer two", "officer", "mia")
    script.records("officer one", 2)
    script.records("officer two", 2)
    script.revoke("mia", "admin one", 1)
    yield script.case(
        "a revoked admin's later certificate falls",
        {"admin one": 1, "officer two": 0},
        {"admin one": "admin", "officer one": "officer"},
    )
    script.certify("mia", "officer two", "officer", "mia")
    yield script.case(
        "and counts again when the agency certifies",
        {"admin one": 1},
        {"admin one": "admin", "officer one": "officer", "officer two": "officer"},
    )

    script = Script()
    script.certify("mia", "admin one", "admin", "mia")
    script.certify("admin one", "officer one", "officer", "scc")
    script.certify("admin one", "admin two", "admin", "mia")
    script.records("officer one", 1)
    yield script.case("an admin certifies no admin, nor for others", {"officer one": 0}, {"admin one": "admin"})

    script = Script()
    script.certify("mia", "officer one", "officer", "mia", consenting=True)
    script.certify("scc", "officer one", "officer", "scc")
    script.revoke("scc", "officer one", 0)
    script.records("officer one", 2)
    yield script.case("who consented to one agency is not another's", {}, {"officer one": "officer"})


def _make_council_cases() -> Iterator[Case]:
    """Yield cases in which the council admits or removes an agency, or replaces a root key."""
    script = Script()
    script.certify("mia", "officer one", "officer", "mia")
    script.certify("mia", "officer two", "officer", "mia")  # The thief signs this.
    script.records("officer one", 1)
    script.records("officer two", 1)
    script.decide(Admit(Agency("sss", "Agency SSS", signer("sss").public)), "mia", "scc")  # The thief casts mia's vote.
    cutoff = script.cutoff("mia", 1)
    script.decide(Rekey("mia", signer("mia anew").public, cutoff.seq, cutoff.id), "scc", "ncdc")
    script.certify("mia anew", "officer three", "officer", "mia")
    script.records("officer three", 1)
    yield script.case(
        "a stolen root key: the council cuts it and names a new one",
        {"mia": 1, "officer two": 0},
        {"mia anew": "agency", "officer one": "officer", "officer three": "officer"},
    )

    script = Script()
    votes = script.decide(Admit(Agency("sss", "Agency SSS", signer("sss").public)), "mia", "scc")
    script.certify("sss", "officer one", "officer", "sss")
    script.records("officer one", 2)
    script.decide(Threshold(3), "sss", "mia", refs=votes)
    yield script.case("an admitted agency certifies and votes", {}, {"sss": "agency", "officer one": "officer"})

    script = Script()
    script.act("mia", Propose(Admit(Agency("sss", "Agency SSS", signer("sss").public))))
    script.certify("sss", "officer one", "officer", "sss")
    script.records("officer one", 1)
    yield script.case("one yes of two admits nobody", {"sss": 0, "officer one": 0}, {})

    script = Script()
    script.certify("mia", "officer one", "officer", "mia")
    script.certify("mia", "officer two", "officer", "mia")
    script.records("officer one", 3)
    script.records("officer two", 3)
    cutoffs = tuple(sorted((script.cutoff("officer one", 2), script.cutoff("mia", 2)), key=lambda cutoff: cutoff.key))
    votes = script.decide(Admit(Agency("sss", "Agency SSS", signer("sss").public)), "mia", "scc")
    script.decide(Remove("mia", cutoffs), "scc", "ncdc", refs=votes)
    yield script.case(
        "a removed agency: its keys are cut as named, the others wholly",
        {"mia": 2, "officer one": 2, "officer two": 0},
        {"officer one": "officer", "officer two": "officer"},
    )


def _make_fork_cases() -> Iterator[Case]:
    """Forked logs."""
    script = Script()
    script.certify("mia", "officer one", "officer", "mia")
    script.records("officer one", 3)
    script.fork("officer one", 1)
    yield script.case(
        "a fork: what lies below it counts", {"officer one": 1}, {"officer one": "officer"}, {"officer one": 1}
    )
    yield script.case("a fork whose disputed branch is in the bundle", {"officer one": 1}, {"officer one": "officer"})
    script.revoke("mia", "officer one", 3)
    yield script.case("a fork, and a cutoff that endorses this branch", {}, {"officer one": "officer"})
    script.revoke("mia", "officer one", 1)
    yield script.case("a lower cutoff, below the fork", {"officer one": 1}, {"officer one": "officer"})

    script = Script()
    script.certify("mia", "officer one", "officer", "mia")
    script.records("officer one", 3)
    script.fork("officer one", 1)
    rival = script.write("officer one", "record", encode_record("sitrep", {"text": "not so calm"}), at=1)
    script.act("mia", Revoke(rival.key, 1, rival.id, "copied"))
    yield script.case("a fork of which the endorsed branch is not here", {"officer one": 1}, {"officer one": "officer"})


def _make_unit_cases() -> Iterator[Case]:
    """Yield cases about the titles of units, and about which agencies may speak for a unit."""
    script = Script()
    script.act("mia", Unit("mia-hq", "Headquarters", ("UZ-TK",)))
    script.act("scc", Unit("mia-hq", "Disbanded", ()))
    script.certify("scc", "admin scc", "admin", "scc", consenting=True)
    script.act("admin scc", Unit("imt-4", "Team 4, by an admin", ()))
    script.act("scc", Unit("imt-4", "Team 4", ("UZ-SU",)))
    script.act("scc", Unit("ncdc", "Not theirs", ()))
    case = script.case("a unit is called as its own agency says", {}, {"admin scc": "admin"})
    yield case | {"units": {"imt-4": ["Team 4", ["UZ-SU"]], "mia-hq": ["Headquarters", ["UZ-TK"]]}}

    script.act("mia", Unit("imt-4", "Disbanded", ("UZ-QA",)))
    script.write("mia", "team", encode_team(team("imt-4", [ROOTS["mia"].public, ROOTS["scc"].public])))
    case = script.case("of a joint team every agency's word stands", {}, {"admin scc": "admin"})
    yield case | {
        "units": {
            "imt-4": ["Disbanded (mia); Team 4 (scc)", ["UZ-QA", "UZ-SU"]],
            "mia-hq": ["Headquarters", ["UZ-TK"]],
        },
        "speaks": [  # [the writer's agency, the unit addressed, the agencies that speak for it]
            ["scc", "mia-hq", ["mia"]],
            ["mia", "scc", ["scc"]],
            ["mia", "imt-4", ["mia", "scc"]],
            ["scc", "imt-4", ["mia", "ncdc", "scc"]],
            ["mia", "imt-5", ["mia", "ncdc", "scc"]],
        ],
    }


def ledgers() -> tuple[str, list[Case], list[Case]]:
    """Return the description and the basic cases of `ledger.json` (SPEC.md 4.4).

    The network is that of `charter.json`: mia, ncdc and scc, with a threshold of two.
    """
    about = (
        "SPEC.md 4.4. Bundles of the network in charter.json. `logs`: key, how many entries count, how many are in the"
        " bundle; `root` is the ledger root; `standing` the rank of each key that has one, the founders' root keys left"
        " out."
    )
    return (
        about,
        [
            *_make_officer_cases(),
            *_make_admin_cases(),
            *_make_council_cases(),
            *_make_fork_cases(),
            *_make_unit_cases(),
        ],
        [],
    )
