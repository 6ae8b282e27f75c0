"""Shows what was read from the phrases on a command line, which has no form's summary to show it."""

import re
from collections.abc import Mapping
from typing import Final

from ledger.records.merged_field import ITEM_WORDS
from ledger.records.qualifiers import with_qualifiers
from ledger.search.language.gazetteer import country_name
from node.app.core.interaction import agreed
from node.app.forms.drug_forms import form_of
from node.app.forms.item_lines import item_line
from node.app.forms.normalize import STORED_TIME
from node.app.forms.prompts import row_label
from node.app.writing.path import DeclinedError
from node.cli.terminal.output import note
from node.cli.terminal.session import TerminalSession
from node.text.formatting import safe
from node.text.i18n import _, language
from node.text.labels import code_label
from protocol.codec import Value
from protocol.field_meanings import fields_holding

_PLAIN_ITEM: Final = re.compile(r"[^\W\d]+ [\d.,]+ (?:k?g|к?г)(?: (?P<form>\w+))?")
_TIME_IN_WORDS: Final = re.compile(r"[^\W\d].* \S|\S .*[^\W\d]")  # one word, such as "now", leaves no doubt


def confirm_read_phrases(session: TerminalSession, typed: Mapping[str, Value], fields: Mapping[str, Value]) -> None:
    """Show a person a new record's times and drugs, if one was `typed` as a phrase.

    Raises UsageError unless they agree.
    """
    time_names = [name for name in typed if STORED_TIME.match(str(fields.get(name))) and typed[name] != fields[name]]
    has_phrase = any(_TIME_IN_WORDS.search(str(typed[name])) for name in time_names)
    has_phrase = has_phrase or any(map(_is_phrase, _list_elements(fields.get(ITEM_WORDS))))
    if not (session.is_answering and has_phrase):
        return
    shown_fields = with_qualifiers(fields)
    rows = [(name, code_label(name, shown_fields[name])) for name in (*time_names, "region") if name in fields]
    rows += [("items", item_line(drug)) for drug in _list_elements(shown_fields.get("items"))]
    rows += [
        (name, country_name(str(fields[name]), language())) for name in fields_holding("country") if name in fields
    ]
    for name, text in rows:
        note(f"  {row_label(name)}: {safe(text)}")
    if not agreed(_("Is this right?")):
        raise DeclinedError("nothing was changed; nothing was written")


def _is_phrase(item_words: Value) -> bool:
    """Return whether an item's words say more than "opiy 3,2 kg kukun" does."""
    if not isinstance(item_words, dict):
        return False
    if plain := _PLAIN_ITEM.fullmatch(str(item_words.get("text"))):
        return bool(plain["form"]) and form_of(plain["form"]) is None
    return "text" in item_words or "amount" in item_words


def _list_elements(value: Value) -> list[Value]:
    return value if isinstance(value, list) else []
