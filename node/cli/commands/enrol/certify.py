"""`hamkor certify`: certify nodes, officers or admins of your agency by their cards."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from keys.errors import KeyFileError, UsageError
from keys.keyfile import KeyOwner, read_owner
from keys.signing import PublicKey, SigningKey
from node.app.core.files import read_card, read_cards
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import can_ask
from node.app.core.session import Session
from node.app.enrolment.new_key import roles_of
from node.cli.commands.enrol.cards import card_text
from node.cli.commands.enrol.namesakes import with_own_names
from node.cli.parsing.arguments import Parser, add_signing, list_of, runs
from node.cli.terminal.output import note, print_json, say
from node.client import open_node
from node.client.sealed_access import fetch_people
from node.home import Home
from node.text.i18n import _
from protocol.acts import Certify, encode_act
from protocol.card import Card


def declare(parser: Parser) -> None:
    runs(parser, certify, "hamkor certify imt-4.card tosheva.card --key scc.key")
    text = _("a card file; omit it, or give -, to paste the card's text")
    list_of(parser, "cards", Path, "CARD", nargs="*" if can_ask() else "+", text=text)
    parser.add_argument(
        "--key", metavar="FILE", type=Path, required=True, help=_("the agency's root key, or an admin's")
    )
    parser.add_argument(
        "--rank", choices=("admin", "node", "officer"), help=_("the rank to give, instead of the one on the cards")
    )
    parser.add_argument("--unit", help=_("the unit, instead of the one on the cards; '' for none"))
    parser.add_argument(
        "--role",
        action="append",
        choices=("officer", "coordinator", "auditor", "admin"),
        help=_("a role to give, instead of those on the cards; may be repeated"),
    )
    parser.add_argument(
        "--name", help=_("a different name, if somebody else has or had the name on the card (one card only)")
    )
    parser.add_argument(
        "--same-person", action="store_true", help=_("confirm that a name used before belongs to the same person")
    )
    add_signing(parser)


def certify(
    session: Session,
    *,
    cards: list[Path],
    key: Path,
    rank: str | None,
    unit: str | None,
    role: list[str] | None,
    name: str | None = None,
    same_person: bool = False,
) -> int:
    """Run `hamkor certify`, which signs one certificate for each card in the certifier's log."""
    if not cards:
        note(_("To do this by telephone instead: hamkor invite --key {key}").format(key=key))
    applicants = read_cards(cards or [Path("-")])
    if name is not None and len(applicants) != 1:
        raise UsageError("--name can be used with only one card")
    applicants = applicants if name is None else [replace(applicants[0], name=name)]
    home = session.home
    for card in applicants if can_ask() else ():
        note(_("To be certified: {card}").format(card=card_text(card)))
    owner = session.key_owner(key, "agency", "admin")
    acts = [certificate(card, owner, rank, unit, role) for card in applicants]
    with open_node(home) as node:
        people = fetch_people(home.charter(), node)
    acts = with_own_names(people, owner.public, acts, same_person=same_person)
    with as_usage_error():
        drafts = [("act", encode_act(act), ()) for act in acts]
    signer, _owner = session.unlock(key, "agency", "admin", signs="act")
    with open_node(home) as node:
        ids = session.sign(node, signer, key, "act", drafts)
    if session.json:
        print_json({"ids": ids, "certified": [act.subject for act in acts]})
    else:
        for act, entry_id in zip(acts, ids, strict=True):
            say(
                f"{entry_id.hex()[:10]}  "
                + _("{agency} certifies {name}: {roles}").format(
                    agency=owner.agency, name=act.name, roles=", ".join(map(_, act.roles or (act.rank,)))
                )
            )
        if any(act.subject == _own_node_key(home) for act in acts):
            say(
                _(
                    "other nodes accept this node once they have its certificate: run hamkor invite -o FILE on this "
                    "node, and hamkor join FILE on one of them"
                )
            )
        if any(act.rank == "node" for act in acts):
            say(_("a node made by hamkor init also needs an invitation (hamkor invite); others connect by themselves"))
    return 0


def certify_own_node(session: Session, home: Home, signer: SigningKey, owner: KeyOwner, key_path: Path) -> None:
    """Sign the certificate of a new home's node, and store it in that home."""
    with as_usage_error():
        body = encode_act(certificate(read_card(home.card_path), owner))
    with open_node(home) as node:
        session.sign(node, signer, key_path, "act", [("act", body, ())])


def _own_node_key(home: Home) -> PublicKey | None:
    """Return the public key of the home's node, or None if its key file cannot be read."""
    try:
        return read_owner(home.key_path).public
    except KeyFileError:  # a copy, or the home of another account
        return None


def certificate(
    card: Card,
    owner: KeyOwner,
    other_rank: str | None = None,
    unit: str | None = None,
    roles: Sequence[str] | None = None,
) -> Certify:
    """Build the certificate that a card asks for, with any overrides. Raises UsageError if `owner` may not issue it."""
    if card.rank == "agency":
        raise UsageError(
            "{name} is an agency, which cannot be certified; agencies are listed in the charter", name=card.name
        )
    if card.agency != owner.agency:
        raise UsageError(
            "{name} belongs to {agency}; {own} can certify only its own people and nodes",
            name=card.name,
            agency=card.agency,
            own=owner.agency,
        )
    rank = other_rank or card.rank
    if owner.rank == "admin" and rank == "admin":
        raise UsageError(
            "{owner} is an admin; only the agency's root key can make {name} an admin",
            owner=owner.name,
            name=card.name,
        )
    granted_roles = card.roles if roles is None and rank == card.rank else roles_of(rank, roles or ())
    return Certify(
        card.key, rank, card.name, card.agency, card.unit if unit is None else unit, granted_roles, card.consent
    )
