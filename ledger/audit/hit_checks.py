"""With a key of an agency's desk: whether it asked what its officers wanted, and answered what it knew (SPEC.md 20.4).

A fault is shown by entries that are here: a question that is not its target's, or a hit that a node knew of and left
out. What rests on an entry being absent is a note, since it may be erased or not have reached this copy yet.
Cost: 0.4 ms for each form that was asked; for each code name of another desk as much, and 1 us with each salt.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from functools import reduce
from operator import or_
from typing import Final, NamedTuple

from keys.code_names import POINT_BYTES
from keys.translatable import told
from ledger.audit.desk_papers import DeskPapers, SaidAt
from ledger.audit.finding import Findings, short
from protocol.entry import EntryId
from protocol.hit import (
    KEEP,
    PROOF_BYTES,
    SILENT,
    TAG_BYTES,
    Inquirer,
    Progress,
    QuestionBody,
    Response,
    TargetBody,
    cut,
)
from protocol.limits import ASKED_MS
from protocol.question import DeskKey, item_tagger, open_box, proof_of_hit

_OFFICER_MEASURE: Final = 200  # selectors a day
_TOLD_MS: Final = 28 * ASKED_MS  # so long after the end of a question or target, a hit is owed


class _Meeting(NamedTuple):
    """Another desk's question has an item for a kept target. stood: both did at one time."""

    target: EntryId
    proof: bytes
    caller: Inquirer
    stood: bool


def check_hits(papers: DeskPapers, findings: Findings) -> dict[str, object]:
    """Report what is wrong, and return the report's part: who asked what and why, and at the desk all counts."""
    check, view = _Check(papers, findings), dict[str, object]()
    if papers.is_at_desk:
        check.questions()
        check.measures()
        check.responses()
        view |= {"replies": check.replies(), "asked": _asked(papers)}
    order = sorted(papers.targets, key=lambda known: (papers.targets[known][0].time_ms, known))
    return view | ({"targets": [check.row(known) for known in order]} if order else {})


class _Check:
    def __init__(self, papers: DeskPapers, findings: Findings) -> None:
        self._papers, self._findings = papers, findings
        self._made: dict[EntryId, list[tuple[SaidAt, QuestionBody]]] = defaultdict(list)  # own questions, by target
        self._askers: dict[EntryId, set[str]] = defaultdict(set)

    def questions(self) -> None:
        """Each question of the desk is made again from its target."""
        papers = self._papers
        by_tag = {(name, key.tag(known)): known for name, key in papers.keys.items() for known in papers.targets}
        for at, question in papers.questions.values():
            known = by_tag.get((question.key, question.tag))
            if at.by != papers.agency:
                continue
            if known is None:
                self._unfounded(at, told("a question for which no officer's target is here"))
            elif _is_made_of(question, papers.keys[question.key], *papers.targets[known]):
                self._made[known].append((at, question))
            else:
                found = told("a question that differs from its target {target}", target=short(known))
                self._fault(at, found, told("the desk asked something else than its officer did"))

    def measures(self) -> None:
        """What takes a second person has had one."""
        spent = Counter[tuple[str, int]]()
        for known, made in sorted(self._made.items()):
            (written, target), first = self._papers.targets[known], min((at for at, _ in made), key=_time_of)
            if not self._papers.seconds(known):
                spent[written.by, first.time_ms // ASKED_MS] += len(target.selectors)
                if target.mode == SILENT or spent[written.by, first.time_ms // ASKED_MS] > _OFFICER_MEASURE:
                    found = told("a question about {target} that needs a second person", target=short(known))
                    self._unfounded(first, found)

    def responses(self) -> None:
        """A unit is told to call whoever has proved a hit, and nobody else."""
        for known in sorted(self._made):
            for at, row in self._papers.responses.get(known, ()):
                if row.agency != self._papers.agency:
                    self._response(at, row)

    def _response(self, at: SaidAt, row: Response) -> None:
        mask, proved = int.from_bytes(row.mask, "little"), [*self._proved(row.target, row.agency)]
        if mask & ~reduce(or_, (bits for _, bits in proved), 0):
            self._unfounded(at, told("it says to call {agency}, whose proof is not here", agency=row.agency))
        done = [bits for progress, bits in proved if progress == row.progress == Progress.DONE]
        if len(self._made[row.target]) == 1 and done and all(bits & ~mask for bits in done):
            found = told("it leaves out that {agency} has a hit on {id}", agency=row.agency, id=short(row.target))
            self._fault(at, found, told("the desk hid a hit"))

    def replies(self) -> dict[str, int]:
        """The desk's proofs are those of the targets that it kept. Returns how many questions it answered, and hit."""
        papers, meetings, count, hits = self._papers, self._meetings(), 0, 0
        for known, (asked, question) in sorted(papers.questions.items()):
            rows = [(at, row) for at, row in papers.replies.get(known, ()) if at.by == papers.agency != asked.by]
            met = [one for one in meetings.get(known, ()) if papers.targets[one.target][1].mode == KEEP]
            given = {proof: at for at, row in rows for proof in cut(row.proofs, PROOF_BYTES) if any(proof)}
            count, hits = count + any(row.progress >= Progress.PARTLY for _, row in rows), hits + bool(given)
            for at in sorted({given[proof] for proof in given.keys() - {one.proof for one in met}}):
                self._unfounded(at, told("it claims a hit on {id} with no target that is here", id=short(known)))
            done = [at for at, row in rows if row.progress == Progress.DONE]
            for target in sorted({one.target for one in met if one.stood and one.proof not in given}) if done else ():
                end_ms = min(papers.until_ms(target), question.until_ms) + _TOLD_MS
                if in_time := [at for at in done if at.time_ms < end_ms]:
                    self._untold(in_time, known, target)
        return {"count": count, "hits": hits}

    def row(self, known: EntryId) -> dict[str, object]:
        """A target, as the report has it."""
        at, target = self._papers.targets[known]
        return {
            "id": known.hex(),
            "time_ms": at.time_ms,
            "by": at.by,
            "selectors": [one.text for one in target.selectors],
            "forms": list(target.masks()),
            "mode": "silent" if target.mode == SILENT else target.mode,
            "why": target.why,
            "record": target.record and target.record.hex(),
            "until_ms": self._papers.until_ms(known),
            "agreed": self._papers.seconds(known),
            "askers": sorted(self._askers.get(known, ())),
            "calls": sorted({row.agency for _, row in self._papers.responses.get(known, ()) if any(row.mask)}),
        }

    def _proved(self, known: EntryId, agency: str) -> Iterator[tuple[Progress, int]]:
        """Each reply of that agency about a target, with the selectors that it proves."""
        target = self._papers.targets[known][1]
        for asked, question in self._made[known]:
            key = self._papers.keys[question.key]
            for row in (row for at, row in self._papers.replies.get(asked.id, ()) if at.by == agency):
                bits, proofs = 0, set(cut(row.proofs, PROOF_BYTES))
                for form, mask in target.masks().items() if any(row.proofs) and target.mode != SILENT else ():
                    bits |= mask if proof_of_hit(key.code_name(form), question.tag) in proofs else 0
                yield row.progress, bits

    def _code_names(self) -> dict[tuple[str, bytes], list[tuple[bytes, EntryId]]]:
        """By other desk and key, the code names of the kept targets. Where its points disagree, none is sure."""
        found = defaultdict[tuple[str, bytes, EntryId, int], set[bytes | None]](set)
        for known, made in self._made.items():
            forms = list(self._papers.targets[known][1].masks())
            for asked, question in made:
                key, rows = self._papers.keys[question.key], self._papers.points.get(asked.id, ())
                for agency, name, points in {(at.by, row.key, row.points) for at, row in rows if question.blinds}:
                    for index, (form, point) in enumerate(zip(forms, cut(points, POINT_BYTES), strict=False)):
                        found[agency, name, known, index].add(key.unblind(question.tag, index, form, point))
        names = defaultdict[tuple[str, bytes], list[tuple[bytes, EntryId]]](list)
        for (agency, name, known, _), said in found.items():
            names[agency, name] += [(one, known) for one in said if one is not None and len(said) == 1]
        return names

    def _meetings(self) -> dict[EntryId, list[_Meeting]]:
        """By question of another desk, the kept targets that it asks about."""
        papers, names, meetings = self._papers, self._code_names(), defaultdict[EntryId, list[_Meeting]](list)
        salted = defaultdict[tuple[str, bytes, bytes], defaultdict[bytes, list[tuple[EntryId, int]]]](
            lambda: defaultdict(list)
        )
        for known, (at, question) in papers.questions.items():
            for index, item in enumerate(question.items):
                salted[at.by, question.key, question.salt][item[:TAG_BYTES]].append((known, index))
        for (agency, key, salt), items in salted.items():
            tagged = item_tagger(salt)
            for name, target in names.get((agency, key), ()):
                for known, index in items.get(tagged(name), ()):
                    question, from_ms = papers.questions[known][1], papers.targets[target][0].time_ms
                    stood = max(from_ms, question.from_ms) < min(papers.until_ms(target), question.until_ms)
                    if (caller := open_box(question, index, name)) is not None:
                        meetings[known].append(_Meeting(target, proof_of_hit(name, question.tag), caller, stood))
                        self._askers[target].update([f"{caller.name} ({agency})"] if stood else [])
        return meetings

    def _untold(self, done: list[SaidAt], question: EntryId, target: EntryId) -> None:
        """A node that says "done" has the code names of all targets whose questions it wrote or named before."""
        knew = [at for at, _ in (*self._made[target], *self._papers.askings.get(target, ()))]
        hiding = [at for at in done if any(one.author == at.author and one.seq < at.seq for one in knew)]
        found = told(
            "it leaves out that {question} asks about the kept target {target}",
            question=short(question),
            target=short(target),
        )
        if hiding:
            self._fault(hiding[0], found, told("the desk hid a hit"))
        else:
            means = told("the desk may have learnt of the target later; its next round must tell")
            self._findings.note("hit", done[0].author, done[0].seq, done[0].id, found, means)

    def _fault(self, at: SaidAt, found: str, means: str) -> None:
        self._findings.fault("hit", at.author, at.seq, at.id, found, "", means)

    def _unfounded(self, at: SaidAt, found: str) -> None:
        means = told("what it rests on was erased or has not come; if not, the desk acted on its own")
        self._findings.note("hit", at.author, at.seq, at.id, found, means)


def _is_made_of(question: QuestionBody, key: DeskKey, at: SaidAt, target: TargetBody) -> bool:
    """Whether it has the target's time, forms and reason. The officer's name and unit may have changed since."""
    caller = open_box(question, 0, key.code_name(next(iter(target.masks())))) or Inquirer("-", "", "", "", b"")
    said = caller._replace(phone=target.phone, why=target.why, words=key.words(question.tag))
    made = key.question(target, said, question.tag, question.salt, at.time_ms)
    if target.mode == SILENT:  # nobody opens its box
        tags = [[item[:TAG_BYTES] for item in one.items] for one in (made, question)]
        return tags[0] == tags[1] and (made.blinds, made.from_ms) == (question.blinds, question.from_ms)
    return made == question


def _asked(papers: DeskPapers) -> dict[str, dict[str, int]]:
    """By agency: its questions that are open here, and their items."""
    found: dict[str, dict[str, int]] = {}
    for at, question in papers.questions.values():
        counts = found.setdefault(at.by, {"questions": 0, "once": 0, "kept": 0})
        counts["questions"] += 1
        counts["kept" if question.blinds else "once"] += len(question.items)
    return found


def _time_of(at: SaidAt) -> int:
    return at.time_ms
