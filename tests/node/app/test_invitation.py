"""An invitation holds what lets a newcomer in, and nothing that grows with the daily work."""

import io
from pathlib import Path

import pytest

from keys.keyfile import load_key_file, read_owner
from keys.mark import mark_path
from node.app.enrolment import invitation as invitations
from node.client import open_node
from node.client.writing import write
from node.home import open_home
from protocol.body import encode_address
from protocol.bundle import read_bundle
from protocol.entry import Place, open_row
from protocol.frame import decode_frame
from protocol.invitation import decode_invitation
from protocol.text_form import to_text
from tests.support.raw_writing import attest, write_as_admin
from tests.support.sealed_town import NODE
from tests.support.sealed_town import town as town

SETUP = f"setup new.inv --name post --agency mia --unit post {NODE}"


def list_entries(invitation):
    entries = []
    for message in read_bundle(io.BytesIO(invitation.bundle)):
        for run in decode_frame(message.frame):
            place = Place(run.key, run.seq, run.prev)
            for row in run.rows:
                entries.append(open_row(row, place))
                place = entries[-1].after
    return entries


def join_bodies(invitation):
    """The bundle is compressed, so searching its bytes would prove nothing."""
    return b"".join(entry.body or b"" for entry in list_entries(invitation))


def invite(town):
    town.ok("invite -o new.inv")
    return decode_invitation(Path("new.inv").read_bytes())


def kinds_by(name, invitation):
    key = read_owner(Path(f"{name}.key")).public
    return [entry.kind for entry in list_entries(invitation) if entry.key == key]


@pytest.fixture
def chief(town):
    """The id of a record by an admin, who then certified somebody."""
    town.ok(f"certify {town.card('Chief', 'mia', 'mia-hq', more='--role admin')}", "mia")
    record = write_as_admin("Chief", "Burgut")
    town.ok(f"certify {town.card('Nazarov', 'mia', 'mia-hq')}", "Chief")
    return record


def publish_address(name, address):
    """Let another node write its address, as it does when it first runs, and store that at mia-hq."""
    key_path = open_home(Path(name)).key_path
    with open_node(open_home(Path("mia-hq"))) as node:
        write(node, load_key_file(key_path, b"")[0], key_path, "address", [("address", encode_address([address]), ())])


def order_erasures(town, name):
    for title in ("Lochin", "Shamol"):  # two commands, since the key's mark keeps the last one's entries
        record = town.json(f"add case title={title}", "Karimov")["ids"][0]
        town.ok(f"erase {record} --ground court --reason 'ruling on Rahimov' --yes", name)


@pytest.mark.medium
def test_it_has_no_log_of_a_node(town):
    young = invite(town)
    person = town.json("add person 'names=Saidov Rustam' handling.tlp=AMBER", "Karimov")["ids"][0]
    town.ok(f"show {person} --why 'bribes of the deputy governor'", "Karimov")
    publish_address("scc-hq", "/ip4/192.0.2.9/tcp/4090")
    attest(Path.cwd(), "mia-hq")
    assert invite(town).bundle == young.bundle
    assert {entry.kind for entry in list_entries(young)} == {"act"}
    assert any("192.0.2.9" in address for address in invite(town).addresses)


@pytest.mark.medium
def test_an_admins_texts_are_withheld_and_the_log_ends_with_the_last_act(town, chief):
    order_erasures(town, "Chief")
    invitation = invite(town)
    assert kinds_by("Chief", invitation) == ["record", "act"]
    assert b"Burgut" not in join_bodies(invitation)
    assert b"Nazarov" in join_bodies(invitation)
    assert b"Rahimov" not in join_bodies(invitation)


@pytest.mark.medium
def test_a_bundle_for_the_newcomers_heads_brings_the_withheld_texts(town, chief):
    invite(town)
    town.ok(SETUP, at="post")
    status, _out, err = town.run("find Burgut", at="post")
    assert (status, "entries by Chief came without their texts" in err) == (9, True)
    town.ok("heads -o post.heads", at="post")
    town.ok("export rest.bundle --for post.heads")
    town.ok("import rest.bundle", at="post")
    assert chief[:7] in town.ok("find Burgut", at="post")


@pytest.mark.medium
def test_a_root_key_that_last_set_up_a_desk_and_a_team_can_sign_at_the_new_node(town):
    town.ok("desk --phone '+998 71 120 75 00' --yes", "mia")
    town.ok("team imt-4 mia scc --yes", "mia")
    assert b"120" not in join_bodies(invite(town))
    assert "created and certified" in town.ok(SETUP, "mia", at="post")


@pytest.mark.medium
def test_a_key_whose_last_entries_were_cut_is_told_to_use_a_code_and_signs_nothing(town):
    order_erasures(town, "mia")
    invite(town)
    mark = mark_path(Path("mia.key")).read_bytes()
    assert "ask for a code" in town.refused(SETUP, "mia", at="post")
    assert mark_path(Path("mia.key")).read_bytes() == mark
    assert not Path("post/hamkor.toml").exists()


def test_for_a_code_no_log_is_cut_because_a_key_without_its_mark_signs_at_the_end(town, chief):
    order_erasures(town, "Chief")
    invitation, _log_count = invitations.invitation_of(open_home(Path("mia-hq")), for_code=True)
    assert kinds_by("Chief", invitation) == ["record", "act", "erasure", "erasure"]
    assert b"Burgut" not in join_bodies(invitation)


def test_logs_that_do_not_fit_are_refused_with_the_cause(town, monkeypatch):
    town.hire("Nazarov", "mia", "mia-hq")
    monkeypatch.setattr(invitations, "INVITATION_BYTES_MAX", len(invite(town).bundle))
    refusal = town.refused("invite -o new.inv")
    assert f"the longest is that of key {read_owner(Path('mia.key')).public.hex()[:12]}" in refusal


@pytest.mark.medium
def test_the_text_is_the_same_invitation(town, chief):
    invite(town)
    assert town.json("invite --text")["text"] == to_text(Path("new.inv").read_bytes())


def test_preview_of_a_revocation_says_that_it_lacks_the_withheld_texts(town, chief):
    invite(town)
    town.ok(SETUP, at="post")
    assert "are not shown above" in town.ok("revoke Chief --all --reason stolen --yes", "mia", "post")


@pytest.mark.medium
def test_a_change_of_staff_adds_little_more_than_its_key_and_signatures(town):
    size_before = len(invite(town).bundle)
    for name in ("Nazarov", "Sobirov", "Ergashev"):
        town.hire(name, "mia", "mia-hq")
        town.ok(f"revoke {name} --reason left --yes", "mia")
    assert len(invite(town).bundle) - size_before < 3 * 330
