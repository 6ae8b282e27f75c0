"""A row is recognised by what it says, whichever file it came from."""

from ledger.records.imported import (
    absence_reason,
    content_digest,
    describe_edition,
    is_retracted_by_import,
    row_content,
)

HEROIN, OPIUM = {"substance": "heroin", "amount": "2"}, {"substance": "opium", "amount": "1"}
CONTENT = {"place": "Denov", "items": [HEROIN, OPIUM]}
DIGEST = content_digest("mia", "seizure", CONTENT)


def test_origin_spelling_tags_and_links_do_not_make_a_row_new():
    names = ("import_id", "import_file", "import_key", "import_source", "links", "tags", "items_as_written")
    fields = CONTENT | dict.fromkeys(names, "x")
    assert row_content(fields) == CONTENT
    assert content_digest("mia", "seizure", fields) == DIGEST


def test_order_of_columns_does_not_make_a_row_new():
    reordered = {"items": [{"amount": "2", "substance": "heroin"}, OPIUM], "place": "Denov"}
    assert content_digest("mia", "seizure", reordered) == DIGEST


def test_row_with_another_agency_type_or_value_is_not_taken_for_a_repeat():
    changes = [
        {"place": "Termiz"},
        {"note": "Denov"},
        {"items": [HEROIN]},
        {"items": [HEROIN, OPIUM | {"amount": "3"}]},
    ]
    digests = [DIGEST, content_digest("scc", "seizure", CONTENT), content_digest("mia", "intel", CONTENT)]
    digests += [content_digest("mia", "seizure", CONTENT | change) for change in changes]
    assert len(set(digests)) == len(digests)


def test_only_a_retraction_by_an_import_lets_the_row_come_again():
    automatic = [describe_edition("march\n.csv", "0a1b2c3", is_undone=True), absence_reason("registry", "import")]
    automatic += ["import of march.csv undone", "no longer in the source registry"]  # as 0.9.0 wrote them
    by_officers = ["entered twice", "import of march.csv undone by mistake", "it is no longer in the source registry"]
    assert list(filter(is_retracted_by_import, automatic + by_officers)) == automatic
