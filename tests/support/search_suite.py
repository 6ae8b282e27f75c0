"""What the search index must do. Subclass `SearchSuite` in a test file and give `index`.

The index on disk and the one in memory, which holds what was sealed, pass the same tests.
"""

from dataclasses import replace
from decimal import Decimal

import pytest

from keys.signing import SigningKey
from ledger.search.index import MatchOrder
from ledger.search.query import Query, parse_query, wanted_authors
from ledger.search.reviews import DAY_MS, MONTH_MS, Term
from ledger.search.sqlite.projection import Projection
from protocol.body import Consultation, encode_consultation, encode_record, encode_step
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.limits import SEQ_MAX
from protocol.zone import local
from sim.machines.founding import START_WALL_MS
from tests.support.ledgers import World

LATER_MS = START_WALL_MS + 7 * 12 * MONTH_MS


class Office(World):
    """Officers and nodes of two agencies, and what they wrote: enough for every question."""

    def __init__(self) -> None:
        super().__init__("search suite")
        self.mia, self.scc = (self.certify(self.key(name), "officer", name) for name in ("mia", "scc"))
        self.node, self.other = (self.certify(self.key(name), "node", name) for name in ("mia", "scc"))
        heroin = {"substance": "heroin", "form": "powder", "amount": "1.5", "unit": "kg"}
        self.opium = {"substance": "opium", "form": "plant", "amount": "3", "unit": "piece"}
        self.first = self.record(
            self.mia, place="Sariosiyo", region="UZ-SU", items=[heroin, self.opium], counting_agency="mia",
            import_id="row7", seized_at="2026-01-05T10:00:00+05:00",
        )  # fmt: skip
        self.same = self.record(self.scc, place="Sariosiyo posti", region="UZ-SU", items=[heroin], import_file="a.csv")
        self.link(self.mia, self.first, self.same)
        self.case = self.add(self.scc, "case", title="Termiz")
        self.amended = self.step(self.scc, self.case, "amend", set={"title": "Denov"})
        self.proposed = self.step(self.mia, self.case, "amend", set={"title": "Boysun"})
        chunks = {"name": "a.jpg", "size": 7, "sha256": "11" * 32, "chunks": "22" * 32}
        self.file = self.step(self.mia, self.first, "attach", **chunks)

    def add(self, by: SigningKey, kind: str, /, **fields: object) -> EntryId:
        return self.write(by, [("record", encode_record(kind, fields), ())])[0]

    def link(self, by: SigningKey, one: EntryId, other: EntryId) -> EntryId:
        return self.step(by, one, "link", to=other.hex(), relation="same_event")

    def follow(self, index: Projection, most: int = 5000) -> Projection:
        while index.catch_up(self.ledger, most):
            continue
        while index.compare(self.ledger, self.now_ms):
            continue
        return index


def found(index: Projection, words: str, office: Office, **more: int) -> list[EntryId]:
    query = parse_query(words, START_WALL_MS)
    authors = wanted_authors(query, office.ledger.authority)
    return [hit.id for hit in index.find(query, more.pop("limit", 9), now_ms=START_WALL_MS, authors=authors, **more)]


class SearchSuite:
    """The claims. A subclass has a fixture `index` that gives an empty index."""

    @pytest.fixture
    def office(self) -> Office:
        return Office()

    def test_empty_index_answers_everything_with_nothing(self, index: Projection, office: Office) -> None:
        assert (index.cursor(), index.counts(), index.marked(), index.sealed(0, 9)) == (0, {"": 0}, 0, [])
        assert found(index, "sariosiyo", office) == []
        assert index.document(office.ledger, office.first) is None
        assert index.totals_by(["region"], Query(), now_ms=0) == {"region": []}
        assert index.attested(office.node.public) == {}
        index.close()
        assert index.cursor() == 0, "it opens again"
        assert index.last_checkpoint(office.node.public) is None

    def test_answers_do_not_depend_on_how_it_followed(self, index: Projection, office: Office) -> None:
        def answers() -> list[object]:
            every = index.listed(retracted=True)
            assert index.newest_ids(len(every) + 1) == [listed.record for listed in every]
            said = [index.document(office.ledger, one.record) for one in every]
            return [
                every, [one[1].to_bytes() for one in said if one], index.counts(), index.cursor(),
                index.doubles(Query(), now_ms=0), index.totals_by(["substance"], Query(), now_ms=0),
                found(index, "sariosiyo", office),
            ]  # fmt: skip

        at_once = (office.follow(index), answers())[1]
        assert index.catch_up(office.ledger) == 0
        assert index.cursor() == office.ledger.arrival()
        index.start_again()
        assert (index.cursor(), found(index, "sariosiyo", office)) == (0, [])
        office.follow(index, 1)
        assert answers() == at_once

    def test_indexes_alerts_and_named_records_out_of_turn(self, index: Projection, office: Office) -> None:
        office.write(office.mia, [("record", encode_record("case", {"title": "filler"}), ())] * 260)
        alert = office.add(office.mia, "alert", instruction="Denov")
        office.step(office.mia, office.first, "amend", set={"handling": {"tlp": "AMBER"}})
        due = office.ledger.arrival()
        while index.index_alerts(office.ledger):
            continue
        progress = index.progress(office.ledger)
        assert (progress.has_alerts(due), progress.missing(due), found(index, "denov", office)) == (True, due, [alert])
        assert index.steps_that_may_mark([office.first]) == index.steps_that_may_mark(None) == [due - 1]
        assert index.steps_that_may_mark([office.case]) == []
        index.index_record(office.ledger, office.ledger.entries_of([office.case])[0])
        assert found(index, "denov", office) == [alert, office.case]
        office.follow(index)
        assert (found(index, "denov", office), index.steps_that_may_mark(None)) == ([alert, office.case], [])

    def test_finds_words_of_records_and_of_steps_on_them(self, index: Projection, office: Office) -> None:
        office.follow(index)
        assert found(index, "Сариосиё", office) == [office.same, office.first]
        assert found(index, "sariosiyo", office, limit=1) == [office.same]
        assert found(index, "sariosiyo agency:mia", office) == [office.first]
        assert found(index, "region:UZ-SU type:seizure", office) == [office.same, office.first]
        [hit] = index.find(parse_query("denov", 0), 9, now_ms=0)
        assert (hit.id, hit.matched, hit.alike) == (office.case, (office.amended,), False)
        [sounding] = index.find(parse_query("Dinov", 0), 9, now_ms=0)
        assert (sounding.id, sounding.alike) == (office.case, True)
        came = index.cursor() - 1
        comment = office.step(office.mia, office.first, "comment", text="denov")
        office.follow(index)
        assert found(index, "denov", office, after=came) == [office.first]
        assert index.came(came, 9) == [(came + 1, comment, office.first)]
        assert (len(index.came(came, 9, office.scc.public)), index.came(came, 9, office.mia.public)) == (1, [])
        assert index.came_latest(came, 1, b"") == index.came(came, 9)
        assert {*index.steps_of(office.first)} - {*index.workflow_steps_of(office.first)} >= {comment}
        assert index.with_remarks_or_files([bytes(32), office.first]) == [office.first]
        assert (index.count_came(came, office.scc.public), index.count_came(came, office.mia.public)) == (1, 0)
        assert [entry for _at, entry, _record in index.came_for(-1, office.scc.public, 9)] == [office.proposed]
        with index.connection() as db:
            assert db.execute("SELECT count(*) FROM imports").fetchone()[0] == 1

    def test_knows_when_a_record_arrived(self, index: Projection, office: Office) -> None:
        assert index.arrival_of(office.ledger, office.case) is None
        office.follow(index)
        assert index.arrival_of(office.ledger, office.case) == office.ledger.find_arrivals([office.case])[office.case]

    def test_holds_records_as_steps_left_them(self, index: Projection, office: Office) -> None:
        office.follow(index)
        entry, document = index.document(office.ledger, office.case) or pytest.fail("it is here")
        assert (entry.id, document.fields()) == (office.case, {"title": "Denov"})
        assert [kind for kind, _, _ in index.documents(office.ledger, [office.case, office.amended])] == ["case"]
        assert [known for known, _ in index.changed([office.case, office.same])] == [office.case]
        assert [one.record for one in index.listed(unsettled=True)] == [office.case], "a proposal is open"
        assert index.steps_of(office.case) == index.all_steps_of(office.case) == [office.amended, office.proposed]
        assert index.links_to(office.same) == [(office.first, "same_event")]
        assert index.attached(office.ledger, -1) == [(bytes.fromhex("22" * 32), 7)]
        assert index.authors_of(["case", "sop"], 0) == {entry.key}
        assert index.authors_of(["case"], 1 << 50) == set()
        assert index.retracted() == []
        office.step(office.scc, office.case, "retract", reason="typed twice")
        office.follow(index)
        assert index.retracted() == [office.case]
        assert index.listed("case") == []
        assert [one.record for one in index.listed("case", retracted=True)] == [office.case]

    def test_selects_open_work_and_shared_names_without_reading_records(
        self, index: Projection, office: Office
    ) -> None:
        past, place = "2001-01-01T00:00:00Z", {"point": {"latitude": "38", "longitude": "67"}, "radius_m": 9}
        in_force = office.add(office.mia, "alert", to=["post"], targets=["Olim", "Botir"])
        expired = office.add(office.mia, "alert", to=["post"], targets=["Olim"], valid_until=past)
        office.add(office.mia, "operation", window={"from": past, "to": past}, area=place)
        office.follow(index)
        assert index.open_records("alert", START_WALL_MS) == [in_force]
        assert [one.id for one in index.owed("alert", "post", START_WALL_MS, 5).records] == [in_force]
        assert index.board("alert", START_WALL_MS, 0, 5) == (([], 1), [expired])
        assert (index.open_records("operation", START_WALL_MS), index.count_listed("operation")) == ([], 1)
        assert [record for record, _names, _has_steps in index.several_names([in_force, expired])] == [in_force]
        entry = office.ledger.entry(office.case)
        assert entry is not None
        stored = index.documents_of(office.ledger, [entry])[entry.id]
        assert (stored[0], stored[1].fields()) == ("case", {"title": "Denov"})

    def test_selects_the_updates_that_only_an_earlier_alerts_end_may_end(self, index, office) -> None:
        alert = office.add(office.mia, "alert", to=["post"])
        update = office.add(office.mia, "alert", kind="update", links=[{"to": alert.hex(), "relation": "updates"}])
        ends = [(alert, "replaced", []), (alert, "cancelled", [update]), (update, "cancelled", [])]
        for record, cause, expected in ends:
            office.step(office.mia, record, "end", cause=cause)
            office.follow(index)
            assert (index.possibly_crossed_alerts("mia"), index.possibly_crossed_alerts("scc")) == (expected, [])

    def test_counts_an_event_once_when_both_agencies_say_so(self, index: Projection, office: Office) -> None:
        office.follow(index)
        pair = tuple(sorted((office.first, office.same)))
        doubles = index.doubles(Query(), now_ms=0)
        assert (doubles.counted_as, doubles.possible) == ({}, [pair])
        assert index.said_same() == {pair: {"mia"}}
        assert index.link_targets([*pair, office.case], "same_event") == {office.same}
        assert index.link_targets(pair, "part_of") == set()
        assert (index.chain_around(office.same), index.passing_updates(pair)) == ({office.same: None}, {})
        assert index.seizure_reports([office.first, office.case]) == {office.first: ("mia", False, True)}
        office.link(office.scc, office.same, office.first)
        office.follow(index)
        doubles = index.doubles(Query(), now_ms=0)
        assert (doubles.counted_as, doubles.possible) == ({max(pair): min(pair)}, [])
        office.step(office.mia, office.first, "amend", set={"vehicles": ["01A777BC"]})
        office.follow(index)
        [facts] = index.seizure_facts(parse_query("since:2026-01-05 until:2026-01-05", 0), 9, now_ms=0)
        assert (facts.record, facts.agency, facts.plates) == (office.first, "mia", ["01A777BC"])
        assert facts.amounts == [("heroin", "g", 1500), ("opium", "piece", 3)]
        for words, mass_mg in (("type:seizure", 1_500_000), ("substance:opium", 0)):
            query = parse_query(words, 0)
            tally = index.tally(index.match_kinds(query, 9, now_ms=0), query, MatchOrder("amount", False, 9))
            assert {match.id: match.key for match in tally.first}[office.first] == mass_mg
            assert (tally.counts["type"], set(tally.counts["substance"])) == (
                {"seizure": tally.total},
                {"heroin", "opium"},
            )
        assert [match.key for match in index.heaviest(Query(), 9, now_ms=0)] == [1_500_000]
        assert {item.substance for item in index.seized_items(Query(), now_ms=0)} == {"heroin", "opium"}
        assert "01A777BC" in {mention.key for mention in index.mentions("plate")}
        assert index.doubles(Query(), now_ms=0).counted_as == {max(pair): min(pair)}
        assert index.possibly_alike(Query(), now_ms=0) == []
        assert [*index.ids_of(index.match_kinds(parse_query("denov", 0), 9, now_ms=0)).values()] == [office.case]
        [heroin, opium] = index.totals_by(["substance"], Query(), now_ms=0)["substance"]
        assert (heroin.key, heroin.count, heroin.mass_g) == ("heroin", 1, 1500)
        assert (opium.key, opium.other) == ("opium", {"piece": Decimal(3)})
        assert index.totals_by(["region"], Query(), now_ms=0, hidden=[office.first])["region"][0].count == 1
        assert set(index.counted(Query(), now_ms=0, marked_only=False)) == {office.first, office.same}

    def test_tells_which_records_are_marked_and_who_read_them(self, index: Projection, office: Office) -> None:
        step = office.step(office.mia, office.first, "amend", set={"handling": {"tlp": "AMBER"}})
        read = Consultation((office.first,), "show", office.mia.public, "anvar", "a check")
        said = office.write(office.node, [("consultation", encode_consultation(read), ())])
        office.follow(index)
        assert (index.marked(), index.marked("case")) == (1, 0)
        assert index.counted(Query(), now_ms=0) == [office.first]
        seq = (office.ledger.entry(step) or pytest.fail("it is here")).seq
        assert index.marked_in({office.mia.public: seq}) == [office.first]
        assert index.marked_in({office.mia.public: seq + 1}) == []
        assert found(index, "sariosiyo", office) == [office.same, office.first]
        hidden = replace(parse_query("sariosiyo", 0), marked=False)
        assert [hit.id for hit in index.find(hidden, 9, now_ms=0)] == [office.same]
        until = office.now_ms + 1
        assert index.consultations(office.first, None, "", 0, until, 9) == said
        assert index.export_series() == {}
        assert index.consultations(None, frozenset(), "anvar", 0, until, 9) == said
        assert index.consultations(None, frozenset([office.scc.public]), "", 0, until, 9) == []

    def test_tells_which_records_are_to_be_looked_at_again(self, index: Projection, office: Office) -> None:
        office.follow(index)
        assert index.due(START_WALL_MS) == index.marked_alerts(START_WALL_MS) == []
        assert index.count_due(LATER_MS, "mia") == 1
        assert [one.record for one in index.due(LATER_MS, "mia")] == [office.first]
        assert index.count_due(LATER_MS, closed=True) > 0
        times_ms = (START_WALL_MS, START_WALL_MS + 12 * MONTH_MS, LATER_MS)
        assert [index.count_changed_by(Term(1), now_ms, "mia", "seizure")[0] for now_ms in times_ms] == [0, 1, 0]
        assert index.find(parse_query("sariosiyo", 0), 9, now_ms=LATER_MS) == [], "nobody looked at it for long"
        assert office.first in index.closed(parse_query("type:seizure nosuchword", 0), now_ms=LATER_MS)
        assert index.closed(parse_query("type:seizure region:UZ-QR", 0), now_ms=LATER_MS) == []
        assert index.closed(parse_query("type:seizure", 0), now_ms=START_WALL_MS) == []
        office.add(office.mia, "retention", record_type="seizure", review_months=1, closed_days=9)
        office.follow(index)
        assert index.terms().said == {("mia", "seizure"): Term(1, 9)}
        assert [one.record for one in index.due(office.now_ms + 32 * DAY_MS)] == [office.first]

    def test_tells_which_alerts_are_closed_unless_somebody_reviews_them(
        self, index: Projection, office: Office
    ) -> None:
        office.add(office.mia, "retention", record_type="alert", review_months=1, closed_days=9)
        alert, _foreign = (office.add(officer, "alert") for officer in (office.mia, office.scc))
        office.follow(index)
        before, after = office.now_ms + 35 * DAY_MS, office.now_ms + 45 * DAY_MS
        assert [due.record for due in index.closing_alerts("mia", before, after)] == [alert]
        assert index.closing_alerts("mia", office.now_ms, before) == []
        assert [due.closed for due in index.closing_alerts("mia", after, LATER_MS)] == [True]

    def test_a_closed_text_is_no_longer_found(self, index: Projection, office: Office) -> None:
        assert found(office.follow(index), "posti", office) == [office.same]
        office.write(office.key("scc"), [("erasure", encode_erasure(Erasure((office.same,), "court", "order 7")), ())])
        index.follow_erasures(office.ledger)
        assert found(index, "posti", office) == []

    def test_is_not_wiped_until_it_has_followed_an_erasure(self, index: Projection, office: Office) -> None:
        office.follow(index)
        assert index.is_wiped(office.ledger)
        office.write(office.key("scc"), [("erasure", encode_erasure(Erasure((office.same,), "court", "order 7")), ())])
        office.ledger.scrub(lambda *_files: None)
        assert not index.is_wiped(office.ledger)
        index.follow_erasures(office.ledger)
        assert index.is_wiped(office.ledger)

    def test_steps_that_cannot_be_read_yet_are_listed(self, index: Projection, office: Office) -> None:
        late = office.write(office.scc, [("step", encode_step(office.first, "tag", {"add": ["x"]}), [office.first])])
        office.write(office.scc, [("record", b"\xc1", ())])
        office.follow(index)
        assert index.counts() == {"": 1, "case": 1, "seizure": 2}
        assert index.all_steps_of(office.first)[-1:] == late
        assert index.sealed(0, 9) == []
        assert index.voices(office.ledger).agencies == office.ledger.authority.agencies

    def test_lists_the_cases_of_a_handover(self, index: Projection, office: Office) -> None:
        assert office.follow(index).transferred_cases() == []
        transfer = office.step(office.scc, office.case, "transfer", to="mia", reason="for investigation")
        link = {"to": office.case.hex(), "relation": "continues_case"}
        second = office.add(office.mia, "case", title="Denov", links=[link])
        office.follow(index)
        assert sorted(index.transferred_cases()) == sorted([office.case, second])
        assert index.steps_named(office.case, ["transfer", "recall"]) == [transfer]
        assert index.steps_named(second, ["transfer"]) == []

    def test_lists_what_has_changed(self, index: Projection, office: Office) -> None:
        ledger, end_ms = office.ledger, START_WALL_MS + DAY_MS
        alert = office.add(office.mia, "alert", valid_until=local(end_ms).isoformat())
        office.follow(index)
        progress, stop = index.progress(ledger), ledger.arrival()
        assert (progress.cursor, progress.late, progress.is_settled) == (stop, 0, True)
        assert index.schema_version() > 0
        older = index.older_records(0, stop, (), 9)
        assert [row.record for row in older] == [office.first, office.same, office.case, alert]
        assert index.older_records(0, stop, ["alert", "case"], 9, unexpired_at=(end_ms, True)) == [older[2]]
        assert [row.record for row in index.touched(older[2].arrival, stop, ["case"], 9)] == [office.case] * 3
        spans = (end_ms - 1, end_ms), (end_ms, end_ms + 1)
        assert [list(index.timed(index.terms(), span, 0, marked=True)) for span in spans] == [[older[3]], []]
        assert index.writers_before(older[1].arrival) == [(office.mia.public, "mia")]
        assert [(key, seq) for key, _unit, seq in index.units_before(older[1].arrival)] == [(office.mia.public, 0)]
        office.revoke(office.key("scc"), office.scc.public, None)
        assert not index.progress(ledger).is_settled
        office.follow(index)
        assert [len(index.cuts_before(arrival)) for arrival in (older[1].arrival, stop)] == [0, 1]
        index.start_again()
        assert index.progress(ledger).file != progress.file

    def test_judges_what_nodes_attest(self, index: Projection, office: Office) -> None:
        node, log = office.other.public, office.mia.public
        right = office.checkpoint(office.other)
        size = office.ledger.heads.get(log).size
        seen_ms = office.now_ms
        office.follow(index)
        one = index.checkpoint(right) or pytest.fail("it is here")
        assert (one.node, one.verdict, one.seen_ms) == (node, "agrees", seen_ms)
        assert index.last_checkpoint(node) == one
        assert (index.attested(node)[log][0], index.attesting(log)) == (size, {node})
        assert (index.differs_since_ms(node), index.judged("differs")) == (None, [])
        wrong = [self.attest_wrongly(office), self.attest_wrongly(office)]
        office.follow(index)
        assert [bad.id for bad in index.judged("differs", node)] == wrong[::-1]
        assert [bad.id for bad in index.judged("differs", node, 1)] == wrong[1:]
        assert index.judged("differs", office.node.public) == []
        assert index.differs_since_ms(node) == office.now_ms
        first = index.first_attesting(node, log, size - 1) or pytest.fail("it attests that")
        assert (first.checkpoint, first.size) == (one, size)
        later = index.first_attesting(node, log, size - 1, one.seq) or pytest.fail("it attests more later")
        assert (later.checkpoint.id, later.size) == (wrong[0], size + 1)
        assert index.first_attesting(node, log, size + 2) is None
        assert [index.attested_size(node, log, seq) for seq in (-1, one.seq, SEQ_MAX)] == [0, size, size + 2]
        assert [index.lacking_since_ms(node, log, most) for most in (size - 1, size + 2)] == [seen_ms, None]

    def attest_wrongly(self, office: Office) -> EntryId:
        """A checkpoint of one entry more, with a root that nobody has."""
        office.step(office.mia, office.first, "comment", text="more")
        return office.checkpoint(office.other, root=bytes(32))
