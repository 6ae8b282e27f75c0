"""An exercise as a demonstration: the first case plays itself among a few hundred seizures, and is audited."""

import json as _json
import shutil
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from time import perf_counter
from typing import Any, Final

from keys.errors import BusyError
from node.i18n import _, language, spoken, use
from node.render import note, print_json, say, when
from protocol.charter import CONTROL
from sim.demo_data import is_on_disk, scenario_text, seizures
from sim.exercise.case import Case
from sim.exercise.command import case_of, tell_scores
from sim.exercise.conduct import Conductor, play
from sim.exercise.debrief import debrief
from sim.exercise.file import parse_case
from sim.exercise.network import Network, found, until

CASE: Final = "joint-seizure"
INFORMANT: Final = "Norqobilov"  # a name in the report that is sealed
_SAME_WAIT_S: Final = 60.0


def show(keep: Path | None, data: Path | None, *, json: bool) -> int:
    """Play it; 0 where all nodes came to hold the same, only readers read what was sealed, and the ledger is sound.

    keep: where it is left running; data: seizures to import in place of those that come with the program.
    """
    started, spoken, tell = perf_counter(), language(), note if json else say
    scored, raw = case_of(CASE)
    raw += b"\n" + scenario_text("other-teams.toml").encode()
    case = parse_case(raw, f"{CASE}.toml")
    unscored = {CONTROL, *(team.unit for team in case.teams)} - {team.unit for team in scored.teams}
    folder = keep or Path(tempfile.mkdtemp(prefix="hamkor-demo-"))
    stays = False
    network = found(case, raw, folder, case.title.in_(spoken), unscored=unscored)
    try:
        tell(_("{count} nodes start.").format(count=len(network.nodes)))
        network.start(forked=True)
        conductor = Conductor(network, case, spoken, played=True)
        conductor.prepare()
        count, source = _import(network, case, data)
        tell(_("{count} seizures are in the ledger ({source}).").format(count=count, source=source))
        play(conductor, lambda now_ms, line: tell(f"{when(now_ms)[11:]}  {line}"))
        told_to_two = _seal(network, tell)
        roots = _come_together(network)
        converged = len(set(roots.values())) == 1
        report = debrief(network, case)
        status = network.ask("status", unit=CONTROL)
        use(spoken)
        result = {
            "nodes": len(network.nodes),
            "entries": status["entries"],
            "records": status["records"],
            "conflicts": status["conflicts"],
            "same": network.ask("stats", unit=CONTROL)["same"],
            "roots": roots,
            "converged": converged,
            "audit": {name: report.audit[name] for name in ("verdict", "entries", "signatures", "faults")},
            "seconds": round(perf_counter() - started, 1),
        }
        if json:
            print_json(result)
        else:
            tell_scores(report, spoken)
        if keep is not None:
            _explain(network, case, tell)
            stays = True
        return 0 if converged and told_to_two and report.audit["verdict"] == "sound" else 1
    finally:
        if not stays:
            network.stop()
        if keep is None:
            shutil.rmtree(folder, ignore_errors=True)


def _seal(network: Network, tell: Callable[[str], None]) -> bool:
    """Two agencies share what an informant said; whether the node of one finds it, and that of another has no word."""
    words = ("add", "intel", "report_no=31", "reporting_unit=imt-4", "source_grade=B", "info_grade=2")
    text = f"narrative={INFORMANT}: +998901234567"
    record = network.write("scc@imt-4", *words, text, "--to", "imt-3", "--yes")

    def finds(unit: str) -> bool:
        return record in [hit["id"] for hit in network.ask("find", INFORMANT, unit=unit)["hits"]]

    try:
        until(lambda: finds("imt-3"), _SAME_WAIT_S, "its reader finds it")
        until(lambda: network.has("imt-1", record), _SAME_WAIT_S, "the others carry it")
    except BusyError as error:
        tell(spoken(error.told))
        return False
    if finds("imt-1") or is_on_disk(network.nodes["imt-1"].home, INFORMANT):
        tell(_("imt-1 can read what was sealed for others"))
        return False
    tell(
        _(
            "scc@imt-4 writes intel {record}, sealed for two agencies (scc, sss). imt-3 finds it by a name in it; imt-1"
            " carries it, does not find it, and has that name nowhere on its disk."
        ).format(record=record[:7])
    )
    return True


def _come_together(network: Network) -> dict[str, str]:
    """Each node's root, once all are equal or the wait is over."""
    roots: dict[str, str] = {}

    def same() -> bool:
        roots.update({unit: network.request(unit, "status")["root"] for unit in sorted(network.nodes)})
        return len(set(roots.values())) == 1

    with suppress(BusyError):  # the caller sees that they differ
        until(same, _SAME_WAIT_S, "all nodes hold the same")
    return roots


def _import(network: Network, case: Case, data: Path | None) -> tuple[int, str]:
    """Spread seizures over the teams' officers, each of whom signs their own; how many, and where they are from."""
    source, reports = seizures(data)
    officers = [f"{agency}@{team.unit}" for team in case.teams if team.regions for agency in team.officers]
    lines: dict[str, list[str]] = {}
    for number, (unit, fields) in enumerate(reports):
        team = [one for one in officers if one.endswith(f"@{unit}")] or officers
        officer = team[number % len(team)]
        whole: dict[str, Any] = fields | {"counting_agency": officer.partition("@")[0]}
        lines.setdefault(officer, []).append(_json.dumps(whole, ensure_ascii=False))
    path = network.folder / "seizures.jsonl"
    for officer, mine in lines.items():
        path.write_text("\n".join(mine) + "\n", encoding="utf-8")
        network.write(officer, "add", "seizure", "--file", path)
    path.unlink(missing_ok=True)
    return len(reports), source


def _explain(network: Network, case: Case, tell: Any) -> None:
    """Say how to play with what was left running."""
    seat = network.seats(case)[0]
    tell(_("The network is left running. Try:"))
    for line in (f". {seat}", "hamkor", "hamkor find heroin", "hamkor seizure"):
        tell(f"  {line}")
    tell(f"  hamkor exercise debrief {network.folder} --html debrief.html")
    pids = " ".join(str(node.process.pid) for node in network.nodes.values() if node.process is not None)
    tell(_("Stop it with: {command}").format(command=f"kill {pids}"))
    tell(_("Or work in a window:"))
    tell(f"  . {seat} && hamkor page")
