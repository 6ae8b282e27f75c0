"""Finds the guards in a source file, and puts a switch on each way to weaken one."""

import ast
import re
from copy import deepcopy
from itertools import pairwise

from tests.mutants.switches import call_switch

GUARDED = (
    "ledger/entries/ingest.py", "ledger/entries/capped_logs.py", "protocol/entry.py",  # admission
    "ledger/authority/*.py", "ledger/records/stand_ins.py", "ledger/audit/*.py",
    "ledger/proof/*.py", "protocol/verify_proof.py",
    "keys/sealing.py", "protocol/sealed_*.py", "ledger/compartments/*.py",
    "node/engine/*.py", "node/web/core/gate.py", "node/web/station/gate.py",
)  # fmt: skip
# These decide who may do what, and raise nothing, so every part of a compound condition counts as a guard.
_DECIDING = (
    "ledger/authority/", "ledger/entries/ingest.py", "ledger/audit/authority.py", "ledger/audit/log.py",
    "ledger/records/stand_ins.py", "ledger/compartments/", "keys/sealing.py", "node/web/",
)  # fmt: skip
_REFUSING_CALL = re.compile(r"(\b|_)(fault|refuse|drop|tell_stranger|mark_broken|set_(run_)?aside|report_\w+)$")
_CHECKING_CALL = re.compile(r"(\b|_)(check|verify|require)(_\w+)?$")  # as a statement, all it can do is refuse
_LIMIT = re.compile(r"_max\b", re.IGNORECASE)
_MISTAKES = ("AssertionError", "NotImplementedError")


def _is_refusal(statement):
    if isinstance(statement, ast.Raise):
        return statement.exc is not None and not ast.unparse(statement.exc).startswith(_MISTAKES)
    value = statement.value if isinstance(statement, ast.Expr | ast.Return) else None
    name = ast.unparse(value.func) if isinstance(value, ast.Call) else ""
    return bool(_REFUSING_CALL.search(name) or (isinstance(statement, ast.Expr) and _CHECKING_CALL.search(name)))


class Weakener(ast.NodeTransformer):
    """Puts a switch on each refusal, and on each part of a condition that leads to one."""

    def __init__(self, file, switches):
        self._file, self._switches = file, switches
        self._scope, self._is_deciding = [], file.startswith(_DECIDING)

    def visit(self, node):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            self._scope.append(node)
            self.generic_visit(node)
            return self._scope.pop()
        if isinstance(node, ast.stmt) and self._scope and _is_refusal(node):
            number = self._add(node, "skips")
            return ast.copy_location(ast.If(call_switch("swap", number, *map(ast.Constant, (1, 0))), [node], []), node)
        return super().visit(node)

    def visit_If(self, node):
        if any(map(_is_refusal, node.body)):
            node.test = self._weaken_parts(node.test, refuses_if=True)
        elif any(map(_is_refusal, node.orelse)):
            node.test = self._weaken_parts(node.test, refuses_if=False)
        elif self._file.startswith("node/engine/") and _LIMIT.search(ast.unparse(node.test)):
            is_any = isinstance(node.test, ast.BoolOp) and isinstance(node.test.op, ast.Or)
            node.test = self._weaken_parts(node.test, refuses_if=True) if is_any else self._lift_limits(node.test)
        elif self._is_deciding and isinstance(node.body[-1], ast.Continue | ast.Break | ast.Return):
            node.test = self._weaken(node.test, refuses_if=True)
        elif self._is_deciding:
            node.test = self._weaken_parts(node.test, refuses_if=False)
        return self.generic_visit(node)

    def visit_For(self, node):
        inner = (part for statement in node.body for part in [statement, *getattr(statement, "body", ())])
        if any(map(_is_refusal, inner)):
            node.iter = call_switch("first_only", self._add(node.iter, "checks only the first of"), node.iter)
        return self.generic_visit(node)

    def visit_While(self, node):
        if self._file.startswith("node/engine/"):
            node.test = self._lift_limits(node.test)
        return self.generic_visit(node)

    def visit_comprehension(self, node):
        if self._file.startswith("ledger/authority/"):
            node.ifs = [self._weaken(test, refuses_if=False) for test in node.ifs]
        return self.generic_visit(node)

    def visit_Return(self, node):
        function = self._scope[-1]
        if node.value is not None and function.returns and ast.unparse(function.returns) == "bool":
            is_any = isinstance(node.value, ast.BoolOp) and isinstance(node.value.op, ast.Or)
            if self._is_deciding or not (is_any or self._file.startswith("node/engine/")):
                node.value = self._weaken_parts(node.value, refuses_if=is_any)
        return self.generic_visit(node)

    def visit_Call(self, node):
        if ast.unparse(node.func) == "need":  # the stand-alone verifier's way to refuse
            node.args[0] = self._weaken(node.args[0], refuses_if=False)
        return self.generic_visit(node)

    def _weaken(self, test, *, refuses_if):
        """Put a switch on each part of a condition, or on the whole if it has no parts."""
        count, original = len(self._switches.mutants), deepcopy(test)
        test = self._weaken_parts(test, refuses_if=refuses_if)
        if len(self._switches.mutants) > count and not isinstance(original, ast.Call):
            return test
        return call_switch("operand", self._add(original, "ignores"), test, ast.Constant(not refuses_if))

    def _weaken_parts(self, test, *, refuses_if):
        """Put a switch on each part of a condition that can lead to the refusal by itself."""
        match test:
            case ast.UnaryOp(op=ast.Not()):
                test.operand = self._weaken_parts(test.operand, refuses_if=not refuses_if)
            case ast.BoolOp():
                weaken = self._weaken if isinstance(test.op, ast.Or) == refuses_if else self._weaken_parts
                test.values = [weaken(value, refuses_if=refuses_if) for value in test.values]
            case ast.Compare(ops=[_, _, *_]) if not refuses_if and ":=" not in ast.unparse(test):
                pairs = zip(test.ops, pairwise([test.left, *test.comparators]), strict=True)
                parts = [ast.copy_location(ast.Compare(left, [op], [right]), test) for op, (left, right) in pairs]
                return self._weaken_parts(ast.BoolOp(ast.And(), parts), refuses_if=False)
            case ast.Call(func=ast.Name(id="all" | "any" as name)) if (name == "any") == refuses_if:
                other = "all" if refuses_if else "any"
                test.func = call_switch(
                    "swap", self._add(test, f"has {other} for"), test.func, ast.Name(other, ast.Load())
                )
        return test

    def _lift_limits(self, test):
        """Put a switch on each comparison with a limit, which makes the limit infinite."""
        for node in ast.walk(test):
            if isinstance(node, ast.Compare) and _LIMIT.search(ast.unparse(node.comparators[-1])):
                number, limit = self._add(node, "has no limit in"), node.comparators[-1]
                node.comparators[-1] = call_switch("swap", number, limit, ast.Constant(float("inf")))
        return test

    def _add(self, node, verb):
        name = f"{'.'.join(scope.name for scope in self._scope)} {verb} {ast.unparse(node)[:100].strip()}"
        return self._switches.add(self._file, node.lineno, name, is_omission=False)
