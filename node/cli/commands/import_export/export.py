"""`hamkor export`: write the ledger, or what another node lacks, to a bundle; or records to a table."""

from pathlib import Path

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.reading.bundles import write_down
from node.app.reading.store import open_reader, told_damage, write_bundle_file
from node.app.tables.export_table import export_table
from node.cli.commands.admin.heads import read_heads
from node.cli.parsing.arguments import Parser, add_why, list_of, runs
from node.cli.terminal.output import print_json, say
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The arguments of `export`."""
    runs(parser, export, "hamkor export ledger.bundle")
    parser.add_argument("file", type=Path)
    list_of(parser, "words", str, "QUERY", nargs="*", text=_("with --format: which records; see hamkor find"))
    parser.add_argument(
        "--format",
        choices=("bundle", "csv", "jsonl", "geojson", "xlsx", "excel", "i2"),
        default="bundle",
        help=_("records as a table, or a map; excel: CSV for Excel in your language; i2: entity, link, entity"),
    )
    parser.add_argument(
        "--for", dest="peer", type=Path, metavar="HEADS", help=_("only what the node of these heads lacks")
    )
    parser.add_argument(
        "--released",
        action="store_true",
        help=_("for a node of version 0.1: each log ends before the first text that is missing here"),
    )
    add_why(parser)


def export(session: Session, *, file: Path, words: list[str], format_: str, peer: Path | None, released: bool) -> int:
    """`export`: a bundle, or with --format records as a table. Exit 6 where not all could be read."""
    if format_ != "bundle":
        return export_table(session, file=file, words=words, format_=format_)
    if words:
        raise UsageError("a query goes with --format csv, xlsx or another table; a bundle holds whole logs")
    home = session.home
    with open_reader(home) as ledger:
        known = read_heads(peer, ledger.network_id) if peer else {}
        logs = {head.key: known.get(head.key, 0) for head in ledger.heads}
    write_down(session, logs)
    with open_reader(home, settled=True) as ledger:
        count = write_bundle_file(ledger, file, logs, whole=released)
        answer = {"file": str(file), "entries": count, "bytes": file.stat().st_size, "root": ledger.root()}
        answer["damage"] = ledger.damage
    if session.json:
        print_json(answer)
    else:
        held = _("{file}: {count} entries, {size} bytes, ledger root {root}")
        say(held.format(file=file, count=count, size=answer["bytes"], root=ledger.root().hex()[:16]))
    return told_damage(ledger, file)
