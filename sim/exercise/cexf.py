"""Converts an exercise in MISP's Common Exercise Format into a draft of our own file, to be finished by hand.

Events, their order and their scores are taken over. The format has no teams and no expected records. So the draft has
two teams, each inject goes to the first, and each search holds the words that were to be found.
"""

import base64
import binascii
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any, Final

from keys.errors import FormatError

_WITHIN: Final = "30m"
_WORDS_MAX: Final = 5  # of one search: all must be in the record
_HEAD: Final = """\
title = {title}
about = {about}
begins = 2026-01-12T09:00:00+05:00
lasts = "{minutes}m"

[agencies]
mia = "Ministry of Internal Affairs"

[teams.imt-1]
agency = "mia"

[teams.imt-2]
agency = "mia"
"""


def draft(raw: bytes, source: str) -> tuple[str, list[str]]:
    """The text of an exercise file, and what of the other could not be taken over. Raises FormatError."""
    try:
        value = json.loads(raw)
    except (ValueError, RecursionError):
        raise FormatError("{source} is not JSON", source=source) from None
    if not isinstance(value, dict) or not isinstance(value.get("exercise"), dict) or not _items(value, "injects"):
        raise FormatError("{source} is not an exercise in the Common Exercise Format", source=source)
    about = value["exercise"]
    seconds = str(about.get("total_duration", ""))
    minutes = min(20_160, max(1, int(seconds) // 60)) if seconds.isdecimal() and len(seconds) < 10 else 120
    title, told = _text(about.get("name")) or "Exercise", _text(about.get("description")) or "-"
    parts, left_out = [_HEAD.format(title=_toml(title), about=_toml(told), minutes=minutes)], list[str]()
    payloads = {str(item.get("uuid")): item for item in _items(value, "inject_payloads")}
    flow = [str(item.get("inject_uuid")) for item in _items(value, "inject_flow")]
    injects = sorted(
        _items(value, "injects"),
        key=lambda item: flow.index(str(item.get("uuid"))) if str(item.get("uuid")) in flow else len(flow),
    )
    before = ""
    for number, inject in enumerate(injects, 1):
        name = f"inject-{number}"
        text = "\n\n".join(filter(None, [_text(inject.get("name")), _payload(inject, payloads)])) or name
        when = f'answered = "{before}"\nlatest = "{minutes * number // (len(injects) + 1)}m"' if before else 'at = "0m"'
        parts.append(f'[[inject]]\nname = "{name}"\n{when}\nto = "imt-1"\ntext = {_toml(text)}\n')
        for at, scored in enumerate(_items(inject, "inject_evaluation"), 1):
            said, words = _text(scored.get("result")) or "?", list(dict.fromkeys(_words(scored.get("parameters"))))
            if not words:
                left_out.append(said)
                continue
            parts.append(
                f'[[expect]]\nname = "{name}-{at}"\nof = "{name}"\nby = "imt-1"\nsay = {_toml(said)}\n'
                f'find = {_toml(" ".join(words[:_WORDS_MAX]))}\nwithin = "{_WITHIN}"\npoints = {_points(scored)}\n'
            )
        before = name
    return "\n".join(parts), left_out


def _items(value: Mapping[str, Any], name: str) -> list[dict[str, Any]]:
    found = value.get(name)
    return [item for item in found if isinstance(item, dict)] if isinstance(found, list) else []


def _text(value: object) -> str:
    return value.strip() if isinstance(value, str) else ""


def _toml(text: str) -> str:
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def _payload(inject: Mapping[str, Any], payloads: Mapping[str, Mapping[str, Any]]) -> str:
    """The text that comes with an inject, where it is one."""
    found = payloads.get(str(inject.get("action_payload_resource_uuid")), {}).get("parameters")
    if not isinstance(found, dict) or not isinstance(found.get("content"), str):
        return ""
    try:
        return (
            base64.b64decode(found["content"]).decode() if found.get("content-type") == "base64" else found["content"]
        )
    except (binascii.Error, UnicodeDecodeError):
        return ""


def _points(scored: Mapping[str, Any]) -> int:
    found = scored.get("score_range")
    whole = [item for item in found if type(item) is int] if isinstance(found, list) else []
    return min(1000, max([0, *whole]))


def _words(value: object) -> Iterator[str]:
    """Words that a record would hold: the values that are looked for as text."""
    if isinstance(value, list):
        for item in value:
            yield from _words(item)
    elif isinstance(value, dict) and value.get("comparison") in ("contains", "equals", "is"):
        for item in value.get("values") or ():
            said = item.get("value") if isinstance(item, dict) else item
            yield from re.findall(r"[^\s:\"]+", said) if isinstance(said, str) else ()
    elif isinstance(value, dict):
        for item in value.values():
            yield from _words(item)
