"""`hamkor council`: propose, approve and list changes to which agencies belong to the network, and to their keys."""

from pathlib import Path

from ledger.authority.evaluate import Authority
from node.app.admin.council import (
    ChangeOptions,
    ProposalRow,
    VotePlan,
    describe_lost_work,
    load_council,
    load_proposal,
    plan_approval,
    plan_proposal,
    sign_vote,
)
from node.app.core.interaction import confirmed, notify
from node.cli.commands.enrol.threshold import warn_if_unanimous
from node.cli.parsing.arguments import Parser, add_agency_key, command, group, subcommands
from node.cli.terminal.output import note, print_json, red, say, table
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.key_changes import describe_cutoff, say_effects
from node.text.formatting import when
from node.text.i18n import _, translate
from protocol.acts import Admit, Approve, Change, Propose, Remove, Threshold
from protocol.sentences import change_sentence


def declare(parser: Parser) -> None:
    """Declare the subcommands of `council`."""
    commands = subcommands(parser)

    changes = group(commands, "propose", _("propose a change to the council"))

    sub = command(
        changes, "admit", propose, _("admit an agency"), "hamkor council propose admit ncdc.card --key scc.key"
    )
    sub.add_argument("card", type=Path, help=_("the agency's card"))
    sub.set_defaults(what="admit")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        changes,
        "remove",
        propose,
        _("remove an agency; its entries that this node has stay valid"),
        "hamkor council propose remove sss --key scc.key",
    )
    sub.add_argument("agency")
    sub.add_argument(
        "--cutoff",
        action="append",
        default=[],
        metavar="KEY=ENTRY",
        help=_("the last entry of that key that stays valid, or none; may be repeated"),
    )
    sub.set_defaults(what="remove")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        changes,
        "rekey",
        propose,
        _("give an agency a new root key, and end the log of the old one"),
        "hamkor council propose rekey sss sss-new.card --key scc.key",
    )
    sub.add_argument("agency")
    sub.add_argument("card", type=Path, help=_("the card of its new root key"))
    sub.add_argument(
        "--last",
        metavar="ENTRY",
        help=_("the last entry of the old key that stays valid, or none (default: the last one on this node)"),
    )
    sub.set_defaults(what="rekey")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        changes,
        "threshold",
        propose,
        _("change how many agencies must agree"),
        "hamkor council propose threshold 3 --key scc.key",
    )
    sub.add_argument("number", type=int)
    sub.set_defaults(what="threshold")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(commands, "approve", approve, _("approve a proposal"), "hamkor council approve 3fa9c1d --key mia.key")
    sub.add_argument("id", help=_("the first digits of the proposal's id"))
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        commands,
        "list",
        list_,
        _("list proposals, their approvals, and acts without effect"),
        "hamkor council list",
    )
    sub.add_argument("--ids", action="store_true", help=_("print only the ids of open proposals"))

    sub = command(commands, "show", show, _("show a proposal, and what it would change"), "hamkor council show 3fa9c1d")
    sub.add_argument("id", help=_("the first digits of the proposal's id"))


# -- reading ------------------------------------------------------------------------------------------


def list_(session: TerminalSession, *, ids: bool) -> int:
    """List the proposals, and the acts that have no effect. Exits with 1 if nothing was ever proposed."""
    council = load_council(session)
    rows, ineffective = council.proposals, council.without_effect
    if ids:
        open_ids = [row["id"] for row in rows if row["state"] == "open"]
        for proposal_id in open_ids:
            say(proposal_id)
        return 0 if open_ids else 1
    if session.json:
        print_json(
            {
                "members": council.members,
                "threshold": council.threshold,
                "proposals": rows,
                "without_effect": ineffective,
            }
        )
        return 0 if rows else 1
    say(
        _("{threshold} of {count} agencies decide: {names}").format(
            threshold=council.threshold, count=len(council.members), names=", ".join(council.members)
        )
    )
    if rows:
        table(
            (_("proposal"), _("state"), _("by"), _("what"), _("approved"), _("missing")),
            [
                (
                    row["short"],
                    _(row["state"]),
                    row["agency"],
                    row["what"],
                    ", ".join(row["yes"]),
                    _describe_missing_votes(row),
                )
                for row in rows
            ],
        )
    if ineffective:
        say()
        say(_("acts without effect:"))
        for row in ineffective:
            say(f"  {row['short']}  {row['author']['name'] or row['author']['key'][:12]}: {row['what']}")
            say(f"      {translate(row['why'])}")
    if not rows:
        note(_("this node knows of no proposals to the council"))
    return 0 if rows else 1


def _describe_missing_votes(row: ProposalRow) -> str:
    """Say how many more agencies must agree to a proposal, and which ones can; "" if it has passed."""
    if row["state"] == "passed":
        return ""
    if row["impossible"]:
        return _("cannot pass")
    return _("{count} more of {names}").format(count=row["more"], names=", ".join(row["missing"]) or "-")


def show(session: TerminalSession, *, id_: str) -> int:
    """Print a proposal, and what would change if it passed. Exits with 1 if there is no such proposal."""
    if (found_proposal := load_proposal(session, id_)) is None:
        note(_("this node knows no such proposal; see: hamkor council list"))
        return 1
    view, effects, warnings = found_proposal
    if session.json:
        print_notices(warnings)
        print_json({**view, "would_change": effects.losses, "would_return": effects.reinstated})
        return 0
    say(f"{view['short']}  {view['what']}")
    say(
        "  "
        + _("proposed by {agency}, {time}; {state}").format(
            agency=view["agency"], time=when(view["time_ms"]), state=_(view["state"])
        )
    )
    say("  " + _("approved by: {names}").format(names=", ".join(view["yes"])))
    if view["passed"] is not None:
        say("  " + _("passed by entry {id}").format(id=view["passed"][:12]))
    elif view["impossible"]:
        say("  " + red(_("it cannot pass: {why}").format(why=translate(view["impossible"]))))
    else:
        say("  " + _("missing: {what}").format(what=_describe_missing_votes(view)))
        say_effects(effects)
        print_notices(warnings)
    return 0


# -- writing ------------------------------------------------------------------------------------------


def propose(session: TerminalSession, *, key: Path, options: ChangeOptions) -> int:
    """Sign a proposal, unless it could not pass. Exits with 1 if the person declines."""
    return _vote(session, key, plan_proposal(session, key, options), _("{agency} proposes: {what}"))


def _warn_if_all_must_agree(change: Change, authority: Authority) -> None:
    """Warn if a change leads to a council in which all must agree. `authority` is the state after the change."""
    if isinstance(change, Threshold | Remove):
        warn_if_unanimous(authority.council.threshold, len(authority.council.members))


def _print_effects(change: Change) -> None:
    """Print what an admitted agency will read, or where the logs of a removed agency end."""
    if isinstance(change, Admit):
        say(
            "  "
            + _("{agency} will be able to read every unencrypted entry, including all earlier ones").format(
                agency=change.agency.name
            )
        )
    cutoffs = change.cutoffs if isinstance(change, Remove) else ()
    for cutoff in cutoffs:
        say(f"  {cutoff.key.hex()[:12]}: {describe_cutoff(cutoff.id)}")


def approve(session: TerminalSession, *, id_: str, key: Path) -> int:
    """Sign the agency's vote for a proposal, unless it would not count. Exits with 1 if the person declines."""
    return _vote(session, key, plan_approval(session, key, id_), _("{agency} approves: {what}"))


def _vote(session: TerminalSession, key: Path, plan: VotePlan, heading: str) -> int:
    """Show what a vote would change, ask, sign it, and print the outcome. Return the exit status."""
    what, effects, votes_needed = change_sentence(plan.change), plan.effects, plan.votes_needed
    _warn_if_all_must_agree(plan.change, plan.after)
    if not session.json:
        say(heading.format(agency=plan.agency, what=what))
        _print_effects(plan.change)
        say_effects(effects)
    for notice in describe_lost_work(session, plan):
        notify(notice)
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    act_id = sign_vote(session, key, plan)
    if session.json:
        proposal = {"proposal": plan.act.proposal} if isinstance(plan.act, Approve) else {}
        changes = {"would_change": effects.losses, "would_return": effects.reinstated}
        print_json({**proposal, "what": what, **changes, "more": votes_needed, "id": act_id})
        return 0
    outcome = _("{count} more must agree").format(count=votes_needed) if votes_needed else _("enough agencies agree")
    say(f"{act_id.hex()[:12]}  {outcome}")
    if isinstance(plan.act, Propose):
        command = f"hamkor council approve {act_id.hex()[:12]} --key ROOT.key"
        say(_("other agencies approve with: {command}").format(command=command))
    elif not votes_needed:
        say(_("the proposal passes as soon as other nodes receive this approval"))
    return 0
