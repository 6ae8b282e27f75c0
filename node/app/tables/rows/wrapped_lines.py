"""Joins the lines of a cell over which one name, plate or phone runs. Other lines stay elements of their own."""

import re
from collections.abc import Callable
from functools import partial
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold
from ledger.search.language.selectors import phones, plates
from node.app.forms.amount_phrases import LINE_CHARS_MAX
from node.app.forms.split_answers import PEOPLE_FIELDS, describes_origin, has_surname, is_birth, list_name_words
from node.app.tables.column_formats import is_empty
from protocol.field_meanings import fields_holding

_PATRONYMIC: Final = re.compile(r"\S+(?:vich|vna|ichna|[ -](?:[ou]gli|[qk]izi|uu?l[iu]))$")  # folded
_BETWEEN_NAMES: Final = re.compile("[,;\n]| (?:и|va|ва|and) ")
_INITIAL: Final = re.compile(r"\b[A-ZА-ЯЁЎҚҒҲ]h?\.")


def unwrap(field: str, text: str) -> str:
    """Return a cell's text with each element on one line. Raises UsageError if that would be a guess."""
    find_joint: Callable[[str, str], str | None]
    if field in PEOPLE_FIELDS:
        find_joint = _find_joint_of_name
    elif field in fields_holding("plate", "phone"):
        find_joint = partial(_find_joint_of_number, plates if field in fields_holding("plate") else phones)
    else:
        return text
    lines: list[str] = []
    for line in filter(None, map(str.strip, text.split("\n"))):
        is_short = bool(lines) and len(lines[-1]) + len(line) <= LINE_CHARS_MAX
        above, below = lines[-1].rpartition(";")[2].strip() if is_short else "", line.partition(";")[0]
        joint = None if is_empty(above) or is_empty(below) else find_joint(above, below)
        if joint is None:
            lines.append(line)
        else:
            lines[-1] = lines[-1].rstrip(",") + joint + line
    return "\n".join(lines)


def unwrap_own_name(text: str) -> str:
    """Return the name of a row's one person. Raises UsageError if the text lists several whole names."""
    pieces = _BETWEEN_NAMES.split(text.partition("(")[0])  # a former name may stand in brackets
    if len(pieces) > 1 and sum(map(_is_whole_name, pieces)) > 1:
        raise several_names_error(text)
    return " ".join(text.split()) if "\n" in text else text


def _is_whole_name(text: str) -> bool:
    words = list_name_words(text)
    return has_surname(words) and (len(words) > 1 or _INITIAL.search(text) is not None)


def several_names_error(text: str) -> UsageError:
    return UsageError("{text} has several names; write each whole name separately", text=" ".join(text.split())[:60])


def _find_joint_of_number(find_numbers: Callable[[str], list[str]], above: str, below: str) -> str | None:
    """Return a space if two lines make a number only together."""
    is_completed = not find_numbers(below) and {*find_numbers(f"{above} {below}")} - {*find_numbers(above)}
    return " " if is_completed and not above.endswith(",") else None


def _find_joint_of_name(above: str, below: str) -> str | None:
    """Return what to put between two lines about one person; None if the second begins another."""
    if re.match(r"\d\d?[.)] ?[^\W\d]", below):  # a numbered list
        return None
    if above.endswith("-"):
        return ""
    if is_birth(below) or describes_origin(below):
        return ", "
    before, after = list_name_words(above), list_name_words(below.partition(",")[0])
    without_patronymic = _PATRONYMIC.sub("", fold(" ".join(after))).split()
    is_whole_below = bool(after) and _INITIAL.search(below) is not None
    ends_patronymic = _PATRONYMIC.fullmatch(fold(f"{above.split()[-1]} {' '.join(after)}"))
    if (not without_patronymic or ends_patronymic) and not is_whole_below:
        return " " if before else None
    has_both_surnames = has_surname(before) and has_surname(after)
    if len(before) != 1 or has_both_surnames or _INITIAL.search(above) or not above.endswith(before[0]):
        return None
    if len(without_patronymic) == 1 and (len(after) > 1 or has_surname([*before, *after])) and not is_whole_below:
        return " "
    raise UsageError(
        "{text} may be one name or two; write each on one line, with a semicolon between them",
        text=f"{above} / {below}",
    )
