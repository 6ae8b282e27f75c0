"""`hamkor stolen`: show what a lost key or machine could read and has signed. With --key, revoke all its keys."""

import shlex
import sys
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TypedDict, cast

from keys.errors import UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.evaluate import Authority, Standing
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import if_root_ended, moved, why_not_revoke, with_acts
from ledger.records.view import plain, short_id
from ledger.search.index import Index
from ledger.search.language.moments import span
from ledger.search.marked_records import record_marks
from ledger.search.stolen_keys import Change, changed_records, entries_of
from node.api.calls.members import KeyStanding
from node.api.calls.rows import Author, EntryView, FieldValue, Maskable
from node.api.masking import hide
from node.app.core.interaction import Unranked, can_ask, choose
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.purpose import consult
from node.app.reading.store import open_reader
from node.cli.commands.access.exposure import ExposedRecord, exposed_records, print_exposed_records
from node.cli.commands.trust.council import (
    ChangedLogRow,
    NoEffectError,
    entry_of,
    moved_view,
    returning_view,
    say_moved,
    say_returning,
)
from node.cli.commands.trust.lost_machine import (
    find_keys_on_machine,
    find_unit_node,
    keys_text,
    replace_machine,
    sign_revocations,
    warn_of_unrevoked_keys,
)
from node.cli.commands.trust.revoke import find_key_by_name
from node.cli.commands.trust.who import key_warning_lines
from node.cli.parsing.arguments import Parser, add_signing, add_why, runs
from node.cli.terminal.output import alarm, note, print_json, say, say_lines, say_row, table
from node.cli.views.entry_page import entry_line
from node.cli.views.gaps import print_masked_notice
from node.client.offline import up_to_date
from node.home.command_lines import command_for
from node.requests.views.rows import entry_row, standing_row
from node.system.clock import wall_ms
from node.text.cut_list import cut_list
from node.text.formatting import when
from node.text.i18n import _, translate
from protocol import list_limits
from protocol.acts import Revoke
from protocol.body import time_of
from protocol.codec import Value
from protocol.entry import Entry, EntryId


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
    more_records: bool


def declare(parser: Parser) -> None:
    """Declare the arguments of `stolen`."""
    runs(parser, stolen, "hamkor stolen imt-4 --since 2026-03-14T22:00 --key scc.key")
    parser.add_argument("name", metavar="KEY_OR_NAME", nargs="?" if can_ask() else None)
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument(
        "--since", metavar="TIME", help=_("when the key may have been lost or stolen: 2026-03-14T22:00, 3d")
    )
    one_of.add_argument("--last", metavar="ENTRY", help=_("the last entry that stays valid"))
    parser.add_argument(
        "--with",
        action="append",
        metavar="NAME",
        help=_("a key that was on the machine, or: none (default: the officers of its unit)"),
    )
    parser.add_argument(
        "--key", metavar="FILE", type=Path, help=_("revoke the keys, signing with this root key or admin key")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask before signing"))
    add_signing(parser)
    add_why(parser)


def stolen(
    session: Session,
    *,
    name: str | None,
    since: str | None,
    last: str | None,
    with_: list[str] | None = None,
    key: Path | None = None,
) -> int:
    """Report on a loss. Only with --key is anything signed; it then exits with 1 if the person declines."""
    since_ms = span("since", since, wall_ms())[0] if since else None
    with open_reader(session.home) as ledger:
        name = _ask_machine(ledger.authority) if name is None else name
        subject = _find_lost_key(ledger, name)
        crew = (
            [find_key_by_name(ledger, crew_name) for crew_name in with_ if crew_name != "none"]
            if with_
            else find_keys_on_machine(ledger.authority, subject)
        )
    if crew is None:
        question = translatable(
            "Whose keys were on {name}? Name each with --with NAME, or give --with none", name=subject.name
        )
        if key is not None:
            raise UsageError(question)
        note(translate(question))
    keys = list({standing.key: standing for standing in (subject, *(crew or ()))}.values())
    exposed = exposed_records(session, {standing.key for standing in keys})
    if key is not None:
        return _revoke_keys(session, key, keys, exposed, since_ms, last)
    _print_report(session, keys, exposed, since_ms, last)
    if (subject.rank == "node" or _is_brief(subject)) and subject.ended is None and not session.json:
        options = [("--since", since), ("--last", last), *(("--with", crew_name) for crew_name in with_ or ())]
        words = [word for option, argument in options if argument for word in (option, argument)]
        if _is_brief(subject):
            say()
            text = _("NOTHING IS REVOKED YET. A thief can still use these keys: {names}")
            alarm(text.format(names=keys_text([standing for standing in keys if standing.ended is None])))
        say(_("To revoke all keys on that machine at once:") if subject.rank == "node" else _("To revoke the key:"))
        say(
            "  "
            + command_for(session.home_path, shlex.join(["stolen", name, *words, "--key", f"{subject.agency}.key"]))
        )
    return 0


def _ask_machine(authority: Authority) -> str:
    """Ask which node was lost, and return its name; or its key's first digits, if another key has the same name."""
    standings = authority.standings.values()
    name_counts = Counter(standing.name for standing in standings)
    nodes = [standing for standing in standings if standing.rank == "node" and standing.ended is None]
    if not nodes:
        raise UsageError("If only an officer's key is lost: hamkor stolen NAME")
    nodes.sort(key=lambda standing: (standing.name, standing.key))
    note(_("If only an officer's key is lost: hamkor stolen NAME"))
    node = nodes[
        choose(
            _("Which machine was lost or stolen?"),
            Unranked(f"{standing.name} ({standing.agency})" for standing in nodes),
        )
    ]
    return node.name if name_counts[node.name] == 1 else node.key.hex()[:12]


def _is_brief(subject: Standing) -> bool:
    """Return whether to print the short report, for a person who will revoke the key with this command."""
    return sys.stdout.isatty() and subject.rank != "agency" and subject.ended is None


def _find_lost_key(ledger: Ledger, name: str) -> Standing:
    """Return the key that has this name. For the name of a unit, return the key of its only node."""
    try:
        return find_key_by_name(ledger, name)
    except UsageError:
        if (machine := find_unit_node(ledger.authority, name)) is None:
            raise
        return machine


def _revoke_keys(
    session: Session,
    key: Path,
    keys: Sequence[Standing],
    exposed: list[ExposedRecord],
    since_ms: int | None,
    last: str | None,
) -> int:
    """Revoke those of `keys` that the key in the file `key` may revoke, and name the others. Return the exit status."""
    actor = read_owner(key).public
    with open_reader(session.home) as ledger:
        acts = [
            Revoke(
                standing.key,
                *_choose_cutoff(ledger, standing, since_ms, last=last if standing is keys[0] else None),
                "stolen",
            )
            for standing in keys
        ]
        refusals = {act.subject: why_not_revoke(ledger, ledger.authority.of(actor), act) for act in acts}
        acts = [act for act in acts if refusals[act.subject] is None]
        if not acts and keys[0].ended is not None and since_ms is None and not last:
            warn_of_unrevoked_keys([standing for standing in keys if standing.ended is None])
            raise NoEffectError(
                "{name} is already revoked. If the thief wrote before that, repeat this with --since TIME",
                name=keys[0].name,
            )
        if not acts:
            raise NoEffectError(refusals[keys[0].key] or "")
        new_authority = with_acts(ledger, [(actor, act) for act in acts])
        losses, reinstated = (
            [moved_view(ledger, row) for row in moved(ledger, new_authority)],
            returning_view(ledger, new_authority),
        )
        could_read = _count_plain(ledger, up_to_date(session.home, ledger))
    closing = [standing for standing in keys if refusals[standing.key] is None]
    still_open = [standing for standing in keys if standing not in closing and standing.ended is None]
    if not session.json:
        _print_access(keys, could_read, exposed)
        say_moved(losses)
        say_returning(reinstated)
        if since_ms is None and not last:
            say(
                _(
                    "Everything that these keys have signed so far stays valid. If the thief has used them, add "
                    "--since TIME."
                )
            )
    ids = sign_revocations(session, key, acts, keys_text(closing))
    if ids and session.json:
        print_json(
            {
                "ids": ids,
                "closed": [standing.key for standing in closing],
                "open": [standing.key for standing in still_open],
                "could_read": could_read,
                "sealed": exposed,
                "void": losses,
                "would_return": reinstated,
            }
        )
    elif ids:
        say(_("Revoked: {names}").format(names=keys_text(closing)))
        warn_of_unrevoked_keys(still_open)
        replace_machine(session, key, closing, WriteResult(tuple(ids)))
    return 0 if ids else 1


def _count_plain(ledger: Ledger, search: Index) -> dict[str, int]:
    """Count the unencrypted records and the files here, all of which a thief could read."""
    return {
        "records": sum(count for type_name, count in search.counts().items() if type_name),
        "files": len(search.attached(ledger, -1)),
    }


def _print_access(keys: Sequence[Standing], could_read: dict[str, int], exposed: list[ExposedRecord]) -> None:
    """Print which keys were on the machine, and what they could read."""
    if len(keys) > 1:
        say(_("Keys assumed to be on the machine (change with --with): {names}").format(names=keys_text(keys)))
    say(_("It could read everything unencrypted on this node ({records} records, {files} files).").format(**could_read))
    print_exposed_records(exposed)


def _print_report(
    session: Session, keys: Sequence[Standing], exposed: list[ExposedRecord], since_ms: int | None, last: str | None
) -> None:
    """Print what the keys could read, what the first one has signed, and what revoking it would change."""
    home, subject = session.home, keys[0]
    with open_reader(home) as ledger:
        search = up_to_date(home, ledger)
        seq, last_id = _choose_cutoff(ledger, subject, since_ms, last=last)
        new_authority = _simulate_revocation(ledger, subject, seq, last_id)
        changed_logs = moved(ledger, new_authority)
        void_entries = [entry for log in changed_logs for entry in entries_of(ledger, log)]
        changes, has_more = changed_records(ledger, search, void_entries)
        answer: LossReport = {
            **_summarize_signed(ledger, subject, since_ms or 0),
            "key": standing_row(ledger, subject),
            "chain": [standing_row(ledger, step) for step in ledger.authority.chain(subject.key)],
            "could_read": _count_plain(ledger, search),
            "sealed": exposed,
            "with": [standing_row(ledger, standing) for standing in keys[1:]],
            "cutoff": {"seq": seq if last_id is not None else None, "id": last_id},
            "command": _revocation_command(subject, last_id),
            "void": [moved_view(ledger, log) for log in changed_logs],
            "would_return": returning_view(ledger, new_authority),
            "records": [_describe_change(ledger, change) for change in changes],
            "more_records": has_more,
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
    if session.json:
        print_json(answer)
    else:
        _print_findings(answer, keys, session.home_path)
        print_masked_notice([row for _record_id, row in rows if row["marked"]])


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


def _revocation_command(subject: Standing, last: EntryId | None) -> str:
    """Return the command line that ends the key's log at the entry `last`, or voids all of it if that is None."""
    if subject.rank == "agency":
        end = f" --last {last.hex()}" if last is not None else " --last none"
        return f"hamkor council propose rekey {subject.agency} NEW.card{end} --key ROOT.key"
    end = f"--last {last.hex()}" if last is not None else "--all"
    return f"hamkor revoke {subject.key.hex()} {end} --reason {shlex.quote('stolen')} --key {subject.agency}.key"


def _print_findings(answer: LossReport, keys: Sequence[Standing], home: Path) -> None:
    """Print the report as text."""
    key, is_brief = answer["key"], _is_brief(keys[0])
    digits = key["key"][:12] if is_brief else key["key"]
    say(
        _("{name}, {rank} of {agency}, key {key}").format(
            name=key["name"], rank=_(key["rank"]), agency=key["agency"], key=digits
        )
    )
    for step in answer["chain"][1:]:
        say("  " + _("certified by ") + f"{step['name']} ({_(step['rank'])}, {step['key'][:12]})")
    for line in key_warning_lines(key):
        say("  " + line)
    _print_access(keys, answer["could_read"], answer["sealed"])
    since = when(answer["since_ms"]) if answer["since_ms"] else _("the beginning")
    say(_("It signed {count} entries since {since}.").format(count=answer["signed"], since=since))
    if answer["by_day"] and not (is_brief and key["rank"] == "node"):  # a node's own entries mean nothing to a person
        rows = [(row["day"], _(row["kind"]), row["count"]) for row in answer["by_day"]]
        table((_("day"), _("kind"), _("entries")), rows)
        for entry in answer["newest"]:
            entry_line(entry)
    cutoff = answer["cutoff"]
    valid_count = 0 if cutoff["seq"] is None else cutoff["seq"] + 1
    say(_("If the key is revoked, this many of its entries stay valid: {count}").format(count=valid_count))
    has_losses = len(answer["void"]) > 1 or any(row["void"] for row in answer["void"])
    if has_losses or not is_brief:
        say_moved(answer["void"], supposed=sys.stdout.isatty())
    say_returning(answer["would_return"])
    if has_losses or not is_brief:
        _print_changed_records(answer)
    if not is_brief:
        say(_("Nothing was signed. To revoke the key as shown:"))
        say("  " + command_for(home, answer["command"].removeprefix("hamkor ")))


def _print_changed_records(answer: LossReport) -> None:
    """Print the records that would become void or change if the key were revoked."""
    void_records = [row for row in answer["records"] if row["gone"]]
    changed = [row for row in answer["records"] if row["fields"]]
    message = _("{gone} records would become void, {changed} would change, {steps} steps would become void")
    say(
        message.format(
            gone=len(void_records), changed=len(changed), steps=sum(row["steps"] for row in answer["records"])
        )
    )
    listed = cut_list([*void_records, *changed], list_limits.DETAIL_ROWS, "--json")
    for row in listed.rows:
        say_row(f"  {row['short']}  {row['type']}" + (f"  {_('void')}" if row["gone"] else ""))
        for name, values in row["fields"].items():
            say_row(f"      {name}: {values['now']} → {values['then']}")
    say_lines(listed.lines("  "))
