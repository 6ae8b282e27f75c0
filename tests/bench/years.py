"""What the everyday commands cost on a ledger with five years of records, as multiples of `hamkor status`."""

import os
import pty
import subprocess
import time
from collections.abc import Sequence
from contextlib import closing, suppress
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from random import Random
from typing import Final

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from protocol.body import encode_record
from tests.bench.local import HAMKOR, WAIT_S, Bench
from tests.bench.pair import number
from tests.bench.table import Row, rounds
from tests.bench.wire import processor_s
from tests.bench.work import admit, plate, word
from tests.support.cluster import Cluster, Node, sign_run, until

_GOALS: Final = {  # for each command line, the most that it may cost
    "": 2, "news": 3, "handover": 4, "alert list": 2, "rfi due": 2, "op list": 2, "evidence list": 2, "stats": 3,
    "report last month -o report.html": 3,
}  # fmt: skip
_SHARES: Final = {  # of the records, in percent
    "seizure": 40, "person": 20, "vehicle": 18, "intel": 10, "evidence": 4, "alert": 3, "operation": 3, "rfi": 2,
}  # fmt: skip
_YEARS_S: Final = 5 * 365 * 86_400
_RUN_ENTRIES: Final = 1000


def years(bench: Bench) -> None:
    """Processor time of each command and of the node together, at a terminal, with all news unread."""
    folder = bench.folder / "years"
    cluster = Cluster.found(folder, nodes=1, officers=4)
    node = cluster.nodes[0]
    _write_history(cluster, bench.size)
    try:
        cluster.start(linked=False)
        until(lambda: number(node, "projected") >= number(node, "entries"), WAIT_S, "the index")
        works = {line: partial(_measure_command_s, node, line.split(), folder) for line in ("status", *_GOALS)}
        seconds = rounds(bench.rounds, **works)
    finally:
        cluster.stop()
    status_ms = 1000 * seconds["status"]
    for line, goal in _GOALS.items():
        work, cost_ms = f"hamkor {line.partition(' -')[0]}".strip() + f", among {bench.size:,}", 1000 * seconds[line]
        is_met = cost_ms <= goal * status_ms
        bench.table.add(Row("years", work, cost_ms, "ms", status_ms, "status", goal=f"within {goal} x", met=is_met))


def _write_history(cluster: Cluster, count: int) -> None:
    """Write records about the last five years into the store of the first node, which is not running."""
    rng, now_s = Random(count), int(time.time())
    type_names = rng.choices([*_SHARES], [*_SHARES.values()], k=count)
    with closing(open_lmdb(cluster.nodes[0].home.store_path)) as storage:
        ledger = load(storage)
        for turn, first in enumerate(range(0, count, _RUN_ENTRIES)):
            officer = cluster.officers[turn % len(cluster.officers)]
            bodies = [
                ("record", encode_record(name, _make_fields(name, serial, now_s - rng.randrange(_YEARS_S))))
                for serial, name in enumerate(type_names[first : first + _RUN_ENTRIES], first)
            ]
            admit(ledger, [sign_run(ledger.network_id, officer, Cluster.place(ledger, officer), bodies, now_s * 1000)])


def _make_fields(type_name: str, serial: int, at_s: int) -> dict[str, object]:
    start, end = (datetime.fromtimestamp(at_s + hours * 3600, UTC).isoformat() for hours in (0, 6))
    heroin = {"substance": "heroin", "form": "powder", "amount": str(serial % 900 + 1), "unit": "g"}
    area = {"point": {"latitude": "38.3", "longitude": "67.9"}, "radius_m": 500}
    fields_by_type: dict[str, dict[str, object]] = {
        "seizure": {"seized_at": start, "region": "UZ-SU", "items": [heroin], "vehicles": [plate(serial)]},
        "person": {"names": [{"name": word(serial)}]},
        "vehicle": {"plate": plate(serial)},
        "intel": {"report_no": str(serial), "narrative": f"{plate(serial)} passes the post every week."},
        "evidence": {"exhibit_no": f"E-{serial}", "object": "a packet", "seal_no": str(serial), "net_mass_g": "40"},
        "alert": {"kind": "alert", "to": ["unit-0"], "instruction": f"Stop {plate(serial)}.", "valid_until": end},
        "operation": {"kind": "checkpoint", "window": {"from": start, "to": end}, "area": area, "lead_unit": "unit-0"},
        "rfi": {"to": ["unit-9"], "question": f"Who owns {plate(serial)}?", "urgency": "routine"},
    }
    return fields_by_type[type_name]


def _measure_command_s(node: Node, words: Sequence[str], folder: Path) -> float:
    """Run a command at a terminal of 80 by 24, and return the processor time that it and the node took."""
    assert node.process is not None
    (folder / "report.html").unlink(missing_ok=True)
    environment = {**os.environ, "COLUMNS": "80", "LINES": "24", "HAMKOR_HOME": str(node.home.path)}
    node_before_s, before = processor_s(node.process.pid), os.times()
    screen, terminal = pty.openpty()
    with subprocess.Popen(
        [*HAMKOR, *words], cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal
    ) as command:
        os.close(terminal)
        output = b""
        with suppress(OSError):  # Linux ends the output of a terminal with EIO
            while chunk := os.read(screen, 65536):
                output += chunk
    os.close(screen)
    assert command.returncode in (0, 1), output.decode()
    after = os.times()
    command_s = after.children_user + after.children_system - before.children_user - before.children_system
    return command_s + processor_s(node.process.pid) - node_before_s
