"""Each kind of omission changes exactly what its name says, and the compiled source is otherwise the same."""

import ast

import pytest

from tests.mutants.omissions import Omitter
from tests.mutants.slips import Slipper
from tests.mutants.switches import Switches

SOURCE = """
KINDS = frozenset({"a", "b"})

class Initials:
    text = ""

    def add(self, word):
        self.text = self.text + word[0]

def summarise(words):
    count, longest, seen, initials = 0, 0, {}, Initials()
    for word in words:
        count += 1
        longest = max(longest, len(word))
        seen.setdefault("words", []).append(word)
        initials.add(word)
    flags = [word in KINDS or word.isdigit() for word in words]
    return count, longest, seen["words"], flags, [sign for sign in ("+", "-")], initials.text
"""
WORDS = ["a", "123", "b"]
RIGHT = (3, 3, WORDS, [True] * 3, ["+", "-"], "a1b")


@pytest.mark.parametrize(
    ("name", "index", "wrong"),
    [
        ("summarise overwrites in count += 1", 0, 1),
        ("summarise overwrites in longest = max", 1, 1),
        ("summarise overwrites in seen.setdefault", 2, ["b"]),
        ("module drops 'a' from KINDS", 3, [False, True, True]),
        ("summarise drops word.isdigit() from", 3, [True, False, True]),
        ("summarise drops '+' from", 4, ["-"]),
        ("summarise overwrites in initials.add", 5, ""),
    ],
)
def test_omission_changes_only_its_own_value(name, index, wrong):
    switches = Switches()
    tree = Omitter("sample.py", SOURCE, switches, {"KINDS"}, has_mutants=True).visit(ast.parse(SOURCE))
    module = {"_switches": switches}
    exec(compile(ast.fix_missing_locations(tree), "sample.py", "exec"), module)
    assert module["summarise"](WORDS) == RIGHT
    (switches.active,) = (number for number, mutant in enumerate(switches.mutants) if mutant.name.startswith(name))
    assert switches.active in switches.tripped
    assert module["summarise"](WORDS) == (*RIGHT[:index], wrong, *RIGHT[index + 1 :])


@pytest.mark.parametrize(("test", "right"), [("is not None", [False, True, True]), ("is None", [True, False, False])])
def test_comparison_with_none_becomes_a_test_of_truth(test, right):
    source, switches = f"def judge(space):\n    return space {test}", Switches()
    tree = Omitter("sample.py", source, switches, set(), has_mutants=True).visit(ast.parse(source))
    module = {"_switches": switches}
    exec(compile(ast.fix_missing_locations(tree), "sample.py", "exec"), module)
    assert [mutant.name for mutant in switches.mutants] == [f"judge tests only the truth in space {test}"]
    assert [module["judge"](space) for space in (None, b"id")] == right[:2]
    assert not switches.tripped  # only an empty value can show the difference
    assert module["judge"](b"") == right[2]
    switches.active = 0
    assert [module["judge"](space) for space in (None, b"id", b"")] == [*right[:2], not right[2]]


def test_slips_are_planted_only_in_changed_lines_and_each_changes_its_own_value():
    source = "def pick(numbers):\n    old = len(numbers) > 9\n    return old, [n for n in numbers if n < 2]"
    switches = Switches()
    tree = Slipper("sample.py", source, switches, {3}).visit(ast.parse(source))
    module = {"_switches": switches}
    exec(compile(ast.fix_missing_locations(tree), "sample.py", "exec"), module)
    picked = {}
    for number, mutant in enumerate(switches.mutants):
        switches.active = number
        picked[mutant.name] = module["pick"]([1, 2, 3])
    assert picked == {
        "pick drops the condition n < 2": (False, [1, 2, 3]),
        "pick is off by one in n < 2": (False, [1, 2]),
        "pick turns n < 2": (False, [2, 3]),
    }


def test_slip_in_an_accumulation_is_planted_once_and_where_it_runs():
    source, switches = "def has_one(number):\n    found = False\n    found |= number == 1\n    return found", Switches()
    tree = Omitter("sample.py", source, switches, set(), has_mutants=True).visit(ast.parse(source))
    tree = Slipper("sample.py", source, switches, {3}).visit(tree)
    module = {"_switches": switches}
    exec(compile(ast.fix_missing_locations(tree), "sample.py", "exec"), module)
    [switches.active] = [number for number, mutant in enumerate(switches.mutants) if not mutant.is_omission]
    assert not module["has_one"](1)
