"""Logs with several branches, and the keys that certify and revoke them."""

from dataclasses import dataclass
from itertools import pairwise
from random import Random

from keys.signing import SigningKey
from ledger.entries.ingest import Outcome
from ledger.entries.ledger import Ledger, create
from protocol.acts import Act, Certify, encode_act
from protocol.body import encode_record
from protocol.codec import encode, unpack_row
from protocol.entry import Entry, Place, open_row
from protocol.frame import Run
from sim.machines.disk import MemoryStorage
from sim.machines.founding import AGENCIES, found, key_of, sign_run

NAME = "standing tests"
CHARTER = found(NAME)
ROOTS = {agency: key_of(NAME, agency) for agency in AGENCIES}
ADMIN, OFFICER, OTHER = (key_of(NAME, name) for name in ("admin", "officer", "other"))
EMPTY = create(MemoryStorage(), CHARTER)


@dataclass(frozen=True)
class Chain:
    """Entries of one key, one after another, each admissible up to where it is cut."""

    run: Run
    entries: tuple[Entry, ...]

    def part(self, first: int, end: int) -> Run:
        prev = self.entries[first - 1].id if first else None
        return Run(self.run.key, first, prev, self.run.rows[first:end])


def chain(signer: SigningKey, drafts: list[tuple[str, bytes]], before: "Chain | None" = None, at: int = 0) -> Chain:
    """`drafts` signed after the first `at` entries of `before`."""
    rows: list[bytes] = list(before.run.rows[:at]) if before else []
    place = before.entries[at - 1].after if before and at else Place(signer.public, 0, None)
    rows += sign_run(EMPTY.charter, signer, place, drafts, 1).rows
    return whole(signer, rows)


def whole(signer: SigningKey, rows: list[bytes]) -> Chain:
    entries, place = [], Place(signer.public, 0, None)
    for row in rows:
        entries.append(open_row(row, place))
        place = entries[-1].after
    return Chain(Run(signer.public, 0, None, tuple(rows)), tuple(entries))


def records(count: int, text: str) -> list[tuple[str, bytes]]:
    return [("record", encode_record("intel", {"n": n, "text": text})) for n in range(count)]


def acts(*bodies: Act) -> list[tuple[str, bytes]]:
    return [("act", encode_act(act)) for act in bodies]


def officer(key: SigningKey) -> Certify:
    return Certify(key.public, "officer", "o", "mia", "", ("officer",))


def spoil(chain_: Chain, signer: SigningKey, at: int) -> Chain:
    """The same with a signature that fails at `at`; what follows is signed anew, so it is authentic all the same."""
    rows = list(chain_.run.rows[:at])
    fields = unpack_row(chain_.run.rows[at])
    rows.append(encode([*fields[:5], bytes(64)]))
    place = whole(signer, rows).entries[-1].after
    rest = [(entry.kind, entry.body or b"") for entry in chain_.entries[at + 1 :]]
    return whole(signer, rows + list(sign_run(EMPTY.charter, signer, place, rest, 1).rows))


CERTIFIED = Certify(ADMIN.public, "admin", "a", "mia", "", ("admin",))


MAIN = chain(OFFICER, records(12, "main"))


BRANCHES = {
    "signed": chain(OFFICER, records(8, "branch"), MAIN, 5),
    "spoilt": spoil(chain(OFFICER, records(8, "spoilt"), MAIN, 7), OFFICER, 7),
}


ADMINS = chain(ADMIN, acts(officer(OFFICER), officer(OTHER)))


OTHERS = chain(OTHER, records(4, "other"))


def admit(ledger: Ledger, run: Run) -> Outcome:
    result = ledger.commit([(run,)])
    ledger.apply(result)
    assert result.outcomes[0].refused is None, result.outcomes[0].refused
    return result.outcomes[0]


def settle(ledger: Ledger, chains: list[Chain], rng: Random) -> Ledger:
    """Offer all chains, cut and shuffled, again and again until nothing has changed three times."""
    same = 0
    while same < 3:
        before = (ledger.root(), ledger.heads.fingerprint())
        parts: list[Run] = []
        for item in chains:
            cuts = sorted({0, len(item.entries), *rng.sample(range(len(item.entries) + 1), min(2, len(item.entries)))})
            ends = [end for end in cuts if end == 0 or item.entries[end - 1].signature != bytes(64)]
            parts += [item.part(first, end) for first, end in pairwise(ends)]
        rng.shuffle(parts)
        for run in parts:
            admit(ledger, run)
        same = same + 1 if (ledger.root(), ledger.heads.fingerprint()) == before else 0
    return ledger
