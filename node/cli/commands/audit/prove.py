"""`hamkor prove`: write a proof of a record, as a file that can be checked without a node."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ledger.proof.selection import NOT_SELECTED
from ledger.proof.verdict import PROVEN
from node.api.request import as_value
from node.app.auditing.await_proof import WAIT_S
from node.app.auditing.prove import ProofResult, write_proof_file
from node.app.core.interaction import can_ask
from node.cli.parsing.arguments import Parser, add_own_key, add_why, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.reports.proof import attested_by, erased_by, shortfall, unattested_lines
from node.reports.proof_answers import describe_silence, list_ends
from node.reports.proof_steps import step_name
from node.reports.signers import who
from node.text.cut_list import cut_list
from node.text.formatting import when
from node.text.i18n import _
from node.text.uncounted import describe_left_out
from protocol import list_limits


def declare(parser: Parser) -> None:
    runs(parser, prove, "hamkor prove 3fa9c1d -o proof.html")
    parser.add_argument("id", metavar="ID", help=_("the record's id; the first digits are enough"))
    parser.add_argument("-o", "--output", type=Path, required=True, metavar="FILE")
    parser.add_argument(
        "--partial", action="store_true", help=_("write the proof even if too few agencies have attested the record")
    )
    parser.add_argument("--force", action="store_true", help=_("overwrite an existing file"))
    parser.add_argument(
        "--steps",
        metavar="IDS",
        help=_("include only these steps (the first digits of their ids, comma-separated); none: only the record"),
    )
    parser.add_argument(
        "--wait",
        type=int,
        metavar="SECONDS",
        help=_("ask other nodes to attest every entry now, and wait this long (default: 60 at a terminal, else 0)"),
    )
    add_why(parser)
    add_own_key(parser)


def prove(
    session: TerminalSession,
    *,
    id_: str,
    output: Path,
    partial: bool,
    force: bool,
    steps: str | None,
    wait: int | None = None,
) -> int:
    """Run `hamkor prove`. Return 1 and write nothing if too few agencies attest the record, unless `partial`."""
    wait_s = wait if wait is not None else WAIT_S if can_ask() and not partial else 0
    result = write_proof_file(session, id_, output, steps=steps, wait_s=wait_s, partial=partial, force=force)
    verdict, view = result.verdict, result.view
    proven = verdict.verdict == PROVEN
    if not proven and not partial:
        if session.json:
            print_json({"file": None, **verdict.to_json()})
        note(shortfall(view, _))
        note(
            _(
                "nothing was written: wait until nodes of more agencies attest the record, or write the proof now "
                "with --partial"
            )
        )
        return 1
    if not result.size_bytes:
        note(_("nothing was written"))
        return 1
    if session.json:
        unattested_ids = [proved.entry.id.hex() for proved in verdict.list_unattested()]
        written = {"file": str(output), "bytes": result.size_bytes, "not_attested": unattested_ids}
        selection = {"left_out": as_value(result.left_out), "added": [step_id.hex() for step_id in result.added_ids]}
        print_json({**written, **selection, **verdict.to_json()})
        return 0
    size = _("{count} bytes").format(count=result.size_bytes)
    say(_("{file}: {count} entries, {size}").format(file=output, count=len(verdict.entries), size=size))
    say(attested_by(view, _) if proven else shortfall(view, _))
    _print_unattested(view)
    _print_selection(result)
    for line in describe_silence(view, _):
        note(line)
    if view["erased"]:
        say(erased_by(view, _))
    _print_disclosure(view, result.seal_count)
    say(_("check it with: {command}").format(command=f"hamkor verify {output} --charter CHARTER"))
    return 0


def _print_selection(result: ProofResult) -> None:
    """Say whether the record stands, and name the steps that were added to the proof or left out of it."""
    for line in list_ends(result.view, _):
        say(" ".join(line.split()))
    if result.added_ids:
        text = _("also included, because they say what is retracted or withdrawn: {ids}")
        say(text.format(ids=", ".join(step_id.hex()[:7] for step_id in result.added_ids)))
    if result.left_out:
        say(_("Steps that are left out of this proof: {count}").format(count=len(result.left_out)))
    not_selected_last = sorted(result.left_out, key=lambda step: step["status"] == NOT_SELECTED)
    listing = cut_list(not_selected_last, list_limits.DETAIL_ROWS, "--json")
    for line in (*map(describe_left_out, listing.rows), *listing.lines()):
        say(f"  {line}")


def _print_disclosure(view: Mapping[str, Any], seals: int) -> None:
    """Say what anybody can read with the file. `seals` is the number of sealed texts in it."""
    if seals and view["opens_files"]:
        text = _(
            "anyone with this file can read the sealed texts in it ({count}), and can decrypt these attached files: "
            "{names}. To leave them out, choose the steps with --steps"
        )
        say(text.format(count=seals, names=", ".join(view["opens_files"])))
    elif seals:
        say(
            _("anyone with this file can read the sealed texts in it ({count}), but no other sealed entries").format(
                count=seals
            )
        )


def _print_unattested(view: Mapping[str, Any]) -> None:
    """Name each later entry that too few agencies attest, and the agencies that have not."""
    lines = unattested_lines(view, _)
    for entry in (entry for entry in (*view["steps"], *view["erased"]) if not entry["is_attested"]):
        name = _("erasure") if "ground" in entry else step_name(entry, _) or _(entry["state"])
        missing = [member["agency"] for member in view["members"] if member["agency"] not in entry["agencies"]]
        lines.append(f"  {entry['id'][:7]}  {when(entry['time_ms'])}  {who(entry, _)}  {name}")
        lines.append("      " + _("not attested by {agencies}").format(agencies=", ".join(missing)))
    if lines:
        lines.append(_("to ask the other nodes again, repeat the command with --force --wait 60"))
    for line in lines:
        say(line)
