"""The two short pages of help: an officer's commands and an administrator's.

Each page fits a terminal of 80 by 24 in every language, so a command whose summary is long has a shorter one here.
"""

from collections.abc import Mapping
from typing import Final

from node.cli.parsing.table import COMMANDS
from node.text.i18n import _, noted

_OFFICER_COMMANDS: Final = {
    "page": COMMANDS["page"].summary,
    "find": COMMANDS["find"].summary,
    "show": COMMANDS["show"].summary,
    "news": COMMANDS["news"].summary,
    "due": noted("list what is overdue"),
    "seizure": COMMANDS["seizure"].summary,
    "new": COMMANDS["new"].summary,
    "fix": noted("correct a record"),
    "ask": COMMANDS["ask"].summary,
    "alert": noted("alert other units, and see who has read the alert"),
    "case": noted("open, fill, hand over and conclude a case"),
    "evidence": noted("register, give or take an exhibit"),
}
_ADMIN_COMMANDS: Final = {
    "found": noted("create a network with other agencies, during one call"),
    "invite": noted("invite a new node or officer"),
    "setup": noted("create this machine's node from an invitation"),
    "run": COMMANDS["run"].summary,
    "status": COMMANDS["status"].summary,
    "peers": noted("list the other nodes and their connections"),
    "stick": COMMANDS["stick"].summary,
    "import": noted("import a bundle, a table or JSON"),
    "export": noted("export the ledger to a bundle, or records to a table"),
    "copy": COMMANDS["copy"].summary,
    "restore": COMMANDS["restore"].summary,
    "officer": COMMANDS["officer"].summary,
    "certify": noted("certify your agency's nodes, officers and admins"),
    "revoke": noted("revoke a key"),
    "stolen": noted("see what a lost laptop exposed, and revoke its keys"),
    "rekey": noted("replace a key"),
    "council": noted("admit or remove an agency, by a vote"),
    "desk": noted("set up your agency's desk for hits"),
    "erase": noted("erase texts that may no longer be kept"),
}


def first_page() -> str:
    """Return the text of `hamkor --help`."""
    pointers = {
        "hamkor 01A777BC": _("any other word starts a search"),
        "hamkor alert sighting": _("report that you have stopped a wanted target"),
        "hamkor help COMMAND": _("help for one command, with an example"),
        "hamkor help admin": _("nodes and keys: {commands}").format(commands="setup, run, status, stolen"),
        "hamkor help check": _("audits and proofs: {commands}").format(commands="audit, prove, verify"),
        "hamkor help all": _("every command, also {commands}").format(commands="report, import, exercise"),
    }
    options = "--home DIR (HAMKOR_HOME)   --lang en|uz|ru (LANG)   --version"
    title = _("hamkor: a ledger shared by several agencies and owned by none of them.")
    return "\n\n".join([title, _command_lines(_OFFICER_COMMANDS), _pointer_lines(pointers), options]) + "\n"


def admin_page() -> str:
    """Return the text of `hamkor help admin`."""
    pointers = {
        "hamkor help COMMAND": _("help for one command, with an example"),
        "hamkor help node": _("more commands for nodes"),
        "hamkor help trust": _("more commands for keys"),
    }
    return "\n\n".join([_command_lines(_ADMIN_COMMANDS), _pointer_lines(pointers)]) + "\n"


def _command_lines(summaries: Mapping[str, str]) -> str:
    return "\n".join(f"  {name:<9} {_(summary)}" for name, summary in summaries.items())


def _pointer_lines(pointers: Mapping[str, str]) -> str:
    return "\n".join(f"{command:<21} {purpose}" for command, purpose in pointers.items())
