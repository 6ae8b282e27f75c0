"""`hamkor reindex`: rebuild the search index; may be interrupted."""

import time

from keys.errors import LocalError
from keys.files import owned_file
from ledger.search.sqlite.projection import Projection
from node.api.calls.operating import ReindexRequest
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.progress import ProgressBar
from node.client import open_node
from node.home import Home
from node.home.layout import is_alive
from node.home.write_check import why_unwritable
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, reindex, "hamkor reindex")


def reindex(session: Session) -> int:
    """Rebuild the search index. After an interruption, the next run resumes."""
    home = session.home
    if why := why_unwritable(home.path):  # check this before the old index is deleted
        raise LocalError(why)
    if is_alive(home):
        entries, counts = _reindex_running(home)
    else:
        entries, counts = _reindex_stopped(home)
    malformed = counts.pop("")
    if session.json:
        print_json({"entries": entries, "records": sum(counts.values()), "malformed": malformed})
    else:
        message = _("{entries} entries indexed: {records} records, {malformed} malformed")
        say(message.format(entries=entries, records=sum(counts.values()), malformed=malformed))
    return 0


def _reindex_running(home: Home) -> tuple[int, dict[str, int]]:
    """Have the running node rebuild its index, and wait. Return the number of entries, and the records by type."""
    with open_node(home) as node, ProgressBar() as bar:
        entries = send(node, ReindexRequest())["entries"]
        done = -1
        while done < entries:
            time.sleep(0.05)
            done = send(node, StatusRequest())["projected"]
            bar.count(done, entries)
    return entries, Projection(home.search_path).counts()


def _reindex_stopped(home: Home) -> tuple[int, dict[str, int]]:
    """Rebuild a stopped node's index. Return the number of entries, and the records by type ("" for malformed ones)."""
    marker = home.path / "reindexing"  # exists while the index is being rebuilt
    projection = Projection(home.search_path)
    if not marker.exists():
        owned_file(marker)
        projection.start_again()
    with open_reader(home) as ledger, ProgressBar() as bar:
        entries = ledger.arrival()
        while projection.catch_up(ledger):
            bar.count(projection.cursor(), entries)
    marker.unlink(missing_ok=True)
    return entries, projection.counts()
