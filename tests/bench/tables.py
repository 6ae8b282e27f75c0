"""What a row of a table costs: to import, and to export, beside XlsxWriter."""

import csv
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from itertools import count
from pathlib import Path
from random import Random

import xlsxwriter

from keys.keyfile import KeyOwner, create_key_file
from tests.bench.local import Bench
from tests.bench.pair import WAIT_S, number
from tests.bench.table import Row, rounds
from tests.bench.wire import processor_s
from tests.bench.work import plate
from tests.support.cluster import CHEAP, Cluster, Node, until
from tests.support.workbooks import read_first_sheet

_ROWS_MAX = 20_000
MAP = """[fields]
seized_at = "Дата"
region = "Область"
place = "Место"
"items[0].substance" = "Вещество"
"items[0].form" = "Вид"
"items[0].amount" = "Вес"
"items[0].unit" = "Ед."
vehicles = "Транспорт"
suspects = "Задержанные"
narrative = "Примечание"
"""
_REGIONS = ("Сурхандарьинская", "Самаркандская область", "Andijon", "Buxoro viloyati", "UZ-QA")
_PLACES = ("пост Сариасия", "Термез", "Denov", "Guliston", "Жартепа", "Oybek posti")
_DRUGS = (("героин", "порошок"), ("опий", "растение"), ("gashish", "plant"), ("трамадол", "таблетки"))
_NAMES = ("Каримов", "Tosheva", "Рахимов", "Yusupov", "Назарова")
_WORDS = ("в", "тайнике", "под", "сиденьем", "при", "досмотре", "обнаружен", "пакет", "yukxonada", "topildi")


def table_rows(size: int) -> Iterator[list[str]]:
    """Seizures as an office keeps them. Days, weights, plates, names and notes differ from row to row."""
    yield [line.split('"')[-2] for line in MAP.splitlines()[1:]]
    for at in range(size):
        rng = Random(at)
        yield [
            f"{rng.randint(1, 28):02}.{rng.randint(1, 12):02}.2025 {rng.randrange(24):02}:{rng.randrange(60):02}",
            rng.choice(_REGIONS), rng.choice(_PLACES), *rng.choice(_DRUGS), f"{rng.randint(1, 9999)},{at % 9 + 1}",
            rng.choice(("г", "кг")), _spaced(plate(at)), f"{rng.choice(_NAMES)} {at}",
            " ".join([*rng.sample(_WORDS, 7), str(at)]),
        ]  # fmt: skip


def _spaced(key: str) -> str:
    return f"{key[:2]} {key[2]} {key[3:6]} {key[6:]}"


def tables(bench: Bench) -> None:
    """`import` at a running node, until all is searchable; processor time, so that other work changes little."""
    size, at = min(bench.size, _ROWS_MAX), count()
    _write_table(bench.folder, size)
    seconds = rounds(bench.rounds, ours=lambda: _import_s(bench.folder, next(at)))["ours"]
    work = f"import of {size:,} rows: command, node and indexer"
    bench.table.add(Row("tables", work, 1e6 * seconds / size, "us a row"))


def export(bench: Bench) -> None:
    """`export --format xlsx` of an imported table, beside XlsxWriter alone writing the same cells; processor time."""
    size, folder = min(bench.size, _ROWS_MAX), bench.folder / "export"
    _write_table(bench.folder, size)
    cluster, workbook = Cluster.found(folder, nodes=1), folder / "records.xlsx"
    node = cluster.nodes[0]

    def export_s() -> float:
        workbook.unlink(missing_ok=True)
        return _command_s(node, ["export", str(workbook), "--format", "xlsx"])

    try:
        cluster.start(linked=False)
        _command_s(node, _import_arguments(cluster, bench.folder))
        seconds = rounds(bench.rounds, ours=export_s, library=lambda: _library_s(workbook, folder / "library.xlsx"))
    finally:
        cluster.stop()
    ours, library = (1e6 * seconds[name] / size for name in ("ours", "library"))
    bench.table.add(Row(
        "export", f"export of {size:,} rows to xlsx: command and node", ours, "us a row", library, "XlsxWriter alone",
        goal="within 1.5 x", met=ours <= 1.5 * library,
    ))  # fmt: skip


def _library_s(source: Path, target: Path) -> float:
    """Return the processor time in which XlsxWriter writes the cells of a workbook, which are in memory, again."""
    rows = read_first_sheet(source)
    cells = [(line, column, cell) for line, row in enumerate(rows) for column, cell in enumerate(row) if cell != ""]
    start_s = time.process_time()
    with xlsxwriter.Workbook(target, {"constant_memory": True, "default_date_format": "yyyy-mm-dd hh:mm"}) as book:
        sheet = book.add_worksheet()
        writers = {str: sheet.write_string, float: sheet.write_number}
        for line, column, cell in cells:
            writers.get(type(cell), sheet.write_datetime)(line, column, cell)
    return time.process_time() - start_s


def _write_table(folder: Path, size: int) -> None:
    with (folder / "table.csv").open("w", newline="") as file:
        csv.writer(file, delimiter=";").writerows(table_rows(size))
    (folder / "map.toml").write_text(MAP)


def _import_s(folder: Path, turn: int) -> float:
    cluster = Cluster.found(folder / f"tables-{turn}", nodes=1)
    arguments = _import_arguments(cluster, folder)
    try:
        cluster.start(linked=False)
        return _command_s(cluster.nodes[0], arguments)
    finally:
        cluster.stop()


def _import_arguments(cluster: Cluster, folder: Path) -> list[str]:
    """Create the key file of the cluster's officer, and return the arguments that import the table in `folder`."""
    (officer,), key_path = cluster.officers, cluster.folder / "officer.key"
    create_key_file(key_path, officer, b"words", KeyOwner(officer.public, "officer", "o", "mia", "unit-0"), cost=CHEAP)
    return [
        "import", str(folder / "table.csv"), "--type", "seizure", "--map", str(folder / "map.toml"),
        "--key", str(key_path), "--passphrase-fd", "0",
    ]  # fmt: skip


def _command_s(node: Node, arguments: list[str]) -> float:
    """Run a command of the node's program. Return the processor time of both, until the index has caught up."""

    def spent_s() -> float:
        until(lambda: number(node, "projected") >= number(node, "entries"), "the index", wait_s=WAIT_S, poll_s=0.3)
        assert node.process is not None
        return processor_s(node.process.pid) + os.times().children_user + os.times().children_system

    before_s = spent_s()
    command = [sys.executable, "-m", "node.cli", "--home", str(node.home.path), *arguments]
    subprocess.run(command, input=b"words\n", check=True, capture_output=True)
    return spent_s() - before_s
