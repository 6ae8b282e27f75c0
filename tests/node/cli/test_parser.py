"""The words of the command line: help, misuse, and how little is loaded to show them."""

import dataclasses
import re
import resource
import shutil
import subprocess
import sys

import pytest

from node.cli import main
from node.cli.parsing import table
from node.cli.parsing.table import EXTRAS
from node.cli.toplevel.errors import near
from node.cli.toplevel.parser import build_parser, command_in, names_of, parse
from node.text.i18n import LANGUAGES, use
from tests.support.command_table import leaves
from tests.support.paths import ROOT

HEAVY = (
    "libp2p",
    "trio",
    "nacl",
    "lmdb",
    "sqlite3",
    "msgpack",
    "protocol.zstd_frame",
    "node.engine",
    "importlib.metadata",
)


COMMANDS = dict(leaves(build_parser()))


def test_issue_commands_are_all_there() -> None:
    wanted = """agency new|agency card|charter draft|charter sign|charter show|charter verify|charter merge|init|join
        |tell|readers
        |officer new|officer card|certify|unit|team|invite|run|status|peers|offline|online|add|step|show|find|log|who
        |stick
            |export|heads|import|audit|forks|reindex|comment|link|tag|retract|accept|history|conflicts|attach|fetch
        |same|rfi new|rfi ack|rfi reply|rfi refuse|rfi delay|rfi list|rfi due|alert send|alert ack|alert list
        |evidence give|evidence take|evidence withdraw|evidence decline|evidence list|op add|op list
        |sop publish|sop ack|sop list|asset add|asset list
        |asset move|asset service|roster add|roster list|sitrep add|sitrep list|stats|types|searches|watch
        |report|council propose admit|council propose remove|council propose rekey|council propose threshold
        |council approve|council list|council show|revoke|authority|stolen|rekey|checkpoint show|checkpoint export
        |receipts|consultations|as-of|prove|verify|unlock|lock|erase|erased
        |review due|review keep|review erase|review terms
        |seizure|new|news|handover|ask|reply|fix|help|setup|found|unlink|text|completion|copy"""
    wanted += "|rfi task|rfi done|evidence result|evidence record|alert sighting"
    wanted += "|due|case open|case list|case add|case remove|case give|case take|case decline|case withdraw|case close"
    wanted += "|alert cancel|hit|hits|desk"
    wanted += "|backup|restore|metrics|version|changes|wanted|officer passphrase|agency passphrase"
    assert {f"hamkor {name.strip()}" for name in wanted.split("|")} == set(COMMANDS)


@pytest.mark.parametrize("language", LANGUAGES)
def test_help_is_plain_text_in_every_language(language: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FORCE_COLOR", "1")
    use(language)
    text = "".join(parser.format_help() for _name, parser in leaves(build_parser()))
    use("en")
    assert ("\x1b" in text, "%%" in text) == (False, False)


def test_misspelt_subcommand_is_not_guessed_to_be_one_that_erases(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        parse(["review", "erse"])
    assert capsys.readouterr().err.count("erase") == 1  # in the list of all


@pytest.mark.parametrize("name", COMMANDS)
def test_help_of_each_command_shows_an_example_of_it(name: str) -> None:
    text = COMMANDS[name].format_help()
    example = text[text.index("example: ") :]
    words = example.removeprefix("example: ").split()
    if words[1] == "--home":
        del words[1:3]
    assert " ".join(words).startswith(name), example


def test_each_command_that_prints_has_json() -> None:
    without_json = {name for name, parser in COMMANDS.items() if "--json" not in parser.format_help()}
    assert without_json <= {"hamkor run", "hamkor help", "hamkor completion", "hamkor metrics"}


def test_each_command_declares_the_options_that_its_function_takes() -> None:
    for name, parser in COMMANDS.items():
        declared = {action.dest for action in parser._actions} | set(parser._defaults)
        for option in parser.get_default("run").options:
            if option.default is option.empty and not dataclasses.is_dataclass(option.annotation):
                assert option.name.removesuffix("_") in declared, name


def test_each_command_is_the_file_of_its_name() -> None:
    for name, row in table.COMMANDS.items():
        assert name in EXTRAS or row.module.rpartition(".")[2].removesuffix("_") == name.replace("-", "_")


def test_no_command_handles_parsed_arguments_or_decides_by_a_translated_word() -> None:
    for room in ("commands", "session"):
        for path in (ROOT / "node" / room).rglob("*.py"):
            assert not re.search(r"Namespace|== _\(", path.read_text()), path


def test_no_command_takes_a_passphrase_as_an_argument() -> None:
    for name, parser in COMMANDS.items():
        options = {option for action in parser._actions for option in action.option_strings}
        assert not options & {"--passphrase", "--password", "-p"}, name


@pytest.mark.parametrize(
    "words",
    [["nothing", "more"], ["--nonsense"], ["finds", "x"], ["help", "nothing"],
     ["show"], ["agency"], ["status", "--nonsense"], ["status", "more"], ["log", "--limit", "x"],
     ["agency", "new", "mia", "--title", "T"], ["find"], ["add"], ["audit", "file"], ["run", "--pass", "3"],
     ["add", "seizure", "a=1", "--unknown", "b=2"]],
)  # fmt: skip
def test_misuse_is_one_sentence_and_exit_2(words: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    assert main(words) == 2
    printed = capsys.readouterr()
    assert printed.out == ""
    assert printed.err.startswith("hamkor: ")
    assert printed.err.count("\n") == 1
    assert "--help" in printed.err


def test_first_page_fits_a_terminal_and_leads_to_every_command(capsys: pytest.CaptureFixture[str]) -> None:
    for code in LANGUAGES:
        assert main(["--lang", code, "--help"]) == 0
        lines = capsys.readouterr().out.splitlines()
        assert len(lines) < 24
        assert max(map(len, lines)) <= 80, (code, max(lines, key=len))
    assert main(["--lang", "en", "help", "all"]) == 0
    text = capsys.readouterr().out
    assert all(
        text.count(f"\n  {name.split()[1]} ") == 1 for name in [*COMMANDS, *(f"hamkor {word}" for word in EXTRAS)]
    )


def listed_commands(text: str) -> list[str]:
    return re.findall(r"^  ([a-z-]+) ", text, re.MULTILINE)


@pytest.mark.parametrize("code", LANGUAGES)
def test_first_page_has_a_dozen_commands_and_points_to_the_rest(code: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--lang", code, "--help"]) == 0
    text = capsys.readouterr().out
    assert len(set(listed_commands(text)) & set(table.COMMANDS)) == len(listed_commands(text)) == 12
    assert all(f"\nhamkor help {topic} " in text for topic in ("admin", "check", "all"))


@pytest.mark.parametrize("code", LANGUAGES)
@pytest.mark.parametrize("group", ["admin", "look", "write", "units", "check", "node", "trust", "more"])
def test_group_fits_a_terminal_and_lists_no_second_way(
    group: str, code: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["--lang", code, "help", group]) == 0
    text = capsys.readouterr().out
    assert len(text.splitlines()) < 24
    assert max(map(len, text.splitlines())) <= 80
    assert listed_commands(text)
    assert set(listed_commands(text)) <= set(table.COMMANDS) - {"init", "join", "heads"}


@pytest.mark.parametrize(
    ("typed", "offered"),
    [(["in"], ["invite"]), (["ini"], ["init"]), (["help", "ad"], ["admin", "add"]), (["officer", "n"], ["new"])],
)
def test_completion_offers_groups_and_prefers_the_usual_command(
    typed: list[str], offered: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["completion", "words", "--", *typed]) == 0
    assert capsys.readouterr().out.split() == offered


def test_help_of_a_command_is_its_parsers(capsys: pytest.CaptureFixture[str]) -> None:
    told = []
    for words in (["help", "evidence", "give"], ["evidence", "give", "--help"]):
        assert main(words) == 0
        told.append(capsys.readouterr().out)
    assert told[0] == told[1] != ""
    assert "example: hamkor evidence give" in told[0]


@pytest.mark.medium
def test_only_the_parser_that_is_needed_is_built() -> None:
    parser = build_parser(["find", "x"], whole=False)
    assert parser.parse_args(["find", "x"]).run.function.__module__ == "node.cli.commands.read.looking_up"
    assert set(names_of(parser)) == set(names_of(build_parser()))
    assert all(names_of(build_parser()).values())


@pytest.mark.parametrize(
    ("word", "names"),
    [("statu", ["stats", "status"]),
     ("statsu", ["stats", "status"]), ("fnd", ["find"]), ("finds", ["find"]), ("fimd", ["find"]),
     ("sttas", ["stats"]), ("find", []), ("fi", []), ("01a777bc", []), ("karimov", []), ("sta", [])],
)  # fmt: skip
def test_one_letter_off_a_command_is_near_it(word: str, names: list[str]) -> None:
    assert near(word, ["find", "stats", "status", "op"]) == names


@pytest.mark.parametrize(
    ("words", "chosen"),
    [(["demo"], "demo"), (["--home", "demo", "status"], "status"), (["find", "demo"], "find"), (["--version"], None)],
)
def test_extra_command_is_loaded_only_when_it_is_the_command(words: list[str], chosen: str | None) -> None:
    assert command_in(words) == chosen


def test_fault_of_the_program_is_one_sentence_without_a_traceback(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    from node.cli.commands.admin import status as steward

    def broken() -> int:
        raise ZeroDivisionError("one\x1b[31m\ntwo")

    monkeypatch.delenv("HAMKOR_DEBUG", raising=False)
    monkeypatch.setattr(steward, "status", broken)
    assert main(["status"]) == 3
    error = capsys.readouterr().err
    assert error.count("\n") == 1
    assert "ZeroDivisionError" in error
    assert "\x1b" not in error
    monkeypatch.setenv("HAMKOR_DEBUG", "1")
    with pytest.raises(ZeroDivisionError):
        main(["status"])


def test_interrupt_is_exit_130(monkeypatch: pytest.MonkeyPatch) -> None:
    from node.cli.commands.admin import status as steward

    def interrupted() -> int:
        raise KeyboardInterrupt

    monkeypatch.setattr(steward, "status", interrupted)
    assert main(["status"]) == 130


def test_help_loads_nothing_heavy() -> None:
    code = (
        "import sys; from node.cli import main; main(['--help'])\n"
        f"sys.exit(str([name for name in {HEAVY!r} if name in sys.modules and name not in before]))"
    )
    code = "import sys; before = set(sys.modules); " + code
    done = subprocess.run([sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.stderr.strip() == "[]"


@pytest.mark.medium
@pytest.mark.live
def test_find_loads_neither_the_ledger_nor_its_index() -> None:
    heavy = {
        "ledger.entries.ledger",
        "sqlite3",
        "ledger.authority.evaluate",
        "protocol.acts",
        "protocol.body",
        "protocol.zstd_frame",
    }
    heavy |= {"protocol.charter", "protocol.entry"}
    code = f"import sys, node.cli.commands.read.find; print({heavy} & set(sys.modules))"
    assert subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True) == "set()\n"


@pytest.mark.medium
@pytest.mark.live
def test_a_command_that_only_reads_does_not_load_libsodium() -> None:
    modules = ", ".join(f"node.cli.commands.{command}" for command in ("read.find", "read.show", "admin.status"))
    code = f"import sys, {modules}; print('nacl' in sys.modules)"
    assert subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True) == "False\n"


@pytest.mark.medium
@pytest.mark.live
def test_help_costs_little_more_than_starting_python() -> None:
    def taken_s(*words: str) -> float:
        """Processor time, which other processes do not lengthen."""
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.run([sys.executable, *words], cwd=ROOT, capture_output=True, check=True)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    turns = [(taken_s("-m", "node.cli", "--help"), taken_s("-c", "pass")) for _ in range(7)]
    assert min(cost for cost, _ in turns) < 7 * min(cost for _, cost in turns)


def test_text_in_another_encoding_is_refused_by_its_name(capsys: pytest.CaptureFixture[str]) -> None:
    """As a terminal that sends CP1251 has typed it: it would be signed garbled, for ever."""
    garbled = b"\xd2\xe5\xf0\xe3\xee\xe2".decode("utf-8", "surrogateescape")
    for words in (["find", garbled], ["add", "case", f"title={garbled}"]):
        assert main(words) == 2
        assert "is not UTF-8" in capsys.readouterr().err


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_completion_script_is_one_in_its_shell(shell: str, capsys: pytest.CaptureFixture[str]) -> None:
    if shutil.which(shell) is None:
        pytest.skip(f"{shell} is not installed")
    assert main(["completion", shell]) == 0
    script = capsys.readouterr().out
    done = subprocess.run([shell, "-n"], input=script, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.parametrize("words", [["--to", "imt-3, oct"], ["--to", "imt-3", "--to", "oct"]])
def test_units_may_stand_with_commas_between(words: list[str]) -> None:
    assert parse(["alert", "send", *words, "Stop 01B204CA"]).to == ["imt-3", "oct"]
    assert parse(["alert", "send", "Stop 01B204CA"]).to == []


def test_a_plate_with_options_is_a_search_at_a_terminal(monkeypatch) -> None:
    words = ["01A777BC", "--why", "stop at the post"]
    with pytest.raises(SystemExit):
        parse(words)
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    args = parse(words)
    assert (args.typed, args.words, args.why) == ("find", ["01A777BC"], "stop at the post")
