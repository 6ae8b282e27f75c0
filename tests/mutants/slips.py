"""Puts a switch on the ordinary slips in the lines that have changed since a commit.

Those are a turned comparison, a bound that is off by one, and a dropped condition. `omissions.py` drops elements.
"""

import ast
import re
import subprocess
from collections import defaultdict

from tests.mutants.switches import ROOT, call_switch

SOURCE = ("keys", "protocol", "ledger", "node")
READERS_OF_WORDING = (  # `make answers` watches these
    "ledger/search/language/",
    "node/app/forms/",
    "node/app/tables/headers/",
    "node/app/tables/rows/",
)
_BOUNDS = {ast.Lt: ("lt", "le"), ast.LtE: ("le", "lt"), ast.Gt: ("gt", "ge"), ast.GtE: ("ge", "gt")}
_QUOTE_CHARS_MAX = 90


def list_changed_lines(commit):
    """Return the numbers of the lines that are new since a commit, by source file."""
    command = ["git", "diff", "--unified=0", "--find-renames", commit, "--", *(f"{layer}/*.py" for layer in SOURCE)]
    lines, file = defaultdict(set), ""
    for line in subprocess.check_output(command, cwd=ROOT, text=True).splitlines():
        if line.startswith("+++ b/"):
            file = line.removeprefix("+++ b/")
        elif (hunk := re.match(r"@@ \S+ \+(\d+)(?:,(\d+))?", line)) and hunk[2] != "0":
            lines[file].update(range(int(hunk[1]), int(hunk[1]) + int(hunk[2] or 1)))
    return {file: numbers for file, numbers in lines.items() if not file.startswith(READERS_OF_WORDING)}


class Slipper(ast.NodeTransformer):
    """Works on a tree that may have other switches already. It changes only functions, and only in `lines`."""

    def __init__(self, file, source, switches, lines):
        self._file, self._source, self._switches, self._lines = file, source.encode().splitlines(), switches, lines
        self._functions = []

    def visit_FunctionDef(self, node):
        self._functions.append(node.name)
        node.body = [self.visit(statement) for statement in node.body]
        self._functions.pop()
        return node

    def visit_AsyncFunctionDef(self, node):
        return self.visit_FunctionDef(node)

    def visit_Assert(self, node):
        return node

    def visit_Compare(self, node):
        self.generic_visit(node)
        if not self._is_changed(node) or len(node.ops) > 1:
            return node
        test = node
        if operators := _BOUNDS.get(type(node.ops[0])):
            number = self._add(node, "is off by one in")
            test = call_switch("compare", number, node.left, node.comparators[0], *operators)
        return call_switch("turn", self._add(node, "turns"), test)

    def visit_If(self, node):
        if _is_switch_between_copies(node):  # a slip in the copy would never run, and so would count as a survivor
            node.orelse = [self.visit(statement) for statement in node.orelse]
            return node
        return self._drop_test(node)

    def visit_IfExp(self, node):
        return self._drop_test(node)

    def visit_comprehension(self, node):
        numbers = [*map(self._add_dropped, node.ifs)]
        self.generic_visit(node)
        node.ifs = [_switch_test(number, test, neutral=True) for number, test in zip(numbers, node.ifs, strict=True)]
        return node

    def _drop_test(self, node):
        """Without its condition, an early exit never happens, and anything else always does."""
        is_exit = isinstance(node, ast.If) and isinstance(node.body[-1], ast.Return | ast.Raise | ast.Continue)
        number = self._add_dropped(node.test)
        self.generic_visit(node)
        node.test = _switch_test(number, node.test, neutral=not is_exit)
        return node

    def _add_dropped(self, test):
        return self._add(test, "drops the condition") if self._is_changed(test) else None

    def _is_changed(self, node):
        return bool(self._functions) and getattr(node, "lineno", 0) in self._lines

    def _add(self, node, slip):
        end = node.end_col_offset if node.end_lineno == node.lineno else None
        quote = self._source[node.lineno - 1][node.col_offset : end].decode()[:_QUOTE_CHARS_MAX]
        return self._switches.add(self._file, node.lineno, f"{self._functions[-1]} {slip} {quote}", is_omission=False)


def _switch_test(number, test, *, neutral):
    return test if number is None else call_switch("operand", number, test, neutral)


def _is_switch_between_copies(node):
    """Return whether `omissions.py` has made this `if` of an accumulation, whose value it has copied."""
    return len(node.orelse) == 1 and isinstance(node.orelse[0], ast.AugAssign) and not hasattr(node.test, "lineno")
