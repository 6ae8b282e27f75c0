"""Generate `document.json`: records with their steps, and the resulting state of each record (SPEC.md 10.1).

The expected values are written out here, slot by slot, not computed.
"""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta, timezone

from protocol.codec import encode
from protocol.entry import EntryId
from tests.vectors.fixtures.document_story import DocumentStory
from tests.vectors.fixtures.vector_cast import Case, filler
from tests.vectors.rules.merge import merge_cases

OTHER = filler("another record").hex()
CHUNKS = filler("a list of chunks").hex()


def _make_amendment_cases() -> Iterator[Case]:
    """Yield cases in which amendments replace or conflict with one another."""
    story = DocumentStory({"place": "Denov"})
    first = story.amend("one", "Termiz")
    yield story.state_case("an amendment takes the place of what it saw", fields={"place": ["Termiz"]})
    second = story.amend("two", "Boysun")
    yield story.state_case("two that did not see each other both stand", fields={"place": ["Boysun", "Termiz"]})
    third = story.amend("two", "Sherobod", [first, second])
    yield story.state_case("who saw both settles it", fields={"place": ["Sherobod"]})
    story.amend("one", "Sherobod", [first])
    yield story.state_case("the same value twice is no conflict", fields={"place": ["Sherobod", "Sherobod"]})
    story.amend("one", None, [third], read=[first, third])
    yield story.state_case("a removal stands as nil", fields={"place": ["Sherobod", None]})

    story = DocumentStory({"place": "Denov"})
    story.amend("one", "Termiz", [EntryId(filler("never came"))])
    yield story.state_case("an id that is not here was seen and says nothing", fields={"place": ["Termiz"]})

    story, tags = DocumentStory({"place": "Denov"}), [f"{number:03}" for number in range(501)]
    story.step("one", "tag", {"add": tags[::-1]})
    yield story.state_case("an operation changes its first 500 slots", tags=tags[1:])

    story = DocumentStory({"place": "Denov"})
    story.step("one", "comment", {"text": "ok"})
    story.step("one", "amend", {"set": "nonsense"})
    story.step("one", "dance", {"set": {"place": "x"}})
    yield story.state_case("other steps and nonsense change nothing")


def _make_proposal_cases() -> Iterator[Case]:
    """Yield cases in which another agency's step is a proposal that the originator accepts or declines."""
    story = DocumentStory({"place": "Denov"})
    proposal = story.amend("three", "Termiz")
    yield story.state_case("another agency's amendment is a proposal", [proposal])
    story.step("three", "accept", {"proposal": proposal.id.hex(), "set": {"place": "Termiz"}}, [proposal])
    yield story.state_case("whoever proposed cannot accept", [proposal])
    story.step("one", "accept", {"proposal": proposal.id.hex(), "set": {"place": "Termiz"}})
    yield story.state_case("an acceptance names the proposal in refs too", [proposal])
    story.step("two", "accept", {"proposal": proposal.id.hex(), "set": {"place": "Termiz"}}, [proposal])
    yield story.state_case("the originator accepts", fields={"place": ["Termiz"]})

    story = DocumentStory({"place": "Denov"})
    proposal = story.amend("three", "Termiz")
    story.step("one", "decline", {"proposal": proposal.id.hex(), "reason": "no"}, [proposal])
    yield story.state_case("the originator declines")

    story = DocumentStory({"place": "Denov"})
    story.certify("ncdc", "officer four", "officer", "ncdc")
    proposal = story.amend("three", "Termiz")
    story.step("four", "decline", {"proposal": proposal.id.hex()}, [proposal])
    yield story.state_case("a third agency cannot decline", [proposal])
    story.step("three", "decline", {"proposal": proposal.id.hex()})
    yield story.state_case("a withdrawal names the proposal in refs too", [proposal])
    story.step("three", "decline", {"proposal": proposal.id.hex()}, [proposal])
    yield story.state_case("whoever proposed withdraws")
    story.step("one", "accept", {"proposal": proposal.id.hex(), "set": {"place": "Termiz"}}, [proposal])
    yield story.state_case("an acceptance of a withdrawn proposal holds", fields={"place": ["Termiz"]})

    story = DocumentStory({"place": "Denov"})
    proposal = story.step("three", "retract", {"reason": "doubtful"})
    yield story.state_case("another agency cannot retract", [proposal])
    retraction = story.step("one", "retract", {"reason": "counted twice"})
    yield story.state_case("the originator retracts", [proposal], retracted=["counted twice"])
    story.step("two", "retract", {"undo": True}, [retraction])
    yield story.state_case("and undoes it", [proposal], retracted=[None])


def _make_set_cases() -> Iterator[Case]:
    """Yield cases that add and remove tags, links and files."""
    story = DocumentStory(
        {"place": "Denov", "tags": ["border", "night"], "links": [{"relation": "same_event", "to": OTHER}]}
    )
    links = [["same_event", OTHER]]
    yield story.state_case("tags and links of the creation", tags=["border", "night"], links=links)
    addition = story.step("three", "tag", {"add": ["night", "car"]})
    yield story.state_case("anybody adds", tags=["border", "car", "night"], links=links)
    story.step("one", "tag", {"remove": ["night", "border"]})
    yield story.state_case("a removal that did not see an addition leaves it", tags=["car", "night"], links=links)
    story.step("one", "tag", {"remove": ["night"]}, [addition])
    yield story.state_case("one that saw it takes it away", tags=["car"], links=links)
    story.step("three", "link", {"to": OTHER, "relation": "same_event", "remove": True})
    yield story.state_case("nobody takes away what two other agencies' words made", tags=["car"], links=links)
    story.step("one", "link", {"to": OTHER, "relation": "same_event", "remove": True})
    yield story.state_case("the originator takes a link away", tags=["car"])

    story = DocumentStory({"place": "Denov"})
    file = {"chunks": CHUNKS, "name": "photo.jpg", "size": 1, "sha256": filler("photo").hex(), "media": "image/jpeg"}
    attachment = story.step("three", "attach", file)
    yield story.state_case("a file", files=[CHUNKS])
    story.step("three", "attach", file | {"detach": True}, [attachment])
    yield story.state_case("a file that who attached it takes away")


def _make_review_cases() -> Iterator[Case]:
    """Yield cases about the date on which a record is due for review."""
    story = DocumentStory({"place": "Denov", "handling": {"review_at": "2026-03"}})
    fields = {"place": ["Denov"], "handling": [{"review_at": "2026-03"}]}
    yield story.state_case("a month is named", fields=fields, review_ms=_to_midnight_ms(2026, 3, 1))
    story.step("three", "review", {"reason": "ours, too", "review_at": "2025"})
    yield story.state_case(
        "nobody of another agency answers", fields=fields, reviewed=[], review_ms=_to_midnight_ms(2026, 3, 1)
    )
    first = story.step("one", "review", {"reason": "needed", "review_at": "2031-05-17"})
    yield story.state_case(
        "an earlier day that is still to come",
        fields=fields,
        reviewed=["2031-05-17"],
        review_ms=_to_midnight_ms(2026, 3, 1),
    )
    story.amend("one", "Termiz")
    fields = {"place": ["Termiz"], "handling": [{"review_at": "2025-12-31"}]}
    story.step("one", "amend", {"set": {"handling": {"review_at": "2025-12-31"}}})
    yield story.state_case(
        "a review answers what was due", fields=fields, reviewed=["2031-05-17"], review_ms=_to_midnight_ms(2031, 5, 17)
    )
    story.step("two", "review", {"reason": "needed", "review_at": "2029"})
    dates = ["2029", "2031-05-17"]
    yield story.state_case("two that did not see each other both stand", fields=fields, reviewed=dates)
    story.step("one", "review", {"reason": "needed", "review_at": "soon"}, [first])
    yield story.state_case(
        "the latest names no day: as all of its type", fields=fields, reviewed=["2029", "soon"], review_ms=None
    )


def _to_midnight_ms(*day: int) -> int:
    """Return the start of the day (year, month, day) in Uzbekistan (UTC+5), in ms since the epoch."""
    return round(datetime(*day, tzinfo=timezone(timedelta(hours=5))).timestamp() * 1000)  # type: ignore[arg-type,misc]


def _make_void_step_cases() -> Iterator[Case]:
    story = DocumentStory({"place": "Denov"})
    stolen = story.amend("two", "Nowhere")
    story.revoke("mia", "officer two", 0)
    yield story.state_case("a void step says nothing", counts={"officer two": 0})
    story.amend("one", "Termiz", [stolen])
    yield story.state_case(
        "who saw a void step holds all the same", counts={"officer two": 0}, fields={"place": ["Termiz"]}
    )


def _make_position_cases() -> Iterator[Case]:
    """Yield cases in which a step replaces what it saw without naming it."""
    story, missing = DocumentStory({"place": "Denov"}), EntryId(filler("never came"))
    story.amend("one", "Termiz")
    story.amend("one", "Boysun", [missing])
    yield story.state_case("a step without saw has seen its own log", fields={"place": ["Boysun"]})
    story.amend("one", "Sherobod", read=[])
    yield story.state_case("saw limits that", fields={"place": ["Boysun", "Sherobod"]})

    story = DocumentStory({"place": "Denov"})
    kept_step = story.amend("two", "Termiz")
    stolen = story.amend("two", "Nowhere", [kept_step], read=[kept_step])
    story.amend("one", "Boysun", [stolen], read=[stolen])
    story.revoke("mia", "officer two", 1)
    name = "a replaced value stays replaced after a cutoff in a colleague's log"
    yield story.state_case(name, counts={"officer two": 1}, fields={"place": ["Boysun"]})

    story = DocumentStory({"place": "Denov"})
    seen = story.amend("two", "Termiz")
    story.amend("one", "Boysun", read=[seen])
    yield story.state_case("saw includes its seq", fields={"place": ["Boysun"]})
    story.amend("two", "Sherobod", [seen], read=[seen])
    yield story.state_case("and nothing later", fields={"place": ["Boysun", "Sherobod"]})

    story = DocumentStory({"place": "Denov"})
    liar = story.amend("two", "Nowhere", read=[replace(story.amend("one", "Termiz"), seq=99)])
    story.amend("one", "Boysun", [liar], read=[liar])
    yield story.state_case("a claim to have seen a later step does not count", fields={"place": ["Boysun"]})

    story = DocumentStory({"place": "Denov"})
    seen = story.amend("two", "Termiz")
    pairs = [[seen.key, seen.seq], [bytes(32), 0]]
    body = encode({"fields": {"set": {"place": "Boysun"}}, "record": story.record, "saw": pairs, "step": "amend"})
    story.write("officer one", "step", body, [story.record])
    yield story.state_case("a saw that is out of order is ignored", fields={"place": ["Boysun", "Termiz"]})

    story = DocumentStory({"place": "Denov"})
    story.step("one", "tag", {"remove": ["night"]}, [missing], read=[story.step("three", "tag", {"add": ["night"]})])
    yield story.state_case("a removal takes away what it saw by position")


def _make_withdrawal_cases() -> Iterator[Case]:
    story = DocumentStory({"place": "Denov"})
    comment = story.step("three", "comment", {"text": "meant for another record"}).id.hex()
    story.step("one", "withdraw", {"comment": comment, "reason": "wrong"})
    yield story.state_case("another agency cannot withdraw a comment", withdrawn=[])
    withdrawal = story.step("three", "withdraw", {"comment": comment, "reason": "wrong"})
    story.step("one", "withdraw", {"comment": comment, "undo": True}, [withdrawal])
    yield story.state_case("its own agency can, and the originator cannot undo that", withdrawn=[comment])
    story.step("three", "withdraw", {"comment": comment, "undo": True}, [withdrawal])
    yield story.state_case("its own agency undoes it", withdrawn=[])


def documents() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `document.json` (SPEC.md 10.1)."""
    about = (
        "SPEC.md 10.1. Bundles of the network in charter.json, and what `record` says: of each field the values that"
        " stand, sorted as JSON; nil is a removal. `tags`, `links` (relation, to) and `files` (chunks) are those that"
        " are there, `retracted` what stands in that slot, `proposals` the open ones' ids."
        " Where they are given: `reviewed`, the days that stand there, and `review_ms`, when the record is to be"
        " looked at by what was said of it (10.3); `withdrawn`, the ids of the comments that are."
        " Also where given (10.1.1): `merged`, the fields whose values merge; `current`, the value that counts;"
        " `element_conflicts`, the values of each element in conflict, the one that counts first."
    )
    return (
        about,
        [
            *_make_amendment_cases(),
            *_make_proposal_cases(),
            *_make_set_cases(),
            *_make_review_cases(),
            *_make_void_step_cases(),
            *_make_position_cases(),
            *_make_withdrawal_cases(),
            *merge_cases(),
        ],
        [],
    )
