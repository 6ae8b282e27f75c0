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
lazy from node.app.enrolment.new_key import node_place
lazy from node.cli.terminal.session import TerminalSession

_WIDTH: Final = 79
_BEGINNINGS: Final = {
    "founding": noted(
        "Call the other agencies. The first agency runs:\n"
        "  hamkor found\n"
        "and tells the others an address and five words. The others run:\n"
        "  hamkor found 192.0.2.7 lusab-gutuh-tobog-dufah-hapid\n"
        "Everyone reads the network's words aloud, and confirms if they match.\n"
        "Then each agency starts its node:\n"
        "  hamkor run\n"
        "By mail, the first agency runs: hamkor found --mail\n"
        "and the others run: hamkor found --mail --join\n"
        "Add more machines with: hamkor invite, then hamkor setup\n"
        "To keep root keys off these machines, see setup.md in the docs."
    ),
    "joining": noted(
        "Call an admin of your agency whose node is running. The admin runs:\n"
        "  hamkor invite --key scc.key\n"
        "and tells you an address and five words. Type them on this machine:\n"
        "  hamkor setup 192.0.2.7 lusab-gutuh-tobog-dufah-hapid\n"
        "The admin sees your node and approves it. Then start it:\n"
        "  hamkor run\n"
        'By mail: the admin sends you the output of "hamkor invite --text". Run:\n'
        "  hamkor setup -\n"
        "paste that text, and send the output back to the admin."
    ),
    "writing": noted(
        "Create your key, which signs everything you write:\n"
        "  hamkor officer new\n"
        "It asks for your name and a passphrase.{place}\n"
        "Call your agency's admin. The admin runs:\n"
        "  hamkor invite --key {agency}.key\n"
        "and tells you an address and five words, which you type when asked.\n"
        "Without a connection, send the printed text to the admin, who pastes it into:\n"
        "  hamkor certify --key {agency}.key\n"
        "Then, in any window:\n"
        "  hamkor seizure"
    ),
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
        agency, unit = node_place(TerminalSession(home_option=home))
        place = " " + _("Agency: {agency}; unit: {unit}.").format(agency=agency, unit=unit or "-") if agency else ""
        text = _(_BEGINNINGS[topic]).format(agency=agency or _("AGENCY"), place=place)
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
    footer = _("help for one command, with an example: {command}").format(command="hamkor help COMMAND")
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
    sections[-1] += f"\n{_format_listing(second_ways)}"
    exit_statuses = [
        _("exit status: 0 success; 1 nothing found, or a fault found; 2 wrong usage;"),
        _("             9 incomplete search; any other status is an error"),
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
