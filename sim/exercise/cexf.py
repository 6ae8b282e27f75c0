"""Converts an exercise in MISP's Common Exercise Format into a draft of our own file, to be finished by hand.

Events with their descriptions, order, times and scores are taken over, and whatever is not is named. The
format has no teams and no expected records. So the draft has
two teams, each inject goes to the first, and each search holds the words that were to be found.
"""

import base64
import binascii
import json
import re
from collections.abc import Iterator, Mapping
from math import inf
from typing import Any, Final, NamedTuple

from keys.errors import FormatError
from node.text.formatting import toml_value

_WITHIN: Final = "30m"
_WORDS_MAX: Final = 5  # in one search, all of which must be in the record
_MINUTES_MAX: Final = 20_160
_PLACEHOLDER: Final = re.compile(r"\{\{[^{}]*\}\}")  # such as {{user_email}}, which MISP's own player fills in
_CONVERTED_KEYS: Final = {  # or keys that say nothing about what happens
    "exercise": {"name", "description", "total_duration", "uuid", "version"},
    "injects": {"name", "description", "uuid", "action_payload_resource_uuid", "inject_evaluation"},
    "inject_flow": {"inject_uuid", "description", "timing"},
}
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


class Conversion(NamedTuple):
    text: str  # of our exercise file
    unsearchable: list[str]  # the evaluations that are left out, because no search can find them
    dropped: list[str]  # all other parts that are left out, by their keys in the CEXF file


def draft(raw: bytes, source: str) -> tuple[str, list[str]]:
    """Convert a CEXF file, and return (the text of our exercise file, the evaluations left out). Raises FormatError."""
    return convert(raw, source)[:2]


def convert(raw: bytes, source: str) -> Conversion:
    """Convert a CEXF file. Raises FormatError."""
    document = _parse_document(raw, source)
    about = document["exercise"]
    minutes = max(1, _minutes(about.get("total_duration"), default=120))
    title, description = (
        _stripped_text(about.get("name")) or "Exercise",
        _stripped_text(about.get("description")) or "-",
    )
    parts = [_HEAD.format(title=toml_value(title), about=toml_value(description), minutes=minutes)]
    unsearchable, dropped = list[str](), _unconverted_keys(document)
    payloads = {str(item.get("uuid")): item for item in _objects_under(document, "inject_payloads")}
    flow = {str(step.get("inject_uuid")): (at, step) for at, step in enumerate(_objects_under(document, "inject_flow"))}
    injects = sorted(_objects_under(document, "injects"), key=lambda item: flow.get(str(item.get("uuid")), (inf,))[0])
    for number, inject in enumerate(injects, 1):
        name, step = f"inject-{number}", flow.get(str(inject.get("uuid")), (0, {}))[1]
        payload = _payload_text(inject, payloads)
        texts = [inject.get("name"), inject.get("description"), step.get("description")]
        text = "\n\n".join(dict.fromkeys(filter(None, [*map(_stripped_text, texts), payload]))) or name
        if inject.get("action_payload_resource_uuid") and not payload:
            dropped.append(f"{name}: action_payload_resource_uuid")
        timing = step["timing"] if isinstance(step.get("timing"), dict) else {}
        at_minutes = _minutes(timing.get("triggered_at"), default=-1 if number > 1 else 0)
        is_timed = 0 <= at_minutes <= minutes
        converted_keys = ["triggered_at"] if is_timed else []
        dropped += [f"{name}: timing.{key}" for key in timing if timing[key] and key not in converted_keys]
        when = f'answered = "inject-{number - 1}"\nlatest = "{minutes * number // (len(injects) + 1)}m"'
        when = f'at = "{at_minutes if is_timed else 0}m"' if is_timed or number == 1 else when
        parts.append(f'[[inject]]\nname = "{name}"\n{when}\nto = "imt-1"\ntext = {toml_value(text)}\n')
        parts += _expectations(name, inject, unsearchable, dropped)
    return Conversion("\n".join(parts), unsearchable, dropped)


def _parse_document(raw: bytes, source: str) -> dict[str, Any]:
    """Return a file's JSON, which has an exercise and some injects. Raises FormatError."""
    try:
        document = json.loads(raw)
    except ValueError, RecursionError:
        raise FormatError("{source} is not JSON", source=source) from None
    if (
        not isinstance(document, dict)
        or not isinstance(document.get("exercise"), dict)
        or not _objects_under(document, "injects")
    ):
        raise FormatError("{source} is not an exercise in the Common Exercise Format", source=source)
    return document


def _expectations(name: str, inject: Mapping[str, Any], unsearchable: list[str], dropped: list[str]) -> Iterator[str]:
    """Yield an expectation for each evaluation of an inject, and add what they leave out to the two lists."""
    for index, evaluation in enumerate(_objects_under(inject, "inject_evaluation"), 1):
        result_text = _stripped_text(evaluation.get("result")) or "?"
        texts, other_comparisons = [], []
        for comparison, values in _comparisons(evaluation.get("parameters")):
            if comparison in ("contains", "equals", "is") and values:
                texts += values
            else:
                other_comparisons.append(comparison)
        words = list(dict.fromkeys(re.findall(r"[^\s:\"]+", _PLACEHOLDER.sub(" ", " ".join(texts)))))
        if not words:
            unsearchable.append(result_text)
            continue
        lost = [
            *_PLACEHOLDER.findall(" ".join(texts)),
            *words[_WORDS_MAX:],
            *(f"comparison {comparison}" for comparison in other_comparisons),
        ]
        if lost:
            dropped.append(f"{name}-{index}: {', '.join(dict.fromkeys(lost))}")
        yield (
            f'[[expect]]\nname = "{name}-{index}"\nof = "{name}"\nby = "imt-1"\nsay = {toml_value(result_text)}\n'
            f'find = {toml_value(" ".join(words[:_WORDS_MAX]))}\nwithin = "{_WITHIN}"\n'
            f"points = {_max_points(evaluation)}\n"
        )


def _unconverted_keys(document: Mapping[str, Any]) -> list[str]:
    """Return the keys with a value for which our file has no place, such as "injects.target_tool"."""
    keys = [key for key in document if key not in (*_CONVERTED_KEYS, "inject_payloads") and document[key]]
    for part, converted in _CONVERTED_KEYS.items():
        for member in [document[part]] if part == "exercise" else _objects_under(document, part):
            keys += [f"{part}.{key}" for key in member if key not in converted and member[key]]
    return list(dict.fromkeys(keys))


def _minutes(seconds: object, *, default: int) -> int:
    """Convert seconds, which may be a number or a text, to whole minutes."""
    text = str(seconds)
    return min(_MINUTES_MAX, int(text) // 60) if text.isdecimal() and len(text) < 10 else default


def _objects_under(document: Mapping[str, Any], name: str) -> list[dict[str, Any]]:
    """Return the JSON objects in the list under `name`, ignoring anything of another type."""
    members = document.get(name)
    return [member for member in members if isinstance(member, dict)] if isinstance(members, list) else []


def _stripped_text(value: object) -> str:
    return value.strip() if isinstance(value, str) else ""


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
    except binascii.Error, UnicodeDecodeError:
        return ""


def _max_points(scored: Mapping[str, Any]) -> int:
    """Return the highest score of an evaluation, limited to 0 to 1000."""
    score_range = scored.get("score_range")
    scores = [score for score in score_range if type(score) is int] if isinstance(score_range, list) else []
    return min(1000, max([0, *scores]))


def _comparisons(parameters: object) -> Iterator[tuple[str, list[str]]]:
    """Yield each comparison in an evaluation's parameters, at any depth, with the texts that it looks for."""
    rest = [parameters]
    while rest:
        value = rest.pop()
        if isinstance(value, dict) and "comparison" in value:
            members = value["values"] if isinstance(value.get("values"), list) else []
            texts = [member.get("value") if isinstance(member, dict) else member for member in members]
            yield str(value["comparison"]), [text for text in texts if isinstance(text, str)]
        elif isinstance(value, dict | list):
            rest += reversed(value.values() if isinstance(value, dict) else value)
