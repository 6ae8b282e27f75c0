"""Builds the proof of a record, waits for other nodes to attest it, and writes it as a page."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, NamedTuple

from keys.errors import FormatError, LocalError, UsageError
from keys.files import replace_file
from keys.keyfile import read_owner
from keys.paths import exists
from keys.translatable import translatable
from ledger.entries.eraser import Closed, is_erased
from ledger.entries.ledger import Ledger
from ledger.proof.build import build_erased, build_proof
from ledger.proof.selection import OmittedStep, StepSelection, select_steps
from ledger.proof.summary import describe_omitted, proof_view, with_units
from ledger.proof.verdict import PROVEN, REFUSED, Verdict, verify_file, verify_proof
from ledger.records.view import author_view, plain_map, short_id
from ledger.search.marked_records import record_marks
from node.api.calls.exhibits import CustodyRequest
from node.api.calls.rows import UncountedStep
from node.api.request import send
from node.app.auditing.await_proof import await_proof
from node.app.auditing.contradictions import list_contradictions
from node.app.auditing.sealed_proof import Shown, confirm_disclosure, find_sealed_steps, shown_by_key
from node.app.core.files import check_own, check_target
from node.app.core.input_errors import parse_id_prefix
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.gaps import add_node_faults
from node.app.reading.purpose import consult
from node.client.local_index import up_to_date
from node.reports.proof import render_proof
from node.requests.core.rows import writer_row
from node.system.clock import wall_ms
from node.system.suggested_commands import suggesting_with
from node.text.i18n import _, language
from protocol.body import parse_step
from protocol.charter import Charter
from protocol.entry import EntryId
from protocol.proof import Proof, Seal, write_proof


@dataclass(frozen=True, slots=True)
class ProofResult:
    """What a proof proves, and whether it was written."""

    verdict: Verdict
    view: dict[str, Any]  # as `proof_view` gives it
    seal_count: int  # of the sealed texts that anybody with the file can read
    size_bytes: int = 0  # 0 if nothing was written: too few agencies attest the record, or the person declined
    left_out: Sequence[UncountedStep] = ()  # the steps that its maker knows and it lacks; "status" says why
    added_ids: Sequence[EntryId] = ()  # the retractions and withdrawals that it has without being asked


class _Built(NamedTuple):
    """A proof without its page."""

    proof: Proof
    charter: Charter
    verdict: Verdict
    mark: str  # the record's handling mark
    selection: StepSelection


def write_proof_file(
    session: Session,
    id_: str,
    output: Path,
    *,
    wait_s: int,
    steps: str | None = None,
    partial: bool = False,
    force: bool = False,
) -> ProofResult:
    """Write the proof of a record, after waiting up to `wait_s` for attestations. Raises HamkorError.

    `steps` lists the id prefixes of the steps to include, or is "none"; by default all are. What withdraws the record
    or one of these is always included. With `partial`, the proof is written even if too few agencies attest the
    record. With `force`, it may replace a file.
    """
    check_own(home := session.home)
    if exists(output) and not force:
        raise LocalError("{output} exists already; nothing was changed", output=output)
    check_target(output)
    add_node_faults(session)
    with open_reader(home) as ledger:
        record_id, is_sealed = _find_record(ledger, parse_id_prefix(id_))
        erased = _is_erased(ledger, record_id)
    # `shown_by_key` asks the node, which needs the store for itself where it is not running
    disclosure = shown_by_key(session, record_id) if is_sealed and not erased else Shown(record_id, {})

    sealed_steps = {} if is_sealed or erased else find_sealed_steps(session, record_id)

    def build() -> _Built:
        with open_reader(home) as ledger:
            if erased:
                _select_steps(steps, ())
                proof, mark, selection = build_erased(ledger, record_id), "", StepSelection()
            else:
                proof, mark, selection = _build(session, ledger, disclosure, sealed_steps, steps=steps)
            charter = ledger.charter
        return _Built(proof, charter, _require_valid(verify_proof(proof, charter)), mark, selection)

    proof, charter, verdict, mark, selection = build()
    if verdict.list_unattested() and wait_s > 0:
        await_proof(session, verdict, lambda: build().verdict, wait_s)
        proof, charter, verdict, mark, selection = build()
    result = ProofResult(verdict, proof_view(verdict, charter), sum(item.seal is not None for item in proof.entries))
    if verdict.verdict != PROVEN and not partial:
        return result
    confirm_disclosure(session, disclosure)
    if mark:
        consult(session, [proof.record], mark)  # anybody with the file can read the record
    contradictions = list_contradictions(session, proof.record) if result.view["type"] == "seizure" else []
    no_exhibit = CustodyRequest(only=[bytes(32)])  # its answer names the silent nodes, as `evidence list` does
    not_heard = send(session, no_exhibit)["not_heard"] if exists(home.key_path) else []
    result = replace(result, view=result.view | {"not_heard": not_heard})
    with open_reader(home) as ledger:
        node_key = read_owner(home.key_path).public if exists(home.key_path) else None  # a bundle or a copy has none
        maker = (plain_map(author_view(ledger.authority, node_key)) if node_key else {}) | {"time_ms": wall_ms()}
        view = result.view | {"contradictions": contradictions, "made": maker}
        raw = write_proof(_render_page(ledger, view, selection, output.name), proof)
        left_out = [_describe_left_out(ledger, step) for step in selection.omitted]
    _require_valid(verify_file(raw, charter))
    _write(output, raw)
    return replace(result, size_bytes=len(raw), left_out=left_out, added_ids=selection.added_ids)


def _render_page(ledger: Ledger, view: dict[str, Any], selection: StepSelection, file_name: str) -> str:
    """Return the proof's page. It is read on other computers, so its commands do not name this node's folder."""
    view = with_units(view, ledger) | {"omitted": describe_omitted(selection.omitted, ledger)}
    with suggesting_with("hamkor {}".format):
        return render_proof(view, file_name, _, language())


def _describe_left_out(ledger: Ledger, step: OmittedStep) -> UncountedStep:
    return {
        "short": short_id(ledger, step.entry.id),
        "time_ms": step.time_ms,
        "step": step.step,
        "author": writer_row(ledger, step.entry.key, step.entry.id),
        "status": step.reason,
    }


def _build(
    session: Session, ledger: Ledger, disclosure: Shown, sealed_steps: Mapping[EntryId, Seal], *, steps: str | None
) -> tuple[Proof, str, StepSelection]:
    """Return the proof without its page, the record's handling mark, and which steps it has.

    `sealed_steps` are on a plain record. They are only named to the officer, and never disclosed.
    """
    search, record = up_to_date(session.home, ledger), disclosure.record
    chosen_ids = set(_select_steps(steps, {*search.steps_of(record), *disclosure.seals} - {record}))
    known_seals = {**disclosure.seals, **sealed_steps}
    selection = select_steps(
        ledger, record, {*search.all_steps_of(record), *known_seals} - {record}, chosen_ids, known_seals
    )
    shown_ids = {record, *selection.included_ids}
    seals = {entry_id: seal for entry_id, seal in disclosure.seals.items() if entry_id in shown_ids}
    proof = build_proof(ledger, record, selection.included_ids, seals, selection.withheld_ids)
    return proof, record_marks(ledger, search, [record])[record], selection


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
            hint = translatable("see: hamkor history")
            raise UsageError("{id} does not match exactly one step on this record", id=prefix, hint=hint)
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
