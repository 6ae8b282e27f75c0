"""Decides what a desk writes next, from the stored entries and the time (SPEC.md 20.4).

    1. a `naming` entry with a new secret, if the desk has no usable key
    2. else questions about the targets that may be asked about
    3. else answers to other desks (`answers.py`), and reports to its own units (`reports.py`)

The caller seals and signs what is due, feeds the entries back through `papers.take`, and asks again. Asking changes
nothing: what is due stays due until an entry for it is fed back.
"""

from collections import defaultdict
from collections.abc import Iterator
from itertools import count
from typing import Final

from keys.entropy import Entropy
from keys.sealing import SECRET_BYTES, Secret
from ledger.hits.answers import Answerer
from ledger.hits.letters import OutgoingHitMessage, day_of
from ledger.hits.matching import Matcher
from ledger.hits.papers import HitMessages, OwnTarget
from ledger.hits.reports import Reporter
from protocol.compartment import Grantee
from protocol.entry import EntryId
from protocol.hit import NamingBody, Progress
from protocol.question import DeskKey

OFFICER_QUOTA: Final = 200  # daily quota of selectors for one officer
KEY_LIFETIME_MS: Final = 365 * 86_400_000
_FORMS_AT_ONCE: Final = 500  # 0.2 s
_SALTS: Final = 4  # how many salts a day's questions are spread over


class DeskWorker:
    """Does the work of one agency's desk.

    `officer_quota` is how many selectors one officer may ask about in a day. Other desks apply their own quotas,
    whatever this one is.
    """

    def __init__(self, papers: HitMessages, officer_quota: int = OFFICER_QUOTA) -> None:
        self.papers = papers
        self.matcher = Matcher(papers)
        self.answerer = Answerer(self.matcher)
        self.reporter = Reporter(self.matcher)
        self._officer_quota = officer_quota
        self._settled: set[EntryId] = set()  # targets that every desk was asked about

    def compare(self, now_ms: int) -> bool:
        """Do a bounded part of the comparing that must precede `due`. Return True if more is left."""
        if self.matcher.step(now_ms):
            return True
        self.answerer.admit(now_ms)
        return self.matcher.step(now_ms)

    def due(self, now_ms: int, entropy: Entropy, *, lacks_entries: bool = False) -> list[OutgoingHitMessage]:
        """Return the entries that the desk must write now, or the first batch of them.

        `entropy` is used only if the desk needs a new secret. `lacks_entries` means that this node knows of entries
        that may be its agency's targets, but has not received them or cannot open them. No answer is final then.
        """
        while self.compare(now_ms):
            continue
        key = self.key(now_ms)
        if key is None:
            naming = NamingBody(Secret(entropy(SECRET_BYTES)), self.papers.desk.without)
            return [OutgoingHitMessage((self.papers.desk.circle,), naming)]
        ready, waiting = self.partition_targets(now_ms)
        if ready:
            return list(self._draft_questions(key, ready, now_ms))
        # A target that was asked about under a secret that is lost waits to be asked again.
        is_complete = not lacks_entries and not any(
            target.is_kept and self.papers.told(target).questions for target in waiting
        )
        return [
            *self.answerer.due(key, now_ms, is_complete=is_complete),
            *self.reporter.due(waiting, now_ms, is_complete=is_complete),
        ]

    def next_ms(self, now_ms: int) -> int:
        """Return the next time at which something may become due even if no entry arrives."""
        round_ms = self.papers.desk.body.round_ms
        next_round_ms = (now_ms // round_ms + 1) * round_ms
        next_day_ms = (day_of(now_ms) + 1) * 86_400_000
        if self.reporter.gathered_ms > now_ms:
            return min(next_round_ms, next_day_ms, self.reporter.gathered_ms)
        return min(next_round_ms, next_day_ms)

    def key(self, now_ms: int) -> DeskKey | None:
        """Return the desk's key for new questions, or None if it needs a new one.

        The key must be less than a year old, and made by a member after the last member left.
        """
        desk = self.papers.desk
        usable_namings = []
        for paper, naming in self.papers.namings:
            is_by_present_desk = paper.author in desk.members and naming.without == desk.without
            if is_by_present_desk and abs(now_ms - paper.time_ms) < KEY_LIFETIME_MS:
                usable_namings.append((paper.id, naming.secret))
        return self.papers.keys[DeskKey(min(usable_namings)[1]).name] if usable_namings else None

    def partition_targets(self, now_ms: int) -> tuple[list[OwnTarget], list[OwnTarget]]:
        """Return the targets to ask about now, and those that wait for the next day or a second person's approval."""
        papers, ready, waiting = self.papers, list[OwnTarget](), list[OwnTarget]()
        unsettled = sorted(
            map(papers.targets.__getitem__, papers.targets.keys() - self._settled),
            key=lambda target: (target.from_ms, target.id),
        )
        used_quota = self._count_used_quota(day_of(now_ms)) if unsettled else {}
        for target in unsettled:
            results, stands = papers.told(target), now_ms < papers.until_ms(target)
            if target.id in self.matcher.asked:
                if not self._find_desks_to_ask(target):
                    self._settled.add(target.id)
                elif stands:  # a desk has been set up since
                    ready.append(target)
            elif any(question_id not in papers.questions for question_id in results.questions):
                continue  # its question was erased, or has yet to arrive from the desk's other node
            elif (target.id, target.readers) in papers.dropped:
                self._settled.add(target.id)
            elif papers.has_second_approval(target):
                ready.append(target)
            elif stands or results.progress.get(papers.agency) != Progress.WAITS:
                officer_name = papers.name_of(target.author)
                total = used_quota.get(officer_name, 0) + len(target.body.selectors)
                if total <= self._officer_quota and not target.is_silent:
                    used_quota[officer_name] = total
                    ready.append(target)
                else:
                    waiting.append(target)
        return ready, waiting

    def _count_used_quota(self, day: int) -> dict[str, int]:
        """Return, by officer, the number of selectors first asked about on `day` without a second person's approval."""
        used_quota: dict[str, int] = defaultdict(int)
        for target_id, questions in self.matcher.asked.items():
            target = self.papers.targets[target_id]
            if day_of(min(question.time_ms for question in questions)) == day and not self.papers.has_second_approval(
                target
            ):
                used_quota[self.papers.name_of(target.author)] += len(target.body.selectors)
        return used_quota

    def _find_desks_to_ask(self, target: OwnTarget) -> set[Grantee]:
        """Return the circles of the desks for which no question about the target was sealed."""
        desks = {desk.circle for desk in self.papers.desks.values()}
        return desks.difference(*(question.readers for question in self.matcher.asked.get(target.id, ())))

    def _draft_questions(self, key: DeskKey, targets: list[OwnTarget], now_ms: int) -> Iterator[OutgoingHitMessage]:
        """Yield a question for each target, up to a batch of forms.

        No form is used twice under one salt, because its items would be equal.
        """
        day, form_count, forms_by_salt = day_of(now_ms), 0, defaultdict[bytes, set[str]](set)
        for question_id, asked_target in self.matcher.target_of.items():
            question = self.papers.questions[question_id]
            if day_of(question.time_ms) >= day - 1:
                forms_by_salt[question.body.salt].update(asked_target.masks)
        for target in targets:
            tag = key.tag(target.id)
            numbers = ((tag[0] + attempt) % _SALTS if attempt < _SALTS else attempt for attempt in count())
            salts = (key.salt(day, number) for number in numbers)
            salt = next(salt for salt in salts if forms_by_salt[salt].isdisjoint(target.masks))
            forms_by_salt[salt].update(target.masks)
            body = key.question(target.body, self.matcher.caller(target, key.words(tag)), tag, salt, target.from_ms)
            yield OutgoingHitMessage(tuple(sorted({self.papers.desk.circle, *self._find_desks_to_ask(target)})), body)
            form_count += len(target.masks)
            if form_count >= _FORMS_AT_ONCE:
                return
