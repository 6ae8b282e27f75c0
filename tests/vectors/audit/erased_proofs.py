"""Valid and refused proofs of erased texts, for `proof.json` (SPEC.md 16, version 3)."""

from collections.abc import Sequence
from dataclasses import replace

from protocol.acts import Certify, Rekey, Remove
from protocol.body import encode_step
from protocol.codec import encode
from protocol.entry import Entry, EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.proof import Proof
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.proof_cast import RECORD, Town
from tests.vectors.fixtures.story import admission
from tests.vectors.fixtures.vector_cast import filler, new_root_name


class ErasedTown(Town):
    """A `Town` in which scc also has an officer and a node with the role of coordinator."""

    def __init__(self) -> None:
        super().__init__()
        for who, rank in (("scc chief", "officer"), ("scc node 2", "node")):
            key = signer(who).public
            self.acts.append(self.act("scc", Certify(key, rank, who, "scc", "", ("coordinator",))))

    def erase(self, who: str, *texts: EntryId, ground: str | None = "court") -> Entry:
        """Let `who` order these texts erased. With `ground` None, the entry withdraws an order instead."""
        return self.write(who, "erasure", encode_erasure(Erasure(tuple(sorted(texts)), ground, "as ordered")))

    def gone(self, first: Entry, *others: Entry, withheld: Sequence[Entry] = ()) -> Proof:
        """Return a proof that the entry `first` existed, without its body.

        `others` are its steps and the erasure orders. The bodies of the entries in `withheld` are left out too.
        """
        proof = self.proof(self.acts, [first, *others], *self.both())
        withheld_ids = {first.id, *(entry.id for entry in withheld)}
        entries = tuple(replace(item, body=None) if item.id in withheld_ids else item for item in proof.entries)
        return replace(proof, entries=entries, erased=True)


def sound_erased() -> dict[str, Proof]:
    """Return valid proofs of erased texts by case name. All are by people of scc, and attested by two agencies."""
    town = ErasedTown()
    record_id = town.record.id
    proofs = {
        "an erased record": town.gone(town.record, town.erase("scc", record_id), town.erase("scc admin", record_id))
    }
    town = ErasedTown()
    record_id = town.record.id
    step = town.write("scc officer", "step", encode_step(record_id, "comment", {"text": "2"}), [record_id])
    orders = [town.erase(who, record_id, EntryId(filler("another"))) for who in ("scc chief", "scc admin", "scc chief")]
    proofs["a record, and a step that went with it, erased by a coordinator who said so twice"] = town.gone(
        town.record, step, *orders, withheld=[step]
    )
    town = ErasedTown()
    sealed = town.write("scc officer", "sealed", b"\x01", space=filler("space"))
    orders = [town.erase(who, sealed.id) for who in ("scc", "scc chief")]
    proofs["an erased text that was sealed"] = town.gone(sealed, *orders)
    town = ErasedTown()
    cutoff = town.cutoff("scc", len(town.entries["scc"]))
    town.acts += town.decide(Rekey("scc", signer(new_root_name("scc")).public, cutoff.seq, cutoff.id), "mia", "ncdc")
    orders = [town.erase(who, town.record.id) for who in (new_root_name("scc"), "scc chief")]
    proofs["a record that a later root key erased"] = town.gone(town.record, *orders)
    return proofs


def _make_namesake_proof(*, certified_again: bool) -> Proof:
    """Return a proof in which an agency that reuses a removed agency's code erases a record of the removed one."""
    town = ErasedTown()
    town.acts += town.decide(admission("sss"), "mia", "scc")
    certificate = town.certify("sss", "former", "officer", "sss")
    record = town.write("former", "record", RECORD)
    cutoffs = sorted((town.cutoff("sss", 1), town.cutoff("former", 1)), key=lambda cutoff: cutoff.key)
    town.acts += [] if certified_again else [certificate]
    town.acts += town.decide(Remove("sss", tuple(cutoffs)), "mia", "scc")
    town.acts += town.decide(admission("sss", "namesake"), "mia", "scc")
    town.acts += [town.certify("namesake", "former", "officer", "sss")] if certified_again else []
    town.acts.append(town.certify("namesake", "heir", "admin", "sss"))
    return town.gone(record, town.erase("namesake", record.id), town.erase("heir", record.id))


def _make_erased_keys_proof() -> Proof:
    """Return a proof that claims the erasure of a `keys` entry, which cannot be erased."""
    town = ErasedTown()
    keys = town.write("scc officer", "keys", b"\x80", space=filler("space"))
    return town.gone(keys, town.erase("scc", keys.id), town.erase("scc admin", keys.id))


def refused_erased() -> dict[str, Proof]:
    """Return proofs of erased texts that must be refused with the reason `record`, by case name."""
    town = ErasedTown()
    record_id = town.record.id
    other = town.write("scc officer", "record", RECORD)
    first, second = town.erase("scc", record_id), town.erase("scc admin", record_id)
    erasure_body = encode({"entries": [record_id], "ground": "court", "reason": "as ordered"})

    def proof_with(*others: Entry) -> Proof:
        return town.gone(town.record, *others)

    return {
        "an erased text, and nobody erased it": proof_with(),
        "an erased text, and one key alone erased it": proof_with(first),
        "an erased text, and one key said it twice": proof_with(first, town.erase("scc", record_id)),
        "an erasure of another text": proof_with(first, second, town.erase("scc chief", other.id)),
        "an erasure that takes it back": proof_with(first, second, town.erase("scc chief", record_id, ground=None)),
        "an erasure by another agency": proof_with(first, town.erase("mia", record_id)),
        "an erasure by an officer who is no coordinator": proof_with(first, town.erase("scc officer", record_id)),
        "an erasure by a node": proof_with(first, town.erase("scc node 2", record_id)),
        "an erasure with a space": proof_with(
            first, town.write("scc admin", "erasure", erasure_body, space=filler("space"))
        ),
        "an erasure whose body is none": proof_with(first, second, town.write("scc chief", "erasure", b"\x80")),
        "an erasure without its body": town.gone(town.record, first, second, withheld=[second]),
        "another record among the erasures": proof_with(first, second, other),
        "an erased act": town.gone(
            town.named(town.acts)[-1], *(town.erase(who, town.acts[-1]) for who in ("scc", "scc admin"))
        ),
        "an erased keys entry": _make_erased_keys_proof(),
        "an erasure by an agency under a removed one's code": _make_namesake_proof(certified_again=False),
        "an erasure by such an agency, which certified the author again": _make_namesake_proof(certified_again=True),
        "an erasure in a proof of version 1": replace(
            proof_with(first, second),
            erased=False,
            entries=town.proof(town.acts, [town.record, first]).entries,
            attestations=(),
        ),
    }
