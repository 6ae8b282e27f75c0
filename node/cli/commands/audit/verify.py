"""`hamkor verify`: check a proof, trusting only the charter."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from keys.errors import HamkorError
from ledger.proof.summary import proof_view, signed_text
from ledger.proof.verdict import PROVEN, REFUSED, Verdict, verify_file
from node.app.auditing.given_files import read_charter, read_proof_file
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import note, print_json, red, say
from node.cli.terminal.session import TerminalSession
from node.reports.custody import (
    CUSTODY_APART_TITLE,
    CUSTODY_TITLE,
    NOT_ATTESTED,
    ChainRow,
    Sentence,
    describe_last_signers,
    describe_outcome,
    list_chain,
)
from node.reports.proof import (
    APART_MEANING,
    APART_TITLE,
    attested_by,
    chain_lines,
    list_steps,
    qualify_value,
    sealed_lines,
    shortfall,
    text_line,
    unattested_lines,
    value_authors,
)
from node.reports.proof_answers import (
    NOT_CERTIFIED,
    ProofAnswer,
    answer_case_handover,
    answer_limits,
    answer_times,
    list_ends,
)
from node.reports.proof_steps import step_name, step_text
from node.reports.signers import who
from node.text.formatting import when
from node.text.i18n import _, noted, translate
from node.text.labels import label, page_lines, type_label
from protocol.charter import Charter
from protocol.sentences import GROUND_DESCRIPTIONS

UNREADABLE: Final = 2
_REFUSAL_REASONS: Final = {  # why a proof is refused
    "form": noted("this is not a proof, or it was damaged"),
    "page": noted("the page was changed after the proof was made; its text may be false"),
    "network": noted("the proof belongs to a different network than the charter"),
    "entry": noted("an entry in the proof is malformed, or was changed"),
    "signature": noted("a signature in the proof is invalid"),
    "act": noted("an act in the proof has no effect at its position"),
    "standing": noted("a signer in the proof has no certificate, or signed after their log was ended"),
    "sealed": noted(
        "a key in the proof does not decrypt its sealed text, or the text's readers are not the stated ones"
    ),
    "record": noted("the proof must contain one record with its steps, or the erasures of its text, but does not"),
    "checkpoint": noted("an attestation in the proof is not a checkpoint of that node"),
    "path": noted("an entry in the proof is not covered by the checkpoint"),
}


def declare(parser: Parser) -> None:
    runs(parser, verify, "hamkor verify proof.html --charter charter")
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument("--charter", type=Path, required=True, metavar="FILE")


def verify(session: TerminalSession, *, file: Path, charter: Path) -> int:
    """Run `hamkor verify`. Return 0 if proven, 1 if unproven or refused, and 2 for an unreadable proof or charter."""
    raw = read_proof_file(file)
    try:
        trusted, _charter_file = read_charter(charter)
    except HamkorError as error:
        if session.json:
            print_json({"verdict": REFUSED, "reason": "charter"})
        note(f"hamkor: {charter}: {translate(error.told)}")
        return UNREADABLE
    verdict = verify_file(raw, trusted)
    if session.json and verdict.verdict == REFUSED:
        print_json(verdict.to_json())
    elif session.json:
        print_json({**verdict.to_json(), "text": signed_text(verdict)})
    else:
        _print_verdict(file, verdict, trusted)
    if verdict.reason == "form":
        return UNREADABLE
    return 0 if verdict.verdict == PROVEN else 1


def _print_verdict(path: Path, verdict: Verdict, charter: Charter) -> None:
    if verdict.verdict == REFUSED:
        say(f"{path}: " + red(_("REFUSED")))
        why = _REFUSAL_REASONS.get(str(verdict.reason), "")
        say(_(why))
        say(f"({verdict.reason}: {translate(verdict.detail)})")
        return
    view: dict[str, Any] = proof_view(verdict, charter)
    proven = verdict.verdict == PROVEN
    outcome = f"{path}: " + (_("PROVEN") if proven else red(_("UNPROVEN")))
    say(outcome)
    say(_("network {name}, {id}").format(name=view["network"], id=view["network_id"]))
    say()
    _print_record(view)
    say()
    if view["custody"]:
        _print_custody(view)
    if apart := list_steps(view, attested=False):
        say(red(_(APART_TITLE)))
        say(_(APART_MEANING))
        _print_steps(apart)
        say()
    for person in view["people"]:
        say(f"{who(person, _)}  {person['key'][:16]}")
        for line in chain_lines(person, _)[1:]:
            say("    " + _("authorised by {who}").format(who=line))
        if person["ended"] is not None and person["ended"]["seq"] is not None:
            say("    " + _("its log is valid up to entry {seq}").format(seq=person["ended"]["seq"]))
    if view["attested"]:
        say()
    for attestation in view["attested"]:
        message = _("attested by {who} on {time} (by its own clock): {covers} of {total} entries, checkpoint {id}")
        say(
            message.format(
                who=who(attestation, _),
                time=when(attestation["time_ms"]),
                covers=attestation["covers"],
                total=attestation["of"],
                id=attestation["id"][:12],
            )
        )
    say()
    say(_(NOT_CERTIFIED))
    say(_("A proof cannot show whether a revocation or a step was left out. An audit can."))
    say(_("Nobody signs the page of a proof. Compare it with this output; where they differ, this output holds."))
    say()
    for question, sentences in (
        *answer_limits(view, _),
        *answer_case_handover(view, _),
        answer_times(view, _),
        *_answer_custody(view),
    ):
        say(question)
        for text, is_alarm in sentences:
            say("  " + (red(text) if is_alarm else text))
    say()
    say(outcome)  # repeated, because the first line has scrolled away
    say(attested_by(view, _) if proven else shortfall(view, _))
    for line in (*list_ends(view, _), *unattested_lines(view, _)):
        say(red(" ".join(line.split())))


def _print_record(view: Mapping[str, Any]) -> None:
    created = view["created"]
    if view["erased"]:
        _print_erased(view)
        return
    written = _("written by {who} on {time}, in the network {network}")
    say(f"{type_label(view['type'])} {view['record']}")
    say("  " + written.format(who=who(created, _), time=when(created["time_ms"]), network=view["network"]))
    for line in sealed_lines(view, _):
        say(f"  {line}")
    for line in list_ends(view, _):
        say("  " + red(" ".join(line.split())))
    for field in view["fields"]:
        for version in field["values"]:
            authors = value_authors(field, version, _)
            by = f"  ({authors}, {when(version['time_ms'])})" if version["entry"] != view["record"] else ""
            first, *more = page_lines(field["field"], qualify_value(view, field, version["value"])).split("\n")
            for line in (f"{label(field['field'])}: {first}", *(f"  {line}" for line in more)):
                say(f"  {line}{by}")
    _print_steps(list_steps(view, attested=True))


def _print_steps(steps: Sequence[Mapping[str, Any]]) -> None:
    for step in steps:
        state = f" [{_(step['state'])}]" if step["state"] else ""
        say(f"  {when(step['time_ms'])}  {who(step, _)}  {step_name(step, _)}{state}")
        for line in step_text(step, _).split("\n"):
            say(f"      {line}" if line else "")


def _print_custody(view: Mapping[str, Any]) -> None:
    chain = list_chain(view, _)
    say(_(CUSTODY_TITLE))
    _print_custody_rows([row for row in chain if not row.is_apart])
    if apart := [row for row in chain if row.is_apart]:
        say(red(_(CUSTODY_APART_TITLE)))
        _print_custody_rows(apart)


def _print_custody_rows(rows: Sequence[ChainRow]) -> None:
    for row in rows:
        action, *details = row.lines
        say(f"  {row.when}  {row.who}  {action}")
        for line in (*details, *map(red, row.alarms)):
            say(f"      {line}")
    say()


def _answer_custody(view: Mapping[str, Any]) -> list[ProofAnswer]:
    """Return what the first page says above the chain. It comes last here, where it stays in sight."""
    if not view["custody"]:
        return []
    return [
        ProofAnswer(_("Who signed for it last in this proof?"), [*map(Sentence, describe_last_signers(view, _))]),
        ProofAnswer(_("Alarms"), describe_outcome(view, list_chain(view, _), _)),
    ]


def _print_erased(view: Mapping[str, Any]) -> None:
    """Print the author, time and erasures of an erased text."""
    created = view["created"]
    say(f"{_('erased text')} {view['record']}")
    message = _("signed by {who} on {time}, in the network {network}")
    say("  " + message.format(who=who(created, _), time=when(created["time_ms"]), network=view["network"]))
    say(f"  {text_line(view, _)}")
    for step in list_steps(view, attested=True):
        say(f"  {when(step['time_ms'])}  {who(step, _)}  {step_text(step, _)}")
    for item in view["erased"]:
        ground = translate(GROUND_DESCRIPTIONS[item["ground"]])
        say(
            "  "
            + _("erased on {time} by {who}, {ground}: {reason}").format(
                time=when(item["time_ms"]), who=who(item, _), ground=ground, reason=item["reason"]
            )
        )
        if not item["is_attested"]:
            say("      " + red(_(NOT_ATTESTED)))
