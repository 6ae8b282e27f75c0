"""Shows what was read from a seizure's phrases on a command line, which has no form's summary to show it."""

from collections.abc import Mapping
from typing import Final

from ledger.records.merged_field import ITEM_WORDS
from ledger.records.qualifiers import with_qualifiers
from node.app.core.interaction import agreed
from node.app.forms.item_lines import item_line
from node.app.forms.prompts import row_label
from node.app.writing.path import DeclinedError
from node.cli.terminal.output import note
from node.cli.terminal.session import TerminalSession
from node.text.formatting import safe
from node.text.i18n import _
from node.text.labels import code_label
from protocol.codec import Value

_SHOWN_FIELDS: Final = ("seized_at", "region")  # beside the items


def confirm_read_phrases(session: TerminalSession, fields: Mapping[str, Value]) -> None:
    """Show a person the values of a new seizure whose drugs were phrases. Raises UsageError unless they agree."""
    words, shown_fields = fields.get(ITEM_WORDS), with_qualifiers(fields)
    items = shown_fields.get("items")
    has_phrases = isinstance(words, list) and any(map(_is_phrase, words))
    if not (session.is_answering and has_phrases and isinstance(items, list)):
        return
    rows = [(name, code_label(name, shown_fields[name])) for name in _SHOWN_FIELDS if name in fields]
    for name, text in [*rows, *(("items", item_line(drug)) for drug in items)]:
        note(f"  {row_label(name)}: {safe(text)}")
    if not agreed(_("Is this right?")):
        raise DeclinedError("nothing was changed; nothing was written")


def _is_phrase(item_words: Value) -> bool:
    return isinstance(item_words, dict) and ("text" in item_words or "amount" in item_words)
