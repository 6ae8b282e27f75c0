"""Receives what an officer is typing, so that no form loses it."""

from typing import Final

from starlette.responses import Response

from node.system.clock import wall_ms
from node.web.core.request import PageCall, Responder
from node.web.core.unsent import TypedForm

_OWN_FIELDS: Final = (":owner", ":key", ":back", ":once")


def keep_typed(call: PageCall) -> Response:
    """Remember a form's fields, even if the officer's key has just closed. Forget it if it is empty or signed."""
    fields = [(name, str(text)) for name, text in call.form.multi_items() if name not in _OWN_FIELDS]
    for unsent in call.workplace.unsent.values():
        if unsent.token == call.field(":owner"):
            is_signed = unsent.sent_forms.get(call.field(":once"))  # and the browser has not had the answer
            unsent.keep(call.field(":key"), TypedForm(call.back(), [] if is_signed else fields, wall_ms()))
    return Response(status_code=204)


def drop_typed(call: PageCall) -> Response:
    """Forget a form that the officer throws away."""
    call.shift.typed.forms.pop(call.field(":key"), None)
    return call.go(call.back())


WHILE_LOCKED: Final[dict[str, Responder]] = {"POST /typed": keep_typed}
ADDRESSES: Final[dict[str, Responder]] = {"POST /typed/drop": drop_typed}
