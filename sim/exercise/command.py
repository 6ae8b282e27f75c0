"""`hamkor exercise`: a case that teams work over a network of its own, and the debrief.

This file declares the arguments; the rest is imported on demand.
"""

import argparse
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from importlib import resources
from ipaddress import IPv4Address
from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Final

from keys.errors import LocalError, UsageError
from keys.paths import exists, is_dir
from node.app.core.interaction import can_ask
from node.cli.parsing.arguments import Commands, add_parser, command, subcommands
from node.cli.terminal.output import bold, note, print_json, say, table, terminal_width, wrapped
from node.text.formatting import span, when
from node.text.i18n import _, language, use
lazy from node.app.core.files import numbered_paths
lazy from node.cli.terminal.prompt import line
lazy from sim.exercise.cexf import convert
lazy from sim.exercise.conduct import Conductor, play
lazy from sim.exercise.debrief import debrief
lazy from sim.exercise.debrief_page import judged, render_debrief, sentence, stopped
lazy from sim.exercise.file import parse_case, read_case, read_raw
lazy from sim.exercise.lead import SPEED_MAX, Lead
lazy from sim.exercise.network import CASE_FILE, ExerciseNode, Network, found, opened
lazy from sim.exercise.remote_teams import PORT, called, expecting, join, pack, unpack
lazy from sim.exercise.screen import conduct

if TYPE_CHECKING:
    from sim.exercise.case import Case
    from sim.exercise.debrief import Debrief

_DEFAULT_FOLDER: Final = "exercise"  # of an exercise that is led here
_DEFAULT_JOIN_FOLDER: Final = Path("my-exercise")  # a default, so that it need not be dictated on the telephone


def add(commands: Commands) -> None:
    """Add `hamkor exercise` to the command line."""
    exercise_parser = add_parser(
        commands, "exercise", _("run a training exercise on a separate network, with a debrief")
    )
    verbs = subcommands(exercise_parser)
    verbs.required = not can_ask()
    exercise_parser.set_defaults(run=offer_cases)
    cases_parser = command(verbs, "cases", "", _("list the built-in cases"), "hamkor exercise cases")
    cases_parser.set_defaults(run=cases)
    summary = _("check an exercise file and list its events")
    check = command(verbs, "check", "", summary, "hamkor exercise check my-case.toml")
    summary = _("make a draft from an exercise in MISP's Common Exercise Format (CEXF)")
    convert = command(verbs, "convert", "", summary, "hamkor exercise convert phishing.json -o my-case.toml")
    convert.add_argument("file", type=Path, metavar="FILE")
    convert.add_argument("-o", "--output", type=Path, required=True, metavar="FILE")
    convert.set_defaults(run=convert_case)
    play = command(
        verbs,
        "play",
        "",
        _("play a case automatically, on real nodes on this machine"),
        "hamkor exercise play joint-seizure --auto --html debrief.html",
    )
    play.add_argument("--auto", action="store_true", help=_("play the file's moves automatically"))
    speed_help = _("run the clock N times as fast (default: jump from event to event)")
    play.add_argument("--speed", type=float, metavar="N", help=speed_help)
    play.add_argument("--keep", type=Path, metavar="DIR", help=_("save the exercise in this folder"))
    for parser in (check, play):
        parser.add_argument("case", metavar="CASE", help=_("a file, or the name of a built-in case"))
    start = command(
        verbs,
        "start",
        "",
        _("lead an exercise with players: create its network and send them events"),
        "hamkor exercise start joint-seizure --keep my-exercise",
    )
    start.add_argument(
        "case",
        metavar="CASE",
        nargs="?" if can_ask() else None,
        help=_("a file, a built-in case, or the folder of an exercise to resume"),
    )
    start.add_argument("--keep", type=Path, metavar="DIR", help=_("the folder for the exercise"))
    start.add_argument("--away", metavar="TEAM,...", help=_("teams that play on their own machines; each gets a file"))
    start.add_argument(
        "--address", metavar="IP", help=_("with --away: the address at which the teams reach this machine")
    )
    start.set_defaults(run=start_case)
    join_parser = command(
        verbs,
        "join",
        "",
        _("play as a team on this machine, using the code or file from the instructor"),
        "hamkor exercise join 192.0.2.7:4092 kutol-pahoh-gakab-sabih-japiv",
    )
    join_parser.add_argument(
        "team",
        nargs="+",
        metavar="FILE_OR_CODE",
        help=_("the instructor's file, the address and code, or a folder to resume"),
    )
    keep_help = _("the folder for the exercise (default: {name})").format(name=_DEFAULT_JOIN_FOLDER)
    join_parser.add_argument("--keep", type=Path, default=_DEFAULT_JOIN_FOLDER, metavar="DIR", help=keep_help)
    join_parser.set_defaults(run=join_case)
    debrief = command(
        verbs,
        "debrief",
        "",
        _("show the results, and how information spread"),
        "hamkor exercise debrief my-exercise --html debrief.html",
    )
    debrief.add_argument("folder", type=Path, metavar="DIR", help=_("the folder where the exercise was saved"))
    for parser in (play, start, debrief):
        parser.add_argument(
            "--html", type=Path, metavar="FILE", help=_("write the debrief as a page to project or print")
        )
    check.set_defaults(run=check_case)
    play.set_defaults(run=play_case)
    debrief.set_defaults(run=tell_debrief)


def shipped() -> dict[str, bytes]:
    """Return the content of each case that comes with the program, by name."""
    folder = resources.files("sim.exercise").joinpath("cases")
    files = [file for file in folder.iterdir() if file.name.endswith(".toml")]
    return {file.name.removesuffix(".toml"): file.read_bytes() for file in sorted(files, key=lambda file: file.name)}


def case_of(name: str) -> "tuple[Case, bytes]":
    """Return the case with this built-in name or file path, and its file's bytes. Raises LocalError or FormatError."""
    cases = shipped()
    if name in cases and not exists(Path(name)):
        return parse_case(cases[name], f"{name}.toml"), cases[name]
    if "." not in name and "/" not in name and not exists(Path(name)):
        raise UsageError(
            "there is no case {name}; give a file, or a built-in case: {known}",
            name=repr(name),
            known=", ".join(cases),
        )
    raw = read_raw(Path(name))
    return parse_case(raw, Path(name).name), raw


def cases(args: argparse.Namespace) -> int:
    """Run `hamkor exercise cases`, which lists the built-in cases."""
    cases_by_name = {name: case_of(name)[0] for name in shipped()}
    if args.json:
        rows = [(name, case.title.in_(language()), case.lasts_ms) for name, case in cases_by_name.items()]
        print_json([dict(zip(("name", "title", "lasts_ms"), row, strict=True)) for row in rows])
        return 0
    for name, case in cases_by_name.items():
        say(bold(name) + f"  {case.title.in_(language())}, {span(case.lasts_ms)}, " + _team_count_text(case))
        say(f"  {case.about.in_(language())}")
    return 0


def offer_cases(args: argparse.Namespace) -> int:
    """Run `hamkor exercise` without a subcommand at a terminal, which acts like `exercise start`."""
    note(_("To play as a team, to see a debrief, and more: hamkor help exercise"))
    return start_case(argparse.Namespace(**vars(args), case=None, keep=None, away=None, address=None, html=None))


def _ask_case() -> str:
    """Ask which case to lead. Return its name, or the folder of an exercise that was started here."""
    cases_by_name = {name: case_of(name)[0] for name in shipped()}
    offered = {
        name: f"{case.title.in_(language())}, {span(case.lasts_ms)}, {_team_count_text(case)}"
        for name, case in sorted(cases_by_name.items(), key=lambda item: item[1].lasts_ms)
    }
    for path in sorted(Path().glob(f"{_DEFAULT_FOLDER}*/{CASE_FILE}")):
        offered[str(path.parent)] = _("resume {folder}").format(folder=path.parent)
    note(_("Which case will you lead?"))
    for number, text in enumerate(offered.values(), 1):
        note(f"  {number} {text}")
    choices = {str(number): name for number, name in enumerate(offered, 1)} | {name: name for name in offered}
    try:
        while (typed := line("  [1] > ") or "1") not in choices:
            note("  " + _("type a number from 1 to {count}").format(count=len(offered)))
    except EOFError:
        raise UsageError("no text was given; nothing was done") from None
    return choices[typed]


def _free_folder() -> Path:
    """Return the first unused folder name for a new exercise."""
    return next(path for path in numbered_paths(Path(_DEFAULT_FOLDER)) if not exists(path))


def _seat_lines(network: "Network", case: "Case") -> list[str]:
    """Return the lines that tell each player what to type. At a terminal they use full paths and name the roles."""
    seats = network.seats(case)
    if not can_ask():
        return [_("each team opens a terminal, and types:"), *(f"  . {path}" for path in seats)]
    typed = [_seat_line(path) for path in seats]
    first = {team.unit: team.officers[0] for team in case.teams if len(team.officers) > 1}
    lines = [_("Each player opens a terminal, types one line (with the dot), and then: hamkor")]
    for path, text in zip(seats, typed, strict=True):
        who, _at, unit = path.stem.rpartition("@")
        who = who or first.get(unit, "")
        role = _("plays team {unit}, as {who}") if who else _("plays team {unit}")
        lines.append(f"  {text:<{max(map(len, typed))}}  # {role.format(unit=unit, who=who)}")
    return lines


def _seat_line(path: Path) -> str:
    """Return the shell line that sources a player's file from any folder."""
    text = re.sub(f"^{re.escape(os.path.expanduser('~'))}/", "~/", str(path.resolve()))  # noqa: PTH111
    return ". " + (text if re.fullmatch(r"[\w@~/.-]+", text) else quote(str(path.resolve())))


def _team_count_text(case: "Case") -> str:
    return _("{count} teams").format(count=len(case.teams))


def check_case(args: argparse.Namespace) -> int:
    """Run `hamkor exercise check`, which validates a case and lists its injects."""
    case, _raw = case_of(args.case)
    if args.json:
        counts = {"injects": len(case.injects), "expected": len(case.expected), "moves": len(case.moves)}
        print_json({"title": case.title.in_(language()), "lasts_ms": case.lasts_ms, "teams": len(case.teams), **counts})
        return 0
    say(f"{bold(case.title.in_(language()))}, {when(case.begins_ms)}, {span(case.lasts_ms)}, {_team_count_text(case)}")
    rows = []
    for inject in case.injects:
        answers = [expectation for expectation in case.expected if expectation.of == inject.name]
        text = inject.text.in_(language()) or " ".join([*inject.cut, *inject.back])
        rows.append(
            (inject.name, ", ".join(inject.to), len(answers), sum(expectation.points for expectation in answers), text)
        )
    table((_("event"), _("to"), _("expected"), _("points"), _("what happens")), rows)
    return 0


def convert_case(args: argparse.Namespace) -> int:
    """Run `hamkor exercise convert`, which writes a draft case from a CEXF file."""
    _refuse_existing(args.output)
    text, left_out, dropped = convert(read_raw(args.file), args.file.name)
    parse_case(text.encode(), args.output.name)
    args.output.write_text(text)
    if args.json:
        print_json({"file": str(args.output), "left_out": left_out, "dropped": dropped})
        return 0
    say(_("{path}: draft written; add the teams and their expected responses").format(path=args.output))
    for evaluation in left_out:
        note(_("left out, because it cannot be expressed as a search: {what}").format(what=evaluation))
    for part in dropped:
        note(_("left out, because hamkor exercises do not support it: {what}").format(what=part))
    return 0


def play_case(args: argparse.Namespace) -> int:
    """Run `hamkor exercise play`. Return 0 if every expectation was met in time and the ledger is sound, else 1."""
    language_code = language()
    if not args.auto:
        raise UsageError("to play a case without people, give --auto")
    if args.speed is not None and not 1 <= args.speed <= SPEED_MAX:
        raise UsageError("the speed must be from 1 to {most}", most=SPEED_MAX)
    _refuse_existing(args.html)
    case, raw = case_of(args.case)
    if not case.moves:
        raise UsageError("this case cannot be played automatically: it has no [[move]]")
    folder = args.keep or Path(tempfile.mkdtemp(prefix="hamkor-exercise-"))
    tell: Callable[[str], None] = note if args.json else say
    try:
        network = found(case, raw, folder, case.title.in_(language_code))
        try:
            tell(_("Starting {count} nodes.").format(count=len(network.nodes)))
            network.start()
            conductor = Conductor(network, case, language_code, played=True)
            conductor.prepare()
            play(conductor, lambda now_ms, line: tell(f"{when(now_ms)[11:]}  {line}"), args.speed or 0)
        finally:
            network.stop()
            network.set(speed=0)
        return _report_debrief(args, debrief(network, case), language_code)
    finally:
        if args.keep is None:
            shutil.rmtree(folder, ignore_errors=True)


def start_case(args: argparse.Namespace) -> int:
    """Run `hamkor exercise start`, which leads an exercise until it ends. The exit status is as for `play`."""
    args.case = args.case or _ask_case()
    language_code, begun = language(), exists(Path(args.case) / CASE_FILE)
    away: list[str] = []
    _refuse_existing(args.html)
    if begun:
        case, network = read_case(Path(args.case) / CASE_FILE), opened(Path(args.case))
    elif args.keep is None and not can_ask():
        raise UsageError("give a folder for the exercise with --keep DIR")
    else:
        case, raw = case_of(args.case)
        away = _remote_teams(args, case)
        network = found(case, raw, args.keep or _free_folder(), case.title.in_(language_code), args.address or "")
    try:
        note(_("Starting {count} nodes.").format(count=len(network.nodes)))
        network.start()
        conductor = Conductor(network, case, language_code, played=False)
        if begun:
            conductor.resume()
        else:
            conductor.prepare()
        lead = Lead(conductor)
        files = {}
        for unit in away:
            network.stop(unit)
            files[unit] = pack(network, unit)
        with expecting(files, args.address or "") as codes:
            for unit, code in codes.items():
                lead.log.append(
                    _("{unit} types this on its machine, or copies {path} to it:").format(unit=unit, path=files[unit])
                )
                lead.log.append(f"  hamkor exercise join {args.address}:{PORT} {code}")
            lead.log += _seat_lines(network, case)
            lead.seats = [*lead.log]
            lead.seat_of = {unit: _seat_line(network.folder / f"{unit}.sh") for unit in network.nodes.keys() - away}
            with suppress(KeyboardInterrupt):  # like Ctrl-D, this leaves the exercise ready to resume
                conduct(lead, note if args.json else say)
        conductor.pace(0)
        if not lead.ended:
            note(_("to resume: {command}").format(command=f"hamkor exercise start {network.folder}"))
            return 0
        for unit in [node.unit for node in network.nodes.values() if node.cut]:
            network.links(unit, up=True)
        conductor.end()
        conductor.settle()
    finally:
        network.set(speed=0)
        network.stop()
    return _report_debrief(args, debrief(network, case), language_code)


def _remote_teams(args: argparse.Namespace, case: "Case") -> list[str]:
    """Return the teams that `--away` names, after checking them and `--address`. Raises UsageError."""
    away = [unit.strip() for unit in (args.away or "").split(",") if unit.strip()]
    units = [team.unit for team in case.teams]
    if not set(away) <= set(units):
        raise UsageError("name one or more of these teams, separated by commas: {known}", known=", ".join(units))
    if bool(away) != bool(args.address):
        raise UsageError("--away and --address must be used together")
    try:
        IPv4Address(args.address or "127.0.0.1")
    except ValueError:
        raise UsageError("{address} is not an IPv4 address such as 192.0.2.7", address=repr(args.address)) from None
    return list(dict.fromkeys(away))


def join_case(args: argparse.Namespace) -> int:
    """Run `hamkor exercise join`, which runs a team's node on this machine until Ctrl-C."""
    folder = Path(args.team[0])
    if len(args.team) == 1 and is_dir(folder):
        homes = sorted(path.parent for path in folder.glob("*/hamkor.toml"))
        if len(homes) != 1:
            raise LocalError("{folder} does not contain an exercise", folder=folder)
        network = Network(folder, {homes[0].name: ExerciseNode(homes[0].name, homes[0])})
    else:
        network = unpack(folder if len(args.team) == 1 else called(args.team), args.keep)
    join(network, say)
    return 0


def tell_debrief(args: argparse.Namespace) -> int:
    """Run `hamkor exercise debrief`. The exit status is as for `play`."""
    language_code = language()
    _refuse_existing(args.html)
    network = opened(args.folder)
    return _report_debrief(args, debrief(network, read_case(args.folder / CASE_FILE)), language_code)


def _refuse_existing(path: Path | None) -> None:
    if path is not None and exists(path):
        raise LocalError("{path} exists already; nothing was changed", path=path)


def _report_debrief(args: argparse.Namespace, report: "Debrief", language_code: str) -> int:
    """Print the debrief, and write its page if asked. Return 0 for full points and a sound ledger, else 1."""
    use(language_code)  # the commands that ran meanwhile set the language from the environment
    if args.html is not None:
        args.html.write_text(render_debrief(report, language_code))
    scored, most, _states = judged(report)
    sound = report.audit.get("verdict") == "sound"
    if args.json:
        print_json(
            {
                "network": report.network,
                "points": scored,
                "points_max": most,
                "audit": report.audit.get("verdict"),
                "expected": _describe_outcomes(report),
                "facts": _describe_facts(report),
            }
        )
        return 0 if scored == most and sound else 1
    tell_scores(report, language_code)
    if args.html is not None:
        say(_("the debrief: {path}").format(path=args.html))
    sys.stdout.flush()
    return 0 if scored == most and sound else 1


def _describe_outcomes(report: "Debrief") -> list[dict[str, object]]:
    """Return what --json says of each expected action."""
    return [
        {
            "name": outcome.expected.name,
            "points": outcome.points,
            "late_ms": outcome.late_ms,
            "id": outcome.deed.id if outcome.deed is not None else None,
            "time_ms": outcome.deed.time_ms if outcome.deed is not None else None,
        }
        for outcome in report.came
    ]


def _describe_facts(report: "Debrief") -> list[dict[str, object]]:
    """Return what --json says of each fact: when each team could know it, read it and acted on it."""
    return [
        {
            "name": spread.fact.name,
            "id": spread.deed.id if spread.deed is not None else None,
            "teams": {knew.unit: [knew.could_ms, knew.read_ms, knew.acted_ms] for knew in spread.teams},
        }
        for spread in report.words
    ]


def tell_scores(found: "Debrief", spoken: str) -> None:
    """Print the result of each expectation, and where each fact stopped spreading."""
    (scored, most, states), sound = judged(found), found.audit.get("verdict") == "sound"
    say()
    say(bold(found.network))
    results = [
        (outcome, state) for outcome, state in zip(found.came, states, strict=True) if outcome.told_ms is not None
    ]
    for outcome, state in results:
        points = f"{outcome.points:>3} / {outcome.expected.points:<3}" if outcome.is_judged else ""
        start = f"  {points:<9} {outcome.expected.by:<10} "
        for part in wrapped(outcome.expected.say.in_(spoken), terminal_width() - len(start)):
            say(start + part)
            start = " " * len(start)
        for part in wrapped(f"{state}: {sentence(outcome)}", terminal_width() - len(start)):
            say(start + part)
    if len(results) < len(found.came):
        say(
            "  "
            + _("expected responses whose event was never sent: {count}").format(count=len(found.came) - len(results))
        )
    for spread in found.words:
        for knew in spread.teams if spread.deed is not None or found.is_complete else ():
            if why := stopped(spread, knew):
                say(f"  {knew.unit}: {spread.fact.say.in_(spoken)}: {why}")
    verdict = _("sound") if sound else _("FAULTY")
    say(_("{points} of {most} points; the ledger is {verdict}").format(points=scored, most=most, verdict=verdict))
