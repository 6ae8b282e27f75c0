"""Turn times, authors and users' text into short strings that are safe to display."""

import json
import re
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Final, cast

from keys.translatable import deserialize_message
from node.api.row_state import has_answered
from node.text.i18n import _, translate
from node.text.prompter import current_prompter
from protocol.zone import written

if TYPE_CHECKING:
    from node.api.calls.alerts import AlertUnit
    from node.api.calls.any_row import AnyAuthoredRow
    from node.api.calls.exhibits import CustodyMove, ExhibitRow
    from node.api.calls.heard import QuietLink
    from node.api.calls.questions import RfiUnit
    from node.api.calls.rows import EntryView, Maskable, SilentNode, TransferRow
    from protocol.codec import Value  # help uses this module, so it must load nothing slow


def when(time_ms: object) -> str:
    """Format a time in Uzbekistan's zone, to the minute. Anything but a number is "never"."""
    if not isinstance(time_ms, int):
        return _("never")
    current_prompter().note_time_shown()
    return written(time_ms)


def last_heard(item: "SilentNode | QuietLink") -> str:
    """Say when a node was last heard from."""
    if item["heard_ms"] is None:
        return _("{name}: not heard from yet").format(name=item["name"])
    return _("{name} last heard from {time}").format(name=item["name"], time=when(item["heard_ms"]))


def moment(time_ms: "Value", now_ms: int) -> str:
    """Return the hour and minute of a time that is today or yesterday, and only the day of any other.

    Midnight is how a day without an hour is stored, so it gets no hour.
    """
    day, _blank, hour = when(time_ms).partition(" ")
    if not hour or (hour == "00:00" and isinstance(time_ms, int) and time_ms % 60_000 == 0):
        return day
    if day == when(now_ms)[:10]:
        return hour
    return _("yesterday {time}").format(time=hour) if day == when(now_ms - 86_400_000)[:10] else day


def shorten_ids(text: str) -> str:
    """Shorten each whole id in a text to its first seven digits."""
    return re.sub(r"\b([0-9a-f]{7})[0-9a-f]{57}\b", r"\1", text)


def abbreviate_list(texts: Sequence[str], count_max: int = 3, separator: str = ", ") -> str:
    """Join the first few texts, and say how many more there are."""
    listing, omitted_count = separator.join(texts[:count_max]), len(texts) - count_max
    return listing + " " + _("and {count} more").format(count=omitted_count) if omitted_count > 0 else listing


def fit(text: str, width: int) -> str:
    """Return the text on one line of at most `width` characters, ending in an ellipsis if it is cut."""
    line = _one_line(text)
    return line if len(line) <= width else line[: max(0, width - 1)].rstrip() + "…"


_SPACES: Final = r"[\t\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000]"


def safe(text: str) -> str:
    """Replace the control characters in a text, except line breaks. Spaces of every kind become plain spaces."""
    if text.isprintable():  # of all the spaces, only the plain one counts as printable
        return text
    letters = re.sub(_SPACES, " ", text)
    return "".join(letter if letter.isprintable() or letter == "\n" else "\ufffd" for letter in letters)


def _one_line(text: str) -> str:
    return " ".join(safe(text).split("\n"))


def span(time_ms: int) -> str:
    """Format a duration, such as "3 d 4 h", "5 h 20 min" or "12 min"."""
    minutes = max(0, time_ms) // 60_000
    days, hours, minutes = minutes // 1440, minutes // 60 % 24, minutes % 60
    if days:
        return _("{days} d {hours} h").format(days=days, hours=hours)
    message = _("{hours} h {minutes} min") if hours else _("{minutes} min")
    return message.format(hours=hours, minutes=minutes)


def obstacle_text(addressee: "AlertUnit | CustodyMove | RfiUnit | TransferRow") -> str:
    """Say why nothing will come back from an addressee, or return "" if nothing is known to prevent it."""
    texts = {"cannot_read": _("CANNOT READ IT"), "no_officers": _("NO OFFICERS LEFT")}
    return texts.get(addressee.get("obstacle", ""), "")


def time_left(unit: "RfiUnit", now_ms: int) -> str:
    """Say how long a unit still has to answer a question, or how late it is; "" once it has answered."""
    if has_answered(unit):
        return ""
    if obstacle := obstacle_text(unit):
        return obstacle
    if unit["due_ms"] is None:
        return _("not received yet")
    left_ms = unit["due_ms"] - now_ms
    return (
        _("OVERDUE by {time}").format(time=span(-left_ms))
        if left_ms < 0
        else _("{time} left").format(time=span(left_ms))
    )


def who_of(item: "AnyAuthoredRow") -> str:
    """Return the author of a row as "agency/unit name"."""
    author = item.get("author")
    if not isinstance(author, Mapping):
        return "?"
    if author.get("claims"):
        message = _("{agency} {name}, who cannot act for {unit}")
        return _one_line(message.format(agency=author["agency"], name=author["name"], unit=author["claims"]))
    place = f"{author.get('agency') or _('uncertified')}/{author.get('unit') or str(author['key'])[:8]}"
    return _one_line(f"{place} {author.get('name') or ''}").rstrip()


def format_author_unit(item: "AnyAuthoredRow") -> str:
    """Return the author of a row as "agency/unit". If the author has no unit, the name or key stands in for it."""
    author = item.get("author")
    if not isinstance(author, Mapping):
        return "?"
    return _one_line(
        f"{author.get('agency') or _('uncertified')}/{author.get('unit') or author.get('name') or author['key']}"
    )


def entry_note(entry: "EntryView") -> str:
    """Return the translated sentence that describes an entry without fields; "" for other entries."""
    return translate(deserialize_message(entry.get("told")) or str(entry.get("note") or ""))


def masked_text(row: "Maskable") -> str:
    """Return the placeholder for a marked record's hidden content, or an erased exhibit's; otherwise ""."""
    exhibit = cast("ExhibitRow", row)
    if state := exhibit.get("text_state"):
        return _describe_erased_exhibit(exhibit, is_closed=state != "erased")
    if not row.get("masked"):
        return ""
    text = _("marked {mark}: add --why to read it") if current_prompter().can_type_commands else _("marked {mark}")
    return text.format(mark=row.get("marked"))


def _describe_erased_exhibit(exhibit: "ExhibitRow", *, is_closed: bool) -> str:
    if takers := exhibit.get("awaited_by"):
        if is_closed:
            text = _("its text was closed on its way from {giver} to {taker}; it waits for nobody")
        else:
            text = _("its text was erased on its way from {giver} to {taker}; it waits for nobody")
        return text.format(giver=", ".join(exhibit.get("held_by", ())), taker=", ".join(takers))
    text = _("its text is closed") if is_closed else _("its text is erased")
    if "maybe_held_by" in exhibit:
        return f"{text}; " + _("ITS HOLDER IS UNCERTAIN: the order to erase it missed a step")
    return text


def bytes_as_hex(value: object) -> str:
    """Return bytes as hexadecimal text, and raise TypeError for anything else. Pass it as `default` to `json.dumps`."""
    if isinstance(value, bytes):
        return value.hex()
    raise TypeError(f"{type(value).__name__} has no JSON form")


def exercise_banner(name: str, _: Callable[[str], str] = _) -> str:
    """Return the name of an exercise's network, with the word that marks it as one translated."""
    return name.replace("EXERCISE", _("EXERCISE"), 1)


def toml_value(value: object) -> str:
    """Return a text, a boolean or a list of those as TOML, which reads JSON the same way."""
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")
