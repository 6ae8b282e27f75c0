"""Reads every output of one node, and compares it with the model's view.

Each request of `node/api/table.py` has a check in `CHECKS` or a row in `contentless_requests`, and each export format
has one in `EXPORT_CHECKS`. Whatever an output is about, it may hold no word that is erased, marked or sealed.
"""

import csv
import io
import json
import os
import re
from collections import Counter
from itertools import combinations, permutations
from pathlib import Path
from unittest.mock import patch

import hamkor
from node.client import changes, open_node, wanted
from node.home import open_home
from tests.histories.model import HOME, words_in
from tests.histories.officers import LIST_FIELD, PURPOSE, TEXT_FIELD
from tests.support.watcher import Watcher
from tests.support.workbooks import read_first_sheet

_WORD = re.compile(r"zu(?:[bdlmnrst][aiu]){2}r|01z\d{3}zz")
TYPES = ",".join(TEXT_FIELD)


def stems(words):
    return {_WORD.match(word.lower())[0] for word in words}


class Outputs:
    """The outputs of one stopped node for one reader."""

    def __init__(self, town, view, mirror):
        self.town, self.view = town, view
        self.mirror = mirror  # what a program has stored from the change feed so far: {"cursor": ..., "rows": {}}
        self.purpose = {"why": "case 7", "command": "test"} if view.has_purpose else {}
        self.node = None

    def check_requests(self):
        with open_node(open_home(Path(self.view.node))) as self.node:
            for check in dict.fromkeys(CHECKS.values()):
                check(self)
            for op, arguments in contentless_requests(self.view).items():
                assert not arguments or not words_of(self.ask(op, **arguments[0])), op
        check_watch(self)

    def check_feed(self):
        with open_node(open_home(Path(self.view.node))) as self.node:
            check_changes(self)

    def check_commands(self):
        for format_name, check in EXPORT_CHECKS.items():
            path = Path("table.xlsx" if format_name == "xlsx" else "table")
            path.unlink(missing_ok=True)
            self.run(f"export {path} --format {format_name} --sealed")
            text = (
                json.dumps(read_first_sheet(path), default=str)
                if format_name == "xlsx"
                else path.read_text("utf-8-sig")
            )
            self.expect_current(text, format_name)
            check(self, text)
        check_plain_export(self)
        Path("report.html").unlink(missing_ok=True)
        self.run("report 2026-03 --sealed -o report.html")
        self.expect_current(Path("report.html").read_text() if Path("report.html").exists() else "", "report")
        for line in ("alert list", "op list", "evidence list", "wanted", "stats"):
            self.expect_current(self.run(line), line)
        for line in ("handover --since 30d", "news --since 30d", "conflicts", "rfi list"):
            self.run(line)
        if officer := {"mia-hq": "Karimov", "scc-hq": "Tosheva"}.get(self.view.node):
            self.run("hits", officer)
        check_overlaps_are_told(self)
        check_library(self)

    def ask(self, op, **arguments):
        return self.expect_allowed(self.node.ask(op, **(self.purpose | arguments)), op)

    def run(self, line, officer=""):
        """Return all that a command prints. Status 1 says that a list is empty, and 8 that operations overlap."""
        status, out, err = self.town.run(f"{line} {PURPOSE if self.view.has_purpose else ''}", officer, self.view.node)
        assert status in (0, 1, 8, 9), (line, status, out, err)
        return self.expect_allowed(out + err, line)

    def expect_allowed(self, output, name):
        hidden_words = words_of(output) - stems(self.view.allowed_words)
        assert not hidden_words, f"{name} shows words that this reader must not get: {hidden_words}"
        return output

    def expect_current(self, output, name):
        old_words = words_of(output) - stems(self.view.current_words)
        assert not old_words, f"{name} shows words that no record says now: {old_words}"

    def expect_fields(self, record, fields, name, *, has_conflicts=False):
        """Compare a record's fields. Some outputs leave out a field that is in conflict, and list it separately."""
        expected = {TEXT_FIELD[record.type]: ("text", str)}
        if "list" in record.creation.value:
            expected[LIST_FIELD[record.type]] = "list", sorted
        if record.type == "seizure":
            expected["items"] = "items", lambda items: [(item["substance"], int(item["amount"])) for item in items]
        for field_name, (slot_name, read) in expected.items():
            slot = record.slot(slot_name)
            if slot.is_certain and (has_conflicts or not slot.conflicts):
                assert read(fields.get(field_name, [])) == _as_shown(slot_name, slot.value), (name, record.id, fields)

    def expect_rows(self, rows, records, name):
        """Check that the rows are of exactly these records, and return (record, row) for those that are shown."""
        rows_by_id = {row["id"]: row for row in rows}
        assert sorted(row["id"] for row in rows) == sorted(record.id for record in records), name
        for record in records:
            assert bool(rows_by_id[record.id].get("masked")) == record.is_masked, (name, record.id)
        return [(record, rows_by_id[record.id]) for record in records if not record.is_masked]

    def listed(self, type_name):
        """Return the records that a board lists."""
        return [record for record in self.view.present if record.type == type_name and not record.is_retracted]


def words_of(output):
    return set(_WORD.findall(str(output).lower()))


def _as_shown(slot_name, value):
    if slot_name == "items":
        return [(value[index].substance, value[index].grams) for index in sorted(value)]
    return sorted(value) if slot_name == "list" else value


def _conflicting_fields(record):
    names = {"text": TEXT_FIELD[record.type], "list": LIST_FIELD.get(record.type), "items": "items"}
    return {names[slot] for slot in names if slot in record.creation.value and record.slot(slot).conflicts}


def _is_certain(record):
    return all(record.slot(name).is_certain for name in record.creation.value)


def _ids(view):
    return [bytes.fromhex(record_id) for record_id in view.records]


# -- one record ---------------------------------------------------------------------------------------


def check_show(outputs):
    for record in outputs.view.records.values():
        answers = {op: outputs.ask(op, prefix=record.id) for op in ("show", "erasure")}
        if record.is_gone:
            assert answers["show"] is None or answers["show"]["status"] != "ok", record.id
            continue
        answers |= {op: outputs.ask(op, prefix=record.id) for op in ("history", "record")}
        shown = answers["show"]
        assert (bool(shown["marked"]), bool(shown.get("masked"))) == (record.is_marked, record.is_masked)
        if not record.is_masked:
            outputs.expect_fields(record, shown["fields"], "show")
            outputs.expect_current([shown["fields"], shown["summary"]], "show")
            assert bool(shown["retracted"]) == record.is_retracted
            assert set(shown["tags"]) == record.members("tag:")
            assert {link["to"] for link in shown["links"] if link["relation"] == "part_of"} == record.members("link:")


def check_states(outputs):
    rows = {row["id"]: row for row in outputs.ask("states", records=_ids(outputs.view))["rows"]}
    expect_states(outputs, {key: row | {"status": row["state"] or "masked"} for key, row in rows.items()}, "states")
    plain_rows = outputs.ask("plain_states", records=_ids(outputs.view))["rows"]
    assert all(row["fields"] == rows[row["id"]]["fields"] for row in plain_rows if row["fields"])
    for row in outputs.ask("targets", records=_ids(outputs.view))["rows"]:
        assert row == outputs.ask("record", prefix=row["named"], merge_proposal=False)
    assert {row["id"] for row in outputs.ask("attached", records=_ids(outputs.view))["rows"]} <= rows.keys()
    marks = outputs.ask("marks", records=_ids(outputs.view))
    for record, mark in zip(outputs.view.records.values(), marks, strict=True):
        assert record.is_gone or record.is_sealed or bool(mark) == record.is_marked


def list_exported(records):
    return [record for record in records if record.status != "retracted"]


def expect_states(outputs, rows, name, select=list):
    """Compare the rows, by id, with the current state of the records."""
    view = outputs.view
    records = select(view.present)
    present = [row for row in rows.values() if row["status"] != "gone"]
    outputs.expect_current([row["fields"] for row in present], name)
    for record, row in outputs.expect_rows(present, records, name):
        outputs.expect_fields(record, row["fields"], name, has_conflicts=True)
        assert row.get("counted_as", "") == view.counted_as.get(record.id, ""), (name, record.id)
        assert set(row["tags"]) == record.members("tag:"), (name, record.id)
    assert {row["id"]: row["status"] for row in present} == {record.id: record.status for record in records}, name


# -- searches and figures -----------------------------------------------------------------------------


def check_find(outputs):
    found = outputs.ask("find", words="status:overdue", limit=1000)["hits"]
    overdue = outputs.ask("overdue")["rows"]  # it has a masked row for each public duty of a marked record
    assert {row["id"] for row in overdue if not row.get("masked")} == {row["id"] for row in found}
    view = outputs.view
    hits = outputs.ask("find", words=f"type:{TYPES}", limit=1000)["hits"]
    for record, hit in outputs.expect_rows([hit for hit in hits if hit["status"] == "ok"], view.present, "find"):
        outputs.expect_fields(record, hit["fields"], "find")
        assert bool(hit["retracted"]) == record.is_retracted
        assert _is_cancelled(hit) == record.is_cancelled
    allowed_stems = stems(view.allowed_words)
    for word in {word for event in view.events for word in words_in(event.value)}:
        hits = [hit for hit in outputs.ask("find", words=word)["hits"] if not hit.get("alike")]
        assert stems([word]) <= allowed_stems or not hits, f"a search finds the hidden word {word}"
        found = {hit["id"] for hit in hits if _is_current_match(hit)} & view.records.keys()
        remarks = {event.record for event in view.events if event.kind in ("comment", "aside") and event.value == word}
        assert found >= {record.id for record in view.shown if word in record.certain_words}, word
        assert found <= {record.id for record in view.shown if word in record.words} | remarks, word
    for record in view.of_type("seizure"):
        if len(names := sorted(record.slot("list").value)) > 1:
            mixed_name = f"{names[0].split()[0]} {names[1].split()[1]}"
            assert not outputs.ask("find", words=mixed_name)["hits"], f"{mixed_name} is two people"
    selected = outputs.ask("select")
    sealed, plain = ({record.hex() for record in selected[name]} for name in ("sealed_ids", "plain_ids"))
    assert sealed == {record.id for record in view.present if record.is_sealed}
    assert not plain & sealed
    assert plain >= {record.id for record in view.present if not record.is_sealed}


def _is_cancelled(hit):
    """The end is on the alert itself. The cancellation may be sealed, retracted or erased, and then is not listed."""
    return "end" in hit or any(later["binding"] for later in hit.get("followed_by", ()))


def _is_current_match(hit):
    return hit["status"] == "ok" and hit.get("only_in") not in ("earlier", "proposal")


def check_match_table(outputs):
    """It has the records that a search has, and counts no drug of one that is masked. Void ones may be missing."""
    hits = outputs.ask("find", words=f"type:{TYPES}", limit=1000)["hits"]
    valid = [hit for hit in hits if hit["status"] == "ok"]
    table = outputs.ask("match_table", words=f"type:{TYPES}", order="amount", limit=1000)
    assert {hit["id"] for hit in valid} <= {match["id"] for match in table["matches"]} <= {hit["id"] for hit in hits}
    seizures = outputs.view.of_type("seizure")
    if all(map(_is_certain, seizures)):
        drugs = Counter(item.substance for record in seizures for item in record.slot("items").value.values())
        void_drugs = _count_drugs(hit for hit in hits if hit["status"] != "ok")
        assert drugs <= Counter(table["counts"]["substance"]) <= drugs + void_drugs


def _count_drugs(hits):
    return Counter(drug for hit in hits for drug in {item["substance"] for item in hit["fields"].get("items", ())})


def check_stats(outputs):
    view = outputs.view
    keys = {
        "substance": lambda _record, item: item.substance,
        "region": lambda _record, _item: "UZ-SU",
        "month": lambda _record, _item: "2026-03",
        "agency": lambda record, _item: record.creation.value["counting"],
    }
    for by, key in keys.items():
        answer = outputs.ask("stats", by=by, twins=True)
        if (grams := view.grams_by(key)) is not None:
            assert {row["key"]: int(row["mass_g"]) for row in answer["rows"]} == grams, by
    credited = Counter(
        (record.creation.value["counting"], record.agency)
        for record in view.counted_seizures()
        if record.creation.value["counting"] != record.agency
    )
    assert (
        Counter((row["agency"], row["reported_by"]) for row in answer["credited"] for _ in range(row["count"]))
        == credited
    )
    reports = [record for record in view.of_type("seizure") if not record.is_retracted]
    if not any(record.slot("items").conflicts for record in reports):
        for substance in ("heroin", "opium"):  # a word of either report selects a joint seizure
            matches = (record for record in reports if record.slot("items").value[0].substance == substance)
            count = len({view.counted_as.get(record.id, record.id) for record in matches})
            rows = outputs.ask("stats", by="region", words=substance)["rows"]
            assert sum(row["count"] for row in rows) == count, f"seizures of {substance}"


def check_seizure_comparisons(outputs):
    seizures = outputs.view.of_type("seizure")
    comparable = {record.id for record in seizures if not record.is_retracted}
    briefs = outputs.ask("seizure_briefs", records=_ids(outputs.view))
    assert {brief["id"] for brief in briefs if brief} == comparable
    questions = [outputs.ask("seizure_questions", agency=agency, alike=True) for agency in ("mia", "scc")]
    outputs.expect_current([briefs, questions], "seizure_briefs")
    protected = {record.id for record in seizures if record.is_sealed or record.is_marked}
    facts = outputs.ask("seizure_facts", days=[*range(20_524, 20_529)])["rows"]
    assert {row[0].hex() for row in facts} == comparable - protected
    rows = outputs.ask("same", records=_ids(outputs.view))["rows"]
    assert {row["record"].hex() for row in rows if not row.get("masked")} <= {record.id for record in seizures}


def check_conflicts(outputs):
    rows = {row["id"]: row for row in outputs.ask("conflicts")}
    for record in filter(_is_certain, (record for record in outputs.view.shown if not record.is_retracted)):
        conflicts = rows.get(record.id, {}).get("conflicts", {}).keys() - {"retracted"}
        assert conflicts == _conflicting_fields(record), record.id


# -- boards -------------------------------------------------------------------------------------------


def check_alerts_and_questions(outputs):
    waiting_ids = {unit: {row["id"] for row in outputs.ask("waiting", unit=unit)["rows"]} for unit in HOME.values()}
    progress = {row["id"]: row for row in outputs.ask("progress", records=_ids(outputs.view))["rows"]}
    for op, type_name in (("alerts", "alert"), ("requests", "rfi")):
        rows = {row["id"]: row for row in outputs.ask(op)["rows"]}
        assert rows.keys() <= {record.id for record in outputs.view.present}, op
        for record in outputs.listed(type_name):
            unit = record.creation.value["to"]
            [row] = [row for row in rows[record.id]["units"] if row["unit"] == unit]
            if record.is_masked or record.has_void_steps:
                continue
            outputs.expect_current(rows[record.id].get("message") or rows[record.id]["question"], op)
            state = record.response_state()
            is_answered = row["acknowledged_ms"] is not None if op == "alerts" else row["state"] == "replied"
            assert (is_answered, bool(row.get("changed_since"))) == (state == "answered", state == "changed"), record.id
            if state != "answered" and record.status == "stands" and "cancels" not in record.creation.value:
                assert record.id in waiting_ids[unit], f"{record.id} does not wait for {unit}"
            if op == "alerts":
                assert (progress[record.id]["units"][0]["acknowledged_ms"] is not None) == is_answered


def check_signals(outputs):
    """Only standing seizures are new, and whatever else is selected for a card is a step that counts."""
    retracted_ids = {record.id for record in outputs.view.present if record.is_retracted and not record.is_marked}
    new_ids = {row["id"] for row in outputs.ask("new_seizures")["rows"]}
    assert new_ids <= {record.id for record in outputs.view.present if record.type == "seizure"} - retracted_ids
    steps = [row for unit in HOME.values() for row in outputs.ask("signals", unit=unit)["rows"]]
    assert {(row["kind"], row["status"]) for row in steps + outputs.ask("sightings")["rows"]} <= {("step", "ok")}


def check_custody(outputs):
    rows = {row["id"]: row for row in outputs.ask("custody")["rows"]}
    for record in outputs.listed("evidence"):
        moves = outputs.ask("moves", record=bytes.fromhex(record.id))
        if record.is_masked:
            continue
        for listed in (moves, rows[record.id]["moves"]):
            assert {move["give"]["id"] for move in listed} == {give.id for give in record.of_kind("give")}
            assert {move["give"]["id"] for move in listed if move["take"]} == record.completed_gives()
        for unit in set(HOME.values()):
            own_gives = {give.id for give in record.of_kind("give") if HOME[give.author] == unit}
            received_max = (unit == HOME[record.creation.author]) + sum(
                give.slot == unit for give in record.of_kind("give")
            )
            if len(own_gives) > received_max:
                assert all(move["doubt"] for move in moves if move["give"]["id"] in own_gives), "given too often"


def check_operations(outputs):
    operations = outputs.listed("operation")
    rows = {row["id"]: row for row in outputs.ask("operations")["rows"]}
    assert rows.keys() == {record.id for record in operations}
    for first, second in combinations(operations, 2):
        is_same_place = first.creation.value["place"] == second.creation.value["place"]
        are_two_units = HOME[first.creation.author] != HOME[second.creation.author]
        for record, other in ((first, second), (second, first)):
            meets = other.id in {row["id"] for row in rows[record.id]["meets"]}
            assert meets == is_same_place or (is_same_place and not are_two_units), (record.id, other.id)
    assert all(rows[record.id]["author"]["name"] == record.creation.author for record in operations)


def check_overlaps_are_told(outputs):
    """A unit whose operation overlaps another's reads that on its first screen, and on the operation's own."""
    view, operations = outputs.view, outputs.listed("operation")
    for record, other in permutations(operations, 2):
        is_same_place = record.creation.value["place"] == other.creation.value["place"]
        if is_same_place and HOME[record.creation.author] == view.node != HOME[other.creation.author]:
            with patch.dict(os.environ, LINES="200"):
                assert (
                    "overlap" in outputs.expect_allowed(outputs.town.ok("", at=view.node), "the first screen").lower()
                )
            assert record.is_masked or other.id[:7] in outputs.run(f"show {record.id}")
            return


def check_lists(outputs):
    rows = outputs.ask("records", type="seizure")["rows"]
    for record, row in outputs.expect_rows(rows, outputs.listed("seizure"), "records"):
        outputs.expect_fields(record, row["fields"], "records")
    news = outputs.ask("news", after=-1)["rows"]
    present_ids = {record.id for record in outputs.view.present}
    outputs.expect_current([(row["summary"], row["people"]) for row in news if row["id"] in present_ids], "news")
    outputs.expect_current(outputs.ask("review", agency="*"), "review")
    outputs.ask("log", limit=1000)


# -- for other programs -------------------------------------------------------------------------------


def check_changes(outputs):
    """Bring the mirror up to date in small pages. It must then equal the current state."""
    mirror, has_more = outputs.mirror, True
    while has_more:
        page = changes(outputs.node, mirror.get("cursor", ""), why=outputs.purpose.get("why", ""), limit=4)
        outputs.expect_allowed(page, "changes")
        rows = {} if page["reset"] else mirror["rows"]
        mirror |= {"cursor": page["cursor"], "rows": rows | {row["id"]: row for row in page["rows"]}}
        has_more = page["more"]
    expect_states(outputs, outputs.expect_allowed(mirror["rows"], "the mirror"), "the mirror")


def check_library(outputs):
    """A program's search and its feed both give the current state, so the laws on the past hold for it too."""
    client = hamkor.Client(outputs.view.node, why=outputs.purpose.get("why", ""))
    fed = [row for page in client.changes() for row in page["rows"]]
    for name, rows in {"the library's search": client.find(""), "the library's feed": fed}.items():
        expect_states(outputs, {row["id"]: row for row in outputs.expect_allowed(rows, name)}, name)


def check_wanted(outputs):
    """A camera asks with the cursor of its last list, and keeps that list if it gets none."""
    mirror, why = outputs.mirror, outputs.purpose.get("why", "")
    listed = wanted(outputs.node, mirror["wanted"]["cursor"] if "wanted" in mirror else "", why=why)
    mirror["wanted"] = outputs.expect_allowed(listed or mirror["wanted"], "wanted")
    alerts = [record for record in outputs.view.shown if record.is_in_force]
    plates = {
        (record.id, plate)
        for record in alerts
        for plate in words_in([record.slot("list").value, record.slot("list").sides])
    }
    targets = {(target["alert"], target["value"]) for target in mirror["wanted"]["targets"]}
    assert targets == plates
    masked = [record for record in outputs.view.present if record.type == "alert" and record.status == "masked"]
    assert mirror["wanted"]["marked_left_out"] == len(masked)
    compared = outputs.ask("wanting", sought=[])["hits"]
    assert {row["id"] for row in compared} == {record.id for record in alerts}
    assert outputs.ask("wanted_among", among=_ids(outputs.view), alerts=[])["hits"] == []


def check_watch(outputs):
    """The last line about each record must say what is true now."""
    view, request = outputs.view, {"words": "type:seizure,alert", **outputs.purpose}
    watcher = outputs.mirror.setdefault("watcher", Watcher(view.node, request))
    outputs.expect_allowed(watcher.read_news(), "watch")
    assert watcher.latest.keys() >= {record.id for record in view.of_type("seizure") if not record.is_sealed}
    for record in view.records.values():
        if (line := watcher.latest.get(record.id)) is None:
            continue
        is_gone = line["status"] != "ok"
        assert is_gone == record.is_gone, ("watch", record.id, line)
        if not is_gone and not record.is_masked:
            outputs.expect_fields(record, line["fields"], "watch")
            assert bool(line["retracted"]) == record.is_retracted, ("watch", record.id)
            assert _is_cancelled(line) == record.is_cancelled or record.is_retracted, ("watch", record.id)


CHECKS = {
    **dict.fromkeys(["show", "history", "record", "erasure"], check_show),
    **dict.fromkeys(["states", "plain_states", "marks", "targets", "attached"], check_states),
    **dict.fromkeys(["find", "select", "overdue"], check_find),
    "match_table": check_match_table,
    "stats": check_stats,
    **dict.fromkeys(["same", "seizure_facts", "seizure_briefs", "seizure_questions"], check_seizure_comparisons),
    "conflicts": check_conflicts,
    **dict.fromkeys(["alerts", "requests", "waiting", "progress"], check_alerts_and_questions),
    **dict.fromkeys(["custody", "moves"], check_custody),
    **dict.fromkeys(["signals", "sightings", "new_seizures"], check_signals),
    "operations": check_operations,
    **dict.fromkeys(["records", "news", "review", "log"], check_lists),
    "changes": check_changes,
    **dict.fromkeys(["wanted", "wanting", "wanted_among"], check_wanted),
}


def contentless_requests(view):
    """Return the requests that give no word of any record, each with its arguments; [] if it cannot be sent here."""
    ids, key = _ids(view), bytes(32)
    arguments = {
        "gone": {"ids": ids},
        "stored": {"id": bytes(32)},
        "returning": None,  # `laws.py` compares what `erase` and `revoke` announce with what returns
        "void": next(({"name": event.slot} for event in view.events if event.kind == "revoke"), None),
        "receipts": {"prefix": next(iter(view.records)), "all": True},
        "checkpoint": None,  # only a running node writes one
        "end_reading": None,  # it has no answer
        "signed": None,  # it releases the answer to another request
        "consult": {"records": ids, "why": "case 7"},
        "who": {"name": "Karimov"},
        "knowledge": {"record": next(iter(view.records))},
        "removed": {},
        "transfers": {"agency": "mia"},  # no case is handed over here; `test_case_handover_laws.py` does that
        "cannot": {"can": "sealed", "keys": [key]},
        "prepare": None,  # every action sends it
        "imported_rows": None,  # it gives an import the values to compare with; `test_doors.py` tries it
        "registers": {"agency": "mia", "type": "seizure"},
        "editions": {"agency": "mia"},
    }
    without_arguments = "desks consultations forks acts sealed checkpoints agencies teams units status procedures"
    arguments |= {op: {} for op in without_arguments.split()}
    return {op: [] if fields is None else [fields] for op, fields in arguments.items()}


# -- exports ------------------------------------------------------------------------------------------


def check_jsonl(outputs, text):
    rows = [json.loads(line) for line in text.splitlines()]
    expect_states(
        outputs, {row["id"]: row | {"status": row["record_state"] or "masked"} for row in rows}, "jsonl", list_exported
    )


def check_geojson(outputs, text):
    features = {feature["id"]: feature["properties"] for feature in json.loads(text)["features"]}
    records = [record for record in list_exported(outputs.view.shown) if record.type in ("seizure", "operation")]
    assert features.keys() == {record.id for record in records}
    for record in records:
        outputs.expect_fields(record, features[record.id], "geojson", has_conflicts=True)
        assert features[record.id]["record_state"] == record.status
        assert features[record.id]["counted_as"] == outputs.view.counted_as.get(record.id, "")


def check_table(outputs, table):
    """The last columns have the state. Whoever adds up the seizures that count gets the figures of `stats`."""
    view, lines = outputs.view, [line for line in table[1:] if any(line)]
    assert len(lines) == len(list_exported(view.present))
    for record in list_exported(view.shown):
        [line] = [line for line in lines if record.id[:10] in str(line[0])]
        assert stems(record.certain_words) <= words_of(line), record.id
        counted_as = view.counted_as.get(record.id, "")
        assert re.sub("[^0-9a-f]", "", line[-2])[:10] == counted_as[:10], record.id
        assert (line[-4] == "stands") == (record.status == "stands"), record.id


def check_csv(outputs, text):
    check_table(outputs, list(csv.reader(io.StringIO(text), delimiter=";" if ";" in text[:40] else ",")))


def check_i2(outputs, text):
    rows = list(csv.DictReader(io.StringIO(text)))
    facts = [record for record in outputs.view.shown if not record.is_retracted]
    assert words_of(text) <= stems(word for record in facts for word in record.words), "a retracted record is a fact"
    for record in facts:
        if record.type == "seizure" and not record.slot("list").conflicts:
            event = f"Event {outputs.view.counted_as.get(record.id, record.id)}"
            people = {
                row["Entity 2"] for row in rows if (row["Entity 1 identity"], row["Entity 2 type"]) == (event, "Person")
            }
            assert people >= set(record.slot("list").value), record.id


def check_unodc(outputs, text):
    rows = list(csv.DictReader(io.StringIO(text)))
    assert len(rows) == 2 * len(outputs.view.counted_seizures())
    if (grams := outputs.view.grams_by(lambda _record, _item: "all")) is not None:
        assert (
            round(sum(float(row["Quantity Seized"]) * (1000 if row["Measurement Unit"] == "kg" else 1) for row in rows))
            == grams["all"]
        )


def check_plain_export(outputs):
    """Without --sealed, an export says how many records it leaves out."""
    status, out, _err = outputs.town.run(
        "export table --format jsonl --json --allow without-marked", at=outputs.view.node
    )
    sealed_count = sum(record.is_sealed for record in outputs.view.present)
    assert (status, json.loads(out)["sealed_left_out"]) == (0, sealed_count)
    plain = [record for record in outputs.view.present if not record.is_sealed]
    listed = [record for record in plain if record.is_marked or not record.is_retracted]  # a mark hides the state too
    assert len(Path("table").read_text().splitlines()) == len(listed)


EXPORT_CHECKS = {
    "csv": check_csv,
    "excel": check_csv,
    "xlsx": lambda outputs, text: check_table(outputs, json.loads(text)),
    "jsonl": check_jsonl,
    "geojson": check_geojson,
    "i2": check_i2,
    "unodc": check_unodc,
}
