"""Reads the acts of a proof in order, to find its certificates and cutoffs (SPEC.md 16, check 6).

A proof contains only the acts that matter to it, ordered so that each takes effect when it is read. So this module is
simpler than `ledger/authority`, which evaluates any set of acts. It decides nothing that the acts leave open.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import translatable
from protocol.acts import (
    Act,
    Admit,
    Approve,
    Certify,
    Change,
    Cutoff,
    Propose,
    Rekey,
    Remove,
    Revoke,
    Threshold,
    Unit,
    parse_act,
)
from protocol.charter import Agency, Charter
from protocol.entry import Entry, EntryId
from protocol.limits import AGENCIES_MAX

_RANKS_BELOW_ADMIN: Final = ("node", "officer")  # the ranks that an admin certifies and revokes


@dataclass(frozen=True, slots=True)
class Certified:
    """A certified key with its rank and owner, the key that certified it (`by`), and the certificate's entry."""

    key: PublicKey
    rank: str
    name: str
    agency: str
    unit: str
    roles: tuple[str, ...]
    by: PublicKey
    act: Entry


@dataclass(slots=True)
class _Proposal:
    change: Change
    yes: set[str] = field(default_factory=set)  # the codes of the agencies that voted for it
    passed: bool = False


class ProofActs:
    """The authority after the acts read so far, starting from the charter."""

    def __init__(self, charter: Charter) -> None:
        self.members = {agency.name: agency for agency in charter.agencies}
        self.roots = {agency.key: agency for agency in charter.agencies}  # past and present root keys
        self.threshold = charter.threshold
        self.certified: dict[PublicKey, Certified] = {}
        self.cutoffs: dict[PublicKey, Cutoff] = {}
        self.revoked: dict[PublicKey, str] = {}  # revoked key -> the reason for revoking it
        self.changes: list[tuple[Change, tuple[str, ...]]] = []  # the changes that passed, with their voters
        self.units: dict[str, Unit] = {}
        self._proposals: dict[EntryId, _Proposal] = {}
        self._applied_ids: set[EntryId] = set()
        self._first_roots = {key: key for key in self.roots}  # each key -> the first root key of its agency
        # (key, agency code) named in a removal -> the first root key of the removed agency
        self._removed: dict[tuple[PublicKey, str | None], PublicKey] = {}

    def take(self, entry: Entry) -> str:
        """Apply the next act and return "". If the act has no effect, change nothing and return the reason."""
        try:
            act = parse_act(entry.plain or b"") if entry.kind == "act" else None
        except FormatError as error:
            return error.told
        if act is None or entry.id in self._applied_ids:
            return translatable("it is not an act, or it appears twice")
        reason = self._explain_no_effect(entry, act)
        if not reason:
            self._applied_ids.add(entry.id)
            self._apply(entry, act)
        return reason

    def passes(self, entry: Entry) -> bool:
        """Return True if the vote `entry` would make its proposal pass if it were applied next."""
        act = parse_act(entry.plain or b"")
        agency = self._get_agency_of_root(entry.key)
        if agency is None or not isinstance(act, Propose | Approve):
            return False
        proposal = _Proposal(act.change) if isinstance(act, Propose) else self._proposals.get(act.proposal)
        return proposal is not None and self._can_pass(proposal, {*proposal.yes, agency})

    def agency_of(self, key: PublicKey) -> str | None:
        """Return the agency code of a certified key or of a past or present root key, or None for any other key."""
        if key in self.roots:
            return self.roots[key].name
        return self.certified[key].agency if key in self.certified else None

    def may_erase(self, key: PublicKey, author: PublicKey) -> bool:
        """Return True if `key` is a root key, admin or coordinator of the agency that owns `author`'s texts.

        See SPEC.md 14.
        """
        certificate = self.certified.get(key)
        rank, roles = ("", ()) if certificate is None else (certificate.rank, certificate.roles)
        is_coordinator = rank == "officer" and "coordinator" in roles
        has_rank = key in self.roots or rank == "admin" or is_coordinator
        owner = self._removed.get((author, self.agency_of(author)), self._first_roots.get(author))
        return has_rank and self._first_roots[key] == owner

    def counts(self, entry: Entry) -> bool:
        """Return True if the entry's log has no cutoff, or the entry lies within it."""
        cutoff = self.cutoffs.get(entry.key)
        if cutoff is None:
            return True
        if cutoff.id is None or entry.seq > cutoff.seq:
            return False
        return entry.seq < cutoff.seq or entry.id == cutoff.id

    def _get_agency_of_root(self, key: PublicKey) -> str | None:
        """Return the code of the member whose present root key is `key`, or None."""
        agency = self.roots.get(key)
        return agency.name if agency is not None and self.members.get(agency.name) == agency else None

    def _explain_no_effect(self, entry: Entry, act: Act) -> str:
        """Return the reason why `act` would have no effect now, or "" if it has one."""
        root_agency = self._get_agency_of_root(entry.key)
        if isinstance(act, Propose | Approve):
            if root_agency is None:
                return translatable("its author was not an agency's root key at that point")
            is_proposed = isinstance(act, Propose) or act.proposal in self._proposals
            return "" if is_proposed else translatable("it approves something that was not proposed before")
        author = self.certified.get(entry.key)
        admin_agency = (
            author.agency if author is not None and author.rank == "admin" and author.agency in self.members else ""
        )
        if root_agency is None and not admin_agency:
            return translatable("its author was neither a root key nor an admin at that point")
        if isinstance(act, Unit):
            return ""
        subject = self.certified.get(act.subject)
        if isinstance(act, Certify) and (subject is not None or act.subject in self.roots):
            return translatable("the key that it certifies is already certified, or is a root key")
        target = act if isinstance(act, Certify) else subject
        if target is None:
            return translatable("the key that it concerns is not certified")
        if target.agency == root_agency or (target.agency == admin_agency and target.rank in _RANKS_BELOW_ADMIN):
            return ""
        return translatable("its author has no authority over that key")

    def _apply(self, entry: Entry, act: Act) -> None:
        """Update the certificates, cutoffs, proposals or units for an act that is known to have an effect."""
        match act:
            case Certify():
                self._first_roots[act.subject] = self._first_roots[entry.key]
                self.certified[act.subject] = Certified(
                    act.subject, act.rank, act.name, act.agency, act.unit, act.roles, entry.key, entry
                )
            case Revoke():
                if self._record_cutoff(Cutoff(act.subject, act.seq, act.id)):
                    self.revoked[act.subject] = act.reason
            case Propose():
                self._proposals[entry.id] = _Proposal(act.change)
                self._record_vote(entry.key, self._proposals[entry.id])
            case Approve():
                self._record_vote(entry.key, self._proposals[act.proposal])
            case Unit():
                self.units[act.unit] = act

    def _record_cutoff(self, cutoff: Cutoff) -> bool:
        """Store `cutoff` and return True, unless its key already has one that is as low."""
        previous = self.cutoffs.get(cutoff.key)
        if previous is not None and cutoff.order >= previous.order:
            return False
        self.cutoffs[cutoff.key] = cutoff
        return True

    def _record_vote(self, key: PublicKey, proposal: _Proposal) -> None:
        """Count a root key's vote for a proposal, and apply the change if the proposal passes by it."""
        proposal.yes.add(self.roots[key].name)
        if self._can_pass(proposal, proposal.yes):
            proposal.passed = True
            self.changes.append((proposal.change, tuple(sorted(proposal.yes))))
            self._apply_change(proposal.change)

    def _can_pass(self, proposal: _Proposal, voters: Iterable[str]) -> bool:
        """Return True if the proposal is open and possible, and enough members but the one concerned are `voters`."""
        concerned = proposal.change.name if isinstance(proposal.change, Rekey | Remove) else None
        vote_count = sum(name in self.members and name != concerned for name in voters)
        return not proposal.passed and vote_count >= self.threshold and self._is_possible(proposal.change)

    def _is_possible(self, change: Change) -> bool:
        """Return True if `change` can be applied to the council as it is now (SPEC.md 4.4.1)."""
        match change:
            case Admit(agency):
                is_new = agency.name not in self.members and agency.key not in self.roots
                return is_new and len(self.members) < AGENCIES_MAX
            case Rekey():
                return change.name in self.members and change.key not in self.roots
            case Remove():
                return change.name in self.members and len(self.members) > self.threshold
            case Threshold():
                return change.threshold <= len(self.members)

    def _apply_change(self, change: Change) -> None:
        """Update the members, root keys, threshold and cutoffs for a change that has passed."""
        match change:
            case Admit(agency):
                self.members[agency.name] = self.roots[agency.key] = agency
                self._first_roots[agency.key] = agency.key
            case Threshold():
                self.threshold = change.threshold
            case Rekey():
                old_agency = self.members[change.name]
                new_agency = Agency(change.name, old_agency.title, change.key)
                self.members[change.name] = self.roots[change.key] = new_agency
                self._first_roots[change.key] = self._first_roots[old_agency.key]
                self._record_cutoff(Cutoff(old_agency.key, change.seq, change.id))
            case Remove():
                removed_agency = self.members.pop(change.name)
                cutoffs = {cutoff.key: cutoff for cutoff in change.cutoffs}
                self._removed = {
                    (key, removed_agency.name): self._first_roots[removed_agency.key] for key in cutoffs
                } | self._removed
                agency_keys = [key for key, certificate in self.certified.items() if certificate.agency == change.name]
                for key in (removed_agency.key, *agency_keys):
                    self._record_cutoff(cutoffs.get(key, Cutoff(key, 0, None)))
