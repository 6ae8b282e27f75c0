"""`hamkor metrics`: print the node's state for Prometheus. `node/reports/metrics.py` has the list of metrics."""

from pathlib import Path
from shutil import disk_usage
from typing import Final

from keys.errors import HamkorError, LocalError
from keys.files import written_file
from node.api.calls.operating import PeersAnswer, PeersRequest
from node.api.calls.status import StatusAnswer, StatusRequest
from node.api.request import send
from node.app.core.files import check_target
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import note, say_lines
from node.cli.terminal.session import TerminalSession
from node.client import open_node
from node.home import Home
from node.reports.metrics import NodeFacts, render_metrics
from node.requests.status.facts import alarms, passes_check
from node.system.clock import wall_ms
from node.text.i18n import _, translate

_ANSWER_S: Final = 8.0  # as for `status`


def declare(parser: Parser) -> None:
    runs(parser, metrics, "hamkor metrics -o /var/lib/prometheus/node-exporter/hamkor.prom", printing=False)
    text = _("replace this file atomically, for node_exporter's textfile collector")
    parser.add_argument("-o", "--output", metavar="FILE", type=Path, help=text)


def metrics(session: TerminalSession, *, output: Path | None) -> int:
    """Print or write the metrics. Exits with 0 even if the node is stopped or unhealthy, since the metrics say that."""
    home = session.home
    status, peers = _ask_node(home)
    disk = disk_usage(home.path)
    facts = NodeFacts(
        now_ms=wall_ms(),
        disk_size_bytes=disk.total,
        disk_free_bytes=disk.free,
        store_bytes_max=home.settings.store_bytes_max(),
        status=status,
        peers=peers,
        is_healthy=status is not None and passes_check(status),
        problems={} if status is None else alarms(status),
    )
    text = render_metrics(facts)
    if output is None:
        say_lines(text.removesuffix("\n").split("\n"))
        return 0
    check_target(output)
    try:
        with written_file(output, mode=0o644) as file:  # node_exporter runs under an account of its own
            file.write(text.encode())
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=output, strerror=error) from None
    return 0


def _ask_node(home: Home) -> tuple[StatusAnswer | None, PeersAnswer | None]:
    """Return the node's status and peers, with None for what it cannot answer. The reason goes to standard error."""
    try:
        with open_node(home, _ANSWER_S) as node:
            status = send(node, StatusRequest(brief=True))
            return status, send(node, PeersRequest()) if node.running else None
    except HamkorError as error:
        note(f"hamkor: {translate(error.told)}")
        return None, None
