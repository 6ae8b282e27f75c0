"""`hamkor stick`: take in what is on a stick, and leave on it what other nodes lack."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from keys.errors import HamkorError, LocalError, StorageError
from keys.signing import SigningKey
from node.app.core.files import check_own
from node.app.core.passphrase import unprotected_key
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows
from node.app.stick.sync import Stop, StopReport
from node.cli.parsing.arguments import Parser, add_passphrase, runs
from node.cli.terminal.output import hanging, print_json, red, say_lines
from node.cli.terminal.progress import ProgressBar
from node.home import Home
from node.home.layout import is_alive
from node.system.clock import wall_ms
from node.text.formatting import moment
from node.text.i18n import _, spoken

_NAMES_MAX: Final = 6
_FOR_OLDER: Final = "hamkor export FILE --released"
_ANSWERS: Final = ("reply", "refuse", "delay")


def declare(parser: Parser) -> None:
    """The arguments of `stick`."""
    runs(parser, stick, "hamkor stick /media/stick")
    parser.add_argument("folder", type=Path, metavar="FOLDER", help=_("the stick, or a folder on it"))
    add_passphrase(parser)


def stick(session: Session, *, folder: Path) -> int:
    """`stick`: exit 1 where something was not taken in or found no room; an error's where nothing could be left."""
    home = session.home
    check_own(home)
    if not folder.is_dir():
        raise LocalError("there is no folder {folder}: put the stick in, and name its folder", folder=folder)
    is_here = folder.stat().st_dev == home.path.stat().st_dev
    with ProgressBar() as bar:
        report = Stop(home, folder, _node_key(session, home), lambda done, of: bar.show(done / max(1, of), "")).run()
    pressing = _pressing(session, report)
    troubles = list(_troubles(report))
    if session.json:
        print_json(_answer(report, pressing))
    else:
        rows = [(_("took in"), _taken(report, pressing))]
        rows += [(_("left"), _left(report))] if report.path is not None else []
        rows += [(_("note"), text) for text in _notes(report)]
        rows += [(_("now"), _next_step(report.path, is_here=is_here))] if report.path is not None else []
        _say_rows(rows, troubles)
    if report.failure is not None:
        raise report.failure
    return StorageError.exit_code if report.store_damage else int(bool(troubles))


def _node_key(session: Session, home: Home) -> SigningKey | None:
    """The node's key; None where it has a passphrase and the node runs, so that nobody has to know that."""
    if (bare := unprotected_key(home.key_path)) is not None:
        return bare[0]
    return None if is_alive(home) else session.unlock(home.key_path, "node")[0]


def _pressing(session: Session, report: StopReport) -> dict[str, int]:
    """How many alerts, questions and answers came for this node's unit."""
    try:
        rows = answer_rows(answer_map(session.ask("news", after=report.arrival - 1))["rows"]) if report.entries else []
    except HamkorError:  # `news` says why
        rows = []
    to_us = [row["type"] for row in rows if row["new"] and row["for_us"]]
    steps = [step for row in rows if row["type"] == "rfi" and row["ours"] for step in row["steps"] or ()]
    answers = sum(step["type"] in _ANSWERS for step in steps)
    return {"alerts": to_us.count("alert"), "questions": to_us.count("rfi"), "answers": answers}


def _answer(report: StopReport, pressing: Mapping[str, int]) -> dict[str, object]:
    load = report.load
    left = {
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
        **dict.fromkeys(report.kept, "kept"),
        **dict.fromkeys(report.stuck, "stuck"),
    }
    return {
        "took": {"entries": report.entries, "files": report.files, "heard_ms": report.heard, **pressing},
        "left": None if report.path is None else left,
        "stays": {str(path): why for path, why in stays.items()},
        "older": report.older,
        "unheard": report.unheard,
        "behind": report.is_behind,
        "no_receipts": report.no_receipts,
        "damage": report.store_damage,
    }


def _say_rows(rows: Sequence[tuple[str, str]], troubles: Sequence[str]) -> None:
    """The rows under their labels, and the troubles before the last of several."""
    label = _("warning")
    width = max(len(name) for name in (label, *(name for name, _text in rows))) + 3
    lines = [hanging(name.ljust(width), text, width) for name, text in rows]
    at = max(1, len(lines) - 1)
    lines[at:at] = [hanging(label.ljust(width), text, width, red) for text in troubles]
    say_lines(line for row in lines for line in row)


def _taken(report: StopReport, pressing: Mapping[str, int]) -> str:
    text = _amount(report.entries, report.files) or _("nothing new")
    if report.heard:
        time = moment(max(report.heard.values()), wall_ms())
        text += "; " + _("from {nodes}, as of {time}").format(nodes=_names(sorted(report.heard)), time=time)
    words = {"alerts": _("alerts: {count}"), "questions": _("questions: {count}"), "answers": _("answers: {count}")}
    counts = ", ".join(words[name].format(count=count) for name, count in pressing.items() if count)
    return f"{text}. " + _("For you: {counts}. Read them: hamkor news").format(counts=counts) if counts else text


def _left(report: StopReport) -> str:
    amount, size_kib = _amount(report.load.entries, report.load.files), report.size_bytes >> 10
    if amount:
        text = _("{amount}; for {nodes}").format(amount=amount, nodes=_names(report.lacking))
    else:
        text = _("only a note of what this node holds")
    size = _("{count} KB").format(count=size_kib) if size_kib < 10_240 else _("{count} MB").format(count=size_kib >> 10)
    return f"{text}. " + _("{size}, which only this network's nodes can read").format(size=size)


def _next_step(path: Path, *, is_here: bool) -> str:
    if is_here:
        return _("this folder is on the node's own disk, not on a stick: carry {file} on").format(file=path)
    return _("pull it out; whoever gets it types the same")


def _notes(report: StopReport) -> Iterator[str]:
    if report.load.files_elsewhere:
        text = _("attached files that others lack and this node has not: {count}")
        yield text.format(count=report.load.files_elsewhere)
    if report.older:
        text = _("{nodes}: an older hamkor runs there, which cannot read this. Hand over a bundle: {command}")
        yield text.format(nodes=_names(report.older), command=_FOR_OLDER)
    if report.unheard:
        text = _("{nodes}: not heard yet. An older hamkor cannot read this, and needs a bundle: {command}")
        yield text.format(nodes=_names(report.unheard), command=_FOR_OLDER)


def _troubles(report: StopReport) -> Iterator[str]:
    for path in report.closed:
        yield _(
            "{file} does not open here, and stays. It is of another network, or its writer did not count this node, "
            "or it is damaged. If this node is new, its entries come with the next stick"
        ).format(file=path.name)
    for path, why in report.damaged.items():
        text = _("{file} is damaged: {why}. It stays; you may delete it. What is missing comes with the next stick")
        yield text.format(file=path.name, why=spoken(why))
    for path, reasons in report.kept.items():
        if reasons == {"gap"}:
            text = _("{file} stays for others: this node lacks earlier entries. They come with the next stick")
        else:
            text = _("{file} stays for others: this node's disk is full or damaged. See: hamkor status")
        yield text.format(file=path.name)
    yield from map(spoken, report.stuck.values())
    if report.is_behind:
        yield _("this node has lost entries that it signed. It writes no receipts until a stick brings them back")
    if report.no_receipts:
        yield _("no receipts go with this stick: {why}").format(why=spoken(report.no_receipts))
    if report.load.is_cut:
        text = _("no room for the rest ({amount}): it goes with a later stick, or a larger one")
        yield text.format(amount=_amount(report.load.entries_over, report.load.files_over))
    if report.store_damage:
        yield _("{file} holds only what could be read: {why}").format(file=report.path, why=spoken(report.store_damage))


def _amount(entries: int, files: int) -> str:
    counts = ((_("entries: {count}"), entries), (_("files: {count}"), files))
    return ", ".join(text.format(count=count) for text, count in counts if count)


def _names(names: Sequence[str]) -> str:
    first, rest = ", ".join(names[:_NAMES_MAX]), len(names) - _NAMES_MAX
    return f"{first} {_('and {count} more').format(count=rest)}" if rest > 0 else first
