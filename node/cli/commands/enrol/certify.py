"""`hamkor certify`: certify nodes, officers or admins of your agency by their cards, or change them by name."""

from collections.abc import Sequence
from pathlib import Path

from keys.errors import KeyFileError, UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from node.app.admin.certify import (
    CertificateChange,
    CertifyPlan,
    confirm_side_effects,
    draft_certificates,
    find_key_cards,
    plan_certificates,
    sign_certificates,
)
from node.app.core.interaction import can_ask, confirmed
from node.cli.commands.enrol.namesakes import with_own_names
from node.cli.parsing.arguments import Parser, add_signing, add_yes, list_of, runs
from node.cli.terminal.output import alarm, note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.exposure import print_sealed_rows
from node.cli.views.key_changes import say_left_behind
from node.client import open_node
from node.client.sealed_access import fetch_people
from node.home import Home
from node.text.i18n import _
from protocol.acts import Certify
from protocol.entry import EntryId


def declare(parser: Parser) -> None:
    runs(parser, certify, "hamkor certify imt-4.card tosheva.card --key scc.key")
    text = _("a card file, or the name or key of somebody certified; omit it, or give -, to paste a card")
    list_of(parser, "cards", Path, "CARD_OR_NAME", nargs="*" if can_ask() else "+", text=text)
    parser.add_argument(
        "--key", metavar="FILE", type=Path, required=True, help=_("the agency's root key, or an admin's")
    )
    parser.add_argument(
        "--rank",
        choices=("admin", "node", "officer"),
        help=_("the rank to give, instead of the present one or the card's"),
    )
    parser.add_argument("--unit", help=_("the unit, instead of the present one or the card's; '' for none"))
    parser.add_argument(
        "--role",
        action="append",
        choices=("officer", "coordinator", "auditor", "admin"),
        help=_("a role to give, instead of the present ones or the card's; may be repeated"),
    )
    parser.add_argument(
        "--name", help=_("a different name, if somebody else has or had the name on the card (one card only)")
    )
    parser.add_argument(
        "--same-person", action="store_true", help=_("confirm that a name used before belongs to the same person")
    )
    parser.add_argument(
        "--correct", action="store_true", help=_("the earlier unit was mistyped: apply this one to earlier entries too")
    )
    add_yes(parser)
    add_signing(parser)


def certify(
    session: TerminalSession,
    *,
    cards: list[Path],
    key: Path,
    rank: str | None,
    unit: str | None,
    role: list[str] | None,
    name: str | None = None,
    same_person: bool = False,
    correct: bool = False,
) -> int:
    """Run `hamkor certify`, which signs a certificate for each card unless the present one says the same."""
    if not cards:
        note(_("To do this by telephone instead: hamkor invite --key {key}").format(key=key))
    home, owner = session.home, session.key_owner(key, "agency", "admin")
    with open_node(home) as node:
        people = fetch_people(home.charter(), node)
    applicants = find_key_cards(people, cards or [Path("-")])
    if name is not None and len(applicants) != 1:
        raise UsageError("--name can be used with only one card")
    acts = draft_certificates(people.authority, owner, applicants, rank=rank, unit=unit, roles=role, name=name)
    acts = with_own_names(session, people, owner.public, acts, same_person=same_person)
    plan = plan_certificates(session, people, owner.public, acts, correct=correct)
    if not session.json:
        _print_plan(plan)
    confirm_side_effects(session, plan)
    is_change = any(change.before and (change.is_needed or change.corrects) for change in plan.changes)
    if is_change and can_ask() and not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    ids = sign_certificates(session, key, plan)
    if session.json:
        changes = [_describe_change(change) for change in plan.changes]
        print_json(
            {
                "ids": ids,
                "certified": [act.subject for act in acts],
                "changes": changes,
                "left_behind": plan.left_behind,
            }
        )
    else:
        _print_signed(home, owner.agency, plan, ids)
    return 0


def _print_signed(home: Home, agency: str, plan: CertifyPlan, ids: Sequence[EntryId]) -> None:
    """Print a line for each certificate, and what a newly certified node needs next."""
    for change, entry_id in zip(plan.changes, ids, strict=True):
        act = change.act
        if change.is_needed:
            text = _("{agency} certifies {name}: {roles}")
        elif change.corrects:
            text = _("the unit of {name} is corrected")
        else:
            text = _("{name} is already certified like this")
        roles = ", ".join(map(_, act.roles or (act.rank,)))
        say(f"{entry_id.hex()[:10]}  {text.format(agency=agency, name=act.name, roles=roles)}")
    first_certificates = [change.act for change in plan.changes if change.before is None]
    if any(act.subject == _own_node_key(home) for act in first_certificates):
        say(
            _(
                "other nodes accept this node once they have its certificate: run hamkor invite -o FILE on this "
                "node, and hamkor join FILE on one of them"
            )
        )
    if any(act.rank == "node" for act in first_certificates):
        say(_("a node made by hamkor init also needs an invitation (hamkor invite); others connect by themselves"))


def _print_plan(plan: CertifyPlan) -> None:
    """Print each certificate before and after, and everything else that changes with it."""
    for change in plan.changes:
        if change.before is None and can_ask():
            note(_("To be certified: {card}").format(card=_certificate_text(change.act)))
        elif change.before is not None and (change.is_needed or change.corrects):
            _print_change(change, change.before)
    say_left_behind(plan.left_behind, is_revocation=False)


def _print_change(change: CertificateChange, before: Standing) -> None:
    say(_("before: {certificate}").format(certificate=_certificate_text(before)))
    say(_("after: {certificate}").format(certificate=_certificate_text(change.act)))
    units = {"old": (change.corrects or [before])[0].unit or "-", "new": change.act.unit or "-"}
    if change.corrects:
        alarm(_("What was written in {old} will belong to {new}, also in earlier figures.").format(**units))
    elif before.unit != change.act.unit:
        say(_("What was written so far stays with {old}. If that unit was mistyped, add --correct.").format(**units))
    if change.still_reads is not None:
        say(
            _("Sealed records that this key can read now, and will still be able to read: {count}").format(
                count=len(change.still_reads)
            )
        )
        print_sealed_rows(change.still_reads)
        if any(row["type"] in ("alert", "") for row in change.still_reads):
            say(_("Tell the officer not to act on alerts among them: their updates and cancellations may not arrive."))


def _certificate_text(certificate: Certify | Standing) -> str:
    text = _("{rank} {name} of {agency}, unit {unit}").format(
        rank=_(certificate.rank), name=certificate.name, agency=certificate.agency, unit=certificate.unit or "-"
    )
    return "; ".join(filter(None, (text, ", ".join(_(role) for role in certificate.roles if role != certificate.rank))))


def _describe_change(change: CertificateChange) -> dict[str, object]:
    """Return what --json says of one key."""
    terms = ("rank", "name", "unit", "roles")
    old_terms = change.before and {term: getattr(change.before, term) for term in terms}
    return {
        "key": change.act.subject,
        "before": old_terms,
        "after": {term: getattr(change.act, term) for term in terms},
        "signed": change.is_needed,
        "corrects": [certificate.act for certificate in change.corrects],
        "lapsing_orders": change.lapsing_orders,
        "reviving_orders": change.reviving_orders,
        "still_reads": change.still_reads,
    }


def _own_node_key(home: Home) -> PublicKey | None:
    """Return the public key of the home's node, or None if its key file cannot be read."""
    try:
        return read_owner(home.key_path).public
    except KeyFileError:  # a copy, or the home of another account
        return None
