"""Checks, with a key of an agency's desk, that the desk asked what its officers wanted and reported every hit.

See SPEC.md 20.4. A fault must be shown by entries that are present: a question that differs from its target, or a hit
that a node knew of and left out. A finding that rests on an absent entry is only a note, because the entry may have
been erased or may not have reached this copy yet.

Cost: 0.4 ms for each form that was asked about. Each code name of another desk costs the same, plus 1 us per salt.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from functools import reduce
from operator import or_
from typing import Final, NamedTuple

from keys.code_names import POINT_BYTES
from keys.translatable import translatable
from ledger.audit.desk_papers import AuditedHitMessages, HitEntryOrigin
from ledger.audit.finding import Findings, short
from protocol.entry import EntryId
from protocol.hit import (
    KEEP,
    PROOF_BYTES,
    SILENT,
    TAG_BYTES,
    DeskReply,
    Inquirer,
    Progress,
    QuestionBody,
    Response,
    TargetBody,
    split_bytes,
)
from protocol.limits import ASKED_MS
from protocol.question import DeskKey, item_tagger, open_box, proof_of_hit

_OFFICER_QUOTA: Final = 200  # selectors per day that an officer may ask about without a second person
# a hit must be reported until this long after the question or target has ended
_REPORT_WINDOW_MS: Final = 28 * ASKED_MS


class _Match(NamedTuple):
    """An item in another desk's question that matches a kept target. `overlapped`: both were active at one time."""

    target: EntryId
    proof: bytes
    caller: Inquirer
    overlapped: bool


def _collect_claimed_proofs(replies: list[tuple[HitEntryOrigin, DeskReply]]) -> dict[bytes, HitEntryOrigin]:
    """Return each proof of a hit in these replies, with the last reply that has it. A proof of zeros claims nothing."""
    return {
        proof: origin for origin, reply in replies for proof in split_bytes(reply.proofs, PROOF_BYTES) if any(proof)
    }


def check_hits(papers: AuditedHitMessages, findings: Findings) -> dict[str, object]:
    """Report the desk's faults, and return the report's section on hits.

    It lists the targets, with who asked and why. The checks and the counts need a key of the desk itself.
    """
    audit, view = _DeskAudit(papers, findings), dict[str, object]()
    if papers.is_at_desk:
        audit.check_questions()
        audit.check_approvals()
        audit.check_responses()
        view |= {"replies": audit.check_replies(), "asked": _count_questions(papers)}
    target_ids = sorted(papers.targets, key=lambda target_id: (papers.targets[target_id][0].time_ms, target_id))
    return view | ({"targets": [audit.describe_target(target_id) for target_id in target_ids]} if target_ids else {})


class _DeskAudit:
    """The checks of one desk. Call `check_questions` first: the others use the questions that it matches to targets."""

    def __init__(self, papers: AuditedHitMessages, findings: Findings) -> None:
        self._papers, self._findings = papers, findings
        # this desk's questions, by target
        self._own_questions: dict[EntryId, list[tuple[HitEntryOrigin, QuestionBody]]] = defaultdict(list)
        self._askers: dict[EntryId, set[str]] = defaultdict(set)

    def check_questions(self) -> None:
        """Rebuild each of the desk's questions from its target, and report those that differ or have no target."""
        papers = self._papers
        by_tag = {
            (name, key.tag(target_id)): target_id for name, key in papers.keys.items() for target_id in papers.targets
        }
        for origin, question in papers.questions.values():
            target_id = by_tag.get((question.key, question.tag))
            if origin.by != papers.agency:
                continue
            if target_id is None:
                self._note_unfounded(
                    origin, translatable("a question with no matching officer's target in this source")
                )
            elif _matches_target(question, papers.keys[question.key], *papers.targets[target_id]):
                self._own_questions[target_id].append((origin, question))
            else:
                observed = translatable("a question that differs from its target {target}", target=short(target_id))
                self._report_fault(origin, observed, translatable("the desk did not ask what its officer asked"))

    def check_approvals(self) -> None:
        """Note each target that was asked about without a second person although it is silent or over the quota."""
        selector_counts = Counter[tuple[str, int]]()
        for target_id, questions in sorted(self._own_questions.items()):
            if self._papers.seconds(target_id):
                continue
            target_origin, target = self._papers.targets[target_id]
            first_question = min((origin for origin, _ in questions), key=_get_time_ms)
            officer_and_day = target_origin.by, first_question.time_ms // ASKED_MS
            selector_counts[officer_and_day] += len(target.selectors)
            if target.mode == SILENT or selector_counts[officer_and_day] > _OFFICER_QUOTA:
                observed = translatable(
                    "a question about {target} that needs a second person's approval", target=short(target_id)
                )
                self._note_unfounded(first_question, observed)

    def check_responses(self) -> None:
        """Check that the desk told its units to call each agency that proved a hit, and no other."""
        for target_id in sorted(self._own_questions):
            for origin, response in self._papers.responses.get(target_id, ()):
                if response.agency != self._papers.agency:
                    self._check_response(origin, response)

    def _check_response(self, origin: HitEntryOrigin, response: Response) -> None:
        """Check one response to a unit against the proofs in the other agency's replies."""
        mask = int.from_bytes(response.mask, "little")
        proved = [*self._iter_proved_hits(response.target, response.agency)]
        if mask & ~reduce(or_, (bits for _, bits in proved), 0):
            self._note_unfounded(
                origin,
                translatable(
                    "the desk says to call {agency}, but that agency's proof is missing", agency=response.agency
                ),
            )
        final_hits = [bits for progress, bits in proved if progress == response.progress == Progress.DONE]
        if len(self._own_questions[response.target]) == 1 and final_hits and all(bits & ~mask for bits in final_hits):
            observed = translatable(
                "the desk does not report that {agency} has a hit on {id}",
                agency=response.agency,
                id=short(response.target),
            )
            self._report_fault(origin, observed, translatable("the desk hid a hit"))

    def check_replies(self) -> dict[str, int]:
        """Check that the proofs in the desk's replies are exactly those of its kept targets.

        Returns how many questions the desk answered ("count"), and on how many it claimed a hit ("hits").
        """
        papers = self._papers
        matches = self._find_matches()
        answered_count = hit_count = 0
        for question_id, (question_origin, question) in sorted(papers.questions.items()):
            replies = [
                (origin, reply)
                for origin, reply in papers.replies.get(question_id, ())
                if origin.by == papers.agency != question_origin.by
            ]
            kept_matches = [
                match for match in matches.get(question_id, ()) if papers.targets[match.target][1].mode == KEEP
            ]
            claimed_proofs = _collect_claimed_proofs(replies)
            answered_count += any(reply.progress >= Progress.PARTLY for _, reply in replies)
            hit_count += bool(claimed_proofs)

            unfounded_proofs = claimed_proofs.keys() - {match.proof for match in kept_matches}
            for origin in sorted({claimed_proofs[proof] for proof in unfounded_proofs}):
                observed = translatable(
                    "the desk claims a hit on {id}, but this source has no such target", id=short(question_id)
                )
                self._note_unfounded(origin, observed)

            final_replies = [origin for origin, reply in replies if reply.progress == Progress.DONE]
            if not final_replies:
                continue
            omitted_targets = {
                match.target for match in kept_matches if match.overlapped and match.proof not in claimed_proofs
            }
            for target in sorted(omitted_targets):
                end_ms = min(papers.until_ms(target), question.until_ms) + _REPORT_WINDOW_MS
                if in_time := [origin for origin in final_replies if origin.time_ms < end_ms]:
                    self._report_omitted_hit(in_time, question_id, target)
        return {"count": answered_count, "hits": hit_count}

    def describe_target(self, target_id: EntryId) -> dict[str, object]:
        """Return the report's row for one target."""
        origin, target = self._papers.targets[target_id]
        responses = self._papers.responses.get(target_id, ())
        calling_agencies = {response.agency for _, response in responses if any(response.mask)}
        return {
            "id": target_id.hex(),
            "time_ms": origin.time_ms,
            "by": origin.by,
            "selectors": [selector.text for selector in target.selectors],
            "forms": list(target.masks()),
            "mode": "silent" if target.mode == SILENT else target.mode,
            "why": target.why,
            "record": target.record and target.record.hex(),
            "until_ms": self._papers.until_ms(target_id),
            "agreed": self._papers.seconds(target_id),
            "askers": sorted(self._askers.get(target_id, ())),
            "calls": sorted(calling_agencies),
        }

    def _iter_proved_hits(self, target_id: EntryId, agency: str) -> Iterator[tuple[Progress, int]]:
        """Yield (progress, bit mask of the selectors with a proved hit) for each reply of `agency` about a target."""
        target = self._papers.targets[target_id][1]
        for question_origin, question in self._own_questions[target_id]:
            key = self._papers.keys[question.key]
            for origin, reply in self._papers.replies.get(question_origin.id, ()):
                if origin.by != agency:
                    continue
                bits = 0
                proofs = set(split_bytes(reply.proofs, PROOF_BYTES))
                if any(reply.proofs) and target.mode != SILENT:
                    for form, mask in target.masks().items():
                        if proof_of_hit(key.code_name(form), question.tag) in proofs:
                            bits |= mask
                yield reply.progress, bits

    def _compute_code_names(self) -> dict[tuple[str, bytes], list[tuple[bytes, EntryId]]]:
        """Return (code name, target id) for the kept targets, by the other desk's agency and key name.

        A form for which that desk sent conflicting points gets no code name.
        """
        candidates = defaultdict[tuple[str, bytes, EntryId, int], set[bytes | None]](set)
        for target_id, questions in self._own_questions.items():
            forms = list(self._papers.targets[target_id][1].masks())
            for question_origin, question in questions:
                key, evaluations = self._papers.keys[question.key], self._papers.points.get(question_origin.id, ())
                for agency, key_name, points in {
                    (origin.by, evaluation.key, evaluation.points)
                    for origin, evaluation in evaluations
                    if question.blinds
                }:
                    for index, (form, point) in enumerate(zip(forms, split_bytes(points, POINT_BYTES), strict=False)):
                        candidates[agency, key_name, target_id, index].add(
                            key.unblind(question.tag, index, form, point)
                        )
        code_names = defaultdict[tuple[str, bytes], list[tuple[bytes, EntryId]]](list)
        for (agency, key_name, target_id, _), unblinded in candidates.items():
            code_names[agency, key_name] += [
                (code_name, target_id) for code_name in unblinded if code_name is not None and len(unblinded) == 1
            ]
        return code_names

    def _find_matches(self) -> dict[EntryId, list[_Match]]:
        """Return the matches with this desk's kept targets, by the id of the other desk's question.

        Also records who asked about each target, for the report.
        """
        papers, code_names, matches = self._papers, self._compute_code_names(), defaultdict[EntryId, list[_Match]](list)
        items_by_salt = defaultdict[tuple[str, bytes, bytes], defaultdict[bytes, list[tuple[EntryId, int]]]](
            lambda: defaultdict(list)
        )
        for question_id, (origin, question) in papers.questions.items():
            for index, item in enumerate(question.items):
                items_by_salt[origin.by, question.key, question.salt][item[:TAG_BYTES]].append((question_id, index))
        for (agency, key_name, salt), items in items_by_salt.items():
            tag_of = item_tagger(salt)
            for code_name, target in code_names.get((agency, key_name), ()):
                for question_id, index in items.get(tag_of(code_name), ()):
                    question, from_ms = papers.questions[question_id][1], papers.targets[target][0].time_ms
                    overlapped = max(from_ms, question.from_ms) < min(papers.until_ms(target), question.until_ms)
                    if (caller := open_box(question, index, code_name)) is not None:
                        matches[question_id].append(
                            _Match(target, proof_of_hit(code_name, question.tag), caller, overlapped)
                        )
                        self._askers[target].update([f"{caller.name} ({agency})"] if overlapped else [])
        return matches

    def _report_omitted_hit(self, final_replies: list[HitEntryOrigin], question: EntryId, target: EntryId) -> None:
        """Report that the desk's `final_replies` to `question` left out a hit on `target`.

        It is a fault if the replying node had earlier written or named a question for the target, because a node that
        says "done" has the code names of all such targets. Otherwise it is a note.
        """
        evidence = [origin for origin, _ in (*self._own_questions[target], *self._papers.askings.get(target, ()))]

        def follows_evidence(reply: HitEntryOrigin) -> bool:
            return any(earlier.author == reply.author and earlier.seq < reply.seq for earlier in evidence)

        knowing_replies = [origin for origin in final_replies if follows_evidence(origin)]
        observed = translatable(
            "the desk does not report that {question} asks about the watched target {target}",
            question=short(question),
            target=short(target),
        )
        if knowing_replies:
            self._report_fault(knowing_replies[0], observed, translatable("the desk hid a hit"))
        else:
            means = translatable(
                "the desk may have learned of the target later; it must report the hit in its next round"
            )
            self._findings.note(
                "hit", final_replies[0].author, final_replies[0].seq, final_replies[0].id, observed, means
            )

    def _report_fault(self, origin: HitEntryOrigin, observed: str, means: str) -> None:
        """Report a fault of kind `hit` at the entry `origin`."""
        self._findings.fault("hit", origin.author, origin.seq, origin.id, observed, "", means)

    def _note_unfounded(self, origin: HitEntryOrigin, observed: str) -> None:
        """Note that the entry `origin` depends on another entry that is not in the source."""
        means = translatable(
            "the entry that it depends on was erased or has not arrived; otherwise the desk acted without authority"
        )
        self._findings.note("hit", origin.author, origin.seq, origin.id, observed, means)


def _matches_target(question: QuestionBody, key: DeskKey, origin: HitEntryOrigin, target: TargetBody) -> bool:
    """Return True if `question` is what the desk should have made of `target`, with its time, forms and reason.

    The officer's name and unit are not compared, because they may have changed since.
    """
    caller = open_box(question, 0, key.code_name(next(iter(target.masks())))) or Inquirer("-", "", "", "", b"")
    inquirer = caller._replace(phone=target.phone, why=target.why, words=key.words(question.tag))
    rebuilt = key.question(target, inquirer, question.tag, question.salt, origin.time_ms)
    if target.mode == SILENT:  # nobody can open a silent question's box
        tags = [[item[:TAG_BYTES] for item in body.items] for body in (rebuilt, question)]
        return tags[0] == tags[1] and (rebuilt.blinds, rebuilt.from_ms) == (question.blinds, question.from_ms)
    return rebuilt == question


def _count_questions(papers: AuditedHitMessages) -> dict[str, dict[str, int]]:
    """Return, per agency, how many of its questions were decrypted, and their numbers of one-time and kept items."""
    totals: dict[str, dict[str, int]] = {}
    for origin, question in papers.questions.values():
        counts = totals.setdefault(origin.by, {"questions": 0, "once": 0, "kept": 0})
        counts["questions"] += 1
        counts["kept" if question.blinds else "once"] += len(question.items)
    return totals


def _get_time_ms(origin: HitEntryOrigin) -> int:
    return origin.time_ms
