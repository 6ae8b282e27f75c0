"""The first start: an invitation code, a name and a passphrase, and then the wait for the agency."""

from collections.abc import Callable
from functools import wraps
from typing import Final

from starlette.responses import Response

from keys.errors import HamkorError, UsageError
from node.app.core.files import read_card
from node.app.enrolment.first_start import (
    Newcomer,
    create_newcomer,
    find_waiting_key_card,
    has_node,
    open_code,
    send_card,
    start_new_node,
)
from node.home.addresses import PORT
from node.text.i18n import _
from node.text.notices import notice_of
from node.web.core.enrolment import Enrolment
from node.web.core.request import PageCall, Responder


def first_start(call: PageCall, problem: str = "") -> Response:
    """Show the step that comes next. `problem` is shown on it."""
    if call.workplace.shift is not None:
        return call.go("/")
    session, enrolment = call.workplace.session, call.workplace.enrolment
    waiting = find_waiting_key_card(session)
    return call.bare(
        "first_start",
        422 if problem else 200,
        problem=problem,
        code=enrolment.code,
        sent=read_card(enrolment.card_file) if enrolment.card_file else None,
        waiting=waiting[1] if waiting else None,
        is_new_machine=not has_node(session),
        has_officers=has_node(session) and bool(call.workplace.found_officers()),
        port=PORT,
        typed_text=call.field,
    )


def _step(action: Callable[[PageCall, Enrolment], None]) -> Responder:
    """Return a responder that takes a step and leads to the next, or shows why it failed with what was typed."""

    @wraps(action)
    def respond(call: PageCall) -> Response:
        enrolment = call.workplace.enrolment
        try:
            action(call, enrolment)
        except HamkorError as error:
            return first_start(call, notice_of(error).text)
        return call.go("/start" if call.workplace.enrolment is enrolment else "/")

    return respond


def take_code(call: PageCall, enrolment: Enrolment) -> None:
    """Call the host. If a card here is not certified yet, the code is for that one."""
    enrolment.code = open_code(call.workplace.session, call.field("code"))
    waiting = find_waiting_key_card(call.workplace.session)
    enrolment.card_file = waiting[0] if waiting else None
    enrolment.is_running = waiting is not None
    check(call, enrolment)


def create(call: PageCall, enrolment: Enrolment) -> None:
    """Create the key, and the node if there is none, and send the first card."""
    session = call.workplace.session
    if enrolment.code is None or enrolment.card_file is not None:
        return
    if call.passphrase != str(call.form.get(":again", "")).encode():
        raise UsageError("the two passphrases differ")
    agency, unit, node_name = map(call.field, ("agency", "unit", "node"))
    newcomer = Newcomer(call.field("name"), call.passphrase, agency, unit, node_name, bool(call.field("metered")))
    is_new_machine = not has_node(session)
    enrolment.card_file, enrolment.is_running = create_newcomer(session, enrolment.code, newcomer), True
    enrolment.node_passphrase = call.passphrase if is_new_machine else b""
    check(call, enrolment)


def check(call: PageCall, enrolment: Enrolment) -> None:
    """Ask the host for its decision. Once there is one, the code is used up."""
    session = call.workplace.session
    if enrolment.code is None or enrolment.card_file is None:
        return
    state, card = send_card(session, enrolment.code, enrolment.card_file), read_card(enrolment.card_file)
    if state == "open":
        return
    agency = enrolment.code.agency_titles.get(card.agency, card.agency)
    enrolment.code = enrolment.card_file = None
    if state == "refused":
        raise UsageError("The request was refused. Call your agency and ask for a new code.")
    if state != "done":
        raise UsageError("Only {agency} can certify this key. Call them and ask for a code.", agency=agency)
    if card.rank != "node":
        call.workplace.enrolment = Enrolment()
        call.workplace.greeting = _("{agency} has certified the key of {name}.").format(agency=agency, name=card.name)
    elif passphrase := enrolment.node_passphrase:
        enrolment.node_passphrase = b""
        start_new_node(session, passphrase)


def drop_code(_call: PageCall, enrolment: Enrolment) -> None:
    """Go back to the step of the code. What was created stays."""
    enrolment.code = enrolment.card_file = None


def leave(call: PageCall) -> Response:
    """Go to the login screen. A key that is not certified yet can read, but not write."""
    call.workplace.enrolment = Enrolment()
    return call.go("/")


WHILE_LOCKED: Final[dict[str, Responder]] = {
    "GET /start": first_start,
    "POST /start/code": _step(take_code),
    "POST /start/key": _step(create),
    "POST /start/check": _step(check),
    "POST /start/again": _step(drop_code),
    "POST /start/leave": leave,
}
