"""Makes a young town, and one that has been used for a year. Both have the records on which the commands are tried.

The year has 600 marked records, the demo's seizures, a backup every night, 20 departures, an alert with 40 updates and
a case with 500 records. It is played through the product's own commands, under a clock that is set back.
"""

import json
import shlex
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, chdir, contextmanager
from dataclasses import replace
from itertools import islice
from pathlib import Path
from unittest.mock import patch

from ledger.search.reviews import DAY_MS
from node.app.admin.logged_export import log_marked_export
from node.cli.terminal.session import TerminalSession
from node.client.connection import request
from node.home import open_home
from node.home.layout import Home, is_alive
from node.home.settings import format_settings
from sim.demo_data import seizures
from tests.bench.daily_records import RecordSource
from tests.support.cluster import until
from tests.support.record_examples import add_example
from tests.support.sealed_town import HOMES, Town

PLATE = "01B204CA"  # the example of an alert wants it
DAYS = 360
DAYS_LATER = 460
MARKED_RECORDS, CASE_RECORDS, DEPARTURES, UPDATES = 600, 500, 20, 40
_MONTHS = 12
_TYPES = ("alert", "asset", "case", "evidence", "intel", "operation", "rfi", "sop")


@contextmanager
def days_from_now(days: float) -> Iterator[None]:
    """Move the clock of this process."""
    now_ns = time.time_ns
    with patch.object(time, "time_ns", lambda: now_ns() + int(days * DAY_MS) * 10**6):
        yield


@contextmanager
def running(*homes: str) -> Iterator[None]:
    """Run these nodes, by the real clock."""
    with ExitStack() as stack:
        for home in homes:
            command = [sys.executable, "-m", "node.cli", "--home", home, "run"]
            node = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            stack.callback(node.terminate)
        until(lambda: all(is_alive(Home(Path(home))) for home in homes), "the nodes listen")
        yield


def make_town(folder: Path, *, is_aged: bool, updates: int = 1) -> dict[str, str]:
    """Make a town in a new folder, and return the ids that commands need, by their names.

    `updates` is how often the alert of a young town is updated.
    """
    folder.mkdir()
    town = Town()
    with chdir(folder):
        with days_from_now(-DAYS - 1 if is_aged else 0):
            town.found()
            names = _write_first_records(town)
        if is_aged:
            _live_a_year(town, names)
        else:
            for number in range(updates):
                names["alert"] = _update(town, names["alert"], number)
            add_records(town, [("vehicle", {"plate": "10A100AA", "links": links_to(names["case"])})])
            _log_backup()
        town.carry("mia-hq", "scc-hq", "imt-4")
        _let_nodes_meet(town)
        names["checkpoint"] = next(row["checkpoint"]["id"] for row in town.json("checkpoint show") if row["me"])
    return names


def let_time_pass(folder: Path) -> None:
    """Let two agencies write a little until `DAYS_LATER`. After so long a silence, a node would doubt its clock."""
    town = Town()
    with chdir(folder):
        for day in (DAYS_LATER / 2, DAYS_LATER):
            with days_from_now(day):
                for officer in ("Karimov", "Tosheva"):
                    town.ok("add vehicle plate=10A200AA --yes --clock-is-right", officer)


def _write_first_records(town: Town) -> dict[str, str]:
    town.ok("desk --phone '+998 71 120 75 00' --yes", "mia")
    names = {type_name: add_example(town, type_name) for type_name in _TYPES}
    names["seizure"], names["other seizure"] = (add_example(town, "seizure", "seized_at=now --yes") for _ in range(2))
    names["other case"] = add_example(town, "case", "tags=other")
    names["task"] = add_example(town, "rfi", "kind=task")
    names["sealed"] = add_example(town, "case", "--to mia-hq --yes")
    names["marked"] = add_example(town, "intel", "handling.tlp=AMBER")
    town.ok("add vehicle plate=75A128BB --to mia-hq --yes --hit", "Karimov")
    town.ok(f"fix {names['alert']} --unset valid_until", "Karimov")
    return names


def _live_a_year(town: Town, names: dict[str, str]) -> None:
    source = RecordSource(1)
    for day in range(DAYS):
        with days_from_now(day - DAYS):
            if day % (DAYS // _MONTHS) == 0:
                month = day // (DAYS // _MONTHS)
                marked = invent(source, MARKED_RECORDS // _MONTHS, handling={"tlp": "AMBER"})
                in_case = invent(source, len(range(month, CASE_RECORDS, _MONTHS)), links=links_to(names["case"]))
                add_records(town, [*marked, *in_case])
            if day % (DAYS // UPDATES) == 0:
                town.ok(f"alert ack {names['alert']}", "Tosheva")
                names["alert"] = _update(town, names["alert"], day)
            if day % (DAYS // DEPARTURES) == 0:
                _employ_and_dismiss(town, "Sobirov" + chr(ord("a") + day // (DAYS // DEPARTURES)))
            _log_backup()
    add_records(town, [("seizure", fields) for _unit, fields in seizures(None)[1]])


def invent(source: RecordSource, count: int, **more: object) -> list[tuple[str, dict[str, object]]]:
    """Return records of the types that wait for nobody."""
    records = iter(lambda: source.make_record(time.time_ns() // 10**9, "mia-hq", "scc-hq"), None)
    quiet = (record for record in records if record[0] not in ("alert", "rfi", "operation", "evidence"))
    return [
        (type_name, {name: value for name, value in fields.items() if name != "handling"} | more)
        for type_name, fields in islice(quiet, count)
    ]


def links_to(case: str) -> list[dict[str, str]]:
    return [{"to": case, "relation": "part_of"}]


def add_records(town: Town, records: list[tuple[str, dict[str, object]]]) -> None:
    path = Path("records.jsonl")
    for type_name in sorted({type_name for type_name, _fields in records}):
        path.write_text("".join(json.dumps(fields) + "\n" for name, fields in records if name == type_name))
        town.ok(f"add {type_name} --file {path} --yes --allow value --allow amount", "Karimov")
    path.unlink()


def _update(town: Town, alert: str, day: int) -> str:
    text = shlex.quote(f"Stop it; seen again on day {day}")
    return str(town.json(f"alert send --update {alert} {text} --yes", "Karimov")["ids"][0])


def _employ_and_dismiss(town: Town, name: str) -> None:
    town.hire(name, "mia", "mia-hq")
    town.report("Denov --to mia-hq,scc-hq", name)
    town.ok(f"revoke {name} --reason left --yes", "mia")
    for path in Path().glob(f"{name}.*"):
        path.unlink()


def _log_backup() -> None:
    """Leave the trace that a backup leaves, without copying the store."""
    log_marked_export(TerminalSession(command="backup", home_option=Path("mia-hq")), {})


def _let_nodes_meet(town: Town) -> None:
    """Run the nodes until they have signed their addresses, readings and receipts, and attested the same entries."""

    def is_settled() -> bool:
        statuses = [town.json("status", at=home) for home in HOMES]
        return len({status["root"] for status in statuses}) == 1 and not town.json("consultations")["pending"]

    def are_requests_delivered() -> bool:  # their deadlines begin with that
        return "undelivered" not in town.ok("rfi list --json")

    def list_attesting_agencies() -> set[str]:
        return {row["agency"] for row in town.json("checkpoint show") if row["checkpoint"]}

    with running("mia-hq"):
        until(lambda: town.json("status")["addresses"], "it has an address", poll_s=0.2)
        addresses = town.json("status")["addresses"]
    for name in HOMES:
        home, is_first = open_home(Path(name)), name == "mia-hq"
        changed = {"listen": (addresses[0].partition("/p2p")[0],)} if is_first else {"peers": tuple(addresses)}
        home.settings_path.write_text(format_settings(replace(home.settings, **changed)))
    with running(*HOMES):
        until(are_requests_delivered, "the requests have their receipts", poll_s=0.5)
        until(is_settled, "the nodes agree", poll_s=0.5)
        for home in HOMES:
            request(Home(Path(home)).socket_path, {"op": "attest"})
        until(lambda: len(list_attesting_agencies()) == 2, "both agencies attest", poll_s=0.5)
        until(is_settled, "the nodes agree", poll_s=0.5)
