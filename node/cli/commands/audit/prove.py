"""`hamkor prove`: write a proof of a record, as a file that can be checked without a node."""

from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from keys.errors import FormatError, LocalError, UsageError
from keys.files import replace_file
from ledger.entries.eraser import Closed, is_erased
from ledger.entries.ledger import Ledger
from ledger.proof.build import build_erased, build_proof
from ledger.proof.summary import proof_view, with_units
from ledger.proof.verdict import PROVEN, REFUSED, Verdict, verify_file, verify_proof
from ledger.search.marked_records import record_marks
from node.app.core.files import check_own, check_target
from node.app.core.input_errors import parse_id_prefix
from node.app.core.interaction import can_ask
from node.app.reading.gaps import add_node_faults
from node.app.reading.purpose import consult
from node.app.reading.store import open_reader
from node.cli.commands.audit.await_proof import WAIT_S, await_proof
from node.cli.commands.audit.sealed_proof import Shown, confirm_disclosure, shown_by_key
from node.cli.parsing.arguments import Parser, add_own_key, add_why, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.client.offline import up_to_date
from node.reports.proof import attested_by, erased_by, render_proof, shortfall, step_name, unattested_lines, who
from node.system.suggested_commands import suggesting_with
from node.text.formatting import when
from node.text.i18n import _, language
from protocol.body import parse_step
from protocol.charter import Charter
from protocol.entry import EntryId
from protocol.proof import Proof, write_proof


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
    check_own(home := session.home)
    if output.exists() and not force:
        raise LocalError("{output} exists already; nothing was changed", output=output)
    check_target(output)
    add_node_faults(session)
    with open_reader(home) as ledger:
        record_id, is_sealed = _find_record(ledger, parse_id_prefix(id_))
        erased = _is_erased(ledger, record_id)
    # `shown_by_key` asks the node, which needs the store for itself where it is not running
    disclosure = shown_by_key(session, record_id) if is_sealed and not erased else Shown(record_id, {})

    def build() -> tuple[Proof, Charter, str, Verdict]:
        with open_reader(home) as ledger:
            if erased:
                _select_steps(steps, ())
                proof, charter, mark = build_erased(ledger, record_id), ledger.charter, ""
            else:
                proof, charter, mark = _build(session, ledger, disclosure, steps=steps)
        return proof, charter, mark, _require_valid(verify_proof(proof, charter))

    proof, charter, mark, verdict = build()
    wait_s = wait if wait is not None else WAIT_S if can_ask() and not partial else 0
    if verdict.list_unattested() and wait_s > 0:
        await_proof(session, verdict, lambda: build()[-1], wait_s)
        proof, charter, mark, verdict = build()
    view: dict[str, Any] = proof_view(verdict, charter)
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
    if not confirm_disclosure(session, disclosure):
        note(_("nothing was written"))
        return 1
    if mark:
        consult(session, [proof.record], mark)  # anybody with the file can read the record
    raw = write_proof(_render_page(session, view, output.name), proof)
    _require_valid(verify_file(raw, charter))
    _write(output, raw)
    if session.json:
        unattested_ids = [proved.entry.id.hex() for proved in verdict.list_unattested()]
        print_json({"file": str(output), "bytes": len(raw), "not_attested": unattested_ids, **verdict.to_json()})
        return 0
    size = _("{count} bytes").format(count=len(raw))
    say(_("{file}: {count} entries, {size}").format(file=output, count=len(verdict.entries), size=size))
    say(attested_by(view, _) if proven else shortfall(view, _))
    _print_unattested(view)
    if view["erased"]:
        say(erased_by(view, _))
    _print_disclosure(view, sum(item.seal is not None for item in proof.entries))
    say(_("check it with: {command}").format(command=f"hamkor verify {output} --charter CHARTER"))
    return 0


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


def _render_page(session: TerminalSession, view: dict[str, Any], file_name: str) -> str:
    """Return the proof's page. It is read on other computers, so its commands do not name this node's folder."""
    with open_reader(session.home) as ledger, suggesting_with("hamkor {}".format):
        return render_proof(with_units(view, ledger), file_name, _, language())


def _build(
    session: TerminalSession, ledger: Ledger, disclosure: Shown, *, steps: str | None
) -> tuple[Proof, Charter, str]:
    """Return the proof without its page, the charter, and the record's handling mark."""
    search, record = up_to_date(session.home, ledger), disclosure.record
    chosen = _select_steps(steps, {*search.steps_of(record), *disclosure.seals} - {record})
    seals = {entry_id: seal for entry_id, seal in disclosure.seals.items() if entry_id in chosen or entry_id == record}
    return build_proof(ledger, record, chosen, seals), ledger.charter, record_marks(ledger, search, [record])[record]


def _find_record(ledger: Ledger, prefix: str) -> tuple[EntryId, bool]:
    """Return (the id of the record that `prefix` names, False), following a step to its record.

    For a sealed entry, return (its own id, True). Raises LocalError or UsageError unless exactly one entry matches.
    """
    ids = ledger.ids_with(prefix)
    if not ids:
        raise LocalError("no entry on this node has an id that begins with {prefix}", prefix=prefix)
    if len(ids) > 1:
        listed = ", ".join(entry_id.hex()[: len(prefix) + 6] for entry_id in ids)
        raise UsageError("several ids begin with {prefix}: {listed}; give more digits", prefix=prefix, listed=listed)
    entry = ledger.entry(ids[0])
    if entry is not None and entry.kind == "step" and entry.body is not None:
        try:
            return parse_step(entry.body).record, False
        except FormatError:
            return entry.id, False  # reported later as not being a record
    return ids[0], entry is not None and entry.kind == "sealed"


def _is_erased(ledger: Ledger, entry_id: EntryId) -> bool:
    """Return whether an entry's text was erased. Raises LocalError if its erasure is still pending."""
    entry = ledger.entry(entry_id)
    if entry is None:
        return False
    with ledger.storage.read() as view:
        erased = is_erased(view, entry_id)
        closed = Closed(view).hides(entry_id, entry.kind, entry.refs)
    if closed and not erased:
        raise LocalError(
            "the text of {id} is closed and will be erased, so it cannot be proved; to see who ordered that: hamkor "
            "erased {id}",
            id=entry_id.hex()[:12],
        )
    return erased


def _select_steps(option: str | None, steps: Collection[EntryId]) -> Collection[EntryId]:
    """Return the steps whose id prefixes the --steps option lists, or all if it is missing. Raises UsageError."""
    if option is None or option == "none":
        return steps if option is None else ()
    selected = []
    for word in option.split(","):
        prefix = parse_id_prefix(word)
        matches = [step for step in steps if step.hex().startswith(prefix)]
        if len(matches) != 1:
            raise UsageError("{id} does not match exactly one step on this record; see: hamkor history", id=prefix)
        selected += matches
    return selected


def _require_valid(verdict: Verdict) -> Verdict:
    """Return the verdict on a fresh proof. Raises LocalError if it is refused, which means a damaged store."""
    if verdict.verdict == REFUSED:
        raise LocalError(
            "the proof is not valid ({detail}); run hamkor audit on this node folder", detail=verdict.detail
        )
    return verdict


def _write(path: Path, raw: bytes) -> None:
    try:
        replace_file(path, raw)
    except OSError as error:
        raise LocalError("{file} cannot be written: {why}", file=path, why=error) from None
