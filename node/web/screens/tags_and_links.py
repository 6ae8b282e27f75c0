"""Adds and removes the tags and links of records."""

from typing import Final

from starlette.responses import Response

from keys.errors import UsageError
from node.app.cases.choice import choose_record
from node.app.cases.membership import link_records
from node.app.core.input_errors import parse_id_prefix
from node.app.core.results import WriteResult
from node.app.records.steps import change_tags
from node.app.submission.link_lines import parse_relation
from node.text.i18n import _
from node.text.labels import label
from node.web.core.request import PageCall, Responder


def tag(call: PageCall) -> Response:
    """Add the typed tags to a record, or remove the one whose button was pressed."""
    id_ = parse_id_prefix(call.part("id"))

    def sign() -> WriteResult:
        if removed := call.fields("remove"):
            return change_tags(call.session, id_, remove=removed)
        return change_tags(call.session, id_, add=split_tags(call.field("tags")))

    return call.run(sign, lambda: f"/r/{id_}")


def link(call: PageCall) -> Response:
    """Link a record to the one that the typed words name, or remove the link whose button was pressed."""
    id_ = parse_id_prefix(call.part("id"))

    def sign() -> WriteResult:
        if other := call.field("remove"):
            return link_records(call.session, id_, other, call.field("relation"), remove=True)
        relation = parse_relation(call.field("relation"))
        other = choose_record(call.session, call.required("words", _("Plate, phone, name or id")), with_cases=True)
        return link_records(call.session, id_, other, relation)

    return call.run(sign, lambda: call.back(f"/r/{id_}"))


def split_tags(text: str) -> list[str]:
    """Return the typed tags, which spaces or commas separate. Raises UsageError if there are none."""
    if tags := text.replace(",", " ").split():
        return [*dict.fromkeys(tags)]
    raise UsageError("{field}: this field is required", field=label("tags"))


ADDRESSES: Final[dict[str, Responder]] = {"POST /r/{id}/tag": tag, "POST /r/{id}/link": link}
