"""`hamkor forks`: keys that signed two entries at one place, with the proof."""

from node.api.calls.logs import ForksRequest
from node.api.request import send
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, forks, "hamkor forks")


def forks(session: TerminalSession) -> int:
    """Run `hamkor forks`. Return 1 if no key is known to have forked."""
    rows = send(session, ForksRequest())
    if session.json:
        print_json(rows)
    elif rows:
        for row in rows:
            name = row["author"]["name"] or row["author"]["key"]
            say(_("{name} signed two entries with seq {seq}:").format(name=name, seq=row["seq"]))
            for entry_id in row["ids"]:
                say(f"  {entry_id}")
    else:
        say(_("no fork is known here; an audit of several agencies' copies may find one"))
    return 0 if rows else 1
