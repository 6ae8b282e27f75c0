"""Every deletion goes through `keys.files.delete_durably`, or `harmless_deletions.txt` says why it need not."""

import ast
import re
from pathlib import Path

from tests.support.paths import ROOT

LAYERS = ("keys", "protocol", "ledger", "node")
_DELETING = {"unlink", "rmdir", "rmtree", "removedirs", "TemporaryDirectory", "NamedTemporaryFile"}
_DELETING_IN_MODULES = {("os", "remove"), ("shutil", "move")}
_WORDS = re.compile(r"unlink\b|rmdir|rmtree|removedirs|os\.remove|Temporary[DF]|shutil\.move")


def is_deleting(node: ast.AST) -> bool:
    if isinstance(node, ast.Attribute):
        return node.attr in _DELETING or (getattr(node.value, "id", ""), node.attr) in _DELETING_IN_MODULES
    return isinstance(node, ast.Name) and node.id in _DELETING - {"unlink"}  # a command has that name


def find_deleting_functions(source: str) -> set[str]:
    """Return the names of the functions that call something that deletes, or pass it on."""
    functions = (
        node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
    )
    return {function.name for function in functions if any(map(is_deleting, ast.walk(function)))}


def test_deletions_are_found_however_they_are_written() -> None:
    source = (
        "def a(): p.unlink()\ndef b(): stack.callback(rmtree, p)\nasync def c(): os.remove(p)\ndef d(): l.remove(p)"
    )
    assert find_deleting_functions(source) == {"a", "b", "c"}


def test_every_deletion_is_durable_or_listed_as_harmless() -> None:
    found = set()
    for path in (path for layer in LAYERS for path in (ROOT / layer).rglob("*.py")):
        source = path.read_text()
        if _WORDS.search(source) and path.parent.name != "package":  # the installers handle no records
            found |= {(str(path.relative_to(ROOT)), name) for name in find_deleting_functions(source)}
    lines = Path(__file__).with_name("harmless_deletions.txt").read_text().splitlines()
    rows = [line.split(maxsplit=2) for line in lines if line and not line.startswith("#")]
    assert found == {(file, function) for file, function, _reason in rows}
