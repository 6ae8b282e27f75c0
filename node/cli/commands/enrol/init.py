"""`hamkor init`: make a node's home from a charter: its key and card."""

from pathlib import Path

from node.app.core.file_input import handed
from node.app.enrolment.existing import find_existing_home
from node.app.enrolment.new_home import NodePlan, make_node, refuse_home
from node.cli.commands.enrol.new_node import (
    add_machine_options,
    add_metered,
    ask_unattended,
    confirm_own_node,
    describe_home,
    report_existing_home,
    say_where_it_listens,
)
from node.cli.parsing.arguments import Parser, add_if_missing, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
from protocol.charter import decode_charter_file


def declare(parser: Parser) -> None:
    runs(parser, init, "hamkor --home /srv/hamkor init --charter charter --name imt-4 --agency scc --unit imt-4")
    parser.add_argument("--charter", type=Path, required=True, metavar="FILE")
    parser.add_argument("--name", required=True, help=_("the node's name"))
    parser.add_argument("--agency", required=True, help=_("the agency that will certify the node"))
    parser.add_argument("--unit", default="", help=_("the unit that the node belongs to"))
    add_metered(parser)
    add_machine_options(parser)
    add_if_missing(parser)


def init(session: TerminalSession, *, charter: Path, plan: NodePlan, if_missing: bool = False) -> int:
    """Run `hamkor init`, which creates a node's home, key and card from a charter."""
    if not if_missing:
        refuse_home(session, plan=plan)
    charter_file = handed(charter, "charter")
    if if_missing and (
        existing := find_existing_home(session, plan, decode_charter_file(charter_file).charter.network_id)
    ):
        return report_existing_home(session, existing)
    confirm_own_node(session)
    ask_unattended(session, plan)
    home = make_node(session, charter_file, plan=plan)
    if session.json:
        print_json(describe_home(home, is_new=True))
    else:
        say(_("folder of node {name}: {path}").format(name=plan.name, path=home.path))
        say(_("its card, for {agency} to certify: {path}").format(agency=plan.agency, path=home.card_path))
        say_where_it_listens(home, plan)
    return 0
