"""More cases for `ledger.json`: ledgers whose votes or certificates are easy to misinterpret.

Each case distinguishes the right reading of SPEC.md 4.4 from at least one wrong reading.
`tests/interop/misreadings.txt` lists those. The expected results are written out here, as in `ledger_vectors.py`.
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
    """A script that starts with mia and scc admitting the agencies in `names` and setting `threshold`."""

    def __init__(self, *names: str, threshold: int = 2) -> None:
        super().__init__()
        self.seen: list[EntryId] = []  # The votes so far. Later acts name the last one in their refs.
        for name in names:
            self.pass_(Admit(Agency(name, f"Agency {name.upper()}", signer(name).public)), "mia", "scc")
        if threshold != 2:
            self.pass_(Threshold(threshold), "mia", "scc")

    def pass_(self, change: Change, *voters: str) -> list[EntryId]:
        """Let the first voter propose `change` and the others approve it, and return the ids of their acts.

        The acts name the last vote on the previous change in their refs.
        """
        votes = self.decide(change, *voters, refs=self.seen[-1:])
        self.seen += votes
        return votes

    def propose(self, who: str, change: Change, *refs: EntryId) -> EntryId:
        """Write a proposal, which is also its author's vote in favour, and return its id."""
        return self.act(who, Propose(change), [*self.seen[-1:], *refs])

    def approve(self, who: str, proposal: EntryId, *refs: EntryId) -> EntryId:
        """Write a vote in favour of `proposal`, and return its id."""
        return self.act(who, Approve(proposal), [*self.seen[-1:], *refs])

    def rekey(self, agency: str, count: int) -> Rekey:
        """Return the change that gives `agency` a new root key and keeps `count` entries of the old one."""
        cutoff = self.cutoff(agency, count)
        return Rekey(agency, signer(f"{agency} anew").public, cutoff.seq, cutoff.id)

    def staff(self, root: str, officer: str, agency: str) -> None:
        """Let `root` certify an officer, who then writes two records.

        Whether these records count shows whether `root` is accepted as a root key of `agency`.
        """
        self.certify(root, officer, "officer", agency, consenting=True)
        self.records(officer, 2)


def _make_disowned_vote_cases() -> Iterator[Case]:
    """Yield cases in which agencies vote with a key and later declare it stolen."""
    town = CouncilTown("sss")
    town.staff("sss", "officer two", "sss")
    removal = town.propose("ncdc", Remove("sss", ()))
    kept_count = len(town.entries["mia"])
    theft = town.approve("mia", removal)
    rekey_proposal = town.propose("ncdc", town.rekey("mia", kept_count), theft)
    town.approve("sss", rekey_proposal)
    town.staff("mia anew", "officer three", "mia")
    yield town.case(
        "a stolen key completes an old proposal: its yes is disowned by a later word",
        {"mia": kept_count},
        {"sss": "agency", "mia anew": "agency", "officer two": "officer", "officer three": "officer"},
    )

    town = CouncilTown("sss", "mod", threshold=3)
    town.staff("sss", "officer two", "sss")
    removal = town.propose("ncdc", Remove("sss", ()))
    kept_count = len(town.entries["mia"])
    theft = town.approve("mia", removal)
    rekey_proposal = town.propose("ncdc", town.rekey("mia", kept_count), theft)
    last = town.approve("mod", rekey_proposal, town.approve("sss", rekey_proposal))
    town.approve("scc", removal, last)
    town.staff("mia anew", "officer three", "mia")
    yield town.case(
        "a yes stays disowned once the change that cuts it has passed",
        {"mia": kept_count},
        {"sss": "agency", "mod": "agency", "mia anew": "agency", "officer two": "officer", "officer three": "officer"},
    )

    for swapped in (False, True):
        town = CouncilTown("sss", threshold=3)
        town.staff("mia", "officer one", "mia")
        town.staff("ncdc", "officer two", "ncdc")
        kept_count = len(town.entries["mia"])
        cutoffs = town.cutoff("ncdc", 1), town.cutoff("mia", kept_count)
        of_ncdc = town.propose("mia", Remove("ncdc", cutoffs[:1]))
        of_mia = town.propose("ncdc", Remove("mia", cutoffs[1:]))
        for voter, is_reversed in (("scc", False), ("sss", swapped)):
            for proposal in (of_mia, of_ncdc) if is_reversed else (of_ncdc, of_mia):
                town.approve(voter, proposal)
        if swapped:
            yield town.case(
                "two agencies ask for each other's removal, and the others differ in their last word",
                {},
                {"sss": "agency", "officer one": "officer", "officer two": "officer"},
            )
        else:
            yield town.case(
                "two agencies ask for each other's removal: the later word of the others passes",
                {"mia": kept_count, "officer one": 0},
                {"sss": "agency", "officer one": "officer", "officer two": "officer"},
            )


def _make_rekey_cases() -> Iterator[Case]:
    """Yield cases in which new root keys race with votes, removals and their own cutoffs."""
    town = CouncilTown("sss")
    town.staff("sss", "officer two", "sss")
    removal = town.propose("ncdc", Remove("sss", ()))
    kept_count = len(town.entries["mia"])
    rekey_proposal = town.propose("ncdc", town.rekey("mia", kept_count))
    renewed = town.propose("scc", town.rekey("ncdc", len(town.entries["ncdc"])), rekey_proposal)
    theft = town.approve("mia", removal, town.approve("sss", renewed))
    town.approve("sss", rekey_proposal, theft)
    town.staff("mia anew", "officer three", "mia")
    yield town.case(
        "a yes is disowned also by a key that was replaced since",
        {"mia": kept_count},
        {
            "sss": "agency",
            "ncdc anew": "agency",
            "mia anew": "agency",
            "officer two": "officer",
            "officer three": "officer",
        },
    )

    town = CouncilTown("sss")
    admission = town.propose("sss", Admit(Agency("mod", "Agency MOD", signer("mod").public)))
    town.pass_(Remove("sss", (town.cutoff("sss", 1),)), "mia", "ncdc")
    town.approve("mia", admission)
    town.staff("mod", "officer one", "mod")
    yield town.case("the yes of an agency that has left is none", {"mod": 0, "officer one": 0}, {"sss": "agency"})

    town = CouncilTown("sss")
    town.staff("sss", "officer two", "sss")
    cutoffs = tuple(sorted((town.cutoff("sss", 0), town.cutoff("officer two", 1)), key=lambda cutoff: cutoff.key))
    removal = town.propose("mia", Remove("sss", cutoffs))
    renewed = town.approve("ncdc", town.propose("scc", town.rekey("sss", 1)))
    town.staff("sss anew", "officer three", "sss")
    town.approve("scc", removal, renewed)
    yield town.case(
        "a removal that does not know of the new root key cuts that one wholly, and not the old one",
        {"officer two": 1, "sss anew": 0, "officer three": 0},
        {"sss": "agency", "sss anew": "agency", "officer two": "officer"},
    )

    town = CouncilTown()
    town.staff("scc", "officer one", "scc")
    own_proposal = town.propose("scc", town.rekey("scc", 1))
    town.approve("ncdc", own_proposal, town.approve("mia", own_proposal))
    town.staff("scc anew", "officer two", "scc")
    yield town.case(
        "a circle: a new root key cuts the proposal that made it. Nothing passes, and the cutoff holds",
        {"scc": 1, "scc anew": 0, "officer two": 0},
        {"officer one": "officer"},
    )
    town.approve("ncdc", town.propose("mia", town.rekey("scc", 1)))
    yield town.case(
        "and the others give the agency its new key",
        {"scc": 1},
        {"scc anew": "agency", "officer one": "officer", "officer two": "officer"},
    )

    town = CouncilTown("sss")
    town.staff("scc", "officer one", "scc")
    town.staff("ncdc", "officer two", "ncdc")
    ends = {"scc": len(town.entries["scc"]), "ncdc": len(town.entries["ncdc"])}
    last: tuple[EntryId, ...] = ()
    for name, count in ends.items():
        cutoff = town.cutoff(name, count)
        own_proposal = town.propose(name, Rekey(name, signer("one for both").public, cutoff.seq, cutoff.id), *last)
        last = (town.approve("sss", own_proposal, town.approve("mia", own_proposal)),)
    town.staff("one for both", "officer three", "scc")
    yield town.case(
        "a circle: two agencies want one new root key, and each proposal cuts itself. All cutoffs of the circle hold",
        {**ends, "one for both": 0, "officer three": 0},
        {"sss": "agency", "officer one": "officer", "officer two": "officer"},
    )


def _make_consent_cases() -> Iterator[Case]:
    """Yield cases in which several agencies certify the same key."""
    for consenting, label in ((True, "with its consent"), (False, "without")):
        for rank in ("node", "admin"):
            if rank == "admin" and not consenting:
                continue  # Without consent, only the order of ranks would decide which agency the key belongs to.
            script = Script()
            script.certify("scc", "admin one", "admin", "scc", consenting=consenting)
            script.certify("admin one", "officer one", "officer", "scc", consenting=True)
            script.records("officer one", 2)
            script.certify("mia", "officer one", rank, "mia")
            script.revoke("mia", "officer one", 0)
            yield script.case(
                f"whom an admin, certified {label}, certifies with consent is not another agency's {rank}",
                {},
                {"admin one": "admin", "officer one": "officer"},
            )

    script = Script()
    script.certify("mia", "admin one", "admin", "mia", consenting=True)
    script.certify("admin one", "officer one", "officer", "mia", consenting=True)
    script.revoke("mia", "admin one", 0)
    script.certify("scc", "officer one", "node", "scc")
    script.records("officer one", 2)
    yield script.case(
        "a consent in a void certificate says nothing", {"admin one": 0}, {"admin one": "admin", "officer one": "node"}
    )

    script = Script()
    key = signer("officer one")
    certificate = Certify(key.public, "officer", "one", "mia", "", (), key.sign(consent_bytes("mia")))
    script.write("mia", "act", encode_act(certificate), space=filler("compartment"))
    script.records("officer one", 1)
    yield script.case("an act with a space says nothing", {"officer one": 0}, {})


def ledgers_and_councils() -> tuple[str, list[Case], list[Case]]:
    """Return the description and cases of `ledger_vectors.py`, extended by the council cases (SPEC.md 4.4)."""
    about, basic_cases, _ = ledgers()
    return about, [*basic_cases, *_make_disowned_vote_cases(), *_make_rekey_cases(), *_make_consent_cases()], []


keep_moved_names(__name__)
