"""`hamkor heads`: write how far this node holds each log, for 'export --for'."""

from pathlib import Path

from node.app.admin.bundle_files import write_heads
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, heads, "hamkor heads -o imt-4.heads")
    parser.add_argument("-o", "--output", type=Path, required=True, metavar="FILE")


def heads(session: TerminalSession, *, output: Path) -> int:
    count = write_heads(session.home, output)
    if session.json:
        print_json({"file": str(output), "logs": count})
    else:
        text = _("{file}: {count} logs; on the other node run: {command}")
        say(text.format(file=output, count=count, command=f"hamkor export FILE --for {output.name}"))
    return 0
