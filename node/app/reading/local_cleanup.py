"""Saved searches and the last plate name people. When the records about those people are erased, these go, too.

After an erasure nobody can tell what a text said. So `find` notes which records had the name that was searched for.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Final

from keys.errors import HamkorError, UsageError
from keys.mark import mark_path
from node.api.calls.erasures import GoneRequest
from node.api.request import send
from node.app.core.interaction import notify
from node.app.core.officer_files import officer_of, own_file, read_own, write_own
from node.app.core.session import Session
from node.client import Node
from node.home import Home
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.codec import Value

_SUBJECTS: Final = "searches.about"  # name of a saved search -> ids
_PLATE_SUBJECTS: Final = "plate_about"  # beside "plate" in the officer's file
_IDS_MAX: Final = 100


def note_subjects(session: Session, query: str, hits: Sequence[Mapping[str, Any]]) -> None:
    """Note which hits have the name, plate or phone in a query, if the query is kept anywhere."""
    if session.past is not None:
        return
    home, seen_path = session.home, own_file(session, "seen")
    saved, seen = [name for name, words in read_own(home.searches_path).items() if words == query], read_own(seen_path)
    if not saved and "plate" not in seen:
        return
    from ledger.search.language.selectors import plate_key
    from ledger.search.personal_words import personal_spans  # imported late: most queries are not kept

    ids: list[Value] = [hit["id"] for hit in hits[:_IDS_MAX] if personal_spans(query, [hit.get("fields")], prose=False)]
    if ids and saved:
        path = home.of_account(_SUBJECTS)
        write_own(path, read_own(path) | dict.fromkeys(saved, ids))
    if ids and "plate" in seen and plate_key(query) == seen["plate"]:
        write_own(seen_path, seen | {_PLATE_SUBJECTS: ids})


def clean_mark(session: Session, node: Node) -> None:
    """Let the mark beside the officer's key hold no text that was erased since they signed it."""
    officer = officer_of(session)
    if officer is None or not mark_path(officer[0]).exists():
        return
    from node.client.marks import forget_erased  # not above: it loads what stores entries

    try:
        forget_erased(node, officer[1].public, officer[0])
    except UsageError:
        return  # a node that was not started again since the upgrade
    except HamkorError as error:
        notify(notice_of(error))


def drop_leftovers(session: Session, node: Node) -> None:
    """Forget what was erased: in the key's mark, in saved searches, and in the last plate."""
    clean_mark(session, node)
    home, seen_path = session.home, own_file(session, "seen")
    seen, subjects = read_own(seen_path), read_own(home.of_account(_SUBJECTS))
    if _are_erased(node, seen.get(_PLATE_SUBJECTS)):
        write_own(seen_path, {name: value for name, value in seen.items() if name not in ("plate", _PLATE_SUBJECTS)})
    gone = {name for name, ids in subjects.items() if _are_erased(node, ids)}
    if gone:
        write_own(
            home.searches_path,
            {name: words for name, words in read_own(home.searches_path).items() if name not in gone},
        )
        forget_subjects(home, *gone)
        text = _("saved searches were dropped, because the records with those names were erased: {names}")
        notify(Notice(text.format(names=", ".join(f"@{name}" for name in sorted(gone)))))


def forget_subjects(home: Home, *names: str) -> None:
    """Forget which records these saved searches were about."""
    subjects = read_own(home.of_account(_SUBJECTS))
    if not subjects.keys().isdisjoint(names):
        write_own(home.of_account(_SUBJECTS), {name: ids for name, ids in subjects.items() if name not in names})


def _are_erased(node: Node, noted: Value) -> bool:
    if not isinstance(noted, list) or not noted:
        return False
    try:
        ids = [bytes.fromhex(str(known)) for known in noted[:_IDS_MAX]]
    except ValueError:
        return False
    return send(node, GoneRequest(ids=ids)) == ids
