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
_WORDS_MAX: Final = 5  # in one search, all of which must be in the record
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
    """Convert a CEXF file, and return (the text of our exercise file, the evaluations left out). Raises FormatError."""
    try:
        document = json.loads(raw)
    except (ValueError, RecursionError):
        raise FormatError("{source} is not JSON", source=source) from None
    if (
        not isinstance(document, dict)
        or not isinstance(document.get("exercise"), dict)
        or not _objects_under(document, "injects")
    ):
        raise FormatError("{source} is not an exercise in the Common Exercise Format", source=source)
    about = document["exercise"]
    seconds = str(about.get("total_duration", ""))
    minutes = min(20_160, max(1, int(seconds) // 60)) if seconds.isdecimal() and len(seconds) < 10 else 120
    title, description = (
        _stripped_text(about.get("name")) or "Exercise",
        _stripped_text(about.get("description")) or "-",
    )
    parts, left_out = (
        [_HEAD.format(title=_toml_string(title), about=_toml_string(description), minutes=minutes)],
        list[str](),
    )
    payloads = {str(item.get("uuid")): item for item in _objects_under(document, "inject_payloads")}
    flow = [str(item.get("inject_uuid")) for item in _objects_under(document, "inject_flow")]
    injects = sorted(
        _objects_under(document, "injects"),
        key=lambda item: flow.index(str(item.get("uuid"))) if str(item.get("uuid")) in flow else len(flow),
    )
    previous_name = ""
    for number, inject in enumerate(injects, 1):
        name = f"inject-{number}"
        text = "\n\n".join(filter(None, [_stripped_text(inject.get("name")), _payload_text(inject, payloads)])) or name
        when = (
            f'answered = "{previous_name}"\nlatest = "{minutes * number // (len(injects) + 1)}m"'
            if previous_name
            else 'at = "0m"'
        )
        parts.append(f'[[inject]]\nname = "{name}"\n{when}\nto = "imt-1"\ntext = {_toml_string(text)}\n')
        for index, evaluation in enumerate(_objects_under(inject, "inject_evaluation"), 1):
            result_text, words = (
                _stripped_text(evaluation.get("result")) or "?",
                list(dict.fromkeys(_search_words(evaluation.get("parameters")))),
            )
            if not words:
                left_out.append(result_text)
                continue
            parts.append(
                f'[[expect]]\nname = "{name}-{index}"\nof = "{name}"\nby = "imt-1"\nsay = {_toml_string(result_text)}\n'
                f'find = {_toml_string(" ".join(words[:_WORDS_MAX]))}\nwithin = "{_WITHIN}"\n'
                f"points = {_max_points(evaluation)}\n"
            )
        previous_name = name
    return "\n".join(parts), left_out


def _objects_under(document: Mapping[str, Any], name: str) -> list[dict[str, Any]]:
    """Return the JSON objects in the list under `name`, ignoring anything of another type."""
    members = document.get(name)
    return [member for member in members if isinstance(member, dict)] if isinstance(members, list) else []


def _stripped_text(value: object) -> str:
    return value.strip() if isinstance(value, str) else ""


def _toml_string(text: str) -> str:
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def _payload_text(inject: Mapping[str, Any], payloads: Mapping[str, Mapping[str, Any]]) -> str:
    """Return the text of an inject's payload, or "" if it has none that is text."""
    parameters = payloads.get(str(inject.get("action_payload_resource_uuid")), {}).get("parameters")
    if not isinstance(parameters, dict) or not isinstance(parameters.get("content"), str):
        return ""
    try:
        return (
            base64.b64decode(parameters["content"]).decode()
            if parameters.get("content-type") == "base64"
            else parameters["content"]
        )
    except (binascii.Error, UnicodeDecodeError):
        return ""


def _max_points(scored: Mapping[str, Any]) -> int:
    """Return the highest score of an evaluation, limited to 0 to 1000."""
    score_range = scored.get("score_range")
    scores = [score for score in score_range if type(score) is int] if isinstance(score_range, list) else []
    return min(1000, max([0, *scores]))


def _search_words(value: object) -> Iterator[str]:
    """Yield the words that an evaluation looks for as text, which a matching record would contain."""
    if isinstance(value, list):
        for member in value:
            yield from _search_words(member)
    elif isinstance(value, dict) and value.get("comparison") in ("contains", "equals", "is"):
        for member in value.get("values") or ():
            text = member.get("value") if isinstance(member, dict) else member
            yield from re.findall(r"[^\s:\"]+", text) if isinstance(text, str) else ()
    elif isinstance(value, dict):
        for member in value.values():
            yield from _search_words(member)
