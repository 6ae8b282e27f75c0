"""`hamkor version`: print what `hamkor --version` prints."""

from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.package.version import build_version


def declare(parser: Parser) -> None:
    runs(parser, version, "hamkor version")


def version(*, json: bool) -> int:
    """Print this program's version. It needs no node."""
    if json:
        print_json({"version": build_version()})
    else:
        say(f"hamkor {build_version()}")
    return 0
