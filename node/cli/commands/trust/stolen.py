"""`hamkor stolen`: show what a lost key or machine could read and has signed. With --key, revoke all its keys."""

import shlex
import sys
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.authority.evaluate import Authority, Standing
from ledger.search.language.moments import span
from node.api.calls.rows import EntryView
from node.app.admin.acts import NoEffectError, sign_acts
from node.app.admin.loss import (
    ChangedRecordRow,
    LossReport,
    find_lost_keys,
    load_authority,
    plan_loss,
    report_loss,
    wait_for_lost_logs,
    warn_of_unseen_entries,
)
from node.app.core.interaction import Unranked, can_ask, choose, notify
from node.app.core.results import WriteResult
from node.app.sealing.exposure import ExposedRecord, exposed_records
from node.cli.commands.trust.lost_machine import confirm_revocations, keys_text, replace_machine, warn_of_unrevoked_keys
from node.cli.parsing.arguments import Parser, add_signing, add_why, add_yes, runs
from node.cli.terminal.output import alarm, note, print_json, say, say_lines, say_row, table
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.entry_page import entry_line
from node.cli.views.exposure import print_exposed_records
from node.cli.views.gaps import count_masked
from node.cli.views.key_changes import key_warning_lines, say_effects, say_left_behind, say_moved, say_returning
from node.home.command_lines import command_for
from node.system.clock import wall_ms
from node.text.cut_list import cut_list
from node.text.formatting import when
from node.text.i18n import _, translate
from protocol import list_limits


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
    add_yes(parser)
    add_signing(parser)
    add_why(parser)


def stolen(
    session: TerminalSession,
    *,
    name: str | None,
    since: str | None,
    last: str | None,
    with_: list[str] | None = None,
    key: Path | None = None,
) -> int:
    """Report on a loss. Only with --key is anything signed; it then exits with 1 if the person declines."""
    since_ms = span("since", since, wall_ms())[0] if since else None
    name = _ask_machine(load_authority(session)) if name is None else name
    subject, crew = find_lost_keys(session, name, with_ or ())
    if crew is None:
        question = translatable(
            "Whose keys were on {name}? Name each with --with NAME, or give --with none", name=subject.name
        )
        if key is not None:
            raise UsageError(question)
        note(translate(question))
    keys = list({standing.key: standing for standing in (subject, *(crew or ()))}.values())
    exposed = exposed_records(session, {standing.key for standing in keys})
    options = [("--since", since), ("--last", last), *(("--with", crew_name) for crew_name in with_ or ())]
    typed = ["stolen", name, *(word for option, argument in options if argument for word in (option, argument))]
    if key is not None:
        if can_ask() and not (last or session.yes):  # a script needs --yes in any case
            wait_for_lost_logs(session, key, keys, since_ms, typed)
        return _revoke_keys(session, key, keys, exposed, since_ms, last)
    report = report_loss(session, keys, exposed, since_ms, last)
    if session.json:
        print_json(report)
    else:
        _print_findings(report, keys, session.home_path)
        _count_masked_rows(report)
    print_notices(warn_of_unseen_entries(session, report))
    if (subject.rank == "node" or _is_brief(subject)) and subject.ended is None and not session.json:
        _print_how_to_revoke(session.home_path, subject, keys, typed)
    return 0


def _print_how_to_revoke(home: Path, subject: Standing, keys: Sequence[Standing], typed: Sequence[str]) -> None:
    """Print the command that revokes the keys, which is the `typed` one with --key."""
    if _is_brief(subject):
        say()
        text = _("NOTHING IS REVOKED YET. A thief can still use these keys: {names}")
        alarm(text.format(names=keys_text([standing for standing in keys if standing.ended is None])))
    say(_("To revoke all keys on that machine at once:") if subject.rank == "node" else _("To revoke the key:"))
    say("  " + command_for(home, shlex.join([*typed, "--key", f"{subject.agency}.key"])))


def _count_masked_rows(report: LossReport) -> None:
    """Count the entries and records of the report that have a mark."""
    entries = [entry for entry in report["newest"] if entry["kind"] in ("record", "step")]
    rows: list[EntryView | ChangedRecordRow] = [*entries, *report["records"]]
    count_masked([row for row in rows if row["marked"]])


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


def _revoke_keys(
    session: TerminalSession,
    key: Path,
    keys: Sequence[Standing],
    exposed: list[ExposedRecord],
    since_ms: int | None,
    last: str | None,
) -> int:
    """Revoke those of `keys` that the key in the file `key` may revoke, and name the others. Return the exit status."""
    plan = plan_loss(session, key, keys, since_ms, last)
    closing, still_open, could_read = plan.closing, plan.still_open, plan.could_read
    if not plan.acts:
        warn_of_unrevoked_keys(still_open)
        raise NoEffectError(
            "{name} is already revoked. If the thief wrote before that, repeat this with --since TIME",
            name=keys[0].name,
        )
    if not session.json:
        _print_access(keys, could_read, exposed)
        say_effects(plan.effects)
        say_left_behind(plan.left_behind, is_revocation=True)
        if since_ms is None and not last and not plan.has_unseen_losses:
            say(
                _(
                    "Everything that these keys have signed so far stays valid. If the thief has used them, add "
                    "--since TIME."
                )
            )
    for notice in plan.warnings:
        notify(notice)
    ids = sign_acts(session, key, plan.acts) if confirm_revocations(session, keys_text(closing)) else []
    if ids and session.json:
        print_json(
            {
                "ids": ids,
                "closed": [standing.key for standing in closing],
                "open": [standing.key for standing in still_open],
                "could_read": could_read,
                "sealed": exposed,
                "void": plan.effects.losses,
                "would_return": plan.effects.reinstated,
                "left_behind": plan.left_behind,
            }
        )
    elif ids:
        say(_("Revoked: {names}").format(names=keys_text(closing)))
        warn_of_unrevoked_keys(still_open)
        replace_machine(session, key, closing, WriteResult(tuple(ids)))
    return 0 if ids else 1


def _print_access(keys: Sequence[Standing], could_read: dict[str, int], exposed: list[ExposedRecord]) -> None:
    """Print which keys were on the machine, and what they could read."""
    if len(keys) > 1:
        say(_("Keys assumed to be on the machine (change with --with): {names}").format(names=keys_text(keys)))
    message = _("It could read everything unencrypted on this node ({count} records, {files}).")
    say(message.format(count=could_read["records"], files=_("{count} files").format(count=could_read["files"])))
    print_exposed_records(exposed)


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
    steps = _("{count} steps would become void").format(count=sum(row["steps"] for row in answer["records"]))
    message = _("{count} records would become void, {changed} would change, {steps}")
    say(message.format(count=len(void_records), changed=len(changed), steps=steps))
    listed = cut_list([*void_records, *changed], list_limits.DETAIL_ROWS, "--json")
    for row in listed.rows:
        say_row(f"  {row['short']}  {row['type']}" + (f"  {_('void')}" if row["gone"] else ""))
        for name, values in row["fields"].items():
            say_row(f"      {name}: {values['now']} → {values['then']}")
    say_lines(listed.lines("  "))
