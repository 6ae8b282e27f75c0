"""Tells an alert's writer how its targets are understood."""

from collections.abc import Container, Iterator, Sequence

from node.app.core.interaction import QuestionKind
from node.app.writing.findings import RuleFinding
from node.text.i18n import _
from node.text.notices import Notice
lazy from ledger.search.language.target_doubts import denies_target
lazy from node.text.targets import describe_target


def explain_targets(known: Container[str], targets: Sequence[str]) -> Iterator[RuleFinding]:
    """Say how each target that is not `known` already is understood, and ask about one that is unclear."""
    for target in (target for target in targets if target not in known):
        meaning, doubt = describe_target(target)
        text = _("Target «{target}»: {meaning}.").format(target=target, meaning=meaning)
        notice = Notice(f"{text} {doubt}".rstrip(), kind="target", is_detail=not doubt)
        yield RuleFinding(notice, QuestionKind.READING if doubt else None, is_yes_usual=not denies_target(target))
