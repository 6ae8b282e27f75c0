"""The rules that keep `node/app` usable by the terminal, the page and programs alike."""

import ast
import re
from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from importlib import import_module
from pathlib import Path

import pytest

from node.app.core.session import Session
from node.cli.parsing.table import COMMANDS
from tests.support.catalogues import called, parsed, texts, walked
from tests.support.paths import ROOT

SHARED = (
    "node/app",
    "node/api",
    "node/client",
    "node/library/hamkor",
    "node/reports",
    "node/requests",
    "node/text",
    "node/web",
)
LAUNCHERS = (ROOT / "node/web/command.py", ROOT / "node/library/hamkor/__main__.py")  # these are commands
TERMINAL = re.compile(r"\bisatty\b|\bsys\.(stdin|stdout|stderr|exit)\b|^(print|input|redirect_stdout|SystemExit)$")
TYPED_ADVICE = re.compile(rf"\bhamkor (?:{'|'.join(COMMANDS)})\b|(?<!\S)--[a-z]")


def sources(*folders: str) -> list[Path]:
    return sorted(path for folder in folders for path in (ROOT / folder).rglob("*.py") if path not in LAUNCHERS)


def place(path: Path, node: ast.AST) -> str:
    return f"{path.relative_to(ROOT)}:{node.lineno}"


def terminal_uses(tree: ast.AST) -> list[ast.AST]:
    return [node for node in walked(tree) if TERMINAL.search(dotted_name(node))]


def dotted_name(node: ast.AST) -> str:
    """Return a name with the attributes that follow it, or "" for another node. `ast.unparse` is far slower."""
    if isinstance(node, ast.Attribute):
        return f"{dotted_name(node.value)}.{node.attr}"
    return node.id if isinstance(node, ast.Name) else ""


def test_shared_code_neither_prints_nor_looks_for_a_terminal() -> None:
    assert len(terminal_uses(ast.parse("print(1); sys.stderr = file; file.isatty(); page.print"))) == 3
    words = r"isatty|sys\.|print\b|input\b|redirect_stdout|SystemExit"
    assert [place(path, node) for path in sources(*SHARED) for node in terminal_uses(parsed(path, words))] == []


def test_no_action_knows_how_its_result_is_shown_or_looks_for_a_key() -> None:
    """Whatever an action could see of these, a check might come to depend on, as those for a second report once did."""
    assert not {"json", "may_sign"} & {field.name for field in fields(Session)}
    from_account = re.compile(r"environ\S*\W+HAMKOR_(KEY|WHY)\b|session\.json\b")
    assert from_account.search((ROOT / "node/cli/terminal/session.py").read_text())
    assert [path.name for path in sources("node/app", "node/library") if from_account.search(path.read_text())] == []


def exit_statuses(tree: ast.AST) -> Iterator[ast.AST]:
    """Yield the functions that take a session and return nothing but small constant numbers."""
    for function in walked(tree):
        if isinstance(function, ast.FunctionDef) and "session" in [argument.arg for argument in function.args.args]:
            returned = [ast.unparse(node) for node in ast.walk(function) if isinstance(node, ast.Return)]
            if returned and all(re.fullmatch(r"return \d+( if .* else \d+)?", line) for line in returned):
                yield function


def test_no_action_returns_an_exit_status() -> None:
    assert len([*exit_statuses(ast.parse("def find(session):\n    return 0 if session else 1"))]) == 1
    trees = {path: parsed(path, r"return [(\s]*\d") for path in sources("node/app")}
    assert [place(path, node) for path, tree in trees.items() for node in exit_statuses(tree)] == []


def test_results_of_actions_are_frozen() -> None:
    results = [
        getattr(import_module(".".join(path.relative_to(ROOT).with_suffix("").parts)), node.name)
        for path in sources("node/app")
        for node in parsed(path, r"class \w*(Result|Outcome)").body
        if isinstance(node, ast.ClassDef) and node.name.endswith(("Result", "Outcome"))
    ]
    assert len(results) >= 5
    assert [result for result in results if not (is_dataclass(result) and result.__dataclass_params__.frozen)] == []


def advice_in_sentences(tree: ast.AST) -> Iterator[ast.AST]:
    """Yield each notice or usage error whose own sentence, which the page shows, names a command or an option."""
    for node in walked(tree):
        if called(node) in ("Notice", "UsageError") and node.args and called(node.args[0]) != "with_advice":
            sentences = [text for part in ast.walk(node.args[0]) if isinstance(part, ast.expr) for text in texts(part)]
            if any(map(TYPED_ADVICE.search, sentences)):
                yield node


def test_advice_on_what_to_type_is_separate_from_the_sentence() -> None:
    sample = 'Notice(_("closed; see hamkor review")); UsageError("give --why"); Notice("closed", "--why opens it")'
    assert len([*advice_in_sentences(ast.parse(sample))]) == 2
    trees = {path: parsed(path, r"Notice\(|UsageError\(") for path in sources("node/app", "node/text", "node/web")}
    assert [place(path, node) for path, tree in trees.items() for node in advice_in_sentences(tree)] == []


@pytest.mark.parametrize("folder", ["node/app", "node/cli", "node/client", "node/reports", "node/web"])
def test_requests_are_sent_as_classes_and_not_by_name(folder: str) -> None:
    """`node.ask("find", ...)` would return an answer whose keys mypy cannot check."""
    by_name = [
        place(path, node)
        for path in sources(folder)
        for node in walked(parsed(path, r"\.(ask|follow)\((?!\s*\w+Request\()"))
        if called(node) in ("ask", "follow")
        and isinstance(node.func, ast.Attribute)
        and node.args
        and texts(node.args[0])
    ]
    assert by_name == []


SIGNING = re.compile(r"(^|\.)(sign|sign_charter|sign_run|sign_batch|write_key|open_store|lock_key_file|Mark\.open)$")
MAY_READ_STORE = ("node/cli/commands/audit/",)  # an auditor does not trust what a node answers


def forbidden_calls(tree: ast.AST, *, may_read_store: bool = False) -> list[ast.AST]:
    """Return the calls that sign something, change a key's mark or open the store."""
    calls = [(node, ast.unparse(node.func)) for node in walked(tree) if isinstance(node, ast.Call)]
    writers = ("write", "session.write", *(() if may_read_store else ("open_reader",)))
    return [node for node, name in calls if SIGNING.search(name) or name in writers]


def test_no_command_signs_or_opens_the_store_by_itself() -> None:
    assert len(forbidden_calls(ast.parse("session.sign(); write(); open_reader(); file.write(); sign_acts()"))) == 3
    assert [
        place(path, node)
        for path in sources("node/cli/commands")
        for node in forbidden_calls(
            parsed(path, "sign|write|open|lock_key_file"),
            may_read_store=path.relative_to(ROOT).as_posix().startswith(MAY_READ_STORE),
        )
    ] == []


def test_no_command_imports_another() -> None:
    """Nor does a module that commands share, or one command could reach another through it."""
    commands = {f"node.cli.{row.module}" for row in COMMANDS.values()}
    assert "node.cli.commands.trust.council" in commands
    assert [
        place(path, node)
        for path in sources("node/cli/commands", "node/cli/views")
        for node in walked(parsed(path, "import "))
        if isinstance(node, ast.ImportFrom)
        and commands & {node.module, *(f"{node.module}.{alias.name}" for alias in node.names)}
    ] == []
