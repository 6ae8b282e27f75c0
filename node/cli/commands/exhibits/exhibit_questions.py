"""What `hamkor evidence` asks at a terminal: which exhibit, to whom, the seal and the mass."""

import re
from typing import Final

from keys.errors import UsageError
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.records import RecordRequest
from node.api.request import send
from node.api.row_duties import pending_gives
from node.app.case_contents.exhibit_condition import ExhibitCondition
from node.app.core.interaction import Unranked, agreed, can_ask, choose, new_action
from node.app.core.results import WriteResult
from node.app.exhibits.exhibits import can_give, list_exhibits, list_gives_to_call_off, takeable_gives
from node.app.forms.defaults import other_units
from node.app.forms.dotted_amounts import settle_amount
from node.app.forms.item_lines import parse_grams
from node.app.forms.questions import Answers
from node.app.writing.target import Target, target_of
from node.cli.terminal.output import alarm, note, terminal_width
from node.cli.terminal.prompt import line, needed
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import print_cut_notice
from node.cli.views.written import print_ids
from node.system.clock import wall_ms
from node.text.cut_list import cut_list
from node.text.formatting import fit, masked_text
from node.text.i18n import _, translate
from node.text.labels import amount_text
from protocol import list_limits
lazy from node.cli.commands.write.form import write_form

_TRAILING_ID: Final = re.compile(r"(.+) ([0-9a-fA-F]{4,64})")
NO_DEFAULTS: Final = ExhibitCondition("", "")


def register_exhibit(session: TerminalSession, seizure: Target | None = None) -> int | WriteResult:
    """Fill in the form of a new exhibit."""
    answers = Answers("evidence", began_ms=wall_ms())
    if seizure is not None:
        answers.lines["record"], answers.values["record"] = [seizure.record.hex()[:10]], [seizure.record.hex()]
    return write_form(session, answers)


def split_trailing_id(
    session: TerminalSession, id_: str | None, seal: str | None, mass: str | None
) -> tuple[str | None, str | None, str | None]:
    """Return (id, seal, mass), taking a missing id from the end of an option if a record has that id.

    In `--seal A1 3fa9c1d` the last word is the id, but in `--seal A 004411` it is not.
    """
    for text in (mass, seal) if id_ is None else ():
        match = _TRAILING_ID.fullmatch(text or "")
        if match and send(session, RecordRequest(prefix=match[2].lower())):
            return (match[2], seal, match[1]) if text is mass else (match[2], match[1], mass)
    return id_, seal, mass


def choose_exhibit(session: TerminalSession, id_: str | None, *, giving: bool) -> str:
    """Return the id of the exhibit that is meant. With no id, or that of a seizure, offer a menu. Raises UsageError."""
    seizure = target_of(session, id_) if id_ is not None and can_ask() else None
    if id_ is not None and (seizure is None or seizure.type != "seizure"):
        return id_
    exhibits = _list_held(session, seizure) if giving else _list_takeable(session, seizure)
    listed = cut_list(exhibits, list_limits.MENU_ROWS, "hamkor evidence list --all")
    print_cut_notice(listed)
    offered = listed.rows
    if offered:
        options = [fit(_menu_text(exhibit), terminal_width() - 12) for exhibit in offered]
        options += [_("register another")] if giving else []
        index = choose(_("Which exhibit?"), options if len(offered) == 1 else Unranked(options))
        if index < len(offered):
            return offered[index]["id"]
    elif giving:
        note(_("Your unit holds no exhibit from this seizure.") if seizure else _("Your unit holds no exhibit."))
    else:
        raise UsageError("no exhibit is waiting for your unit; to see all exhibits: hamkor evidence list")
    with new_action():  # the handover that follows has questions of its own
        registered = register_exhibit(session, seizure) if offered or agreed(_("Register one now?")) else None
    if not isinstance(registered, WriteResult) or not registered.ids:
        raise UsageError("nothing was handed over")
    print_ids(session, registered)
    print_notices(registered.notices)
    return registered.ids[0].hex()


def _list_held(session: TerminalSession, seizure: Target | None = None) -> list[ExhibitRow]:
    return [exhibit for exhibit in list_exhibits(session, seizure) if can_give(session, exhibit)]


def _list_takeable(session: TerminalSession, seizure: Target | None) -> list[ExhibitRow]:
    exhibits = list_exhibits(session, seizure)
    gives = takeable_gives(exhibits)
    return [exhibit for exhibit in exhibits if exhibit["id"] in gives]


def choose_held_exhibit(session: TerminalSession) -> str:
    """Offer the exhibits that the officer's unit holds, and return the id of one. Raises UsageError."""
    held_exhibits = _list_held(session)
    if not held_exhibits:
        raise UsageError("Your unit holds no exhibit.")
    listed = cut_list(held_exhibits, list_limits.MENU_ROWS, "hamkor evidence list --all")
    print_cut_notice(listed)
    options = [fit(_menu_text(exhibit), terminal_width() - 12) for exhibit in listed.rows]
    return listed.rows[choose(_("Which exhibit?"), options if len(options) == 1 else Unranked(options))]["id"]


def choose_exhibit_handover(session: TerminalSession, step: str) -> str:
    """Offer the handovers that the officer may withdraw or decline, and return the id of one. Raises UsageError."""
    handovers = [(row, give) for row in list_exhibits(session) for give in list_gives_to_call_off(row, step)]
    if not handovers:
        raise UsageError("no handover is pending")
    listed = cut_list(handovers, list_limits.MENU_ROWS, "hamkor evidence list --all")
    print_cut_notice(listed)
    options = [
        f"{row['object']}, {row['exhibit_no']}, " + _("given to {unit}").format(unit=give.get("to", "-"))
        for row, give in listed.rows
    ]
    index = choose(_("Which exhibit?"), Unranked([fit(option, terminal_width() - 12) for option in options]))
    return listed.rows[index][1]["id"]


def ask_receiver(session: TerminalSession) -> str:
    """Ask who gets an exhibit: a unit of the network, or anybody by name."""
    units = other_units(session)
    index = choose(_("To whom?"), Unranked([*(title for _unit, title in units), _("somebody else")]))
    return units[index][0] if index < len(units) else needed(_("To whom?"))


def ask_condition(
    session: TerminalSession,
    seal: str | None,
    mass: str | None,
    defaults: ExhibitCondition = NO_DEFAULTS,
    *,
    needs_mass: bool = True,
) -> ExhibitCondition:
    """Return the seal and the mass that the command line gives, asking for those that it lacks.

    A person is also asked what an ambiguous mass such as "2.410" means. A script's mass stays as it is.
    """
    if seal is None:
        seal = _ask_line(_("Seal number?"), defaults.seal_no)
    if mass is None:
        return ExhibitCondition(seal, _ask_mass(session, defaults.mass_g, is_needed=needs_mass) if can_ask() else "")
    return ExhibitCondition(seal, read_grams(session, "net_mass_g", mass))


def read_grams(session: TerminalSession, field: str, text: str) -> str:
    """Return a typed mass in grams, and keep its words for the summary. A script's mass is read later."""
    session.writing.typed_words[field] = text
    return parse_grams(text) if can_ask() else settle_amount(session, "mass_g", text)


def _ask_mass(session: TerminalSession, default_g: str, *, is_needed: bool) -> str:
    """Ask until the answer is a mass, and return it in grams. One that is not needed may stay empty."""
    default_text = amount_text(default_g, "g") if default_g else ""
    while True:
        if is_needed:
            answer = _ask_line(_("Net mass? (in grams, or add kg)"), default_text)
        else:
            answer = line(f"  {_('Net mass, if it has been weighed? (in grams, or add kg)')} > ")
        try:
            return default_g if answer == default_text else read_grams(session, "net_mass_g", answer)
        except UsageError as error:
            alarm("  " + translate(error.told))


def _ask_line(question: str, default: str) -> str:
    """Ask for one line. Enter takes `default`; if that is empty, an answer is required."""
    return (line(f"  {question} [{default}] > ") or default) if default else needed(question)


def _menu_text(exhibit: ExhibitRow) -> str:
    if exhibit.get("masked"):
        return f"{exhibit['short']} {masked_text(exhibit)}"
    receivers = [_("given to {unit}").format(unit=give.get("to", "-")) for give in pending_gives(exhibit)]
    return ", ".join([str(exhibit["object"]), str(exhibit["exhibit_no"]), *receivers])
