"""`hamkor revoke`: revoke a key. Its entries after a chosen one become void."""

from pathlib import Path

from ledger.authority.evaluate import Standing
from node.app.admin.revocation import plan_revocation, sign_revocation
from node.app.core.interaction import confirmed, notify
from node.app.core.results import WriteResult
from node.cli.parsing.arguments import Parser, add_agency_key, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.key_changes import describe_cutoff, say_effects, say_left_behind
from node.cli.views.written import print_delivery
from node.system.suggested_commands import for_this_node
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """Declare the arguments of `revoke`."""
    runs(parser, revoke, "hamkor revoke tosheva --last 3fa9c1d --reason 'laptop stolen at Denov' --key scc.key")
    parser.add_argument("name", metavar="KEY_OR_NAME")
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument(
        "--last",
        metavar="ENTRY",
        help=_("the last entry that stays valid (default: the key's latest entry on this node)"),
    )
    one_of.add_argument("--all", action="store_true", help=_("make all of the key's entries void"))
    parser.add_argument("--reason", required=True, help=_("the reason; every agency can read it"))
    add_agency_key(parser, _("the agency's root key, or an admin's"))


def revoke(session: TerminalSession, *, name: str, last: str | None, all_: bool, reason: str, key: Path) -> int:
    """Print what would become void, ask, and sign. A revocation that would change nothing is refused."""
    plan = plan_revocation(session, key, name, reason, last=last, all_=all_)
    subject = plan.subject
    if not session.json:
        extent = describe_cutoff(plan.act.id)
        say(
            _("{name} ({rank}, {agency}), key {key}: {where}").format(
                name=subject.name, rank=_(subject.rank), agency=subject.agency, key=subject.key.hex()[:12], where=extent
            )
        )
        if plan.endorses:
            say(_("the key's log is forked: the branch with that entry stays valid, and the other becomes void"))
        if plan.awaited:
            say(
                _("entries that have not reached this node, and stay valid if they arrive: {count}").format(
                    count=plan.awaited
                )
            )
        say_effects(plan.effects)
        say_left_behind(plan.left_behind, is_revocation=True)
    for notice in plan.warnings:
        notify(notice)
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    act_id = sign_revocation(session, key, plan)
    if session.json:
        print_json(
            {
                "id": act_id,
                "subject": subject.key,
                "seq": plan.act.seq,
                "last": plan.act.id,
                "endorses": plan.endorses,
                "changes": plan.effects.losses,
                "would_return": plan.effects.reinstated,
                "left_behind": plan.left_behind,
            }
        )
        return 0
    say(f"{act_id.hex()[:12]}  " + _("{name} can no longer write with that key").format(name=subject.name))
    say(
        _("That key can still decrypt records sealed for it; see: hamkor stolen {key}").format(
            key=subject.key.hex()[:12]
        )
    )
    if reason != "replaced":  # the reason that `rekey` and `restore` suggest, once the new key exists
        say(
            _advise_new_key(subject).format(
                key=key, rekey="hamkor rekey" if subject.rank == "node" else for_this_node("hamkor rekey")
            )
        )
    print_delivery(session, WriteResult((act_id,)))
    return 0


def _advise_new_key(subject: Standing) -> str:
    """Return how to replace a revoked key, with placeholders for the owner's command and the certifier's key file."""
    if subject.rank == "node":
        return _(
            "if that node is still in use, create a new key on it ({rekey}); then: hamkor certify NEW.card --key {key}"
        )
    return _("create a new key: {rekey} --key OLD.key -o NEW.key; then: hamkor certify NEW.card --key {key}")
