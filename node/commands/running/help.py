"""`hamkor help`: the groups of commands, one group, how to begin, or one command."""

import sys
from collections.abc import Mapping
from pathlib import Path
from textwrap import wrap
from typing import Final

from node.cli.arguments import Parser, runs
from node.cli.front import first_page
from node.cli.parser import build_parser, parse
from node.cli.table import COMMANDS, GROUPS
from node.i18n import _, noted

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
Step by step, with root keys on machines of their own:
  hamkor agency new, hamkor charter draft, sign; hamkor init"""),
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
    """The arguments of `help`."""
    runs(parser, tell, "hamkor help write", printing=False)
    parser.add_argument("about", nargs="*", metavar="GROUP_OR_COMMAND")


def tell(*, about: list[str], home: Path | None = None) -> int:
    """`help`: exit 2 for a word that is neither a command nor a group."""
    topic, text = about[0] if about else "", first_page()
    if topic in COMMANDS:
        parse([*about, "--help"])
    elif topic == "writing":
        from node.commands.membership.officer_key import node_place  # not above: other help needs no node
        from node.session import Session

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
    """All commands of a group, or of every group, a line each. summaries: of every command there is."""
    lines: list[str] = []
    for group, label in GROUPS.items():
        if name in (group, "all"):
            listed = [one for one, row in COMMANDS.items() if row.group == group]
            if group == "more":
                listed += [one for one in summaries if one not in COMMANDS]
            lines += [*([""] if lines else []), *([f"{_(label)}:"] if name == "all" else [])]
            for one in listed:
                text = wrap(summaries.get(one, ""), _WIDTH - 16) or [""]
                lines += [f"  {one:<13} {text[0]}", *(" " * 16 + more for more in text[1:])]
    return "\n".join([*lines, "", _("one command, with an example: {command}").format(command="hamkor help COMMAND")])


def group_names() -> tuple[str, ...]:
    """The words that may follow `hamkor help`, besides commands."""
    return (*GROUPS, "all")
