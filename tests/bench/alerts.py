"""How long an alert takes from `alert send` at one node to `wanted` at another, while that node is busy."""

import subprocess
from itertools import count

from keys.keyfile import KeyOwner, create_key_file
from keys.mark import Mark, mark_path
from tests.bench.local import HAMKOR, Bench
from tests.bench.pair import WAIT_S
from tests.bench.table import Row, median, timed
from tests.support.busy_receiver import BusyReceiver
from tests.support.cluster import CHEAP, until

_IDLE_TIMES_MAX = 3


def alerts(bench: Bench) -> None:
    """Whole commands at both ends. Each situation can be measured only once; the idle time is taken after each."""
    nodes, key_path, numbers = (
        BusyReceiver(bench.folder / "alerts", bench.size),
        bench.folder / "alerts.key",
        count(100),
    )
    owner = KeyOwner(nodes.officer.public, "officer", "officer 0", "mia", "unit-0")
    create_key_file(key_path, nodes.officer, b"words", owner, cost=CHEAP)
    if not mark_path(key_path).exists():
        Mark.create(mark_path(key_path), nodes.officer.public)

    def deliver() -> None:
        plate = f"01Z{next(numbers)}ZZ"
        send = [
            "alert",
            "send",
            "--to=unit-1",
            f"--target={plate}",
            "Stop it",
            f"--key={key_path}",
            "--passphrase-fd=0",
        ]
        command = [*HAMKOR, "--home", str(nodes.sender.home.path), *send]
        subprocess.run(command, input=b"words\n", capture_output=True, check=True)
        wanted = [*HAMKOR, "--home", str(nodes.receiver.home.path), "wanted", "--json"]
        until(
            lambda: plate in subprocess.run(wanted, capture_output=True, text=True, check=False).stdout,
            plate,
            wait_s=WAIT_S,
        )

    busy_s, idle_s = {}, []
    try:
        for situation, begin in nodes.situations.items():
            begin()
            busy_s[situation] = timed(deliver)
            nodes.settle()
            idle_s += [timed(deliver) for _ in range(bench.rounds)]
    finally:
        nodes.cluster.stop()
    for situation, seconds in busy_s.items():
        bench.table.add(Row(
            "alerts", f"an alert to a node that {situation}", 1000 * seconds, "ms", 1000 * median(idle_s), "idle",
            goal=f"within {_IDLE_TIMES_MAX} x", met=seconds <= _IDLE_TIMES_MAX * median(idle_s),
        ))  # fmt: skip
