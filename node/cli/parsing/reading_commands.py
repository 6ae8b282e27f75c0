"""The commands that only read, and so work on a bundle or a copy (`node/home/derived.py`)."""

import argparse
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

READING: Final = frozenset({
    "find", "show", "history", "news", "wanted", "changes", "stats", "report", "log", "consultations", "fetch",
    "review", "review due", "erased", "alert list", "op list", "evidence list", "handover", "rfi list", "rfi due",
    "sop list", "asset list", "roster list", "sitrep list", "prove", "who", "as-of", "receipts", "checkpoint show",
    "checkpoint export", "authority", "forks", "export", "council list", "council show", "conflicts", "hits",
    "readers", "desk", "status", "metrics", "searches", "watch", "due", "case list",
})  # fmt: skip
_WRITING_OPTIONS: Final = {  # with one of these, the command writes
    "conflicts": ("take",),
    "hits": ("agree", "drop"),
    "readers": ("add", "remove", "unread"),
    "desk": ("key",),
}


def only_reads(options: Mapping[str, Any]) -> bool:
    """Return whether the parsed command line writes nothing. The first screen, which has no name, does not."""
    name = options.get("typed")
    is_writing = any(options.get(option) for option in _WRITING_OPTIONS.get(str(name), ()))
    return (name == "" or name in READING) and not is_writing


def add_source_charter(parser: argparse.ArgumentParser) -> None:
    """Let --charter follow the name of a reading command or subcommand, as --home may."""
    if parser.get_default("typed") in READING:
        parser.add_argument(
            "--charter", dest="source_charter", type=Path, default=argparse.SUPPRESS, help=argparse.SUPPRESS
        )
    for action in parser._actions:  # noqa: SLF001
        for subcommand in action.choices.values() if isinstance(action.choices, dict) else ():
            add_source_charter(subcommand)
