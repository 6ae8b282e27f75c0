"""Deletes the unsent texts beside a key file once what they quote is erased.

There are two kinds. `KEY.unsigned` maps "COMMAND ID" to answers that were typed at a prompt. `KEY.PREFIX-NAME.json` is
an editor's draft about the record whose id begins with PREFIX, and `KEY.PREFIX-NAME.ids` lists the entries behind it.
"""

import json
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from keys.files import delete_durably, replace_file
from keys.patterns import LazyPattern
from node.api.request import send
from node.client.connection import Node
lazy from node.api.calls.erasures import ErasureRequest, GoneRequest

BASED_ON: Final = ":based on"  # a key in a saved correction that cannot be the name of a field
_ID: Final = LazyPattern(r"\b[0-9a-f]{64}\b")


def forget_unsent(node: Node, key_path: Path) -> None:
    """Delete the key's unsent texts about a record or correction that is erased. Raises OSError or HamkorError."""
    # Editors keep their own copies under names such as ".NAME.swp", "#NAME#" and "NAME~".
    draft_name = re.compile(rf"[.#]*({re.escape(key_path.name)}\.([0-9a-f]{{10}})-\w+)\.(?:json|ids)")
    drafts: dict[tuple[str, str], list[Path]] = {}
    for path in key_path.parent.iterdir():
        if match := draft_name.match(path.name):
            drafts.setdefault((match[1], match[2]), []).append(path)
    for (stem, prefix), paths in drafts.items():
        if _is_any_erased(node, _ID.findall(_read(key_path.with_name(f"{stem}.ids"))) or [prefix]):
            delete_durably(*paths)
    _forget_answers(node, key_path.with_name(f"{key_path.name}.unsigned"))


def _forget_answers(node: Node, path: Path) -> None:
    """Remove from the file of unsigned answers those about something that is erased."""
    try:
        saved = json.loads(_read(path))
    except ValueError:
        return
    if not isinstance(saved, dict):
        return
    kept_texts = {}
    for name, answers in saved.items():
        ids = re.findall(r" ([0-9a-f]{6,64})$", name)
        if isinstance(answers, dict) and isinstance(basis := answers.get(BASED_ON), dict):
            ids += _ID.findall(json.dumps(basis.get("live")))
        if not _is_any_erased(node, ids):
            kept_texts[name] = answers
    if not kept_texts:
        delete_durably(path)
    elif kept_texts != saved:
        replace_file(path, json.dumps(kept_texts, ensure_ascii=False, indent=1).encode())


def _is_any_erased(node: Node, prefixes: Sequence[str]) -> bool:
    """Return whether the text of any of these entries is erased. A prefix that names several entries names none."""
    if all(map(_ID.fullmatch, prefixes)):
        return bool(prefixes and send(node, GoneRequest(ids=[bytes.fromhex(hex_id) for hex_id in prefixes])))
    try:
        rows = [send(node, ErasureRequest(prefix=prefix)) for prefix in prefixes]
    except UsageError:
        return False
    return any(row is not None and row["state"] == "erased" for row in rows)


def _read(path: Path) -> str:
    """Return a file's text, or "" if it is missing."""
    try:
        return path.read_text(errors="replace")
    except FileNotFoundError:
        return ""
