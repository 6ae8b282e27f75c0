"""What every command, screen and library call costs, in look-ups, on a large ledger with a wanted list.

The commands and screens are those of `tests/age/uses.py`, which tests hold against the product's own tables.
`CALLS` is held against the library's methods. A cost is the processor time of the caller, the node and its indexer.
"""

import os
import resource
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import chdir
from functools import partial
from pathlib import Path
from random import Random
from statistics import median

import hamkor
from tests.age.towns import PLATE, add_records, invent, links_to, make_town, running
from tests.age.uses import USES, WHY, Use, in_copy_of, open_page, prepared
from tests.bench.daily_records import RecordSource
from tests.bench.local import Bench
from tests.bench.table import Row
from tests.bench.wire import processor_s
from tests.support.reading_cases import COMMANDS
from tests.support.sealed_town import PASSPHRASE, Town

_DEAREST = 20
_GOAL = 4  # look-ups
_CASE_RECORDS = 300
_COMMON_PLATE = "85X777XX"  # a sixth of the records name it
_SYLLABLES = ("kar", "sai", "rah", "yus", "tosh", "nor", "abd", "mir", "erg", "qod", "ham", "sob", "jur", "naz", "xol")
_GIVEN_NAMES = ("Jasur", "Olim", "Rustam", "Bobur", "Aziz", "Sardor", "Timur", "Anvar", "Dilshod", "Farhod", "Nodir")
_BESIDE_LIST = {
    "find, the wanted list": Use("find tag:wanted-list"),
    "find, a common plate": Use(f"find {_COMMON_PLATE}"),
    **{f"stats, by {by}": Use(f"stats --by {by} {WHY}") for by in ("place,month", "plate", "phone", "person")},
    "stats, compared": Use(f"stats since:180d --by place --compare {WHY}"),
    "add, a common plate": Use(f"add vehicle plate={_COMMON_PLATE} --yes", "Karimov"),
    "alert ack, a list": Use("alert ack {listed} --list --yes", "Karimov"),
}
CALLS: dict[str, Callable[[hamkor.Client, Mapping[str, str]], object]] = {
    "find": lambda client, _names: client.find(PLATE),
    "get": lambda client, names: client.get(names["case"]),
    "cards": lambda client, _names: client.cards(),
    "stats": lambda client, _names: client.stats(),
    "connections": lambda client, _names: client.connections("phone", limit=20),
    "prove": lambda client, names: client.prove(names["seizure"], f"{time.time_ns()}.html", wait_s=0),
    "changes": lambda client, _names: next(client.changes()),
    "wanted": lambda client, _names: next(client.wanted()),
    "add": lambda client, _names: client.add("vehicle", {"plate": "80Y001YY"}),
    "fix": lambda client, names: client.fix(names["seizure"], {"place": f"post {time.time_ns()}"}),
    "step": lambda client, names: client.step(names["seizure"], "comment", {"text": "seen"}),
    "task": lambda client, _names: client.task({"to": ["scc-hq"], "question": "Set up a post"}),
    "retract": lambda client, names: client.retract(names["asset"], "twice"),
    "same": lambda client, names: client.same(names["seizure"], names["other seizure"], no=True),
    "many": lambda client, names: client.many([names["seizure"], names["other seizure"]]).tag(str(time.time_ns())),
    "feed": lambda client, _names: client.feed("vehicle", {1: {"plate": "80Y002YY"}}, source="gate", whole=True),
}


def breadth(bench: Bench) -> None:
    """Add a row for each of the dearest, and for a look-up. The ledger has three tenths of `--size` records."""
    folder = bench.folder / "breadth"
    names = _make_ledger(folder, bench.size * 3 // 10)
    costs = dict(_measure_at_running_node(folder, names, bench.rounds))
    for name, use in (USES | _BESIDE_LIST).items():
        if f"hamkor {name}" not in costs:
            with in_copy_of(folder), prepared(use, names) as line:
                costs[f"hamkor {name}, node stopped"] = cost_of(partial(type_command, use, line))
    unit_s = costs["hamkor find"]
    bench.table.add(Row("breadth", f"a look-up, the unit of {len(costs)} figures", unit_s, "s"))
    for work, cost_s in sorted(costs.items(), key=lambda pair: -pair[1])[:_DEAREST]:
        is_met = cost_s <= _GOAL * unit_s
        bench.table.add(Row("breadth", work, cost_s, "s", unit_s, "a look-up", goal=f"within {_GOAL} x", met=is_met))


def _make_ledger(folder: Path, size: int) -> dict[str, str]:
    """Make a town with so many records, a case of 300, and a wanted list with a fifteenth as many rows."""
    names, town, source = make_town(folder, is_aged=False), Town(), RecordSource(1)
    with chdir(folder):
        common = [("vehicle", {"plate": _COMMON_PLATE, "owner": invent_name(Random(n))}) for n in range(size // 6)]
        add_records(town, [*invent(source, size - len(common)), *common])
        add_records(town, invent(source, _CASE_RECORDS, links=links_to(names["case"])))
        draw = Random(1)
        rows = (
            f"{invent_name(draw)},{draw.randrange(1960, 2005)},"
            if row % 2
            else f",,90W{100 + row // 2 % 900}A{chr(65 + row // 1800)}"
            for row in range(size // 15)
        )
        Path("wanted.csv").write_text("\n".join(["ФИО,Дата рождения,Гос. номер", *rows, ""]))
        Path("wanted.toml").write_text('[fields]\nto = { value = "mia-hq" }\ninstruction = { value = "Detain" }\n')
        town.ok("import wanted.csv --type alert --map wanted.toml --yes", "Tosheva")
        return names | {"listed": town.json("find 90W100AA")["hits"][0]["id"]}


def invent_name(draw: Random) -> str:
    return f"{''.join(draw.choices(_SYLLABLES, k=3)).title()}ov {draw.choice(_GIVEN_NAMES)}"


def _measure_at_running_node(folder: Path, names: Mapping[str, str], round_count: int) -> Iterator[tuple[str, float]]:
    """Measure all that leaves the ledger fit for the rest. A first round loads code, templates and the wanted list."""

    def measure(work: Callable[[], object]) -> float:
        return median([cost_of(work) for _round in range(round_count + 1)][1:])

    with in_copy_of(folder), running("mia-hq"):
        for name, use in (USES | _BESIDE_LIST).items():
            if name.partition(",")[0] in COMMANDS and not use.by:
                with prepared(use, names) as line:
                    yield f"hamkor {name}", measure(partial(type_command, use, line))
        with open_page(names) as (window, paths):
            for name, path in paths.items():
                yield f"page {name}", measure(partial(window.request, "GET", path))
        client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE, why=shlex.split(WHY)[1])
        for name, call in CALLS.items():
            yield f"Client.{name}", measure(partial(call, client, names))
        for name, use in _BESIDE_LIST.items():
            if use.by:
                with prepared(use, names) as line:
                    yield f"hamkor {name}", cost_of(partial(type_command, use, line))


def type_command(use: Use, line: str) -> None:
    """Run a command at a terminal, where long lists are cut."""
    words = [sys.executable, "-m", "node.cli", "--home", use.at, *shlex.split(line)]
    words += ["--key", f"{use.by}.key"] if use.by else []
    words += ["--passphrase-fd", "0"] if use.by or use.has_passphrase else []
    screen, terminal = os.openpty()
    with subprocess.Popen(["cat"], stdin=screen, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        typed = f"{PASSPHRASE}\n".encode() * 2
        subprocess.run(
            words, input=typed, stdout=terminal, stderr=terminal, env=os.environ | {"PAGER": "cat"}, check=False
        )
        os.close(terminal)
    os.close(screen)


def cost_of(work: Callable[[], object]) -> float:
    """Return the seconds of this process and all that it has started, until the node rests again."""

    def total_s() -> float:
        own, ended = resource.getrusage(resource.RUSAGE_SELF), resource.getrusage(resource.RUSAGE_CHILDREN)
        children = (pid for task in Path("/proc/self/task").glob("*/children") for pid in task.read_text().split())
        running_s = sum(processor_s(int(pid)) for pid in children)
        return own.ru_utime + own.ru_stime + ended.ru_utime + ended.ru_stime + running_s

    def total_at_rest_s() -> float:
        last_s = 0.0
        while (now_s := total_s()) - last_s > 0.015:
            last_s = now_s
            time.sleep(0.05)
        return now_s

    before_s = total_at_rest_s()  # a node that has just started is still busy
    work()
    return total_at_rest_s() - before_s
