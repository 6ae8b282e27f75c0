"""Sticks: bytes, processor time and memory of `hamkor stick`, beside `export` and `import` of the same entries."""

import subprocess
import sys
from contextlib import closing
from pathlib import Path
from shutil import rmtree

from ledger.entries.ledger import load
from tests.bench.local import Bench
from tests.bench.table import Row, median
from tests.bench.work import AUTHORS, certify, fill
from tests.support.cluster import Cluster, Node, seeded

_MEASURED = """
import sys, time
from node.cli import main
status = main(sys.argv[1:])
print(time.process_time(), open("/proc/self/status").read().partition("VmHWM:")[2].split()[0])
sys.exit(status)
"""  # the peak that wait4 tells begins with the parent's


def stick(bench: Bench) -> None:
    """All records to a newcomer, by a stick and by a bundle in turns; then 20 more by the stick."""
    trials = [_trial(bench.folder / "stick", bench.size) for _ in range(bench.rounds)]
    found = {name: median(trial[name] for trial in trials) for name in trials[0]}
    small = _trial(bench.folder / "stick", bench.size // 4)
    bench.table.add(Row(
        "stick", f"a record on a stick, of {bench.size:,}", found["bytes"] / bench.size, "B",
        found["bundle bytes"] / bench.size, "bundle", goal="a third of a bundle",
        met=found["bytes"] <= found["bundle bytes"] / 3,
    ))  # fmt: skip
    bench.table.add(Row(
        "stick", "  both stops, processor time, the index included", found["s"], "s", found["bundle s"],
        "export, import", goal="a tie", met=found["s"] < 1.5 * found["bundle s"],
    ))  # fmt: skip
    bench.table.add(Row(
        "stick", "  memory at the most, the mapped store included", found["MiB"], "MiB", small["MiB"],
        "a quarter as many", note=f"export and import: {found['bundle MiB']:.0f} MiB",
    ))  # fmt: skip
    bench.table.add(Row(
        "stick", "  20 more: one stop, processor time", found["more s"], "s", small["more s"], "a quarter as many",
        note=f"the file has {found['more bytes']:,.0f} bytes",
    ))  # fmt: skip


def _trial(folder: Path, size: int) -> dict[str, float]:
    """The office's index is up to date before; each newcomer's is afterwards."""
    cluster, usb, bundle = Cluster.found(folder, 3), folder / "usb", folder / "bundle"
    office, vehicle, other = cluster.nodes
    authors = [seeded("author", number) for number in range(AUTHORS)]
    with closing(office.home.open_store()) as storage:
        certify(load(storage), authors)
    fill(office, authors, size)
    usb.mkdir()
    _command(office, "find", "heroin")
    out = _command(office, "stick", usb)
    size_bytes = _size(usb)
    runs = [out, _command(vehicle, "stick", usb)]
    bundled = [_command(office, "export", bundle), _command(other, "import", bundle), _command(other, "find", "heroin")]
    for node in (other, office):
        _command(node, "stick", usb)
    fill(office, authors, 20, first=size)
    _command(office, "stick", usb)
    found = {
        "bytes": size_bytes, "bundle bytes": bundle.stat().st_size, "s": sum(run[0] for run in runs),
        "bundle s": sum(run[0] for run in bundled), "MiB": max(run[1] for run in runs),
        "bundle MiB": max(run[1] for run in bundled), "more bytes": _size(usb),
        "more s": _command(vehicle, "stick", usb)[0],
    }  # fmt: skip
    rmtree(folder)
    return found


def _size(usb: Path) -> int:
    return sum(path.stat().st_size for path in usb.iterdir())


def _command(node: Node, *words: object) -> tuple[float, float]:
    """Processor seconds and the most memory, in MiB, of a whole command."""
    command = [sys.executable, "-c", _MEASURED, "--home", str(node.home.path), *map(str, words)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, (words, done.stdout, done.stderr)
    seconds, peak_kib = done.stdout.split()[-2:]
    return float(seconds), int(peak_kib) / 1024
