"""`hamkor charter`: the root of trust that the founding agencies sign."""

from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import AdmissionError, LocalError
from keys.paths import exists
from keys.translatable import translatable
from node.app.admin.founding import unlock_founder
from node.app.core.file_input import begins, handed
from node.app.core.files import read_cards, rewrite, write_new
from node.app.core.input_errors import as_usage_error
from node.app.enrolment.existing import find_existing_charter, refuse_differences
from node.cli.commands.enrol.threshold import warn_if_unanimous
from node.cli.parsing.arguments import Parser, add_clock, add_if_missing, add_signing, command, list_of, subcommands
from node.cli.terminal.output import note, print_json, say, table
from node.cli.terminal.session import TerminalSession
from node.system.clock import wall_ms
from node.text.clock_warnings import check_founding_date
from node.text.formatting import when
from node.text.i18n import _, translate
from protocol.charter import (
    NONCE_BYTES,
    SignedCharter,
    decode_charter_file,
    draft_charter,
    encode_charter_file,
    founder_name,
    is_signed_by,
    merge_charters,
    verify_charter,
)
from protocol.spoken_words import WORDS_BYTES, to_words
from protocol.text_form import to_text


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(
        commands,
        "draft",
        draft,
        _("draft a charter from the agencies' cards"),
        "hamkor charter draft mia.card scc.card sss.card --network demo --threshold 2 -o charter",
    )
    list_of(sub, "cards", Path, "CARD")
    sub.add_argument("--network", required=True, help=_("the network's name"))
    sub.add_argument("--threshold", type=int, required=True, help=_("how many agencies must agree in the council"))
    sub.add_argument("-o", "--output", type=Path, required=True, metavar="FILE")
    add_clock(sub)
    add_if_missing(sub)

    sub = command(
        commands,
        "sign",
        sign,
        _("sign a charter with an agency's root key"),
        "hamkor charter sign charter --key scc.key",
    )
    sub.add_argument("charter", type=Path)
    sub.add_argument("--key", metavar="FILE", type=Path, required=True)
    sub.add_argument("-o", "--output", type=Path, metavar="FILE", help=_("write a signed copy (default: in place)"))
    add_signing(sub)

    sub = command(
        commands,
        "merge",
        merge,
        _("merge copies of a charter that were signed separately"),
        "hamkor charter merge from-mia from-scc -o charter",
    )
    list_of(sub, "charters", Path, "CHARTER")
    sub.add_argument("-o", "--output", type=Path, required=True, metavar="FILE")
    add_if_missing(sub)

    sub = command(commands, "show", show_charter, _("show the contents of a charter"), "hamkor charter show charter")
    sub.add_argument("charter", type=Path)

    sub = command(
        commands, "verify", verify, _("check that every founding agency has signed"), "hamkor charter verify charter"
    )
    sub.add_argument("charter", type=Path)


def draft(
    session: TerminalSession, *, cards: list[Path], network: str, threshold: int, output: Path, if_missing: bool = False
) -> int:
    """Run `hamkor charter draft`, which writes an unsigned charter from the founders' cards."""
    founders = read_cards(cards)
    nonce = system_entropy(NONCE_BYTES)
    now_ms = wall_ms()
    check_founding_date(now_ms, now_ms, insisted=session.clock_is_right)
    with as_usage_error():
        signed = draft_charter(founders, network=network, threshold=threshold, founded_ms=now_ms, nonce=nonce)
    if if_missing and (existing := find_existing_charter(output, signed.charter)):
        return _print_existing(session, existing, output)
    write_new(output, encode_charter_file(signed))
    warn_if_unanimous(threshold, len(founders))
    return _print_charter(session, signed, created=True)


def sign(session: TerminalSession, *, charter: Path, key: Path, output: Path | None) -> int:
    """Run `hamkor charter sign`, which adds a signature to the file or to a copy of it."""
    signed = _read_charter(charter)
    owner = session.key_owner(key, "agency")
    if not is_signed_by(signed, founder_name(signed.charter, owner.public)):
        founder = unlock_founder(session, signed, key)
        warn_if_unanimous(signed.charter.threshold, len(signed.charter.agencies))
        signed = founder.add_signature(signed)
    else:
        note(_("{agency} has signed this charter already").format(agency=owner.agency))
        if output is None and begins(charter, b"hamkor "):
            return _print_charter(session, signed)
    if output is None and not begins(charter, b"hamkor "):  # it came by mail, and goes back so
        return _print_charter(session, signed, to_text(encode_charter_file(signed)))
    rewrite(output or charter, encode_charter_file(signed))
    return _print_charter(session, signed)


def merge(session: TerminalSession, *, charters: list[Path], output: Path, if_missing: bool = False) -> int:
    """Run `hamkor charter merge`, which combines the signatures of several copies of one charter."""
    first, *others = [_read_charter(path) for path in charters]
    for other in others:
        first = merge_charters(first, other)
    if if_missing and exists(output):
        existing = _read_charter(output)
        signers = (name for name in first.signatures if is_signed_by(first, name))
        lacking = sorted(name for name in signers if not is_signed_by(existing, name))
        refuse_differences(
            output, {translatable("the network"): (existing.charter.network_id, first.charter.network_id)}
        )
        if lacking:
            raise LocalError(
                "{path} exists, but {agencies} have not signed it; nothing was changed",
                path=output,
                agencies=", ".join(lacking),
            )
        return _print_existing(session, existing, output)
    write_new(output, encode_charter_file(first))
    return _print_charter(session, first, created=True)


def show_charter(session: TerminalSession, *, charter: Path) -> int:
    """Run `hamkor charter show`."""
    return _print_charter(session, _read_charter(charter))


def verify(session: TerminalSession, *, charter: Path) -> int:
    """Run `hamkor charter verify`. Return 0 if all founders have signed, and 1 if a signature is missing or wrong."""
    signed = _read_charter(charter)
    try:
        trusted = verify_charter(signed)
    except AdmissionError as error:
        if session.json:
            print_json({"valid": False, "why": str(error), "missing": list(signed.missing)})
        else:
            say(translate(error.told))
        return 1
    if session.json:
        print_json({"valid": True, "network_id": trusted.network_id.hex()})
    else:
        valid = _("valid: {network}, signed by all {count} agencies; id {id}")
        say(valid.format(network=trusted.network, count=len(trusted.agencies), id=trusted.network_id.hex()))
    return 0


def _print_existing(session: TerminalSession, signed: SignedCharter, path: Path) -> int:
    if session.json:
        return _print_charter(session, signed, created=False)
    say(_("{path} exists already, as requested").format(path=path))
    return 0


def _print_charter(session: TerminalSession, signed: SignedCharter, text: str = "", **more_json: bool) -> int:
    """Print a charter, followed by `text`, its form for sending by mail. Return exit status 0."""
    charter = signed.charter
    if session.json:
        print_json(
            {
                "network": charter.network,
                "network_id": charter.network_id.hex(),
                "threshold": charter.threshold,
                "founded_ms": charter.founded_ms,
                "missing": list(signed.missing),
                "agencies": [{"name": a.name, "title": a.title, "key": a.key} for a in charter.agencies],
                "words": to_words(charter.network_id[:WORDS_BYTES]),
                **({"text": text} if text else {}),
                **more_json,
            }
        )
        return 0
    heading = _("{name}: founded {time}, network {id}")
    say(heading.format(name=charter.network, time=when(charter.founded_ms), id=charter.network_id.hex()[:16]))
    needs = _("the council needs {threshold} of {count} agencies")
    say(needs.format(threshold=charter.threshold, count=len(charter.agencies)))
    table(
        (_("agency"), _("title"), _("root key"), _("signed")),
        [
            (
                agency.name,
                agency.title,
                agency.key.hex()[:16],
                _("yes") if agency.name in signed.signatures else _("no"),
            )
            for agency in charter.agencies
        ],
    )
    say(_("check words, the same for every founder: {words}").format(words=to_words(charter.network_id[:WORDS_BYTES])))
    if text:
        say(f"\n{text}")
    return 0


def _read_charter(path: Path) -> SignedCharter:
    return decode_charter_file(handed(path, "charter"))
