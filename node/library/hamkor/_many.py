"""Many records, and the changes that can be made to all of them at once."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from hamkor._results import Changed
from hamkor._values import Fields, Risks, check_text, read_fields, to_corrections
from node.app.core.session import Session
from node.app.many import actions

type Run = Callable[[str, Callable[[Session], actions.ManyAction], Risks], Changed]


@dataclass(frozen=True, slots=True)
class Many:
    """What `Client.many` returns. Each method can be repeated after a crash, and signs nothing twice."""

    _run: Run

    def fix(self, fields: Fields, *, allow: Risks = ()) -> Changed:
        """Set these fields; None removes one. On other agencies' records, this makes proposals."""
        return self._run(
            "fix", lambda session: actions.setting(session, read_fields(session, fields, to_corrections)), allow
        )

    def tag(self, *add: str, remove: Sequence[str] = (), allow: Risks = ()) -> Changed:
        """Add and remove tags."""
        added, removed = _check_tags(add), _check_tags([remove] if isinstance(remove, str) else remove)
        return self._run("tag", lambda session: actions.tagging(session, added, removed), allow)

    def link(self, to: str, relation: str = "related", *, remove: bool = False, allow: Risks = ()) -> Changed:
        """Link each record to another, or remove those links. "part_of" puts them into a case."""
        other, name = check_text("to", to), check_text("relation", relation)
        return self._run("link", lambda session: actions.linking(session, other, name, remove=bool(remove)), allow)

    def retract(self, reason: str, *, allow: Risks = ()) -> Changed:
        """Take the records back."""
        return self._run("retract", lambda session: actions.retracting(session, check_text("reason", reason)), allow)

    def accept(self, *, allow: Risks = ()) -> Changed:
        """Accept these proposals, or the only one of each record."""
        return self._run("accept", lambda session: actions.answering(session, None), allow)

    def decline(self, reason: str = "", *, allow: Risks = ()) -> Changed:
        """Decline them."""
        return self._run("accept", lambda session: actions.answering(session, check_text("reason", reason)), allow)


def _check_tags(tags: Sequence[str]) -> list[str]:
    return [check_text("tag", tag) for tag in tags]
