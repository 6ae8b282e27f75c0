"""Puts a switch on what a programmer can leave out.

That is a member, an earlier value, one side of `and` or `or`, or the
`is not None` that tells an empty value from a missing one.
"""

import ast
from copy import deepcopy

from tests.mutants.switches import call_switch

AREAS = {
    "merging": ("ledger/records/*.py",),
    "sealing": ("ledger/compartments/*.py", "node/app/sealing/*.py", "node/requests/sealed/key_*.py"),
    "audit": ("ledger/audit/*.py",),
    "write rules": ("node/app/writing/*.py", "node/app/writing/rules/*.py"),
    "erasure from the index": ("ledger/search/sqlite/erasure.py", "ledger/search/sqlite/wipe.py"),
    "coverage": ("node/api/incomplete.py", "node/api/masking.py"),
    "joins": (
        "node/requests/backend.py",
        "node/requests/elsewhere.py",
        *(
            f"node/requests/sealed/{name}.py"
            for name in ("index", "merge", "reader", "joint_seizures", "lone_steps", "open_records")
        ),
    ),
    "alert cards": ("node/app/alerts/alert*.py",),
    "rings": (
        "node/app/station/rings.py",
        *(f"node/app/alerts/{name}.py" for name in ("alarm_cards", "signals", "seizure_matches")),
    ),
    "fetching": ("node/engine/sync.py",),
    "the copy during an erasure": ("ledger/storage/fresh_copy.py",),
    "joined persons": ("node/app/subjects/person_groups.py", "node/app/subjects/person_ties.py"),
    "the library's writes": ("node/library/hamkor/_client.py",),
    "the journal of readings": ("node/requests/readings/journal*.py",),
}
_GROWING_METHODS = ("add", "append", "extend", "update")
_CALLS_OF_MEMBERS = ("any", "all", "max", "min", "sum", "set", "frozenset", "sorted")
_ACCUMULATING_OPERATORS = (ast.Add, ast.BitOr, ast.BitAnd)


def list_constants(tree):
    """Return the tuples and sets of a module that get switches, by name.

    One that the module reads only while it is imported gets none, since no mutant is active then.
    """
    read_in_functions = {
        name.id
        for function in ast.walk(tree)
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef)
        for name in ast.walk(function)
        if isinstance(name, ast.Name)
    }
    read_anywhere = {name.id for name in ast.walk(tree) if isinstance(name, ast.Name) and _is_read(name)}
    constants = {}
    for statement in tree.body:
        match statement:
            case ast.AnnAssign(target=ast.Name(id=name), value=value) | ast.Assign([ast.Name(id=name)], value):
                match value:
                    case ast.Call(func=ast.Name(id="frozenset"), args=[argument]):
                        value = argument
                is_switchable = name in read_in_functions or name not in read_anywhere
                if name.isupper() and is_switchable and _has_members(value):
                    constants[name] = value
    return constants


class Omitter(ast.NodeTransformer):
    """Works on a tree in which the guards may have switches already. Names of mutants quote the original source.

    With `has_mutants` false, it only routes the uses of other files' constants through the switches.
    """

    def __init__(self, file, source, switches, constant_names, *, has_mutants):
        self._file, self._switches, self._constant_names = file, switches, constant_names
        original = ast.parse(source)
        self._originals, self._own_constants = {}, {}
        if has_mutants:
            self._originals = {_place(node): node for node in ast.walk(original) if hasattr(node, "lineno")}
            self._own_constants = list_constants(original)
        self._scope, self._function_depth = [], 0

    def visit_Module(self, node):
        for statement in node.body:
            match statement:
                case ast.AnnAssign(target=ast.Name(id=name)) | ast.Assign([ast.Name(id=name)]):
                    if name in self._own_constants:
                        members = self._list_members(deepcopy(self._own_constants[name]), name)
                        statement.value = call_switch("define_constant", statement.value, members)
                case _:
                    self.visit(statement)
        return node

    def visit_ClassDef(self, node):
        self._scope.append(node.name)
        node.body = [self.visit(part) if hasattr(part, "body") else part for part in node.body]
        self._scope.pop()
        return node

    def visit_FunctionDef(self, node):
        self._scope.append(node.name)
        self._function_depth += 1
        node.body = [self.visit(statement) for statement in node.body]
        self._function_depth -= 1
        self._scope.pop()
        return node

    def visit_AsyncFunctionDef(self, node):
        return self.visit_FunctionDef(node)

    def visit_match_case(self, node):
        node.body = [self.visit(statement) for statement in node.body]  # a pattern cannot hold a call
        return node

    def visit_Name(self, node):
        if self._function_depth and _is_read(node) and node.id in self._constant_names:
            return call_switch("use_constant", node)
        return node

    def visit_Compare(self, node):
        match node:
            case ast.Compare(ops=[ast.Is() | ast.IsNot() as operator], comparators=[ast.Constant(value=None)]):
                if self._is_original(node):
                    number = self._add(node, f"tests only the truth in {self._quote(node)}")
                    test = call_switch("is_present", number, self.visit(node.left))
                    return test if isinstance(operator, ast.IsNot) else ast.UnaryOp(ast.Not(), test)
        if not self._function_depth or len(node.ops) > 1 or not isinstance(node.ops[0], ast.In | ast.NotIn):
            return self.generic_visit(node)
        (collection,) = node.comparators
        if isinstance(collection, ast.Name) and collection.id in self._constant_names:
            test = call_switch("is_in_constant", self.visit(node.left), collection)
        elif self._is_original(collection) and _has_members(collection):
            members = self._list_members(collection, self._quote(node))
            test = call_switch("is_member", self.visit(node.left), members)
        else:
            return self.generic_visit(node)
        if isinstance(node.ops[0], ast.NotIn):
            return ast.UnaryOp(ast.Not(), test)
        return test

    def visit_For(self, node):
        self._drop_members(node.iter)
        return self.generic_visit(node)

    def visit_comprehension(self, node):
        return self.visit_For(node)

    def visit_Set(self, node):
        self._drop_members(node)
        return self.generic_visit(node)

    def visit_Tuple(self, node):
        """Other tuples are mostly records, whose members are counted by the type checker."""
        if _is_read(node) and any(isinstance(element, ast.Starred) for element in node.elts):
            self._drop_members(node)
        return self.generic_visit(node)

    def visit_List(self, node):
        return self.visit_Tuple(node)

    def visit_Call(self, node):
        if isinstance(node.func, ast.Name) and node.func.id in _CALLS_OF_MEMBERS and node.args:
            self._drop_members(node.args[0])
        elif isinstance(node.func, ast.Attribute) and node.func.attr == "alters" and len(node.args) > 1:
            node.args = self._switch_members(node.args, node)  # the fields that a write rule watches
        return self.generic_visit(node)

    def visit_BoolOp(self, node):
        neutral = isinstance(node.op, ast.And)
        for index, value in enumerate(node.values):
            is_last = index == len(node.values) - 1
            if self._is_original(node) and self._is_original(value) and not _is_there_for_types(value, is_last):
                number = self._add(value, f"drops {self._quote(value, 60)} from {self._quote(node, 60)}")
                node.values[index] = call_switch("operand", number, value, neutral)
        return self.generic_visit(node)

    def visit_AugAssign(self, node):
        self.generic_visit(node)
        if not self._is_original(node) or not isinstance(node.op, _ACCUMULATING_OPERATORS):
            return node
        earlier = ast.parse(ast.unparse(self._originals[_place(node)].target), mode="eval").body
        if isinstance(node.op, ast.BitAnd):
            forgets = call_switch("swap", self._add(node, f"overwrites in {self._quote(node)}"), 0, 1)
        else:
            forgets = call_switch("forgets", self._add(node, f"overwrites in {self._quote(node)}"), earlier)
        overwrite = ast.Assign([deepcopy(node.target)], deepcopy(node.value))
        return ast.copy_location(ast.If(forgets, [overwrite], [node]), node)

    def visit_Assign(self, node):
        """Find `x = max(x, y)`, also where the earlier value is read as `x.get(key, 0)`."""
        match node:
            case ast.Assign([target], ast.Call(func=ast.Name(id="max" | "min"), args=[_, _, *_], keywords=[]) as call):
                name = ast.unparse(target).partition("[")[0]
                earlier = next((part for part in call.args if ast.unparse(part).startswith(name)), None)
                if earlier is not None and self._is_original(node):
                    number = self._add(node, f"overwrites in {self._quote(node)}")
                    new = [part for part in call.args if part is not earlier]
                    node.value = call_switch("extreme", number, call.func, earlier, *new)
        return self.generic_visit(node)

    def visit_Expr(self, node):
        match node.value:
            case ast.Call(func=ast.Attribute(attr=name) as method) if name in _GROWING_METHODS:
                if self._is_original(node):
                    number = self._add(node, f"overwrites in {self._quote(node)}")
                    method.value = call_switch("collection", number, method.value)
        return self.generic_visit(node)

    def _drop_members(self, collection):
        if _has_members(collection):
            collection.elts = self._switch_members(collection.elts, collection)

    def _switch_members(self, elements, whole):
        if not all(map(self._is_original, [whole, *elements])):
            return elements  # they have switches already
        numbers = [self._add_drop(element, self._quote(whole, 60)) for element in elements]
        return [
            ast.Starred(call_switch("members", number, ast.Tuple([element], ast.Load())), ast.Load())
            for number, element in zip(numbers, elements, strict=True)
        ]

    def _list_members(self, collection, title):
        """Return the syntax of a map from each element's mutant to the members that the element gives."""
        numbers = [ast.Constant(self._add_drop(element, title[:60].strip())) for element in collection.elts]
        return ast.Dict(numbers, [ast.Tuple([element], ast.Load()) for element in collection.elts])

    def _add_drop(self, element, title):
        return self._add(element, f"drops {self._quote(element, 60)} from {title}")

    def _add(self, node, change):
        name = f"{'.'.join(self._scope) or 'module'} {change}"
        return self._switches.add(self._file, node.lineno, name, is_omission=True)

    def _is_original(self, node):
        return bool(self._function_depth) and _place(node) in self._originals

    def _quote(self, node, length_max=100):
        return ast.unparse(self._originals[_place(node)])[:length_max].strip()


def _place(node):
    return type(node), *(getattr(node, name, None) for name in ("lineno", "col_offset", "end_lineno", "end_col_offset"))


def _is_read(node):
    return isinstance(node.ctx, ast.Load)


def _has_members(node):
    return isinstance(node, ast.Tuple | ast.Set | ast.List) and len(node.elts) > 1


def _is_there_for_types(operand, is_last):
    """Return whether the type checker would miss the operand: a default value, or a test that narrows a type."""
    match operand:
        case ast.Constant() | ast.Tuple(elts=[]) | ast.List(elts=[]) | ast.Dict(keys=[]):
            return True
        case ast.Compare(ops=[ast.Is() | ast.IsNot()], comparators=[ast.Constant(value=None)]):
            return not is_last
        case ast.Call(func=ast.Name(id="isinstance")) | ast.UnaryOp(operand=ast.Call(func=ast.Name(id="isinstance"))):
            return not is_last
    return False
