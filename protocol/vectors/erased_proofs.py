"""Proofs of erased texts, for `proof.json` (SPEC.md 16, version 3): good ones, and some that show nothing."""

from collections.abc import Sequence
from dataclasses import replace

from protocol.acts import Certify, Rekey, Remove
from protocol.body import encode_step
from protocol.codec import encode
from protocol.entry import Entry, EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.proof import Proof
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.proof_cast import RECORD, Town
from protocol.vectors.story import admission
from protocol.vectors.vector_cast import filler


class ErasedTown(Town):
    """The town, where scc has a coordinator, too."""

    def __init__(self) -> None:
        super().__init__()
        for who, rank in (("scc chief", "officer"), ("scc node 2", "node")):
            key = signer(who).public
            self.acts.append(self.act("scc", Certify(key, rank, who, "scc", "", ("coordinator",))))

    def erase(self, who: str, *texts: EntryId, ground: str | None = "court") -> Entry:
        """Write an erasure of these texts."""
        return self.write(who, "erasure", encode_erasure(Erasure(tuple(sorted(texts)), ground, "as ordered")))

    def gone(self, first: Entry, *others: Entry, withheld: Sequence[Entry] = ()) -> Proof:
        """The proof that an entry stood there, without its text."""
        proof = self.proof(self.acts, [first, *others], *self.both())
        bare = {first.id, *(one.id for one in withheld)}
        entries = tuple(replace(item, body=None) if item.id in bare else item for item in proof.entries)
        return replace(proof, entries=entries, erased=True)


def sound_erased() -> dict[str, Proof]:
    """All are by people of scc, and attested by nodes of two agencies."""
    town = ErasedTown()
    known = town.record.id
    found = {"an erased record": town.gone(town.record, town.erase("scc", known), town.erase("scc admin", known))}
    town = ErasedTown()
    known = town.record.id
    step = town.write("scc officer", "step", encode_step(known, "comment", {"text": "2"}), [known])
    words = [town.erase(who, known, EntryId(filler("another"))) for who in ("scc chief", "scc admin", "scc chief")]
    found["a record, and a step that went with it, erased by a coordinator who said so twice"] = town.gone(
        town.record, step, *words, withheld=[step]
    )
    town = ErasedTown()
    sealed = town.write("scc officer", "sealed", b"\x01", space=filler("space"))
    words = [town.erase(who, sealed.id) for who in ("scc", "scc chief")]
    found["an erased text that was sealed"] = town.gone(sealed, *words)
    town = ErasedTown()
    cut = town.cutoff("scc", len(town.entries["scc"]))
    town.acts += town.decide(Rekey("scc", signer("scc anew").public, cut.seq, cut.id), "mia", "ncdc")
    words = [town.erase(who, town.record.id) for who in ("scc anew", "scc chief")]
    found["a record that a later root key erased"] = town.gone(town.record, *words)
    return found


def _by_namesake(*, certified_again: bool) -> Proof:
    """An agency under a removed one's code erases a record of that one."""
    town = ErasedTown()
    town.acts += town.decide(admission("sss"), "mia", "scc")
    first = town.certify("sss", "former", "officer", "sss")
    record = town.write("former", "record", RECORD)
    cutoffs = sorted((town.cutoff("sss", 1), town.cutoff("former", 1)), key=lambda cut: cut.key)
    town.acts += [] if certified_again else [first]
    town.acts += town.decide(Remove("sss", tuple(cutoffs)), "mia", "scc")
    town.acts += town.decide(admission("sss", "namesake"), "mia", "scc")
    town.acts += [town.certify("namesake", "former", "officer", "sss")] if certified_again else []
    town.acts.append(town.certify("namesake", "heir", "admin", "sss"))
    return town.gone(record, town.erase("namesake", record.id), town.erase("heir", record.id))


def _erased_keys() -> Proof:
    town = ErasedTown()
    keys = town.write("scc officer", "keys", b"\x80", space=filler("space"))
    return town.gone(keys, town.erase("scc", keys.id), town.erase("scc admin", keys.id))


def refused_erased() -> dict[str, Proof]:
    """Refused because of `record`."""
    town = ErasedTown()
    known = town.record.id
    other = town.write("scc officer", "record", RECORD)
    first, second = town.erase("scc", known), town.erase("scc admin", known)
    apart = encode({"entries": [known], "ground": "court", "reason": "as ordered"})

    def with_(*others: Entry) -> Proof:
        return town.gone(town.record, *others)

    return {
        "an erased text, and nobody erased it": with_(),
        "an erased text, and one key alone erased it": with_(first),
        "an erased text, and one key said it twice": with_(first, town.erase("scc", known)),
        "an erasure of another text": with_(first, second, town.erase("scc chief", other.id)),
        "an erasure that takes it back": with_(first, second, town.erase("scc chief", known, ground=None)),
        "an erasure by another agency": with_(first, town.erase("mia", known)),
        "an erasure by an officer who is no coordinator": with_(first, town.erase("scc officer", known)),
        "an erasure by a node": with_(first, town.erase("scc node 2", known)),
        "an erasure with a space": with_(first, town.write("scc admin", "erasure", apart, space=filler("space"))),
        "an erasure whose body is none": with_(first, second, town.write("scc chief", "erasure", b"\x80")),
        "an erasure without its body": town.gone(town.record, first, second, withheld=[second]),
        "another record among the erasures": with_(first, second, other),
        "an erased act": town.gone(
            town.named(town.acts)[-1], *(town.erase(who, town.acts[-1]) for who in ("scc", "scc admin"))
        ),
        "an erased keys entry": _erased_keys(),
        "an erasure by an agency under a removed one's code": _by_namesake(certified_again=False),
        "an erasure by such an agency, which certified the author again": _by_namesake(certified_again=True),
        "an erasure in a proof of version 1": replace(
            with_(first, second),
            erased=False,
            entries=town.proof(town.acts, [town.record, first]).entries,
            attestations=(),
        ),
    }
