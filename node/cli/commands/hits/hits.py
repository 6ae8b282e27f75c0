"""`hamkor hits`: your targets, who says to call, and who has asked; at the desk, what waits for a second person."""

from typing import Any

from keys.errors import LocalError, UsageError
from node.app.core.interaction import can_ask, confirmed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.hits.news import mark_seen
from node.app.hits.queries import agree_to, drop_targets, read_hits
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.cli.terminal.output import alarm, bold, note, print_json, say, say_lines
from node.cli.views.gaps import tell_cut
from node.cli.views.hit_lines import target_lines, waiting_lines
from node.cli.views.written import print_delivery
from node.client import Node
from node.text.i18n import _

_ID_DIGITS_MIN = 6


def declare(parser: Parser) -> None:
    """The arguments of `hits`."""
    runs(parser, hits, "hamkor hits lofah-hipur")
    what = _("an id, a plate or the like, or the two words that a caller says")
    list_of(parser, "words", str, "WORD", nargs="*", text=what)
    acts = parser.add_mutually_exclusive_group()
    acts.add_argument(
        "--agree", action="store_true", help=_("at the desk: let through what waits; all, or these ids and agencies")
    )
    acts.add_argument("--drop", action="store_true", help=_("stop keeping the targets that the words name"))
    parser.add_argument("--limit", type=int, default=20)
    parser.add_argument("--yes", action="store_true", help=_("do not ask"))
    add_key(parser)


def hits(session: Session, *, words: list[str], agree: bool, drop: bool, limit: int) -> int:
    """`hits`: exit 1 where there is nothing to show, or to sign."""
    with session.node() as node:
        if agree or drop:
            return (_agree if agree else _drop)(session, node, words)
        view = read_hits(session, node, words=" ".join(words), limit=max(1, limit))
    rows = view.get("rows", [])
    if session.json:
        print_json({"rows": [], "waiting": [], "total": 0} | view)
        return 0 if rows else 1
    say_lines(line for row in rows for line in target_lines(row, view["now_ms"]))
    tell_cut(len(rows), view.get("total"), counted=True)
    mark_seen(session, rows)
    if not rows:
        note(_("no target that you read fits these words") if words else _("no targets yet; to ask: hamkor hit PLATE"))
    if view.get("more"):
        alarm(_("more has come than the last round had room for: {count}; ask your desk").format(count=view["more"]))
    if view.get("waiting") and not words:
        say(bold(_("waits for a second person: hamkor hits --agree")))
        say_lines(line for group in view["waiting"] for line in waiting_lines(group))
    return 0 if rows or (view.get("waiting") and not words) else 1


def _agree(session: Session, node: Node, words: list[str]) -> int:
    owner, view = session.key[1], read_hits(session, node, limit=0)
    if not view.get("at_desk"):
        raise LocalError("{name} does not serve at the desk; who does: hamkor desk", name=owner.name)
    if not words and not (can_ask() or session.yes):
        raise UsageError("name the ids or agencies that may pass, or give --yes for all that waits")
    groups = [group for group in view["waiting"] if not words or any(_is_named(group, word) for word in words)]
    for word in words:
        if not any(_is_named(group, word) for group in groups):
            raise UsageError("nothing that waits is called {word}; see: hamkor hits", word=word)
    if any(group.get("own") for group in groups):
        note(_("you cannot agree to your own targets: that takes a second person"))
    groups = [group for group in groups if not group.get("own")]
    if not groups:
        note(_("nothing waits for you"))
        return 1
    say_lines(() if session.json else (line for group in groups for line in waiting_lines(group)))
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    return _done(
        session, node, agree_to(session, node, (known for group in groups for known in group["ids"])), _("agreed")
    )


def _is_named(group: dict[str, Any], word: str) -> bool:
    if not group["name"]:
        return bool(group["agency"] == word)
    return len(word) >= _ID_DIGITS_MIN and any(known.hex().startswith(word.lower()) for known in group["ids"])


def _drop(session: Session, node: Node, words: list[str]) -> int:
    if not words:
        raise UsageError("say which target: its id, its record's id, or its plate or the like")
    view = read_hits(session, node, words=" ".join(words))
    rows = [row for row in view.get("rows", ()) if row["mode"] != "once" and row["until_ms"] > view["now_ms"]]
    if not rows:
        note(_("no target that is kept fits these words"))
        return 1
    say_lines(() if session.json else (line for row in rows for line in target_lines(row, view["now_ms"])))
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    return _done(session, node, drop_targets(session, node, rows), _("kept no longer"))


def _done(session: Session, node: Node, ids: list[Any], text: str) -> int:
    if session.json:
        print_json({"ids": ids})
    else:
        say(f"{ids[-1].hex()[:10]}  {text}")
    print_delivery(session, WriteResult(tuple(ids)), node)
    return 0
