"""`hamkor council`: propose, approve and list changes to which agencies belong to the network, and to their keys."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, TypedDict

from keys.errors import LocalError, UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.council import ActEntry, Motion
from ledger.authority.evaluate import Authority
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import (
    LogChange,
    moved,
    returning,
    voters,
    why_not_change,
    why_not_root,
    why_not_speak,
    without_effect,
    would_pass,
)
from ledger.records.view import short_id
from node.api.calls.rows import Author
from node.app.core.files import read_card
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import confirmed, notify
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.app.records.returning import describe_voiding, request_for_voiding
from node.app.teamwork.alerts import describe_alerts_left
from node.cli.commands.enrol.threshold import warn_if_unanimous
from node.cli.parsing.arguments import Parser, add_agency_key, command, group, subcommands
from node.cli.terminal.output import note, print_json, red, say, say_lines, table
from node.requests.views.key_lookup import one_standing
from node.requests.views.rows import author_row
from node.text.cut_list import cut_list
from node.text.formatting import when
from node.text.i18n import _, translate
from protocol import list_limits
from protocol.acts import Act, Admit, Approve, Change, Cutoff, Propose, Rekey, Remove, Threshold, encode_act
from protocol.charter import Agency
from protocol.entry import Entry, EntryId
from protocol.sentences import act_sentence, change_sentence

_DECIDING_ACTS_MAX: Final = 16  # of the 32 ids that an entry may refer to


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


class NoEffectError(LocalError):
    """The requested act would change nothing."""


class ProposalRow(TypedDict):
    id: str
    short: str
    agency: str  # that proposed it
    what: str
    state: str
    yes: list[str]  # the agencies that have agreed
    missing: list[str]  # the agencies that still can
    more: int  # how many more must agree
    passed: str | None  # the id of the act by which it passed
    impossible: str | None  # why it cannot pass
    time_ms: int | None


class IneffectiveActRow(TypedDict):
    id: str
    short: str
    author: Author
    what: str
    why: str


class ChangedLogRow(Author):
    """What an act would do to one key's log."""

    counts: int  # how many of its entries count now
    stays: int  # how many would still count
    void: int
    ended: bool
    certified: bool  # its certificate would still be valid


# -- reading ------------------------------------------------------------------------------------------


def list_(session: Session, *, ids: bool) -> int:
    """List the proposals, and the acts that have no effect. Exits with 1 if nothing was ever proposed."""
    with open_reader(session.home) as ledger:
        council = ledger.authority.council
        rows = [_describe_proposal(ledger, proposal) for proposal in council.proposals]
        ineffective = [_describe_ineffective_act(ledger, *finding) for finding in without_effect(ledger)]
    if ids:
        open_ids = [row["id"] for row in rows if row["state"] == "open"]
        for proposal_id in open_ids:
            say(proposal_id)
        return 0 if open_ids else 1
    if session.json:
        print_json(
            {
                "members": sorted(council.members),
                "threshold": council.threshold,
                "proposals": rows,
                "without_effect": ineffective,
            }
        )
        return 0 if rows else 1
    say(
        _("{threshold} of {count} agencies decide: {names}").format(
            threshold=council.threshold, count=len(council.members), names=", ".join(sorted(council.members))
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


def show(session: Session, *, id_: str) -> int:
    """Print a proposal, and what would change if it passed. Exits with 1 if there is no such proposal."""
    with open_reader(session.home) as ledger:
        proposal = _find_proposal(ledger, id_)
        if proposal is None:
            note(_("this node knows no such proposal; see: hamkor council list"))
            return 1
        view = _describe_proposal(ledger, proposal)
        new_authority = None
        if proposal.passed is None and not view["impossible"]:
            voter_key = ledger.authority.council.members[(view["missing"] or [proposal.agency])[0]].key
            new_authority = would_pass(ledger, voter_key, Approve(proposal.id), proposal.change, proposal.yes)
        losses = [moved_view(ledger, row) for row in moved(ledger, new_authority)] if new_authority is not None else []
        reinstated = returning_view(ledger, new_authority) if new_authority is not None else []
    if session.json:
        print_json({**view, "would_change": losses, "would_return": reinstated})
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
        say_moved(losses)
        say_returning(reinstated)
    return 0


def _find_proposal(ledger: Ledger, prefix: str) -> Motion | None:
    """Return the proposal whose id begins with `prefix`, or None. Raises UsageError if there are several."""
    matches = [motion for motion in ledger.authority.council.proposals if motion.id.hex().startswith(prefix.lower())]
    if len(matches) > 1:
        raise UsageError("several proposal ids begin with {digits}; give more digits", digits=prefix)
    return matches[0] if matches else None


def _describe_proposal(ledger: Ledger, proposal: Motion) -> ProposalRow:
    authority = ledger.authority
    eligible = voters(authority, proposal.change)
    counted_votes = [name for name in proposal.yes if name in eligible]
    impossible = why_not_propose(ledger, proposal.change) if proposal.passed is None else None
    entry = ledger.entry(proposal.id)
    return {
        "id": proposal.id.hex(),
        "short": short_id(ledger, proposal.id),
        "agency": proposal.agency,
        "what": change_sentence(proposal.change),
        "state": proposal.state,
        "yes": list(proposal.yes),
        "missing": [name for name in eligible if name not in counted_votes] if proposal.passed is None else [],
        "more": max(0, authority.council.threshold - len(counted_votes)) if proposal.passed is None else 0,
        "passed": proposal.passed.hex() if proposal.passed is not None else None,
        "impossible": impossible,
        "time_ms": entry.time_ms if entry is not None else None,
    }


def why_not_propose(ledger: Ledger, change: Change) -> str | None:
    """Return the reason why no root key should propose or approve this change, or None if there is none."""
    return why_not_change(ledger.authority, change) or why_not_root(ledger, change)


def _describe_ineffective_act(ledger: Ledger, entry: ActEntry, act: Act | None, why: str) -> IneffectiveActRow:
    return {
        "id": entry.id.hex(),
        "short": short_id(ledger, entry.id),
        "author": author_row(ledger.authority, entry.key),
        "what": "" if act is None or entry.body is None else act_sentence(entry.body),
        "why": why,
    }


# -- what would change --------------------------------------------------------------------------------


def moved_view(ledger: Ledger, row: LogChange) -> ChangedLogRow:
    """Describe a log in which the number of entries that count would change."""
    return {
        **author_row(ledger.authority, row.standing.key),
        "counts": row.now,
        "stays": row.then,
        "void": row.void,
        "ended": row.cutoff is not None,
        "certified": row.certified,
    }


def returning_view(ledger: Ledger, after: Authority) -> list[Author]:
    """Return the owners of the revoked keys that could read again under the authority `after`."""
    return [author_row(after, standing.key) for standing in returning(ledger, after)]


def say_returning(people: Sequence[Author]) -> None:
    """Warn that these revoked keys become valid again."""
    if people:
        text = _(
            "This cancels the revocation of {names}: they can read and write again. Revoke them again right "
            "afterwards: hamkor revoke"
        )
        say(
            red(
                text.format(
                    names=", ".join(f"{owner['name']} ({owner['agency']}, {owner['key'][:12]})" for owner in people)
                )
            )
        )


def describe_cutoff(last_id: bytes | None) -> str:
    """Say where a log will end. The entry is named by its id, because its number counts from 0."""
    if last_id is None:
        return _("no entry stays valid")
    return _("its last valid entry is {id}").format(id=last_id.hex()[:12])


def say_moved(losses: Sequence[ChangedLogRow], *, supposed: bool = False) -> None:
    """Print what becomes of each log. With `supposed`, say what would happen, for a command that signs nothing."""
    if not losses:
        say("  " + _("this ends no logs"))
        return
    falls, ends = (
        (_("would be invalid"), _("would be revoked")) if supposed else (_("becomes invalid"), _("will be revoked"))
    )
    table(
        (_("key"), _("rank"), _("who"), _("stays"), _("becomes void"), _("certificate")),
        [
            (
                row["key"][:12],
                _(row["rank"]),
                row["name"],
                row["stays"],
                row["void"],
                falls if not row["certified"] else ends if row["ended"] else _("stays"),
            )
            for row in losses[: list_limits.DETAIL_ROWS]
        ],
    )
    say_lines(cut_list(losses, list_limits.DETAIL_ROWS).lines())


# -- writing ------------------------------------------------------------------------------------------


@dataclass
class ChangeOptions:
    """The options of `council propose`. Each kind of change uses some of them."""

    what: str
    agency: str = ""
    card: Path = Path()
    number: int = 0
    cutoff: Sequence[str] = ()
    last: str | None = None


def propose(session: Session, *, key: Path, options: ChangeOptions) -> int:
    """Sign a proposal, unless it could not pass. Exits with 1 if the person declines."""
    with open_reader(session.home) as ledger:
        with as_usage_error():
            change = _build_change(ledger, options=options)
            act = Propose(change)
            body = encode_act(act)
        root_key = _check_voting_key(ledger.authority, key=key)
        refusal = why_not_propose(ledger, change) or _duplicate_refusal(ledger, change)
        if refusal is not None:
            raise NoEffectError(refusal)
        new_authority = would_pass(ledger, root_key, act, change, ())
        losses, reinstated = (
            [moved_view(ledger, row) for row in moved(ledger, new_authority)],
            returning_view(ledger, new_authority),
        )
        eligible = voters(ledger.authority, change)
        refs = deciding_acts(ledger.authority)
        name = ledger.authority.council.roots[root_key].name
        votes_needed = ledger.authority.council.threshold - (name in eligible)
        voiding = request_for_voiding(ledger, new_authority)
    _warn_if_all_must_agree(change, new_authority)
    if not session.json:
        say(_("{agency} proposes: {what}").format(agency=name, what=change_sentence(change)))
        _print_effects(change)
        say_moved(losses)
        say_returning(reinstated)
    alerts_left = describe_alerts_left(session, change.name) if isinstance(change, Remove) else []
    for notice in (*describe_voiding(session, voiding), *alerts_left):
        notify(notice)
    answer = {"what": change_sentence(change), "would_change": losses, "would_return": reinstated, "more": votes_needed}
    return _confirm_and_sign(
        session,
        body,
        refs,
        answer,
        _("other agencies approve with: {command}").format(command="hamkor council approve {id} --key ROOT.key"),
        key=key,
    )


def _check_voting_key(authority: Authority, *, key: Path) -> PublicKey:
    """Return the public key in this file. Raises NoEffectError unless it may vote in the council."""
    public = read_owner(key).public
    refusal = why_not_speak(authority, public)
    if refusal is not None:
        raise NoEffectError(refusal)
    return public


def _duplicate_refusal(ledger: Ledger, change: Change) -> str | None:
    """Return a message if the same change is already proposed and still open, or else None."""
    for motion in ledger.authority.council.proposals:
        if motion.passed is None and motion.change == change:
            return translatable(
                "this change is already proposed; to approve it: hamkor council approve {id}",
                id=short_id(ledger, motion.id),
            )
    return None


def _build_change(ledger: Ledger, *, options: ChangeOptions) -> Change:
    """Return the change that the options describe. Raises UsageError if a card does not fit."""
    if options.what == "threshold":
        return Threshold(options.number)
    if options.what == "remove":
        return Remove(options.agency, _build_cutoffs(ledger, options=options))
    card = read_card(options.card)
    if card.rank != "agency":
        raise UsageError(
            "{file} is the card of {rank} {name}, not of an agency",
            file=options.card,
            rank=translatable(card.rank),
            name=card.name,
        )
    if options.what == "admit":
        return Admit(Agency(card.agency, card.name, card.key))
    if card.agency != options.agency:
        raise UsageError("the card belongs to {other}, not to {agency}", other=card.agency, agency=options.agency)
    member = ledger.authority.council.members.get(options.agency)
    old_key = member.key if member is not None else card.key
    seq, last_id = _find_last_entry(ledger, old_key, options.last)
    return Rekey(options.agency, card.key, seq, last_id)


def _build_cutoffs(ledger: Ledger, *, options: ChangeOptions) -> tuple[Cutoff, ...]:
    """Return a cutoff for every key of the agency: the one given with --cutoff, or else the end of its log here."""
    last_entries: dict[PublicKey, str] = {}
    for option in options.cutoff:
        name, _equals, prefix = option.partition("=")
        last_entries[one_standing(ledger.authority, name).key] = prefix
    keys = sorted(key for key, standing in ledger.authority.standings.items() if standing.agency == options.agency)
    for key in last_entries:
        if key not in keys:
            raise UsageError("key {key} does not belong to {agency}", key=key.hex()[:12], agency=options.agency)
    return tuple(Cutoff(key, *_find_last_entry(ledger, key, last_entries.get(key))) for key in keys)


def _find_last_entry(ledger: Ledger, key: PublicKey, prefix: str | None) -> tuple[int, EntryId | None]:
    """Return (seq, id) of the last entry of a log that is to count.

    That is the entry whose id begins with `prefix`, no entry for "none", or by default the last one that counts here.
    """
    if prefix == "none":
        return 0, None
    if prefix is not None:
        entry = entry_of(ledger, key, prefix)
        return entry.seq, entry.id
    log = ledger.log(key)
    return (log.size - 1, log.id) if log is not None and log.size else (0, None)


def entry_of(ledger: Ledger, key: PublicKey, prefix: str) -> Entry:
    """Return the entry of this key's log whose id begins with `prefix`.

    Raises UsageError unless there is exactly one.
    """
    with as_usage_error():
        matches = [
            entry for entry_id in ledger.ids_with(prefix) if (entry := ledger.entry(entry_id)) and entry.key == key
        ]
    if len(matches) != 1:
        raise UsageError(
            "{digits} is not an entry of log {key} on this node (see hamkor log --key)",
            digits=prefix,
            key=key.hex()[:12],
        )
    return matches[0]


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


def approve(session: Session, *, id_: str, key: Path) -> int:
    """Sign the agency's vote for a proposal, unless it would not count. Exits with 1 if the person declines."""
    with open_reader(session.home) as ledger:
        proposal = _find_proposal(ledger, id_)
        if proposal is None:
            raise UsageError("this node knows no such proposal; see: hamkor council list")
        root_key = _check_voting_key(ledger.authority, key=key)
        name = ledger.authority.council.roots[root_key].name
        eligible = voters(ledger.authority, proposal.change)
        if proposal.passed is not None:
            raise NoEffectError("this proposal has already passed")
        if name in proposal.yes:
            raise NoEffectError("{agency} has already approved this proposal", agency=name)
        if name not in eligible:
            raise NoEffectError("this proposal concerns {agency} itself, whose yes is not counted", agency=name)
        refusal = why_not_propose(ledger, proposal.change)
        if refusal is not None:
            raise NoEffectError(refusal)
        new_authority = would_pass(ledger, root_key, Approve(proposal.id), proposal.change, proposal.yes)
        losses, reinstated = (
            [moved_view(ledger, row) for row in moved(ledger, new_authority)],
            returning_view(ledger, new_authority),
        )
        vote_count = sum(agency in eligible for agency in proposal.yes) + 1
        votes_needed = max(0, ledger.authority.council.threshold - vote_count)
        description = change_sentence(proposal.change)
        refs = deciding_acts(ledger.authority)
    _warn_if_all_must_agree(proposal.change, new_authority)
    if not session.json:
        say(_("{agency} approves: {what}").format(agency=name, what=description))
        _print_effects(proposal.change)
        say_moved(losses)
        say_returning(reinstated)
    body = encode_act(Approve(proposal.id))
    answer = {
        "proposal": proposal.id,
        "what": description,
        "would_change": losses,
        "would_return": reinstated,
        "more": votes_needed,
    }
    message = _("the proposal passes as soon as other nodes receive this approval") if not votes_needed else ""
    return _confirm_and_sign(session, body, (proposal.id, *refs), answer, message, key=key)


def deciding_acts(authority: Authority) -> tuple[EntryId, ...]:
    """Return the acts by which the latest changes passed.

    A new act of the council refers to them, so it is read after them.
    """
    act_ids = [proposal.passed for proposal in authority.council.proposals if proposal.passed is not None]
    return tuple(act_ids[-_DECIDING_ACTS_MAX:])


def _confirm_and_sign(
    session: Session, body: bytes, refs: Sequence[EntryId], answer: Mapping[str, object], next_step: str, *, key: Path
) -> int:
    """Ask for confirmation, sign an act with the root key, print the outcome, and return the exit status.

    `answer` is what --json prints. `next_step` is a message in which {id} stands for the act's id.
    """
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    signer, _owner = session.unlock(key, "agency", signs="act")
    with session.node() as node:
        drafts = [("act", body, tuple(refs))]
        act_id = session.sign(node, signer, key, "act", drafts)[0]
    if session.json:
        print_json({**answer, "id": act_id})
        return 0
    votes_needed = answer["more"]
    say(
        f"{act_id.hex()[:12]}  "
        + (_("{count} more must agree").format(count=votes_needed) if votes_needed else _("enough agencies agree"))
    )
    if next_step:
        say(next_step.format(id=act_id.hex()[:12]))
    return 0
