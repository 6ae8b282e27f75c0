"""Prints what has become of keys, or what an act would make of them."""

from collections.abc import Sequence

from node.api.calls.members import KeyEnd, KeyStanding
from node.api.calls.rows import Author
from node.app.admin.acts import ChangedLogRow, LogEffects
from node.app.admin.departures import LeftBehind
from node.cli.terminal.output import alarm, red, say, say_lines, say_row, table
from node.text.cut_list import cut_list
from node.text.formatting import last_heard, when
from node.text.i18n import _
from protocol import list_limits


def say_returning(people: Sequence[Author]) -> None:
    """Warn that these revoked keys become valid again."""
    if people:
        text = _(
            "This cancels the revocation of {names}: they can read and write again. Revoke them again right "
            "afterwards: hamkor revoke"
        )
        say(
            red(
                text.format(
                    names=", ".join(f"{owner['name']} ({owner['agency']}, {owner['key'][:12]})" for owner in people)
                )
            )
        )


def describe_cutoff(last_id: bytes | None) -> str:
    """Say where a log will end. The entry is named by its id, because its number counts from 0."""
    if last_id is None:
        return _("no entry stays valid")
    return _("its last valid entry is {id}").format(id=last_id.hex()[:12])


def say_moved(losses: Sequence[ChangedLogRow], *, supposed: bool = False) -> None:
    """Print what becomes of each log. With `supposed`, say what would happen, for a command that signs nothing."""
    if not losses:
        say("  " + _("this ends no logs"))
        return
    falls, ends = (
        (_("would be invalid"), _("would be revoked")) if supposed else (_("becomes invalid"), _("will be revoked"))
    )
    table(
        (_("key"), _("rank"), _("who"), _("stays"), _("becomes void"), _("certificate")),
        [
            (
                row["key"][:12],
                _(row["rank"]),
                row["name"],
                row["stays"],
                row["void"],
                falls if not row["certified"] else ends if row["ended"] else _("stays"),
            )
            for row in losses[: list_limits.DETAIL_ROWS]
        ],
    )
    say_lines(cut_list(losses, list_limits.DETAIL_ROWS).lines())


def ended_words(ended: KeyEnd | None) -> str:
    """Return a phrase that says where a log was ended, by whom and when; "" if it was not."""
    if ended is None:
        return ""
    revoker = ended["by"]["name"] if ended["by"] is not None else _("the council")
    if ended["seq"] is None:
        return _("no entry is valid (by {who}, {time})").format(who=revoker, time=when(ended["time_ms"]))
    if ended["seq"] == 0:
        return _("after its first entry (by {who}, {time})").format(who=revoker, time=when(ended["time_ms"]))
    text = _("after its first {count} entries (by {who}, {time})")
    return text.format(count=ended["seq"] + 1, who=revoker, time=when(ended["time_ms"]))


def key_warning_lines(item: KeyStanding) -> list[str]:
    """Return a warning for each problem with a key: revoked, forked, of a foreign unit, or with invalid entries."""
    lines: list[str] = []
    name = f"{item['name'] or '-'} ({item['key'][:12]})"
    if item["ended"] is not None:
        reason = f": {item['ended']['reason']}" if item["ended"]["reason"] else ""
        lines.append(red(_("{who}: revoked, {how}").format(who=name, how=ended_words(item["ended"])) + reason))
    if item.get("claims"):
        lines.append(
            red(
                _("{who}: certified for {unit}, but cannot act for it: the unit belongs to another agency").format(
                    who=name, unit=item["claims"]
                )
            )
        )
    if item["rank"] == "uncertified":
        lines.append(red(_("{who}: none of its certificates is valid any longer").format(who=name)))
    if item["forked_at"] is not None:
        lines.append(
            red(
                _("{who}: signed two different entries with number {seq} (hamkor forks)").format(
                    who=name, seq=item["forked_at"]
                )
            )
        )
    counts = {"void": item["void"], "disputed": item["disputed"], "uncertified": item["uncertified"]}
    message = _("{who}: {count} entries are {state}")
    return lines + [
        red(message.format(who=name, count=count, state=_(state))) for state, count in counts.items() if count
    ]


def say_effects(effects: LogEffects) -> None:
    """Print what becomes of each log, and warn of revoked keys that become valid again."""
    say_moved(effects.losses)
    say_returning(effects.reinstated)


def say_left_behind(units: Sequence[LeftBehind], *, is_revocation: bool) -> None:
    """Print what stays with each unit that somebody leaves, and which of its nodes may have unsent work."""
    for left_work in units:
        unit = left_work["unit"]
        if left_work["dissolved"]:
            alarm(_("No officer will serve in {unit} any more.").format(unit=unit))
        lists = (
            (_("Exhibits that stay with {unit}: {count}"), left_work["exhibits"]),
            (_("Handovers to or from {unit} that are pending: {count}"), left_work["handovers"]),
            (_("Questions and alerts to or from {unit} that are open: {count}"), left_work["questions"]),
        )
        for heading, work in lists:
            if work["count"]:
                say(heading.format(unit=unit, count=work["count"]))
            for row in work["rows"]:
                say_row(f"  {row['short']}  {row['summary']}")
            if work["count"] > len(work["rows"]):
                say("  " + _("and {count} more").format(count=work["count"] - len(work["rows"])))
        if left_work["marked_exhibits"]:
            text = _("Marked exhibits were not checked. To see whether {unit} holds any: {command}")
            say(text.format(unit=unit, command="hamkor evidence list --why …"))
        if left_work["dissolved"] and left_work["exhibits"]["count"]:
            say(_("A coordinator of an agency that served there can hand the exhibits on: hamkor evidence give"))
        if left_work["sealed_unread"]:
            say(_("This node cannot read some sealed records, so they are not in these lists."))
        for node in left_work["not_heard"]:
            text = (
                _("{heard}. Whatever this key signed there and has not sent yet will be void.")
                if is_revocation
                else _("{heard}. What is written there before this change arrives still belongs to {unit}.")
            )
            alarm(text.format(heard=last_heard(node), unit=unit))
