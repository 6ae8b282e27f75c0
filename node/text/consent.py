"""Warns that what was copied from another agency's sealed record is still under that agency's limit."""

from collections.abc import Iterable, Iterator

from ledger.records.sharing_limits import needs_consent
from node.text.i18n import _
from node.text.notices import Notice


def warn_of_limit(
    short_id: str, mark: str, owner: str, agency: str, stay_in_agency: Iterable[bool] = (False,)
) -> Iterator[Notice]:
    """Yield the warning if `needs_consent` says so. By default, the further readers may be of any agency."""
    if needs_consent(mark, owner, agency, stay_in_agency):
        text = _("{id} is marked {mark}. Without the consent of {agency}, pass nothing from it on to further readers.")
        yield Notice(text.format(id=short_id, mark=mark, agency=owner), is_alarm=True)
