"""A node's home and its daemon: what whoever looks after a node does."""

import argparse
from collections.abc import Mapping
from functools import partial

from keys.errors import HamkorError, LocalError
from keys.keyfile import load_key_file
from keys.signing import SigningKey
from keys.translatable import told
from keys.unlocked_key import opened
from node.client import open_node
from node.clock import wall_ms
from node.commands.membership.new_node import NO_PASSPHRASE_COST as NO_PASSPHRASE_COST
from node.commands.membership.new_node import make_node, own_key, refuse_home, take_in
from node.commands.membership.unlock import opened_view
from node.commands.running.status import details, needs_somebody, notes, sentence, troubles
from node.errors import not_understood
from node.home import SETTINGS, Home, is_alive
from node.i18n import _
from node.lost_store import renew
from node.render import moment, print_json, room, say, table, wrapped
from node.requests.write_check import is_read_only, why_closed
from node.session import check_own, home_of, passphrase
from node.session.received import handed
from protocol.codec import Value
from protocol.invitation import decode_invitation


def init(args: argparse.Namespace) -> int:
    """`init`."""
    refuse_home(args)
    home = make_node(args, handed(args.charter, "charter"))
    if args.json:
        print_json({"home": str(home.path), "key": own_key(home), "card": str(home.card_path)})
    else:
        say(_("home of node {name}: {path}").format(name=args.name, path=home.path))
        say(_("its card, for {agency} to certify: {path}").format(agency=args.agency, path=home.card_path))
    return 0


def join(args: argparse.Namespace) -> int:
    """`join`: the invitation's bundle goes through admission; its addresses into the settings."""
    home = home_of(args)
    answer, peers = take_in(home, decode_invitation(handed(args.invitation, "invitation")))
    if args.json:
        print_json({"imported": answer, "peers": list(peers)})
    else:
        _say_imported(answer)
        say(_("{count} addresses to dial are in {path}").format(count=len(peers), path=home.path / SETTINGS))
        if is_alive(home):
            say(_("the running node reads them when it is started again"))
    return 0


def run(args: argparse.Namespace) -> int:
    """`run`."""
    home = home_of(args)
    home.charter()
    if is_read_only(home.path):
        raise LocalError(why_closed(home.path))
    signer, secret = _unlock_node(args, home)
    import trio

    from keys.locked_memory import close_to_others
    from node.daemon import run as run_daemon
    from node.restart import begin_again_where_unreadable

    if secret:
        close_to_others()  # this process has the key, and answers about what is sealed for it
    begin_again_where_unreadable(home, secret, ("--clock-is-right",) if args.clock_is_right else ())
    try:
        trio.run(partial(run_daemon, home, signer, clock_is_right=args.clock_is_right))
    except BaseExceptionGroup as group:
        raise _only_error(group) from None
    return 0


def _unlock_node(args: argparse.Namespace, home: Home) -> tuple[SigningKey, bytes]:
    """The node's key, and its passphrase."""
    from keys.errors import KeyFileError
    from keys.keyfile import read_cost

    if args.passphrase_fd is None and read_cost(home.key_path) == NO_PASSPHRASE_COST:
        return load_key_file(home.key_path, b"")[0], b""
    secret = passphrase(args, told("the node in {path}", path=home.path))
    signer, owner = load_key_file(home.key_path, secret)
    if owner.rank != "node":
        raise KeyFileError(
            "{key_path} holds the key of {rank} {name}, not of a node",
            key_path=home.key_path,
            rank=owner.rank,
            name=owner.name,
        )
    return signer, secret


def _only_error(group: BaseExceptionGroup[BaseException]) -> BaseException:
    """What to tell of a group of tasks that ended together: our own error, if there is one, else the only one."""
    ours, _ = group.split(HamkorError)
    found: BaseException = ours or group
    while isinstance(found, BaseExceptionGroup) and (ours is not None or len(found.exceptions) == 1):
        found = found.exceptions[0]
    return found


def status(args: argparse.Namespace) -> int:
    """`status`: exit 1 when nodes disagree, or a part of this one does not work."""
    with open_node(home_of(args)) as node:
        answer = node.ask("status", settle=True)
    if not isinstance(answer, dict):
        raise not_understood()
    open_key = opened_view(opened())
    if args.json:
        print_json(answer | {"unlocked": open_key or None})
        return int(needs_somebody(answer))
    answer["unlocked"] = open_key
    args.asked = None  # what is wrong with its disk is told below
    verbose, needed = getattr(args, "verbose", False), needs_somebody(answer)
    rows = [row for row in troubles(answer) if needed or verbose or row[0] != _("behind")]
    rows += [*notes(answer), *(details(answer) if verbose else ())]
    for part in wrapped(sentence(answer) + (":" if needed else ""), room()):
        say(part)
    width = max((len(label) + 2 for label, _text in rows), default=0)
    for label, text in rows:
        for at, part in enumerate(wrapped(text, room() - width - 2)):
            say("  " + ("" if at else label).ljust(width) + part)
    return int(needed)


def peers(args: argparse.Namespace) -> int:
    """`peers`: exit 0 when there is any link, else 1."""
    with open_node(home_of(args)) as node:
        answer = node.ask("peers")
    if not isinstance(answer, dict) or not isinstance(answer["peers"], list):
        raise not_understood()
    listed = [peer for peer in answer["peers"] if isinstance(peer, dict)]
    if args.json:
        print_json(answer)
    else:
        table(
            (_("node"), _("unit"), _("program"), _("link"), _("heard"), _("new"), _("again"), _("refused")),
            [
                (
                    peer["name"], peer["unit"],
                    str(peer.get("program") or "").removeprefix("hamkor ") if peer["heard_ms"] else "",
                    _link_word(peer),
                    moment(peer["heard_ms"], wall_ms()),
                    peer.get("admitted"), peer.get("duplicates"), _counts(peer["refused"]),
                )
                for peer in listed
            ],
        )  # fmt: skip
        strangers = answer.get("strangers")
        for stranger in strangers if isinstance(strangers, list) else []:
            if isinstance(stranger, dict):
                told = _("refused at the door: {key}, {times} times, from {addresses}")
                hosts = stranger.get("addresses")
                addresses = ", ".join(map(str, hosts if isinstance(hosts, list) else ())) or "?"
                say(told.format(key=str(stranger["key"])[:16], times=stranger["times"], addresses=addresses))
    return 0 if any(peer["up"] for peer in listed) else 1


def _link_word(peer: Mapping[str, Value]) -> str:
    if peer.get("unlinked"):
        return _("unlinked")
    return _("banned") if peer["banned"] else _("up") if peer["up"] else _("no")


def offline(args: argparse.Namespace) -> int:
    """`offline`."""
    return _links(args, up=False)


def online(args: argparse.Namespace) -> int:
    """`online`."""
    return _links(args, up=True)


def _links(args: argparse.Namespace, *, up: bool) -> int:
    with open_node(home_of(args)) as node:
        answer = node.ask("links", up=up)
    if args.json:
        print_json(answer)
    else:
        say(_("links are open") if up else _("offline: every link is closed until 'hamkor online' or a restart"))
    return 0


def unlink(args: argparse.Namespace) -> int:
    """`unlink`."""
    with open_node(home_of(args)) as node:
        answer = node.ask("unlink", agency=args.agency, undo=args.undo)
    if args.json:
        print_json(answer)
    elif args.undo:
        say(_("links with the nodes of {agency} are open to both sides again").format(agency=args.agency))
    else:
        told = _(
            "no links with the nodes of {agency} until: hamkor unlink {agency} --undo\n"
            "What its people write still comes by way of others; hamkor revoke ends a key."
        )
        say(told.format(agency=args.agency))
    return 0


def import_bundle(args: argparse.Namespace) -> int:
    """`import`."""
    if not args.file.is_file():
        raise LocalError("there is no bundle {file}", file=args.file)
    home = home_of(args)
    check_own(home)
    renew(home)
    with open_node(home) as node:
        answer = node.ask("import", path=str(args.file.resolve()))
    if args.json:
        print_json(answer)
    else:
        _say_imported(answer)
    return 0


def _say_imported(answer: Value) -> None:
    if isinstance(answer, dict):
        new = _("{fresh} entries are new, {known} were here already")
        say(new.format(fresh=answer["admitted"], known=answer["duplicates"]))
        if answer.get("bodies"):  # a node of version 0.1 does not say it
            say(_("{count} of these were here without their text, and have it now").format(count=answer["bodies"]))
        aside = answer["set_aside"]
        if isinstance(aside, dict) and aside:
            waits = _("set aside: {counts} (runs whose certificates or earlier entries are not here yet)")
            say(waits.format(counts=_counts(aside)))


def _counts(value: Value) -> str:
    return ", ".join(f"{name} {count}" for name, count in value.items()) if isinstance(value, dict) else ""
