"""The rule for setting a review term: a shorter one takes old records out of searches, a longer one back in."""

from collections.abc import Iterator

from ledger.search.reviews import DAY_MS, MONTH_MS, day_of, terms_of
from node.api.calls.reviews import ReviewRequest
from node.api.request import send
from node.app.core.interaction import QuestionKind
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.rules.common import Rules
from node.text.i18n import _
from node.text.notices import Notice
from protocol.schema import type_names


class RetentionRules(Rules):
    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        term = terms_of(change.type, change.after)
        if term is None or term == terms_of(change.type, change.before) or term[0] not in type_names():
            return
        type_name, months, closed_days = term
        day = day_of(max(0, self.now_ms - months * MONTH_MS - closed_days * DAY_MS))
        request = ReviewRequest(
            agency=self.agency, limit=1, term_type=type_name, term_months=months, term_closed_days=closed_days
        )
        answer = send(self.session, request)
        if type_name == "alert" and (count := answer.get("would_open", 0)):
            text = _("Lapsed alerts that are in force again at once, on every node: {count}")
            yield RuleFinding(Notice(text.format(count=count), is_alarm=True), QuestionKind.REVIEW_TERM)
        if count := answer.get("would_close", 0):
            if type_name == "alert":
                text = _("Alerts from {day} or earlier lapse at once on every node, unless they were reviewed: {count}")
            else:
                text = _("Records from {day} or earlier leave all searches at once, unless they were reviewed: {count}")
            notice = Notice(text.format(day=day, count=count), is_alarm=True)
            yield RuleFinding(notice, QuestionKind.REVIEW_TERM)
