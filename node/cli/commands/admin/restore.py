"""`hamkor restore`: make a node with a new key from a copy of a home."""

from itertools import count
from pathlib import Path
from shlex import join

from keys.errors import UsageError
from keys.paths import exists
from ledger.authority.evaluate import Authority, Standing
from node.app.admin.restore import RestoreResult, find_restored_node, next_name, open_copy, read_copy, restore_node
from node.app.core.interaction import Unranked, can_ask, choose
from node.app.enrolment.new_home import NodePlan, check_agency, check_new_node, refuse_home
from node.cli.commands.enrol.new_node import (
    add_node_options,
    ask_free_name,
    ask_names,
    ask_option,
    ask_unattended,
    confirm_own_node,
    describe_home,
    report_existing_home,
    say_how_to_run,
)
from node.cli.parsing.arguments import Parser, add_if_missing, runs
from node.cli.terminal.output import alarm, note, print_json, say
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.bundles import list_fetch_advice
from node.home import Home, open_home
from node.home.command_lines import command_for
from node.home.copies import origin_of
from node.home.settings import Settings
from node.system.proxy import parse_proxy
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, restore, "hamkor restore /media/usb/hq-copy")
    parser.add_argument("copy", metavar="COPY", type=Path, help=_("a folder created by hamkor copy or hamkor backup"))
    parser.add_argument("--agency", help=_("the agency that will certify the node"))
    parser.add_argument("--yes", action="store_true", help=_("ask no questions; take the defaults from the copy"))
    add_node_options(parser)
    add_if_missing(parser)


def restore(session: TerminalSession, *, copy: Path, plan: NodePlan, if_missing: bool = False) -> int:
    """Make this machine's node from a copy. If the copy is the home, it becomes the node where it is.

    Exits with 1 if the node was made but part of the copy was damaged.
    """
    if if_missing and (existing := find_restored_node(session, copy, plan)):
        return report_existing_home(session, existing)
    source, path = open_copy(copy, session.new_home_path), session.new_home_path
    is_in_place = exists(path) and path.samefile(source.path)
    if is_in_place:
        check_new_node(plan)
    else:
        refuse_home(session, plan=plan)
    confirm_own_node(session)
    authority, entries = read_copy(source)
    origin = origin_of(source)
    old_node = authority.of(origin) if origin is not None else None
    _complete_plan(session, plan, authority, old_node)
    restored = restore_node(session, source, path, plan, entries)
    home = open_home(path)
    _warn_of_settings(source.settings, home, plan)
    print_notices(restored.notices)
    for warning in restored.warnings:
        alarm(warning)
    is_replaced = old_node is not None and old_node.ended is None and old_node.agency == plan.agency
    _print_result(session, home, plan, restored, old_node if is_replaced else None)
    return int(bool(restored.warnings))


def _complete_plan(session: TerminalSession, plan: NodePlan, authority: Authority, old_node: Standing | None) -> None:
    """Fill in the agency, unit and name. The defaults come from the node of which the copy was taken."""
    agencies, asks = sorted(authority.council.members), session.is_answering
    if plan.agency is None and old_node is not None:
        plan.agency = old_node.agency
    elif plan.agency is None and can_ask():
        plan.agency = agencies[choose(_("Which agency does this machine belong to?"), Unranked(agencies))]
    elif plan.agency is None:
        raise UsageError("this copy does not say which node it is from; give --agency, --name and --unit")
    check_agency(plan, agencies)
    if old_node is not None and old_node.agency == plan.agency:
        plan.unit = old_node.unit if plan.unit is None else plan.unit
        if plan.name is None:
            offered = next_name(authority, old_node)
            question = f"{_('What is the node called?')} [{offered}]"
            plan.name = (ask_option("name", question, may_be_empty=True) if asks else "") or offered
    ask_free_name(authority, plan=plan)
    ask_names(plan=plan)
    ask_unattended(session, plan)


def _warn_of_settings(copied: Settings, home: Home, plan: NodePlan) -> None:
    """Name each setting that could not be carried over as it was, or that may be wrong on this machine."""
    settings, proxy, remarks = home.settings, parse_proxy(home.settings.proxy), []
    if not plan.listen and settings.listen != copied.listen:
        text = _(
            "this machine does not have an address that the old node listened on, so the node listens on {addresses}"
        )
        remarks.append(text.format(addresses=", ".join(settings.listen)))
    if not plan.announce and settings.announce:
        text = _("the setting announce is still {addresses}, which must now lead to this machine")
        remarks.append(text.format(addresses=", ".join(settings.announce)))
    if copied.group and not settings.group:
        remarks.append(_("this machine has no group {group}, so that setting was left out").format(group=copied.group))
    if proxy is not None and proxy.user and not proxy.password:
        remarks.append(_("a copy does not include the proxy password; add it to the setting proxy"))
    if remarks:
        note(_("Check the settings in {path}:").format(path=home.settings_path))
    for remark in remarks:
        note(f"  {remark}")


def _print_result(
    session: TerminalSession, home: Home, plan: NodePlan, restored: RestoreResult, lost: Standing | None
) -> None:
    """Print what was made, and all that remains to do. `lost` is the replaced node, if it is still certified."""
    key_option = ["--key", f"{plan.agency}.key"]
    certify = command_for(home.path, join(["certify", str(home.card_path), *key_option]))
    revoke = None
    if lost is not None:
        revoke = command_for(home.path, join(["revoke", lost.key.hex()[:12], "--reason", "replaced", *key_option]))
    unfetched = restored.unfetched
    if session.json:
        steps = {"certify": certify, "revoke": revoke}
        lacks = {"unfetched_files": unfetched.count, "unfetched_records": unfetched.records}
        print_json(
            {**describe_home(home, is_new=True), **steps, **lacks, "name": plan.name, "entries": restored.entries}
        )
        return
    text = _("The node {name} is restored in {path}, with {entries} entries and a new key.")
    say(text.format(name=plan.name, path=home.path, entries=restored.entries))
    say(_("These steps remain. If no other node survives, leave out 1 and 3."))
    numbers = count(1)

    def say_step(sentence: str, *lines: str) -> None:
        say(f"{next(numbers)}. {sentence}")
        for line in lines:
            say(f"  {line}")

    say_step(
        _("Get the latest certificates. Run the first command at another node, and bring its file here:"),
        "hamkor invite -o other.invitation",
        command_for(home.path, "join other.invitation"),
    )
    say_step(
        _("Certify this node, with the root key of {agency} or an admin's key:").format(agency=plan.agency), certify
    )
    say_step(
        _("Hand the certificate on. Take the file of the first command to the other node, and run the second there:"),
        command_for(home.path, "invite -o restored.invitation"),
        "hamkor join restored.invitation",
    )
    say_step(_("Run the node:"))
    say_how_to_run(session, plan)
    say_step(
        _("Wait until this shows no entries still to come:"),
        command_for(home.path, "status"),
    )
    if lost is not None and revoke is not None:
        say_step(
            _("If {name} is permanently lost, revoke it once this node has synced:").format(name=lost.name), revoke
        )
    say_step(_("If the status then says that the node lacks keys, a person whom it names must search here once."))
    if unfetched.count:
        say_step(_("Get the attached files that the copy lacks: {count}.").format(count=unfetched.count))
        for line in list_fetch_advice(home, unfetched.records):
            say(line)
    say_step(
        _("Officers whose keys were on the lost disk need new ones, under the same names:"),
        command_for(home.path, "officer new"),
    )
