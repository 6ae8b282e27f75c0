"""Changes the records that are ticked in a list, or all matches of its search."""

from collections.abc import Callable
from typing import Final

from starlette.responses import Response

from keys.errors import UsageError
from node.app.cases.choice import choose_record
from node.app.core.interaction import Unranked, ask_text, choose
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.dotted_amounts import settle_amount
from node.app.forms.questions import questions_of
from node.app.many import actions
from node.app.many.plan import change_many
from node.app.many.selection import ChosenRecords, list_chosen_ids
from node.app.writing.target import target_of
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.labels import label
from node.web.core.request import PageCall, Responder
from node.web.screens.tags_and_links import split_tags
from protocol.field_meanings import kind_of
from protocol.schema import resolve, type_schema


def read_selection(call: PageCall) -> ChosenRecords:
    return ChosenRecords(where=call.field("all")) if call.field("all") else ChosenRecords(call.fields("record"))


def change_selected(call: PageCall) -> Response:
    """Ask what is to change, show the plan, and sign it."""

    def sign() -> WriteResult:
        chosen = read_selection(call)
        if not (chosen.ids or chosen.where) or call.part("action") not in _ASKS:
            raise UsageError("Select some records first.")
        return change_many(call.session, chosen, _ASKS[call.part("action")](call.session, chosen))[1]

    return call.run(sign, call.back)


def answer_proposals(call: PageCall) -> Response:
    """Accept or decline the ticked proposals."""

    def sign() -> WriteResult:
        if not call.fields("record"):
            raise UsageError("Select some records first.")
        action = actions.answering(call.session, "" if call.is_chosen("no") else None)
        return change_many(call.session, ChosenRecords(call.fields("record")), action)[1]

    return call.run(sign, call.back)


def _ask_for_correction(session: Session, chosen: ChosenRecords) -> actions.ManyAction:
    """Offer the fields of the first record's type. The plan refuses the records that have no such field."""
    if not (ids := list_chosen_ids(session, chosen)):
        raise UsageError("Select some records first.")
    type_name = target_of(session, next(iter(ids))).type
    asked = {"region", *(question.name for question in questions_of(type_name, wall_ms()))}
    schemas = {name: resolve(schema) for name, schema in type_schema(type_name)["properties"].items() if name in asked}
    names = [
        name
        for name, schema in schemas.items()
        if schema.get("type") != "object" and name not in ("tags", "links") and kind_of(type_name, name) != "filled"
    ]
    name, sign = names[choose(_("Which field?"), Unranked(map(label, names)))], "="
    if schemas[name].get("type") == "array":
        sign = ("+=", "-=")[choose(label(name), Unranked((_("Add to the list"), _("Remove from the list"))))]
    if not (text := ask_text(label(name)).strip()):
        raise UsageError("{field}: this field is required", field=label(name))
    return actions.fixing(session, [f"{name}{sign}{settle_amount(session, name, text, '')}"])


def _ask_for_link(session: Session, _chosen: ChosenRecords) -> actions.ManyAction:
    other_id = choose_record(session, ask_text(_("Plate, phone, name or id")), with_cases=True)
    return actions.linking(session, other_id, "related")


_ASKS: Final[dict[str, Callable[[Session, ChosenRecords], actions.ManyAction]]] = {
    "tag": lambda session, _chosen: actions.tagging(session, split_tags(ask_text(_("Words to find it by")))),
    "untag": lambda session, _chosen: actions.tagging(session, (), split_tags(ask_text(_("Remove tags")))),
    "link": _ask_for_link,
    "fix": _ask_for_correction,
    "retract": lambda session, _chosen: actions.retracting(session, ask_text(_("Why?"))),
}
ADDRESSES: Final[dict[str, Responder]] = {"POST /many/{action}": change_selected, "POST /proposals": answer_proposals}
