"""Which records a new one is made from, and which words in a change may be ids."""

from node.app.writing.sources import find_ids, list_source_ids


def test_record_is_made_from_what_it_ends_repeats_or_identifies_but_not_from_what_it_only_mentions():
    relations = ("cancels", "updates", "written_again", "same_person", "other_person", "related")
    links = [{"to": f"{number}AB" * 4, "relation": relation} for number, relation in enumerate(relations)]
    fields, linked_ids = {"record": "cd" * 32, "links": links}, [f"{number}ab" * 4 for number in range(5)]
    assert list_source_ids("evidence", fields) == ["cd" * 32, *linked_ids]
    assert list_source_ids("person", fields) == linked_ids


def test_ids_are_found_in_every_text_at_any_depth_but_not_in_hashes_and_phones():
    fields = {
        "narrative": "see aaaaaaa and bbbbbbb, not cccccc",
        "phones": ["+998712000000"],
        "items": [{"note": "ddddddd", "sha256": "ab" * 32}, {"notes": ["eeeeeee"]}],
        "links": [{"to": "f" * 64}],
    }
    assert sorted(find_ids(fields)) == ["aaaaaaa", "bbbbbbb", "ddddddd", "eeeeeee", "f" * 64]
