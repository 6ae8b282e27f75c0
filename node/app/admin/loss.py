"""Works out what a lost key or machine could read and has signed, and plans to revoke all keys that were on it.

The ledger does not know where key files are stored. A small unit with one machine is assumed to keep them there. In
other cases the person must name them.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from shlex import join
from typing import Final, TypedDict, cast

from keys.errors import UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from ledger.authority.evaluate import Authority, Standing
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import if_root_ended, moved, why_not_revoke, with_acts
from ledger.records.view import plain, short_id
from ledger.search.marked_records import record_marks
from ledger.search.stolen_keys import Change, changed_records, entries_of
from node.api.calls.members import KeyStanding
from node.api.calls.rows import Author, EntryView, FieldValue, Maskable
from node.api.masking import hide
from node.app.admin.acts import (
    ChangedLogRow,
    LogEffects,
    NoEffectError,
    effects_on_logs,
    entry_of,
    find_key_by_name,
    moved_view,
    returning_view,
)
from node.app.admin.cutoffs import wait_for_logs, warn_of_unseen_losses
from node.app.admin.departures import LeftBehind, find_left_behind
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.purpose import consult
from node.app.sealing.exposure import ExposedRecord
from node.app.writing.returning import describe_voiding, request_for_voiding
from node.client.local_index import up_to_date
from node.requests.core.rows import entry_row, standing_row
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.notices import Notice
from protocol import list_limits
from protocol.acts import Revoke
from protocol.body import time_of
from protocol.codec import Value
from protocol.entry import Entry, EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_CREW_MAX: Final = 8  # officers who share one laptop; a larger unit is an office, whose server has no officer's key


def find_unit_node(authority: Authority, unit: str) -> Standing | None:
    """Return the node of a unit, or None unless it has exactly one."""
    nodes = _find_serving_keys(authority, unit.casefold(), "node")
    return nodes[0] if len(nodes) == 1 else None


def find_keys_on_machine(authority: Authority, node: Standing) -> list[Standing] | None:
    """Return the officers whose keys are assumed to have been on a machine, or None if that cannot be determined."""
    crew = _find_serving_keys(authority, node.serves, "officer") if node.rank == "node" else []
    if node.rank == "node" and _is_stolen(node):  # An earlier time of theft also applies to keys revoked with it.
        officers = (
            standing
            for standing in authority.standings.values()
            if standing.rank == "officer" and standing.serves == node.serves
        )
        crew += [standing for standing in officers if _is_stolen(standing) and standing.agency == node.agency]
    is_shared = (
        all(standing.key == node.key for standing in _find_serving_keys(authority, node.serves, "node"))
        and len(crew) <= _CREW_MAX
    )
    return crew if is_shared or not crew else None


def _is_stolen(key: Standing) -> bool:
    return key.ended is not None and key.ended.reason == "stolen"


def _find_serving_keys(authority: Authority, unit: str, rank: str) -> list[Standing]:
    """Return the unrevoked keys of this rank that serve in a unit, sorted by name."""
    standings = [
        standing for standing in authority.standings.values() if standing.rank == rank and standing.ended is None
    ]
    return sorted(
        (standing for standing in standings if authority.unit_of(standing.key) == unit),
        key=lambda standing: standing.name,
    )


class DailyCount(TypedDict):
    day: str
    kind: str
    count: int


class SignedSummary(TypedDict):
    """What a key has signed since a time."""

    signed: int
    since_ms: int
    by_day: list[DailyCount]
    newest: list[EntryView]


class ChangedRecordRow(Maskable):
    """A record that would change if the key were revoked."""

    id: str
    short: str
    type: str
    gone: bool  # the record itself would be void
    steps: int  # how many of its steps would be void
    fields: dict[str, dict[str, FieldValue]]  # each changed field's value "now" and "then"


class ProposedCutoff(TypedDict):
    """The last entry that would count; both keys are None if none would."""

    seq: int | None
    id: bytes | None


# "with" is a keyword, so the class syntax cannot declare it.
_OtherKeys = TypedDict("_OtherKeys", {"with": list[KeyStanding]})


class LossReport(SignedSummary, _OtherKeys):
    """What `stolen --json` prints if it signs nothing."""

    key: KeyStanding
    chain: list[KeyStanding]
    could_read: dict[str, int]
    sealed: list[ExposedRecord]
    cutoff: ProposedCutoff
    command: str
    void: list[ChangedLogRow]
    would_return: list[Author]
    records: list[ChangedRecordRow]
    more_records: bool  # always False; it is a key of `--json`


@dataclass(frozen=True, slots=True)
class LossPlan:
    """The revocations of the keys on a lost machine, ready to be signed."""

    acts: list[Revoke]
    closing: list[Standing]
    still_open: list[Standing]  # the keys that somebody else must revoke
    could_read: dict[str, int]
    effects: LogEffects
    left_behind: list[LeftBehind]
    warnings: list[Notice]  # of entries that have not arrived, and of values and alerts that would come back
    has_unseen_losses: bool


def load_authority(session: Session) -> Authority:
    with open_reader(session.home) as ledger:
        return ledger.authority


def find_lost_keys(session: Session, name: str, others: Sequence[str]) -> tuple[Standing, list[Standing] | None]:
    """Return the key that `name` means, and the other keys on its machine or None if they cannot be determined.

    `others` has their names, or "none", if the person has given them.
    """
    with open_reader(session.home) as ledger:
        subject = _find_lost_key(ledger, name)
        if others:
            return subject, [find_key_by_name(ledger, other) for other in others if other != "none"]
        return subject, find_keys_on_machine(ledger.authority, subject)


def plan_loss(
    session: Session, key: Path, keys: Sequence[Standing], since_ms: int | None, last: str | None
) -> LossPlan:
    """Plan to revoke those of `keys` that the key in the file `key` may revoke.

    The plan has no acts if the first key was revoked before. Raises NoEffectError if there is another reason for that.
    """
    actor = read_owner(key).public
    with open_reader(session.home) as ledger:
        cutoffs = [_choose_cutoff(ledger, lost, since_ms, last=last if lost is keys[0] else None) for lost in keys]
        acts = [Revoke(lost.key, *cutoff, "stolen") for lost, cutoff in zip(keys, cutoffs, strict=True)]
        refusals = {act.subject: why_not_revoke(ledger, ledger.authority.of(actor), act) for act in acts}
        acts = [act for act in acts if refusals[act.subject] is None]
        if not acts and (keys[0].ended is None or since_ms is not None or last):
            raise NoEffectError(refusals[keys[0].key] or "")
        before, after = ledger.authority, with_acts(ledger, [(actor, act) for act in acts])
        effects, could_read = effects_on_logs(ledger, after), _count_plain(ledger, up_to_date(session.home, ledger))
        voiding = request_for_voiding(ledger, after)
    closing = [lost for lost in keys if refusals[lost.key] is None]
    still_open = [lost for lost in keys if lost not in closing and lost.ended is None]
    with session.node() as node:
        left_behind = find_left_behind(node, before, after, closing)
    for left_work in left_behind:  # the officers get new keys, and nothing more will come from the lost machine
        left_work["dissolved"] = False
        left_work["not_heard"] = [row for row in left_work["not_heard"] if row["name"] != keys[0].name]
    unseen = warn_of_unseen_losses(session, before, after)
    warnings = [*unseen, *describe_voiding(session, voiding)]
    return LossPlan(acts, closing, still_open, could_read, effects, left_behind, warnings, bool(unseen))


def wait_for_lost_logs(
    session: Session, key: Path, keys: Sequence[Standing], since_ms: int | None, typed: Sequence[str]
) -> None:
    """Wait as `wait_for_logs` does for those of `keys` whose cutoff depends on entries that may yet arrive.

    `typed` has the words of the command, without its --key.
    """

    def explicit_command(ledger: Ledger) -> str:
        last_id = _choose_cutoff(ledger, keys[0], None, last=None)[1]
        choice = ["--last", last_id.hex()[:12]] if last_id is not None and since_ms is None else ["--yes"]
        return join([*typed, *choice, "--key", str(key)])

    agency = read_owner(key).agency
    with open_reader(session.home) as ledger:
        undecided = [
            lost.key
            for lost in keys
            if lost.ended is None
            and lost.agency == agency
            and _choose_cutoff(ledger, lost, since_ms, last=None)[1] == ledger.heads.get(lost.key).id
        ]
    if undecided:
        wait_for_logs(session, undecided, explicit_command)


def warn_of_unseen_entries(session: Session, report: LossReport) -> list[Notice]:
    """Warn if the revocation that a report proposes makes entries void that this node lacks."""
    last_id = report["cutoff"]["id"]
    with open_reader(session.home) as ledger:
        before = ledger.authority
        subject = before.standings[PublicKey(bytes.fromhex(report["key"]["key"]))]
        after = _simulate_revocation(ledger, subject, report["cutoff"]["seq"] or 0, cast("EntryId | None", last_id))
    return warn_of_unseen_losses(session, before, after)


def _find_lost_key(ledger: Ledger, name: str) -> Standing:
    """Return the key that has this name. For the name of a unit, return the key of its only node."""
    try:
        return find_key_by_name(ledger, name)
    except UsageError:
        if (machine := find_unit_node(ledger.authority, name)) is None:
            raise
        return machine


def _count_plain(ledger: Ledger, search: SearchIndex) -> dict[str, int]:
    """Count the unencrypted records and the files here, all of which a thief could read."""
    return {
        "records": sum(count for type_name, count in search.counts().items() if type_name),
        "files": len(search.attached(ledger, -1)),
    }


def report_loss(
    session: Session, keys: Sequence[Standing], exposed: list[ExposedRecord], since_ms: int | None, last: str | None
) -> LossReport:
    """Return what the keys could read, what the first one has signed, and what revoking it would change."""
    home, subject = session.home, keys[0]
    with open_reader(home) as ledger:
        search = up_to_date(home, ledger)
        seq, last_id = _choose_cutoff(ledger, subject, since_ms, last=last)
        new_authority = _simulate_revocation(ledger, subject, seq, last_id)
        changed_logs = moved(ledger, new_authority)
        void_entries = [entry for log in changed_logs for entry in entries_of(ledger, log)]
        changes = changed_records(ledger, search, void_entries)
        chain = [standing_row(ledger, step) for step in ledger.authority.chain(subject.key)]
        other_keys = [standing_row(ledger, standing) for standing in keys[1:]]
        cutoff_seq = seq if last_id is not None else None
        answer: LossReport = {
            **_summarize_signed(ledger, subject, since_ms or 0),
            "key": standing_row(ledger, subject),
            "chain": chain,
            "could_read": _count_plain(ledger, search),
            "sealed": exposed,
            "with": other_keys,
            "cutoff": {"seq": cutoff_seq, "id": last_id},
            "command": _revocation_command(subject, last_id, voids_all=ledger.heads.get(subject.key).size > 0),
            "void": [moved_view(ledger, log) for log in changed_logs],
            "would_return": returning_view(ledger, new_authority),
            "records": [_describe_change(ledger, change) for change in changes],
            "more_records": False,
        }
        entries = [entry for entry in answer["newest"] if entry["kind"] in ("record", "step")]
        rows: list[tuple[bytes, EntryView | ChangedRecordRow]] = [  # each with the id of its record
            *((bytes.fromhex(entry.get("record") or entry["id"]), entry) for entry in entries),
            *((bytes.fromhex(record["id"]), record) for record in answer["records"]),
        ]
        marks = record_marks(ledger, search, [record_id for record_id, _row in rows])
        for record_id, row in rows:
            row["marked"] = marks[record_id]
    if not consult(session, {record_id for record_id, row in rows if row["marked"]}):
        _mask_marked(answer)
    return answer


def _describe_change(ledger: Ledger, change: Change) -> ChangedRecordRow:
    """Return the row of a changed record. The caller fills in its mark."""
    return {
        "id": change.record.hex(),
        "short": short_id(ledger, change.record),
        "type": change.type,
        "gone": change.gone,
        "steps": change.steps,
        "fields": {name: {"now": plain(now), "then": plain(then)} for name, (now, then) in change.fields.items()},
        "marked": "",
    }


def _mask_marked(answer: LossReport) -> None:
    """Mask the marked records in the answer. The names of changed fields stay, but not their values."""
    for entry in answer["newest"]:
        if entry["marked"]:
            hide(cast("dict[str, Value]", entry))
    for record in answer["records"]:
        if record["marked"]:
            record["fields"] = {name: {"now": "", "then": ""} for name in record["fields"]}
            record["masked"] = True


def _choose_cutoff(
    ledger: Ledger, subject: Standing, since_ms: int | None, *, last: str | None
) -> tuple[int, EntryId | None]:
    """Return (seq, id) of the last entry that would count: `last`, or the last before `since_ms`, or the last one here.

    An entry dated in the future was signed by a wrong clock. The entries after it show whether it came before
    `since_ms`.
    """
    if last:
        entry = entry_of(ledger, subject.key, last)
        return entry.seq, entry.id
    cutoff: tuple[int, EntryId | None] = (0, None)
    now_ms = wall_ms()
    for entry in _read_log(ledger, subject.key):
        if since_ms is not None and since_ms <= (at_ms := time_of(entry)):
            if at_ms <= now_ms:
                break
            continue
        cutoff = entry.seq, entry.id
    return cutoff


def _read_log(ledger: Ledger, key: PublicKey) -> Iterable[Entry]:
    """Yield the entries of a log that count, in order."""
    size, seq = ledger.heads.get(key).size, 0
    while seq < size:
        page = ledger.log_entries(key, seq, min(1000, size - seq))
        yield from (stored.entry for stored in page)
        seq += len(page) or size


def _summarize_signed(ledger: Ledger, subject: Standing, since_ms: int) -> SignedSummary:
    """Return the number of the key's entries since a time, also by day and kind, and the newest of them."""
    days: Counter[tuple[str, str]] = Counter()
    newest: list[Entry] = []
    count = 0
    for entry in _read_log(ledger, subject.key):
        at_ms = time_of(entry)
        if at_ms >= since_ms:
            days[(when(at_ms)[:10], entry.kind)] += 1
            newest = [*newest[-list_limits.DETAIL_ROWS + 1 :], entry]
            count += 1
    return {
        "signed": count,
        "since_ms": since_ms,
        "by_day": [{"day": day, "kind": kind, "count": count} for (day, kind), count in sorted(days.items())],
        "newest": [entry_row(ledger, entry) for entry in reversed(newest)],
    }


def _simulate_revocation(ledger: Ledger, subject: Standing, seq: int, last: EntryId | None) -> Authority:
    """Return the authority as it would be if the key's log ended at this entry."""
    if subject.rank == "agency":
        return if_root_ended(ledger, subject.key, seq, last)
    root = ledger.authority.chain(subject.key)[-1].key
    return with_acts(ledger, [(root, Revoke(subject.key, seq, last, ""))])


def _revocation_command(subject: Standing, last: EntryId | None, *, voids_all: bool) -> str:
    """Return the command line that ends the key's log at the entry `last`.

    Without such an entry, it voids the whole log only with `voids_all`: a log that is empty here may yet arrive.
    """
    is_root = subject.rank == "agency"
    end = f" --last {last.hex()}" if last else "" if not voids_all else " --last none" if is_root else " --all"
    if is_root:
        return f"hamkor council propose rekey {subject.agency} NEW.card{end} --key ROOT.key"
    end = end or " --allow void"  # a theft does not wait for a silent node
    return f"hamkor revoke {subject.key.hex()}{end} --reason stolen --key {subject.agency}.key"
