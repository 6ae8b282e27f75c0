"""Reports of one seizure are counted and compared alike, whichever index has each of them (SPEC.md 10.2)."""

from datetime import date

import pytest

from ledger.search.index import SeizureReport
from node.requests.sealed.joint_seizures import count_across
from node.requests.search.same_event import InPlain
from tests.support.sealed_writers import AMBER, BOTH, Writers

pytestmark = pytest.mark.usefixtures("_in_2026")
OPIUM = {"substance": "opium", "amount": "20", "unit": "g"}
PURPOSE = {"why": "case 7", "command": "stats"}


def heroin(grams):
    return {"substance": "heroin", "amount": str(grams), "unit": "g"}


class Reports(Writers):
    """Seizures that are known by names, in which answers are compared."""

    def __init__(self):
        super().__init__()
        self.ids, self._layers = {}, {}

    def seize(self, name, agency, layer, time, items=None, **fields):
        fields |= {"seized_at": f"2026-{time}:00+00:00", "region": "UZ-SU", "items": items or [heroin(500)]}
        self.ids[name], self._layers[name] = self.add(agency, "seizure", layer, **fields), layer

    def link(self, name, other, *agencies, relation="same_event"):
        """Let each agency put a link to `other` on the report `name`."""
        for agency in agencies:
            self.add_step(
                agency, self.ids[name], "link", self._layers[name], to=self.ids[other].hex(), relation=relation
            )

    def name_of(self, prefix):
        (name,) = (name for name, record in self.ids.items() if record.hex().startswith(prefix))
        return name

    def name_pairs(self, pairs):
        return sorted(sorted(map(self.name_of, pair)) for pair in pairs)

    def name_comparisons(self, rows):
        return sorted((self.name_of(row["report"]), self.name_of(row["counted"]), row["items"]) for row in rows)


LAYERS = pytest.mark.parametrize(("lower", "upper"), [("plain", "node"), ("plain", "officer"), ("node", "officer")])


@LAYERS
def test_pairs_that_are_not_settled_are_named_once_and_their_agency_is_asked(lower, upper):
    reports = Reports()
    for day, case in enumerate(("alike", "claimed by them", "claimed by us", "denied", "alike but denied"), 1):
        reports.seize(f"{case}: ours", "mia", upper, f"01-{day * 5:02}T10:00")
        reports.seize(f"{case}: theirs", "scc", lower, f"01-{day * 5:02}T10:30")
    reports.link("claimed by them: theirs", "claimed by them: ours", "scc")
    reports.link("claimed by us: ours", "claimed by us: theirs", "mia")
    reports.link("denied: theirs", "denied: ours", "scc")
    for case in ("denied", "alike but denied"):
        reports.link(f"{case}: ours", f"{case}: theirs", "mia", relation="other_event")
    # A pair within one index is named once too, although a further link ties it to the other index.
    reports.seize("within: ours", "mia", upper, "02-05T10:00")
    reports.seize("within: theirs", "scc", upper, "02-10T10:00")
    reports.link("within: theirs", "within: ours", "scc")
    reports.link("within: theirs", "denied: theirs", "scc", relation="other_event")

    def pairs(*cases):
        return [[f"{case}: ours", f"{case}: theirs"] for case in cases]

    def ask_about(**fields):
        answer = reports.ask("seizure_questions", agency="mia", **fields)
        return sorted([reports.name_of(brief["id"]) for brief in pair] for pair in answer["pairs"])

    stats = reports.ask("stats", by="substance", twins=True)
    assert (stats["rows"][0]["count"], stats["same"]) == (12, 0)
    assert reports.name_pairs(stats["possibly"]) == pairs("claimed by them", "claimed by us", "within")
    assert reports.name_pairs(stats["alike"]) == pairs("alike")
    assert ask_about() == pairs("claimed by them", "within")
    assert ask_about(alike=True) == pairs("alike", "claimed by them", "within")


def test_denial_in_the_record_with_more_readers_settles_a_pair_too():
    reports = Reports()
    reports.seize("theirs", "scc", "node", "01-05T10:00")
    reports.seize("ours", "mia", "officer", "01-05T10:00")
    assert reports.name_pairs(reports.ask("stats", by="agency", twins=True)["alike"]) == [["ours", "theirs"]]
    reports.link("theirs", "ours", "mia", relation="other_event")
    assert reports.ask("stats", by="agency", twins=True)["alike"] == []


@LAYERS
def test_every_drug_and_amount_that_the_counted_report_lacks_is_named(lower, upper):
    reports = Reports()
    for month, first, second in (("01", lower, upper), ("02", lower, upper), ("03", upper, upper)):
        reports.seize(f"counted {month}", "scc", first, f"{month}-05T10:00", counting_agency="scc")
        reports.seize(
            f"second {month}", "mia", second, f"{month}-05T10:00", [heroin(900), OPIUM], counting_agency="scc"
        )
        reports.link(f"second {month}", f"counted {month}", *BOTH)
    for words, months in (("", ("01", "02", "03")), ("since:2026-02-01", ("02", "03"))):
        stats = reports.ask("stats", by="substance", twins=True, words=words)
        assert [(row["key"], row["mass_g"]) for row in stats["rows"]] == [("heroin", str(500 * len(months)))]
        assert (stats["same"], stats["uncompared"], stats["possibly"]) == (len(months), 0, [])
        pairs = [(f"second {month}", f"counted {month}") for month in months]
        assert reports.name_comparisons(stats["uncounted"]) == [(*pair, [OPIUM]) for pair in pairs]
        assert reports.name_comparisons(stats["differing"]) == [(*pair, [heroin(900)]) for pair in pairs]


def test_report_that_the_node_reads_yields_to_the_counting_agencys_report_for_the_officer():
    reports = Reports()
    for month in ("01", "02"):
        fields = {"counting_agency": "mia", "place": {"01": "Boysun", "02": "Denov"}[month]}
        reports.seize(f"second {month}", "scc", "node", f"{month}-05T10:00", [heroin(500), OPIUM], **fields)
        reports.seize(f"counted {month}", "mia", "officer", f"{month}-05T10:00", counting_agency="mia")
        reports.link(f"counted {month}", f"second {month}", *BOTH)
    stats = reports.ask("stats", by="agency", twins=True, words="Boysun")
    assert ([(row["key"], row["count"]) for row in stats["rows"]], stats["uncompared"]) == ([("mia", 1)], 0)
    assert reports.name_comparisons(stats["uncounted"]) == [("second 01", "counted 01", [OPIUM])]

    reports.further_requests.clear()
    (row,) = reports.ask("states", records=[reports.ids["second 01"]])["rows"]
    assert reports.name_of(row["counted_as"]) == "counted 01"
    (told_pairs,) = (asked["elsewhere"]["counted_as"] for asked in reports.further_requests if asked["op"] == "states")
    assert told_pairs == [[reports.ids["second 01"], reports.ids["counted 01"]]], (
        "the node learns no more than it needs"
    )


def test_seizure_with_a_report_in_each_index_counts_once_and_each_report_is_compared_once():
    reports = Reports()
    reports.seize("plain", "scc", "plain", "01-05T10:00")
    for layer in ("node", "officer"):
        reports.seize(layer, "mia", layer, "01-05T10:00", [heroin(500), OPIUM])
    reports.link("node", "plain", *BOTH)
    reports.link("officer", "node", "mia")
    stats = reports.ask("stats", by="agency", twins=True)
    assert [(row["key"], row["count"]) for row in stats["rows"]] == [("scc", 1)]
    assert (stats["same"], stats["uncompared"]) == (2, 0)
    assert reports.name_comparisons(stats["uncounted"]) == [("node", "plain", [OPIUM]), ("officer", "plain", [OPIUM])]


def test_sealed_report_joins_a_group_of_plain_ones_through_any_of_them():
    reports = Reports()
    reports.seize("counted", "scc", "plain", "01-05T10:00", counting_agency="scc")
    for name, layer in (("second", "plain"), ("third", "plain"), ("sealed", "node")):
        reports.seize(name, "mia", layer, "01-05T10:00", counting_agency="scc")
    reports.link("second", "counted", *BOTH)
    reports.link("third", "counted", *BOTH)
    reports.link("sealed", "second", "mia")
    reports.link("sealed", "third", "scc")
    stats = reports.ask("stats", by="agency", twins=True)
    assert [(row["key"], row["count"]) for row in stats["rows"]] == [("scc", 1)]
    assert (stats["same"], stats["possibly"]) == (3, [])
    assert stats["uncompared"] == 1, "it has no link to the report that counts, so their items were not compared"


def test_officers_program_states_its_purpose_to_the_node_and_hides_the_day_of_its_seizure():
    reports = Reports()
    reports.seize("marked", "scc", "plain", "01-05T10:00", handling=AMBER)
    reports.seize("sealed", "mia", "officer", "01-05T10:00")
    reports.link("sealed", "marked", *BOTH)
    reports.seize("other", "mia", "officer", "02-05T10:00")
    assert [row["count"] for row in reports.ask("stats", by="agency", twins=True, **PURPOSE)["rows"]] == [1, 1]
    assert {(request["why"], request["command"]) for request in reports.further_requests} == {(*PURPOSE.values(),)}
    assert {len(request.get("days", ())) for request in reports.further_requests} == {0, 366}


def test_marked_report_that_the_node_decrypts_is_named_when_it_gives_out_its_facts():
    reports = Reports()
    reports.seize("marked", "scc", "node", "01-05T10:00", handling=AMBER)
    answer = reports.ask_node("same", days=[(date(2026, 1, 5) - date(1970, 1, 1)).days], **PURPOSE)
    assert [facts[0] for facts in answer["facts"]] == [reports.ids["marked"]]
    assert [(row["record"], row["marked"]) for row in answer["rows"]] == [(reports.ids["marked"], "AMBER")]


def test_officers_reports_are_counted_without_a_node_that_could_join_them():
    reports = Reports()
    reports.seize("plain", "scc", "plain", "01-05T10:00")
    reports.seize("sealed", "mia", "officer", "01-05T10:00")
    reports.link("sealed", "plain", *BOTH)
    stats = reports.open_as_officer().opened.answer({"op": "stats", "by": "agency", "twins": True})
    assert stats["rows"] == [{"key": "mia", "count": 1, "mass_g": "500", "other": {}}]


def sealed_report(*, is_retracted=False):
    return SeizureReport("mia", is_retracted, is_by_counting_agency=True)


def test_retracted_report_never_counts_but_still_joins_the_others():
    links = {(b"1", b"2"): {"mia"}, (b"1", b"3"): {"mia"}}
    sealed = {b"1": sealed_report(is_retracted=True), b"2": sealed_report(), b"3": sealed_report()}
    assert count_across(links, sealed, InPlain({}, {}), own={b"3"}) == {b"3": b"2"}
    assert count_across(links, sealed, InPlain({}, {}), own=sealed.keys()) == {}, "one index settles that by itself"
    all_retracted = dict.fromkeys(sealed, sealed_report(is_retracted=True))
    assert count_across(links, all_retracted, InPlain({}, {}), own={b"3"}) == {}


def test_sealed_report_of_a_retracted_plain_one_yields_to_the_plain_one_that_counts():
    plain = InPlain({}, {}, counted_as={b"2": b"3"}, retracted={b"2": "mia"})
    assert count_across({(b"1", b"2"): {"mia"}}, {b"1": sealed_report()}, plain, own={b"1"}) == {b"1": b"3"}


def test_group_of_plain_reports_by_two_agencies_joins_the_sealed_reports_on_both_sides():
    plain = InPlain({}, {}, retracted={b"3": "mia", b"4": "scc"}, groups={b"3": b"3", b"4": b"3"})
    links = {(b"1", b"3"): {"mia"}, (b"2", b"4"): {"mia", "scc"}}
    sealed = {b"1": sealed_report(), b"2": sealed_report()}
    assert count_across(links, sealed, plain, own=sealed.keys()) == {b"2": b"1"}
