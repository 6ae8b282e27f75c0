"""Acts: the entries that say who may do what (SPEC.md 4.3). This module only encodes and parses them.

`ledger/authority` gives them their effect.

| act       | fields beside "act"                                                                       |
|-----------|-------------------------------------------------------------------------------------------|
| `certify` | agency, consent, name, rank, roles, subject, unit                                         |
| `revoke`  | id, reason, seq, subject                                                                  |
| `unit`    | regions, title, unit                                                                      |
| `propose` | change: one of {"admit": {key, name, title}}, {"rekey": {id, key, name, seq}},            |
|           | {"remove": {cutoffs: [[key, seq, id], ...], name}} and {"threshold": m}                   |
| `approve` | proposal                                                                                  |
"""

from dataclasses import dataclass
from typing import Final, assert_never

from keys.errors import FormatError
from keys.patterns import LazyPattern
from keys.signing import PublicKey, Signature
from protocol.card import ROLES
from protocol.charter import Agency
from protocol.codec import Value, decode
from protocol.entry import EntryId
from protocol.limits import AGENCIES_MAX, BODY_BYTES_MAX, REASON_BYTES_MAX, REGIONS_MAX, ROLES_MAX, SEQ_MAX
from protocol.shape import code, exactly, fixed_bytes, mapping, number, one_of, public_key, text, texts, written

CERTIFIED_RANKS: Final = ("admin", "node", "officer")
_REGION: Final = LazyPattern("[A-Z]{2}-[A-Z0-9]{1,3}")  # ISO 3166-2


@dataclass(frozen=True, slots=True)
class Certify:
    """Certifies that the key `subject` belongs to a person, node or admin of an agency, with a unit and roles."""

    subject: PublicKey
    rank: str  # one of CERTIFIED_RANKS
    name: str
    agency: str
    unit: str  # "" for none
    roles: tuple[str, ...]  # ascending
    consent: Signature | None = None  # the subject's signature, from its card, agreeing to belong to that agency


@dataclass(frozen=True, slots=True)
class Cutoff:
    """The last entry of `key`'s log that still counts. If `id` is None, no entry counts and `seq` is 0."""

    key: PublicKey
    seq: int
    id: EntryId | None

    @property
    def end(self) -> int:
        """The number of entries that still count."""
        return 0 if self.id is None else self.seq + 1

    @property
    def order(self) -> tuple[int, bytes]:
        """The sort key; the lowest cutoff counts: one that keeps no entry, then the smaller seq, then id."""
        return self.end, self.id or b""


@dataclass(frozen=True, slots=True)
class Revoke:
    """Ends a key's log at the entry `seq`, whose id is `id`. If `id` is None, no entry counts and `seq` is 0.

    If the log forks at or below `seq`, this endorses the branch that has `id`.
    """

    subject: PublicKey
    seq: int
    id: EntryId | None
    reason: str


@dataclass(frozen=True, slots=True)
class Unit:
    """A joint team and the regions it covers (ISO 3166-2, ascending)."""

    unit: str
    title: str
    regions: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Admit:
    """Admits an agency to the council."""

    agency: Agency


@dataclass(frozen=True, slots=True)
class Rekey:
    """An agency gets a new root key; of the old one's log, only entries up to `seq` (with id `id`) count."""

    name: str
    key: PublicKey
    seq: int
    id: EntryId | None


@dataclass(frozen=True, slots=True)
class Remove:
    """Removes an agency. Its keys' logs, including its root key's, count only as far as `cutoffs` says."""

    name: str
    cutoffs: tuple[Cutoff, ...]  # ascending by key


@dataclass(frozen=True, slots=True)
class Threshold:
    """Sets how many agencies must agree to a decision of the council."""

    threshold: int


type Change = Admit | Rekey | Remove | Threshold


@dataclass(frozen=True, slots=True)
class Propose:
    """A change put to the council."""

    change: Change


@dataclass(frozen=True, slots=True)
class Approve:
    """An agency's vote for a proposal, which is named by its entry's id."""

    proposal: EntryId


type Act = Certify | Revoke | Unit | Propose | Approve
# The acts that version 0.1 reads. Each new one needs a capability word in `protocol/version.py`
_RELEASED: Final = frozenset({"certify", "revoke", "unit", "propose", "approve"})
_RELEASED_CHANGES: Final = frozenset({"admit", "rekey", "remove", "threshold"})


def encode_act(act: Act) -> bytes:
    """Return the body of the `act` entry. Raises FormatError if a field breaks a rule."""
    fields: dict[str, object]
    match act:
        case Certify():
            fields = {
                "act": "certify",
                "agency": act.agency,
                "consent": act.consent,
                "name": act.name,
                "rank": act.rank,
                "roles": act.roles,
                "subject": act.subject,
                "unit": act.unit,
            }
        case Revoke():
            fields = {"act": "revoke", "id": act.id, "reason": act.reason, "seq": act.seq, "subject": act.subject}
        case Unit():
            fields = {"act": "unit", "regions": act.regions, "title": act.title, "unit": act.unit}
        case Propose():
            fields = {"act": "propose", "change": _change_to_map(act.change)}
        case Approve():
            fields = {"act": "approve", "proposal": act.proposal}
        case _:
            assert_never(act)
    return written(fields, parse_act)


def parse_act(body: bytes) -> Act:
    """Parse the body of an `act` entry. Raises FormatError if it is invalid; such an entry has no effect."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "an act")
    match fields.get("act"):
        case "certify":
            return _parse_certify(fields)
        case "revoke":
            return _parse_revoke(fields)
        case "unit":
            return _parse_unit(fields)
        case "propose":
            exactly(fields, ("act", "change"), "a proposal")
            return Propose(_parse_change(mapping(fields["change"], "a proposed change")))
        case "approve":
            exactly(fields, ("act", "proposal"), "an approval")
            return Approve(EntryId(fixed_bytes(fields, "proposal", 32)))
        case other:
            raise FormatError("unknown act {other}", other=repr(str(other)[:24]))


def is_unknown_act(body: bytes) -> bool:
    """Return whether a body is an act that this program cannot parse.

    A newer program may have written it, and it may change which entries count.
    """
    try:
        fields = decode(body, size_max=BODY_BYTES_MAX)
    except FormatError:
        return False  # no program writes that
    if not isinstance(fields, dict) or not isinstance(fields.get("act"), str):
        return False
    try:
        parse_act(body)
    except FormatError:
        return True
    return False


def required_capability(body: bytes) -> str | None:
    """Return the capability that a node's `can` must list to read this act; None if all can (SPEC.md 4.6)."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "an act")
    name, change = str(fields.get("act")), fields.get("change")
    if name not in _RELEASED:
        return name
    new_changes = sorted(change.keys() - _RELEASED_CHANGES) if name == "propose" and isinstance(change, dict) else []
    return new_changes[0] if new_changes else None


def _parse_certify(fields: dict[str, Value]) -> Certify:
    exactly(fields, ("act", "agency", "consent", "name", "rank", "roles", "subject", "unit"), "a certificate")
    roles = texts(fields, "roles", most=ROLES_MAX, ascending=True)
    for role in roles:
        one_of({"roles": role}, "roles", ROLES)
    return Certify(
        public_key(fields, "subject"),
        one_of(fields, "rank", CERTIFIED_RANKS),
        text(fields, "name"),
        code(fields, "agency"),
        code(fields, "unit", empty=True),
        roles,
        None if fields["consent"] is None else Signature(fixed_bytes(fields, "consent", 64)),
    )


def _parse_revoke(fields: dict[str, Value]) -> Revoke:
    exactly(fields, ("act", "id", "reason", "seq", "subject"), "a revocation")
    seq, last_id = _parse_last_entry(fields)
    reason = text(fields, "reason", bytes_max=REASON_BYTES_MAX, empty=True)
    return Revoke(public_key(fields, "subject"), seq, last_id, reason)


def _parse_last_entry(fields: dict[str, Value]) -> tuple[int, EntryId | None]:
    """Return the `seq` and `id` fields, which name the last entry that counts; 0 and None if none does."""
    last_id = None if fields["id"] is None else EntryId(fixed_bytes(fields, "id", 32))
    return number(fields, "seq", 0, SEQ_MAX if last_id is not None else 0), last_id


def _parse_cutoffs(rows: Value) -> tuple[Cutoff, ...]:
    cutoffs: list[Cutoff] = []
    for row in rows if isinstance(rows, list) else [rows]:
        if not isinstance(row, list) or len(row) != 3:
            raise FormatError("each cutoff of an agency must be [key, seq, id]")
        fields: dict[str, Value] = {"key": row[0], "seq": row[1], "id": row[2]}
        cutoff = Cutoff(public_key(fields, "key"), *_parse_last_entry(fields))
        if cutoffs and cutoff.key <= cutoffs[-1].key:
            raise FormatError("the cutoffs of an agency must be in ascending order of key, without repeats")
        cutoffs.append(cutoff)
    return tuple(cutoffs)


def _parse_unit(fields: dict[str, Value]) -> Unit:
    exactly(fields, ("act", "regions", "title", "unit"), "a unit act")
    regions = texts(fields, "regions", most=REGIONS_MAX, ascending=True)
    for region in regions:
        if _REGION.fullmatch(region) is None:
            raise FormatError("a region must be an ISO 3166-2 code such as UZ-SU")
    return Unit(code(fields, "unit"), text(fields, "title"), regions)


def _change_to_map(change: Change) -> dict[str, object]:
    match change:
        case Admit(agency):
            return {"admit": {"key": agency.key, "name": agency.name, "title": agency.title}}
        case Rekey():
            return {"rekey": {"id": change.id, "key": change.key, "name": change.name, "seq": change.seq}}
        case Remove():
            cutoffs = [[cutoff.key, cutoff.seq, cutoff.id] for cutoff in change.cutoffs]
            return {"remove": {"cutoffs": cutoffs, "name": change.name}}
        case Threshold():
            return {"threshold": change.threshold}


def _parse_change(fields: dict[str, Value]) -> Change:
    match list(fields.items()):
        case [("admit", dict() as agency)]:
            exactly(agency, ("key", "name", "title"), "an agency to admit")
            return Admit(Agency(code(agency, "name"), text(agency, "title"), public_key(agency, "key")))
        case [("rekey", dict() as agency)]:
            exactly(agency, ("id", "key", "name", "seq"), "a new root key")
            return Rekey(code(agency, "name"), public_key(agency, "key"), *_parse_last_entry(agency))
        case [("remove", dict() as agency)]:
            exactly(agency, ("cutoffs", "name"), "an agency to remove")
            return Remove(code(agency, "name"), _parse_cutoffs(agency["cutoffs"]))
        case [("threshold", _)]:
            return Threshold(number(fields, "threshold", 1, AGENCIES_MAX))
        case _:
            raise FormatError("a proposed change must be one of admit, rekey, remove and threshold, with its fields")
