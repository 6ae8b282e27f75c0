"""`hamkor who`: the certificates from a key or name up to the charter, and what became of it."""

from contextlib import suppress
from typing import Any

from keys.errors import UsageError
from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import note, print_json, red, say, table
from node.client import Node
from node.text.formatting import when
from node.text.i18n import _
from node.text.teams import team_lines
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `who`."""
    runs(parser, who, "hamkor who tosheva")
    parser.add_argument("name", help=_("a key's first digits, a name, an agency or a unit"))


def ended_words(ended: dict[str, Any] | None) -> str:
    """A phrase on where a log was ended, and by whom."""
    if ended is None:
        return ""
    by = ended["by"]["name"] if ended["by"] is not None else _("the council")
    if ended["seq"] is None:
        return _("nothing counts (by {who}, {time})").format(who=by, time=when(ended["time_ms"]))
    return _("after entry {seq} (by {who}, {time})").format(seq=ended["seq"], who=by, time=when(ended["time_ms"]))


def who(session: Session, *, name: str) -> int:
    """`who`: the chain from a key up to the charter, and what became of it. Exit 1 when nobody fits."""
    with session.node() as node:
        chains = node.ask("who", name=name)
        teams = [] if session.json else [row for row in teams_of(node) if row["unit"] == name.casefold()]
    if session.json:
        print_json(chains)
        return 0 if chains else 1
    rows: list[tuple[object, ...]] = []
    told: list[str] = []
    for chain in chains if isinstance(chains, list) else []:
        for depth, item in enumerate(_maps(chain)):
            by = "" if depth == 0 else _("certified by ")
            rows.append(
                (
                    "  " * depth + by + item["name"],
                    _(item["rank"]),
                    item["agency"],
                    item["unit"],
                    ", ".join(map(_, item["roles"])),
                    item["key"][:16],
                    item["counts"],
                )
            )
            if depth == 0:
                told += became(item)
    told += team_lines(teams)
    if not rows and not teams:
        note(_("nobody known here has that name"))
        return 1
    if rows:
        table((_("who"), _("rank"), _("agency"), _("unit"), _("roles"), _("key"), _("entries")), rows)
    for line in told:
        say(line)
    return 0


def became(item: dict[str, Any]) -> list[str]:
    """The lines of `who` on a key's revocation and its entries that do not count."""
    lines: list[str] = []
    name = f"{item['name'] or '-'} ({item['key'][:12]})"
    if item["ended"] is not None:
        reason = f": {item['ended']['reason']}" if item["ended"]["reason"] else ""
        lines.append(red(_("{who}: ended, {how}").format(who=name, how=ended_words(item["ended"])) + reason))
    if item.get("claims"):
        lines.append(
            red(
                _("{who}: certified for {unit}, which is another agency's, and does not speak for it").format(
                    who=name, unit=item["claims"]
                )
            )
        )
    if item["rank"] == "uncertified":
        lines.append(red(_("{who}: none of its certificates is valid any longer").format(who=name)))
    if item["forked_at"] is not None:
        lines.append(
            red(_("{who}: signed two entries at place {seq} (hamkor forks)").format(who=name, seq=item["forked_at"]))
        )
    return lines + [
        red(_("{who}: {count} entries are {state}").format(who=name, count=item[word], state=_(word)))
        for word in ("void", "disputed", "uncertified")
        if item[word]
    ]


def _maps(value: Value) -> list[dict[str, Any]]:
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def teams_of(node: Node) -> list[dict[str, Any]]:
    """The agencies' joint teams; empty if the running node is too old to know them."""
    with suppress(UsageError):
        match node.ask("teams"):
            case {"teams": list() as rows}:
                return _maps(rows)
            case _:
                pass
    return []
