"""To whom the table for i2 credits a link, and what it leaves out."""

import csv
import io

import pytest

from node.app.tables.export_i2 import write_i2


def make_person(id_, name, links=()):
    fields = {"type": "person", "names": [{"name": name}], "vehicles": ["01A777BC"], "narrative": "Our notes"}
    row = {"id": id_ * 64, "type": "person", "time_ms": 0, "agency": "mia", "retracted": None, "marked": ""}
    return row | {"fields": fields, "links": [*links]}


@pytest.mark.parametrize(
    ("by", "agency", "details"),
    [(["scc"], "scc", ""), (["mia"], "mia", "Our notes"), (["scc", "mia"], "mia, scc", "Our notes")],
)
def test_link_is_credited_to_those_who_state_it_and_a_field_to_the_owner(tmp_path, by, agency, details):
    link = {"relation": "same_person", "to": "b" * 64, "by": by}
    out = io.BytesIO()
    write_i2(iter([make_person("a", "Saidov Rustam", [link]), make_person("b", "Hakimov Anvar")]), out, tmp_path)
    rows = [*csv.DictReader(io.StringIO(out.getvalue().decode("utf-8-sig")))]
    assert [(row["Agency"], row["Details"]) for row in rows if row["Link"] == "same_person"] == [(agency, details)]
    assert [row["Agency"] for row in rows if row["Link"] != "same_person"] == ["mia", "mia"]


def test_retracted_record_is_no_fact_even_if_the_search_asked_for_it(tmp_path):
    link = {"relation": "same_person", "to": "b" * 64, "by": ["mia"]}
    rows = [make_person("a", "Saidov Rustam", [link]), make_person("b", "Hakimov Anvar") | {"retracted": "an error"}]
    out = io.BytesIO()
    assert write_i2(iter(rows), out, tmp_path) == (1, 1)
    assert b"Saidov" in out.getvalue()
    assert b"Hakimov" not in out.getvalue()
