"""`hamkor export`: write the ledger, or what another node lacks, to a bundle; or records to a table."""

from pathlib import Path

from keys.errors import StorageError, UsageError
from node.app.admin.bundle_files import export_bundle
from node.app.subjects.unfollowed_names import describe_unfollowed
from node.app.tables.export_formats import FORMATS, format_of
from node.app.tables.export_table import export_records
from node.cli.parsing.arguments import Parser, add_own_key, add_why, list_of, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, export, "hamkor export ledger.bundle")
    parser.add_argument("file", type=Path)
    list_of(parser, "words", str, "QUERY", nargs="*", text=_("with --format: the records to export; see hamkor find"))
    parser.add_argument(
        "--format",
        choices=("bundle", *FORMATS),
        help=_(
            "export records as a table or a map; excel: CSV for Excel in your language; i2: entity, link, entity; "
            "unodc: seizures in the columns that UNODC publishes"
        ),
    )
    parser.add_argument(
        "--sealed", action="store_true", help=_("with --format: include the sealed records you can read")
    )
    parser.add_argument(
        "--for",
        dest="peer",
        type=Path,
        metavar="HEADS",
        help=_("export only the entries missing on the node that wrote this file with hamkor heads"),
    )
    add_why(parser)
    add_own_key(parser)


def export(
    session: TerminalSession,
    *,
    file: Path,
    words: list[str],
    format_: str | None,
    peer: Path | None,
    sealed: bool = False,
) -> int:
    """Write a bundle, or a table if --format or the name says so. Exits with 6 if part of the store is unreadable."""
    if format_ is None and peer is not None and format_of(file) != "bundle":
        raise UsageError("--for writes a bundle, but {file} is the name of a table", file=file)
    if (format_ := format_ or format_of(file)) != "bundle":
        return export_table(session, file=file, words=words, format_=format_, sealed=sealed)
    if sealed:
        raise UsageError("--sealed requires --format; a bundle always contains the sealed records, still encrypted")
    if words:
        raise UsageError("a query requires --format csv, xlsx or another table format; a bundle contains whole logs")
    bundle = export_bundle(session, file, heads_file=peer)
    if session.json:
        sizes = {"entries": bundle.entries, "bytes": bundle.size_bytes}
        print_json({"file": str(file), **sizes, "root": bundle.root, "damage": bundle.damage})
    else:
        text = _("{file}: {count} entries, {size}, ledger root {root}")
        size = _("{count} bytes").format(count=bundle.size_bytes)
        say(text.format(file=file, count=bundle.entries, size=size, root=bundle.root.hex()[:16]))
    print_notices(bundle.warnings)
    return StorageError.exit_code if bundle.damage else 0


def export_table(
    session: TerminalSession,
    *,
    file: Path,
    words: list[str],
    format_: str,
    sealed: bool = False,
) -> int:
    """Write the records that match a query. Exits with 1 if there are none, and with 6 if the store is damaged."""
    table = export_records(session, file, " ".join(words), format_, sealed=sealed)
    if session.json:
        print_json(
            {
                "file": str(file),
                "records": table.records,
                "left_out": table.without_position,
                "sealed_left_out": table.sealed_omissions.sealed,
                "plain_left_out": table.sealed_omissions.plain,
                "is_sealed_counted": table.sealed_omissions.is_complete,
                "unreviewed_left_out": session.coverage.unreviewed,
                "alike": table.alike,
                **describe_unfollowed(table.notices),
            }
        )
    else:
        say(_("{file}: {count} records").format(file=file, count=table.records))
        print_notices(table.notices)
    print_notices(table.warnings)
    if table.is_store_damaged:
        return StorageError.exit_code
    if table.records:
        return 0
    return 1
