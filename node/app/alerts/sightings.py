"""Reports that the target of an alert was seen or stopped. `node/app/writing/rules/sighting.py` has the rules."""

import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from keys.workplace import workplace_of
from ledger.search.language.person_comparison import describe_suspect
from ledger.search.language.target_parts import spell_person
from ledger.search.wanted_list import Sought, read_sought
from node.api.calls.search import FindRequest
from node.app.core.interaction import QuestionKind, accepts, notify
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import open_discreet_search
from node.app.reading.reader import open_reading
from node.app.subjects.prior_records import describe_other_names
from node.app.subjects.wanted import LoadedAlerts, WantingAlert, describe_left_out, load_wanted
from node.app.writing.namesakes import as_doubtful, identify_person
from node.app.writing.path import write_changes, write_step
from node.app.writing.read import read_step
from node.app.writing.target import Target, target_of
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import id_and_name
from node.text.record_state import sender_name
from node.text.summaries import describe_comparison, row_text
from protocol.codec import Value
lazy from node.requests.sealed.reader_names import compartment_text

_ID: Final = re.compile("[0-9a-f]{4,64}")
_NUMBER_CHARS_MAX: Final = 20


def report_sighting(session: Session, words: str, fields: Mapping[str, Value]) -> WriteResult:
    """Write a sighting on the alert with this id, or on each alert in force that wants this plate, phone or person.

    A plate such as 01a777bc is a possible id too, so the words are looked up first.
    """
    sought = _list_sought(words)
    loaded, matches, left_out = _compare_with_wanted(session, sought)
    identified, doubtful_names = _identify_people(session, loaded, sought)
    if identified != sought:
        sought, matches = identified, [alert for alert in loaded.compare(identified) if not alert.match.doubt]
        words = ", ".join(value.value for value in sought if value.kind != "runs")
    wanting = [alert for alert in matches if not alert.match.doubt]
    is_phone = words.isdigit() and any(sought_value.kind == "phone" for sought_value in sought)
    is_taken_for_id = not wanting and _ID.fullmatch(words) is not None and not (is_phone and matches)
    if is_taken_for_id and not any(sought_value.kind in ("plate", "phone") for sought_value in sought):
        matches, left_out = [], []
    for notice in [*(_describe_match(words, alert) for alert in matches), *left_out]:
        notify(notice)
    if is_taken_for_id:
        return write_step(session, target_of(session, words, "alert"), "sighting", fields)
    if not wanting:
        raise UsageError(
            "no alert in force that could be searched wants {target}; nothing was written",
            target=words,
            hint=translatable("give the alert's id instead; see: {command}", command="hamkor alert list"),
        )
    alerts = [target_of(session, alert.row["id"], "alert") for alert in wanting]
    remark = [name for name in ("text", "target") if fields.get(name)]  # a target of one's own is free text too
    # The text may answer a protected alert that only possibly wants the target, and on which nothing is written.
    protected = (row for row, match in matches if remark and match.doubt and (row["marked"] or row.get("sealed")))
    passed_over = [target_of(session, row["id"], "alert") for row in protected]
    without_text = _list_alerts_without_text(session, alerts, passed_over, loaded.marked_left_out) if remark else []
    other_fields = {name: value for name, value in fields.items() if name not in remark}
    targets = _choose_targets(loaded, sought) if len(alerts) + len(passed_over) > 1 else {}
    certain = loaded.compare(value for value in sought if value.value not in doubtful_names) if doubtful_names else ()
    certain_ids = {row["id"] for row, match in certain if not match.doubt}
    steps = []
    for alert in alerts:
        target = targets.get(alert.record.hex(), words)
        stated = other_fields if alert in without_text else fields
        typed = signed = {"target": target, **stated}
        if doubtful_names and alert.record.hex() not in certain_ids:
            signed = as_doubtful(session, doubtful_names[0], typed)
        step = read_step(session, alert, "sighting", signed)
        steps.append(replace(step, typed=typed, has_settled_targets="target" not in stated))
    return write_changes(session, steps).with_notices(*map(_describe_missing_text, without_text))


def _identify_people(
    session: Session, loaded: LoadedAlerts, sought: Sequence[Sought]
) -> tuple[list[Sought], list[str]]:
    """Return the same with each name as the officer narrows it down, and the names that still fit several people."""
    identified, doubtful = list[Sought](), list[str]()
    for value in sought:
        name = value.value
        if value.kind == "name":
            if narrowed := identify_person(session, name, loaded.list_people(value)):
                name = narrowed
            else:
                doubtful.append(name)
        identified.append(value._replace(value=name))
    return identified, doubtful


def _list_sought(words: str) -> list[Sought]:
    """Return what the words name. Any others may be a nickname, unless they can only be an id."""
    if _ID.fullmatch(words) and len(words) > _NUMBER_CHARS_MAX:
        return []
    sought = read_sought(words)
    return sought if any(value.kind != "runs" for value in sought) else [Sought("name", words), *sought]


def _choose_targets(loaded: LoadedAlerts, sought: Sequence[Sought]) -> dict[str, str]:
    """Return for each alert the typed words that it wants. The others may be what only a sealed alert wants."""
    targets: dict[str, list[str]] = {}
    for sought_value in sought:
        text = spell_person(describe_suspect(sought_value.value)) if sought_value.kind == "name" else sought_value.value
        for row, match in loaded.compare([sought_value]):
            if not match.doubt:
                targets.setdefault(row["id"], []).append(text)
    return {alert_id: ", ".join(dict.fromkeys(texts)) for alert_id, texts in targets.items()}


def _compare_with_wanted(
    session: Session, sought: Sequence[Sought]
) -> tuple[LoadedAlerts, list[WantingAlert], list[Notice]]:
    """Return the loaded alerts and their matches, and say which were left out or have another name of the person."""
    with open_reading(session) as node, open_discreet_search(session, node) as search:
        if session.purpose() and _has_sealed_alerts(node):  # which alert is meant is known only after the search
            session.memory.purpose_use.is_about_sealed = True
        alerts = load_wanted(search, sought)
        left_out = describe_left_out(search, alerts)
        matches = alerts.compare(sought)
        own_rows = [alert.row for alert in matches]
        for notice in describe_other_names(
            search, {sought_value.value: own_rows for sought_value in sought if sought_value.kind == "name"}
        ):
            if notice.is_alarm and notice.records:  # an alert; the officer must say that it is the same person
                command = f"hamkor alert sighting {notice.records[0][:7]} …"
                left_out.append(replace(notice, advice=_("To report to it too: {command}").format(command=command)))
        if node.coverage.locked:
            left_out.append(
                Notice(_("your sealed records were NOT searched, because your key is locked"), kind="not_compared")
            )
    return alerts, matches, left_out


def _has_sealed_alerts(node: Node) -> bool:
    """Return whether the officer can read a sealed alert that has not expired. Nothing marked is read for that."""
    request = FindRequest(words="type:alert", unexpired_alerts=True, brief_fields=["kind"])
    return any(row.get("sealed") for row in find_all(node, request)["hits"])


def _describe_match(words: str, alert: WantingAlert) -> Notice:
    row = alert.row
    if not alert.match.doubt:
        text = id_and_name(row["short"], row_text(row))
        return Notice(_("To {unit}, in reply to: {text}").format(unit=sender_name(row), text=text))
    command = f"hamkor alert sighting {row['short']} …"
    if alert.match.doubt == "text":  # or else the report would be about the alert's own target
        command += f" --target {shlex.quote(words)}"
    text = _("Nothing is written on alert {id}, which only possibly wants {target} ({why}): {text}")
    return Notice(
        text.format(id=row["short"], target=words, why=describe_comparison(row), text=row_text(row)),
        _("To report to it too: {command}").format(command=command),
        is_alarm=True,
        kind="possibly_wanted",
        records=(row["id"],),
    )


def _list_alerts_without_text(
    session: Session, alerts: Sequence[Target], passed_over: Sequence[Target], marked_left_out: int
) -> list[Target]:
    """Return the alerts that do not get the remark. If they may differ in protection, only its writer can tell.

    A person may have read a marked alert a moment ago, and now answer it without giving the purpose again.
    """
    do_differ = len({(alert.marked, alert.audiences) for alert in (*alerts, *passed_over)}) > 1
    if do_differ:
        notify(Notice(_("These alerts have different readers or marks. Each is told what happened, when and where.")))
    elif marked_left_out:
        text = _("If your text answers a marked alert, say no, and report again with a purpose.")
        notify(Notice(text, is_alarm=True))
    else:
        return []
    question = _("Write your text on alert {id} from {unit} too? {readers}")
    return [
        alert
        for alert in alerts
        if not accepts(
            session,
            QuestionKind.WIDER_READERS,
            question.format(id=alert.short, unit=workplace_of(alert), readers=_describe_readers(alert)),
        )
    ]


def _describe_readers(alert: Target) -> str:
    readers = _("Every agency will read it.")
    if alert.mine is not None:
        names = sorted(compartment_text(alert.mine.sealed.held, audience) for audience in alert.audiences)
        readers = _("It is sealed for {readers}.").format(readers=", ".join(names))
    return f"{readers} [{alert.marked}]" if alert.marked else readers


def _describe_missing_text(alert: Target) -> Notice:
    text = _("Your text was NOT written on alert {id}, since the alerts differ in readers or marks. {readers}")
    return Notice(
        text.format(id=alert.short, readers=_describe_readers(alert)),
        _("To add it: {command}").format(command=f"hamkor comment {alert.short} …"),
        kind="text_left_out",
        records=(alert.record.hex(),),
    )
