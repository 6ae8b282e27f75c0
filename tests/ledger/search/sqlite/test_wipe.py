"""A wipe's working files hold erased texts, so none of them may stay behind."""

from ledger.search.sqlite.wipe import delete_database


def test_database_is_deleted_with_all_its_side_files_and_nothing_else(tmp_path):
    for name in ("copy", "copy-journal", "copy-wal", "copy-shm", "copy-work"):
        (tmp_path / name).write_text("an erased text")
    delete_database(tmp_path / "copy")
    assert [path.name for path in tmp_path.iterdir()] == ["copy-work"]
