"""`hamkor text`: print a card, a charter or an invitation as text, for a mail or a chat."""

from pathlib import Path

from node.app.core.file_input import read_file
from node.cli.parsing.arguments import Parser, list_of, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from protocol.limits import INVITATION_BYTES_MAX
from protocol.text_form import to_text


def declare(parser: Parser) -> None:
    runs(parser, text, "hamkor text scc.card")
    list_of(parser, "files", Path, "FILE")


def text(session: TerminalSession, *, files: list[Path]) -> int:
    """Run `hamkor text`, which prints a card, a charter or an invitation as text."""
    texts = {str(path): to_text(read_file(path, INVITATION_BYTES_MAX + 64, "an invitation")) for path in files}
    if session.json:
        print_json(texts)
    else:
        say("\n".join(texts.values()).rstrip("\n"))
    return 0
