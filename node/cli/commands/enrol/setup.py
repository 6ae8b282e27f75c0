"""`hamkor setup`: create this machine's node from a code or an invitation.

With a code, nothing else has to be sent. The inviting node provides the invitation, receives this node's card, and
reports when it is certified (SPEC.md 19.3). With --key, the node is certified here and sends its certificate instead,
so an agency whose only node has died can come back through any other.
"""

from pathlib import Path

from keys.errors import HamkorError, LocalError, UsageError
from keys.paths import exists
from keys.signing import PublicKey
from ledger.authority.evaluate import Authority
from node.app.admin.founding import certify_new_node, finish_setup
from node.app.core.file_input import handed
from node.app.core.interaction import Likeliest, Unranked, agreed, can_ask, choose
from node.app.enrolment.existing import find_existing_home
from node.app.enrolment.new_home import NodePlan, authority_in, new_home, refuse_home, take_in
from node.app.enrolment.visit import Visit, inviting_agency, why_not_certified
from node.app.forms.unit_lookup import label_with_title
from node.cli.commands.enrol.new_node import (
    add_metered,
    add_node_options,
    agency_names,
    ask_free_name,
    ask_names,
    ask_unattended,
    confirm_own_node,
    describe_home,
    report_existing_home,
    say_how_to_run,
    say_where_it_listens,
    say_words,
)
from node.cli.commands.enrol.officer_key import ask_for_key
from node.cli.parsing.arguments import Parser, add_clock, add_if_missing, list_of, runs
from node.cli.terminal.output import alarm, note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.home import Home
from node.home.addresses import address_of
from node.system.systemd import is_service_home
from node.text.i18n import _, translate
from protocol.charter import Charter, decode_charter_file, verify_charter
from protocol.invitation import Invitation, decode_invitation
from protocol.text_form import to_text
from protocol.visit import Answer


def declare(parser: Parser) -> None:
    runs(parser, setup, "hamkor setup 192.0.2.7 lusab-gutuh-tobog-dufah-hapid")
    list_of(
        parser, "invitation", str, "CODE_OR_FILE", text=_("an address and five words, a file, or - to paste a text")
    )
    parser.add_argument("--agency", help=_("the agency that will certify the node"))
    parser.add_argument("--yes", action="store_true", help=_("do not ask to confirm the network"))
    parser.add_argument(
        "--key", metavar="FILE", type=Path, help=_("certify the node now, with this key of your agency")
    )
    add_metered(parser)
    add_node_options(parser)
    add_clock(parser)
    add_if_missing(parser)


def setup(session: TerminalSession, *, invitation: list[str], plan: NodePlan, if_missing: bool = False) -> int:
    """Run `hamkor setup`, asking for missing options. Return 1 if it is the wrong network or the host refuses."""
    words: list[str] = invitation
    may_exist = if_missing and exists(Home(session.new_home_path).settings_path)
    if not may_exist:
        refuse_home(session, plan=plan)
        confirm_own_node(session)
    if len(words) > 1:
        if if_missing:
            raise UsageError("--if-missing needs an invitation file, because a code works only once")
        return _set_up_by_code(session, Visit(words, plan.proxy), plan=plan)
    path = Path(words[0])
    if path != Path("-") and not exists(path):
        raise UsageError("there is no file {word}; to use a code, give an address and five words", word=words[0])
    received = decode_invitation(handed(path, "invitation"))
    charter = verify_charter(decode_charter_file(received.charter_file))
    if may_exist and (existing := find_existing_home(session, plan, charter.network_id)):
        finish_setup(session, existing, received)
        return report_existing_home(session, existing)
    if not session.yes and can_ask() and not is_theirs(charter):
        return 1
    home, file = _create_node(session, received, plan=plan)
    if session.json:
        print_json(describe_home(home, is_new=True))
        return 0
    _say_what_to_send(session, file, plan=plan)
    return 0


def _set_up_by_code(session: TerminalSession, visit: Visit, *, plan: NodePlan) -> int:
    """Create the node with the invitation from a host, and wait for the host to certify it. Return the exit status."""
    answer = visit.ask()
    if answer.file is None:
        raise LocalError("this code is for founding a network: hamkor found")
    invitation = decode_invitation(answer.file)
    charter = verify_charter(decode_charter_file(invitation.charter_file))
    if not session.json:
        say(_("Network {name}, agencies: {agencies}").format(name=charter.network, agencies=agency_names(charter)))
    home, file = _create_node(session, invitation, visit.addresses(), plan=plan, inviter=answer.node)
    if not session.json:
        say(_("Waiting for {host} to confirm ...").format(host=visit.host))
    inviting = inviting_agency(authority_in(invitation), answer.node)
    answer = _wait_for_decision(visit, file)
    if session.key_option is None and (reason := why_not_certified(answer.state, plan.agency or "", inviting)):
        alarm(reason)
    if answer.state == "done" and answer.file is not None:
        take_in(home, decode_invitation(answer.file))
    if session.json:
        print_json({**describe_home(home, is_new=True), "state": answer.state})
    elif answer.state == "done":
        _offer_key(session, plan)
    elif answer.state == "refused" and session.key_option is None:
        note(_("the other side refused; the node in {path} is not certified").format(path=home.path))
    else:
        _say_what_to_send(session, file, plan=plan)
    return int(answer.state == "refused")


def _offer_key(session: TerminalSession, plan: NodePlan) -> None:
    """Offer to make an officer's key while the agency is on the telephone, and say how to run the node."""
    is_own = not is_service_home(session.home_path)  # otherwise root is typing, and the key would belong to root
    is_scripted = not can_ask() or session.yes or session.passphrase_fd is not None
    if is_scripted or session.key_option or not is_own:
        say(_("{agency} has certified the node. Run it:").format(agency=plan.agency))
        say_how_to_run(session, plan)
        return
    say(_("{agency} has certified the node.").format(agency=plan.agency))
    has_key = False
    try:
        if agreed(_("To write records, an officer needs a personal key. Create yours now?")):
            has_key = not ask_for_key(session, plan.agency or "", plan.unit or "", kdf=plan.kdf, in_call=True)
    except EOFError, KeyboardInterrupt:
        note("")
    except HamkorError as error:  # the node exists regardless
        alarm(translate(error.told))
    if not has_key:
        say(_("To create an officer's key later: hamkor officer new"))
    say(_("Now run the node:"))
    say_how_to_run(session, plan)


def _wait_for_decision(visit: Visit, file: bytes) -> Answer:
    """Wait for the host's decision. If the connection breaks, print the file for sending by mail, and re-raise."""
    try:
        return visit.wait(file)
    except LocalError:
        note(_("The node is created, but the connection was lost. Send this text to the person who invited you:"))
        note(to_text(file))
        raise


def announce(own_host: str, *, plan: NodePlan) -> None:
    """Set the plan's `announce` to `own_host`, unless its options fix an address. Only programs use this."""
    port = (plan.listen or ["/ip4/0.0.0.0/tcp/4090"])[0].rpartition("/")[2]
    if own_host and not plan.announce and (not plan.listen or "/0.0.0.0/" in plan.listen[0]):
        plan.announce = [address_of(own_host, int(port))]


def _create_node(
    session: TerminalSession,
    invitation: Invitation,
    also: list[str] | None = None,
    *,
    plan: NodePlan,
    inviter: PublicKey | None = None,
) -> tuple[Home, bytes]:
    """Ask for missing options and create the node. Return its home and its card or, with --key, its certificate."""
    authority, key_path = authority_in(invitation), session.key_option
    names = sorted(authority.council.members)
    if key_path is not None:
        certifier = session.key_owner(key_path, "agency", "admin")
        plan.agency = plan.agency or certifier.agency
        if plan.agency != certifier.agency:
            raise UsageError(
                "{path} is a key of {own}, so it cannot certify a node of {agency}",
                path=key_path,
                own=certifier.agency,
                agency=plan.agency,
            )
    plan.agency = plan.agency or _ask_agency(names, authority, inviting_agency(authority, inviter))
    if can_ask():  # a script may still reuse a name; `certify` then says how to revoke the older node
        ask_free_name(authority, plan=plan)
    ask_names(plan=plan)
    if not plan.metered and not session.yes and not session.json and can_ask():
        plan.metered = agreed("  " + _("Do you pay per megabyte for this connection?"), default=False)
    ask_unattended(session, plan)
    with new_home(session, invitation.charter_file, plan, members=names) as home:
        take_in(home, invitation, also or ())
        file = (
            certify_new_node(session, home, key_path, by_code=bool(also)) if key_path else home.card_path.read_bytes()
        )
    if not session.json:
        say_where_it_listens(home, plan)
    return home, file


def _ask_agency(names: list[str], authority: Authority, inviting: str) -> str:
    """Ask which agency the machine belongs to. The default is the inviting one, and another must be confirmed."""
    titles = {code: agency.title for code, agency in authority.council.members.items() if agency.title != code}
    labels = [label_with_title(name, titles) for name in names]
    offered = Likeliest(labels, names.index(inviting)) if inviting in names else Unranked(labels)
    while True:
        agency = names[choose(_("Which agency does this machine belong to?"), offered)]
        if agency == inviting or inviting not in names:
            return agency
        alarm(
            _(
                "The code is from {inviting}, but only {agency} can certify a machine of {agency}. If you continue, "
                "the code is used up, and the machine cannot work until {agency} has certified it."
            ).format(inviting=inviting, agency=agency)
        )
        if agreed("  " + _("Does this machine really belong to {agency}?").format(agency=agency), default=False):
            return agency


def _say_what_to_send(session: TerminalSession, file: bytes, *, plan: NodePlan) -> None:
    if session.key_option is None:
        say(
            _("The node {name} is created. Now send this text to {agency}, where they run: {command}").format(
                name=plan.name, agency=plan.agency, command=f"hamkor certify - --key {plan.agency}.key"
            )
        )
    else:
        text = _(
            "The node {name} is created and certified. Now send this text to the person who invited you, who "
            "runs: {command}"
        )
        say(text.format(name=plan.name, command="hamkor join -"))
    say()
    say(to_text(file))
    say(_("Then run the node on this machine; it can connect as soon as they have done that:"))
    say_how_to_run(session, plan)


def is_theirs(charter: Charter) -> bool:
    """Print the network's words, and ask whether the others on the telephone have the same."""
    say_words(charter)
    return agreed(_("Do the others have the same words?"), default=False)
