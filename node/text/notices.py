"""What an action tells the person besides its result: a warning, a caveat or a hint."""

from dataclasses import dataclass, field
from typing import Literal

from keys.errors import HamkorError
from keys.translatable import split_advice
from node.system.suggested_commands import for_this_node
from node.text.i18n import translate

# What a program can act on without reading the sentence. docs/api.md says what each means.
type NoticeKind = Literal[
    "", "wanted", "known", "second_report", "same_person", "other_name", "proposal", "overlap", "invalid_field",
    "possibly_wanted", "alike", "differs", "custody", "linked", "empty", "lowered_mark", "cannot_read",
    "not_in_force", "still_open", "taken_over", "no_officer", "not_compared", "target", "text_left_out",
    "updated_alert", "outdated_alert", "shown_tie", "other_agency", "purpose",
    "summary", "sealed_lead", "gone", "no_longer_wanted", "unmarked",
]  # fmt: skip


@dataclass(frozen=True, slots=True)
class Notice:
    """A translated sentence that is true in every front end, and separately what to type about it at a terminal.

    The page shows only `text`, so that must name no command and no option.
    """

    text: str
    advice: str = ""  # a clause or sentence for the terminal, such as "--why TEXT includes them"
    command: str = ""  # a command that the terminal adds in parentheses, such as "hamkor review"
    is_alarm: bool = False
    kind: NoticeKind = field(default="", kw_only=True)
    records: tuple[str, ...] = field(default=(), kw_only=True)  # the ids of the other records that it is about
    is_detail: bool = field(default=False, kw_only=True, compare=False)  # it warns of nothing, so it may be folded away
    is_cut_off: bool = field(default=False, kw_only=True)  # only programs get it; a person is told how many there are

    def with_advice(self) -> str:
        """Return the text followed by the command and the advice, as a terminal shows them."""
        line = self.text
        if self.command:
            sentence = line.removesuffix(".")
            line = f"{sentence} ({for_this_node(self.command)}){line[len(sentence) :]}"
        if not self.advice:
            return line
        separator = "" if not line or self.advice.startswith("\n") else " " if line[-1] in ".:!?" else "; "
        return line + separator + self.advice


def notice_of(message: str | HamkorError, *, is_alarm: bool = False) -> Notice:
    """Translate an error or a message from the node into a notice, keeping its advice separate."""
    text, advice = split_advice(message.told if isinstance(message, HamkorError) else message)
    return Notice(translate(text), translate(advice), is_alarm=is_alarm)
