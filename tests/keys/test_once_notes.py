"""The notes of a key's named writes survive a torn append, and tell nothing without the key."""

import pytest

from keys.errors import StorageError
from keys.once_notes import OnceNote, once_path, open_once_notes
from keys.signing import SigningKey

KEY, OTHER_KEY = SigningKey.from_seed(bytes(32)), SigningKey.from_seed(b"\1" * 32)


def test_the_last_whole_note_of_a_name_counts(tmp_path):
    with open_once_notes(tmp_path / "a.key", KEY) as notes:
        assert notes.find(b"frame 1", b"Burgut") is None
        notes.add(b"frame 1", b"Lochin", b"1" * 32)
        notes.add(b"frame 1", b"Burgut", b"2" * 32)
        assert notes.find(b"frame 1", b"Burgut") == OnceNote(b"2" * 32, is_same_request=True)
        (file,) = once_path(tmp_path / "a.key").iterdir()
        file.write_bytes(file.read_bytes()[:-5])
        assert notes.find(b"frame 1", b"Burgut") == OnceNote(b"1" * 32, is_same_request=False)
        notes.add(b"frame 1", b"Burgut", b"3" * 32)
        assert notes.find(b"frame 1", b"Burgut") == OnceNote(b"3" * 32, is_same_request=True)
    with open_once_notes(tmp_path / "a.key", OTHER_KEY) as notes:
        assert notes.find(b"frame 1", b"Burgut") is None


def test_notes_that_cannot_be_read_are_not_taken_for_none(tmp_path):
    once_path(tmp_path / "a.key").touch()
    with pytest.raises(StorageError, match="cannot be used"), open_once_notes(tmp_path / "a.key", KEY):
        pass
