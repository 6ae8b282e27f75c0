"""Lists every command and subcommand."""

import argparse
from collections.abc import Iterator

from node.cli.parsing.reading_commands import READING
from node.cli.parsing.table import EXTRAS
from node.cli.toplevel.parser import build_parser

WRITE_NO_RECORD = """
    agency audit backup certify charter completion copy council found heads help hit init invite join lock officer
    offline online peers reindex rekey restore revoke run setup stick stolen team text types unit unlink unlock verify
    version
""".split()  # noqa: SIM905  # with their subcommands


def leaves(parser: argparse.ArgumentParser, name: str = "hamkor") -> Iterator[tuple[str, argparse.ArgumentParser]]:
    """Every command that does something, by its full name."""
    groups = [action for action in parser._actions if isinstance(action, argparse._SubParsersAction)]
    if not groups:
        yield name, parser
    for group in groups:
        for word, inner in group.choices.items():
            if word not in EXTRAS:
                yield from leaves(inner, f"{name} {word}")


def list_writing_commands() -> set[str]:
    """Every command that can write a record or a step. A new command is among them unless it is listed as none."""
    commands = {name.removeprefix("hamkor ") for name, _parser in leaves(build_parser())}
    return {name for name in commands - READING if name.split()[0] not in WRITE_NO_RECORD} | {"conflicts"}
