"""`hamkor stolen`: what a lost key or machine could read and signed; with --key, close all its keys."""

import shlex
import sys
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, Final

from keys.errors import UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from ledger.authority.evaluate import Authority, Standing
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import if_root_ended, moved, why_not_revoke, with_acts
from ledger.records.view import entry_view, plain, short_id, standing_view
from ledger.search.index import Index
from ledger.search.language.moments import span
from ledger.search.marked_records import record_marks
from ledger.search.stolen_keys import changed_records, entries_of
from node.api.masking import hide, record_id_of
from node.app.core.interaction import Unranked, can_ask, choose
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.purpose import consult
from node.app.reading.store import open_reader
from node.cli.commands.access.exposure import ExposedRecord, exposed_records, say_exposed
from node.cli.commands.trust.council import (
    NoEffectError,
    entry_of,
    moved_view,
    returning_view,
    say_moved,
    say_returning,
)
from node.cli.commands.trust.lost_machine import (
    close_keys,
    crew_of,
    keys_text,
    machine_of,
    replace_machine,
    say_open_keys,
)
from node.cli.commands.trust.revoke import key_named
from node.cli.commands.trust.who import became
from node.cli.parsing.arguments import Parser, add_signing, add_why, runs
from node.cli.terminal.output import alarm, note, print_json, say, say_row, table
from node.cli.views.entry_page import entry_line
from node.cli.views.gaps import tell_masked
from node.client.offline import up_to_date
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.i18n import _
from protocol.acts import Revoke
from protocol.body import time_of
from protocol.entry import Entry, EntryId

_NEWEST: Final = 20
_RECORDS_SHOWN: Final = 20


def declare(parser: Parser) -> None:
    """The arguments of `stolen`."""
    runs(parser, stolen, "hamkor stolen imt-4 --since 2026-03-14T22:00 --key scc.key")
    parser.add_argument("name", metavar="KEY_OR_NAME", nargs="?" if can_ask() else None)
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument("--since", metavar="TIME", help=_("since when it may be in other hands: 2026-03-14T22:00, 3d"))
    one_of.add_argument("--last", metavar="ENTRY", help=_("the last entry that is to count"))
    parser.add_argument(
        "--with",
        action="append",
        metavar="NAME",
        help=_("a key that lay on the machine, or: none (default: the officers of its unit)"),
    )
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("close the keys with this root key, or an admin's"))
    parser.add_argument("--yes", action="store_true", help=_("do not ask whether to sign"))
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
    """`stolen`: without --key it signs nothing. Exit 1 when the person does not agree."""
    since_ms = span("since", since, wall_ms())[0] if since else None
    with open_reader(session.home) as ledger:
        name = _ask_machine(ledger.authority) if name is None else name
        subject = _subject(ledger, name)
        crew = (
            [key_named(ledger, one) for one in with_ if one != "none"] if with_ else crew_of(ledger.authority, subject)
        )
    if crew is None:
        question = _("Whose keys lay on {name}? Name each with --with NAME, or give --with none").format(
            name=subject.name
        )
        if key is not None:
            raise UsageError(question)
        note(question)
    keys = list({one.key: one for one in (subject, *(crew or ()))}.values())
    exposed = exposed_records(session, {one.key for one in keys})
    if key is not None:
        return _close(session, key, keys, exposed, since_ms, last)
    _report(session, keys, exposed, since_ms, last)
    if (subject.rank == "node" or _is_brief(subject)) and subject.ended is None and not session.json:
        options = [("--since", since), ("--last", last), *(("--with", one) for one in with_ or ())]
        words = [word for option, value in options if value for word in (option, value)]
        if _is_brief(subject):
            say()
            text = _("NOTHING IS CLOSED YET. Whoever has it can still use: {names}")
            alarm(text.format(names=keys_text([one for one in keys if one.ended is None])))
        say(_("To close all keys on that machine with one question:") if subject.rank == "node" else _("To close it:"))
        say("  " + shlex.join(["hamkor", "stolen", name, *words, "--key", f"{subject.agency}.key"]))
    return 0


def _ask_machine(authority: Authority) -> str:
    """The name of the node that the person chooses; its key, where another key has that name too."""
    standings = authority.standings.values()
    names = Counter(one.name for one in standings)
    nodes = [one for one in standings if one.rank == "node" and one.ended is None]
    if not nodes:
        raise UsageError("For an officer's key alone: hamkor stolen NAME")
    nodes.sort(key=lambda one: (one.name, one.key))
    note(_("For an officer's key alone: hamkor stolen NAME"))
    node = nodes[choose(_("Which machine is gone?"), Unranked(f"{one.name} ({one.agency})" for one in nodes))]
    return node.name if names[node.name] == 1 else node.key.hex()[:12]


def _is_brief(subject: Standing) -> bool:
    """Whether the screen is for a person, who is to close the key with this command and not with `revoke`."""
    return sys.stdout.isatty() and subject.rank != "agency" and subject.ended is None


def _subject(ledger: Ledger, name: str) -> Standing:
    """The key of that name; for a unit, its machine."""
    try:
        return key_named(ledger, name)
    except UsageError:
        if (machine := machine_of(ledger.authority, name)) is None:
            raise
        return machine


def _close(
    session: Session,
    key: Path,
    keys: Sequence[Standing],
    exposed: list[ExposedRecord],
    since_ms: int | None,
    last: str | None,
) -> int:
    """Revoke those of the keys that this one may, and name the others."""
    actor = read_owner(key).public
    with open_reader(session.home) as ledger:
        acts = [
            Revoke(one.key, *_proposed_end(ledger, one, since_ms, last=last if one is keys[0] else None), "stolen")
            for one in keys
        ]
        refusals = {act.subject: why_not_revoke(ledger, ledger.authority.of(actor), act) for act in acts}
        acts = [act for act in acts if refusals[act.subject] is None]
        if not acts and keys[0].ended is not None and since_ms is None and not last:
            say_open_keys([one for one in keys if one.ended is None])
            text = _("{name} is closed already. If the thief wrote before that, repeat this with --since TIME")
            raise NoEffectError(text.format(name=keys[0].name))
        if not acts:
            raise NoEffectError(refusals[keys[0].key] or "")
        after = with_acts(ledger, [(actor, act) for act in acts])
        losses, back = [moved_view(ledger, row) for row in moved(ledger, after)], returning_view(ledger, after)
        could_read = _could_read(ledger, up_to_date(session.home, ledger))
    closing = [one for one in keys if refusals[one.key] is None]
    others = [one for one in keys if one not in closing and one.ended is None]
    if not session.json:
        _say_access(keys, could_read, exposed)
        say_moved(losses)
        say_returning(back)
        if since_ms is None and not last:
            say(_("All that these keys have signed so far counts. If the thief has written, give --since TIME."))
    ids = close_keys(session, key, acts, keys_text(closing))
    if ids and session.json:
        print_json(
            {
                "ids": ids,
                "closed": [one.key for one in closing],
                "open": [one.key for one in others],
                "could_read": could_read,
                "sealed": exposed,
                "void": losses,
                "would_return": back,
            }
        )
    elif ids:
        say(_("Closed: {names}").format(names=keys_text(closing)))
        say_open_keys(others)
        replace_machine(session, key, closing, WriteResult(tuple(ids)))
    return 0 if ids else 1


def _could_read(ledger: Ledger, search: Index) -> dict[str, int]:
    return {
        "records": sum(count for one, count in search.counts().items() if one),
        "files": len(search.attached(ledger, -1)),
    }


def _say_access(keys: Sequence[Standing], could_read: dict[str, int], exposed: list[ExposedRecord]) -> None:
    if len(keys) > 1:
        say(_("Keys taken to be on it (to name others: --with): {names}").format(names=keys_text(keys)))
    say(_("It could read all that is here in plain ({records} records, {files} files).").format(**could_read))
    say_exposed(exposed)


def _report(
    session: Session, keys: Sequence[Standing], exposed: list[ExposedRecord], since_ms: int | None, last: str | None
) -> None:
    """What the keys could read, what the first one signed, and what revoking it would change."""
    home, subject = session.home, keys[0]
    with open_reader(home) as ledger:
        search = up_to_date(home, ledger)
        seq, last_id = _proposed_end(ledger, subject, since_ms, last=last)
        answer = _signed_since(ledger, subject, since_ms if since_ms is not None else 0)
        answer |= {
            "key": standing_view(ledger, subject),
            "chain": [standing_view(ledger, step) for step in ledger.authority.chain(subject.key)],
            "could_read": _could_read(ledger, search),
            "sealed": exposed,
            "with": [standing_view(ledger, one) for one in keys[1:]],
            "cutoff": {"seq": seq if last_id is not None else None, "id": last_id},
            "command": _command(subject, last_id),
        }
        after = _if_ended(ledger, subject, seq, last_id)
        ended = moved(ledger, after)
        answer["void"] = [moved_view(ledger, row) for row in ended]
        answer["would_return"] = returning_view(ledger, after)
        lost = [entry for row in ended for entry in entries_of(ledger, row)]
        changes, more = changed_records(ledger, search, lost)
        answer["records"] = [
            {
                "id": change.record.hex(),
                "short": short_id(ledger, change.record),
                "type": change.type,
                "gone": change.gone,
                "steps": change.steps,
                "fields": {one: {"now": plain(now), "then": plain(then)} for one, (now, then) in change.fields.items()},
            }
            for change in changes
        ]
        answer["more_records"] = more
        rows = [row for row in answer["newest"] if row["kind"] in ("record", "step")] + answer["records"]
        marks = record_marks(ledger, search, [bytes(record_id_of(row)) for row in rows])
        for row in rows:
            row["marked"] = marks[bytes(record_id_of(row))]
    marked = [row for row in rows if row["marked"]]
    if not consult(session, {record_id_of(row) for row in marked}):
        _hide(answer)
    if session.json:
        print_json(answer)
    else:
        _say_stolen(answer, keys)
        tell_masked(marked)


def _hide(answer: dict[str, Any]) -> None:
    """Mask the marked records in the answer: the names of changed fields stay, their values go."""
    for row in answer["newest"]:
        if row["marked"]:
            hide(row)
    for row in answer["records"]:
        if row["marked"]:
            row |= {"fields": {name: {"now": "", "then": ""} for name in row["fields"]}, "masked": True}


def _proposed_end(
    ledger: Ledger, subject: Standing, since_ms: int | None, *, last: str | None
) -> tuple[int, EntryId | None]:
    """(seq, id) of the last entry that would count: as given, or the last before `since_ms`, or the last held.

    One dated later than now was signed by a wrong clock: what follows it tells whether it was before `since_ms`.
    """
    if last:
        entry = entry_of(ledger, subject.key, last)
        return entry.seq, entry.id
    found: tuple[int, EntryId | None] = (0, None)
    now_ms = wall_ms()
    for entry in _log_of(ledger, subject.key):
        if since_ms is not None and since_ms <= (at_ms := time_of(entry)):
            if at_ms <= now_ms:
                break
            continue
        found = entry.seq, entry.id
    return found


def _log_of(ledger: Ledger, key: PublicKey) -> Iterable[Entry]:
    """Yield the entries of a log that count, in order."""
    size, seq = ledger.heads.get(key).size, 0
    while seq < size:
        page = ledger.log_entries(key, seq, min(1000, size - seq))
        yield from (item.entry for item in page)
        seq += len(page) or size


def _signed_since(ledger: Ledger, subject: Standing, since_ms: int) -> dict[str, Any]:
    """The key's entries since then: counts by day and kind, and the newest ones."""
    days: Counter[tuple[str, str]] = Counter()
    newest: list[Entry] = []
    count = 0
    for entry in _log_of(ledger, subject.key):
        at_ms = time_of(entry)
        if at_ms >= since_ms:
            days[(when(at_ms)[:10], entry.kind)] += 1
            newest = [*newest[-_NEWEST + 1 :], entry]
            count += 1
    return {
        "signed": count,
        "since_ms": since_ms,
        "by_day": [{"day": day, "kind": kind, "count": count} for (day, kind), count in sorted(days.items())],
        "newest": [entry_view(ledger, entry) for entry in reversed(newest)],
    }


def _if_ended(ledger: Ledger, subject: Standing, seq: int, last: EntryId | None) -> Authority:
    """The authority if the log ended there."""
    if subject.rank == "agency":
        return if_root_ended(ledger, subject.key, seq, last)
    root = ledger.authority.chain(subject.key)[-1].key
    return with_acts(ledger, [(root, Revoke(subject.key, seq, last, ""))])


def _command(subject: Standing, last: EntryId | None) -> str:
    if subject.rank == "agency":
        end = f" --last {last.hex()}" if last is not None else " --last none"
        return f"hamkor council propose rekey {subject.agency} NEW.card{end} --key ROOT.key"
    end = f"--last {last.hex()}" if last is not None else "--all"
    return f"hamkor revoke {subject.key.hex()} {end} --reason {shlex.quote('stolen')} --key {subject.agency}.key"


def _say_stolen(answer: dict[str, Any], keys: Sequence[Standing]) -> None:
    key, is_brief = answer["key"], _is_brief(keys[0])
    digits = key["key"][:12] if is_brief else key["key"]
    say(
        _("{name}, {rank} of {agency}, key {key}").format(
            name=key["name"], rank=_(key["rank"]), agency=key["agency"], key=digits
        )
    )
    for step in answer["chain"][1:]:
        say("  " + _("certified by ") + f"{step['name']} ({_(step['rank'])}, {step['key'][:12]})")
    for line in became(key):
        say("  " + line)
    _say_access(keys, answer["could_read"], answer["sealed"])
    since = when(answer["since_ms"]) if answer["since_ms"] else _("the beginning")
    say(_("It signed {count} entries since {since}.").format(count=answer["signed"], since=since))
    if answer["by_day"] and not (is_brief and key["rank"] == "node"):  # a node's own entries tell a person nothing
        rows = [(row["day"], _(row["kind"]), row["count"]) for row in answer["by_day"]]
        table((_("day"), _("kind"), _("entries")), rows)
        for entry in answer["newest"]:
            entry_line(entry)
    cutoff = answer["cutoff"]
    valid = 0 if cutoff["seq"] is None else cutoff["seq"] + 1
    say(_("If the key is revoked, this many of its entries stay valid: {count}").format(count=valid))
    loses = len(answer["void"]) > 1 or any(row["void"] for row in answer["void"])
    if loses or not is_brief:
        say_moved(answer["void"], supposed=sys.stdout.isatty())
    say_returning(answer["would_return"])
    if loses or not is_brief:
        _say_records(answer)
    if not is_brief:
        say(_("Nothing was signed. To revoke it this way:"))
        say("  " + answer["command"])


def _say_records(answer: dict[str, Any]) -> None:
    gone = [row for row in answer["records"] if row["gone"]]
    changed = [row for row in answer["records"] if row["fields"]]
    message = _("{gone} records would become void, {changed} would change, {steps} steps would become void")
    say(message.format(gone=len(gone), changed=len(changed), steps=sum(row["steps"] for row in answer["records"])))
    for row in [*gone, *changed][:_RECORDS_SHOWN]:
        say_row(f"  {row['short']}  {row['type']}" + (f"  {_('void')}" if row["gone"] else ""))
        for name, values in row["fields"].items():
            say_row(f"      {name}: {values['now']} → {values['then']}")
    if answer["more_records"] or len(gone) + len(changed) > _RECORDS_SHOWN:
        say("  " + _("and more; --json lists them"))
