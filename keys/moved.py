"""Released names that have moved: `import ledger.store` gives `ledger.entries.ledger`. The table is `moved.txt`.

A module that moved whole is the same object under both names. A module that was dissolved is put together from
its rows. A module that kept its name and lost some of its content calls `keep_moved_names(__name__)`.
A class that lost methods or attributes calls `keep_moved_members`. The rest of the table is parsed only when a program
asks for a name that is not there.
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
_FLOORS = ("keys.", "protocol.", "ledger.", "node.", "sim.")
_modules: dict[str, str] = {}  # released module -> today's
_names: dict[str, dict[str, str]] = {}  # released module -> released name -> "module:name"


def keep_former_names(package: str, modules: Mapping[str, str], names: Mapping[str, Mapping[str, str]]) -> None:
    """Add rows to the table.

    modules: former name -> today's, both below the package. names: former module -> former name -> "module:name".
    """
    _modules.update({f"{package}.{former}": f"{package}.{now}" for former, now in modules.items()})
    _names.update({f"{package}.{former}": dict(moved) for former, moved in names.items()})


def keep_moved_names(module: str) -> None:
    """Let a loaded module look up in the table the names that it no longer has."""

    def look_up(name: str) -> object:
        if name.startswith("_") or name not in table()[1].get(module, ()):
            raise AttributeError(f"module {module!r} has no attribute {name!r}")
        return _load(_names[module][name])

    vars(sys.modules[module])["__getattr__"] = look_up


def keep_moved_members(owner: type) -> None:
    """Give a class the methods and attributes that the table lists for it."""
    start = f"{owner.__module__}:{owner.__name__} "
    for _, today, *names in (line.split() for line in _lines() if line.startswith(start)):
        for name in names:
            new = name.rpartition("=")[2]
            setattr(owner, name.partition("=")[0], _renamed(new) if today == "self" else _Method(f"{today}:{new}"))


def _renamed(name: str) -> property:
    return property(lambda self: getattr(self, name), lambda self, value: setattr(self, name, value))


class _Method:
    """A function that was a method. Its module is loaded on first use."""

    def __init__(self, place: str) -> None:
        self._place = place

    def __get__(self, instance: object, owner: type) -> object:
        return cast("Any", _load(self._place)).__get__(instance, owner)


def _lines() -> list[str]:
    from pathlib import Path  # not above: most programs ask for no former name

    return Path(__file__).with_name("moved.txt").read_text("utf-8").splitlines()


@cache
def table() -> tuple[Mapping[str, str], Mapping[str, Mapping[str, str]]]:
    """The modules that moved whole, and the single names that moved."""
    for line in _lines():
        if not line.startswith("#") and ":" not in line:
            former, today, *names = line.split()
            if not names:
                _modules[former] = today
            for name in names:
                old = name.removesuffix(_ARGS).partition("=")[0]
                _names.setdefault(former, {})[old] = f"{today}:{name.rpartition('=')[2]}"
    return _modules, _names


def _load(place: str) -> Any:
    module, _, name = place.partition(":")
    thing = attrgetter(name.removesuffix(_ARGS))(import_module(module))
    return _load("node.cli.adapter:Adapter")(thing) if name.endswith(_ARGS) else thing


class _Moved:
    """Finds and loads a module under its former name. No subclass of importlib.abc, which takes long to import."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name.startswith(_FLOORS):
            table()
        if name not in _modules and name not in _names:
            return None
        spec = ModuleSpec(name, cast("Any", self))
        if name in _modules and (today := _spec(_modules[name])):  # for `python -m`, which looks for the file
            spec.origin, spec.has_location = today.origin, today.has_location
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        """As usual: `exec_module` puts today's in its place."""

    def exec_module(self, module: ModuleType) -> None:
        former = module.__name__
        if former in _modules:
            module = sys.modules[former] = import_module(_modules[former])
        for name, place in _names.get(former, {}).items():
            setattr(module, name, _load(place))

    def get_code(self, name: str) -> CodeType | None:
        """For `python -m` with a former name."""
        spec = _spec(_modules[name])
        return None if spec is None else cast("Any", spec.loader).get_code(spec.name)


def _spec(name: str) -> ModuleSpec | None:
    from importlib.util import find_spec  # not above: most programs ask for no former name

    return find_spec(name)


sys.meta_path.append(cast("Any", _Moved()))
