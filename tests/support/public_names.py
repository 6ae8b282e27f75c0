"""What programs may rest on: every public name of the source, with the arguments that it takes.

    python -m tests.support.public_names > tests/compat/names_0_1.txt    in a checkout of a release

writes a line for each name: its module, itself, its parameters. Of a later release the lines that no earlier list has
are kept. `tests/compat/test_former_names.py` holds today's program against them.
"""

import ast
import inspect
import sys
from importlib import import_module
from pathlib import Path

PACKAGES = ("keys", "protocol", "ledger", "node", "sim")


def modules(root):
    """The names of all modules under `root`, but for those that only run."""
    for package in PACKAGES:
        for path in sorted((root / package).rglob("*.py")):
            name = ".".join(path.relative_to(root).with_suffix("").parts).removesuffix(".__init__")
            if not name.endswith("__main__"):
                yield name


def parameters(thing):
    """How a callable is called: `a b=` where b may be left out, `*` before those that go by name; None: not known."""
    try:
        found = inspect.signature(thing).parameters.values()
    except TypeError, ValueError:
        return None
    words, starred = [], False
    for one in found:
        if one.kind is one.VAR_POSITIONAL:
            words, starred = [*words, "*more"], True
        elif one.kind is one.VAR_KEYWORD:
            words.append("**named")
        else:
            if one.kind is one.KEYWORD_ONLY and not starred:
                words, starred = [*words, "*"], True
            words.append(one.name + ("" if one.default is one.empty else "="))
    return " ".join(words)


def accepts(now, then):
    """Whether whatever could be given then can be given now: the same arguments in their order, others left out."""
    if now is None or now == then:
        return True
    if then.split()[:1] == ["self"] and now[:1].isalpha():  # no caller names the object of a method
        now = " ".join(["self", *now.split()[1:]])
    by_place = [word.rstrip("=") for word in then.split("*")[0].split()]
    if [word.rstrip("=") for word in now.split("*")[0].split()][: len(by_place)] != by_place:
        return False
    missing = {word.rstrip("=") for word in then.split()} - {word.rstrip("=") for word in now.split()}
    needed = {word for word in now.split() if not word.endswith("=") and not word.startswith("*")}
    return not missing and needed <= set(then.split())


def defined(module):
    """The names that a module's own text gives to something."""
    for item in ast.parse(Path(module.__file__).read_text()).body:
        if isinstance(item, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            yield item.name
        elif isinstance(item, (ast.Assign, ast.AnnAssign)):
            targets = item.targets if isinstance(item, ast.Assign) else [item.target]
            yield from (one.id for target in targets for one in ast.walk(target) if isinstance(one, ast.Name))


def names(module):
    """The public names that a module defines, and those of its classes, each with its parameters."""
    own = set(defined(module))
    for name, thing in sorted(vars(module).items()):
        if name.startswith("_") or name not in own:
            continue
        yield name, parameters(thing) if callable(thing) else None
        if inspect.isclass(thing):
            for inner in sorted(vars(thing)):
                if not inner.startswith("_"):
                    value = getattr(thing, inner)
                    yield f"{name}.{inner}", parameters(value) if inspect.isroutine(value) else None


if __name__ == "__main__":
    for at in modules(Path.cwd()):
        for name, told in names(import_module(at)):
            sys.stdout.write(f"{at} {name}" + ("\n" if told is None else f" ({told})\n"))
