"""Mutants, and the switches through which the compiled source turns one of them on."""

import ast
import operator
from collections import Counter, defaultdict, deque
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import Mock

ROOT = Path(__file__).parents[2]  # tests.support may be imported only after pytest has started


@dataclass(frozen=True)
class Mutant:
    file: str
    line: int
    name: str  # the function and the change; it stays the same when lines move
    is_omission: bool

    @property
    def key(self):
        return f"{self.file} {self.name}"

    def __str__(self):
        return f"{self.file}:{self.line}  {self.name}"


class Switches:
    """What the compiled source calls. Only the mutant that is `active` changes a value.

    A mutant is `tripped` when it would have changed one. A test that does not trip a mutant cannot notice it.
    """

    def __init__(self):
        self.mutants, self.tripped, self.active = [], set(), None
        self._name_counts = Counter()
        self._constants = defaultdict(dict)  # the id of a module's tuple or set -> {mutant: the members that it drops}

    def add(self, file, line, name, *, is_omission):
        """Register a mutant, and return its number."""
        self._name_counts[file, name] += 1
        if self._name_counts[file, name] > 1:
            name += f" ({self._name_counts[file, name]})"
        self.mutants.append(Mutant(file, line, name, is_omission))
        return len(self.mutants) - 1

    def operand(self, number, value, neutral):
        """Return an operand's value, or the value with which it has no say."""
        if bool(value) is neutral:
            return value
        return self.swap(number, value, neutral)

    def is_present(self, number, value):
        """Return whether a value is not None, or whether it is true. They differ for 0, b"" and the like."""
        if value is None:
            return False
        return True if value else self.swap(number, right=True, wrong=False)

    def turn(self, number, truth):
        return self.swap(number, truth, not truth)

    def compare(self, number, left, right, operator_name, wrong_name):
        truth, wrong = (getattr(operator, name)(left, right) for name in (operator_name, wrong_name))
        return truth if truth == wrong else self.swap(number, truth, wrong)

    def first_only(self, number, items):
        for index, item in enumerate(items):
            if index and self.swap(number, 0, 1):
                return
            yield item

    def swap(self, number, right, wrong):
        self.tripped.add(number)
        return wrong if number == self.active else right

    def members(self, number, members):
        """Return the members that one element gives to a tuple or set."""
        members = tuple(members)
        return members and self.swap(number, members, ())

    def is_member(self, value, members_by_mutant):
        numbers = [number for number, members in members_by_mutant.items() if value in members]
        if len(numbers) == 1:
            return self.swap(numbers[0], 1, 0) == 1
        return bool(numbers)

    def define_constant(self, constant, members_by_mutant):
        """Note a module's tuple or set. It exists before a mutant is chosen, so its uses drop the members."""
        self._constants[id(constant)] |= members_by_mutant
        return constant

    def use_constant(self, constant):
        members_by_mutant = self._constants.get(id(constant), {})
        self.tripped.update(members_by_mutant)
        if self.active not in members_by_mutant:
            return constant
        return type(constant)(member for member in constant if member not in members_by_mutant[self.active])

    def is_in_constant(self, value, constant):
        if value not in constant:
            return False
        return id(constant) not in self._constants or self.is_member(value, self._constants[id(constant)])

    def forgets(self, number, earlier):
        """Return whether an accumulation should overwrite its earlier value."""
        return bool(earlier) and self.swap(number, 0, 1)

    def collection(self, number, collection):
        """Return a collection that is about to grow, emptied if the mutant is active.

        An object of another class cannot be emptied, so it loses the new members instead.
        """
        if not isinstance(collection, list | set | dict | deque):
            return self.swap(number, collection, Mock())
        if self.forgets(number, collection):
            collection.clear()
        return collection

    def extreme(self, number, function, *arguments):
        """Return `max` or `min` of an earlier value, which comes first, and new ones."""
        right, wrong = function(arguments), function(arguments[1:])
        return right if right == wrong else self.swap(number, right, wrong)


def call_switch(method, *arguments):
    """Return the syntax of a call of one of the methods of `Switches`."""
    function = ast.Attribute(ast.Name("_switches", ast.Load()), method, ast.Load())
    return ast.Call(function, [part if isinstance(part, ast.AST) else ast.Constant(part) for part in arguments], [])
