"""`hamkor forks`: keys that signed two entries at one place, with the proof."""

from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, forks, "hamkor forks")


def forks(session: Session) -> int:
    """Run `hamkor forks`. Return 1 if no key is known to have forked."""
    rows = session.ask("forks")
    listed = [row for row in rows if isinstance(row, dict)] if isinstance(rows, list) else []
    if session.json:
        print_json(listed)
    elif listed:
        for row in listed:
            author, ids = row["author"], row["ids"]
            name = author["name"] or author["key"] if isinstance(author, dict) else "?"
            say(_("{name} signed two entries with seq {seq}:").format(name=name, seq=row["seq"]))
            for entry_id in ids if isinstance(ids, list) else []:
                say(f"  {entry_id}")
    else:
        say(_("no key is known to have forked its log"))
    return 0 if listed else 1
