"""`hamkor stick`: import what is on a stick, and write on it what other nodes lack."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from keys.errors import StorageError
from node.app.core.session import Session
from node.app.reading.store import damage_notices
from node.app.stick.exchange import exchange_with_stick
from node.app.stick.sync import ExchangeReport
from node.cli.parsing.arguments import Parser, add_passphrase, runs
from node.cli.terminal.output import hanging_lines, print_json, red, say_lines
from node.system.clock import wall_ms
from node.text.formatting import moment
from node.text.i18n import _, translate

_NAMES_MAX: Final = 6
_EXPORT_FOR_0_1: Final = "hamkor export FILE --released"


def declare(parser: Parser) -> None:
    runs(parser, stick, "hamkor stick /media/stick")
    parser.add_argument("folder", type=Path, metavar="FOLDER", help=_("the stick, or a folder on it"))
    add_passphrase(parser)


def stick(session: Session, *, folder: Path) -> int:
    """Exchange entries with a stick. Exits with 1 if anything was not imported or did not fit.

    If no new file could be written, its error is raised after the summary is printed.
    """
    result = exchange_with_stick(session, folder)
    report, urgent_counts = result.report, result.urgent_counts
    warnings = list(_warnings(report))
    if session.json:
        print_json(_json_answer(report, urgent_counts))
    else:
        rows = [(_("took in"), _imported_text(report, urgent_counts))]
        rows += [(_("left"), _written_text(report))] if report.path is not None else []
        rows += [(_("note"), text) for text in _notes(report)]
        rows += [(_("now"), _next_step(report.path, is_here=result.is_on_own_disk))] if report.path is not None else []
        _print_rows(rows, warnings)
    if report.failure is not None:
        raise report.failure
    return StorageError.exit_code if report.store_damage else int(bool(warnings))


def _json_answer(report: ExchangeReport, urgent_counts: Mapping[str, int]) -> dict[str, object]:
    load = report.load
    new_file = {
        "file": str(report.path),
        "bytes": report.size_bytes,
        "entries": load.entries,
        "files": load.files,
        "for": report.lacking,
        "no_room": {"entries": load.entries_over, "files": load.files_over},
        "files_elsewhere": load.files_elsewhere,
    }
    stays = {
        **dict.fromkeys(report.closed, "closed"),
        **dict.fromkeys(report.damaged, "damaged"),
        **dict.fromkeys(report.kept_for_others, "kept"),
        **dict.fromkeys(report.stuck, "stuck"),
    }
    return {
        "took": {"entries": report.entries, "files": report.files, "heard_ms": report.heard_ms, **urgent_counts},
        "left": None if report.path is None else new_file,
        "stays": {str(path): why for path, why in stays.items()},
        "older": report.older,
        "unheard": report.unheard,
        "behind": report.is_behind,
        "no_receipts": report.no_receipts,
        "damage": report.store_damage,
    }


def _print_rows(rows: Sequence[tuple[str, str]], warnings: Sequence[str]) -> None:
    """Print (label, text) rows in two columns. The warnings go before the last row, but never first."""
    label = _("warning")
    width = max(len(name) for name in (label, *(name for name, _text in rows))) + 3
    lines = [hanging_lines(name.ljust(width), text, width) for name, text in rows]
    position = max(1, len(lines) - 1)
    lines[position:position] = [hanging_lines(label.ljust(width), text, width, red) for text in warnings]
    say_lines(line for row in lines for line in row)


def _imported_text(report: ExchangeReport, urgent_counts: Mapping[str, int]) -> str:
    """Describe what was imported, from which nodes, and what in it is urgent."""
    text = _amount_text(report.entries, report.files) or _("nothing new")
    if report.heard_ms:
        time = moment(max(report.heard_ms.values()), wall_ms())
        text += "; " + _("from {nodes}, as of {time}").format(nodes=_names_text(sorted(report.heard_ms)), time=time)
    templates = {"alerts": _("alerts: {count}"), "questions": _("questions: {count}"), "answers": _("answers: {count}")}
    counts = ", ".join(templates[name].format(count=count) for name, count in urgent_counts.items() if count)
    return f"{text}. " + _("For you: {counts}. Read them: hamkor news").format(counts=counts) if counts else text


def _written_text(report: ExchangeReport) -> str:
    """Describe the new file: what it holds, for which nodes, and its size."""
    amount, size_kib = _amount_text(report.load.entries, report.load.files), report.size_bytes >> 10
    if amount:
        text = _("{amount}; for {nodes}").format(amount=amount, nodes=_names_text(report.lacking))
    else:
        text = _("only a note of what this node holds")
    size = _("{count} KB").format(count=size_kib) if size_kib < 10_240 else _("{count} MB").format(count=size_kib >> 10)
    return f"{text}. " + _("{size}, which only this network's nodes can read").format(size=size)


def _next_step(path: Path, *, is_here: bool) -> str:
    if is_here:
        return _("this folder is on the node's own disk, not on a stick: carry {file} on").format(file=path)
    return _("pull it out; whoever gets it types the same")


def _notes(report: ExchangeReport) -> Iterator[str]:
    if report.load.files_elsewhere:
        text = _("attached files that others lack and this node has not: {count}")
        yield text.format(count=report.load.files_elsewhere)
    if report.older:
        text = _("{nodes}: an older hamkor runs there, which cannot read this. Hand over a bundle: {command}")
        yield text.format(nodes=_names_text(report.older), command=_EXPORT_FOR_0_1)
    if report.unheard:
        text = _("{nodes}: not heard yet. An older hamkor cannot read this, and needs a bundle: {command}")
        yield text.format(nodes=_names_text(report.unheard), command=_EXPORT_FOR_0_1)


def _warnings(report: ExchangeReport) -> Iterator[str]:
    """Yield a sentence for each thing that went wrong at the stop."""
    for path in report.closed:
        yield _(
            "{file} does not open here, and stays. It is of another network, or its writer did not count this node, "
            "or it is damaged. If this node is new, its entries come with the next stick"
        ).format(file=path.name)
    for path, why in report.damaged.items():
        text = _("{file} is damaged: {why}. It stays; you may delete it. What is missing comes with the next stick")
        yield text.format(file=path.name, why=translate(why))
    for path, reasons in report.kept_for_others.items():
        if reasons == {"gap"}:
            text = _("{file} stays for others: this node lacks earlier entries. They come with the next stick")
        else:
            text = _("{file} stays for others: this node's disk is full or damaged. See: hamkor status")
        yield text.format(file=path.name)
    yield from map(translate, report.stuck.values())
    if report.is_behind:
        yield _("this node has lost entries that it signed. It writes no receipts until a stick brings them back")
    if report.no_receipts:
        yield _("no receipts go with this stick: {why}").format(why=translate(report.no_receipts))
    if report.load.is_cut:
        text = _("no room for the rest ({amount}): it goes with a later stick, or a larger one")
        yield text.format(amount=_amount_text(report.load.entries_over, report.load.files_over))
    yield from (notice.text for notice in damage_notices(report.store_damage, report.path))


def _amount_text(entries: int, files: int) -> str:
    """Return "entries: N, files: M", without any count that is 0."""
    counts = ((_("entries: {count}"), entries), (_("files: {count}"), files))
    return ", ".join(text.format(count=count) for text, count in counts if count)


def _names_text(names: Sequence[str]) -> str:
    """Join the first few names, and say how many more there are."""
    first, rest = ", ".join(names[:_NAMES_MAX]), len(names) - _NAMES_MAX
    return f"{first} {_('and {count} more').format(count=rest)}" if rest > 0 else first
