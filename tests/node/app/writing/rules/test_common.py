"""What the rules for all types say about a change, and when a step is not needed."""

import pytest

from ledger.records.imported import describe_edition
from node.app.writing.findings import RuleFinding
from node.app.writing.read import read_correction
from node.app.writing.rules.common import list_other_links
from node.text.labels import label
from node.text.notices import Notice
from protocol.body import encode_step
from tests.support.writing_officers import (
    FUTURE,
    KARIMOV,
    MARKED,
    PAST,
    SAIDOV,
    TOSHEVA,
    UMAROV,
    Officer,
    imported,
    in_file,
    listening,
)

pytestmark = pytest.mark.usefixtures("town")

ALERT = {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop"}
QUESTION = {"to": ["scc-hq"], "urgency": "urgent", "question": "Who?"}
REPORT = {"report_no": "1", "reporting_unit": "mia-hq", "source_grade": "B", "info_grade": "2", "narrative": "Seen"}


def held_state(officer, record, step, **fields):
    change = officer.draft_step(record, step, **fields)
    return officer.rules(change.type).describe_held_state(change)


def test_finding_about_a_row_names_the_row():
    finding = RuleFinding(Notice("Too much", "weigh it", is_alarm=True), question="Really?")
    plain = KARIMOV.draft_record("case", title="Convoy")
    keyed = KARIMOV.draft_record("case", title="Convoy", import_key="K-9")
    assert finding.of(keyed) == finding
    for change, text in [
        (in_file(plain), "line 7: Too much"),
        (imported(keyed), "K-9: Too much"),
        (imported(in_file(keyed)), "line 7: Too much"),
        (imported(plain), "line 1: Too much"),
    ]:
        assert finding.of(change) == RuleFinding(Notice(text, "weigh it", is_alarm=True), question="Really?")


@pytest.mark.parametrize(
    ("type_name", "fields", "name", "effect"),
    [
        ("alert", ALERT, "valid_until", "refusal"),
        (
            "alert",
            ALERT | {"kind": "update", "links": [{"to": "ab" * 32, "relation": "updates"}]},
            "valid_until",
            "refusal",
        ),
        (
            "alert",
            ALERT | {"kind": "cancel", "links": [{"to": "ab" * 32, "relation": "cancels"}]},
            "valid_until",
            "note",
        ),
        ("rfi", QUESTION, "due_at", "note"),
        ("intel", REPORT, "expires_at", "note"),
    ],
)
def test_end_in_the_past_is_refused_for_an_alert_and_else_pointed_out_unless_it_is_imported(
    type_name, fields, name, effect
):
    late = KARIMOV.draft_record(type_name, **fields, **{name: PAST})
    assert KARIMOV.check(late) == [f"{effect}: {label(name)}: {PAST} has already passed"]
    assert KARIMOV.check(imported(late)) == KARIMOV.check(late) * (effect == "refusal")
    assert KARIMOV.check(KARIMOV.draft_record(type_name, **fields, **{name: FUTURE})) == []


def test_correction_is_told_that_its_record_is_retracted_but_not_that_it_has_expired():
    report = KARIMOV.add("intel", **REPORT, expires_at=PAST)
    assert KARIMOV.check_fix(report, place="Boysun") == []
    KARIMOV.step(report, "retract", reason="mistake")
    assert KARIMOV.check_fix(report, place="Boysun") == [
        f"note: {report[:7]} is RETRACTED, and a correction does not change that"
    ]
    assert KARIMOV.check_step(report, "comment", text="Why?") == []


def test_only_the_owner_reviews_a_record_and_answers_its_open_proposals():
    case = KARIMOV.add("case", title="Convoy")
    proposal = TOSHEVA.fix(case, title="Caravan")
    target = KARIMOV.load(case)
    not_owner = "refusal: only officers of mia, which owns the record, can answer proposals"
    not_reviewer = f"refusal: {case[:7]} belongs to mia, and only that agency can review it"
    acceptance = read_correction(SAIDOV.start_session(), target, {"title": "Caravan"}, proposal=proposal)
    assert (SAIDOV.check(acceptance), TOSHEVA.check(acceptance)) == ([], [not_owner])
    for step, fields, refusal in [
        ("decline", {"proposal": proposal, "reason": "wrong"}, not_owner),
        ("review", {"reason": "needed", "review_at": "2096-01-01"}, not_reviewer),
    ]:
        assert SAIDOV.check_step(target, step, **fields) == []
        assert UMAROV.check_step(target, step, **fields) == [refusal]
    assert TOSHEVA.check_step(target, "decline", proposal=proposal) == [], "she withdraws her own"
    assert KARIMOV.check_step(target, "decline", proposal=case, reason="wrong") == [
        f"refusal: {case[:10]} is not an open proposal"
    ]


def test_proposal_on_a_marked_record_can_be_declined_without_reading_it():
    case = KARIMOV.add("case", title="Convoy", handling=MARKED)
    proposal = TOSHEVA.fix(case, title="Caravan")
    assert KARIMOV.check_step(case, "decline", proposal=proposal, reason="wrong") == []


def test_only_a_correction_by_another_agency_is_called_a_proposal():
    case = KARIMOV.load(KARIMOV.add("case", title="Convoy"))
    text = "this is a proposal, because the record belongs to mia"
    advice = "its officers can accept it with: hamkor accept abababa"
    assert TOSHEVA.follow_up(TOSHEVA.draft_fix(case, title="Caravan")) == [Notice(text, advice, kind="proposal")]
    assert TOSHEVA.follow_up(TOSHEVA.draft_step(case, "comment", text="Seen")) == []
    assert SAIDOV.follow_up(SAIDOV.draft_fix(case, title="Caravan")) == []


@pytest.fixture(scope="module")
def annotated(town):
    """A case of mia, and two others to which it is linked. All its tags and links are by scc."""
    case, first, second = (KARIMOV.add("case", title=title) for title in ("Convoy", "First", "Second"))
    TOSHEVA.step(case, "tag", add=["north", "night"])
    TOSHEVA.step(case, "link", to=first, relation="part_of")
    TOSHEVA.step(case, "link", to=second, relation="related")
    return KARIMOV.load(case), first, second


@pytest.mark.medium
def test_third_agency_is_told_who_can_remove_each_tag_and_link(annotated):
    case, _first, second = annotated
    refusal = (
        "refusal: only mia, scc can remove «{}»; nothing was written; to object to it: hamkor comment " + case.short
    )
    tags, link = {"remove": ["night", "north", "absent"]}, {"to": second, "relation": "related", "remove": True}
    assert UMAROV.check_step(case, "tag", **tags) == [refusal.format("night"), refusal.format("north")]
    assert UMAROV.check_step(case, "link", **link) == [refusal.format("related")]
    for officer in (KARIMOV, TOSHEVA):
        assert officer.check_step(case, "tag", **tags) == []
        assert officer.check_step(case, "link", **link) == []
    assert TOSHEVA.check_step(case, "tag", add=["north"], remove=["night"]) == []


def test_removal_of_a_link_that_is_not_there_names_the_one_that_is(annotated):
    case, first, _second = annotated
    assert KARIMOV.check_step(case, "link", to=first, relation="related", remove=True) == [
        (
            f"refusal: there is no such link, but {case.short} has the link «part of» to {first[:7]}; "
            f"nothing was written; to remove that one: hamkor link {case.short} {first[:7]} --relation part_of --remove"
        )
    ]
    assert KARIMOV.check_step(case, "link", to=first, relation="related") == []


def test_tag_of_another_program_that_ends_with_an_id_is_not_taken_for_a_link():
    case, other = KARIMOV.load(KARIMOV.add("case", title="Convoy")), "ab" * 32
    body = encode_step(case.record, "tag", {"add": [f"seen:{other}"]})
    with listening():
        TOSHEVA.start_session().write("step", [("step", body, (case.record,))])
    assert KARIMOV.check_step(case.record.hex(), "link", to=other, relation="related", remove=True) == []


def test_links_of_a_marked_record_are_not_named_without_a_purpose(annotated):
    _case, first, _second = annotated
    marked = KARIMOV.add("case", title="Secret", handling=MARKED, links=[{"to": first, "relation": "part_of"}])
    assert [*list_other_links(KARIMOV.load(marked), first)] == []


def test_step_is_needless_only_if_all_that_it_asks_for_holds(annotated):
    case, first, _second = annotated
    unchanged = f"{case.short} is like that already, so it was not changed."
    assert held_state(TOSHEVA, case, "tag", add=["north", "night"]) == unchanged
    assert held_state(TOSHEVA, case, "link", to=first, relation="part_of") == unchanged
    assert held_state(TOSHEVA, case, "tag", add=["north", "south"]) == ""
    assert held_state(UMAROV, case, "tag", add=["north"]) == "", "a second agency now says so too"
    assert held_state(TOSHEVA, case, "comment", text="Seen") == ""
    rules = KARIMOV.rules("case")
    assert rules.describe_held_state(KARIMOV.draft_fix(case, title="Convoy")) == unchanged
    assert rules.describe_held_state(KARIMOV.draft_fix(case, title="Caravan")) == ""


@pytest.mark.medium
def test_retraction_is_repeated_only_to_hide_the_text_or_to_confirm_that_of_an_import():
    case = KARIMOV.add("case", title="Convoy")
    assert held_state(KARIMOV, case, "retract", reason="mistake") == ""
    assert held_state(KARIMOV, case, "retract", reason="right", undo=True) == f"{case[:7]} is not retracted"
    KARIMOV.step(case, "retract", reason=describe_edition("cases.csv", "0a1b2c3", is_undone=True))
    assert held_state(KARIMOV, case, "retract", reason="mistake") == ""
    KARIMOV.step(case, "retract", reason="mistake")
    target = KARIMOV.load(case)
    assert held_state(KARIMOV, target, "retract", reason="again") == f"{case[:7]} is retracted already"
    assert held_state(KARIMOV, target, "retract", reason="again", hide=True) == ""
    assert held_state(KARIMOV, target, "retract", reason="right", undo=True) == ""
    assert held_state(KARIMOV, target, "comment", text="Why?") == ""


def test_retraction_of_a_marked_record_can_be_undone_without_reading_it():
    case = KARIMOV.add("case", title="Convoy", handling=MARKED)
    KARIMOV.step(case, "retract", reason="mistake")
    assert held_state(KARIMOV, case, "retract", reason="right", undo=True) == ""


@pytest.mark.medium
def test_acknowledgement_is_needless_only_after_the_officers_own_of_the_present_text():
    alert = TOSHEVA.add("alert", **ALERT | {"to": ["mia-hq"]})
    KARIMOV.step(alert, "comment", text="Which road?")
    SAIDOV.step(alert, "ack")
    assert held_state(KARIMOV, alert, "ack") == ""
    assert held_state(SAIDOV, alert, "ack") == f"You have acknowledged {alert[:7]} already."
    assert held_state(SAIDOV, alert, "ack", text="A patrol is out") == ""
    assert held_state(SAIDOV, alert, "end") == ""
    TOSHEVA.fix(alert, instruction="Follow")
    assert held_state(SAIDOV, alert, "ack") == ""


def test_void_acknowledgement_is_not_said_to_count(town):
    alert, yusupov = TOSHEVA.add("alert", **ALERT | {"to": ["imt-4"]}), Officer("Yusupov")
    yusupov.step(alert, "ack")
    town.ok("revoke Yusupov --all --reason stolen --yes", "mia")
    assert held_state(yusupov, alert, "ack") == ""
