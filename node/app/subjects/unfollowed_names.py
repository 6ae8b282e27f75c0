"""Warns that figures and exports take a name as it is typed, while a look-up also follows the person's other names."""

import re
from collections.abc import Iterable

from node.app.core.session import Session
from node.app.reading.doubts import keeping_coverage
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice
lazy from node.app.reading.discreet_search import open_discreet_search
lazy from node.app.subjects.other_names import is_name_of_group, read_name_query
lazy from node.app.subjects.person_groups import load_groups


def warn_of_unfollowed_names(session: Session, node: Node, query: str) -> list[Notice]:
    """Return a notice if the words of a query are a person who has other names. It asks nothing and names nobody."""
    if sum(":" not in word and bool(re.search(r"[^\W\d]", word)) for word in query.split()) < 2:
        return []
    if (name_query := read_name_query(query)) is None:
        return []
    asks_to_open, session.memory.asks_to_open = session.memory.asks_to_open, False
    try:
        with keeping_coverage(node), open_discreet_search(session, node) as search:
            group = load_groups(search, [name_query.subject]).get(name_query.subject)
    finally:
        session.memory.asks_to_open = asks_to_open
    if group is None or not is_name_of_group(name_query.words, group):
        return []
    similar_names = group.similar.undisputed_names if group.similar else []
    # A similar spelling of the typed name is no other name.
    names = {name.subject for name in similar_names if not name_query.subject.compare(name.subject)}
    names.update(name.subject for name in group.undisputed_names)
    if not names:
        return []
    text = _("Records under this person's other names are NOT included. Other names: {count}.")
    return [Notice(text.format(count=len(names)), command="hamkor find", is_alarm=True, kind="other_name")]


def describe_unfollowed(notices: Iterable[Notice]) -> dict[str, bool]:
    """Return the key to add to the output of --json, or none if that warning is not among these notices."""
    return {"other_names_left_out": True} if any(notice.kind == "other_name" for notice in notices) else {}
