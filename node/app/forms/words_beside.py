"""Makes the words that a record's text has about one of its plates or phones, such as «прицеп», go with that value."""

import re
from collections.abc import Mapping

from protocol.codec import Value
from protocol.field_meanings import texts_holding


def follow_corrected_values(before: Mapping[str, Value], changed: Mapping[str, Value]) -> dict[str, Value]:
    """Return the text as a correction must set it, so that it names no value that the correction removes; or {}.

    If one value takes the place of another, it gets the other's words.
    """
    after = {**before, **changed}
    old, new = ({text for _field, text in texts_holding(fields, "plate", "phone")} for fields in (before, after))
    text, added = after.get("narrative"), new - old
    if not isinstance(text, str):
        return {}
    for value in old - new:
        heir = next(iter(added)) if len(added) == len(old - new) == 1 else ""
        words_of_value = re.compile(rf"(^|; |: ){re.escape(value)}(: [^;\n]*)", re.MULTILINE)
        escaped_heir = heir.replace("\\", r"\\")
        kept = rf"\g<1>{escaped_heir}\g<2>" if heir and f"{heir}: " not in text else ""
        text = words_of_value.sub(kept, text).removeprefix("; ")
    return {} if text == after["narrative"] else {"narrative": text or None}
