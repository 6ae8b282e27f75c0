"""`hamkor peers`: list the other nodes with their version, connection, backlog and faults."""

from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Final

from node.api.calls.operating import PeerRow, PeersAnswer, PeersRequest
from node.api.request import send
from node.app.network.troubles import describe_troubles
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import hanging_lines, print_json, say, say_lines, table
from node.cli.terminal.session import TerminalSession
from node.cli.views.bundles import counts_text
from node.system.clock import wall_ms
from node.text.formatting import moment
from node.text.i18n import _
from node.text.transfers import SLOW_RATE, megabytes

_PURPOSES: Final = ("entries", "files", "comparing", "upkeep")


def declare(parser: Parser) -> None:
    runs(parser, peers, "hamkor peers")
    parser.add_argument("-v", "--verbose", action="store_true", help=_("also show the traffic of each connection"))


def peers(session: TerminalSession, *, verbose: bool = False) -> int:
    """List the other nodes. Exits with 0 if any is linked, otherwise with 1."""
    answer = send(session, PeersRequest())
    peer_rows = answer["peers"]
    if session.json:
        print_json(answer)
    else:
        by_name = sorted(peer_rows, key=lambda peer: (bool(peer.get("ended")), peer["name"]))
        _print_fleet(by_name)
        if verbose:
            say()
            _print_traffic(by_name)
        if verbose or answer.get("metered") or any(map(_is_slow, peer_rows)):
            _print_month_usage(by_name)
        say_lines([line for text in _remarks(by_name, answer) for line in hanging_lines("", text, 2)])
    return 0 if any(peer["up"] for peer in peer_rows) else 1


def _print_fleet(peer_rows: Sequence[PeerRow]) -> None:
    now_ms, rows = wall_ms(), []
    for peer in peer_rows:
        backlog = peer.get("lacks")
        rows.append(
            (
                peer["name"],
                peer["unit"],
                _version_text(peer),
                _connection_word(peer),
                moment(peer["heard_ms"], now_ms),
                backlog["entries"] if backlog else None,
                moment(backlog["since_ms"], now_ms) if backlog and backlog["entries"] else "",
                _state_word(peer),
            )
        )
    table(
        (_("node"), _("unit"), _("version"), _("connection"), _("last heard"), _("behind"), _("since"), _("state")),
        rows,
    )


def _print_traffic(peer_rows: Sequence[PeerRow]) -> None:
    rows = [(peer["name"], peer.get("admitted"), peer.get("duplicates")) for peer in peer_rows if peer["up"]]
    table((_("node"), _("new"), _("duplicate")), rows)


def _is_slow(peer: PeerRow) -> bool:
    return 0 < (peer.get("rate") or 0) < SLOW_RATE


def _print_month_usage(peer_rows: Sequence[PeerRow]) -> None:
    """Print the megabytes that each link has carried this month, by purpose."""
    rows: list[tuple[object, ...]] = []
    used = [peer for peer in peer_rows if any(peer.get("month_bytes", {}).values())]
    for peer in used:
        parts = [peer["month_bytes"][purpose] for purpose in _PURPOSES]
        kbit_s = round(Decimal(peer["rate"]) / 125, 1) if peer["rate"] else None
        rows.append((peer["name"], kbit_s, *map(megabytes, (sum(parts), *parts))))
    if len(rows) > 1:
        parts = [sum(peer["month_bytes"][purpose] for peer in used) for purpose in _PURPOSES]
        rows.append((_("all together"), None, *map(megabytes, (sum(parts), *parts))))
    if rows:
        say()
        say(_("Megabytes this month, sent and received:"))
        table((_("node"), _("kbit/s"), _("total"), _("entries"), _("files"), _("sync"), _("overhead")), rows)


def _version_text(peer: PeerRow) -> str:
    """Return a node's version; "" if it is revoked or may never have run."""
    is_known = (peer["heard_ms"] or peer.get("has_run")) and not peer.get("ended")
    return (peer.get("program") or "").removeprefix("hamkor ") if is_known else ""


def _connection_word(peer: PeerRow) -> str:
    if peer.get("unlinked"):
        return _("blocked")
    if peer.get("through") and not peer["banned"]:
        return _("via {node}").format(node=peer["through"])
    return _("banned") if peer["banned"] else _("up") if peer["up"] else _("no")


def _state_word(peer: PeerRow) -> str:
    if peer.get("ended"):
        return _("revoked")
    if peer.get("troubles"):
        return _("FAULT")
    return _("healthy") if peer["up"] and peer.get("troubles") is not None else "?"


def _remarks(peer_rows: Sequence[PeerRow], answer: PeersAnswer) -> Iterator[str]:
    """Yield the lines below the table: faults, queues, entries that were refused, and refused connections."""
    for peer in peer_rows:
        if troubles := peer.get("troubles"):
            text = _("{node}: {troubles}") if peer["up"] else _("{node}, when last heard from: {troubles}")
            yield text.format(node=peer["name"], troubles=describe_troubles(troubles))
    for peer in peer_rows:
        waiting = peer.get("waiting") or {"entries": 0, "bytes": 0}
        if waiting["entries"] or waiting["bytes"] >= 1000:
            text = _("queued for {node}: {count} entries, after {size} KB that are being sent")
            yield text.format(node=peer["name"], count=waiting["entries"], size=waiting["bytes"] // 1000)
    for peer in peer_rows:
        if peer["refused"]:
            yield _("refused from {node}: {counts}").format(node=peer["name"], counts=counts_text(peer["refused"]))
    for stranger in answer.get("strangers") or ():
        message = _("connection refused: {key}, {times} times, from {addresses}")
        addresses = ", ".join(stranger.get("addresses") or ()) or "?"
        yield message.format(key=stranger["key"][:16], times=stranger["times"], addresses=addresses)
