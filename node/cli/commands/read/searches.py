"""`hamkor searches`: the saved searches."""

import json
from collections.abc import Mapping
from typing import Final

from keys.errors import LocalError, UsageError
from keys.files import replace_file
from node.app.core.officer_files import saved_searches
from node.app.core.session import Session
from node.app.reading.local_cleanup import forget_subjects
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, table
from node.home import Home
from node.text.i18n import _

_SAVED_MAX: Final = 200


def declare(parser: Parser) -> None:
    """The arguments of `searches`."""
    runs(parser, searches, "hamkor searches")
    parser.add_argument("--forget", metavar="NAME")


def save_search(home: Home, name: str, words: str) -> None:
    """Keep a query, to be used as @NAME."""
    known = saved_searches(home)
    if not name.isidentifier() or len(name) > 40 or len(known) >= _SAVED_MAX:
        raise UsageError("a saved search has a short name of letters and digits, such as surxon")
    forget_subjects(home, name)
    _write_saved(home, known | {name: words})


def _write_saved(home: Home, known: Mapping[str, str]) -> None:
    try:
        text = json.dumps(dict(sorted(known.items())), ensure_ascii=False, indent=1)
        replace_file(home.searches_path, (text + "\n").encode())
    except OSError as error:
        raise LocalError("{searches_path}: {strerror}", searches_path=home.searches_path, strerror=error) from None


def searches(session: Session, *, forget: str | None) -> int:
    """`searches`: the saved ones."""
    home = session.home
    saved = saved_searches(home)
    if forget:
        if forget not in saved:
            raise UsageError("there is no saved search {name}; see: hamkor searches", name=forget)
        forget_subjects(home, forget)
        _write_saved(home, {name: words for name, words in saved.items() if name != forget})
        return 0
    if session.json:
        print_json(saved)
    else:
        table((_("name"), _("search")), [(f"@{name}", words) for name, words in sorted(saved.items())])
    return 0 if saved else 1
