"""Warns that what was copied from another agency's sealed record is still under that agency's limit."""

from node.text.i18n import _
from node.text.notices import Notice


def consent_notice(short_id: str, mark: str, agency: str) -> Notice:
    text = _("{id} is marked {mark}. Without the consent of {agency}, pass nothing from it on to further readers.")
    return Notice(text.format(id=short_id, mark=mark, agency=agency), is_alarm=True)
