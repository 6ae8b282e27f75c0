"""Says in sentences what an exchange with a USB drive took in, what it left, and what went wrong."""

from collections.abc import Iterator, Mapping
from typing import Final

from node.app.reading.store import damage_notices
from node.app.stick.sync import ExchangeReport
from node.system.clock import wall_ms
from node.text.formatting import abbreviate_list, moment
from node.text.i18n import _, translate

_NAMES_MAX: Final = 6
_EXPORT_FOR_0_1: Final = "hamkor export FILE --released"


def describe_imported(report: ExchangeReport) -> str:
    """Describe what was imported, and from which nodes."""
    text = _amount_text(report.entries, report.files) or _("nothing new")
    if report.heard_ms:
        time = moment(max(report.heard_ms.values()), wall_ms())
        text += "; " + _("from {nodes}, as of {time}").format(
            nodes=abbreviate_list(sorted(report.heard_ms), _NAMES_MAX), time=time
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
        text = _("{amount}; for {nodes}").format(amount=amount, nodes=abbreviate_list(report.lacking, _NAMES_MAX))
    else:
        text = _("only a note of what this node holds")
    size = _("{count} KB").format(count=size_kib) if size_kib < 10_240 else _("{count} MB").format(count=size_kib >> 10)
    return f"{text}. " + _("{size}, which only this network's nodes can read").format(size=size)


def exchange_notes(report: ExchangeReport) -> Iterator[str]:
    """Yield a sentence for each thing that the drive cannot carry to somebody."""
    if report.load.files_elsewhere:
        text = _("attached files that others lack and this node has not: {count}")
        yield text.format(count=report.load.files_elsewhere)
    if report.older:
        text = _("{nodes}: an older hamkor runs there, which cannot read this. Hand over a bundle: {command}")
        yield text.format(nodes=abbreviate_list(report.older, _NAMES_MAX), command=_EXPORT_FOR_0_1)
    if report.unheard:
        text = _("{nodes}: not heard yet. An older hamkor cannot read this, and needs a bundle: {command}")
        yield text.format(nodes=abbreviate_list(report.unheard, _NAMES_MAX), command=_EXPORT_FOR_0_1)


def exchange_warnings(report: ExchangeReport) -> Iterator[str]:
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
