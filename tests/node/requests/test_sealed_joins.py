"""A reader's answer keeps what the plain records give when sealed ones add to it, and the other way round."""

import pytest

from node.requests.sealed.merge import merge_answer, sealed_subject
from tests.support.sealed_writers import BOTH, Writers

pytestmark = pytest.mark.usefixtures("_in_2026")


class SeizingWriters(Writers):
    """Officers who report seizures of heroin, with times in Uzbekistan's zone."""

    def seize(self, agency, time, layer="plain", grams=500, **more):
        items = [{"substance": "heroin", "form": "powder", "amount": str(grams), "unit": "g"}]
        return self.add(
            agency, "seizure", layer, seized_at=f"2026-{time}:00+05:00", region="UZ-SU", items=items, **more
        )

    def say_same(self, sealed_report, other, *agencies):
        for agency in agencies:
            self.add_step(agency, sealed_report, "link", "node", to=other.hex(), relation="same_event")


@pytest.fixture
def writers():
    return SeizingWriters()


@pytest.mark.parametrize(
    ("sealed_time", "plain_time"),
    [("03-10T12:00", "03-10T12:30"), ("03-10T23:45", "03-11T00:15"), ("03-11T00:15", "03-10T23:45")],
)
def test_reports_that_look_alike_are_named_whichever_of_them_are_sealed(writers, sealed_time, plain_time):
    writers.seize("mia", sealed_time, "node")
    writers.seize("scc", plain_time)
    for month, layer in (("01", "plain"), ("02", "node")):
        for agency in BOTH:
            writers.seize(agency, f"{month}-05T10:00", layer)
    assert len(writers.ask_node("stats", by="substance", twins=True)["alike"]) == 3


def test_every_joint_seizure_whose_reports_disagree_is_named(writers):
    for month in ("01", "02"):
        plain, sealed = (
            writers.seize("scc", f"{month}-05T10:00"),
            writers.seize("mia", f"{month}-05T10:00", "node", grams=900),
        )
        writers.say_same(sealed, plain, *BOTH)
    answer = writers.ask_node("stats", by="substance", twins=True)
    assert (len(answer["differing"]), answer["rows"][0]["count"]) == (2, 2)


def test_agency_is_asked_about_a_linked_pair_and_about_one_that_only_looks_alike(writers):
    writers.say_same(writers.seize("mia", "01-05T10:00", "node"), writers.seize("scc", "01-06T10:00", grams=7), "scc")
    writers.seize("mia", "02-05T10:00", "node")
    writers.seize("scc", "02-05T10:00")
    assert [
        len(writers.ask_node("seizure_questions", agency="mia", alike=alike)["pairs"]) for alike in (False, True)
    ] == [
        1,
        2,
    ]


def test_word_in_either_report_selects_a_joint_seizure_once_and_no_other(writers):
    for month, place in (("01", "Boysun"), ("02", "Denov")):
        plain, sealed = (
            writers.seize("scc", f"{month}-05T10:00"),
            writers.seize("mia", f"{month}-05T10:00", "node", place=place),
        )
        writers.say_same(sealed, plain, *BOTH)
    assert [row["count"] for row in writers.ask_node("stats", by="substance", words="Boysun")["rows"]] == [1]


def test_joint_seizure_with_a_marked_report_counts_once_for_a_reader_with_a_purpose(writers):
    marked = writers.seize("scc", "01-05T10:00", handling={"tlp": "AMBER"})
    writers.say_same(writers.seize("mia", "01-05T10:00", "node"), marked, *BOTH)
    assert [row["count"] for row in writers.ask_node("stats", by="substance", why="case 7")["rows"]] == [1]


def test_plain_report_that_names_a_sealed_one_joins_it(writers):
    sealed, plain = writers.seize("mia", "01-05T10:00", "node"), writers.seize("scc", "01-05T10:00")
    for agency in BOTH:
        writers.add_step(agency, plain, "link", to=sealed.hex(), relation="same_event")
    assert [row["count"] for row in writers.ask_node("stats", by="substance")["rows"]] == [1]


def test_plain_alert_is_followed_by_its_plain_and_its_sealed_successors(writers):
    alert = writers.add("mia", "alert", kind="alert", status="actual", to=["scc-1"], instruction="Stop")
    successors = {
        writers.add(
            "mia",
            "alert",
            layer,
            kind="update",
            status="actual",
            links=[{"relation": "updates", "to": alert.hex()}],
        ).hex()
        for layer in ("plain", "node")
    }
    (row,) = (row for row in writers.ask_node("find", words="Stop")["hits"] if row["id"] == alert.hex())
    assert {later["id"] for later in row["followed_by"]} == successors


def test_partial_match_that_the_merged_list_cuts_off_is_announced(writers):
    for layer, text in (("plain", "katta qizil furgon"), ("node", "katta qizil mashina")):
        writers.add("mia", "intel", layer, narrative=text)
    answer = writers.ask_node("find", words="katta qizil furgon", limit=1, partly=True)
    assert (len(answer["hits"]), answer.get("more_partial")) == (1, True)


def test_sealed_match_of_one_word_is_listed_only_while_no_plain_record_matches_better(writers):
    weak = writers.add("mia", "intel", "node", narrative="sariq mashina")
    assert [hit["id"] for hit in writers.ask_node("find", words="sariq furgon", partly=True)["hits"]] == [weak.hex()]
    full = writers.add("mia", "intel", "plain", narrative="sariq furgon")
    assert [hit["id"] for hit in writers.ask_node("find", words="sariq furgon", partly=True)["hits"]] == [full.hex()]


def test_table_says_that_a_plain_match_has_steps_beside_a_sealed_match_without_any(writers):
    writers.add_step("mia", writers.add("mia", "intel", narrative="furgon"), "comment", text="seen")
    writers.add("mia", "intel", "node", narrative="furgon")
    answer = writers.ask_node("match_table", words="furgon")
    assert (len(answer["matches"]), answer["has_steps"]) == (2, True)


@pytest.mark.parametrize("layer", ["plain", "node"])
def test_brief_news_list_what_was_asked_for_and_only_that_authors_records(writers, layer):
    ours = [writers.add("mia", "intel", layer, narrative=f"report {number}") for number in range(4)]
    writers.add("scc", "intel", layer, narrative="theirs")
    brief = {"after": -1, "brief": True, "limit": 1}
    assert ours[0].hex() in [row["id"] for row in writers.ask_node("news", **brief, also=ours[:1])["rows"]]
    rows = writers.ask_node("news", **brief, author=writers.officers["mia"].public)["rows"]
    assert [row["id"] for row in rows] == [ours[-1].hex()]


def test_step_in_another_units_place_on_a_plain_record_stays_on_the_first_screen():
    plain, decrypted = {"rows": [], "stand_ins": [{"id": "1"}]}, {"rows": [], "stand_ins": [{"id": "2"}]}
    merged = merge_answer({"op": "waiting"}, plain, {"answer": decrypted, "unread": 0})
    assert merged["stand_ins"] == [{"id": "1"}, {"id": "2", "sealed": True}]


def test_watcher_at_a_node_that_reads_nothing_sealed_gets_its_plain_matches():
    merged = merge_answer({"op": "find", "sealed_after": -1}, {"hits": []}, {"answer": None, "unread": 1})
    assert (merged["hits"], "sealed_cursor" in merged) == ([], False)


@pytest.mark.parametrize(("op", "is_about_one"), [("show", True), ("history", True), ("find", False)])
def test_only_one_sealed_record_is_decrypted_to_show_it(op, is_about_one):
    assert sealed_subject({"op": op, "prefix": "ab" * 32}) == (b"\xab" * 32 if is_about_one else None)
