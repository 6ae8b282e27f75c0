"""A word is dated from the entry that brought it, by what each writer saw and not by the clocks."""

from hashlib import sha256

from ledger.records.document import Operation
from ledger.records.naming_history import NamingHistory

PLATE, WRONG_PLATE = "01B204CA", "01B204CB"


class Story:
    """An alert of mia, whose steps are an hour apart unless a test says otherwise."""

    def __init__(self, plate):
        self.steps = []
        self.creation = Operation(bytes(32), b"sender", "mia", 0, "", {"targets": [plate], "headline": "Stop it"})

    def write(self, author, step, *refs, hour=None, saw=None, agency="mia", **fields):
        number = len(self.steps) + 1
        time_ms = (number if hour is None else hour) * 3_600_000
        ids = (self.creation.id, *(ref.id for ref in refs))
        step_id = sha256(str(number).encode()).digest()
        self.steps.append(Operation(step_id, author, agency, time_ms, step, fields, ids, seq=number, saw=saw))
        return self.steps[-1]

    def correct(self, plate, *refs, author=b"sender", **options):
        return self.write(author, "amend", *refs, set={"targets": [plate]}, **options)

    def read(self, names_it=lambda versions: PLATE in str(versions)):
        return NamingHistory("alert", self.creation, reversed(self.steps), names_it)

    def judge(self, *steps):
        return [*map(self.read().judge, steps)]


def test_only_an_acknowledgement_that_names_the_correction_knew_the_plate():
    story = Story(WRONG_PLATE)
    early = story.write(b"early", "ack")
    correction = story.correct(PLATE)
    informed, apart = story.write(b"slow", "ack", correction, hour=0), story.write(b"apart", "ack")
    assert story.read().bringers == [correction]
    assert story.judge(story.creation, early, correction) == ["before", "before", "known"]
    assert story.judge(informed, apart) == ["known", "not_shown"]


def test_date_alone_leaves_no_step_out():
    story = Story(WRONG_PLATE)
    own, other = story.write(b"sender", "comment", text="a", hour=9), story.write(b"other", "comment", text="b")
    story.correct(PLATE)
    own_later = story.write(b"sender", "comment", text="c", hour=0)
    assert story.judge(own, other, own_later) == ["before", "dated_before", "known"]


def test_correction_of_another_field_brings_nothing():
    story = Story(WRONG_PLATE)
    headline = story.write(b"colleague", "amend", set={"headline": "Stop and search"})
    correction = story.correct(PLATE, saw={b"colleague": headline.seq})
    later = story.write(b"colleague", "amend", set={"headline": "Search"}, saw={b"sender": correction.seq})
    assert story.read().bringers == [correction]
    assert story.judge(headline, later) == ["before", "known"]


def test_acknowledgement_of_a_text_that_has_lost_the_plate_says_so():
    story = Story(PLATE)
    early = story.write(b"early", "ack")
    removal = story.correct(WRONG_PLATE)
    late = story.write(b"late", "ack", removal)
    assert story.judge(story.creation, early, removal, late) == ["known", "known", "known", "removed"]

    story = Story(WRONG_PLATE)
    removal = story.correct("30X555AA", story.correct(PLATE), author=b"colleague")
    assert story.judge(story.write(b"late", "ack", removal)) == ["removed"]


def test_either_side_of_a_conflict_names_the_plate():
    for plates in ((PLATE, "30X555AA"), ("30X555AA", PLATE)):
        story = Story(WRONG_PLATE)
        sides = [story.write(plate.encode(), "amend", set={"headline": plate}) for plate in plates]
        assert story.judge(story.write(b"reader", "ack", *sides)) == ["known"]


def test_comment_or_proposal_brings_a_plate_that_no_acknowledgement_names():
    for step, fields in (("comment", {"text": PLATE}), ("amend", {"set": {"targets": [PLATE]}})):
        story = Story(WRONG_PLATE)
        early = story.write(b"early", "ack")
        remark = story.write(b"customs", step, agency="scc", **fields)
        own, other = story.write(b"customs", "ack"), story.write(b"other", "ack")
        assert story.judge(early, remark, own, other) == ["dated_before", "known", "known", "not_shown"]


def test_work_grows_no_faster_than_the_corrections():
    story, tests = Story(WRONG_PLATE), []
    for number in range(200):
        story.write(b"reader", "ack", story.correct(PLATE if number % 2 else WRONG_PLATE))

    def names_it(versions):
        tests.append(versions)
        return PLATE in str(versions)

    history = story.read(names_it)
    assert [history.judge(step) for step in story.steps[-3::2]] == ["removed", "known"]
    assert len(tests) <= 2 * len(story.steps)
