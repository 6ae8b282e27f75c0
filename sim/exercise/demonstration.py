"""The demo: real nodes play the first exercise among a few hundred seizures, and each phase says what it shows."""

import json as _json
import shlex
import shutil
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from itertools import product
from pathlib import Path
from time import perf_counter
from typing import Final

from keys.errors import BusyError
from node.app.network.local_nodes import until
from node.cli.terminal.output import print_json
from node.text.formatting import when
from node.text.i18n import _, language, translate, use
from protocol.charter import CONTROL
from sim.demo_data import is_on_disk, scenario_text, seizures
from sim.exercise.case import Case, Inject, Move, spoken_in
from sim.exercise.command import case_of, tell_scores
from sim.exercise.conduct import Conductor, play
from sim.exercise.debrief import Debrief, debrief
from sim.exercise.debrief_page import judged
from sim.exercise.file import parse_case
from sim.exercise.investigation import Investigation
from sim.exercise.narrator import Narrator, program_name, unbroken
from sim.exercise.network import Network, found

CASE: Final = "joint-seizure"
INFORMANT: Final = "Norqobilov"  # a name in the report that is sealed
_SAME_WAIT_S: Final = 60.0
_ALERT: Final = "look-out"  # the move of the case that writes the alert, on which both sides of the cut comment
_QUESTION: Final = "whose"  # the last move of the coordinators before the cut
_TRUCK_FOUND: Final = "petrol-station"
_FIRST_SEIZURE: Final = "seizure"
_SECOND_SEIZURE: Final = "depot"
_LINKED_OFFICER: Final = "mia@oct"
_CUT_OFF_OFFICER: Final = "sss@imt-3"
_GIST_FIELDS: Final = ("headline", "question", "answer", "text", "instruction", "place")
_ROOT_DIGITS: Final = 32


def show(keep: Path | None, data: Path | None, *, json: bool) -> int:
    """Play the demo. Return 0 if the nodes converged, the sealed record stayed secret and the audit passed.

    keep: the folder in which the network is left running. data: seizures to import instead of the built-in ones.
    """
    started, language_code, narrator = perf_counter(), language(), Narrator(to_stderr=json)
    _source, reports = seizures(data)
    scored, raw = case_of(CASE)
    raw += b"\n" + scenario_text("other-teams.toml").encode()
    case = parse_case(raw, f"{CASE}.toml")
    unscored = {CONTROL, *(team.unit for team in case.teams)} - {team.unit for team in scored.teams}
    folder = keep or Path(tempfile.mkdtemp(prefix="hamkor-demo-"))
    stays = False
    network = found(case, raw, folder, case.title.in_(language_code), unscored=unscored)
    try:
        narrator.paragraph(_("Three agencies work on a fictional drug case, on real nodes on this machine."))
        _start_nodes(network, narrator)
        conductor = _NarratedConductor(network, case, narrator)
        conductor.prepare()
        _spread_seizures(network, case, reports, narrator)
        narrator.detail(case.about.in_(language_code))
        play(conductor, lambda _now_ms, _line: None)  # The conductor prints its own lines.
        conductor.hand_case_over()
        is_secret_kept = _seal(network, narrator)
        narrator.phase(_("The audit: every signature is checked, trusting only the founding charter."))
        roots = _wait_for_equal_roots(network)
        converged = len(set(roots.values())) == 1
        report = debrief(network, case)
        status = network.ask("status", unit=CONTROL)
        use(language_code)
        _print_result(report, roots, narrator)
        if json:
            print_json(
                {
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
            )
        elif any(result.points < result.expected.points for result in report.came):
            tell_scores(report, language_code)
        _print_next_steps(narrator, network if keep is not None else None, case)
        stays = keep is not None
        return 0 if converged and is_secret_kept and report.audit["verdict"] == "sound" else 1
    finally:
        if not stays:
            network.stop()
        if keep is None:
            shutil.rmtree(folder, ignore_errors=True)


def _start_nodes(network: Network, narrator: Narrator) -> None:
    narrator.phase(_("Nodes start: each is a process with its own copy of the ledger."))
    network.start(forked=True)
    message = _(
        "{count} nodes are connected over libp2p, with no server: six mobile teams (imt), their coordinators (oct) "
        "and an observer (control). Officers are named agency@team: mia is the police, scc customs, sss state "
        "security."
    )
    narrator.detail(message.format(count=len(network.nodes)))


def _spread_seizures(
    network: Network, case: Case, reports: Sequence[tuple[str, dict[str, object]]], narrator: Narrator
) -> None:
    """Share the reports among the teams' officers, each of whom signs their own, and wait until every node has them."""
    narrator.phase(_("Records spread: what an officer signs on one node reaches all the others."))
    officers = [f"{agency}@{team.unit}" for team in case.teams if team.regions for agency in team.officers]
    lines_by_officer: dict[str, list[str]] = {}
    for number, (unit, fields) in enumerate(reports):
        candidates = [officer for officer in officers if officer.endswith(f"@{unit}")] or officers
        officer = candidates[number % len(candidates)]
        line = _json.dumps(fields | {"counting_agency": officer.partition("@")[0]}, ensure_ascii=False)
        lines_by_officer.setdefault(officer, []).append(line)
    path, last_ids = network.folder / "seizures.jsonl", []
    for officer, lines in lines_by_officer.items():
        path.write_text("\n".join(lines) + "\n")
        last_ids.append(network.write(officer, "add", "seizure", "--file", path))
    path.unlink(missing_ok=True)
    if _reach_every_node(network, last_ids, narrator):
        message = _("The teams import {count} earlier seizures, and every node receives them.")
        narrator.detail(message.format(count=len(reports)))


class _NarratedConductor(Conductor):
    """Prints what officers write, and begins a new phase when links are cut and when they return."""

    def __init__(self, network: Network, case: Case, narrator: Narrator) -> None:
        super().__init__(network, case, language(), played=True)
        self._narrator = narrator
        self._written_apart: list[str] = []
        self._investigation = Investigation(network, self._print_event)

    def carry_out(self, event: Inject | Move) -> str:
        if isinstance(event, Inject) and event.back:
            self._print_diverged_roots()
        line = super().carry_out(event)
        if isinstance(event, Move):
            self._print_move(event, line)
        elif event.cut:
            self._write_on_both_sides(event.cut)
        elif event.back:
            self._merge(event.back)
        if event.name == _QUESTION:
            self._investigation.open_case()
        elif event.name == _TRUCK_FOUND:
            self._written_apart += self._investigation.stop_truck(self.ids[_ALERT])
        return line

    def hand_case_over(self) -> None:
        """Play what follows the exercise's last move."""
        self._narrator.phase(_("The case goes on: to a laboratory, and to another agency's investigator."))
        self._investigation.hand_over(self.ids[_FIRST_SEIZURE], self.ids[_SECOND_SEIZURE])

    def _print_move(self, move: Move, line: str) -> None:
        if move.do == "read":
            return
        if move.name not in self.ids:  # The move failed, and `line` says why.
            self._print_event(line)
            return
        if any(node.cut for node in self.network.nodes.values()):
            self._written_apart.append(self.ids[move.name])
        if move.do == "same":
            self._print_event(_("{officer} marks both reports as the same seizure").format(officer=move.officer))
            return
        fields = spoken_in(move.fields, self.language)
        gist = next(fields[name] for name in _GIST_FIELDS if name in fields)
        what = f"{move.type or move.step}: {gist}"
        self._print_event(_("{officer} writes {what}").format(officer=move.officer, what=what))

    def _write_on_both_sides(self, cut_units: Sequence[str]) -> None:
        self._narrator.phase(_("Connections are cut: an offline node keeps working on its own copy."))
        self._print_event(_("A storm cuts off {units}.").format(units=", ".join(cut_units)))
        self._narrator.phase(_("Both sides write, even on the same record, and neither sees the other."))
        comments = {
            _LINKED_OFFICER: _("Nobody has reported the truck yet."),
            _CUT_OFF_OFFICER: _("We are watching the road to Jizzax."),
        }
        for officer, text in comments.items():
            self._written_apart.append(self.network.write(officer, "comment", self.ids[_ALERT], text))
            self._print_event(_("{officer} comments on the alert: {text}").format(officer=officer, text=text))

    def _print_diverged_roots(self) -> None:
        self._narrator.detail(_("A root is a hash of a node's whole ledger. The two sides now have these:"))
        units = [officer.partition("@")[2] for officer in (_LINKED_OFFICER, _CUT_OFF_OFFICER)]
        _print_roots(_roots(self.network, units), self._narrator)

    def _merge(self, units: Sequence[str]) -> None:
        self._narrator.phase(_("They merge: the ledger is a CRDT, so no write is lost or overwritten."))
        self._print_event(_("{units} reconnected.").format(units=", ".join(units)))
        if _reach_every_node(self.network, self._written_apart, self._narrator):
            self._print_event(_("Every node has both comments on the alert, and the new seizure."))

    def _print_event(self, text: str) -> None:
        self._narrator.detail(text, label=f"{when(self.network.now_ms())[11:]}  ")


def _seal(network: Network, narrator: Narrator) -> bool:
    """Seal a report for two agencies. Return whether a reader's node finds it and a third agency's node cannot."""
    narrator.phase(_("A sealed record stays encrypted: only the chosen agencies can decrypt it."))
    words = ("add", "intel", "report_no=31", "reporting_unit=imt-4", "source_grade=B", "info_grade=2")
    text = f"narrative={INFORMANT}: +998901234567"
    record = network.write("scc@imt-4", *words, text, "--to", "imt-3", "--yes")

    def finds(unit: str) -> bool:
        return record in [hit["id"] for hit in network.ask("find", INFORMANT, unit=unit)["hits"]]

    try:
        until(lambda: finds("imt-3"), _SAME_WAIT_S, "its reader finds it")
        until(lambda: network.has("imt-1", record), _SAME_WAIT_S, "the others carry it")
    except BusyError as error:
        narrator.detail(translate(error.told))
        return False
    if finds("imt-1") or is_on_disk(network.nodes["imt-1"].home, INFORMANT):
        narrator.detail(_("imt-1 can read a record that was sealed for others"))
        return False
    message = _(
        "scc@imt-4 writes intel {record}, sealed for two agencies (scc, sss). imt-3 finds it by a name in it; imt-1 "
        "stores it, cannot find it, and has that name nowhere on its disk."
    )
    narrator.detail(message.format(record=record[:7]))
    return True


def _reach_every_node(network: Network, entry_ids: Sequence[str], narrator: Narrator) -> bool:
    """Wait until every node holds these entries. If that takes too long, say so and return False."""
    try:
        for unit, entry_id in product(network.nodes, entry_ids):
            until(partial(network.has, unit, entry_id), _SAME_WAIT_S, f"{unit} has {entry_id[:7]}")
    except BusyError as error:
        narrator.detail(translate(error.told))
        return False
    return True


def _roots(network: Network, units: Sequence[str]) -> dict[str, str]:
    return {unit: network.request(unit, "status")["root"] for unit in units}


def _wait_for_equal_roots(network: Network) -> dict[str, str]:
    """Return each node's root, once all are equal or the wait is over."""
    roots: dict[str, str] = {}

    def same() -> bool:
        roots.update(_roots(network, sorted(network.nodes)))
        return len(set(roots.values())) == 1

    with suppress(BusyError):  # the caller sees that they differ
        until(same, _SAME_WAIT_S, "all nodes hold the same")
    return roots


def _print_roots(roots: dict[str, str], narrator: Narrator) -> None:
    for unit, root in roots.items():
        narrator.detail(root[:_ROOT_DIGITS], label=f"{unit:<9}")


def _print_result(report: Debrief, roots: dict[str, str], narrator: Narrator) -> None:
    audit = report.audit
    message = _("Signatures checked: {signatures}. Faults found: {faults}.")
    narrator.detail(message.format(signatures=audit["signatures"], faults=audit["fault_count"]))
    if len(set(roots.values())) == 1:
        narrator.heading(_("Result: all roots are equal, so every node holds the same ledger."))
    else:
        narrator.heading(_("Result: the roots DIFFER, so the nodes do not hold the same ledger."))
    _print_roots(roots, narrator)
    points, points_max, _states = judged(report)
    verdict = _("sound") if audit["verdict"] == "sound" else _("FAULTY")
    message = _("{points} of {most} points for acting in time; the ledger is {verdict}.")
    narrator.detail(message.format(points=points, most=points_max, verdict=verdict))


def _print_next_steps(narrator: Narrator, running: Network | None, case: Case) -> None:
    """Print commands to try, with the network that was left `running` if there is one."""
    hamkor = program_name()
    if running is None:
        narrator.heading(_("What to try next:"))
        narrator.commands(
            (f'{hamkor} demo --keep "$(mktemp -d)"', _("keep the nodes and use them")),
            (f"{hamkor} --help", _("list the daily commands")),
        )
    else:
        seat, folder = shlex.quote(str(running.seats(case)[0])), shlex.quote(str(running.folder))
        narrator.heading(_("The network is left running. Try:"))
        narrator.commands(
            (f". {seat}", _("act as an officer in this shell")),
            (f"{hamkor} find heroin", _("search the ledger")),
            (f"{hamkor} seizure", _("write a seizure")),
            (f"{hamkor} page", _("work in a window")),
            (f"{hamkor} exercise debrief {folder}", _("see who knew what, and when")),
        )
        pids = " ".join(str(node.process.pid) for node in running.nodes.values() if node.process is not None)
        narrator.detail(_("Stop it with: {command}").format(command=unbroken(f"kill {pids}")))
    narrator.detail(_("To build a network yourself, follow {page}.").format(page="docs/setup.md"))
