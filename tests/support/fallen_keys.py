"""Histories with revoked officers, fallen admins and settled forks."""

from collections.abc import Callable

from protocol.acts import Act, Approve, Cutoff, Propose, Rekey, Remove, Revoke, Threshold
from sim.machines.founding import key_of
from tests.support.forked_logs import (
    ADMIN,
    ADMINS,
    BRANCHES,
    CERTIFIED,
    MAIN,
    NAME,
    OFFICER,
    OTHER,
    OTHERS,
    ROOTS,
    Chain,
    acts,
    chain,
    officer,
    records,
)

NEW, SPY = key_of(NAME, "mia", "new root"), key_of(NAME, "spy")


def root_log(agency: str, *said: Act) -> Chain:
    return chain(ROOTS[agency], acts(*said))


def cutoff(of: Chain, seq: int) -> Cutoff:
    return Cutoff(of.run.key, seq, of.entries[seq].id)


def officer_revoked() -> list[Chain]:
    return [root_log("mia", CERTIFIED, Revoke(OFFICER.public, 4, MAIN.entries[4].id, "stolen")), ADMINS, MAIN]


def admin_revoked_below_its_certificates() -> list[Chain]:
    return [root_log("mia", CERTIFIED, Revoke(ADMIN.public, 0, ADMINS.entries[0].id, "stolen")), ADMINS, MAIN, OTHERS]


def certified_again() -> list[Chain]:
    revoke = Revoke(ADMIN.public, 0, ADMINS.entries[0].id, "stolen")
    return [root_log("mia", CERTIFIED, revoke, officer(OTHER)), ADMINS, MAIN, OTHERS]


def root_key_replaced() -> list[Chain]:
    thief = root_log("mia", CERTIFIED, officer(SPY), Propose(Threshold(1)))
    change = Rekey("mia", NEW.public, 0, thief.entries[0].id)
    return [thief, ADMINS, MAIN, chain(SPY, records(2, "spy")), *agreed("scc", ("sss", "ncdc"), change)]


def old_proposal_completed() -> list[Chain]:
    """The removal of sss lacks the yes of mia, whose thief gives it; the new key of mia needs the yes of sss."""
    before = root_log("mia", CERTIFIED)
    new = Rekey("mia", NEW.public, 0, before.entries[0].id)
    ncdc = root_log("ncdc", Propose(Remove("sss", ())), Propose(new))
    removal, change = (entry.id for entry in ncdc.entries)
    thief = root_log("mia", CERTIFIED, Approve(removal))
    return [thief, ncdc, root_log("scc", Approve(removal), Approve(change)), root_log("sss", Approve(change)), ADMINS]


def mutual_removal(one: tuple[str, str], other: tuple[str, str]) -> list[Chain]:
    """sss and scc approve the removals proposed by these, in these orders."""
    proposed = {
        "mia": root_log("mia", Propose(Remove("ncdc", ()))),
        "ncdc": root_log("ncdc", Propose(Remove("mia", ()))),
    }
    ids = {name: log.entries[0].id for name, log in proposed.items()}
    votes = [root_log(name, *(Approve(ids[by]) for by in order)) for name, order in (("sss", one), ("scc", other))]
    return [*proposed.values(), *votes]


def mutual_removal_in_one_order() -> list[Chain]:
    return mutual_removal(("mia", "ncdc"), ("mia", "ncdc"))


def mutual_removal_in_two_orders() -> list[Chain]:
    return mutual_removal(("mia", "ncdc"), ("ncdc", "mia"))


def approval_by_a_removed_agency() -> list[Chain]:
    wish = root_log("ncdc", Propose(Threshold(1)))
    mia = root_log("mia", CERTIFIED, Approve(wish.entries[0].id))
    kept = tuple(sorted([cutoff(mia, 0), cutoff(ADMINS, 0), cutoff(MAIN, 4)], key=lambda item: item.key))
    return [wish, mia, ADMINS, MAIN, OTHERS, *agreed("scc", ("sss",), Remove("mia", kept), wish)]


def fork_endorsed() -> list[Chain]:
    branch = BRANCHES["signed"]
    revoke = Revoke(OFFICER.public, 8, branch.entries[8].id, "copied")
    return [root_log("mia", CERTIFIED, revoke), ADMINS, branch, MAIN]


def fork_cut_below() -> list[Chain]:
    return [root_log("mia", CERTIFIED, Revoke(OFFICER.public, 2, MAIN.entries[2].id, "copied")), ADMINS,
            BRANCHES["signed"], MAIN]  # fmt: skip


def agreed(proposer: str, others: tuple[str, ...], change: Rekey | Remove, wish: Chain | None = None) -> list[Chain]:
    """The change proposed and approved; ncdc approves it as well when it has said something before."""
    proposal = root_log(proposer, Propose(change))
    said = proposal.entries[0].id
    votes = [root_log(name, Approve(said)) for name in others]
    return [proposal, *votes, *([chain(ROOTS["ncdc"], acts(Approve(said)), wish, 1)] if wish else [])]


CASES: list[tuple[Callable[[], list[Chain]], set[str]]] = [
    (officer_revoked, {"void"}),
    (admin_revoked_below_its_certificates, {"void", "uncertified"}),
    (certified_again, {"void"}),
    (root_key_replaced, {"void", "uncertified"}),
    (old_proposal_completed, {"void"}),
    (mutual_removal_in_one_order, {"void"}),
    (mutual_removal_in_two_orders, set()),
    (approval_by_a_removed_agency, {"void", "uncertified"}),
    (fork_endorsed, {"fork", "void"}),
    (fork_cut_below, {"fork", "void"}),
]


IDS = [case.__name__ for case, _ in CASES]
