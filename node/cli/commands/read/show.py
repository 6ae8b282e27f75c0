"""`hamkor show`: show a record's current state, and what happened to it."""

from node.app.core.input_errors import digits
from node.app.core.session import Session
from node.app.reading.purpose import read_one
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.cli.parsing.arguments import Parser, add_id, add_own_key, add_why, runs
from node.cli.terminal.output import note, print_json
from node.cli.views.entry_page import entry_page
from node.cli.views.gaps import tell_nothing
from node.client import open_node
from node.files.store import FileStore
from node.home import open_home
from node.home.layout import Past, is_closed
from node.system.clock import wall_ms
from node.text.i18n import _
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `show`."""
    runs(parser, show, "hamkor show 3fa9c1d")
    add_id(parser)
    add_why(parser)
    add_own_key(parser)


def show(session: Session, *, id_: str) -> int:
    """`show`: exit 1 when nothing is known."""
    home = session.home
    with open_reading(session) as node:
        found = read_one(session, node, "show", prefix=digits(id_))
        if not isinstance(found, dict):
            from node.app.reading.suggestions import nearest_ids

            tell_nothing(node, as_json=session.json)
            if not session.json and (near := nearest_ids(node, digits(id_))):
                note(_("the nearest id is {ids}").format(ids=near))
            return 1
        if found.get("kind") == "sealed" and "gone" not in found:
            found |= {"note": _("only its readers see what it says"), "told": None}
        if "gone" in found and home.past is not None:
            found["gone"] = _gone_since(home.past, str(found["id"]))
    store = FileStore(home.files_path)
    for item in answer_rows(found.get("files", [])):
        item["here"] = None if is_closed(home) else store.is_whole(bytes.fromhex(item["chunks"]))
    if session.json:
        print_json(found)
    elif "gone" in found:
        from node.cli.commands.access.erased import gone_page

        gone_page(found)
    elif (
        found.get("kind") == "record"
        and (found.get("fields") or found.get("withdrawn"))
        and found.get("status") != "malformed"
    ):
        from node.cli.views.record_page import record_page

        record_page(found, wall_ms())
    else:
        entry_page(found)
    return 0


def _gone_since(past: Past, known: str) -> Value:
    """The erasure of a text that still existed in a view of the past, from today's ledger."""
    with open_node(open_home(past.of)) as node:
        return answer_map(node.ask("show", prefix=known))["gone"]
