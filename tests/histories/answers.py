"""Reads the totals, counts and checks of a node, so that they can be compared without a model."""

import os
import re
import shutil
from collections import Counter
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from html import unescape
from io import StringIO
from pathlib import Path
from unittest.mock import patch

from ledger.entries.ledger import create, load
from ledger.storage.lmdb_store import open_lmdb
from node.cli.views import news_lines
from node.home import open_home
from node.text.cut_list import CutList
from protocol.bundle import BundleWriter, read_bundle
from protocol.frame import decode_frame, encode_frame
from protocol.message import Frame
from tests.histories.officers import PASSPHRASE
from tests.support.page_world import serving_officer

# Their JSON is complete, so all of it is compared, apart from the order of its lists.
JSON_COMMANDS = (
    "alert list", "rfi list", "rfi due", "evidence list", "op list", "sop list", "conflicts", "review", "stats",
    "stats --by agency", "wanted", "handover --since 30d",
)  # fmt: skip
SCREEN_COMMANDS = (
    "", "news --since 30d --limit {size}", "handover --since 30d", "alert list", "rfi list", "rfi due", "evidence list",
    "op list", "stats", "find type:seizure --limit {size}", "find {plate} --limit {size}", "show {case}",
    "report 2026-03 --sealed -o report.html",
)  # fmt: skip
PAGES = ("/", "/frame", "/board", "/custody", "/handover", "/cases", "/review", "/network", "/r/{case}")
_LOCAL_KEYS = {"arrival", "cursor", "now_ms", "start", "at", "not_heard", "meets", "generated_at", "matched"}
_FIGURES = re.compile(
    r"(?:ON RECORD|On record|Pairs to check|counted once): \d+"
    r"|[a-z]+ [\d,.]+ k?g\b(?=;|\n(?! +powder)|$)"  # a total, unlike a row that is wrapped before its form
    r"|Seized so far.*?(?=Case history|\n\n)|open alerts: \d+, [^;]*"
    r"|data-waiting-count=\"\d+\"|Nothing waits for your unit|nothing new|nothing on record"
)
_REMAINDER = re.compile(r"shown: (\d+) of (\d+)")


@dataclass
class Screen:
    """What a command or a page says, apart from the rows of its lists."""

    status: int
    figures: list[str]
    totals: Counter[int]  # of every list that could have been cut
    remainders: list[tuple[int, int]] = field(compare=False)  # (shown, total), as the person reads them
    text: str = field(compare=False, repr=False)


def read_json(town, node, officer):
    return {line: _without_order(town.json(line, _who(line, officer), node)) for line in JSON_COMMANDS}


def read_screens(town, node, officer, **words):
    """Return each screen of the terminal and of the page. `words` fill the places in the command lines."""
    screens = {}
    for line in SCREEN_COMMANDS:
        Path("report.html").unlink(missing_ok=True)
        with _collecting_totals() as totals, _at_terminal(officer, 2 if line else words["size"]):
            status, out, err = town.run(line.format(**words), _who(line, officer), node)
        screens[line] = _describe(status, out + err, totals)
    screens[""].figures += _count_news(screens[""].text)
    with serving_officer(node, officer, PASSPHRASE) as served:
        addresses = {page: page.format(**words) for page in PAGES}
        addresses["a plate"] = served.window.send("/find", {"words": words["plate"]})
        addresses["a table"] = served.window.send("/find", {"words": "type:seizure"})
        for name, address in addresses.items():
            with _collecting_totals() as totals:
                reply = served.window.request("GET", address)
            assert reply.status == 200, (address, reply.text)
            screens[name] = _describe(reply.status, unescape(reply.text), totals)
            screens[name].figures += re.findall(r"<h2>([^<]*<span>\d+)</span>", reply.text)
    return screens


def copy_in_another_order(town, node, twin, draw):
    """Make a home with the same key and the same entries, whose logs have arrived in a random order.

    Return whether it has all entries: void ones are not passed on.
    """
    Path("stick").unlink(missing_ok=True)
    town.ok("export stick", at=node)
    shutil.copytree(node, twin, ignore=shutil.ignore_patterns("store", "search.db*"))
    home = open_home(Path(node))
    with closing(open_lmdb(home.store_path)) as storage:
        ledger = load(storage)
        network_id, charter_file, standings = ledger.network_id, ledger.charter_file, ledger.authority.standings
        fingerprint, entry_count = ledger.heads.fingerprint(), ledger.arrival()
    with closing(open_lmdb(Path(twin, "store"))) as storage:
        create(storage, charter_file)
    with Path("stick").open("rb") as stream:
        runs = [run for message in read_bundle(stream) for run in decode_frame(message.frame)]
    places = {key: draw.random() for key in sorted({run.key for run in runs})}
    runs.sort(key=lambda run: (run.key not in standings or standings[run.key].rank != "agency", places[run.key]))
    with Path("stick").open("wb") as stream:
        bundle = BundleWriter(stream.write, network_id)
        for run in runs:
            bundle.add(Frame(0, encode_frame([run])))
        bundle.close()
    town.ok("import stick", at=twin)
    with closing(open_lmdb(Path(twin, "store"))) as storage:
        ledger = load(storage)
        assert ledger.heads.fingerprint() == fingerprint
        return ledger.arrival() == entry_count


def _who(line, officer):
    return officer if line.startswith(("news", "handover")) else ""


def _without_order(value):
    if isinstance(value, dict):
        return {key: _without_order(part) for key, part in sorted(value.items()) if key not in _LOCAL_KEYS}
    return sorted(map(_without_order, value), key=repr) if isinstance(value, list) else value


def _describe(status, text, totals):
    remainders = [(int(shown), int(total)) for shown, total in _REMAINDER.findall(text)]
    return Screen(status, _FIGURES.findall(text), totals, remainders, text)


def _count_news(first_screen):
    """Return how many rows each section and each kind of news has."""
    text = " ".join(first_screen.split())
    also_new = text.partition("new — ")[2].partition(" → ")[0]
    return sorted([*re.findall(r"\(\d+ of \d+\)", text), *also_new.split(", ")])


@contextmanager
def _collecting_totals():
    totals, build = Counter(), CutList.__init__

    def build_and_note(self, rows, total, more=""):
        build(self, rows, total, more)
        totals.update(filter(None, [max(total, len(rows))]))

    with patch.object(CutList, "__init__", build_and_note):
        yield totals


class _Terminal(StringIO):
    def isatty(self):
        return True


@contextmanager
def _at_terminal(officer, size):
    """The first screen loads as many rows as its height allows. Here it lays out only one, and counts the others."""
    lay_out = news_lines.first_screen_lines
    with (
        patch("tests.support.sealed_town.io.StringIO", _Terminal),
        patch.dict(os.environ, LINES=str(2 * size), COLUMNS="200", HAMKOR_KEY=f"{officer}.key"),
        patch("node.cli.toplevel.first_screen.first_screen_lines", lambda inbox, _height: lay_out(inbox, 1)),
    ):
        yield
