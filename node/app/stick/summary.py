"""Says in sentences what an exchange with a USB drive took in, what it left, and what went wrong."""

from collections.abc import Iterator, Mapping

from node.app.core.store import damage_notices
from node.app.stick.sync import ExchangeReport
from node.system.clock import wall_ms
from node.text.formatting import abbreviate_list, moment
from node.text.i18n import _, translate
from protocol import list_limits


def describe_imported(report: ExchangeReport) -> str:
    """Describe what was imported, and from which nodes."""
    text = _amount_text(report.entries, report.files) or _("nothing new")
    if report.heard_ms:
        time = moment(max(report.heard_ms.values()), wall_ms())
        text += "; " + _("from {nodes}, as of {time}").format(
            nodes=abbreviate_list(sorted(report.heard_ms), list_limits.STICK_NODES), time=time
        )
    return text


def describe_urgent(urgent_counts: Mapping[str, int]) -> str:
    """Count the alerts, questions and answers that came for this unit; "" if there are none."""
    templates = {"alerts": _("alerts: {count}"), "questions": _("questions: {count}"), "answers": _("answers: {count}")}
    return ", ".join(templates[name].format(count=count) for name, count in urgent_counts.items() if count)


def describe_written(report: ExchangeReport) -> str:
    """Describe the new file: what it holds, for which nodes, and its size."""
    amount, size_kib = _amount_text(report.load.entries, report.load.files), report.size_bytes >> 10
    if amount:
        text = _("{amount}; for {nodes}").format(
            amount=amount, nodes=abbreviate_list(report.lacking, list_limits.STICK_NODES)
        )
    else:
        text = _("only a summary of what this node has")
    size = _("{count} KB").format(count=size_kib) if size_kib < 10_240 else _("{count} MB").format(count=size_kib >> 10)
    return f"{text}. " + _("{size}, readable only by this network's nodes").format(size=size)


def exchange_notes(report: ExchangeReport) -> Iterator[str]:
    """Yield a sentence for each thing that the drive cannot carry to somebody."""
    if report.load.files_elsewhere:
        text = _("attached files that other nodes need but this node does not have: {count}")
        yield text.format(count=report.load.files_elsewhere)


def exchange_warnings(report: ExchangeReport) -> Iterator[str]:
    """Yield a sentence for each thing that went wrong at the stop."""
    for path in report.closed:
        yield _(
            "{file} cannot be decrypted by this node, and stays on the drive. It is from another network, was not "
            "written for this node, or is damaged. If this node is new, it will get the entries with the next USB "
            "drive"
        ).format(file=path.name)
    for path, why in report.damaged.items():
        text = _("{file} is damaged: {why}. You may delete it. The missing entries will come with the next USB drive")
        yield text.format(file=path.name, why=translate(why))
    for path, reasons in report.kept_for_others.items():
        if reasons == {"gap"}:
            text = _(
                "{file} is kept for other nodes: this node is missing earlier entries. They will come with the "
                "next USB drive"
            )
        else:
            text = _("{file} is kept for other nodes: this node's disk is full or damaged. See: hamkor status")
        yield text.format(file=path.name)
    yield from map(translate, report.stuck.values())
    if report.is_behind:
        yield _(
            "this node has lost entries that it signed. It will write no receipts until it gets them back from a "
            "USB drive"
        )
    if report.no_receipts:
        yield _("no receipts were written to this USB drive: {why}").format(why=translate(report.no_receipts))
    if report.load.is_cut:
        text = _("no space for the rest ({amount}): use a larger USB drive, or send it next time")
        yield text.format(amount=_amount_text(report.load.entries_over, report.load.files_over))
    yield from (notice.text for notice in damage_notices(report.store_damage, report.path))


def _amount_text(entries: int, files: int) -> str:
    """Return "entries: N, files: M", without any count that is 0."""
    counts = ((_("entries: {count}"), entries), (_("files: {count}"), files))
    return ", ".join(text.format(count=count) for text, count in counts if count)
