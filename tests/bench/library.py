"""What a program gains by the library, against the command line at the same running node."""

import subprocess
import sys
from itertools import count

import hamkor.testing
from tests.bench.local import Bench
from tests.bench.table import Row, rounds, timed

_COMMANDS = 5  # in a round
_CALLS = 50
_ROWS_MAX = 20_000


def _plate(number: int) -> str:
    return f"01{chr(65 + number // 26_000 % 26)}{number % 1000:03}{chr(65 + number // 1000 % 26)}A"


def library(bench: Bench) -> None:
    """Single writes and a register's rows. The key has no passphrase, which would only slow the command line down."""
    numbers, row_count = count(), min(bench.size, _ROWS_MAX)
    with hamkor.testing.network() as net:
        client, table, column_map = net.client("scc"), net.folder / "register.csv", net.folder / "map.toml"
        column_map.write_text('[options]\nkey = "no"\n[fields]\nplate = "plate"\n')

        def run(*words: object) -> None:
            command = [sys.executable, "-m", "node.cli", "--home", net.home("scc"), *words, "--key", net.key("scc")]
            subprocess.run([*map(str, command), "--json"], check=True, capture_output=True)

        def add_by_command() -> float:
            plates = [_plate(next(numbers)) for _ in range(_COMMANDS)]
            return _COMMANDS / timed(lambda: [run("add", "vehicle", f"plate={plate}") for plate in plates])

        def add(*, is_named: bool) -> float:
            plates = [_plate(next(numbers)) for _ in range(_CALLS)]
            return _CALLS / timed(
                lambda: [client.add("vehicle", {"plate": plate}, once=plate if is_named else None) for plate in plates]
            )

        def draw_rows() -> dict[int, dict[str, str]]:
            net.settle()
            for agency in ("mia", "scc"):
                net.client(agency).find("plate:99Z999ZZ")  # it waits for the index
            return {number: {"plate": _plate(number)} for number in (next(numbers) for _ in range(row_count))}

        def import_rows() -> float:
            table.write_text("no,plate\n" + "".join(f"{key},{row['plate']}\n" for key, row in draw_rows().items()))
            words = "import", table, "--type=vehicle", "--map", column_map, "--source=register"
            return row_count / timed(lambda: run(*words))

        def feed_rows() -> float:
            rows = draw_rows()
            return row_count / timed(lambda: client.feed("vehicle", rows, source="register"))

        add(is_named=False)  # it loads the code
        single = rounds(
            bench.rounds, command=add_by_command, plain=lambda: add(is_named=False), once=lambda: add(is_named=True)
        )
        bulk = rounds(bench.rounds, command=import_rows, feed=feed_rows)
    for name, work, ours, theirs, goal in (
        ("add", "Client.add", single["plain"], single["command"], 15),
        ("once", "Client.add with once=", single["once"], single["command"], 15),
        ("feed", f"Client.feed, {row_count:,} rows", bulk["feed"], bulk["command"], 0.8),
    ):
        is_met = ours >= goal * theirs
        bench.table.add(
            Row(f"library.{name}", work, ours, "/s", theirs, "command", goal=f">= {goal} x command", met=is_met)
        )
