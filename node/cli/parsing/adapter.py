"""From parsed arguments to the call of a typed function: the one place that hands an `argparse.Namespace` to commands.

    def find(session: Session, *, words: list[str], limit: int, format_: str) -> int

A function gets the session if its first parameter asks for it, and each keyword-only parameter gets the option of its
name (less a `_` at the end). A parameter whose type is a dataclass gets the options that its fields name.
It returns an exit status, or a `WriteResult`, which is printed here.
Released functions that took `args` are reached the same way: `keys/moved.txt` marks them with `(args)`.
"""

from argparse import Namespace
from dataclasses import fields, is_dataclass
from inspect import Parameter, Signature, signature
from pathlib import Path
from typing import TYPE_CHECKING, Any

from node.api.incomplete import Coverage
from node.app.core.results import WriteResult

if TYPE_CHECKING:
    from node.app.core.session import Session


class Adapter:
    """A typed function, or a method or property of `Session`, as a function of `args`."""

    def __init__(self, function: Any) -> None:
        self.function: Any = getattr(function, "fget", function)
        parameters = list(signature(self.function).parameters.values())
        self.takes_session = bool(parameters) and parameters[0].name in ("session", "self")
        self._parameters = parameters[self.takes_session :]
        self.options = [one for one in self._parameters if one.kind is one.KEYWORD_ONLY]

    @property
    def __signature__(self) -> Signature:
        rest = (one.replace(default=None) if one in self.options else one for one in self._parameters)
        return Signature([Parameter("args", Parameter.POSITIONAL_OR_KEYWORD), *rest])

    def __call__(self, args: Namespace, *more: Any, **named: Any) -> Any:
        """Call it in the session that `args` describe."""
        return self.call(session_of(args) if self.takes_session else None, args, *more, **named)

    def call(self, session: "Session | None", args: Namespace, /, *more: Any, **named: Any) -> Any:
        """Call the function in this session. Its changes to a dataclass of options are copied back to `args`."""
        options = {one.name: _option(one, vars(args)) for one in self.options if one.name not in named}
        result = self.function(*([session] if self.takes_session else []), *more, **options, **named)
        for one in self.options:
            if one.name in options and is_dataclass(one.annotation):
                vars(args).update(vars(options[one.name]))
        if session is not None and isinstance(result, WriteResult):
            from node.cli.views.written import print_written  # imported late: help needs none of it

            return print_written(session, result)
        return result


def _option(parameter: Parameter, given: dict[str, Any]) -> object:
    kind = parameter.annotation
    if isinstance(kind, type) and is_dataclass(kind):
        return kind(**{field.name: given[field.name] for field in fields(kind) if field.name in given})
    default = None if parameter.default is parameter.empty else parameter.default
    return given.get(parameter.name.removesuffix("_"), default)


def session_of(args: Namespace) -> "Session":
    """The session that the options describe. All sessions of one `args` share what was opened and answered."""
    from node.app.core.session import Session, SessionMemory  # not above: help needs no keys

    given = vars(args)
    key = given.get("key")
    return Session(
        command=given.get("typed", ""),
        home_option=given.get("home"),
        key_option=key if isinstance(key, Path) else None,  # `log --key` names a log
        passphrase_fd=given.get("passphrase_fd"),
        why=given.get("why"),
        json=bool(given.get("json")),
        yes=bool(given.get("yes")),
        clock_is_right=bool(given.get("clock_is_right")),
        hit=given.get("hit") or "",
        past=given.get("past"),
        coverage=given.setdefault("coverage", Coverage()),
        memory=given.setdefault("memory", SessionMemory(unlocked=given.setdefault("unlocked", {}))),
    )
