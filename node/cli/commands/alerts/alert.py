"""`hamkor alert`: alerts to units, and who has received and read each."""

from typing import Any, Final

from keys.errors import UsageError
from node.api.calls.alerts import AlertRow, AlertsAnswer, AlertsRequest
from node.api.row_duties import units_owing
from node.api.row_state import is_in_force
from node.app.alerts.alert_ends import restore_alert
from node.app.alerts.alerts import cancellable_alerts, send_alert
from node.app.alerts.wanted_lists import acknowledge_list, find_owed_list
from node.app.core.interaction import Unranked, agreed, ask_text, can_ask, choose
from node.app.core.results import WriteResult
from node.app.core.typed_text import text_of
from node.app.forms.fields import parse_fields
from node.app.presentation.steps import acknowledge
from node.app.questions.sending import Audience, stated_fields
from node.cli.commands.boards import (
    ShortList,
    add_all,
    audience_of,
    choose_id,
    first_in_sight,
    is_shortened,
    joined_words,
    option_fields,
    print_board,
    print_unauthorised_steps,
    waiting_rows,
)
from node.cli.parsing.adapter import Adapter
from node.cli.parsing.arguments import (
    Commands,
    Each,
    Parser,
    add_id_or_choice,
    add_key,
    add_more_fields,
    add_sealed,
    add_text,
    add_why,
    command,
    subcommands,
)
from node.cli.parsing.options import add_hit
from node.cli.terminal.output import say_lines, table
from node.cli.terminal.row_lines import row_lines
from node.cli.terminal.session import TerminalSession
from node.cli.views.news_lines import row_text
from node.system.clock import wall_ms
from node.text.formatting import obstacle_text, when, who_of
from node.text.i18n import _
from protocol import list_limits
lazy from node.app.alerts.sightings import report_sighting
lazy from node.cli.parsing.choices import name_choice

_OUTCOMES: Final = ("seen", "stopped")


def declare(parser: Parser) -> None:
    commands = subcommands(parser)
    parser.unknown_subcommand_message = _(
        'type send, cancel, ack, sighting or list after alert. To send an alert: hamkor alert send --to UNIT "TEXT"'
    )
    if can_ask():
        commands.required = False
        parser.set_defaults(run=Adapter(alert_dialogue), typed="alert send", hit="auto")

    sub = command(
        commands,
        "send",
        alert_send,
        _("send an alert to units"),
        "hamkor alert send --to imt-1 --to imt-3 --target 01B204CA 'Stop and search; fuel tanks.'",
    )
    add_text(sub, "instruction", is_optional=True)
    sub.add_argument("--to", action=Each, default=[], metavar="UNIT,...", help=_("units, or all"))
    sub.add_argument("--headline")
    sub.add_argument("--status", choices=("actual", "exercise", "test"))
    sub.add_argument("--target", action="append", default=[], metavar="TEXT", help=_("a plate, phone or name"))
    sub.add_argument(
        "--drop-target",
        action="append",
        default=[],
        metavar="TEXT",
        help=_("with --update: end the search for this target"),
    )
    sub.add_argument("--until", metavar="TIME", help=_("when the alert expires: tomorrow, 2 days, a date or a time"))
    one_of = sub.add_mutually_exclusive_group()
    one_of.add_argument("--update", metavar="ID", help=_("replace this alert; what you do not give stays as it is"))
    one_of.add_argument("--cancel", metavar="ID", help=_("cancel this alert"))
    sub.set_defaults(fields=[])
    add_why(sub)
    add_sealed(sub)
    add_hit(sub)
    add_key(sub)

    sub = command(
        commands, "cancel", alert_cancel, _("cancel an alert"), "hamkor alert cancel 3fa9c1d 'The car is found'"
    )
    add_id_or_choice(sub)
    add_text(sub, "reason", is_optional=True)
    sub.add_argument("--undo", action="store_true", help=_("put the alert back in force"))
    add_sealed(sub)
    add_key(sub)

    sub = command(commands, "ack", alert_ack, _("acknowledge an alert for your unit"), "hamkor alert ack 3fa9c1d")
    add_id_or_choice(sub)
    sub.add_argument("--list", dest="whole_list", action="store_true", help=_("and all other rows of its wanted list"))
    add_more_fields(sub)

    _declare_sighting(commands)

    sub = command(
        commands, "list", alert_list, _("list alerts by unit: delivered, read, acknowledged"), "hamkor alert list"
    )
    add_all(sub)
    add_why(sub)


def _declare_sighting(commands: Commands) -> None:
    sub = command(
        commands,
        "sighting",
        alert_sighting,
        _("report that a wanted target was seen or stopped"),
        "hamkor alert sighting 01B204CA stopped --place 'Boysun post' 'Two men in the cab'",
    )
    if_present: dict[str, Any] = {"nargs": "?"} if can_ask() else {}
    wanted_help = _("the alert's id, or the plate, phone or name that it wants")
    sub.add_argument("wanted", metavar="ID|TARGET", help=wanted_help, **if_present)
    sub.add_argument("outcome", choices=_OUTCOMES, **if_present)
    add_text(sub, "remark", text=_("remark"), is_optional=True)
    sub.add_argument("--target", metavar="TEXT", help=_("a plate, phone or name"))
    sub.add_argument("--place", metavar="TEXT")
    sub.add_argument("--position", metavar="POINT", help=_("a town, or coordinates such as 38.41, 67.96"))
    sub.add_argument("--at", metavar="TIME", help=_("when it was seen (default: now)"))
    add_why(sub)
    add_key(sub)


def alert_send(
    session: TerminalSession,
    *,
    instruction: list[str],
    to: list[str],
    headline: str | None,
    status: str | None,
    target: list[str],
    drop_target: list[str],
    until: str | None,
    update: str | None,
    cancel: str | None,
    sealed: bool,
    fields: list[str],
) -> WriteResult:
    """Alert units, or with --update or --cancel replace or end an earlier alert."""
    if session.hit not in ("", "auto") and (update or cancel or not sealed):
        raise UsageError("--hit and --silent need a new alert with --sealed; to watch any target: hamkor hit --keep")
    if drop_target and not update:
        raise UsageError("--drop-target needs --update")
    return send_alert(
        session,
        joined_words(instruction),
        audience=audience_of(sealed=sealed),
        to=to,
        replaces=update,
        cancels=cancel,
        dropped=drop_target,
        fields=option_fields(fields, headline=headline, status=status, valid_until=until, targets=[*target]),
    )


def alert_dialogue(session: TerminalSession) -> WriteResult:
    """Send an alert, asking for its units and its text. This is `alert` alone at a terminal."""
    return send_alert(session, None, audience=Audience.NOT_CHOSEN)


def alert_cancel(
    session: TerminalSession, *, id_: str | None, reason: list[str], sealed: bool, undo: bool = False
) -> WriteResult:
    """End an alert. Without an id, offer those of the officer's agency that are in force."""
    if undo:
        if id_ is None:
            raise UsageError("which record? give the first digits of its id")
        return restore_alert(session, id_)
    if id_ is None:
        if_none = UsageError("no alert of your agency is in force")
        id_ = choose_id(_("Which alert?"), cancellable_alerts(session), if_none)
    return send_alert(session, joined_words(reason), audience=audience_of(sealed=sealed), cancels=id_)


def alert_ack(session: TerminalSession, *, id_: str | None, fields: list[str], whole_list: bool = False) -> WriteResult:
    """Acknowledge an alert. Without an id, offer those that wait for the officer's unit."""
    if id_ is None:
        id_ = choose_id(
            _("Which alert?"), waiting_rows(session, "alert"), UsageError("no alert is waiting for your unit")
        )
    if whole_list:
        return acknowledge_list(session, id_)
    owed = find_owed_list(session, id_) if session.is_answering and not fields else None
    if owed and agreed(_("Acknowledge the whole wanted list «{name}»? Rows: {size}").format(**owed)):
        return acknowledge_list(session, id_, size=owed["size"])
    return acknowledge(session, id_, "alert", fields=parse_fields(fields))


def alert_sighting(
    session: TerminalSession,
    *,
    wanted: str | None,
    outcome: str | None,
    remark: list[str],
    target: str | None,
    place: str | None,
    position: str | None,
    at: str | None,
) -> WriteResult:
    """Tell the sender of an alert that its target was seen, or also its addressees that it was stopped."""
    wanted = wanted or text_of((), _("Plate, phone or name?"))
    if outcome is None:  # this is the dialogue. A whole command asks for nothing but the signature
        options = Unranked(map(name_choice, _OUTCOMES))
        outcome = _OUTCOMES[choose(_("What has happened?"), options)]
        place = place or ask_text(_("Where? You may leave this empty")) or None
    fields = stated_fields(target=target, seen_at=at, place=place, position=position, text=joined_words(remark))
    return report_sighting(session, wanted, {"outcome": outcome, **fields})


def alert_list(session: TerminalSession, *, all_: bool = False) -> int:
    """List each alert, and how far it has come with each unit. Exit with 1 if there is none."""
    if not is_shortened(session, all_=all_):
        return print_board(session, AlertsRequest(), _print_alerts)
    short = ShortList("hamkor alert list --all", _urgency_of)
    return print_board(
        session,
        AlertsRequest(settled_max=list_limits.BOARD_ROWS, open_max=list_limits.BOARD_CANDIDATES),
        _print_alerts,
        short,
    )


def _urgency_of(alert: AlertRow) -> int | None:
    """Put the alerts that some unit must still acknowledge before the others that are in force."""
    if units_owing(alert):
        return 0
    return 1 if is_in_force(alert) else None


def _print_alerts(board: AlertsAnswer) -> None:
    for alert in first_in_sight(board["rows"]):
        head = f"{when(alert['time_ms'])}  {who_of(alert)}\n"
        say_lines(row_lines(alert, row_text(alert), wall_ms(), head=head))
        lines = []
        for unit in alert["units"]:
            times_ms = unit["delivered_ms"], unit["read_ms"], unit["acknowledged_ms"]
            delivered, read, acknowledged = ("-" if time_ms is None else when(time_ms) for time_ms in times_ms)
            if unit.get("changed_since"):
                acknowledged = _("changed since")
            lines.append(("    " + unit["unit"], delivered, read, obstacle_text(unit) or acknowledged))
        table(("    " + _("unit"), _("delivered"), _("read"), _("acknowledged")), lines)
        print_unauthorised_steps(alert)
