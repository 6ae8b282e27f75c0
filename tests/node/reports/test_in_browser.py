"""The report in a real browser: it renders, the map has colours, and it prints."""

import re
import shutil
import subprocess
from collections import Counter
from pathlib import Path

import pytest

from node.reports.map import _FILLS, MAP_REGIONS
from node.reports.seizures import render_report
from tests.support.report_page import REPORT

BROWSER = shutil.which("chromium") or shutil.which("google-chrome")
pytestmark = [
    pytest.mark.live,
    pytest.mark.medium,
    pytest.mark.skipif(BROWSER is None, reason="neither chromium nor google-chrome is on PATH"),
]
WIDTH, HEIGHT, MAP_ROWS = 1200, 2400, 1200  # pixels; the map is within the first MAP_ROWS
MASSES = dict(zip(MAP_REGIONS, ("0", "90", "400", "1800", "9000", "45000", *["300"] * 8), strict=True))  # all steps


@pytest.fixture(scope="module")
def page(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("report") / "report.html"
    regions = {code: {"name": code, "count": 2, "mass_g": mass} for code, mass in MASSES.items()}
    rows = [row | {"short": f"{at:07}", "summary": "12.4 kg"} for at, row in enumerate(REPORT["records"] * 60)]
    report = REPORT | {"regions": regions, "records": rows, "records_total": 60}
    path.write_text(render_report(report, lambda message: message, "en"))
    return path


def browse(page: Path, *options: str) -> str:
    command = [str(BROWSER), "--headless", "--no-sandbox", "--disable-gpu", f"--user-data-dir={page.parent}/profile"]
    done = subprocess.run([*command, *options, page.as_uri()], capture_output=True, text=True, check=False, timeout=120)
    assert done.returncode == 0, done.stderr[-1000:]
    return done.stdout


def test_page_is_drawn_with_a_map_of_all_steps(page: Path) -> None:
    picture = page.with_suffix(".png")
    browse(page, f"--screenshot={picture}", f"--window-size={WIDTH},{HEIGHT}", "--hide-scrollbars")
    with pytest.importorskip("PIL.Image").open(picture) as image:  # it comes with Matplotlib
        assert image.size == (WIDTH, HEIGHT)
        counts = image.convert("RGB").crop((0, 0, WIDTH, MAP_ROWS)).getcolors(WIDTH * MAP_ROWS)
    colours = Counter({bytes(colour): count for count, colour in counts})
    assert colours[b"\xff\xff\xff"] < 0.97 * WIDTH * MAP_ROWS  # not blank
    for fill in _FILLS:
        assert colours[bytes.fromhex(fill[1:])] > 300, fill  # an area, not a letter's edge


def test_page_holds_its_headings_and_runs_no_script(page: Path) -> None:
    text = browse(page, "--dump-dom")
    for heading in ("Seizures by region", "Seizures by month", "Substances", "Agencies", "Open conflicts",
                    "Unanswered requests", "Records"):  # fmt: skip
        assert f"<h2>{heading}</h2>" in text
    assert "<script" not in text
    assert text.count('fill-rule="evenodd"') == len(MAP_REGIONS)


def test_mark_is_above_and_below_what_is_repeated_on_each_sheet(page: Path) -> None:
    marked = page.with_name("marked.html")
    marked.write_text(render_report(REPORT | {"marked": "AMBER H1", "sealed": True}, lambda message: message, "en"))
    drawn = browse(marked, "--dump-dom")
    for part in ("thead", "tfoot"):
        assert re.search(
            rf'<{part}><tr><td><span class="handling">SEALED TLP:AMBER H1</span></td></tr></{part}>', drawn
        )


def test_page_prints_on_several_sheets(page: Path) -> None:
    paper = page.with_suffix(".pdf")
    browse(page, f"--print-to-pdf={paper}", "--no-pdf-header-footer")
    raw = paper.read_bytes()
    assert raw.startswith(b"%PDF-")
    assert len(re.findall(rb"/Type\s*/Page\b", raw)) >= 3  # the map; tables; records, which begin a sheet
