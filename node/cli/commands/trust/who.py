"""`hamkor who`: the certificates from a key or name up to the charter, and what became of it."""

from keys.errors import UsageError
from node.api.calls.members import KeyEnd, KeyStanding, TeamRow, TeamsRequest, WhoRequest
from node.api.request import send
from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import note, print_json, red, say, table
from node.client import Node
from node.text.formatting import when
from node.text.i18n import _
from node.text.teams import team_lines


def declare(parser: Parser) -> None:
    """Declare the arguments of `who`."""
    runs(parser, who, "hamkor who tosheva")
    parser.add_argument("name", help=_("a key's first digits, a name, an agency or a unit"))


def ended_words(ended: KeyEnd | None) -> str:
    """Return a phrase that says where a log was ended, by whom and when; "" if it was not."""
    if ended is None:
        return ""
    revoker = ended["by"]["name"] if ended["by"] is not None else _("the council")
    if ended["seq"] is None:
        return _("no entry is valid (by {who}, {time})").format(who=revoker, time=when(ended["time_ms"]))
    if ended["seq"] == 0:
        return _("after its first entry (by {who}, {time})").format(who=revoker, time=when(ended["time_ms"]))
    text = _("after its first {count} entries (by {who}, {time})")
    return text.format(count=ended["seq"] + 1, who=revoker, time=when(ended["time_ms"]))


def who(session: Session, *, name: str) -> int:
    """Print the chain of each key that matches, and any joint team of that name. Exits with 1 if nothing matches."""
    with session.node() as node:
        chains = send(node, WhoRequest(name=name))
        teams = [] if session.json else [row for row in teams_of(node) if row["unit"] == name.casefold()]
    if session.json:
        print_json(chains)
        return 0 if chains else 1
    rows: list[tuple[object, ...]] = []
    remarks: list[str] = []
    for chain in chains:
        for depth, standing in enumerate(chain):
            prefix = "" if depth == 0 else _("certified by ")
            rows.append(
                (
                    "  " * depth + prefix + standing["name"],
                    _(standing["rank"]),
                    standing["agency"],
                    standing["unit"],
                    ", ".join(map(_, standing["roles"])),
                    standing["key"][:16],
                    standing["counts"],
                )
            )
            if depth == 0:
                remarks += key_warning_lines(standing)
    remarks += team_lines(teams)
    if not rows and not teams:
        note(_("this node knows nobody by that name"))
        return 1
    if rows:
        table((_("who"), _("rank"), _("agency"), _("unit"), _("roles"), _("key"), _("entries")), rows)
    for line in remarks:
        say(line)
    return 0


def key_warning_lines(item: KeyStanding) -> list[str]:
    """Return a warning for each problem with a key: revoked, forked, of a foreign unit, or with invalid entries."""
    lines: list[str] = []
    name = f"{item['name'] or '-'} ({item['key'][:12]})"
    if item["ended"] is not None:
        reason = f": {item['ended']['reason']}" if item["ended"]["reason"] else ""
        lines.append(red(_("{who}: revoked, {how}").format(who=name, how=ended_words(item["ended"])) + reason))
    if item.get("claims"):
        lines.append(
            red(
                _("{who}: certified for {unit}, but cannot act for it: the unit belongs to another agency").format(
                    who=name, unit=item["claims"]
                )
            )
        )
    if item["rank"] == "uncertified":
        lines.append(red(_("{who}: none of its certificates is valid any longer").format(who=name)))
    if item["forked_at"] is not None:
        lines.append(
            red(
                _("{who}: signed two different entries with number {seq} (hamkor forks)").format(
                    who=name, seq=item["forked_at"]
                )
            )
        )
    counts = {"void": item["void"], "disputed": item["disputed"], "uncertified": item["uncertified"]}
    message = _("{who}: {count} entries are {state}")
    return lines + [
        red(message.format(who=name, count=count, state=_(state))) for state, count in counts.items() if count
    ]


def teams_of(node: Node) -> list[TeamRow]:
    """Return the agencies' joint teams, or [] if the running node is too old to know them."""
    try:
        return send(node, TeamsRequest())["teams"]
    except UsageError:
        return []
