"""`hamkor peers`: the other nodes: who is linked, who is not, who misbehaved."""

from collections.abc import Mapping

from node.cli.arguments import Parser, runs
from node.clock import wall_ms
from node.commands.running.bundles import counts_text
from node.errors import not_understood
from node.i18n import _
from node.render import moment, print_json, say, table
from node.session import Session
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `peers`."""
    runs(parser, peers, "hamkor peers")


def peers(session: Session) -> int:
    """`peers`: exit 0 when there is any link, else 1."""
    answer = session.ask("peers")
    if not isinstance(answer, dict) or not isinstance(answer["peers"], list):
        raise not_understood()
    listed = [peer for peer in answer["peers"] if isinstance(peer, dict)]
    if session.json:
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
                    peer.get("admitted"), peer.get("duplicates"), counts_text(peer["refused"]),
                )
                for peer in listed
            ],
        )  # fmt: skip
        strangers = answer.get("strangers")
        for stranger in strangers if isinstance(strangers, list) else []:
            if isinstance(stranger, dict):
                message = _("refused at the door: {key}, {times} times, from {addresses}")
                hosts = stranger.get("addresses")
                addresses = ", ".join(map(str, hosts if isinstance(hosts, list) else ())) or "?"
                say(message.format(key=str(stranger["key"])[:16], times=stranger["times"], addresses=addresses))
    return 0 if any(peer["up"] for peer in listed) else 1


def _link_word(peer: Mapping[str, Value]) -> str:
    if peer.get("unlinked"):
        return _("unlinked")
    return _("banned") if peer["banned"] else _("up") if peer["up"] else _("no")
