"""Keys, cards, the charter, certificates: what an agency does."""

import argparse
from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import AdmissionError, KeyFileError
from keys.keyfile import COSTS, MAGIC, load_key_file, read_owner
from keys.signing import SEED_BYTES, SigningKey
from keys.translatable import told
from node.client import open_node, write
from node.clock import wall_ms
from node.commands.membership.certify import certify as certify
from node.commands.membership.certify import roles_of
from node.commands.membership.invite import invite as invite
from node.i18n import _, spoken
from node.render import print_json, say, table, when
from node.requests.clock_doubts import hold_founding
from node.session import (
    card_path,
    home_of,
    misuse,
    passphrase,
    read_card,
    read_cards,
    read_file,
    rewrite,
    unlock,
    write_key,
    write_new,
)
from node.session.received import begins, handed
from protocol.acts import Unit, encode_act
from protocol.card import Card, encode_card_file
from protocol.charter import (
    NONCE_BYTES,
    SignedCharter,
    decode_charter_file,
    draft_charter,
    encode_charter_file,
    merge_charters,
    sign_charter,
    verify_charter,
)  # fmt: skip
from protocol.limits import INVITATION_BYTES_MAX
from protocol.spoken_words import WORDS_BYTES, to_words
from protocol.text_form import to_text


def new_agency(args: argparse.Namespace) -> int:
    """`agency new`."""
    path: Path = args.key or args.output / f"{args.name}.key"
    return _new_key(args, path, "agency", args.title, args.name)


def new_officer(args: argparse.Namespace) -> int:
    """`officer new`."""
    rank = "admin" if "admin" in args.role else "officer"
    return _new_key(args, args.output, rank, args.name, args.agency, args.unit, roles_of(rank, args.role))


def _new_key(
    args: argparse.Namespace, path: Path, rank: str, name: str, agency: str, unit: str = "",
    roles: tuple[str, ...] = (),
) -> int:  # fmt: skip
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    card = Card(rank, signer.public, name, agency, unit, roles)
    with misuse():
        card_file = encode_card_file(card, signer)  # refuses bad names before a passphrase is asked for
    for taken in (path, card_path(path)):
        if taken.exists():
            raise KeyFileError("{taken} exists already; nothing was changed: choose another name", taken=taken)
    write_key(path, signer, passphrase(args, name, new=True), card, card_path(path), COSTS[args.kdf])
    answer = {"key": signer.public.hex(), "key_file": str(path), "card": str(card_path(path))}
    if args.json:
        print_json(answer)
    else:
        say(_("key of {name}: {path} (keep it; it is never copied)").format(name=card.name, path=path))
        whom = _("the other founders") if card.rank == "agency" else card.agency
        say(_("its card: {path} (hand it to {whom}; or send this text)").format(path=card_path(path), whom=whom))
        say(f"\n{to_text(card_file)}")
    return 0


def text(args: argparse.Namespace) -> int:
    """`text`: the text form of a card, a charter or an invitation."""
    texts = {str(path): to_text(read_file(path, INVITATION_BYTES_MAX + 64, "an invitation")) for path in args.files}
    if args.json:
        print_json(texts)
    else:
        say("\n".join(texts.values()).rstrip("\n"))
    return 0


def show_card(args: argparse.Namespace) -> int:
    """`agency card`, `officer card`: takes a card, or the key file it lies beside; makes a lost card again."""
    path: Path = args.card
    if begins(path, MAGIC):
        if not card_path(path).exists():
            _make_card_again(args, path)
        path = card_path(path)
    card = read_card(path)
    if args.json:
        print_json(
            {name: getattr(card, name) for name in ("rank", "key", "name", "agency", "unit", "roles", "addresses")}
        )
    else:
        say(f"{card.rank} {card.name}, {card.agency}{', ' + card.unit if card.unit else ''}")
        say(f"key {card.key.hex()}")
        if card.roles:
            say(_("asks for the roles {roles}").format(roles=", ".join(card.roles)))
    return 0


def _make_card_again(args: argparse.Namespace, path: Path) -> None:
    """From the key file, which knows all but the roles that were asked for and a node's addresses."""
    owner = read_owner(path)
    signer, _ = load_key_file(
        path, passphrase(args, told("{name} ({path}), to make its card again", name=owner.name, path=path))
    )
    card = Card(owner.rank, signer.public, owner.name, owner.agency, owner.unit, roles_of(owner.rank, ()))
    write_new(card_path(path), encode_card_file(card, signer))


def draft(args: argparse.Namespace) -> int:
    """`charter draft`."""
    cards = read_cards(args.cards)
    nonce = system_entropy(NONCE_BYTES)
    now_ms = wall_ms()
    hold_founding(now_ms, now_ms, insisted=args.clock_is_right)
    with misuse():
        signed = draft_charter(cards, network=args.network, threshold=args.threshold, founded_ms=now_ms, nonce=nonce)
    write_new(args.output, encode_charter_file(signed))
    return _show(args, signed)


def sign(args: argparse.Namespace) -> int:
    """`charter sign`: adds a signature to the file, or to a copy of it."""
    signed = _read_charter(args.charter)
    hold_founding(signed.charter.founded_ms, wall_ms(), insisted=args.clock_is_right)
    signer, _ = unlock(args, args.key, "agency")
    signed = sign_charter(signed, signer)
    if args.output is None and not begins(args.charter, b"hamkor "):  # it came by mail, and goes back so
        return _show(args, signed, to_text(encode_charter_file(signed)))
    rewrite(args.output or args.charter, encode_charter_file(signed))
    return _show(args, signed)


def merge(args: argparse.Namespace) -> int:
    """`charter merge`."""
    first, *others = [_read_charter(path) for path in args.charters]
    for other in others:
        first = merge_charters(first, other)
    write_new(args.output, encode_charter_file(first))
    return _show(args, first)


def show_charter(args: argparse.Namespace) -> int:
    """`charter show`."""
    return _show(args, _read_charter(args.charter))


def verify(args: argparse.Namespace) -> int:
    """`charter verify`: exit 0 when all have signed, 1 when a signature is missing or wrong."""
    signed = _read_charter(args.charter)
    try:
        charter = verify_charter(signed)
    except AdmissionError as error:
        if args.json:
            print_json({"valid": False, "why": str(error), "missing": list(signed.missing)})
        else:
            say(spoken(error.told))
        return 1
    if args.json:
        print_json({"valid": True, "network_id": charter.network_id.hex()})
    else:
        valid = _("valid: {network}, signed by all {count} agencies; id {id}")
        say(valid.format(network=charter.network, count=len(charter.agencies), id=charter.network_id.hex()))
    return 0


def _show(args: argparse.Namespace, signed: SignedCharter, text: str = "") -> int:
    """What a charter says. text: of the charter, to be sent."""
    charter = signed.charter
    if args.json:
        print_json(
            {
                "network": charter.network, "network_id": charter.network_id.hex(), "threshold": charter.threshold,
                "founded_ms": charter.founded_ms, "missing": list(signed.missing),
                "agencies": [{"name": a.name, "title": a.title, "key": a.key} for a in charter.agencies],
                "words": to_words(charter.network_id[:WORDS_BYTES]), **({"text": text} if text else {}),
            }
        )  # fmt: skip
        return 0
    say(f"{charter.network}: founded {when(charter.founded_ms)}, network {charter.network_id.hex()[:16]}")
    needs = _("the council needs {threshold} of {count} agencies")
    say(needs.format(threshold=charter.threshold, count=len(charter.agencies)))
    table(
        ("agency", "title", "root key", "signed"),
        [
            (agency.name, agency.title, agency.key.hex()[:16], "yes" if agency.name in signed.signatures else "no")
            for agency in charter.agencies
        ],
    )
    say(_("its words, the same for every founder: {words}").format(words=to_words(charter.network_id[:WORDS_BYTES])))
    if text:
        say(f"\n{text}")
    return 0


def _read_charter(path: Path) -> SignedCharter:
    return decode_charter_file(handed(path, "charter"))


def unit(args: argparse.Namespace) -> int:
    """`unit`."""
    with misuse():
        body = encode_act(Unit(args.unit, args.title, tuple(sorted(set(args.region)))))
    home = home_of(args)
    signer, _owner = unlock(args, args.key, "agency", "admin")
    with open_node(home) as node:
        ids = write(node, signer, args.key, "act", [("act", body, ())], clock_is_right=args.clock_is_right)
    if args.json:
        print_json({"ids": ids})
    else:
        covers = _("{id}  unit {unit} covers {regions}")
        say(covers.format(id=ids[0].hex()[:10], unit=args.unit, regions=", ".join(args.region) or _("no region")))
    return 0
