"""Which records a new one is made from."""

from node.api.source_ids import list_source_ids


def test_record_is_made_from_what_it_ends_repeats_or_identifies_but_not_from_what_it_only_mentions():
    relations = ("cancels", "updates", "written_again", "same_person", "other_person", "related")
    links = [{"to": f"{number}AB" * 4, "relation": relation} for number, relation in enumerate(relations)]
    fields, linked_ids = {"record": "cd" * 32, "links": links}, [f"{number}ab" * 4 for number in range(5)]
    assert list_source_ids("evidence", fields) == ["cd" * 32, *linked_ids]
    assert list_source_ids("person", fields) == linked_ids
