"""Works out what an update keeps of the alerts that it replaces, and describes what it changes."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import REVIEWED
from ledger.records.field_values import expiry_ms, names
from ledger.records.handling import handling_level, with_mark
from ledger.search.reviews import asked_ms
from node.app.alerts.alert_ends import AlertChain
from node.app.core.session import Session
from node.app.news.reviews import load_usual_review_ms
from node.app.writing.shown import notify_once
from node.app.writing.target import Target
from node.text.changes import change_lines
from node.text.i18n import _
from node.text.labels import is_bookkeeping, label
from node.text.notices import Notice
from protocol.codec import Value
from protocol.limits import NEVER_MS

_PRECEDENCES: Final = (None, "routine", "priority", "immediate", "flash")


def list_replaced_alerts(session: Session, chain: AlertChain, *, with_crossed: bool = True) -> list[Target]:
    """Return the alerts of a chain that are not ended, the named one first. Raises UsageError if there is none.

    `with_crossed` adds the named one if its end has crossed a change. It is replaced again, like a rival update.
    """
    short, members = chain.named.record.hex()[:7], [row for row in chain.latest if not row["cause"]]
    if not members:
        is_retracted = chain.members[chain.named.record.hex()]["is_retracted"]
        raise UsageError(
            "alert {id} is no longer in force, so it cannot be updated; nothing was written",
            id=short,
            hint=translatable(
                "send a new alert, or put this one back in force: {command}",
                command=f"hamkor {'retract' if is_retracted else 'alert cancel'} {short} --undo",
            ),
        )
    alerts = [chain.load(session, row) for row in members]
    alerts.sort(key=lambda alert: (alert is not chain.named, alert.record))
    alerts = _list_mergeable(session, chain.named, alerts)
    return [*alerts, chain.named] if with_crossed and chain.named.crossed and chain.named.end_cause else alerts


def _list_mergeable(session: Session, named: Target, rivals: Sequence[Target]) -> list[Target]:
    """Return the rivals that are plain or have the first one's readers. Merging others could spread a secret."""
    mergeable_audiences = {rivals[0].audiences, frozenset()}
    others = [alert for alert in rivals if alert.audiences not in mergeable_audiences]
    if len({alert.audiences for alert in rivals}) > 1 and rivals[0] is not named:
        ids = ", ".join(alert.short for alert in rivals)
        raise UsageError("the updates {ids} have different readers; say which one to update", ids=ids)
    text = _("The update {id} has other readers, so it stays in force. To end it alone, retract it.")
    notify_once(session, (Notice(text.format(id=alert.short), is_alarm=True) for alert in others))
    return [alert for alert in rivals if alert.audiences in mergeable_audiences]


def list_kept_fields(alerts: Sequence[Target]) -> dict[str, Value]:
    """Return the fields with which an update begins. Where officers disagree, nobody and nothing is dropped.

    It has all targets, addressees, tags and links, the latest end, the highest precedence and every mark. Any other
    field is as the first alert has it.
    """
    versions = [version for alert in alerts for version in _list_versions(alert)]
    fields = {name: value for version in reversed(versions) for name, value in version.items()}
    fields = {name: value for name, value in fields.items() if not name.startswith("import_") and name != "kind"}
    for name in ("targets", "to"):
        fields[name] = [*dict.fromkeys(text for version in versions for text in names(version.get(name)))]
    fields["valid_until"] = max(versions, key=lambda version: expiry_ms("alert", version) or NEVER_MS).get(
        "valid_until"
    )
    fields["precedence"] = max((version.get("precedence") for version in versions), key=_rank_precedence)
    fields["handling"] = _join_handlings([version.get("handling") for version in versions])
    if any(version.get("status") == "actual" for version in versions):
        fields["status"] = "actual"
    fields["tags"] = [*sorted({tag for alert in alerts for tag in alert.tags})]
    fields["links"] = _list_kept_links(alerts)
    return {name: value for name, value in fields.items() if value not in (None, [])}


def without_past_review_day(handling: Value, now_ms: int) -> Value:
    """Return the `handling` of an update. It renews its alert, so it must not be overdue from the start."""
    due_ms = asked_ms(handling)
    if not isinstance(handling, dict) or due_ms is None or due_ms > now_ms:
        return handling
    return {name: part for name, part in handling.items() if name != "review_at"} or None


def find_kept_review_ms(session: Session, alerts: Sequence[Target], update: Mapping[str, Value]) -> int | None:
    """Return the day until which a review has kept a replaced alert, if the update would be due before that."""
    stated_days = [alert.review_ms for alert in alerts if alert.review_ms and REVIEWED in alert.live]
    if not stated_days or asked_ms(update.get("handling")) or alerts[0].agency != session.key[1].agency:
        return None
    return max(stated_days) if max(stated_days) > load_usual_review_ms(session, alerts[0]) else None


def describe_update(session: Session, alerts: Sequence[Target], update: Mapping[str, Value]) -> Iterator[str]:
    """Yield a line for each field in which an update differs from an alert that it replaces."""
    is_masked = any(alert.marked for alert in alerts) and not session.purpose()  # the update has the values of all
    for alert in alerts:
        yield _("This replaces alert {id}. What is not listed here stays as it is:").format(id=alert.record.hex()[:7])
        before = list_kept_fields([alert])
        changed = [name for name in {**before, **update} if before.get(name) != update.get(name)]
        changed = [name for name in changed if name not in ("kind", "links") and not is_bookkeeping(name)]
        if "valid_until" in changed and handling_level(before.get("handling")) == handling_level(
            update.get("handling")
        ):
            changed = [name for name in changed if name != "handling"]  # the day of its review follows its end
        if is_masked:
            yield from (f"  {label(name)}" for name in changed)
        else:
            lines = change_lines(*({name: fields.get(name) for name in changed} for fields in (before, update)))
            yield from (f"  {line}" for line in lines)


def _list_versions(alert: Target) -> Iterator[dict[str, Value]]:
    """Yield an alert's fields as they count, and then with each other value of a field that is in conflict."""
    yield alert.values
    for name, sides in alert.conflicting.items():
        if name != "retracted":
            yield from (alert.values | {name: value} for _step, value in sides)


def _list_kept_links(alerts: Sequence[Target]) -> list[Value]:
    """Return the links that the alerts' own agency has made, except those that join them to their chain."""
    links = {(link["relation"], link["to"]) for alert in alerts for link in alert.links if alert.agency in link["by"]}
    return [{"to": to, "relation": how} for how, to in sorted(links) if how not in ("updates", "cancels")]


def _rank_precedence(precedence: Value) -> int:
    return _PRECEDENCES.index(precedence) if precedence in _PRECEDENCES else 0


def _join_handlings(handlings: Sequence[Value]) -> Value:
    """Return the first of these `handling` values, with the strictest level and all the codes of any of them."""
    first = next((handling for handling in handlings if isinstance(handling, dict)), None)
    return with_mark(first, handling_level(*handlings)) or None
