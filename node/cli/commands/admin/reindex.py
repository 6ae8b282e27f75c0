"""`hamkor reindex`: rebuild the search index; may be interrupted."""

from node.app.admin.reindex import rebuild_index
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, reindex, "hamkor reindex")


def reindex(session: TerminalSession) -> int:
    """Rebuild the search index. After an interruption, the next run resumes."""
    entries, counts = rebuild_index(session.home)
    malformed = counts.pop("")
    if session.json:
        print_json({"entries": entries, "records": sum(counts.values()), "malformed": malformed})
    else:
        message = _("{indexed}: {count} records, {malformed} malformed")
        indexed = _("{count} entries indexed").format(count=entries)
        say(message.format(indexed=indexed, count=sum(counts.values()), malformed=malformed))
    return 0
