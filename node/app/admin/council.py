"""Lists the council's proposals, and plans and signs an agency's votes."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from shlex import join
from typing import Final, TypedDict

from keys.errors import UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.council import ActEntry, Motion
from ledger.authority.evaluate import Authority
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import voters, why_not_change, why_not_root, why_not_speak, without_effect, would_pass
from ledger.records.view import short_id
from node.api.calls.rows import Author
from node.app.admin.acts import LogEffects, NoEffectError, effects_on_logs, find_last_entry, sign_as_certifier
from node.app.admin.cutoffs import wait_for_logs, warn_of_unseen_losses
from node.app.alerts.alerts import describe_alerts_left
from node.app.core.files import read_card
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.writing.returning import describe_voiding, request_for_voiding
from node.requests.core.key_lookup import one_standing
from node.requests.core.rows import author_row
from node.text.notices import Notice
from protocol.acts import Act, Admit, Approve, Change, Cutoff, Propose, Rekey, Remove, Threshold, encode_act
from protocol.charter import Agency
from protocol.entry import EntryId
from protocol.sentences import act_sentence, change_sentence

_DECIDING_ACTS_MAX: Final = 16  # of the 32 ids that an entry may refer to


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


@dataclass
class ChangeOptions:
    """The options of `council propose`. Each kind of change uses some of them."""

    what: str
    agency: str = ""
    card: Path = Path()
    number: int = 0
    cutoff: Sequence[str] = ()
    last: str | None = None


@dataclass(frozen=True, slots=True)
class CouncilResult:
    """The council as it is now."""

    members: list[str]
    threshold: int
    proposals: list[ProposalRow]
    without_effect: list[IneffectiveActRow]


@dataclass(frozen=True, slots=True)
class VotePlan:
    """A proposal or an approval that is ready to be signed, and what follows if the change passes."""

    act: Propose | Approve
    refs: tuple[EntryId, ...]
    agency: str  # that votes
    change: Change
    after: Authority
    effects: LogEffects
    votes_needed: int  # after this one


def load_council(session: Session) -> CouncilResult:
    """Return the council's members and proposals, and the acts that have no effect."""
    with open_reader(session.home) as ledger:
        council = ledger.authority.council
        return CouncilResult(
            sorted(council.members),
            council.threshold,
            [_describe_proposal(ledger, proposal) for proposal in council.proposals],
            [_describe_ineffective_act(ledger, *finding) for finding in without_effect(ledger)],
        )


def load_proposal(session: Session, prefix: str) -> tuple[ProposalRow, LogEffects, list[Notice]] | None:
    """Return the proposal whose id begins with `prefix`, what would change if it passed, and warnings; or None."""
    with open_reader(session.home) as ledger:
        proposal = _find_proposal(ledger, prefix)
        if proposal is None:
            return None
        row = _describe_proposal(ledger, proposal)
        if proposal.passed is not None or row["impossible"]:
            return row, LogEffects([], []), []
        voter_key = ledger.authority.council.members[(row["missing"] or [proposal.agency])[0]].key
        after = would_pass(ledger, voter_key, Approve(proposal.id), proposal.change, proposal.yes)
        before, effects = ledger.authority, effects_on_logs(ledger, after)
    return row, effects, warn_of_unseen_losses(session, before, after)


def plan_proposal(session: Session, key: Path, options: ChangeOptions) -> VotePlan:
    """Plan a proposal by the root key in the file `key`. Raises NoEffectError if it could not pass.

    If it ends logs and names no cutoff, this first waits for them, and raises as `wait_for_logs` does.
    """

    def draft(ledger: Ledger) -> VotePlan:
        with as_usage_error():
            act = Propose(_build_change(ledger, options=options))
            encode_act(act)
        root_key = _check_voting_key(ledger.authority, key=key)
        if refusal := why_not_propose(ledger, act.change) or _duplicate_refusal(ledger, act.change):
            raise NoEffectError(refusal)
        return _plan_vote(ledger, root_key, act, act.change, ())

    with open_reader(session.home) as ledger:
        plan = draft(ledger)
        cutoffs = _list_cutoffs(ledger.authority, plan.change)
    if options.last or options.cutoff or not cutoffs:
        return plan
    keys = [cutoff.key for cutoff in cutoffs]
    wait_for_logs(session, keys, lambda ledger: _explicit_command(ledger, draft(ledger).change, options, key))
    with open_reader(session.home) as ledger:
        return draft(ledger)


def _list_cutoffs(authority: Authority, change: Change) -> Sequence[Cutoff]:
    """Return the cutoffs that a change names for keys that have none yet. That of the root key comes first."""
    if not isinstance(change, Remove | Rekey):
        return []
    root_key = authority.council.members[change.name].key
    cutoffs = change.cutoffs if isinstance(change, Remove) else [Cutoff(root_key, change.seq, change.id)]
    open_cutoffs = (cutoff for cutoff in cutoffs if authority.cutoff(cutoff.key) is None)
    return sorted(open_cutoffs, key=lambda cutoff: cutoff.key != root_key)


def _explicit_command(ledger: Ledger, change: Change, options: ChangeOptions, key: Path) -> str:
    """Return the command that proposes the change at once. Naming one cutoff is enough for that."""
    cutoff = _list_cutoffs(ledger.authority, change)[0]
    last = "none" if cutoff.id is None else cutoff.id.hex()[:12]
    if isinstance(change, Remove):
        words = ["--cutoff", f"{cutoff.key.hex()[:12]}={last}"]
    else:
        words = [str(options.card), "--last", last]
    return join(["council", "propose", options.what, options.agency, *words, "--key", str(key)])


def plan_approval(session: Session, key: Path, prefix: str) -> VotePlan:
    """Plan the approval of the proposal whose id begins with `prefix`. Raises NoEffectError if it would not count."""
    with open_reader(session.home) as ledger:
        proposal = _find_proposal(ledger, prefix)
        if proposal is None:
            raise UsageError("this node knows no such proposal", hint=translatable("see: hamkor council list"))
        root_key = _check_voting_key(ledger.authority, key=key)
        name = ledger.authority.council.roots[root_key].name
        if proposal.passed is not None:
            raise NoEffectError("this proposal has already passed")
        if name in proposal.yes:
            raise NoEffectError("{agency} has already approved this proposal", agency=name)
        if name not in voters(ledger.authority, proposal.change):
            raise NoEffectError("this proposal concerns {agency} itself, whose yes is not counted", agency=name)
        if refusal := why_not_propose(ledger, proposal.change):
            raise NoEffectError(refusal)
        return _plan_vote(ledger, root_key, Approve(proposal.id), proposal.change, proposal.yes)


def _plan_vote(
    ledger: Ledger, root_key: PublicKey, act: Propose | Approve, change: Change, yes: Sequence[str]
) -> VotePlan:
    """Plan a vote for a change to which the agencies in `yes` have agreed already."""
    council, after = ledger.authority.council, would_pass(ledger, root_key, act, change, yes)
    agency = council.roots[root_key].name
    vote_count = len({*yes, agency}.intersection(voters(ledger.authority, change)))
    refs = (*([act.proposal] if isinstance(act, Approve) else []), *deciding_acts(ledger.authority))
    return VotePlan(
        act, refs, agency, change, after, effects_on_logs(ledger, after), max(0, council.threshold - vote_count)
    )


def describe_lost_work(session: Session, plan: VotePlan) -> list[Notice]:
    """Say what follows if the change passes, beyond its effect on the entries that are here.

    Entries that have not arrived become void, replaced values come back, and a removed agency leaves alerts in force.
    """
    with open_reader(session.home) as ledger:
        before, voiding = ledger.authority, request_for_voiding(ledger, plan.after)
    alerts_left = describe_alerts_left(session, plan.change.name) if isinstance(plan.change, Remove) else []
    return [*warn_of_unseen_losses(session, before, plan.after), *describe_voiding(session, voiding), *alerts_left]


def sign_vote(session: Session, key: Path, plan: VotePlan) -> EntryId:
    """Sign a planned vote with the root key in the file `key`, and return its id."""
    session.key_owner(key, "agency")
    return sign_as_certifier(session, key, [("act", encode_act(plan.act), plan.refs)])[0]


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
    missing_voters, votes_needed = list[str](), 0
    if proposal.passed is None:
        missing_voters = [name for name in eligible if name not in counted_votes]
        votes_needed = max(0, authority.council.threshold - len(counted_votes))
    return {
        "id": proposal.id.hex(),
        "short": short_id(ledger, proposal.id),
        "agency": proposal.agency,
        "what": change_sentence(proposal.change),
        "state": proposal.state,
        "yes": list(proposal.yes),
        "missing": missing_voters,
        "more": votes_needed,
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
    seq, last_id = find_last_entry(ledger, old_key, options.last)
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
    return tuple(Cutoff(key, *find_last_entry(ledger, key, last_entries.get(key))) for key in keys)


def deciding_acts(authority: Authority) -> tuple[EntryId, ...]:
    """Return the acts by which the latest changes passed.

    A new act of the council refers to them, so it is read after them.
    """
    act_ids = [proposal.passed for proposal in authority.council.proposals if proposal.passed is not None]
    return tuple(act_ids[-_DECIDING_ACTS_MAX:])


def is_unanimous(threshold: int, count: int) -> bool:
    """Return whether all `count` agencies must agree. No root key can then be replaced: its owner has no vote on it."""
    return threshold >= count
