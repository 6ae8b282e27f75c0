"""What a desk writes next, from the entries that it holds and the time (SPEC.md 20.4).

    1. a naming, if it has no good one
    2. else questions about the targets that may be asked
    3. else answers (`answers.py`), and what units are to hear (`reports.py`)

The caller seals and signs what is due, hands the entries back through `papers.take`, and asks again. Asking changes
nothing: what was due stays due until an entry says it.
"""

from collections import defaultdict
from collections.abc import Iterator
from itertools import count
from typing import Final

from keys.entropy import Entropy
from keys.sealing import SECRET_BYTES, Secret
from ledger.hits.answers import Answerer
from ledger.hits.letters import Letter, day_of
from ledger.hits.matching import Matcher
from ledger.hits.papers import OwnTarget, Papers
from ledger.hits.reports import Reporter
from protocol.compartment import Grantee
from protocol.entry import EntryId
from protocol.hit import NamingBody, Progress
from protocol.question import DeskKey

OFFICER_MEASURE: Final = 200  # selectors a day
KEY_MS: Final = 365 * 86_400_000
_FORMS_AT_ONCE: Final = 500  # 0.2 s
_SALTS: Final = 4  # among which a day's questions are spread


class Clerk:
    """The work of one agency's desk. measure: an officer's; other desks have their own, whatever this is."""

    def __init__(self, papers: Papers, measure: int = OFFICER_MEASURE) -> None:
        self.papers = papers
        self.matcher = Matcher(papers)
        self.answerer = Answerer(self.matcher)
        self.reporter = Reporter(self.matcher)
        self._measure = measure
        self._settled: set[EntryId] = set()  # targets that every desk was asked about

    def due(self, now_ms: int, entropy: Entropy) -> list[Letter]:
        """The entries that the desk owes now, or the first of them. entropy: is drawn from only for a naming."""
        while self.matcher.step(now_ms):
            continue
        key = self.key(now_ms)
        if key is None:
            naming = NamingBody(Secret(entropy(SECRET_BYTES)), self.papers.desk.without)
            return [Letter((self.papers.desk.circle,), naming)]
        passing, waiting = self.sort_targets(now_ms)
        if passing:
            return list(self._questions(key, passing, now_ms))
        return [*self.answerer.due(key, now_ms), *self.reporter.due(waiting, now_ms)]

    def next_ms(self, now_ms: int) -> int:
        """When something may be due although no entry has come."""
        round_ms = self.papers.desk.said.round_ms
        times = [(now_ms // round_ms + 1) * round_ms, (day_of(now_ms) + 1) * 86_400_000]
        return min(*times, self.reporter.gathered_ms if self.reporter.gathered_ms > now_ms else times[0])

    def key(self, now_ms: int) -> DeskKey | None:
        """The key for new questions: not a year old, and drawn by a member since the last one left."""
        desk = self.papers.desk
        good = [
            (paper.id, naming.secret)
            for paper, naming in self.papers.namings
            if paper.author in desk.members and naming.without == desk.without and abs(now_ms - paper.time_ms) < KEY_MS
        ]
        return self.papers.keys[DeskKey(min(good)[1]).name] if good else None

    def sort_targets(self, now_ms: int) -> tuple[list[OwnTarget], list[OwnTarget]]:
        """The targets that are to be asked about now, and those that wait for the next day or a second person."""
        papers, passing, waiting = self.papers, list[OwnTarget](), list[OwnTarget]()
        unsettled = sorted(
            map(papers.targets.__getitem__, papers.targets.keys() - self._settled),
            key=lambda target: (target.from_ms, target.id),
        )
        spent = self._spent(day_of(now_ms)) if unsettled else {}
        for target in unsettled:
            told, stands = papers.told(target), now_ms < papers.until_ms(target)
            if target.id in self.matcher.asked:
                if not self._unasked(target):
                    self._settled.add(target.id)
                elif stands:  # a desk has been set up since
                    passing.append(target)
            elif any(one not in papers.questions for one in told.questions):
                continue  # its question was erased, or is yet to come from the desk's other node
            elif (target.id, target.readers) in papers.dropped:
                self._settled.add(target.id)
            elif papers.has_second(target):
                passing.append(target)
            elif stands or told.progress.get(papers.agency) != Progress.WAITS:
                name = papers.name_of(target.author)
                total = spent.get(name, 0) + len(target.body.selectors)
                fits = total <= self._measure and not target.is_silent
                spent.update({name: total} if fits else {})
                (passing if fits else waiting).append(target)
        return passing, waiting

    def _spent(self, day: int) -> dict[str, int]:
        """By officer, the selectors that were first asked about that day on their word alone."""
        spent: dict[str, int] = defaultdict(int)
        for known, questions in self.matcher.asked.items():
            target = self.papers.targets[known]
            if day_of(min(one.time_ms for one in questions)) == day and not self.papers.has_second(target):
                spent[self.papers.name_of(target.author)] += len(target.body.selectors)
        return spent

    def _unasked(self, target: OwnTarget) -> set[Grantee]:
        """The desks for which no question about a target was sealed."""
        desks = {desk.circle for desk in self.papers.desks.values()}
        return desks.difference(*(one.readers for one in self.matcher.asked.get(target.id, ())))

    def _questions(self, key: DeskKey, targets: list[OwnTarget], now_ms: int) -> Iterator[Letter]:
        """A question for each target. No form stands twice under one salt: its items would be the same."""
        day, forms, used = day_of(now_ms), 0, defaultdict[bytes, set[str]](set)
        for known, asked in self.matcher.target_of.items():
            question = self.papers.questions[known]
            if day_of(question.time_ms) >= day - 1:
                used[question.body.salt].update(asked.masks)
        for target in targets:
            tag = key.tag(target.id)
            numbers = ((tag[0] + at) % _SALTS if at < _SALTS else at for at in count())
            salt = next(salt for number in numbers if used[salt := key.salt(day, number)].isdisjoint(target.masks))
            used[salt].update(target.masks)
            body = key.question(target.body, self.matcher.caller(target, key.words(tag)), tag, salt, target.from_ms)
            yield Letter(tuple(sorted({self.papers.desk.circle, *self._unasked(target)})), body)
            forms += len(target.masks)
            if forms >= _FORMS_AT_ONCE:
                return
