"""More cases for `ledger.json`, each of which tests one sentence of SPEC.md 4.4.

The expected results are written out here, not computed.
"""

from collections.abc import Iterator
from dataclasses import replace

from protocol.acts import Certify, Rekey, Revoke, Threshold, Unit
from protocol.card import consent_bytes
from protocol.codec import encode
from protocol.entry import EntryId
from protocol.team import encode_team, team
from tests.vectors.fixtures.council import ledgers_and_councils
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.story import Story, admission
from tests.vectors.fixtures.vector_cast import ROOTS, Case, new_root_name


def _delay_next_act(story: Story, who: str, count: int) -> None:
    """Write `count` proposals that cannot pass, so that the next act of `who` comes later in the reading order."""
    for _ in range(count):
        story.propose(who, Threshold(64))


def _make_reused_code_cases() -> Iterator[Case]:
    """Yield cases in which an agency is admitted under the code of a removed agency."""
    ranks = {"agency": "sss, namesake", "officer": "ali"}
    story = Story("sss")
    story.staff("sss", "ali", "sss")
    story.records("ali", 1)
    story.pass_(story.removal("sss", {"sss": 1, "ali": 2}), "mia", "scc")
    story.pass_(admission("sss", "namesake"), "mia", "scc")
    yield story.counts("a code is used again: the former agency's cutoffs stay", {"ali": 2}, **ranks)
    story.revoke("namesake", "ali", 1)
    yield story.counts("a code is used again: the new agency revokes the former one's officer", {"ali": 1}, **ranks)
    story.pass_(story.removal("sss", {"namesake": 1}), "mia", "scc")
    yield story.counts("a code is used again: a second removal cuts the first agency's keys", {"ali": 0}, **ranks)

    story = Story("sss")
    proposal = story.propose("sss", admission("mod"))
    story.pass_(story.removal("sss", {"sss": 1}), "mia", "scc")
    story.pass_(admission("sss", "namesake"), "mia", "scc")
    story.approve("ncdc", proposal)
    yield story.counts("a code is used again: the former agency's yes counts again", {}, agency="sss, namesake, mod")


def _make_order_cases() -> Iterator[Case]:
    """Yield cases in which two admissions compete for one code. The one that is read first passes."""
    story = Story()
    _delay_next_act(story, "mia", 4)
    late = story.propose("mia", admission("sss"))
    early = story.propose("ncdc", admission("sss", "namesake"), story.propose("ncdc", Threshold(64)))
    story.approve("scc", early)
    story.approve("scc", late)
    yield story.counts("an act is read after the earlier acts of its log", {}, agency="namesake")

    story = Story("mod")
    votes = {
        story.approve("scc", story.propose("mia", admission("sss"))): "sss",
        story.approve("mod", story.propose("ncdc", admission("sss", "namesake"))): "namesake",
    }
    yield story.counts("of two acts of one height the smaller id is read first", {}, agency=f"mod, {votes[min(votes)]}")


def _make_change_cases() -> Iterator[Case]:
    """Yield cases about who may vote, and about changes that cannot pass."""
    story = Story("sss")
    story.staff("sss", "ali", "sss")
    story.approve("sss", story.propose("mia", story.removal("sss", {})))
    yield story.counts("an agency has no vote on its own removal", {}, agency="sss", officer="ali")

    story = Story()
    story.staff("scc", "ali", "scc")
    story.approve("scc", story.propose("mia", story.rekey("scc", 0)))
    yield story.counts("an agency has no vote on its own root key", {}, officer="ali")

    story = Story()
    story.pass_(Threshold(4), "mia", "scc")
    story.pass_(admission("sss"), "mia", "scc")
    yield story.counts("the threshold cannot exceed the number of members", {}, agency="sss")
    story.pass_(Threshold(4), "mia", "scc")
    story.pass_(admission("mod"), "mia", "scc", "ncdc")
    yield story.counts("the threshold can equal the number of members", {}, agency="sss")

    story = Story("sss")
    story.staff("ncdc", "ali", "ncdc")
    story.pass_(story.removal("sss", {}), "mia", "scc")
    story.pass_(admission("mod", "sss"), "mia", "scc")
    story.pass_(admission("mod"), "mia", "scc")
    story.pass_(Rekey("ncdc", signer("sss").public, 0, None), "mia", "scc")
    yield story.counts("a former root key never becomes one again", {}, agency="sss, mod", officer="ali")

    story = Story()
    lower = story.pass_(Threshold(1), "mia", "scc")[0]
    story.pass_(Threshold(2), "mia")
    story.approve("ncdc", lower)
    story.propose("ncdc", admission("sss"))
    yield story.counts("a proposal passes only once", {})


def _stage_theft(story: Story, *later_voters: str) -> tuple[EntryId, Rekey]:
    """Let ncdc propose to remove sss, and let `later_voters` and a thief of mia's root key approve.

    Return the id of the thief's vote, and a change of mia's root key whose cutoff lies before that vote.
    """
    story.staff("sss", "ali", "sss")
    removal = story.propose("ncdc", story.removal("sss", {}))
    rekey = story.rekey("mia", len(story.entries["mia"]))
    _delay_next_act(story, "mia", 3)
    return story.approve("mia", removal, *(story.approve(who, removal) for who in later_voters)), rekey


def _make_disowned_vote_cases() -> Iterator[Case]:
    """Yield cases for each condition under which a vote is disowned."""
    story = Story("sss", "mod")
    theft, rekey = _stage_theft(story)
    story.approve("mod", story.propose("ncdc", rekey, theft))
    story.approve("sss", story.propose("scc", story.removal("mod", {"mod": 1})))
    yield story.counts("an agency that has left still supports a change", {}, agency="sss, mod", officer="ali")

    removed = {"sss": 0, "ali": 0}
    story = Story("sss", "mod", threshold=3)
    theft, rekey = _stage_theft(story, "scc")
    proposal = story.propose("ncdc", rekey, theft)
    story.approve("mod", proposal)
    yield story.counts("support is measured by the threshold of the moment", removed, agency="sss, mod")
    story.approve("mia", proposal)
    yield story.counts("the agency concerned does not support a change", removed, agency="sss, mod")

    story = Story("mod")
    story.staff("mod", "ali", "mod")
    removal = story.propose("ncdc", story.removal("mod", {}))
    story.seen.append(story.approve("sss", removal))
    story.pass_(admission("sss"), "mia", "scc")
    story.approve("mod", story.propose("ncdc", story.rekey("sss", 1), story.approve("sss", removal)))
    yield story.counts(
        "a yes from before the key was a root key does not shield a later one",
        {"sss": 1},
        agency=f"mod, sss, {new_root_name('sss')}",
        officer="ali",
    )

    story = Story("mod", threshold=3)
    proposal = story.propose("ncdc", admission("sss"))
    story.seen.append(story.approve("mia", proposal))
    new_root = story.rekey("mia", len(story.entries["mia"]))
    story.pass_(new_root, "ncdc", "scc", "mod")
    story.approve("scc", proposal)
    yield story.counts("a yes before the cutoff outlives its root key", {}, agency=f"mod, {new_root_name('mia')}, sss")


def _make_root_key_cases() -> Iterator[Case]:
    """Yield cases with votes by root keys that have been replaced or are about to be."""
    story = Story()
    _delay_next_act(story, "mia", 4)
    story.approve("mia", story.propose("ncdc", admission("sss")))
    story.pass_(story.rekey("mia", 5), "scc", "ncdc")
    yield story.counts(
        "a root key that is replaced by then has no vote, even below its cutoff", {}, agency=new_root_name("mia")
    )

    story = Story()
    proposal = story.propose("mia", admission("sss"))
    story.pass_(story.rekey("mia", 1), "scc", "ncdc")
    story.approve(new_root_name("mia"), proposal)
    yield story.counts("two root keys of one agency are one vote", {}, agency=new_root_name("mia"))

    story = Story("mod")
    story.approve("mia", story.propose("mod", admission("sss")))
    impossible = replace(story.rekey("mia", 1), key=ROOTS["scc"].public)
    story.pass_(impossible, "ncdc", "scc", "mia")
    yield story.counts("a key does not disown its own yes", {}, agency="mod, sss")

    story = Story("sss")
    theft, rekey = _stage_theft(story)
    story.approve("sss", story.propose("ncdc", rekey, theft))
    story.approve("ncdc", story.entries["ncdc"][0][0].id)
    yield story.counts(
        "a second yes does not undo a disowning", {"mia": 1}, agency=f"sss, {new_root_name('mia')}", officer="ali"
    )


def _make_branch_cases() -> Iterator[Case]:
    """Yield cases with both branches of a fork in one bundle, and with invalid signatures."""
    for endorsed in (False, True):
        story = Story()
        story.hire("mia", "ali", "officer", "mia")
        story.records("ali", 1)
        story.spoilt("ali", "record", b"\x80")
        story.records("ali", 1)
        if endorsed:
            story.branch("ali", 1)
            story.records("ali", 1)
        story.revoke("mia", "ali", 2)
        name = "a fork whose other branch is signed badly at the cutoff" if endorsed else "a badly signed cutoff entry"
        yield story.counts(name, {"ali": 1 + endorsed}, officer="ali") | {"faults": ["signature"]}

    story = Story()
    story.staff("mia", "ali", "mia")
    story.revoke("mia", "ali", 2)
    first_branch = story.entries["ali"]
    story.branch("ali", 1)
    story.write("ali", "record", b"\x80")
    story.revoke("mia", "ali", 2)
    story.entries["ali"] = min(first_branch, story.entries["ali"], key=lambda log: log[1][0].id)
    yield story.counts("a fork with a cutoff on each branch at one seq: the smaller id counts", {}, officer="ali")

    story = Story()
    story.hire("mia", "chief", "admin", "mia")
    story.records("chief", 1)
    story.staff("chief", "bek", "mia")
    story.branch("chief", 1)
    story.staff("chief", "ali", "mia")
    yield story.counts("acts above a fork say nothing", {"chief": 1, "ali": 0, "bek": 0}, admin="chief")
    story.revoke("mia", "chief", 2)
    yield story.counts("the acts on the endorsed branch of a fork count", {"bek": 0}, admin="chief", officer="ali")

    story = Story()
    story.staff("mia", "ali", "mia")
    story.records("ali", 1)
    story.fork("ali", 2)
    story.fork("ali", 1)
    yield story.counts("of two forks the lower counts", {"ali": 1}, officer="ali")

    story = Story()
    raised = story.propose("scc", Threshold(3))
    story.records("mia", 2)
    story.branch("mia", 1)
    story.approve("mia", raised)
    story.pass_(story.rekey("mia", 2), "scc", "ncdc")
    yield story.counts(
        "a fork whose branch would undo its own endorsement, in a cycle", {"mia": 1}, agency=new_root_name("mia")
    )


def _make_rank_cases() -> Iterator[Case]:
    """Yield cases about which of several certificates and revocations takes precedence."""
    admins = {"admin": "chief, deputy"}
    smaller, greater = sorted(("chief", "deputy"), key=lambda who: signer(who).public)
    story = Story()
    for who in (smaller, greater):
        story.hire("mia", who, "admin", "mia")
    story.revoke(greater, smaller, 0)
    story.staff(smaller, "ali", "mia")
    yield story.counts("an admin cannot revoke an admin", {}, officer="ali", **admins)
    story.hire(greater, "ali", "officer", "mia")
    story.hire(smaller, "ali", "node", "mia")
    yield story.counts("the smaller certifier decides, by its later certificate", {}, node="ali", **admins)
    story.hire("mia", "ali", "officer", "mia")
    story.revoke(greater, "ali", 1)
    yield story.counts("a root key decides before an admin, who may revoke", {"ali": 1}, officer="ali", **admins)

    story = Story()
    story.act("mia", Revoke(signer("ali").public, 0, None, ""))
    story.staff("mia", "ali", "mia")
    yield story.counts("a revocation holds for a later certificate", {"ali": 0}, officer="ali")

    story = Story()
    story.hire("mia", "chief", "admin", "mia")
    story.staff("chief", "ali", "mia")
    ali = signer("ali")
    story.act("scc", Certify(ali.public, "node", "ali", "scc", "", (), ali.sign(consent_bytes("mia"))))
    yield story.counts("a consent holds for one agency only", {}, admin="chief", officer="ali")
    unknown = encode({"act": "retire", "subject": ali.public})
    story.write("ali", "act", unknown)
    story.write("chief", "act", encode({"act": 7}))
    yield story.counts("an officer's strange act, and a body that is no act", {}, admin="chief", officer="ali")
    story.write("chief", "act", unknown)
    yield story.counts("an admin's unknown act", {}, admin="chief", officer="ali") | {"faults": ["unknown-act"]}
    story.revoke("mia", "chief", 2)
    yield story.counts("an unknown act after a cutoff", {"chief": 2}, admin="chief", officer="ali")


def _make_unit_cases() -> Iterator[Case]:
    """Yield cases about which agency owns a unit, and which agencies form a joint team."""
    story = Story("mia-air")
    for title in ("Old", "Airport"):
        story.act("mia-air", Unit("mia-air-1", title, ()))
    story.act("mia", Unit("mia-air-1", "Not theirs", ()))
    story.act("scc", Unit("miami", "Liaison", ()))
    units = {"mia-air-1": ["Airport", []], "miami": ["Liaison", []]}
    yield story.counts("the longest code before a hyphen owns a unit", {}, agency="mia-air") | {"units": units}

    story = Story()
    story.hire("mia", "ali", "officer", "mia")

    def write_team(who: str, codes: str, *saw: EntryId) -> EntryId:
        """Let `who` state that the agencies in `codes` form the team imt-4, and return the entry's id."""
        roots = [ROOTS[code].public for code in codes.split()]
        return story.write(who, "team", encode_team(team("imt-4", roots, saw))).id

    first, second = write_team("mia", "mia scc"), write_team("mia", "mia ncdc")
    write_team("ali", "scc")
    write_team("scc", "scc", first)
    case = story.counts("a joint team is what all of an agency's entries name", {}, officer="ali")
    yield case | {"speaks": [["mia", "imt-4", ["mia"]]]}
    write_team("mia", "ncdc scc", first, second)
    case = story.counts("a team entry replaces those that it saw", {}, officer="ali")
    yield case | {"speaks": [["mia", "imt-4", ["ncdc", "scc"]]]}


def make_ledger_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `ledger.json` (SPEC.md 4.4)."""
    about, cases, _ = ledgers_and_councils()
    about += (
        " Of a log with two branches, the first in the bundle is the one whose entries are numbered in `logs`."
        " `faults`: what an audit finds besides `fork` and `uncertified`."
    )
    groups = (
        _make_reused_code_cases,
        _make_order_cases,
        _make_change_cases,
        _make_disowned_vote_cases,
        _make_root_key_cases,
        _make_branch_cases,
        _make_rank_cases,
        _make_unit_cases,
    )
    return about, [*cases, *(case for group in groups for case in group())], []
