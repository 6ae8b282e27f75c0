"""What alerts, questions and answers have in common before they are signed: their addressees and their readers."""

from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager, suppress
from enum import Enum, auto
from types import MappingProxyType
from typing import Final

from keys.errors import UsageError
from keys.workplace import workplace_of
from ledger.records.field_values import extract_message
from node.app.core.interaction import QuestionKind, accepts, can_ask, notify
from node.app.core.results import DECLINED, WriteResult
from node.app.core.session import Session
from node.app.core.typed_text import text_to_sign
from node.app.forms.unit_match import means_every_unit
from node.app.writing.addressees import check_units
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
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


def warn_of_readers(session: Session, units: Sequence[str], command: str, *, will_ask: bool = False) -> None:
    """Tell a person that every agency will read a message to `units`. `command` would seal it, given --sealed.

    With `will_ask`, the question whether to send it follows, and the advice is to answer no.
    """
    if not can_ask():
        return
    if units:
        notify(Notice(_("To {units}.").format(units=", ".join(units)), is_detail=True))
    session.writing.readers_shown = _("Every agency will read it.")
    if will_ask:
        advice = _("To seal it for these units only, answer no.")
    else:
        advice = _("For these units only: {command}").format(command=f"\n  hamkor {command} --sealed")
    notify(Notice(session.writing.readers_shown, advice.replace(" \n", "\n"), is_detail=True))


def settle_audience(
    session: Session, audience: Audience, units: Sequence[str], command: str, *, has_text: bool
) -> Audience | None:
    """Return who reads a new message to `units`, or None if the person does not want to send it after all.

    Whoever has not chosen is warned. They are also asked, unless a prompt for the text or the passphrase follows, at
    which they can still stop.
    """
    if audience is Audience.ADDRESSEES:
        return audience
    may_ask = session.is_answering and session.passphrase_fd is None
    will_ask = (
        audience is Audience.NOT_CHOSEN and has_text and may_ask and session.open_signer(session.key[0]) is not None
    )
    warn_of_readers(session, units, command, will_ask=will_ask)
    if not will_ask:
        return Audience.EVERY_AGENCY
    with suppress(EOFError):
        if accepts(session, QuestionKind.CONFIRMATION, _("Send it?"), default=True):
            return Audience.EVERY_AGENCY
        if accepts(session, QuestionKind.OFFER, _("Send it sealed, for these units only?")):
            return Audience.ADDRESSEES
    return None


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
