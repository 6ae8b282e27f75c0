"""Receives what an officer is typing, so that no form loses it."""

import re
from contextlib import suppress
from typing import Final

from starlette.responses import JSONResponse, Response

from keys.errors import UsageError
from node.api.calls.records import RecordRequest, ShowRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.forms.questions import Answers
from node.app.records.drafts import drop, is_gone
from node.client import Node
from node.client.connection import open_node
from node.system.clock import wall_ms
from node.text.i18n import _
from node.web.core.request import PageCall, Responder
from node.web.core.unsent import TypedForm, UnsentInput
from protocol import list_limits

_OWN_FIELDS: Final = (":owner", ":key", ":back", ":once", ":restarted")
_RECORD_ID: Final = "[0-9a-f]{7,64}"


def keep_typed(call: PageCall) -> Response:
    """Remember a form's fields, even if the officer's key has just closed. Forget it if it is empty or signed.

    A form from before this process started is not confirmed, so its tab keeps it until the officer has signed in.
    """
    fields = [(name, text) for name, text in call.inputs if name not in _OWN_FIELDS]
    unsent = next(
        (
            unsent_form
            for unsent_form in call.workplace.unsent.copy().values()
            if unsent_form.token == call.field(":owner")
        ),
        None,
    )
    if unsent is None:
        return Response(status_code=409)
    is_signed = any(unsent.sent_forms.get(call.field(name)) for name in (":once", ":began") if call.field(name))
    form = TypedForm(call.back(), [] if is_signed else fields, wall_ms(), once=call.field(":once"))
    before = unsent.forms.get(call.field(":key"))
    if call.number(":began") and form.list_protection() != (before.list_protection() if before else []):
        _drop_outdated_draft(unsent, call.number(":began"))
    unsent.keep(call.field(":key"), form)
    if call.field(":restarted") and call.field(":once") and (shift := call.workplace.shift) is not None:
        text = _("You sent this before the station restarted. Check whether it is on record before you send it again.")
        shift.announce([(text, True)])
    return Response(status_code=204)


def _drop_outdated_draft(unsent: UnsentInput, began_ms: int) -> None:
    """A draft is saved only a moment later, and not after Lock. It must not come back with less protection."""
    if unsent.key_path is None:
        return
    session = Session(key_option=unsent.key_path)
    answers = Answers("", began_ms=began_ms, has_draft=began_ms in unsent.saved_drafts)
    if not is_gone(session, answers):
        unsent.saved_drafts.discard(began_ms)
        drop(session, answers)


def list_gone(call: PageCall) -> Response:
    """Tell a locked tab what it must drop: its forms about erased records, or all if the officer's key is revoked."""
    ids = [id_ for id_ in call.fields("record") if re.fullmatch(_RECORD_ID, id_)]
    if not call.workplace.is_device or len(ids) > list_limits.PAGE_HELD_RECORDS:
        return call.not_found()
    if call.workplace.is_revoked():
        return JSONResponse({"is_revoked": True, "erased": []})
    with open_node(call.workplace.home) as node:
        return JSONResponse({"is_revoked": False, "erased": [id_ for id_ in ids if _is_erased(node, id_)]})


def forget_erased_forms(node: Node, unsent: UnsentInput) -> None:
    """Forget the forms that correct, answer or were filled in from a record that has been erased, and their files."""
    for key, form in unsent.forms.copy().items():
        texts = form.texts()
        ids = re.findall(f"(?:/r/|:source )({_RECORD_ID})", f"{key} :source {''.join(texts.get(':source', ()))}")
        if any(_is_erased(node, id_) for id_ in ids):
            unsent.forms.pop(key, None)
            for token in texts.get(":file", ()):
                unsent.uploads.pop(token, None)


def _is_erased(node: Node, id_prefix: str) -> bool:
    """Return whether a record is erased, or closed for that. Showing one that is not would send a read receipt."""
    try:
        send(node, RecordRequest(prefix=id_prefix))
    except UsageError:
        with suppress(UsageError):  # several ids begin like this
            return "gone" in (send(node, ShowRequest(prefix=id_prefix)) or {})
    return False


def drop_typed(call: PageCall) -> Response:
    """Forget a form that the officer throws away."""
    call.shift.typed.forms.pop(call.field(":key"), None)
    return call.go(call.back())


WHILE_LOCKED: Final[dict[str, Responder]] = {"POST /typed": keep_typed, "POST /typed/gone": list_gone}
ADDRESSES: Final[dict[str, Responder]] = {"POST /typed/drop": drop_typed}
