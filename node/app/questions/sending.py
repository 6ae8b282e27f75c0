"""What alerts, questions and answers have in common before they are signed: their addressees and their readers."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from enum import Enum, auto
from functools import wraps
from types import MappingProxyType
from typing import Final

from keys.errors import UsageError
from keys.workplace import workplace_of
from ledger.records.field_values import extract_message, time_ms
from node.app.core.interaction import DeclinedError, QuestionKind, accepts, ask_text, can_ask, choose, notify, planning
from node.app.core.results import DECLINED, WriteResult
from node.app.core.session import Session
from node.app.core.typed_text import text_to_sign
from node.app.forms.unit_match import means_every_unit
from node.app.writing.addressees import check_units
from node.app.writing.change import RecordChange
from node.app.writing.path import WriteBatch, write_changes
from node.app.writing.target import Target
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.labels import code_label
from node.text.notices import Notice
from node.text.prompter import current_prompter
from node.text.review import ReviewQuestion
from protocol.codec import Value
lazy from node.app.forms.end_times import parse_end
lazy from node.app.forms.unit_lookup import UnitNames

NO_FIELDS: Final[Mapping[str, Value]] = MappingProxyType({})


class Audience(Enum):
    """Whom the person has chosen as the readers of a message. A message about a sealed record is always sealed."""

    EVERY_AGENCY = auto()
    ADDRESSEES = auto()  # it is sealed for them
    NOT_CHOSEN = auto()  # they were offered no choice: every agency reads it, unless they object when they are told


def stated_fields(**fields: Value) -> dict[str, Value]:
    """Return the fields that are not None or empty."""
    return {name: content for name, content in fields.items() if content not in (None, [], "")}


def declined() -> WriteResult:
    """Return the result of an action to which the person said no."""
    return DECLINED.with_notices(Notice(_("nothing was changed; nothing was written")))


def unless_declined[**Arguments](action: Callable[Arguments, WriteResult]) -> Callable[Arguments, WriteResult]:
    """Make a result of the answer no. It has passed `message_text` by then, so the typed text stays saved."""

    @wraps(action)
    def run(*arguments: Arguments.args, **options: Arguments.kwargs) -> WriteResult:
        try:
            return action(*arguments, **options)
        except DeclinedError, EOFError:
            return declined()

    return run


def message_text(
    session: Session, text: str | None, question: str, subject: str, *, is_secret: bool
) -> AbstractContextManager[str]:
    """Provide `text` to a block that signs it. If it is None, ask `question`: see `text_to_sign`."""
    return text_to_sign(session, [] if text is None else [text], question, subject, secret=is_secret)


def resolve_units(session: Session, typed_names: Sequence[str]) -> list[str]:
    """Return the units that a person means, asking them if they named none. A program may also say "all"."""
    is_for_all = len(typed_names) == 1 and means_every_unit(typed_names[0])
    if not is_for_all and (not can_ask() or (typed_names and not session.is_answering)):
        return [*typed_names]
    with session.node() as node:
        unit_names = UnitNames(node, session.officer.unit)
    if is_for_all:  # without another unit, the name is refused as any unknown one is
        return unit_names.match_exactly(typed_names[0]) or [*typed_names]
    return unit_names.meant(", ".join(typed_names))


def check_addressees(session: Session, units: Sequence[str]) -> None:
    """Raise UsageError if a unit does not exist, so that nobody types a text for a mistyped one."""
    with session.node() as node:
        check_units(node, {"to": [*units]})


def warn_before_typing(session: Session, audience: Audience, command: str) -> None:
    """Tell a person who has not chosen that every agency will read the text that they are about to type."""
    if audience is Audience.NOT_CHOSEN and can_ask():
        notify(Notice(_("Every agency will read it."), _advise_sealing(command), is_detail=True))


def _advise_sealing(command: str) -> str:
    advice = _("For these units only: {command}").format(command=f"\n  hamkor {command} --sealed")
    return advice.replace(" \n", "\n")


def write_message(
    session: Session,
    read: Callable[[Audience], Sequence[RecordChange]],
    audience: Audience,
    command: str,
    batch: WriteBatch,
    units: Sequence[str] = (),
) -> WriteResult:
    """Write what `read` returns for an audience. `command` would seal it for `units`, given --sealed.

    Whoever has not chosen gets advice only while they can follow it: at the review, where the answer no leads to
    sealing, or before the prompt for their passphrase.
    """
    shown = batch.shown
    is_open = audience is Audience.NOT_CHOSEN and current_prompter().can_type_commands  # a form has offered the choice
    has_choice = is_open and session.is_answering and session.passphrase_fd is None
    if has_choice and session.open_signer(session.key[0]) is not None:
        shown.confirms = True
    if has_choice:
        shown.advice = _("To seal it for these units only, answer no.") if shown.confirms else _advise_sealing(command)
    if units and can_ask():
        shown.counts = [Notice(_("To {units}.").format(units=", ".join(units)), is_detail=True), *shown.counts]
    shown.names_readers = True
    shown.question = ReviewQuestion(_("Send it?"), is_yes_usual=True) if shown.confirms else None
    try:
        with planning(session):
            return write_changes(session, read(audience), batch)
    except DeclinedError:
        if not (has_choice and accepts(session, QuestionKind.OFFER, _("Send it sealed, for these units only?"))):
            raise
    shown.confirms, shown.question, shown.advice = None, None, ""
    with planning(session):
        return write_changes(session, read(Audience.ADDRESSEES), batch)


def ask_for_end(question: str) -> str:
    """Ask until a person types a time that has not passed, or nothing. Return it as it is stored."""
    while text := ask_text(question).strip():
        end = parse_end(text, wall_ms(), choose)
        if end is not None and (time_ms(end) or 0) > wall_ms():
            return end
        notify(Notice(_("«{text}» is no time in the future.").format(text=text), is_alarm=True))
    return ""


def ask_for_code(question: str, field: str, codes: Sequence[str]) -> str:
    """Ask for one of a field's values. Enter gives the first."""
    return codes[choose(question, [code_label(field, code) for code in codes])]


def check_unchanged(target: Target, seen: str | None) -> None:
    """Raise UsageError if a record was amended after a form showed it, so that nobody responds to an unseen text.

    `seen` has the "amendments" of the row that was shown, joined by spaces. None means that no form showed it.
    """
    if seen is not None and seen.split() != list(target.amendments):
        raise UsageError("The record has changed since you opened it. Open it again.")


def quote_answered(session: Session, target: Target) -> None:
    """Show which question or alert is being answered, and to whom the answer goes, before anything is signed."""
    if target.marked:
        text = _("marked {mark}").format(mark=target.marked)
    else:
        text = extract_message(target.type, target.values).replace("\n", " ")
    if target.state:
        text = f"[{target.state}] {text}"
    units = ", ".join(target.to) if is_from_own_unit(session, target) else workplace_of(target)
    notify(Notice(_("To {unit}, in reply to: {text}").format(unit=units, text=text), is_detail=True))


def is_from_own_unit(session: Session, target: Target) -> bool:
    """Return whether the officer's unit sent this question or alert, so that an answer goes to its addressees."""
    owner = session.officer
    return bool(target.to) and workplace_of(owner) == workplace_of(target)
