"""Ledgers whose council, or whose certificates, are easily misread: more cases for `ledger.json`.

Each tells at least one wrong reading of SPEC.md 4.4 from the right one: `tests/interop/misreadings.txt` lists
them. What is expected is written down by hand, as in `protocol/vectors/ledger_vectors.py`.
"""

from collections.abc import Iterator

from keys.moved import keep_moved_names
from protocol.acts import Admit, Approve, Certify, Change, Propose, Rekey, Remove, Threshold, encode_act
from protocol.card import consent_bytes
from protocol.charter import Agency
from protocol.entry import EntryId
from protocol.vectors.ledger_vectors import Script, ledgers, signer
from protocol.vectors.vector_cast import Case, filler


class CouncilTown(Script):
    """A network of more agencies than three: mia and scc admit them, and all agree on the threshold."""

    def __init__(self, *names: str, threshold: int = 2) -> None:
        super().__init__()
        self.seen: list[EntryId] = []  # the refs for later acts
        for name in names:
            self.pass_(Admit(Agency(name, f"Agency {name.upper()}", signer(name).public)), "mia", "scc")
        if threshold != 2:
            self.pass_(Threshold(threshold), "mia", "scc")

    def pass_(self, change: Change, *voters: str) -> list[EntryId]:
        """Pass a change, naming the previous one in its refs."""
        said = self.decide(change, *voters, refs=self.seen[-1:])
        self.seen += said
        return said

    def propose(self, who: str, change: Change, *refs: EntryId) -> EntryId:
        """A proposal, and its author's yes."""
        return self.act(who, Propose(change), [*self.seen[-1:], *refs])

    def approve(self, who: str, proposal: EntryId, *refs: EntryId) -> EntryId:
        """A yes."""
        return self.act(who, Approve(proposal), [*self.seen[-1:], *refs])

    def rekey(self, agency: str, count: int) -> Rekey:
        """A new root key for an agency, of whose old one `count` entries stay."""
        cut = self.cutoff(agency, count)
        return Rekey(agency, signer(f"{agency} anew").public, cut.seq, cut.id)

    def staff(self, root: str, officer: str, agency: str) -> None:
        """An officer who writes: whether that counts shows whose root key it is."""
        self.certify(root, officer, "officer", agency, consenting=True)
        self.records(officer, 2)


def _disowned() -> Iterator[Case]:
    """Cases in which agencies vote with a key and later declare it stolen."""
    one = CouncilTown("sss")
    one.staff("sss", "officer two", "sss")
    removal = one.propose("ncdc", Remove("sss", ()))
    kept = len(one.entries["mia"])
    theft = one.approve("mia", removal)
    new = one.propose("ncdc", one.rekey("mia", kept), theft)
    one.approve("sss", new)
    one.staff("mia anew", "officer three", "mia")
    yield one.case(
        "a stolen key completes an old proposal: its yes is disowned by a later word",
        {"mia": kept},
        {"sss": "agency", "mia anew": "agency", "officer two": "officer", "officer three": "officer"},
    )

    one = CouncilTown("sss", "mod", threshold=3)
    one.staff("sss", "officer two", "sss")
    removal = one.propose("ncdc", Remove("sss", ()))
    kept = len(one.entries["mia"])
    theft = one.approve("mia", removal)
    new = one.propose("ncdc", one.rekey("mia", kept), theft)
    last = one.approve("mod", new, one.approve("sss", new))
    one.approve("scc", removal, last)
    one.staff("mia anew", "officer three", "mia")
    yield one.case(
        "a yes stays disowned once the change that cuts it has passed",
        {"mia": kept},
        {"sss": "agency", "mod": "agency", "mia anew": "agency", "officer two": "officer", "officer three": "officer"},
    )

    for swapped in (False, True):
        one = CouncilTown("sss", threshold=3)
        one.staff("mia", "officer one", "mia")
        one.staff("ncdc", "officer two", "ncdc")
        kept = len(one.entries["mia"])
        cuts = one.cutoff("ncdc", 1), one.cutoff("mia", kept)
        of_ncdc, of_mia = one.propose("mia", Remove("ncdc", cuts[:1])), one.propose("ncdc", Remove("mia", cuts[1:]))
        for voter, turned in (("scc", False), ("sss", swapped)):
            for proposal in (of_mia, of_ncdc) if turned else (of_ncdc, of_mia):
                one.approve(voter, proposal)
        if swapped:
            yield one.case(
                "two agencies ask for each other's removal, and the others differ in their last word",
                {},
                {"sss": "agency", "officer one": "officer", "officer two": "officer"},
            )
        else:
            yield one.case(
                "two agencies ask for each other's removal: the later word of the others passes",
                {"mia": kept, "officer one": 0},
                {"sss": "agency", "officer one": "officer", "officer two": "officer"},
            )


def _rekeyed() -> Iterator[Case]:
    """New root keys that race votes, removals, and their own cutoffs."""
    one = CouncilTown("sss")
    one.staff("sss", "officer two", "sss")
    removal = one.propose("ncdc", Remove("sss", ()))
    kept = len(one.entries["mia"])
    new = one.propose("ncdc", one.rekey("mia", kept))
    renewed = one.propose("scc", one.rekey("ncdc", len(one.entries["ncdc"])), new)
    theft = one.approve("mia", removal, one.approve("sss", renewed))
    one.approve("sss", new, theft)
    one.staff("mia anew", "officer three", "mia")
    yield one.case(
        "a yes is disowned also by a key that was replaced since",
        {"mia": kept},
        {
            "sss": "agency",
            "ncdc anew": "agency",
            "mia anew": "agency",
            "officer two": "officer",
            "officer three": "officer",
        },
    )

    one = CouncilTown("sss")
    admission = one.propose("sss", Admit(Agency("mod", "Agency MOD", signer("mod").public)))
    one.pass_(Remove("sss", (one.cutoff("sss", 1),)), "mia", "ncdc")
    one.approve("mia", admission)
    one.staff("mod", "officer one", "mod")
    yield one.case("the yes of an agency that has left is none", {"mod": 0, "officer one": 0}, {"sss": "agency"})

    one = CouncilTown("sss")
    one.staff("sss", "officer two", "sss")
    cuts = tuple(sorted((one.cutoff("sss", 0), one.cutoff("officer two", 1)), key=lambda cut: cut.key))
    removal = one.propose("mia", Remove("sss", cuts))
    renewed = one.approve("ncdc", one.propose("scc", one.rekey("sss", 1)))
    one.staff("sss anew", "officer three", "sss")
    one.approve("scc", removal, renewed)
    yield one.case(
        "a removal that does not know of the new root key cuts that one wholly, and not the old one",
        {"officer two": 1, "sss anew": 0, "officer three": 0},
        {"sss": "agency", "sss anew": "agency", "officer two": "officer"},
    )

    one = CouncilTown()
    one.staff("scc", "officer one", "scc")
    own = one.propose("scc", one.rekey("scc", 1))
    one.approve("ncdc", own, one.approve("mia", own))
    one.staff("scc anew", "officer two", "scc")
    yield one.case(
        "a circle: a new root key cuts the proposal that made it. Nothing passes, and the cutoff holds",
        {"scc": 1, "scc anew": 0, "officer two": 0},
        {"officer one": "officer"},
    )
    one.approve("ncdc", one.propose("mia", one.rekey("scc", 1)))
    yield one.case(
        "and the others give the agency its new key",
        {"scc": 1},
        {"scc anew": "agency", "officer one": "officer", "officer two": "officer"},
    )

    one = CouncilTown("sss")
    one.staff("scc", "officer one", "scc")
    one.staff("ncdc", "officer two", "ncdc")
    ends = {"scc": len(one.entries["scc"]), "ncdc": len(one.entries["ncdc"])}
    last: tuple[EntryId, ...] = ()
    for name, count in ends.items():
        cut = one.cutoff(name, count)
        own = one.propose(name, Rekey(name, signer("one for both").public, cut.seq, cut.id), *last)
        last = (one.approve("sss", own, one.approve("mia", own)),)
    one.staff("one for both", "officer three", "scc")
    yield one.case(
        "a circle: two agencies want one new root key, and each proposal cuts itself. All cutoffs of the circle hold",
        {**ends, "one for both": 0, "officer three": 0},
        {"sss": "agency", "officer one": "officer", "officer two": "officer"},
    )


def _consents() -> Iterator[Case]:
    """Cases in which several agencies certify one key."""
    for consenting, said in ((True, "with its consent"), (False, "without")):
        for rank in ("node", "admin"):
            if rank == "admin" and not consenting:
                continue  # then nothing tells whose it is but the order of ranks
            one = Script()
            one.certify("scc", "admin one", "admin", "scc", consenting=consenting)
            one.certify("admin one", "officer one", "officer", "scc", consenting=True)
            one.records("officer one", 2)
            one.certify("mia", "officer one", rank, "mia")
            one.revoke("mia", "officer one", 0)
            yield one.case(
                f"whom an admin, certified {said}, certifies with consent is not another agency's {rank}",
                {},
                {"admin one": "admin", "officer one": "officer"},
            )

    one = Script()
    one.certify("mia", "admin one", "admin", "mia", consenting=True)
    one.certify("admin one", "officer one", "officer", "mia", consenting=True)
    one.revoke("mia", "admin one", 0)
    one.certify("scc", "officer one", "node", "scc")
    one.records("officer one", 2)
    yield one.case(
        "a consent in a void certificate says nothing", {"admin one": 0}, {"admin one": "admin", "officer one": "node"}
    )

    one = Script()
    key = signer("officer one")
    given = Certify(key.public, "officer", "one", "mia", "", (), key.sign(consent_bytes("mia")))
    one.write("mia", "act", encode_act(given), space=filler("compartment"))
    one.records("officer one", 1)
    yield one.case("an act with a space says nothing", {"officer one": 0}, {})


def ledgers_and_councils() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 4.4: whole ledgers of the network in charter.json."""
    about, plain, _ = ledgers()
    return about, [*plain, *_disowned(), *_rekeyed(), *_consents()], []


keep_moved_names(__name__)
