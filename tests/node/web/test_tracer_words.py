"""Nothing of a protected record leaves hamkor in a file or on paper, unless that bears its mark.

Every output is made twice: before and after records with words, drugs and amounts of their own are written. The outputs
are taken from the tables of commands and addresses, so a new one fails here until it is tried.
"""

import inspect
import re
from html import unescape
from io import BytesIO
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from node.app.tables.export_formats import FORMATS
from node.cli.parsing.reading_commands import READING
from node.cli.toplevel.parser import build_parser
from node.web.app import ADDRESSES
from node.web.screens.exports import EXPORTS
from tests.support.command_table import leaves
from tests.support.page_world import running_units, serving, without_socket_table
from tests.support.workbooks import read_first_sheet

pytestmark = pytest.mark.live
WORDS = re.compile("Yashirin|Maxfiy|Sirliyev|935550142|01X999XX", re.IGNORECASE)
TRACERS = re.compile(
    rf"{WORDS.pattern}|cocaine|kokain|mephedrone|mefedron|\b(?:7[ ,.]?777|6[ ,.]?543)\b", re.IGNORECASE
)
BANNER = re.compile('TLP:AMBER|SEALED|only to those who may read them|id="sheet-mark"')
LABEL = re.compile(r"(?i)AMBER|\btrue\b|\byes\b|,sealed,|\bsealed\s*$")  # of one row of a table
# What an output may say of the records that it lacks, and what differs from one moment to the next.
STATED = re.compile(
    r"(?i)^(?:marked|sealed|restricted) (?:and marked )?(?:records|alerts)|^may be incomplete|^this list leaves out|"
    r"^No purpose was given|entries|^Printed on|^Prepared by|\d Records$|.left_out.: \d+}$"
)
PERIOD = "kind=year&first=20230101&last=20231231"
WHY = "case 2-114"


class Office:
    """One node with plain records, and every way to take them away."""

    def __init__(self, units, window):
        self.units, self.window, self.protected = units, window, []
        self.first = self.seize(
            "karimov", "03-05", "Olot posti", "geroin 500 g", "vehicles=80A111AA", "phones=901112200"
        )
        self.second = self.seize("tosheva", "04-06", "Gazli", "opiy 300 g", "suspects=Karimov Olim 1980")
        self.third = self.seize("karimov", "05-07", "Kogon", "gashish 40 g", "vehicles=60H156KA")
        self.exhibit = self.write("add", "evidence", f"record={self.second}", "exhibit_no=E-1", "object=opium")
        self.case = self.write("add", "case", "title=Lochin")
        for record in (self.first, self.second, self.third):
            self.write("case", "add", self.case, record)

    def write(self, *words, by="tosheva"):
        return self.units.write(by, *words)

    def seize(self, by, day, place, items, *more):
        fields = (f"seized_at=2023-{day} 12:00", "region=UZ-BU", f"place={place}", f"items={items}", *more)
        return self.write("add", "seizure", *fields, by=by)

    def add_protected(self, *protection):
        """Add a seizure of a suspected drug, a look-alike, a second report, an alert, an exhibit and a remark."""

        def add(by, *arguments):
            self.protected.append(self.seize(by, *arguments, *protection))
            return self.protected[-1]

        own = add(
            "tosheva",
            "03-20",
            "Yashirin ombor",
            "предположительно кокаин 7777 г",
            "phones=935550142",
            "suspects=Sirliyev Maxfiy",
        )
        add("tosheva", "05-07", "Yashirin uy", "gashish 40 g", "vehicles=60H156KA")
        report = add("tosheva", "03-05", "Yashirin yo‘l", "geroin 6543 g; mefedron 2 kg", "vehicles=80A111AA")
        self.write("same", report, self.first)
        self.write("same", report, self.first, by="karimov")
        alert = ("kind=alert", "status=actual", "to=imt-4", "instruction=Maxfiy", "targets=+998901112200; 01X999XX")
        self.protected.append(self.write("add", "alert", *alert, *protection))
        exhibit = (f"record={self.second}", "exhibit_no=Maxfiy-1", "object=kokain")
        self.protected.append(self.write("add", "evidence", *exhibit, *protection))
        self.write("comment", own, "Maxfiy izoh")

    def write_file(self, *words):
        path = self.units.folder / words[1]
        self.units.run("tosheva", words[0], *(["-o"] * (words[0] == "report")), str(path), *words[2:])
        return text_of(path.read_bytes())

    def give_purpose(self, address, why):
        if why:
            self.window.post("/purpose", {"why": why, ":back": urlsplit(address).path})

    def print(self, address, why=""):
        self.give_purpose(address, why)
        return self.window.get(address)

    def save(self, address, fields, why=""):
        self.give_purpose(address.rpartition("/export")[0], why)
        screen = self.window.get(self.window.send(address, fields))
        return text_of(Path(re.search(r"Saved as (\S+)\.", screen)[1]).read_bytes())

    def take_everything(self, why="", *sealed):
        """Return the text of each file and printout, by its command or address and its choices."""
        options, found = [*(["--why", why] if why else []), *sealed], self.window.send("/find", {"words": "Buxoro"})
        chart = self.window.send("/links", {"entity": ["Vehicle:80A111AA", "Phone:+998901112200"]})
        files = {("export", name): self.write_file("export", "table", "--format", name, *options) for name in FORMATS}
        files["export", "chosen"] = self.write_file("export", "table.xlsx", "geroin", "2023", *options)
        for words in ((), ("--full",), ("2023",)):
            files["report", *words] = self.write_file("report", "report.html", *words, *options)
        for name in ("report", "preview"):
            files[f"GET /picture/{name}",] = self.print(f"/picture/{name}?{PERIOD}", why)
        files["GET /r/{id}/paper",] = self.print(f"/r/{self.case}/paper", why)
        for format_ in EXPORTS:
            files["POST /picture/export", format_] = self.save(f"/picture/export?{PERIOD}", {"format": format_}, why)
            files["POST /found/{token}/export", format_] = self.save(f"{found}/export", {"format": format_}, why)
        files["POST /links/{token}/export",] = self.save(f"{chart}/export", {}, why)
        for rows in ("place", "substance"):
            screen = self.window.send(
                f"/analysis?{PERIOD}", {"rows": rows, "kind": "dates", "first": "2023-01-01", "last": "2023-12-31"}
            )
            files["GET /analysis", rows] = (
                self.print(f"{screen}&paper=1", why).partition('id="screen"')[2].partition("</main>")[0]
            )
            for table in ("breakdown", "connections"):
                address = screen.replace("/analysis", "/analysis/export")
                files["POST /analysis/export", rows, table] = self.save(address, {"table": table}, why)
        return files


def text_of(content):
    """Return a file's text; of a workbook, a line for each row."""
    if not content.startswith(b"PK"):
        return content.decode("utf-8-sig")
    return "\n".join(" ".join(map(str, row)) for row in read_first_sheet(BytesIO(content)))


def list_lines(text, protected):
    """Return what a reader sees, apart from the stated counts and the masked rows."""
    text = re.sub(r"(?s)<(style|script|details)\b.*?</\1>", "", text)
    lines = re.sub("<[^>]*>", " ", re.sub("<(p|tr|li|div|h.)\\b", "\n<", text.replace("\n<td", "<td"))).splitlines()
    lines = (" ".join(unescape(line).split()).removesuffix(",") for line in lines)
    return [
        line for line in lines if line and not STATED.search(line) and not any(id_[:7] in line for id_ in protected)
    ]


@pytest.fixture(scope="module")
def outputs(tmp_path_factory):
    """The office, and its outputs before the protected records."""
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("tracers"), 1) as units:
        patch.setenv("HOME", str(units.folder))
        with without_socket_table(), serving(units) as served:
            served.window.enter()
            office = Office(units, served.window)
            before = office.take_everything()
            office.add_protected("handling.tlp=AMBER")
            office.add_protected("--to=imt-4,oct", "--yes")
            yield office, before


def test_every_command_and_address_that_makes_a_file_or_a_printout_is_tried(outputs):
    commands = {
        name.removeprefix("hamkor ")
        for name, parser in leaves(build_parser())
        if name.removeprefix("hamkor ") in READING
        and any(action.type is Path and action.dest in ("output", "file", "html") for action in parser._actions)
    }
    sources = {
        address: inspect.getsource(getattr(responder, "func", responder)) for address, responder in ADDRESSES.items()
    }
    addresses = {
        address for address, source in sources.items() if re.search(r"saving\(|save_export\(|PRINTABLE", source)
    }
    # These save the one record or file that the officer has named, or nothing of any record.
    named = {"prove", "fetch", "POST /r/{id}/proof", "checkpoint export", "metrics"}
    assert (commands | addresses | {"GET /analysis"}) - named == {name for name, *_ in outputs[1]}


def list_changed(outputs, after):
    office, before = outputs
    return {name for name in after if list_lines(after[name], office.protected) != list_lines(before[name], ())}


def test_each_output_is_as_without_the_protected_records_unless_it_bears_their_mark(outputs):
    after = outputs[0].take_everything()
    figures = {("POST /picture/export", "csv"), ("POST /picture/export", "xlsx")}
    with_sealed = {("GET /r/{id}/paper",), *figures}
    assert list_changed(outputs, after) == with_sealed
    assert {name for name, text in after.items() if TRACERS.search(text)} == with_sealed
    assert all(BANNER.search(after[name]) for name in with_sealed)
    # Those totals are numbers. The second report is in none of them, and so is not told of.
    assert not any(WORDS.search(after[name]) or "mephedrone" in after[name] for name in figures)


@pytest.mark.parametrize("options", [(WHY,), ("", "--sealed")])
def test_protected_records_that_are_asked_for_bring_their_mark(outputs, options):
    after = outputs[0].take_everything(*options)
    quoting = {name for name, text in after.items() if TRACERS.search(text)}
    assert {("report",), ("export", "csv")} <= quoting
    assert not any("/analysis" in name[0] for name in quoting | list_changed(outputs, after))
    for name in quoting:
        rows = [line for line in after[name].splitlines() if TRACERS.search(line)]
        assert BANNER.search(after[name]) or all(map(LABEL.search, rows)), name
    assert not WORDS.search(after["POST /picture/export", "xlsx"])


@pytest.mark.parametrize("why", ["", WHY])
def test_any_screen_that_the_browser_prints_with_a_protected_word_bears_a_mark(outputs, why):
    office = outputs[0]
    found = office.window.send("/find", {"words": "80A111AA"})
    addresses = [address[4:] for address in ADDRESSES if address.startswith("GET ") and "{" not in address]
    addresses += [found, *(f"/r/{record}" for record in (office.first, office.second, office.case))]
    quoting = []
    for address in addresses:
        office.give_purpose(address, why)
        screen = office.window.request("GET", f"{address}?{PERIOD}").text
        if address != "/frame" and TRACERS.search(screen.partition("<main")[2]):
            quoting.append(address)
            assert BANNER.search(screen) or 'class="answers screen-only"' in screen, address
    assert {"/analysis", "/picture", found} <= {*quoting}
