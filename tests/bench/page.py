"""What a screen of `hamkor page` costs, and how soon a record of another node is on it."""

import os
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from time import perf_counter, sleep

from tests.bench.local import Bench
from tests.bench.table import Row, median
from tests.bench.wire import processor_s
from tests.support.cluster import until
from tests.support.page_world import PLATE, Units, Window, page_process, running_units

_SEIZURES = 300


def page(bench: Bench) -> None:
    """Processor time of each screen, in the page and at the node; the page's memory; the delay of news."""
    with running_units(bench.folder / "page", 2) as units, page_process(units) as (pid, address):
        window, count = Window(address), 20 * bench.rounds
        window.enter()
        units.fill(_SEIZURES)
        until(units.cluster.converged, 60, "both nodes hold the same")
        screens = {
            "now": "/", "search": window.send("/find", {"words": PLATE}), "form": "/new/seizure", "board": "/board",
            "record": "/r/" + units.run("tosheva", "find", "type:seizure")["hits"][0]["id"], "map": "/picture",
        }  # fmt: skip
        pids = pid, units.nodes["tosheva"].process.pid
        for name, path in screens.items():
            size, before = len(window.get(path).encode()), [*map(processor_s, pids)]
            for _ in range(count):
                window.get(path)
            here, there = ((processor_s(one) - at) * 1000 / count for one, at in zip(pids, before, strict=True))
            bench.table.add(Row(
                f"page {name}", f"page: processor time of '{name}'", here, "ms", goal="15, and 60 at the node",
                met=here <= 15 and there <= 60, note=f"{there:.0f} ms at the node, {size / 1024:.0f} KB",
            ))  # fmt: skip
        memory = int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20
        bench.table.add(Row("page memory", "page: memory", memory, "MiB", goal="70", met=memory <= 70))
        delay = median(_delay_s(units, window, f"news {number}.") for number in range(5 * bench.rounds))
        bench.table.add(Row("page news", "page: from a command at another node", delay, "s", goal="1", met=delay <= 1))


def _delay_s(units: Units, window: Window, title: str) -> float:
    sleep(0.5)  # the record before has settled
    with closing(HTTPConnection(window.host)) as listener:
        listener.request("GET", "/changes", headers=window.headers)
        changes = listener.getresponse()
        changes.read1()
        start = perf_counter()
        units.write("karimov", "add", "case", f"title={title}")
        while changes.read1() and title not in window.get("/"):
            continue
        return perf_counter() - start
