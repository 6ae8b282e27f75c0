"""`hamkor help`: the first page, a group of commands, how to begin, or one command."""

import sys
from collections.abc import Mapping
from pathlib import Path
from textwrap import wrap
from typing import Final

from node.cli.parsing.arguments import Parser, runs
from node.cli.parsing.table import COMMANDS, GROUPS
from node.cli.toplevel.parser import build_parser, parse
from node.cli.toplevel.short_help import admin_page, first_page
from node.text.i18n import _, noted

_WIDTH: Final = 79
_BEGINNINGS: Final = {
    "founding": noted("""\
Call the other agencies. The first types:
  hamkor found
and tells the others an address and five words. They type:
  hamkor found 192.0.2.7 lusab-gutuh-tobog-dufah-hapid
All read the network's words to one another, and say yes.
Then each runs its node:
  hamkor run
By mail, the first types: hamkor found --mail
and the others: hamkor found --mail --join
Add further machines with: hamkor invite, then hamkor setup
To keep root keys off these machines, see setup.md in the docs."""),
    "joining": noted("""\
Call somebody of your agency whose node runs. They type:
  hamkor invite --key scc.key
and tell you an address and five words. Type them here:
  hamkor setup 192.0.2.7 lusab-gutuh-tobog-dufah-hapid
They see your node, and say yes. Then run it:
  hamkor run
By mail: they send what "hamkor invite --text" prints. Type:
  hamkor setup -
paste it, and send them the text that you get."""),
    "writing": noted("""\
Make your key; it signs what you write:
  hamkor officer new
It asks for your name and a passphrase. Agency: {agency}; unit: {unit}.
Call your agency. There they type:
  hamkor invite --key {agency}.key
and tell you an address and five words, which you type when asked.
Without a link, send them the text that you get. They paste it into:
  hamkor certify --key {agency}.key
Then, in any window:
  hamkor seizure"""),
}


def declare(parser: Parser) -> None:
    runs(parser, tell, "hamkor help admin", printing=False)
    parser.add_argument("about", nargs="*", metavar="GROUP_OR_COMMAND")


def tell(*, about: list[str], home: Path | None = None) -> int:
    """Print the help on a command, a group or a way to begin. Exit with 2 if the word is none of these."""
    topic, text = about[0] if about else "", first_page()
    if topic in COMMANDS:
        parse([*about, "--help"])
    elif topic == "writing":
        from node.app.core.session import Session
        from node.app.enrolment.new_key import node_place  # not above: other help needs no node

        agency, unit = node_place(Session(home_option=home))
        text = _(_BEGINNINGS[topic]).format(agency=agency or _("AGENCY"), unit=unit or "-")
    elif topic in _BEGINNINGS:
        text = _(_BEGINNINGS[topic])
    elif topic in group_names():
        text = group_page(topic, {name: _(row.summary) for name, row in COMMANDS.items()})
    elif topic:
        message = _("there is no command or group {word}; the groups are: {names}")
        build_parser(whole=False).error(message.format(word=repr(topic), names=", ".join(group_names())))
    sys.stdout.write(text.rstrip() + "\n")
    return 0


def group_page(name: str, summaries: Mapping[str, str]) -> str:
    """Return the commands of a group, or of every group, with their `summaries`."""
    if name == "admin":
        return admin_page()
    footer = _("one command, with an example: {command}").format(command="hamkor help COMMAND")
    if name != "all":
        return "\n\n".join([_format_listing(_summaries_of_group(name, summaries)), footer])
    sections = [
        f"{_(label)}:\n{_format_listing(_summaries_of_group(group, summaries))}" for group, label in GROUPS.items()
    ]
    second_ways = {
        command: _("{summary} (usually: {command})").format(summary=summaries.get(command, ""), command=row.main_way)
        for command, row in COMMANDS.items()
        if row.main_way
    }
    sections.append(_("second ways to do the same") + f":\n{_format_listing(second_ways)}")
    exit_statuses = [
        _("exit status: 0 fine; 1 nothing found, or a fault found; 2 misuse;"),
        _("             9 not all was searched; 3 and up an error"),
    ]
    return "\n\n".join([*sections, "\n".join(exit_statuses), footer])


def _summaries_of_group(group: str, summaries: Mapping[str, str]) -> dict[str, str]:
    """Return the summaries of a group's commands, without second ways. Unknown commands count as "more"."""
    names = [name for name, row in COMMANDS.items() if row.group == group and not row.main_way]
    if group == "more":
        names += [name for name in summaries if name not in COMMANDS]
    return {name: summaries.get(name, "") for name in names}


def _format_listing(summaries: Mapping[str, str]) -> str:
    lines = []
    for name, summary in summaries.items():
        first, *rest = wrap(summary, _WIDTH - 16) or [""]
        lines += [f"  {name:<13} {first}", *(" " * 16 + line for line in rest)]
    return "\n".join(lines)


def group_names() -> tuple[str, ...]:
    """Return the names of the groups that may follow `hamkor help`."""
    return ("admin", *GROUPS, "all")
