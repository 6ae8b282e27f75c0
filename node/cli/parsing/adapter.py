"""Turns parsed arguments into the call of a typed function, so that no command handles an `argparse.Namespace`.

    def find(session: TerminalSession, *, words: list[str], limit: int, format_: str) -> int

A function gets the session if its first parameter asks for it, and each keyword-only parameter gets the option of its
name (less a `_` at the end). A parameter whose type is a dataclass gets the options that its fields name.
It returns an exit status, or a `WriteResult`, which is printed here.
"""

from argparse import Namespace
from dataclasses import fields, is_dataclass
from inspect import Parameter, signature
from pathlib import Path
from typing import Any

from node.api.incomplete import Coverage
from node.app.core.results import WriteResult
from node.cli.parsing.reading_commands import only_reads
lazy from node.app.core.interaction import parse_risks
lazy from node.app.core.session import SessionMemory
lazy from node.app.core.write_state import WriteState
lazy from node.cli.terminal.session import TerminalSession
lazy from node.cli.views.written import print_written


class Adapter:
    """Wraps a typed function, or a method or property of `Session`, so that it can be called with parsed `args`."""

    def __init__(self, function: Any) -> None:
        self.function: Any = getattr(function, "fget", function)
        parameters = list(signature(self.function).parameters.values())
        self.takes_session = bool(parameters) and parameters[0].name in ("session", "self")
        self._parameters = parameters[self.takes_session :]
        self.options = [parameter for parameter in self._parameters if parameter.kind is parameter.KEYWORD_ONLY]

    def call(self, session: "TerminalSession | None", args: Namespace, /, *more: Any, **named: Any) -> Any:
        """Call the function in this session. Its changes to a dataclass of options are copied back to `args`."""
        options = {
            parameter.name: _get_argument(parameter, vars(args))
            for parameter in self.options
            if parameter.name not in named
        }
        result = self.function(*([session] if self.takes_session else []), *more, **options, **named)
        for parameter in self.options:
            if parameter.name in options and is_dataclass(parameter.annotation):
                vars(args).update(vars(options[parameter.name]))
        if session is not None and isinstance(result, WriteResult):
            return print_written(session, result)
        return result


def _get_argument(parameter: Parameter, options: dict[str, Any]) -> object:
    """Return the option that a parameter names or, if its type is a dataclass, an instance filled from the options."""
    kind = parameter.annotation
    if isinstance(kind, type) and is_dataclass(kind):
        return kind(**{field.name: options[field.name] for field in fields(kind) if field.name in options})
    default = None if parameter.default is parameter.empty else parameter.default
    return options.get(parameter.name.removesuffix("_"), default)


def session_of(args: Namespace) -> "TerminalSession":
    """Return the session that the options describe. All sessions of one `args` share their memory and coverage."""
    options = vars(args)
    key = options.get("key")
    return TerminalSession(
        command=options.get("typed", ""),
        home_option=options.get("home"),
        key_option=key if isinstance(key, Path) else None,  # `log --key` names a log
        passphrase_fd=options.get("passphrase_fd"),
        accepts_passphrase_fd="passphrase_fd" in options,
        why=options.get("why"),
        json=bool(options.get("json")),
        may_sign="key" in options and not only_reads(options),
        is_scripted=bool(options.get("json")),
        yes=bool(options.get("yes")),
        allowed=parse_risks(options.get("allow") or ()),
        clock_is_right=bool(options.get("clock_is_right")),
        hit=options.get("hit") or "",
        past=options.get("past"),
        only_reads=only_reads(options) or options.get("typed") == "page",  # which then can write nothing
        charter_option=options.get("source_charter"),
        coverage=options.setdefault("coverage", Coverage()),
        memory=options.setdefault("memory", SessionMemory(unlocked=options.setdefault("unlocked", {}))),
        writing=options.setdefault("writing", WriteState()),
    )
