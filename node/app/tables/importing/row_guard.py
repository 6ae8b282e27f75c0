"""Decides which rows of an import may be signed. An error, or a risk that nobody accepts, refuses only its own row."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain

from keys.errors import UsageError
from node.app.core.interaction import RISKS, QuestionKind, Unranked, choose, is_accepted_unasked, with_flag
from node.app.core.session import Session
from node.app.forms.value_doubts import describe_fraction
from node.app.tables.cell_question import CellQuestion
from node.app.tables.importing.changed_rows import Correction
from node.app.tables.importing.checked_rows import NewRow
from node.app.tables.importing.doubtful_cells import doubt_cells, may_be_thousands
from node.app.tables.importing.item_remarks import doubt_own_lots, doubt_remark, doubt_second_weighing
from node.app.tables.importing.read_rows import ReadRow
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.importing.row_changes import Step, list_correcting_steps, read_row_steps, to_record
from node.app.tables.table_rows import Table
from node.app.writing.change import CommandNames
from node.app.writing.findings import RuleFinding
from node.app.writing.path import WriteBatch, list_obstacles
from node.app.writing.read import step_draft
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


class RowGuard:
    """Guards the rows of one plan.

    Without `may_ask`, a person is to see the preview first. Their questions are then only listed among the `doubts`.
    """

    def __init__(
        self, session: Session, table: Table | None, reader: RecordReader, readers: Sequence[str], *, may_ask: bool
    ) -> None:
        self._session, self._reader, self._readers, self._may_ask = session, reader, [*readers], may_ask
        self._batch = WriteBatch()
        item_plans = table.columns.items if table else ()
        self._amount_columns = [amount.column for amount, _substance, _unit in item_plans if amount.column]
        plans = table.columns.plans if table else ()
        self._mass_columns = {plan.source.field: plan.column for plan in plans if plan.source.field.endswith("_g")}
        self._previous_fields: Mapping[str, Value] = {}
        self.unfinished_line = 0  # the last row, if it has no line end and would change or end a record
        self.doubts: list[tuple[int, str]] = []  # by line, about the rows that are signed all the same
        self.has_questions = False

    def find_refusals(self, rows: Sequence[tuple[ReadRow, NewRow | Correction]]) -> dict[int, Notice]:
        """Return, by line, why some of these new and changed rows must not be signed."""
        obstacles = self._list_obstacles([planned for _source, planned in rows])
        refusals = {}
        for source, planned in rows:
            findings = [*obstacles[source.line], *self._doubt_values(planned)]
            if reason := self._find_refusal(source, findings):
                refusals[source.line] = reason
            else:
                # The write path says how a target is read. Any other doubt is in the preview, and is not said again.
                doubts = [finding.notice for finding in findings if finding.notice.kind != "target"]
                self.doubts += [(source.line, doubt.text) for doubt in doubts]
                self._session.accepted_warnings.update(
                    one.notice for one in findings if one.notice in doubts and one.kind not in RISKS
                )
        return refusals

    def _list_obstacles(self, rows: Sequence[NewRow | Correction]) -> dict[int, list[RuleFinding]]:
        obstacles, steps = defaultdict[int, list[RuleFinding]](list), list[Step]()
        new_rows = [new for new in rows if isinstance(new, NewRow)]
        lines, changes = [new.row.line for new in new_rows], [to_record(new, self._readers) for new in new_rows]
        for correction in (row for row in rows if isinstance(row, Correction)):
            own_steps = [*list_correcting_steps(correction, {})][: None if correction.values else -1]
            try:
                for _record, name, fields in own_steps:
                    step_draft(correction.facts.target, name, fields)
            except UsageError as error:
                obstacles[correction.row.line].append(RuleFinding.refusal(error))
            else:
                steps += own_steps
                lines += [correction.row.line] * len(own_steps)
        changes += read_row_steps(self._session, self._reader, steps, CommandNames(readers=self._readers))
        for line, findings in zip(lines, list_obstacles(self._session, changes, self._batch), strict=True):
            obstacles[line] += (finding for finding in findings if finding not in obstacles[line])
        return obstacles

    def _doubt_values(self, planned: NewRow | Correction) -> Iterator[RuleFinding]:
        """Yield what only a table can get wrong."""
        fields, before = planned.row.fields, {} if isinstance(planned, NewRow) else planned.facts.values
        if planned.row.line == self.unfinished_line:
            text = _("the file ends in this row without a line end, so the row may have been cut off")
            yield RuleFinding(Notice(text), QuestionKind.CUT_OFF)
        for name, column in self._mass_columns.items():
            mass = str(fields.get(name))
            if column and fields.get(name) != before.get(name) and may_be_thousands(mass, [column]):
                yield RuleFinding(Notice(describe_fraction(mass)), QuestionKind.AMOUNT)
        if "items" in fields and fields["items"] != before.get("items"):
            texts = chain(
                doubt_remark(fields),
                doubt_own_lots(fields),
                doubt_cells(fields, self._amount_columns),
                doubt_second_weighing(self._previous_fields, fields),
            )
            yield from (RuleFinding(Notice(text), QuestionKind.AMOUNT) for text in texts)
        self._previous_fields = fields

    def _find_refusal(self, source: ReadRow, findings: Sequence[RuleFinding]) -> Notice | None:
        if error := next((finding.notice for finding in findings if finding.error), None):
            return error
        session = self._session
        for kind, warning in ((finding.kind, finding.notice) for finding in findings if finding.kind in RISKS):
            if warning in session.accepted_warnings or is_accepted_unasked(session, kind):
                continue
            if not session.is_answering:
                return with_flag(kind, warning)
            if not self._may_ask:
                self.has_questions = True
            elif not self._ask(source, warning):
                return warning
            else:
                session.accepted_warnings.add(warning)
        return None

    def _ask(self, source: ReadRow, warning: Notice) -> bool:
        text = _("line {line}: {reason}").format(line=source.line, reason=warning.text)
        question = CellQuestion(text, line=source.line, cells=source.cells)
        options, choices = Unranked([_("sign it as it is"), _("leave it out")]), self._session.memory.choices
        if (key := (warning.text, options)) not in choices:
            choices[key] = choose(question, options)
        return choices[key] == 0
