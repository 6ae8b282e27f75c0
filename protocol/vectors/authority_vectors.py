"""Cases for `ledger.json` that each hold one sentence of SPEC.md 4.4 to its meaning. No code decides the outcomes."""

from collections.abc import Iterator
from dataclasses import replace

from protocol.acts import Certify, Rekey, Revoke, Threshold, Unit
from protocol.card import consent_bytes
from protocol.codec import encode
from protocol.entry import EntryId
from protocol.team import encode_team, team
from protocol.vectors.council_vectors import ledgers_and_councils
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.story import Story, admission
from protocol.vectors.vector_cast import ROOTS, Case


def _delay(one: Story, who: str, count: int) -> None:
    """Proposals that cannot pass: they put the agency's next act later in the order."""
    for _ in range(count):
        one.propose(who, Threshold(64))


def _codes() -> Iterator[Case]:
    """An agency that is admitted under a removed one's code."""
    ranks = {"agency": "sss, namesake", "officer": "ali"}
    one = Story("sss")
    one.staff("sss", "ali", "sss")
    one.records("ali", 1)
    one.pass_(one.removal("sss", {"sss": 1, "ali": 2}), "mia", "scc")
    one.pass_(admission("sss", "namesake"), "mia", "scc")
    yield one.counts("a code is used again: the former agency's cutoffs stay", {"ali": 2}, **ranks)
    one.revoke("namesake", "ali", 1)
    yield one.counts("a code is used again: the new agency revokes the former one's officer", {"ali": 1}, **ranks)
    one.pass_(one.removal("sss", {"namesake": 1}), "mia", "scc")
    yield one.counts("a code is used again: a second removal cuts the first agency's keys", {"ali": 0}, **ranks)

    one = Story("sss")
    proposal = one.propose("sss", admission("mod"))
    one.pass_(one.removal("sss", {"sss": 1}), "mia", "scc")
    one.pass_(admission("sss", "namesake"), "mia", "scc")
    one.approve("ncdc", proposal)
    yield one.counts("a code is used again: the former agency's yes counts again", {}, agency="sss, namesake, mod")


def _order() -> Iterator[Case]:
    """Two admissions compete for one code: the one that is read first passes."""
    one = Story()
    _delay(one, "mia", 4)
    late = one.propose("mia", admission("sss"))
    early = one.propose("ncdc", admission("sss", "namesake"), one.propose("ncdc", Threshold(64)))
    one.approve("scc", early)
    one.approve("scc", late)
    yield one.counts("an act is read after the earlier acts of its log", {}, agency="namesake")

    one = Story("mod")
    votes = {
        one.approve("scc", one.propose("mia", admission("sss"))): "sss",
        one.approve("mod", one.propose("ncdc", admission("sss", "namesake"))): "namesake",
    }
    yield one.counts("of two acts of one height the smaller id is read first", {}, agency=f"mod, {votes[min(votes)]}")


def _changes() -> Iterator[Case]:
    """Who votes, and what cannot be done."""
    one = Story("sss")
    one.staff("sss", "ali", "sss")
    one.approve("sss", one.propose("mia", one.removal("sss", {})))
    yield one.counts("an agency has no vote on its own removal", {}, agency="sss", officer="ali")

    one = Story()
    one.staff("scc", "ali", "scc")
    one.approve("scc", one.propose("mia", one.rekey("scc", 0)))
    yield one.counts("an agency has no vote on its own root key", {}, officer="ali")

    one = Story()
    one.pass_(Threshold(4), "mia", "scc")
    one.pass_(admission("sss"), "mia", "scc")
    yield one.counts("the threshold cannot exceed the number of members", {}, agency="sss")
    one.pass_(Threshold(4), "mia", "scc")
    one.pass_(admission("mod"), "mia", "scc", "ncdc")
    yield one.counts("the threshold can equal the number of members", {}, agency="sss")

    one = Story("sss")
    one.staff("ncdc", "ali", "ncdc")
    one.pass_(one.removal("sss", {}), "mia", "scc")
    one.pass_(admission("mod", "sss"), "mia", "scc")
    one.pass_(admission("mod"), "mia", "scc")
    one.pass_(Rekey("ncdc", signer("sss").public, 0, None), "mia", "scc")
    yield one.counts("a former root key never becomes one again", {}, agency="sss, mod", officer="ali")

    one = Story()
    lower = one.pass_(Threshold(1), "mia", "scc")[0]
    one.pass_(Threshold(2), "mia")
    one.approve("ncdc", lower)
    one.propose("ncdc", admission("sss"))
    yield one.counts("a proposal passes only once", {})


def _theft(one: Story, *also: str) -> tuple[EntryId, Rekey]:
    """Ncdc proposes to remove sss, and a thief of mia's key approves. Returns that yes, and the change that cuts it."""
    one.staff("sss", "ali", "sss")
    removal, rekey = one.propose("ncdc", one.removal("sss", {})), one.rekey("mia", len(one.entries["mia"]))
    _delay(one, "mia", 3)
    return one.approve("mia", removal, *(one.approve(who, removal) for who in also)), rekey


def _disowned() -> Iterator[Case]:
    """The conditions under which a yes is disowned."""
    one = Story("sss", "mod")
    theft, rekey = _theft(one)
    one.approve("mod", one.propose("ncdc", rekey, theft))
    one.approve("sss", one.propose("scc", one.removal("mod", {"mod": 1})))
    yield one.counts("an agency that has left still supports a change", {}, agency="sss, mod", officer="ali")

    removed = {"sss": 0, "ali": 0}
    one = Story("sss", "mod", threshold=3)
    theft, rekey = _theft(one, "scc")
    proposal = one.propose("ncdc", rekey, theft)
    one.approve("mod", proposal)
    yield one.counts("support is measured by the threshold of the moment", removed, agency="sss, mod")
    one.approve("mia", proposal)
    yield one.counts("the agency concerned does not support a change", removed, agency="sss, mod")

    one = Story("mod")
    one.staff("mod", "ali", "mod")
    removal = one.propose("ncdc", one.removal("mod", {}))
    one.seen.append(one.approve("sss", removal))
    one.pass_(admission("sss"), "mia", "scc")
    one.approve("mod", one.propose("ncdc", one.rekey("sss", 1), one.approve("sss", removal)))
    yield one.counts(
        "a yes from before the key was a root key does not shield a later one",
        {"sss": 1},
        agency="mod, sss, sss anew",
        officer="ali",
    )

    one = Story("mod", threshold=3)
    proposal = one.propose("ncdc", admission("sss"))
    one.seen.append(one.approve("mia", proposal))
    kept = one.rekey("mia", len(one.entries["mia"]))
    one.pass_(kept, "ncdc", "scc", "mod")
    one.approve("scc", proposal)
    yield one.counts("a yes before the cutoff outlives its root key", {}, agency="mod, mia anew, sss")


def _root_keys() -> Iterator[Case]:
    """Votes by keys that are replaced, or are to be."""
    one = Story()
    _delay(one, "mia", 4)
    one.approve("mia", one.propose("ncdc", admission("sss")))
    one.pass_(one.rekey("mia", 5), "scc", "ncdc")
    yield one.counts("a root key that is replaced by then has no vote, even below its cutoff", {}, agency="mia anew")

    one = Story()
    proposal = one.propose("mia", admission("sss"))
    one.pass_(one.rekey("mia", 1), "scc", "ncdc")
    one.approve("mia anew", proposal)
    yield one.counts("two root keys of one agency are one vote", {}, agency="mia anew")

    one = Story("mod")
    one.approve("mia", one.propose("mod", admission("sss")))
    impossible = replace(one.rekey("mia", 1), key=ROOTS["scc"].public)
    one.pass_(impossible, "ncdc", "scc", "mia")
    yield one.counts("a key does not disown its own yes", {}, agency="mod, sss")

    one = Story("sss")
    theft, rekey = _theft(one)
    one.approve("sss", one.propose("ncdc", rekey, theft))
    one.approve("ncdc", one.entries["ncdc"][0][0].id)
    yield one.counts("a second yes does not undo a disowning", {"mia": 1}, agency="sss, mia anew", officer="ali")


def _branches() -> Iterator[Case]:
    """Both branches of a fork in one bundle, and entries that are signed badly."""
    for endorsed in (False, True):
        one = Story()
        one.hire("mia", "ali", "officer", "mia")
        one.records("ali", 1)
        one.spoilt("ali", "record", b"\x80")
        one.records("ali", 1)
        if endorsed:
            one.branch("ali", 1)
            one.records("ali", 1)
        one.revoke("mia", "ali", 2)
        name = "a fork whose other branch is signed badly at the cutoff" if endorsed else "a badly signed cutoff entry"
        yield one.counts(name, {"ali": 1 + endorsed}, officer="ali") | {"faults": ["signature"]}

    one = Story()
    one.staff("mia", "ali", "mia")
    one.revoke("mia", "ali", 2)
    first = one.entries["ali"]
    one.branch("ali", 1)
    one.write("ali", "record", b"\x80")
    one.revoke("mia", "ali", 2)
    one.entries["ali"] = min(first, one.entries["ali"], key=lambda log: log[1][0].id)
    yield one.counts("a fork with a cutoff on each branch at one seq: the smaller id counts", {}, officer="ali")

    one = Story()
    one.hire("mia", "chief", "admin", "mia")
    one.records("chief", 1)
    one.staff("chief", "bek", "mia")
    one.branch("chief", 1)
    one.staff("chief", "ali", "mia")
    yield one.counts("acts above a fork say nothing", {"chief": 1, "ali": 0, "bek": 0}, admin="chief")
    one.revoke("mia", "chief", 2)
    yield one.counts("the acts on the endorsed branch of a fork count", {"bek": 0}, admin="chief", officer="ali")

    one = Story()
    one.staff("mia", "ali", "mia")
    one.records("ali", 1)
    one.fork("ali", 2)
    one.fork("ali", 1)
    yield one.counts("of two forks the lower counts", {"ali": 1}, officer="ali")

    one = Story()
    raised = one.propose("scc", Threshold(3))
    one.records("mia", 2)
    one.branch("mia", 1)
    one.approve("mia", raised)
    one.pass_(one.rekey("mia", 2), "scc", "ncdc")
    yield one.counts("a fork whose branch would undo its own endorsement, in a cycle", {"mia": 1}, agency="mia anew")


def _ranks() -> Iterator[Case]:
    """Which of several certificates and revocations decides."""
    admins = {"admin": "chief, deputy"}
    smaller, greater = sorted(("chief", "deputy"), key=lambda who: signer(who).public)
    one = Story()
    for who in (smaller, greater):
        one.hire("mia", who, "admin", "mia")
    one.revoke(greater, smaller, 0)
    one.staff(smaller, "ali", "mia")
    yield one.counts("an admin cannot revoke an admin", {}, officer="ali", **admins)
    one.hire(greater, "ali", "officer", "mia")
    one.hire(smaller, "ali", "node", "mia")
    yield one.counts("the smaller certifier decides, by its later certificate", {}, node="ali", **admins)
    one.hire("mia", "ali", "officer", "mia")
    one.revoke(greater, "ali", 1)
    yield one.counts("a root key decides before an admin, who may revoke", {"ali": 1}, officer="ali", **admins)

    one = Story()
    one.act("mia", Revoke(signer("ali").public, 0, None, ""))
    one.staff("mia", "ali", "mia")
    yield one.counts("a revocation holds for a later certificate", {"ali": 0}, officer="ali")

    one = Story()
    one.hire("mia", "chief", "admin", "mia")
    one.staff("chief", "ali", "mia")
    ali = signer("ali")
    one.act("scc", Certify(ali.public, "node", "ali", "scc", "", (), ali.sign(consent_bytes("mia"))))
    yield one.counts("a consent holds for one agency only", {}, admin="chief", officer="ali")
    unknown = encode({"act": "retire", "subject": ali.public})
    one.write("ali", "act", unknown)
    one.write("chief", "act", encode({"act": 7}))
    yield one.counts("an officer's strange act, and a body that is no act", {}, admin="chief", officer="ali")
    one.write("chief", "act", unknown)
    yield one.counts("an admin's unknown act", {}, admin="chief", officer="ali") | {"faults": ["unknown-act"]}
    one.revoke("mia", "chief", 2)
    yield one.counts("an unknown act after a cutoff", {"chief": 2}, admin="chief", officer="ali")


def _units() -> Iterator[Case]:
    """Whose unit it is, and which agencies make a joint team."""
    one = Story("mia-air")
    for title in ("Old", "Airport"):
        one.act("mia-air", Unit("mia-air-1", title, ()))
    one.act("mia", Unit("mia-air-1", "Not theirs", ()))
    one.act("scc", Unit("miami", "Liaison", ()))
    units = {"mia-air-1": ["Airport", []], "miami": ["Liaison", []]}
    yield one.counts("the longest code before a hyphen owns a unit", {}, agency="mia-air") | {"units": units}

    one = Story()
    one.hire("mia", "ali", "officer", "mia")

    def name(who: str, codes: str, *saw: EntryId) -> EntryId:
        roots = [ROOTS[code].public for code in codes.split()]
        return one.write(who, "team", encode_team(team("imt-4", roots, saw))).id

    first, second = name("mia", "mia scc"), name("mia", "mia ncdc")
    name("ali", "scc")
    name("scc", "scc", first)
    case = one.counts("a joint team is what all of an agency's entries name", {}, officer="ali")
    yield case | {"speaks": [["mia", "imt-4", ["mia"]]]}
    name("mia", "ncdc scc", first, second)
    case = one.counts("a team entry replaces those that it saw", {}, officer="ali")
    yield case | {"speaks": [["mia", "imt-4", ["ncdc", "scc"]]]}


def all_ledgers() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 4.4: all of `ledger.json`."""
    about, cases, _ = ledgers_and_councils()
    about += (
        " Of a log with two branches, the first in the bundle is the one whose entries are numbered in `logs`."
        " `faults`: what an audit finds besides `fork` and `uncertified`."
    )
    groups = _codes, _order, _changes, _disowned, _root_keys, _branches, _ranks, _units
    return about, [*cases, *(case for group in groups for case in group())], []
