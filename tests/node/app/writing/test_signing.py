"""Changes are signed in groups, each for its own readers, and their ids come back in the order of the changes."""

from dataclasses import replace

import pytest

from keys.errors import UsageError
from node.app.sealing.sealed_writing import seal
from node.app.writing.read import read_record, read_step
from node.app.writing.signing import settle_sealing, sign_changes
from node.app.writing.target import target_of
from tests.support.write_path import add, add_step, as_person, as_script, session_of


def read_comment(session, record, text="Seen"):
    return read_step(session, target_of(session, record), "comment", {"text": text})


def test_each_of_several_changes_gets_its_own_id_and_its_own_readers(shared_town):
    plain, sealed = add("case", {"title": "Plain"}), add("case", {"title": "Sealed"}, readers=["scc-hq"])
    session = session_of(yes=True)
    changes = [
        read_record(session, "case", {"title": "First"}),
        read_comment(session, sealed, "Second"),
        read_record(session, "case", {"title": "Third"}, readers=["sss-hq"]),
        read_comment(session, plain, "Fourth"),
        replace(read_comment(session, plain, "Fifth"), readers=["sss-hq"]),
        replace(read_comment(session, plain, "Sixth"), readers=["scc-hq"]),
        read_record(session, "case", {"title": "Seventh"}),
    ]
    with as_person():
        result = sign_changes(session, changes)
    assert (result.addressees, result.notices, result.steps_on) == ({"scc-hq", "sss-hq"}, (), None)
    rows = [session.ask("show", prefix=entry_id.hex()) for entry_id in result.ids]
    assert [(row["fields"], bool(row.get("sealed"))) for row in rows] == [
        (change.fields, change.is_sealed) for change in changes
    ]


def test_officer_is_warned_once_that_findings_on_another_agencys_record_are_erased_with_it(shared_town):
    ours, theirs = add("case", {"title": "Ours"}), add("case", {"title": "Theirs"}, "Umarov")
    comment, file = ("comment", {"text": "Seen"}), ("attach", {"chunks": "ab" * 32})

    def is_warned(officer, record, step, fields, presence=as_person):
        session = session_of(officer)
        with presence() as seen:
            sign_changes(session, [read_step(session, target_of(session, record), step, fields)])
        return any(text.startswith("If sss erases this record") for text in seen.texts)

    assert not is_warned("Karimov", ours, *comment)
    assert not is_warned("Karimov", theirs, "tag", {"add": ["convoy"]})
    assert not is_warned("Karimov", theirs, *comment, as_script)
    assert is_warned("Karimov", theirs, *comment)
    assert not is_warned("Karimov", theirs, *file)
    assert is_warned("Tosheva", theirs, *file)


def test_choice_of_watching_is_refused_only_for_a_new_record_that_everybody_can_search(shared_town):
    session = session_of(yes=True, hit="silent")
    with as_script():
        with pytest.raises(UsageError, match="can already search unencrypted records"):
            settle_sealing(session, [read_record(session, "case", {"title": "Plain"})])
        watched = settle_sealing(session, [read_record(session, "case", {"title": "Sealed"}, readers=["scc-hq"])])
    assert len(watched) == 1


def test_retraction_of_a_sealed_record_changes_what_its_desk_watches_but_a_restored_comment_does_not(shared_town):
    shared_town.ok("desk --unit mia-hq --phone +998712000000 --yes", "mia")
    vehicle = shared_town.json("add vehicle plate=70B111AA --to scc-hq --hit --yes", "Karimov")["ids"][0]
    comment = add_step(vehicle, "comment", {"text": "Seen"})
    owner = session_of()
    target = target_of(owner, vehicle)
    correction = read_step(owner, target, "amend", {"set": {"plate": "70B222AA"}})
    with owner.node() as node:  # as another program would, which leaves the targets outdated
        seal(owner, node, target.mine, target.readers, [correction.draft])

    def list_notices(step, fields):
        session = session_of()
        with as_script():
            result = sign_changes(session, [read_step(session, target_of(session, vehicle), step, fields)])
        return [notice.text for notice in result.notices]

    assert list_notices("withdraw", {"comment": comment, "undo": True}) == []
    ended = "This watch has ended: 70B111AA. Other records or officers may still watch the same."
    assert list_notices("retract", {"reason": "Mistake"}) == [ended]
