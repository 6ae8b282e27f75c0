"""How a request is treated stands in its row of `node/api/table.py`, so no code asks which request it has."""

import ast
import re
from collections.abc import Iterator

import pytest

from node.api.table import SEALED_QUESTIONS, Joins, SealedScope
from tests.support.catalogues import parsed, walked
from tests.support.paths import ROOT
from tests.support.request_table import TABLE

NAMES = {*TABLE, *SEALED_QUESTIONS}
NAME_OF_REQUEST = re.compile(r"(str\()?(op|\w+_op|(request|question)\.op|[\w.]+\['op'\]|[\w.]+\.get\('op'\))\)?")
# The daemon's messages to its indexer have an "op" too, but are no requests.
OTHER_PROTOCOL = ROOT / "node/daemon/indexer/sealed_handler.py"


def names_requests(node: ast.AST) -> bool:
    """Return whether an expression or a pattern spells out requests, or is a constant that may list some."""
    if isinstance(node, ast.Name):
        return node.id.isupper() and node.id != "ARGUMENT_NAMES"  # which has every request
    return any(
        (isinstance(part, ast.Constant) and part.value in NAMES)
        or (isinstance(part, ast.Attribute) and ast.unparse(part).endswith("Request.op"))
        for part in ast.walk(node)
    )


def find_checks(tree: ast.AST) -> Iterator[ast.AST]:
    """Yield the comparisons and the patterns that test a request's name."""
    for node in walked(tree):
        if isinstance(node, ast.Compare):
            sides = [node.left, *node.comparators]
            if any(map(names_requests, sides)) and any(NAME_OF_REQUEST.fullmatch(ast.unparse(side)) for side in sides):
                yield node
        elif isinstance(node, ast.MatchMapping):
            patterns = dict(zip(map(ast.unparse, node.keys), node.patterns, strict=True))
            if "'op'" in patterns and names_requests(patterns["'op'"]):
                yield node
        elif isinstance(node, ast.Match) and NAME_OF_REQUEST.fullmatch(ast.unparse(node.subject)):
            yield node


@pytest.mark.parametrize(
    "source",
    [
        'op == "find"',
        '"stats" != request.get("op")',
        'str(question["op"]) in ("show", "history")',
        'request["op"] not in _ABOUT_ONE',
        'question.get("op") == SameRequest.op',
        'match question:\n    case {"op": "same" | "stats"}: pass',
        'match op:\n    case "log": pass',
    ],
)
def test_each_way_to_check_a_name_is_found(source: str) -> None:
    assert len([*find_checks(ast.parse(source))]) == 1


def test_no_code_checks_the_name_of_a_request() -> None:
    paths = [path for path in sorted((ROOT / "node").rglob("*.py")) if path != OTHER_PROTOCOL]
    checks = [(path, node) for path in paths for node in find_checks(parsed(path, r"op\b(?<![a-z]op)"))]
    assert [f"{path.relative_to(ROOT)}:{node.lineno}" for path, node in checks] == []


def test_only_requests_that_merge_sealed_records_say_how() -> None:
    unmerged = [row for row in TABLE.values() if not row.join]
    assert {(row.joins, row.scope, row.counts_unread) for row in unmerged} == {(Joins.NONE, SealedScope.ALL, True)}
