"""Names the signer of an entry in a proof."""

from collections.abc import Callable, Mapping
from typing import Any, Final

type Translate = Callable[[str], str]
SHORT_ID_CHARS: Final = 12  # where the full id is not needed


def who(item: Mapping[str, Any], _: Translate) -> str:
    """Return the author of an entry as "name (agency, unit)". A root key is named by its first digits."""
    name = item["name"] or _("root key {key}").format(key=item["key"][:SHORT_ID_CHARS])
    return f"{name} ({', '.join(filter(None, (item['agency'], item.get('unit'))))})"
