"""Notices doubtful amounts: a total among its lots, a hundredfold change, and words that do not reach the figures."""

from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import decimal
from ledger.records.merged_field import ITEM_WORDS
from ledger.records.qualifiers import split_tag
from ledger.records.seized_items import GRAMS
from ledger.search.language.gazetteer import substance_name
from node.app.core.interaction import QuestionKind
from node.app.forms.amount_phrases import find_total_word
from node.app.forms.lots import find_doubtful_lots
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.text.i18n import _, language
from node.text.labels import amount_text, describe_item, item_text, label, stated_mass_text
from node.text.notices import Notice
from protocol.codec import Value

_SUSPECT_FACTOR: Final = 100


def doubt_large_changes(change: RecordChange) -> Iterator[RuleFinding]:
    """Yield a question about each such amount."""
    earlier = list(_list_amounts(change.before))
    for subject, size, text in _list_amounts(change.assigned) if earlier else ():
        factors = [
            (max(size, old_size) / min(size, old_size), old_text)
            for old_subject, old_size, old_text in earlier
            if old_subject == subject
        ]
        if factors and min(factors)[0] >= _SUSPECT_FACTOR:
            factor, old_text = min(factors)
            message = _("{what}: {was} → {now}. The values differ by a factor of {times}.")
            notice = Notice(message.format(what=subject[0], was=old_text, now=text, times=round(factor)), is_alarm=True)
            yield RuleFinding(notice, QuestionKind.AMOUNT)


def note_stated_masses(change: RecordChange) -> Iterator[RuleFinding]:
    """Yield a notice for each drug whose amount is corrected while the figures keep a mass that a person has stated."""
    old_items, new_items = change.before.get("items"), change.assigned.get("items")
    if not isinstance(old_items, list) or not isinstance(new_items, list):
        return
    for index, drug in enumerate(new_items):
        if not isinstance(drug, dict) or drug in old_items or not stated_mass_text(drug):
            continue
        olds = [old for old in old_items if isinstance(old, dict) and old.get("mass_g") == drug["mass_g"]]
        if olds and all((old.get("amount"), old.get("unit")) != (drug.get("amount"), drug.get("unit")) for old in olds):
            text = _("The figures still count the mass that was stated: {drug}")
            advice = _("If that has changed too, correct {field}").format(field=f"items[{index}].mass_g")
            yield RuleFinding(Notice(text.format(drug=describe_item(drug) + stated_mass_text(drug)), advice))


def doubt_repeated_lots(change: RecordChange) -> Iterator[RuleFinding]:
    """Yield a question if items that were given one by one include their total, or a second weighing."""
    items, old_items = change.assigned.get("items"), change.before.get("items")
    if not isinstance(items, list) or len(items) <= (len(old_items) if isinstance(old_items, list) else 1):
        return
    lines, all_words = [*map(item_text, items)], change.after.get(ITEM_WORDS)
    for index, words in enumerate(all_words[: len(lines)] if isinstance(all_words, list) else ()):
        if isinstance(words, dict) and words.get("text"):
            lines[index] = split_tag(words["text"])[0]
    substances = {str(drug.get("substance")) for drug in items if isinstance(drug, dict)}
    if len(substances) == len(items) and not any(map(find_total_word, lines)):
        return
    try:
        for text in find_doubtful_lots(lines):
            notice = Notice(
                _("These amounts are all added up, but one may repeat the others: {text}").format(text=text)
            )
            yield RuleFinding(notice, QuestionKind.AMOUNT)
    except UsageError as error:
        yield RuleFinding.refusal(error)


def _list_amounts(fields: Mapping[str, Value]) -> Iterator[tuple[tuple[str, str], Decimal, str]]:
    """Yield ((substance, unit), quantity, label) for each amount that is not zero. Masses are converted to grams."""
    if grams := decimal(fields.get("net_mass_g")):
        yield (label("net_mass_g"), "g"), grams, amount_text(str(grams), "g")
    items = fields.get("items")
    for drug in items if isinstance(items, list) else ():
        if isinstance(drug, dict) and (amount := decimal(drug.get("amount"))):
            unit, name = str(drug.get("unit")), substance_name(str(drug.get("substance")), language())
            yield (name, "g" if unit in GRAMS else unit), amount * GRAMS.get(unit, 1), amount_text(str(amount), unit)
