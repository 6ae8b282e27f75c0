"""A node adds its sealed records to an answer, and says what it could not add."""

from tests.support.sealed_writers import Writers


class LockableWriters(Writers):
    """While `is_locked`, mia's node says that its key has a passphrase, as a stopped node does."""

    is_locked = False

    async def read_sealed(self, sealed_question):
        return await super().read_sealed(sealed_question) | {"must_run": self.is_locked}


def test_sealed_comment_selects_its_plain_record_and_only_a_client_with_an_index_is_told_so():
    writers = Writers()
    record = writers.add("mia", "intel", narrative="caravan")
    comment = writers.add_step("mia", record, "comment", "node", text="north")
    answer = writers.ask_node("find", words="north")
    assert [match["id"] for match in answer["hits"]] == [record.hex()]
    assert [remark["id"] for remark in answer["hits"][0]["remarks"]] == [comment.hex()]
    assert "adopted" not in answer
    assert writers.ask_node("find", words="north", elsewhere={})["adopted"] == [record]


def test_user_is_told_to_start_the_node_only_if_its_key_is_locked_and_something_is_unread():
    writers = LockableWriters()

    def must_run(*, is_locked):
        writers.is_locked = is_locked
        return writers.ask_node("find", words="caravan").get("must_run", False)

    writers.add("mia", "intel", "node", narrative="caravan")
    assert not must_run(is_locked=True)
    writers.add("mia", "intel", "officer", narrative="caravan")
    assert not must_run(is_locked=False)
    assert must_run(is_locked=True)
