"""Reads a link as it is typed in a form: the other record, and after a comma how the two are related."""

import re
from typing import Final

from keys.errors import UsageError
from ledger.records.same_person import PERSON_RELATIONS
from ledger.search.language.folding import fold
from node.app.core.session import Session
from node.app.reading.record_ids import resolve_plate_or_phone
from node.app.writing.target import target_of
from node.text.labels import relation_label
from protocol.codec import Value

USUAL_RELATIONS: Final = ("related", "mentions", "part_of", "includes")  # the first is the default
_RELATION: Final = re.compile("[a-z][a-z0-9_]{0,23}")
_ID_DIGITS: Final = 12  # that are shown


def parse_relation(text: str) -> str:
    """Return the code of a relation, which is typed in the reader's words or made up. Raises UsageError."""
    codes_by_label = {fold(relation_label(code)): code for code in (*USUAL_RELATIONS, "same_event", *PERSON_RELATIONS)}
    code = codes_by_label.get(fold(text.strip())) or "_".join(text.lower().split()) or USUAL_RELATIONS[0]
    if not _RELATION.fullmatch(code):
        raise UsageError(
            "{text} cannot name a link. Use one of these, or up to 24 Latin letters of your own: {known}",
            text=repr(text),
            known=", ".join(map(relation_label, USUAL_RELATIONS)),
        )
    return code


def parse_link(session: Session, text: str) -> Value:
    """Parse a line such as "3fa9c1d, mentions". A plate or a phone may stand for the id. Raises HamkorError."""
    record, _comma, relation_text = text.partition(",")
    relation = parse_relation(relation_text)
    return {
        "to": target_of(session, resolve_plate_or_phone(session, record.strip())).record.hex(),
        "relation": relation,
    }


def link_text(link: Value) -> str:
    """Return a link as it is typed."""
    if not isinstance(link, dict):
        return str(link)
    return f"{str(link.get('to'))[:_ID_DIGITS]}, {relation_label(str(link.get('relation', USUAL_RELATIONS[0])))}"
