"""What the everyday commands and the page's screens cost on a ledger with five years of records.

Commands are held against `hamkor status`, and screens against the screen of one record.
"""

import json
import os
import pty
import socket
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from random import Random
from typing import Any, Final

from keys.keyfile import read_owner
from keys.unlocked_key import SOCKET
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.client.connection import request
from node.home.layout import Home
from protocol.acts import Certify, encode_act
from protocol.body import encode_record
from tests.bench.local import HAMKOR, WAIT_S, Bench
from tests.bench.pair import number
from tests.bench.table import Row, Table, rounds
from tests.bench.wire import processor_s
from tests.bench.work import admit, plate, word
from tests.support.cluster import Cluster, peer_pid, seeded, sign_run, until
from tests.support.page_world import PASSPHRASE, Units, Window, account_page

_REPORT: Final = "report last month -o report.html"
_WHOLE_REPORT: Final = "/picture/report"  # the file that the command writes, so it has the command's goal
_COMMAND_GOALS: Final = {  # for each command line, the most that it may cost
    "": 2, "news": 3, "news --since 1d": 3, "handover": 4,
    "alert list": 2, "rfi due": 2, "rfi list": 2, "op list": 2, "evidence list": 2,
    "stats": 3, "stats last month": 3, "stats --by region": 3, _REPORT: 3,
    "PLATE": 3, "find NAME": 3, "find heroin": 3, "show ID": 3, "history ID": 3,
    "same": 3, "review": 3, "conflicts": 3, "log": 3, "peers": 3,
    "comment ID seen": 4, "add vehicle plate=PLATE --yes": 4,
}  # fmt: skip
_SCREEN_GOAL: Final = 3
_SCREENS: Final = (
    "/", "/frame", "/board", "/custody", "/handover", "/review", "/cases", "/network", "/picture", "/picture/preview",
    "/new/seizure", "/r/ID/correct", "/import",
)  # fmt: skip
_SEARCHES: Final = ("PLATE", "NAME", "heroin")
_SCREEN_REPEATS: Final = 10  # in one measurement, since the system counts processor time in steps of 10 ms
_SHARES: Final = {  # of the records, in percent
    "seizure": 40, "person": 20, "vehicle": 18, "intel": 10, "evidence": 4, "alert": 3, "operation": 3, "rfi": 2,
}  # fmt: skip
_YEARS_S: Final = 5 * 365 * 86_400
_RUN_ENTRIES: Final = 1000


@dataclass(frozen=True, slots=True)
class Desk:
    """An officer at a node that runs and has indexed everything."""

    folder: Path  # of their account
    home: Home
    node_pid: int
    key: Path
    passphrase: str
    seen_arrival: int = -1  # each command and screen finds the news after this unread

    def ask(self, op: str, **fields: Any) -> Any:
        return request(self.home.socket_path, {"op": op, **fields})

    def rewind_news(self) -> None:
        """Undo what the last command or screen has marked as read."""
        name, last_look = read_owner(self.home.key_path).public.hex()[:16], [self.seen_arrival, 0]
        self.key.with_name(f"{self.key.name}.seen").write_text(json.dumps({name: last_look, f"{name} own": last_look}))


def years(bench: Bench) -> None:
    """Processor time of each command or screen and of the node together, with all news unread."""
    units = Units(bench.folder / "years", 1)
    node = units.nodes["tosheva"]
    _write_history(node.home, bench.size)
    try:
        units.cluster.start(linked=False)
        until(lambda: number(node, "projected") >= number(node, "entries"), WAIT_S, "the index")
        assert node.process is not None
        desk = Desk(units.folder, node.home, node.process.pid, units.key("tosheva"), PASSPHRASE)
        measure_screens(desk, bench.table, bench.rounds)
        measure_commands(desk, bench.table, bench.rounds)
    finally:
        units.cluster.stop()


def measure_commands(desk: Desk, table: Table, round_count: int) -> None:
    """Add a row for each command, run at a terminal while the officer's key is unlocked."""
    examples = _find_examples(desk)
    with _unlock_key(desk) as keeper_pid:
        works = {
            line: partial(_measure_command_s, desk, _fill_in(line, examples).split(), [keeper_pid])
            for line in ("status", *_COMMAND_GOALS)
        }
        seconds = rounds(round_count, **works)
    for line, goal in _COMMAND_GOALS.items():
        name = f"hamkor {line.partition(' -o')[0]}".strip()
        table.add(_build_row(desk, name, seconds[line], "status", seconds["status"], goal))


def measure_first_look(desk: Desk, table: Table, round_count: int) -> None:
    """Add rows for the news of an officer whose key is locked, and who has read none of it."""
    works = {line: partial(_measure_command_s, desk, line.split()) for line in ("status", "", "news")}
    seconds = rounds(round_count, **works)
    for line in ("", "news"):
        name = f"hamkor {line}".strip() + ", all unread"
        table.add(_build_row(desk, name, seconds[line], "status", seconds["status"], _COMMAND_GOALS[line]))


@contextmanager
def _unlock_key(desk: Desk) -> Iterator[int]:
    """Unlock the officer's key for a shift, and yield the process id of its keeper."""
    _measure_command_s(desk, ["unlock", "--passphrase-fd", "0"])
    try:
        _measure_command_s(desk, ["find", "type:case"])  # fills the keeper's cache
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as keeper:
            keeper.connect(str(desk.folder / "hamkor" / SOCKET))
            pid = peer_pid(keeper)
        yield pid
    finally:
        _measure_command_s(desk, ["lock"])


def measure_screens(desk: Desk, table: Table, round_count: int) -> None:
    """Add a row for each screen of the page."""
    examples = _find_examples(desk)
    page_words = ("--home", str(desk.home.path), "page", "--no-window", f"--key={desk.key}")
    with account_page(desk.folder, "node.cli", *page_words) as (page_pid, ticket):
        window = Window(ticket)
        window.post("/enter", {"officer": read_owner(desk.key).public.hex(), ":passphrase": desk.passphrase})
        paths = {path: _fill_in(path, examples) for path in ("/r/ID", *_SCREENS)}
        paths |= {f"search {words}": window.send("/find", {"words": _fill_in(words, examples)}) for words in _SEARCHES}
        for case in desk.ask("find", words="type:case", limit=1)["hits"]:
            paths |= {"/r/CASE": f"/r/{case['id']}", "/r/CASE/paper": f"/r/{case['id']}/paper"}
        paths |= _list_further_screens(window, examples, paths)
        for path in paths.values():
            window.get(path)  # the first request compiles the templates
        paths[_WHOLE_REPORT] = _WHOLE_REPORT
        works = {name: partial(_measure_screen_s, desk, window, path, page_pid) for name, path in paths.items()}
        seconds = rounds(round_count, **works, status=partial(_measure_command_s, desk, ["status"]))
    record_s, report_s, status_s = (seconds.pop(name) for name in ("/r/ID", _WHOLE_REPORT, "status"))
    table.add(_build_row(desk, f"page {_WHOLE_REPORT}", report_s, "status", status_s, _COMMAND_GOALS[_REPORT]))
    for name, cost_s in seconds.items():
        table.add(_build_row(desk, f"page {name}", cost_s, "one record", record_s, _SCREEN_GOAL))


def _list_further_screens(window: Window, examples: dict[str, str], paths: dict[str, str]) -> dict[str, str]:
    """Return the addresses of the charts, and of the other views of the searches in `paths`."""
    return {
        "chart of PLATE": window.send("/links", {"query": examples["PLATE"]}),
        "chart of NAME": window.send("/links", {"entity": f"Person:{examples['NAME']}"}),
        "chart of heroin": window.send("/links", {"query": "heroin"}),
        "search NAME as a list": f"{paths['search NAME']}?list=1",
        "search heroin, page 2": f"{paths['search heroin']}?page=2",
        "search heroin by amount": f"{paths['search heroin']}?order=amount",
        "search type:seizure": window.send("/find", {"words": "type:seizure"}),
    }


def _build_row(desk: Desk, name: str, cost_s: float, limit_name: str, limit_s: float, goal: int) -> Row:
    work, is_met = f"{name}, among {desk.ask('status')['records']:,}", cost_s <= goal * limit_s
    return Row("years", work, 1000 * cost_s, "ms", 1000 * limit_s, limit_name, goal=f"within {goal} x", met=is_met)


def _find_examples(desk: Desk) -> dict[str, str]:
    """Return the id of the latest seizure that is neither marked nor sealed, and a plate and a name in it."""
    matches = desk.ask("find", words="type:seizure", limit=20)["hits"]
    seizure = next(match for match in matches if not match["marked"] and not match.get("sealed"))
    return {"ID": seizure["id"], "PLATE": seizure["fields"]["vehicles"][0], "NAME": seizure["fields"]["suspects"][0]}


def _fill_in(text: str, examples: dict[str, str]) -> str:
    for placeholder, example in examples.items():
        text = text.replace(placeholder, example)
    return text


def _write_history(home: Home, count: int) -> None:
    """Write records about the last five years into a store, in turns by the officers of two units."""
    rng, now_s = Random(count), int(time.time())
    type_names = ["case", *rng.choices([*_SHARES], [*_SHARES.values()], k=count - 1)]
    writers = (seeded("karimov"), "oct", "imt-4"), (seeded("tosheva-colleague"), "imt-4", "oct")
    with closing(open_lmdb(home.store_path)) as storage:
        ledger = load(storage)
        root, act = (
            seeded("test", "scc"),
            Certify(writers[1][0].public, "officer", "Colleague", "scc", "imt-4", ("officer",)),
        )
        admit(ledger, [sign_run(ledger.network_id, root, Cluster.place(ledger, root), [("act", encode_act(act))], 1)])
        for turn, first in enumerate(range(0, count, _RUN_ENTRIES)):
            officer, *units = writers[turn % len(writers)]
            bodies = [
                ("record", encode_record(name, _make_fields(name, serial, now_s - rng.randrange(_YEARS_S), *units)))
                for serial, name in enumerate(type_names[first : first + _RUN_ENTRIES], first)
            ]
            admit(ledger, [sign_run(ledger.network_id, officer, Cluster.place(ledger, officer), bodies, now_s * 1000)])


def _make_fields(type_name: str, serial: int, at_s: int, unit: str, other_unit: str) -> dict[str, object]:
    start, end = (datetime.fromtimestamp(at_s + hours * 3600, UTC).isoformat() for hours in (0, 6))
    heroin = {"substance": "heroin", "form": "powder", "amount": str(serial % 900 + 1), "unit": "g"}
    area = {"point": {"latitude": "38.3", "longitude": "67.9"}, "radius_m": 500}
    involved = {"vehicles": [plate(serial)], "suspects": [word(serial)]}
    fields_by_type: dict[str, dict[str, object]] = {
        "seizure": {"seized_at": start, "region": "UZ-SU", "items": [heroin], **involved},
        "case": {"title": "The Denov route"},
        "person": {"names": [{"name": word(serial)}]},
        "vehicle": {"plate": plate(serial)},
        "intel": {"report_no": str(serial), "narrative": f"{plate(serial)} passes the post every week."},
        "evidence": {"exhibit_no": f"E-{serial}", "object": "a packet", "seal_no": str(serial), "net_mass_g": "40"},
        "alert": {"kind": "alert", "to": [other_unit], "instruction": f"Stop {plate(serial)}.", "valid_until": end},
        "operation": {"kind": "checkpoint", "window": {"from": start, "to": end}, "area": area, "lead_unit": unit},
        "rfi": {"to": [other_unit], "question": f"Who owns {plate(serial)}?", "urgency": "routine"},
    }
    return fields_by_type[type_name]


def _measure_screen_s(desk: Desk, window: Window, path: str, page_pid: int) -> float:
    """Return the processor time that the page and the node take for one screen."""
    pids = page_pid, desk.node_pid
    before_s = sum(map(processor_s, pids))
    for _ in range(_SCREEN_REPEATS):
        desk.rewind_news()
        window.get(path)
    return (sum(map(processor_s, pids)) - before_s) / _SCREEN_REPEATS


def _measure_command_s(desk: Desk, words: Sequence[str], helper_pids: Sequence[int] = ()) -> float:
    """Run a command at a terminal of 80 by 24. Return the processor time that it, the node and the helpers took."""
    (desk.folder / "report.html").unlink(missing_ok=True)
    desk.rewind_news()
    own = {"HAMKOR_HOME": str(desk.home.path), "HAMKOR_KEY": str(desk.key), "COLUMNS": "80", "LINES": "24"}
    own["XDG_RUNTIME_DIR"] = str(desk.folder)
    pids = desk.node_pid, *helper_pids
    before_s = sum(map(processor_s, pids))
    screen, terminal = pty.openpty()
    with subprocess.Popen(
        [*HAMKOR, *words],
        cwd=desk.folder,
        env=os.environ | own,
        stdin=subprocess.PIPE,
        stdout=terminal,
        stderr=terminal,
    ) as command:
        os.close(terminal)
        assert command.stdin is not None
        with suppress(BrokenPipeError), command.stdin:
            command.stdin.write(f"{desk.passphrase}\n".encode())
        output = b""
        with suppress(OSError):  # Linux ends the output of a terminal with EIO
            while chunk := os.read(screen, 65536):
                output += chunk
        _pid, status, usage = os.wait4(command.pid, 0)
    os.close(screen)
    assert os.waitstatus_to_exitcode(status) in (0, 1), output.decode()
    return usage.ru_utime + usage.ru_stime + sum(map(processor_s, pids)) - before_s
