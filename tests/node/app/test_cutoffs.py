"""A node that knows that it lacks entries never takes its part of a log for the whole."""

import re
import shlex
from pathlib import Path

import pytest

from keys.keyfile import read_owner
from ledger.entries.shortfall import PeerHolding
from node.app.admin import cutoffs, revocation
from node.client.holdings import KnownHoldings
from node.home import open_home
from node.home.missing_entries import load_holdings, save_holdings
from tests.support.raw_writing import attest
from tests.support.sealed_town import NODE, answering
from tests.support.sealed_town import town as town

REVOKE = "revoke Saidov --reason 'laptop lost'"
UNSEEN = "Other nodes have 2 entries of Saidov that have not reached this node"


def key_of(path):
    return read_owner(Path(path)).public


def expect(log, size):
    save_holdings(open_home(Path("mia-hq")), [PeerHolding(key_of("scc-hq/node.key"), log, size)])


@pytest.fixture
def records(town):
    """Saidov's three records. mia-hq has the first, and stopped while it was fetching the others."""
    ids = [town.json("add case title=Burgut", "Saidov")["ids"][0]]
    town.carry("mia-hq", "scc-hq")
    ids += [town.json(f"add case title={title}", "Saidov", "scc-hq")["ids"][0] for title in ("Lochin", "Shamol")]
    expect(key_of("Saidov.key"), 3)
    return ids


def count_acts(town):
    return sum(entry["kind"] == "act" for entry in town.json("log --limit 1000")["entries"])


def run_suggested(town, refusal, by):
    """Run the command that a refusal prints, and return what it says."""
    words = shlex.split(re.search(r"void now: hamkor --home mia-hq (.*) --key", refusal)[1])
    return town.ok(f"{shlex.join(words)} --yes", by)


@pytest.mark.medium
def test_revoke_refuses_and_prints_a_command_that_signs_at_once_with_a_warning(town, records):
    before = count_acts(town)
    status, _out, refusal = town.run(f"{REVOKE} --yes", "mia")
    assert (status, count_acts(town)) == (9, before)
    assert UNSEEN in refusal
    assert f"--last {records[0][:12]}" in refusal
    said = run_suggested(town, refusal, "mia")
    assert UNSEEN in said
    assert "become void too" in said
    assert count_acts(town) == before + 1


@pytest.mark.parametrize("line", [f"{REVOKE} --all --yes", "stolen Saidov --yes"])
@pytest.mark.medium
def test_no_peer_can_block_an_explicit_revocation(town, records, line):
    said = town.ok(line, "mia")
    assert UNSEEN in said
    assert "Everything that these keys have signed so far stays valid" not in said


def test_a_person_may_choose_to_go_on(town, records):
    with answering("no"):
        assert town.run("stolen Saidov", "mia")[0] == 9
    with answering("yes", "yes") as questions:
        assert "Revoked: Saidov" in town.ok("stolen Saidov", "mia")
    assert "void permanently" in questions[0]


@pytest.mark.medium
def test_the_report_of_a_loss_warns_too(town, records):
    assert UNSEEN in town.ok("stolen Saidov")


def test_revoke_waits_for_the_log_and_keeps_what_arrives(town, records, monkeypatch):
    monkeypatch.setattr(cutoffs, "fetch_holdings", lambda home: KnownHoldings(load_holdings(home), may_arrive=True))
    monkeypatch.setattr(cutoffs, "sleep", lambda _seconds: town.carry("scc-hq", "mia-hq"))
    assert town.json(f"{REVOKE} --yes", "mia")["last"] == records[-1]


@pytest.mark.medium
def test_the_wait_ends(town, records, monkeypatch):
    monkeypatch.setattr(cutoffs, "fetch_holdings", lambda home: KnownHoldings(load_holdings(home), may_arrive=True))
    monkeypatch.setattr(cutoffs, "WAIT_S", 0)
    assert town.run(f"{REVOKE} --yes", "mia")[0] == 9


@pytest.mark.medium
def test_entries_that_arrive_while_the_passphrase_is_typed_are_not_made_void(town, records, monkeypatch):
    save_holdings(open_home(Path("mia-hq")), [])
    monkeypatch.setattr(revocation, "unlock_certifier", lambda *_: town.carry("scc-hq", "mia-hq"))
    assert "later entries than were shown" in town.refused(f"{REVOKE} --yes", "mia")


@pytest.mark.medium
def test_another_keys_missing_entries_delay_nothing(town, records):
    assert "Other nodes have" not in town.ok("revoke Yusupov --reason left --yes --allow void", "mia")


@pytest.mark.medium
def test_a_cutoff_that_keeps_the_missing_entries_gets_no_warning(town, records):
    assert "become void too" not in town.ok(f"{REVOKE} --last 2:{records[-1]} --yes", "mia")


def test_entries_in_logs_that_were_not_compared_yet_may_be_anybodys(town):
    expect(None, 500)
    assert "catching up, and may lack entries of Saidov" in town.refused(f"{REVOKE} --yes", "mia")


@pytest.mark.medium
def test_entries_that_a_checkpoint_attests_are_known_to_be_missing(town, records):
    save_holdings(open_home(Path("mia-hq")), [])
    attest(Path.cwd(), "scc-hq")
    town.ok("heads -o own.heads")
    heads = Path("own.heads").read_bytes()
    saidov = key_of("Saidov.key")
    Path("own.heads").write_bytes(heads.replace(saidov + (1).to_bytes(8, "big"), saidov + (3).to_bytes(8, "big")))
    town.ok("export part.bundle --for own.heads", at="scc-hq")
    town.ok("import part.bundle")
    assert UNSEEN in town.refused(f"{REVOKE} --yes", "mia")


@pytest.mark.medium
def test_a_node_that_has_only_its_invitation_does_not_void_the_node_that_it_replaces(town):
    attest(Path.cwd(), "mia-hq")
    town.ok("invite -o new.inv")
    town.ok(f"setup new.inv --name mia-2 --agency mia --unit mia-hq {NODE}", "mia", "new")
    assert "never synced" in town.refused("revoke mia-hq --reason dead --yes", "mia", "new")
    town.ok("add case title=Offline", "Yusupov", "new")
    assert "never synced" in town.refused("revoke mia-hq --reason dead --yes", "mia", "new")
    town.carry("mia-hq", "new")  # a bundle may be old
    assert "never synced" in town.refused("revoke mia-hq --reason dead --yes", "mia", "new")
    Path("new/unsure").unlink()  # as after a sync
    assert town.json("revoke mia-hq --reason dead --yes", "mia", "new")["last"] is not None


def test_a_proposal_that_ends_logs_refuses_and_a_vote_only_warns(town, records):
    refusal = town.refused("council propose remove mia --yes", "scc")
    assert UNSEEN in refusal
    assert UNSEEN in run_suggested(town, refusal, "scc")
    proposal = town.run("council list --ids")[1].split()[-1]
    assert UNSEEN in town.ok(f"council show {proposal}")
    assert UNSEEN in town.ok(f"council approve {proposal} --yes", "sss")


def test_a_new_root_key_is_not_proposed_on_a_part_of_the_old_ones_log(town):
    town.ok("agency new sss --title sss", "sss-2")
    expect(key_of("sss.key"), 9)
    refusal = town.refused("council propose rekey sss sss-2.card --yes", "scc")
    assert "become void too" in run_suggested(town, refusal, "scc")


def test_erase_only_warns(town, records):
    assert "has not received everything" in town.ok(f"erase {records[0]} --reason expired --yes", "Karimov")


@pytest.mark.medium
def test_a_stopped_node_says_what_it_lacks_until_a_bundle_brings_it(town, records):
    status, _out, notes = town.run("find Lochin")
    assert status == 9
    assert "incomplete search" in notes
    assert "nothing on record" not in notes
    assert "the rest is waiting for a connection" in " ".join(town.ok("status").split())
    for line in ("backup copies", "copy copy", "export all.bundle"):
        assert "INCOMPLETE: other nodes have 2 entries" in town.ok(line)
    assert town.json("copy second")["missing_entries"] == 2
    town.carry("scc-hq", "mia-hq")
    assert town.run("find Lochin")[0] == 0
    assert "INCOMPLETE" not in town.ok("backup copies")


def test_a_stick_settles_a_total_that_a_revocation_has_made_unreachable(town):
    town.carry("mia-hq", "scc-hq")
    expect(None, 500)
    Path("usb").mkdir()
    assert town.run("find Denov")[0] == 9
    for home in ("mia-hq", "scc-hq", "mia-hq"):
        town.ok("stick usb", at=home)
    assert town.run("find Denov")[0] == 1


@pytest.mark.medium
def test_a_revoked_node_is_no_longer_believed(town):
    expect(None, 500)
    town.ok("revoke scc-hq --all --reason stolen --yes", "scc")
    assert town.run("find Denov")[0] == 1


@pytest.mark.medium
def test_a_node_that_is_restored_from_an_incomplete_copy_knows_what_it_lacks(town, records):
    town.run("copy copied")
    town.ok(f"restore copied --name mia-2 --agency mia --unit mia-hq {NODE} --yes", at="new")
    assert town.run("find Denov", at="new")[0] == 9


@pytest.mark.medium
def test_an_officer_who_was_made_an_admin_revokes_with_the_same_key_file(town):
    town.ok("certify Karimov --rank admin --yes", "mia")
    town.ok(f"certify {town.card('Nazarov', 'mia', 'mia-hq')}", "Karimov")
    assert "Nazarov" in town.ok("revoke Nazarov --reason left --yes", "Karimov")


def test_a_key_with_a_long_log_does_not_become_an_admins(town, monkeypatch):
    monkeypatch.setattr("node.app.admin.certify._PROMOTED_ENTRIES_MAX", 0)
    town.ok("add case title=Burgut", "Karimov")
    assert "goes into every invitation" in town.refused("certify Karimov --rank admin --yes", "mia")


def test_a_single_entry_that_arrives_with_the_passphrase_stops_a_revocation(town, monkeypatch):
    town.ok("add case title=Burgut", "Saidov")
    town.carry("mia-hq", "scc-hq")
    town.ok("add case title=Lochin", "Saidov", "scc-hq")
    monkeypatch.setattr(revocation, "unlock_certifier", lambda *_: town.carry("scc-hq", "mia-hq"))
    assert "later entries than were shown" in town.refused(f"{REVOKE} --yes", "mia")
