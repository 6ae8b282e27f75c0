"""Prints what became of the entries in a bundle."""

from collections.abc import Mapping

from node.api.calls.imports import ImportAnswer
from node.cli.terminal.output import say
from node.text.i18n import _


def print_admitted(answer: ImportAnswer) -> None:
    text = _("{fresh} entries are new, {known} were already on this node")
    say(text.format(fresh=answer["admitted"], known=answer["duplicates"]))
    if answer.get("bodies"):  # a node of version 0.1 does not send this key
        say(
            _("{count} of these were stored without their text, which has now been added").format(
                count=answer["bodies"]
            )
        )
    if answer["set_aside"]:
        text = _("set aside: {counts} (their certificates or earlier entries have not arrived yet)")
        say(text.format(counts=counts_text(answer["set_aside"])))


def counts_text(counts: Mapping[str, int]) -> str:
    """Return named counts in one line, such as "gap 2, room 1"."""
    return ", ".join(f"{name} {count}" for name, count in counts.items())
