"""`hamkor reindex`: rebuild the search index; may be interrupted."""

from node.app.admin.reindex import rebuild_index
from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, reindex, "hamkor reindex")


def reindex(session: Session) -> int:
    """Rebuild the search index. After an interruption, the next run resumes."""
    entries, counts = rebuild_index(session.home)
    malformed = counts.pop("")
    if session.json:
        print_json({"entries": entries, "records": sum(counts.values()), "malformed": malformed})
    else:
        message = _("{entries} entries indexed: {records} records, {malformed} malformed")
        say(message.format(entries=entries, records=sum(counts.values()), malformed=malformed))
    return 0
