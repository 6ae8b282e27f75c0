"""Prints who read marked records, and who knew about something."""

from typing import Final, cast

from node.api.calls.auditing import KnowledgeAnswer, KnowledgeEvent, NamingRecord
from node.api.calls.readings import ConsultationsAnswer, LoggedReading, ReadingRow
from node.cli.terminal.output import red, say
from node.text.formatting import abbreviate_list, when, who_of
from node.text.i18n import _, noted
from node.text.labels import step_label, type_label
from node.text.summaries import describe_comparison
from protocol import list_limits

_EVENTS: Final = {
    "wrote": noted("wrote {id}"),
    "received": noted("received {id}"),
    "acknowledged": noted("acknowledged {id}"),
    "read": noted("read {id}"),
}
_DOUBTS: Final = {
    "removed": noted("the text that they saw no longer named {target}"),
    "dated_before": noted("dated before the record named {target}"),
    "not_shown": noted("the entries here do not show that they had the step that names {target}"),
}


def print_readings(answer: ConsultationsAnswer) -> None:
    """Print who read which records, each with the purpose on a second line."""
    for row in (*answer["pending"], *answer["rows"]):
        say(f"{when(row['time_ms'])}  {_name_reader(row)}  {row['command']}  {_name_read(row)}  " + _describe_node(row))
        say("    " + row["why"].replace("\n", " "))
        _print_repetitions(row)


def _name_read(row: ReadingRow) -> str:
    if row.get("may_have_held"):
        return _("may have held this record")
    records = abbreviate_list([record["short"] for record in row["records"]], list_limits.READ_RECORDS)
    if "held_up_to_ms" in row:
        return _("{records} and other records").format(records=records)
    return records or _("searched, and found nothing")


def _print_repetitions(row: ReadingRow) -> None:
    if "count" in row:
        say("    " + _("times since {time}: {count}").format(time=when(row["first_ms"]), count=row["count"]))


def print_knowledge(target: str, answer: KnowledgeAnswer) -> None:
    """Print the records that name a target, and a line for each event."""
    for first in answer.get("agencies", ()):
        read = (
            _("no reading is on record")
            if first["read_ms"] is None
            else _("first read {time}").format(time=when(first["read_ms"]))
        )
        say(f"{first['agency']}: " + _("first held {time}").format(time=when(first["held_ms"])) + f"; {read}")
    chained_count = sum(record.get("by_chain", False) for record in answer["records"])
    say(_("records that name {target}: {count}").format(target=target, count=len(answer["records"]) - chained_count))
    if chained_count:
        say(_("alerts that updates and cancellations connect with them: {count}").format(count=chained_count))
    shown_ids = {short for event in answer["events"] for short in event["records"]}
    for record in answer["records"]:
        if record["short"] in shown_ids:
            say(_describe_record(record))
    for event in answer["events"]:
        _print_event(event)
        if doubt := _DOUBTS.get(event.get("doubt", "")):
            say("    " + _(doubt).format(target=target))


def _describe_record(record: NamingRecord) -> str:
    parts = [record["short"], type_label(record["type"]), record["marked"]]
    if record["similar"] or "comparison" in record:
        parts.append(describe_comparison(record))
    if step_ids := record.get("named_by"):
        parts.append(_("names it since step {id}").format(id=step_ids[0][:7]))
    if updated_ids := record.get("updates"):
        parts.append(_("updates {id}").format(id=", ".join(updated_ids)))
    if cancelled_ids := record.get("cancels"):
        parts.append(_("cancels {id}").format(id=", ".join(cancelled_ids)))
    if "ended" in record:
        parts.append(_(record["ended"]))
    return "".join(f"  {part}" for part in parts if part) + _format_status(record["status"])


def _print_event(event: KnowledgeEvent) -> None:
    time, action = when(event["time_ms"]), _(_EVENTS[event["what"]])
    if event.get("of_end"):
        action = _("received the end of {id}")
    elif "reading" in event and event["reading"].get("may_have_held"):
        action = _("made a copy that may have held {id}")
    action = action.format(id=abbreviate_list(event["records"], list_limits.READ_RECORDS))
    if (reading := event.get("reading")) is not None:
        say(f"{time}  {_name_reader(reading)}  {action}  " + _describe_node(reading))
        say(f"    {reading['command']}: " + reading["why"].replace("\n", " "))
        _print_repetitions(reading)
    elif event["who"] is not None:
        how = _("by then, says its checkpoint") if event["how"] == "checkpoint" else ""
        if event["what"] == "wrote" and event["how"] != "record":
            how = step_label(event["how"])
        line = f"{time}  {who_of({'author': event['who']})}  {action}" + (f" ({how})" if how else "")
        say(line + _format_status(event["status"]))


def _name_reader(row: ReadingRow) -> str:
    if (officer := row["officer"]) is None:
        return row["user"]
    template = "{name} ({account})" if row["signed"] else _("{account}, as {name} without a signature")
    return template.format(account=row["user"], name=officer["name"] or officer["key"][:12])


def _describe_node(row: ReadingRow | LoggedReading) -> str:
    if "node" not in row:
        return _("through this node") + red("  " + _("not yet written to the node's log"))
    logged = cast("LoggedReading", row)
    node = f"{logged['node']['agency']}/{logged['node']['name']}"
    return _("through {node}").format(node=node) + _format_status(logged["status"])


def _format_status(status: str) -> str:
    return "" if status == "ok" else red(f"  [{_(status)}]")
