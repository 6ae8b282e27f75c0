"""What others wrote stays text: in a spreadsheet, on a map, in a list of lines."""

import csv
import io
import json
from pathlib import Path

import pytest

from node.app.tables.export_formats import FORMATS, ExportOptions
from node.app.tables.write_workbook import cell_text
from node.cli.terminal.output import say_row

FORMULAS = ["=1+1", "@SUM(1)", "+cmd", "-1+1", "\t=1", "Post 5;=1+1;", 'Post 5;"=1+1";', "a\n=1+1", "x;-1+1", "+", "-"]
PLAIN = ["Post 5; 3-bino", "-20", "+998901112233", "-.5", "a;-5;b", "", "2026-03-14", "a=b", "x;+5"]


def row(**fields: object) -> dict[str, object]:
    return {
        "id": "ab", "type": "intel", "time_ms": 1, "agency": "mia", "unit": "mia-hq", "author": "Karimov",
        "retracted": None, "conflicts": {}, "tags": [], "links": [], "fields": fields, "marked": "RED",
    }  # fmt: skip


@pytest.mark.parametrize("text", FORMULAS)
@pytest.mark.parametrize("separator", [",", ";", "\t"])
def test_no_cell_is_a_formula_whatever_separates_them(text: str, separator: str) -> None:
    out = io.StringIO()
    csv.writer(out).writerow(["id", cell_text(text), "end"])
    for cells in csv.reader(io.StringIO(out.getvalue()), delimiter=separator):
        for cell in cells:
            assert cell[:1] not in ("=", "@", "\t")
            assert cell[:1] not in ("+", "-") or cell[1:].isdigit()


@pytest.mark.parametrize("text", PLAIN)
def test_other_text_stays_as_it_is(text: str) -> None:
    assert cell_text(text) == text


def written(form: str, tmp_path: Path, **fields: object) -> str:
    out = io.BytesIO()
    FORMATS[form].write(iter([row(**fields)]), out, ExportOptions(tmp_path))
    return out.getvalue().decode("utf-8-sig")


@pytest.mark.parametrize("form", ["csv", "excel"])
def test_names_of_columns_are_text_too(form: str, tmp_path: Path) -> None:
    head = written(form, tmp_path, **{"=1+1": "x"}).splitlines()[0]
    assert head.endswith(("'=1+1", "'=1+1\""))


def test_no_field_says_who_wrote_a_record_on_a_map(tmp_path: Path) -> None:
    place = {"latitude": "38.4", "longitude": "67.9"}
    text = written("geojson", tmp_path, position=place, author="Tosheva", marked="", agency="scc")
    said = json.loads(text)["features"][0]["properties"]
    assert (said["author"], said["agency"], said["marked"]) == ("Karimov", "mia", "RED")
    assert said["position"] == place


def test_an_end_of_line_begins_no_row(capsys: pytest.CaptureFixture[str]) -> None:
    say_row("ab12  Konvoy\nffffff1  2026-12-18  scc/scc-hq Z. Tosheva  alert, actual")
    assert capsys.readouterr().out.count("\n") == 1
