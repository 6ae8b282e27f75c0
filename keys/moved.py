"""Keeps released names importable after they move: `import ledger.store` gives `ledger.entries.ledger`.

The table is `moved.txt`. A module that moved as a unit is the same object under both names. A module that was split up
is assembled from its rows. A module that kept its name but lost some of its content calls `keep_moved_names(__name__)`.
A class that lost methods or attributes calls `keep_moved_members`. The rest of the table is parsed only when a program
asks for a name that does not exist.
"""

import sys
from collections.abc import Mapping, Sequence
from functools import cache
from importlib import import_module
from importlib.machinery import ModuleSpec
from operator import attrgetter
from types import CodeType, ModuleType
from typing import Any, cast

_ARGS = "(args)"  # marks a function that took parsed arguments
_LAYERS = ("keys.", "protocol.", "ledger.", "node.", "sim.")
_modules: dict[str, str] = {}  # released module -> current module
_packages: dict[str, str] = {}  # released package that is gone -> the module to import with it
_names: dict[str, dict[str, str]] = {}  # released module -> released name -> "module:name"


def keep_former_names(package: str, modules: Mapping[str, str], names: Mapping[str, Mapping[str, str]]) -> None:
    """Add rows to the table of moved names.

    modules: maps former to current module names, both relative to `package`.
    names: maps a former module to its former names, and each of those to "module:name".
    """
    _modules.update({f"{package}.{former}": f"{package}.{current}" for former, current in modules.items()})
    _names.update({f"{package}.{former}": dict(moved) for former, moved in names.items()})


def keep_moved_names(module: str) -> None:
    """Give a loaded module a `__getattr__` that finds its moved names in the table."""

    def look_up(name: str) -> object:
        if name.startswith("_") or name not in table()[1].get(module, ()):
            raise AttributeError(f"module {module!r} has no attribute {name!r}")
        return _load(_names[module][name])

    vars(sys.modules[module])["__getattr__"] = look_up


def keep_moved_members(owner: type) -> None:
    """Give a class the methods and attributes that the table lists for it."""
    prefix = f"{owner.__module__}:{owner.__name__} "
    for _, current_module, *names in (line.split() for line in _read_table_lines() if line.startswith(prefix)):
        for name in names:
            new_name = name.rpartition("=")[2]
            setattr(
                owner,
                name.partition("=")[0],
                _alias_property(new_name) if current_module == "self" else _LazyMethod(f"{current_module}:{new_name}"),
            )


def _alias_property(name: str) -> property:
    """Return a property that reads and writes the attribute `name`."""
    return property(lambda self: getattr(self, name), lambda self, value: setattr(self, name, value))


class _LazyMethod:
    """A descriptor for a former method that is now a function. Its module is imported on first use."""

    def __init__(self, target: str) -> None:
        self._target = target

    def __get__(self, instance: object, owner: type) -> object:
        return cast("Any", _load(self._target)).__get__(instance, owner)


def _read_table_lines() -> list[str]:
    from pathlib import Path  # imported late, since most programs use no former name

    return Path(__file__).with_name("moved.txt").read_text("utf-8").splitlines()


@cache
def table() -> tuple[Mapping[str, str], Mapping[str, Mapping[str, str]]]:
    """Parse `moved.txt`, and return the modules that moved as a unit and the single names that moved."""
    for line in _read_table_lines():
        if not line.startswith("#") and ":" not in line:
            former, current_module, *names = line.split()
            if former.endswith(".*"):
                _packages[former.removesuffix(".*")] = current_module
            elif not names:
                _modules[former] = current_module
            for name in names:
                old_name = name.removesuffix(_ARGS).partition("=")[0]
                _names.setdefault(former, {})[old_name] = f"{current_module}:{name.rpartition('=')[2]}"
    return _modules, _names


def _load(target: str) -> Any:
    """Import and return the object that "module:name" names. With the suffix "(args)", wrap it in an adapter."""
    module, _, name = target.partition(":")
    attribute = attrgetter(name.removesuffix(_ARGS))(import_module(module))
    return _load("node.cli.parsing.adapter:Adapter")(attribute) if name.endswith(_ARGS) else attribute


class _MovedModuleFinder:
    """An import hook that loads a module under its former name.

    It does not subclass importlib.abc, which is slow to import.
    """

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name.startswith(_LAYERS):
            table()
        if name in _packages:
            return ModuleSpec(name, cast("Any", self), is_package=True)
        if name not in _modules and name not in _names:
            return None
        spec = ModuleSpec(name, cast("Any", self))
        # For `python -m`, which looks for the file.
        if name in _modules and (current_spec := _find_spec(_modules[name])):
            spec.origin, spec.has_location = current_spec.origin, current_spec.has_location
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        """Let Python create a default module; `exec_module` replaces it with the current one."""

    def exec_module(self, module: ModuleType) -> None:
        former = module.__name__
        if former in _packages:
            import_module(_packages[former])
        if former in _modules:
            module = sys.modules[former] = import_module(_modules[former])
        for name, target in _names.get(former, {}).items():
            setattr(module, name, _load(target))

    def get_code(self, name: str) -> CodeType | None:
        """Return the code of the current module, so that `python -m` works with a former name."""
        spec = _find_spec(_modules[name])
        return None if spec is None else cast("Any", spec.loader).get_code(spec.name)


def _find_spec(name: str) -> ModuleSpec | None:
    from importlib.util import find_spec  # imported late, since most programs use no former name

    return find_spec(name)


sys.meta_path.append(cast("Any", _MovedModuleFinder()))
