"""Every key that a release printed with --json is still there, also for erased, void, marked and sealed records.

The release fills a home and reads it. Today's code then reads the same home with the same command lines.
"""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.paths import ROOT
from tests.support.released import released_program

pytestmark = [pytest.mark.live, pytest.mark.slow]

COMMON = """
import contextlib, io, json, os, shlex, sys
from node.cli import main

def run(line):
    '''Return the pages that a command prints; None if it fails, or if this version lacks it.'''
    words, (source, sink) = ["--home", "hq", *shlex.split(line), "--json"], os.pipe()
    os.write(sink, b"a long secret\\n" * 2)
    os.close(sink)
    if "--key" in words:
        words += ["--passphrase-fd", str(source)]
    with contextlib.redirect_stdout(io.StringIO()) as output, contextlib.suppress(SystemExit):
        if main(words) in (0, 1, 9) and output.getvalue():
            return [json.loads(page) for page in output.getvalue().splitlines()]
"""
WRITE = """
def ok(line):
    assert (pages := run(line)), line
    return pages[0]

ok("agency new scc --title Customs --key scc.key --kdf interactive")
ok("charter draft scc.card --network test --threshold 1 -o charter")
ok("charter sign charter --key scc.key")
ok("init --charter charter --name hq --agency scc --unit hq --no-passphrase")
for name, unit in (("Tosheva", "hq"), ("Aliyev", "post"), ("Umarov", "hq")):
    source, sink = os.pipe()
    os.write(sink, b"a long secret\\n" * 2)
    ok(f"officer new --name {name} --agency scc --unit {unit} --role coordinator -o {name}.key --kdf interactive"
       f" --passphrase-fd {source}")
ok("certify hq/node.card Tosheva.card Aliyev.card Umarov.card --key scc.key")

has_sealing = "sealing" in sys.argv
STATES = {"plain": "", "retracted": "", "void": "", "marked": "handling.tlp=AMBER"}
if has_sealing:
    STATES |= {"erased": "", "closed": "", "sealed": "--to hq --yes", "sealed and erased": "--to hq --yes"}
    STATES |= {"sealed for an officer": "--to Aliyev --yes", "sealed and marked": "handling.tlp=AMBER --to hq --yes"}
TYPES = {
    "seizure": "seized_at=2026-03-14T22:40:00+05:00 region=UZ-SU place=Denov items[0].substance=heroin"
               " items[0].amount=2 items[0].unit=kg items[0].form=powder",
    "alert": "kind=alert status=actual to[0]={unit} instruction=Denov targets[0]=01A777BC",
    "rfi": "to[0]={unit} urgency=routine question=Denov",
}
ids = {}
for state, options in STATES.items():
    key = "--key " + {"void": "Umarov", "sealed for an officer": "Aliyev"}.get(state, "Tosheva") + ".key"
    for type_name, fields in TYPES.items():
        fields = fields.format(unit="hq" if "--to hq" in options else "post")  # an addressee must be a reader
        record = ids[f"{state} {type_name}"] = ok(f"add {type_name} {fields} {options} {key}")["ids"][0]
        if type_name == "seizure":
            ids[f"comment on the {state} seizure"] = ok(f"comment {record} Termiz {key}")["ids"][0]
        if state == "retracted":
            ok(f"retract {record} mistaken {key}")
        for signer in {"erased": ("Tosheva", "scc"), "closed": ("Tosheva",)}.get(state.split()[-1], ()):
            ok(f"erase {record} --reason mistake --yes --key {signer}.key")
ok("revoke Umarov --all --reason stolen --yes --key scc.key")
print(json.dumps(ids))
"""
READ = "print(json.dumps({line: run(line) for line in json.load(sys.stdin)}))"

ABOUT_ONE = ("show", "history", "receipts", "erased", "conflicts")
LISTS = (
    "find Denov --limit 100", "find Termiz", "find type:seizure,alert,rfi --limit 100", "find status:void", "stats",
    "log --limit 1000", "alert list", "rfi list", "rfi due", "news --since 30d --limit 100", "handover --since 30d",
    "review due", "conflicts", "consultations", "export table.csv --format csv",
)  # fmt: skip
WITHOUT_KEY = ("changes", "wanted", "erased", "status", "readers --unread")
WITH_PURPOSE, WITH_KEY = "--why case", "--why case --key Aliyev.key"


def run(source: Path, folder: Path, program: str, *words: str, given: object = None) -> dict:
    done = subprocess.run(
        [sys.executable, "-c", COMMON + program, *words], cwd=folder, env=os.environ | {"PYTHONPATH": str(source)},
        input=json.dumps(given), capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr[-2000:]
    return json.loads(done.stdout)


def list_lines(ids: dict[str, str]) -> list[str]:
    lines = [*WITHOUT_KEY, *(f"{line} {reader}" for line in LISTS for reader in ("", WITH_KEY))]
    for name, record in ids.items():
        readers = {"", WITH_PURPOSE * ("marked" in name), WITH_KEY * ("officer" in name)}
        commands = ABOUT_ONE if name.endswith("seizure") and "comment" not in name else ["show"]
        lines += [f"{command} {record} {reader}" for command in commands for reader in sorted(readers)]
    return lines


def find_lost_keys(then: object, today: object, path: str = "") -> Iterator[str]:
    """Yield the paths of the keys that only the release has. Rows are paired by id, or else by position."""
    if path.endswith("/programs"):  # its keys are the versions that are running
        return
    if isinstance(then, dict):
        for name, value in then.items():
            if isinstance(today, dict) and name in today:
                yield from find_lost_keys(value, today[name], f"{path}/{name}")
            else:
                yield f"{path}/{name}"
    elif isinstance(then, list) and not isinstance(today, list):
        yield path
    elif isinstance(then, list):
        rows_by_id = {row["id"]: row for row in today if isinstance(row, dict) and "id" in row}
        for number, row in enumerate(then):
            if isinstance(row, dict) and "id" in row:
                yield from find_lost_keys(row, rows_by_id.get(row["id"], row), f"{path}/{row['id']}")
            elif len(then) == len(today):
                yield from find_lost_keys(row, today[number], path)


def test_a_lost_key_is_found_at_any_depth() -> None:
    then = {"rows": [{"id": "a", "gone": {"by": 1}}, {"id": "b", "tags": []}], "total": 2}
    today = {"rows": [{"id": "b", "new": 1}, {"id": "a", "gone": {}}]}
    assert [*find_lost_keys(then, today)] == ["/rows/a/gone/by", "/rows/b/tags", "/total"]


@pytest.mark.medium
def test_no_key_of_the_last_release_is_lost(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    release = released_program(tmp_path_factory.getbasetemp())
    ids = run(release, tmp_path, WRITE, "sealing")
    then = {line: pages for line, pages in run(release, tmp_path, READ, given=list_lines(ids)).items() if pages}
    shown = {name: then.get(f"show {record} ", [None])[0] for name, record in ids.items()}
    assert shown["void seizure"]["status"] == "void"
    assert shown["erased seizure"]["gone"]
    assert shown["sealed seizure"]["sealed"]
    lost = "\n".join(find_lost_keys(then, run(ROOT, tmp_path, READ, given=[*then])))
    for name, record in ids.items():
        lost = lost.replace(record, f"<{name}>")
    assert not lost, lost
