"""An audit builds on an earlier one only if its checkpoint is named beyond doubt, or its resume file is whole."""

from dataclasses import replace
from hashlib import sha256

import pytest

from keys.errors import FormatError, UsageError
from ledger.audit.earlier_audit import find_mark
from ledger.audit.resume_file import MAGIC, read_journal
from ledger.storage.layout import U32
from protocol.checkpoint import parse_checkpoint, read_note, render_note, sign_followed
from tests.support.audit_world import NETWORK, checkpoint, key, sound_world


@pytest.fixture(scope="module")
def marks():
    """Two checkpoints, under ids whose first 12 digits are the same."""
    world = sound_world()
    checkpoint(world, "node")
    checkpoint(world, "node")
    entries = world.log("node").entries()[1:]
    return [(entry.key, entry.seq, bytes(6) + bytes([entry.seq]) * 26, entry.body) for entry in entries]


@pytest.mark.parametrize(("digits", "reason"), [(11, "give at least 12 digits"), (12, "several checkpoints have")])
def test_prefix_that_may_name_another_checkpoint_is_refused(marks, digits, reason):
    assert find_mark(marks[0][2].hex()[:14], NETWORK, iter(marks)).seq == 1
    with pytest.raises(UsageError, match=reason):
        find_mark("0" * digits, NETWORK, iter(marks))


def test_note_for_witnesses_that_the_node_did_not_sign_names_no_checkpoint(marks):
    note = read_note(render_note(key("node").public, NETWORK, parse_checkpoint(marks[0][3])))
    assert find_mark(note, NETWORK, iter(marks)).seq == 1
    with pytest.raises(UsageError, match="was not found"):
        find_mark(replace(note, log=(2, bytes(32))), NETWORK, iter(marks))


def test_note_for_witnesses_names_its_own_checkpoint_among_equal_ones(marks):
    node, _, _, body = marks[0]
    equal_marks = [(node, seq, bytes([seq]) * 32, body) for seq in (1, 2, 3)]
    note = read_note(sign_followed(key("node"), NETWORK, parse_checkpoint(body), 3, bytes(32)))
    assert find_mark(note, NETWORK, iter(equal_marks)).seq == 2


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        (b"hamkor audit 2\n" + NETWORK + U32.pack(0), "its first line is not 'hamkor audit 1'"),
        (MAGIC, "is damaged"),
        (MAGIC + NETWORK + U32.pack(2) + bytes(32), "is damaged"),
    ],
    ids=["another version", "no header", "wrong count"],
)
def test_resume_file_is_refused_despite_a_right_checksum(content, reason):
    with pytest.raises(FormatError, match=reason):
        read_journal(content + sha256(content).digest(), NETWORK)
