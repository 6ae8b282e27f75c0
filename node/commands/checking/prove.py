"""Proofs: a file about one record that stands without trusting any node, and the command that checks it."""

import argparse
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any, Final

from keys.errors import FormatError, HamkorError, LocalError, UsageError
from keys.files import replace_file
from ledger.entries.eraser import Closed, is_erased
from ledger.entries.ledger import Ledger
from ledger.proof import build_erased, build_proof
from ledger.proof.summary import proof_view
from ledger.proof.verdict import PROVEN, REFUSED, Verdict, verify_file, verify_proof
from ledger.search import HISTORY_MAX
from ledger.search.marked_records import record_marks
from node.client.direct import up_to_date
from node.commands.checking.sealed_proof import Shown, shown_by_key
from node.commands.import_export.report import check_target_free
from node.i18n import _, language, noted, spoken
from node.pages.proof_page import (
    attested_by,
    chain_lines,
    erased_by,
    render_proof,
    sealed_lines,
    shortfall,
    step_name,
    step_text,
    text_line,
    who,
)
from node.render import note, print_json, red, say, when
from node.session import digits, home_of
from node.session.purpose import consult
from node.session.received import handed
from node.session.store import open_reader
from node.values import label, page_lines, type_label
from protocol.body import parse_step
from protocol.charter import Charter, decode_charter_file, verify_charter
from protocol.entry import EntryId
from protocol.limits import PROOF_BYTES_MAX
from protocol.proof import Proof, write_proof
from protocol.sentences import GROUNDS_TOLD

UNREADABLE: Final = 2
_WHY: Final = {  # why a proof is refused
    "form": noted("this is no proof, or it was damaged"),
    "page": noted("the page was changed after the proof was made; what it says may be false"),
    "network": noted("it is of another network than the charter"),
    "entry": noted("an entry in it is not in the form of one, or was changed"),
    "signature": noted("a signature in it does not hold"),
    "act": noted("an act in it has no effect where it stands"),
    "standing": noted("somebody in it lacks a certificate, or signed after the end of their log"),
    "sealed": noted("a key in it does not open what was sealed, or that was sealed for others than it says"),
    "record": noted("its entries are not one record and steps on it, or the erasures of its text"),
    "checkpoint": noted("what should attest it is no checkpoint of that node"),
    "path": noted("an entry in it is not in what the checkpoint attests"),
}  # fmt: skip


def prove(args: argparse.Namespace) -> int:
    """`prove`: exit 1, with nothing written, when it would not be proven; see --partial."""
    home = home_of(args)
    if args.output.exists() and not args.force:
        raise LocalError("{output} exists already; nothing was changed", output=args.output)
    check_target_free(args.output)
    with open_reader(home) as ledger:
        known, is_sealed = _named(ledger, digits(args.id))
        made = None
        if _is_erased(ledger, known):
            _asked_for(args.steps, ())
            made = build_erased(ledger, known), ledger.charter, ""
        elif not is_sealed:
            made = _build(args, ledger, Shown(known, {}))
    if made is None:
        shown = shown_by_key(args, known)  # it asks the node, which needs the store for itself where it is not running
        with open_reader(home) as ledger:
            made = _build(args, ledger, shown)
    proof, charter, mark = made
    seals = sum(item.seal is not None for item in proof.entries)
    verdict = _sound(verify_proof(proof, charter))
    view: dict[str, Any] = proof_view(verdict, charter)
    proven = verdict.verdict == PROVEN
    if not proven and not args.partial:
        if args.json:
            print_json({"file": None, **verdict.to_json()})
        note(shortfall(view, _))
        note(_("nothing was written: wait until nodes of more agencies attest it, or write it so with --partial"))
        return 1
    if mark:
        consult(args, [proof.record], mark)  # the file tells what it says to whoever has it
    raw = write_proof(render_proof(view, args.output.name, _, language()), proof)
    _sound(verify_file(raw, charter))
    _write(args.output, raw)
    if args.json:
        print_json({"file": str(args.output), "bytes": len(raw), **verdict.to_json()})
        return 0
    count = len(verdict.entries)
    say(_("{file}: {count} entries, {size} bytes").format(file=args.output, count=count, size=len(raw)))
    say(attested_by(view, _) if proven else shortfall(view, _))
    if view["erased"]:
        say(erased_by(view, _))
    if seals:
        say(_("whoever has this file reads the sealed texts in it ({count}), and nothing else that is sealed").format(
            count=seals))  # fmt: skip
    say(_("check it with: {command}").format(command=f"hamkor verify {args.output} --charter CHARTER"))
    return 0


def _build(args: argparse.Namespace, ledger: Ledger, shown: Shown) -> tuple[Proof, Charter, str]:
    """The proof without its page, and the record's mark."""
    search, record = up_to_date(home_of(args), ledger), shown.record
    steps = _asked_for(args.steps, {*search.steps_of(record, HISTORY_MAX), *shown.seals} - {record})
    seals = {one: seal for one, seal in shown.seals.items() if one in steps or one == record}
    return build_proof(ledger, record, steps, seals), ledger.charter, record_marks(ledger, search, [record])[record]


def _named(ledger: Ledger, prefix: str) -> tuple[EntryId, bool]:
    """The record whose id, or that of a step on it, begins so; of what is sealed that very entry, and True."""
    found = ledger.ids_with(prefix)
    if not found:
        raise LocalError(_("no entry here has an id that begins with {prefix}").format(prefix=prefix))
    if len(found) > 1:
        listed = ", ".join(known.hex()[: len(prefix) + 6] for known in found)
        raise UsageError(
            "{prefix} is the beginning of several ids: {listed}; give more digits", prefix=prefix, listed=listed
        )
    entry = ledger.entry(found[0])
    if entry is not None and entry.kind == "step" and entry.body is not None:
        try:
            return parse_step(entry.body).record, False
        except FormatError:
            return entry.id, False  # of which it is then said that it is no record
    return found[0], entry is not None and entry.kind == "sealed"


def _is_erased(ledger: Ledger, known: EntryId) -> bool:
    """Whether the text of an entry was erased. Raises LocalError where it is to be."""
    entry = ledger.entry(known)
    if entry is None:
        return False
    with ledger.storage.read() as view:
        erased = is_erased(view, known)
        closed = Closed(view).hides(known, entry.kind, entry.refs)
    if closed and not erased:
        raise LocalError(
            "the text of {id} is closed and is to be erased, so it is not proved; who said so: hamkor erased {id}",
            id=known.hex()[:12],
        )
    return erased


def _asked_for(given: str | None, steps: Collection[EntryId]) -> Collection[EntryId]:
    """The steps that --steps names, by the beginnings of their ids; all without it. Raises UsageError."""
    if given is None or given == "none":
        return steps if given is None else ()
    found = []
    for word in given.split(","):
        prefix = digits(word)
        meant = [step for step in steps if step.hex().startswith(prefix)]
        if len(meant) != 1:
            raise UsageError(_("{id} names no single step on this record; see: hamkor history").format(id=prefix))
        found += meant
    return found


def _sound(verdict: Verdict) -> Verdict:
    """The verdict on what was just made. Raises LocalError when even we refuse it: the store is damaged."""
    if verdict.verdict == REFUSED:
        raise LocalError("the proof does not hold ({detail}); run hamkor audit on this home", detail=verdict.detail)
    return verdict


def _write(path: Path, raw: bytes) -> None:
    try:
        replace_file(path, raw)
    except OSError as error:
        raise LocalError("{file} cannot be written: {why}", file=path, why=error) from None


# -- checking -------------------------------------------------------------------------------------


def verify(args: argparse.Namespace) -> int:
    """`verify`: exit 0 proven, 1 unproven or refused, 2 no proof, or no good charter."""
    try:
        with args.file.open("rb") as file:
            raw = file.read(PROOF_BYTES_MAX + 1)  # a larger one is refused by its size, like any that is no proof
    except OSError as error:
        raise LocalError("{file} cannot be read: {strerror}", file=args.file, strerror=error) from None
    try:
        charter = verify_charter(decode_charter_file(handed(args.charter, "charter")))
    except HamkorError as error:
        if args.json:
            print_json({"verdict": REFUSED, "reason": "charter"})
        note(f"hamkor: {args.charter}: {spoken(error.told)}")
        return UNREADABLE
    verdict = verify_file(raw, charter)
    if args.json:
        print_json(verdict.to_json())
    else:
        _tell(args.file, verdict, charter)
    if verdict.reason == "form":
        return UNREADABLE
    return 0 if verdict.verdict == PROVEN else 1


def _tell(path: Path, verdict: Verdict, charter: Charter) -> None:
    if verdict.verdict == REFUSED:
        say(f"{path}: " + red(_("REFUSED")))
        why = _WHY.get(str(verdict.reason), "")
        say(_(why))
        say(f"({verdict.reason}: {spoken(verdict.detail)})")
        return
    view: dict[str, Any] = proof_view(verdict, charter)
    proven = verdict.verdict == PROVEN
    outcome = f"{path}: " + (_("PROVEN") if proven else red(_("UNPROVEN")))
    say(outcome)
    say(_("network {name}, {id}").format(name=view["network"], id=view["network_id"]))
    say()
    _tell_record(view)
    say()
    for person in view["people"]:
        say(f"{who(person, _)}  {person['key'][:16]}")
        for line in chain_lines(person, _)[1:]:
            say("    " + _("under {who}").format(who=line))
        if person["ended"] is not None and person["ended"]["seq"] is not None:
            say("    " + _("its log counts up to entry {seq}").format(seq=person["ended"]["seq"]))
    if view["attested"]:
        say()
    for item in view["attested"]:
        told = _("attested by {who}, by its clock on {time}: {covers} of {total} entries, checkpoint {id}")
        say(told.format(
            who=who(item, _), time=when(item["time_ms"]), covers=item["covers"], total=item["of"], id=item["id"][:12],
        ))  # fmt: skip
    say()
    say(_("It cannot show that there is nothing else: a revocation or a step that is left out. An audit shows that."))
    say()
    say(outcome)  # again: the first line has left the screen
    say(attested_by(view, _) if proven else shortfall(view, _))


def _tell_record(view: Mapping[str, Any]) -> None:
    created = view["created"]
    if view["erased"]:
        _tell_erased(view)
        return
    written = _("written by {who} on {time}, in the network {network}")
    say(f"{type_label(view['type'])} {view['record']}")
    say("  " + written.format(who=who(created, _), time=when(created["time_ms"]), network=view["network"]))
    for line in sealed_lines(view, _):
        say(f"  {line}")
    if view["retracted"] is not None:
        say("  " + red(_("The record was retracted: {reason}").format(reason=view["retracted"])))
    for item in view["fields"]:
        for said in item["values"]:
            by = f"  ({who(said, _)}, {when(said['time_ms'])})" if said["entry"] != view["record"] else ""
            first, *more = page_lines(item["field"], said["value"]).split("\n")
            for line in (f"{label(item['field'])}: {first}", *(f"  {line}" for line in more)):
                say(f"  {line}{by}")
    for step in view["steps"]:
        state = f" [{_(step['state'])}]" if step["state"] else ""
        say(f"  {when(step['time_ms'])}  {who(step, _)}  {step_name(step, _)}{state}")
        for line in step_text(step, _).split("\n"):
            say(f"      {line}" if line else "")


def _tell_erased(view: Mapping[str, Any]) -> None:
    """What is left of an entry whose text was erased."""
    created = view["created"]
    say(f"{_('erased text')} {view['record']}")
    told = _("signed by {who} on {time}, in the network {network}")
    say("  " + told.format(who=who(created, _), time=when(created["time_ms"]), network=view["network"]))
    say(f"  {text_line(view, _)}")
    for step in view["steps"]:
        say(f"  {when(step['time_ms'])}  {who(step, _)}  {step_text(step, _)}")
    for item in view["erased"]:
        ground = spoken(GROUNDS_TOLD[item["ground"]])
        say("  " + _("erased on {time} by {who}, {ground}: {reason}").format(
            time=when(item["time_ms"]), who=who(item, _), ground=ground, reason=item["reason"]))  # fmt: skip
