"""Counts the people, vehicles and phones that a set of records names."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from node.api.calls.rows import EntryView
from node.app.subjects.identity import Mention, Subject, mentions_in
from node.text.i18n import _
from node.text.labels import code_label, label
from node.text.record_state import event_and_writing_days


@dataclass(frozen=True, slots=True)
class Associate:
    """A subject, and how it occurs in some records."""

    subject: Subject
    count: int  # of the records
    last_day: str
    role: str  # such as "suspect" or "white Chevrolet Cobalt"; "" if no record says
    is_sealed: bool = False  # only sealed records name it

    @property
    def is_name_only(self) -> bool:
        """Whether it is a person without a year of birth, whose records may be about namesakes."""
        return self.subject.kind == "Person" and not self.subject.year


def count_associates(
    records: Iterable[EntryView], mentions_by_id: Mapping[str, Sequence[Mention]] | None = None
) -> list[Associate]:
    """Return the subjects in these records' fields, the most frequent first, and the latest among equals.

    Names are slow to read, so a caller that has the `mentions_in` each record passes them.
    """
    days: dict[Subject, list[str]] = {}
    roles: dict[Subject, str] = {}
    in_plain: set[Subject] = set()
    # The latest description counts.
    for record in sorted(records, key=lambda record: (record["time_ms"], record["id"])):
        mentions = mentions_by_id[record["id"]] if mentions_by_id else mentions_in(record["fields"])
        day = event_and_writing_days(record)[0]
        for subject, mention in {mention.subject: mention for mention in mentions}.items():
            days.setdefault(subject, []).append(day)
            in_plain.update(() if record.get("sealed") else [subject])
            roles[subject] = describe_subject(record, mention) or roles.get(subject) or _describe_tie(mention)
    associates = [
        Associate(subject, len(seen), max(seen), roles[subject], subject not in in_plain)
        for subject, seen in days.items()
    ]
    return sorted(associates, key=lambda associate: (associate.count, associate.last_day), reverse=True)


def describe_subject(record: EntryView, mention: Mention) -> str:
    """Return what a subject's own record says of it in a few words; "" for any other record."""
    describing_fields = {"plate": ("colour", "make", "model"), "msisdn": ("operator",), "names": ("role",)}
    fields = record["fields"]
    return " ".join(
        code_label(name, fields[name]) for name in describing_fields.get(mention.field, ()) if name in fields
    )


def _describe_tie(mention: Mention) -> str:
    if mention.field == "suspects":
        return _("suspect")
    return label(mention.field) if mention.field in ("owner", "holder") else ""
