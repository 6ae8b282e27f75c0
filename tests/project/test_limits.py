"""Every limit in the code that builds answers is declared: in `protocol/list_limits.py`, or in `other_limits.txt`."""

import ast
import re
from pathlib import Path

import pytest

from protocol import list_limits
from tests.support.catalogues import parse_parts
from tests.support.paths import ROOT

FOLDERS = (
    "ledger/records", "ledger/search", "node/api", "node/app", "node/cli", "node/client", "node/reports",
    "node/requests", "node/text", "node/web",
)  # fmt: skip
KINDS = {"batch", "bound", "cache", "guess", "input", "says-so", "text"}
_LIMIT_NAME = re.compile(r"_?[A-Z_]*(MAX|SHOWN|LISTED|ROWS|LIMIT|SAMPLES?|LATEST|FIRST)(_[A-Z_]+)?")
_NO_LIST = re.compile(r"(^|_)(BATCH|BYTES|CHARS|DIGITS|LETTERS|WORDS|MS|NS|S|PX|RATIO|DEPTH)(_|$)")
_TEXT = re.compile(
    r"(id_?|ids\[0\]|hex\(\)|digest\(\)|key|text|why|name|short|record|known|digits|day|month)\W*$"
    r"|(when|written|str|join|isoformat)\("
)
_TEMPLATE_SLICE = re.compile(r"""([\w.]+(?:\([^()]*\))?|\))\[(?::(\d+)|-(\d+):)\]""")
_CUTTING_CALLS = {"islice": 1, "cut_list": 1, "most_common": 0, "nlargest": 0, "nsmallest": 0}
_CUTTING_ARGUMENTS = "limit|most|maxlen|open_max|settled_max|owed_max|own_max"
_MAY_LIMIT = "|".join(  # a numeric constant, a slice, an argument or a call
    [r"\n[A-Za-z_].*= [(\s]*\d", r"\[\s*[:-]", *(f"{name}=" for name in _CUTTING_ARGUMENTS.split("|")), *_CUTTING_CALLS]
)


def find_limits(source: str) -> set[str]:
    """Return the constants that are named like a limit on a list, and the bare numbers by which one is cut."""
    tree = parse_parts(f"\n{source}", _MAY_LIMIT)
    numbers = {
        ast.unparse(node.target if isinstance(node, ast.AnnAssign) else node.targets[0])
        for node in tree.body
        if isinstance(node, ast.Assign | ast.AnnAssign) and node.value and re.match(r"\d", ast.unparse(node.value))
    }
    numbers = {name for name in numbers if not _NO_LIST.search(name)}
    limits = set(filter(_LIMIT_NAME.fullmatch, numbers))
    limits.update(re.findall(r"\bLIMIT (?:[2-9]|\d\d+)\b", source))
    for node in (node for node in ast.walk(tree) if type(node) in (ast.Subscript, ast.keyword, ast.Call)):
        for bound in filter(None, _list_bounds(node)):
            if isinstance(bound, ast.Name) and bound.id in numbers | {"LIMIT_MAX"}:
                limits.add(bound.id)
            elif (
                isinstance(bound, ast.Constant) and type(bound.value) is int and bound.value > 1 and not _is_text(node)
            ):
                limits.add(str(bound.value))
    return limits


def _is_text(node: ast.AST) -> bool:
    """Return whether an expression seems to take the start of an id, a date or another text."""
    if not isinstance(node, ast.Subscript):
        return False
    return ast.unparse(node.slice) == ":7" or bool(_TEXT.search(ast.unparse(node.value)))  # a short id has seven digits


def _list_bounds(node: ast.AST) -> list[ast.expr | None]:
    """Return the expressions by which a slice, a call or an argument may cut a list."""
    match node:
        case ast.Subscript(_, ast.Slice(lower, upper)):
            return [lower.operand if isinstance(lower, ast.UnaryOp) else None, upper if lower is None else None]
        case ast.keyword(str() as name, value) if re.fullmatch(_CUTTING_ARGUMENTS, name):
            return [value]
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name), arguments) if name in _CUTTING_CALLS:
            return [*arguments[_CUTTING_CALLS[name] :][:1]]
        case _:
            return []


def find_template_limits(source: str) -> set[str]:
    slices = (match for match in _TEMPLATE_SLICE.finditer(source) if int(match[2] or match[3]) > 1)
    return {match[2] or match[3] for match in slices if not _TEXT.search(match[1])}


@pytest.fixture(scope="module")
def sources() -> dict[str, str]:
    paths = (path for folder in FOLDERS for ending in ("py", "html") for path in (ROOT / folder).rglob(f"*.{ending}"))
    return {str(path.relative_to(ROOT)): path.read_text() for path in paths}


def test_every_limit_is_declared(sources: dict[str, str]) -> None:
    lines = Path(__file__).with_name("other_limits.txt").read_text().splitlines()
    rows = [re.split(" {2,}", line) for line in lines if line and not line.startswith("#")]
    assert {kind for kind, *_rest in rows} <= KINDS
    declared = {(path, limit) for _kind, path, *limits in rows for limit in limits}
    undeclared = [
        f"{path}  {limit}"
        for path, source in sorted(sources.items())
        for limit in sorted((find_limits if path.endswith(".py") else find_template_limits)(source))
        if (path, limit) not in declared
    ]
    assert not undeclared, "move each to protocol/list_limits.py, or see other_limits.txt:\n" + "\n".join(undeclared)


def test_every_list_limit_is_read_where_it_is_used(sources: dict[str, str]) -> None:
    """A copy in a constant or a default would keep its size when the tests shrink the limits."""
    users = {path: source for path, source in sources.items() if "list_limits" in source}
    used = set(re.findall(r"list_limits\.([A-Z_]+)", "".join(users.values())))
    assert used == set(filter(str.isupper, vars(list_limits)))
    for path, source in users.items():
        assert "protocol.list_limits import" not in source, path
        if path.endswith(".py"):
            tree = parse_parts(source, r"list_limits\.")
            for node in ast.walk(tree):
                if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                    node.body = [ast.Pass()]
            assert "list_limits." not in ast.unparse(tree), path


@pytest.mark.parametrize(
    "source",
    [
        "_MEMBERS_MAX = 300",
        "_FEW: Final = 300\ntotal = sum(rows[:_FEW])",
        "total = sum(rows[:300])",
        "latest = steps[-50:]",
        "first = islice(steps, 1000)",
        "request = FindRequest(words=words, limit=200)",
        "request = FindRequest(words=words, limit=LIMIT_MAX)",
        "sql = 'SELECT source FROM links LIMIT 1000'",
    ],
)
def test_a_new_limit_is_noticed(source: str) -> None:
    assert len(find_limits(source)) == 1


def test_a_new_limit_in_a_template_is_noticed() -> None:
    assert find_template_limits("{% for row in rows[:5] %}{{ row.id[:20] }}{% endfor %}") == {"5"}


def test_renaming_a_variable_makes_no_new_limit() -> None:
    assert find_limits("first = rows[:30]") == find_limits("first = seizures[:30]") != find_limits("first = rows[:31]")
