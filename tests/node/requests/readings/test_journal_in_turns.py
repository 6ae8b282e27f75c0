"""The journal of readings when several commands, processes and keys use it in turn."""

import fcntl
import os
from dataclasses import replace
from itertools import count
from unittest.mock import patch

import pytest

from keys.errors import LocalError
from node.api.signed_reading import sign_reading
from node.requests.readings import journal_file
from node.requests.readings.journal import ReadingJournal
from node.requests.readings.journal_copy import copied
from node.requests.readings.journal_lines import JournalLine, decode_line, encode_line, has_valid_checksum
from protocol.acts import Revoke, encode_act
from protocol.body import Consultation, encode_consultation
from protocol.entry import Place
from protocol.frame import sign_run
from protocol.limits import CONSULTED_MAX
from tests.support.journals import NEXT, NODE, ROOT, a_ledger, noted

SPACE = bytes(32)


class Home:
    def __init__(self, folder):
        self.path, self.ledger = folder / "journal", a_ledger()

    def open(self, key=NODE, **options):
        """Return the journal as a new process has it."""
        return ReadingJournal(self.path, self.ledger, key.public, unseal=key.unseal, **options)

    def sign(self, kind, body, key=NODE, place=None, space=None):
        log = self.ledger.log(key.public)
        place = place or (log.next if log is not None else Place(key.public, 0, None))
        run, (entry_id,) = sign_run(key, self.ledger.network_id, place, [(kind, body, ())], 1, [space])
        self.admit(run)
        return run, entry_id

    def admit(self, run):
        self.ledger.apply(self.ledger.commit([(run,)]))

    def write(self, *notes, key=NODE):
        for note in notes:
            self.sign("consultation", encode_consultation(note.read), key)


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.setattr("os.fsync", lambda _descriptor: None)
    return Home(tmp_path)


def list_times(notes):
    return [note.time_ms for note in notes]


def add_open(journal, number, reading, replacing=(), **fields):
    """Add a line of a command that has not ended, and return it as the journal has it."""
    replaces = tuple(line.added_ns for line in replacing)
    journal.add([replace(noted(number), reading=reading, replaces=replaces, **fields)])
    return journal.open_lines(reading)[-1]


# -- adding lines -------------------------------------------------------------------------------------


def test_signed_reading_of_many_records_is_logged_whole(home):
    journal, records = home.open(), [number.to_bytes(32, "big") for number in range(CONSULTED_MAX + 1)]
    notes = [JournalLine(1, Consultation(part, "stats", None, "account", "case 7")) for part in journal.parts(records)]
    answer = sign_reading(ROOT, journal.to_sign(notes, ROOT.public), "stats", "case 7")
    journal.signed(answer["time_ms"], answer["signature"])
    assert [record for note in journal.pending() for record in note.read.records] == records


def test_every_part_of_a_commands_reading_is_logged(home):
    journal = home.open()
    journal.add([replace(noted(number), reading="one") for number in range(3)])
    assert list_times(journal.pending()) == [0, 1, 2]


def test_reading_is_sealed_only_if_its_record_is(home):
    records = [home.sign(kind, bytes(300), space=SPACE)[1] for kind in ("sealed", "future")]
    assert [*map(home.open().space, records)] == [SPACE, None]


def test_process_without_standard_input_logs_its_readings(home):
    """Its journal gets the descriptor 0."""
    journal, standard_input = home.open(), os.dup(0)
    os.close(0)
    try:
        journal.add([noted(0)])
        assert journal.pending() == [noted(0)]
        home.write(noted(0))
        assert journal.next() is None
    finally:
        os.dup2(standard_input, 0)
        os.close(standard_input)
    assert not home.path.exists()


def test_nothing_is_read_once_the_space_for_alerts_is_gone(home):
    assert not home.open(measure_room=lambda: (10**9, 0)).has_room()


def test_root_gives_away_only_a_journal_that_it_may_have_created(home, monkeypatch):
    """Otherwise the home's owner could get any file of the machine, by making the journal a link to it."""
    given = []
    monkeypatch.setattr(journal_file, "give_to_owner", lambda _descriptor, path: given.append(path))
    journal = home.open()
    journal.add([noted(0)])
    journal.pending()
    home.path.symlink_to(home.path.rename(home.path.with_name("elsewhere")))
    journal.add([noted(1)])
    assert given == [home.path]


@pytest.mark.parametrize("is_replaced", [False, True], ids=["deleted", "replaced"])
def test_reading_is_not_lost_in_a_file_that_went_while_its_command_waited_for_the_lock(home, monkeypatch, is_replaced):
    flock, calls = fcntl.flock, count()

    def lock_after_another_process(descriptor, operation):
        if next(calls) == 0:
            home.path.unlink()
            if is_replaced:
                home.path.touch()
        flock(descriptor, operation)

    monkeypatch.setattr(fcntl, "flock", lock_after_another_process)
    home.open(copies=False).add([noted(0)])
    assert home.open().pending() == [noted(0)]


# -- the open lines of a command ----------------------------------------------------------------------


@pytest.mark.parametrize("is_sealed", [False, True])
def test_replaced_lines_of_a_command_do_not_return(home, is_sealed):
    journal, fields = home.open(), {}
    if is_sealed:
        fields = {"own": True, "read": Consultation((), "find", None, "account", "case 7")}
    lines = [add_open(journal, number, "one", **fields) for number in range(3)]
    add_open(journal, 3, "one", [lines[1]], **fields)
    add_open(journal, 4, "one", [lines[2]], **fields)
    assert list_times(journal.open_lines("one")) == list_times(journal.pending()) == [0, 3, 4]


def test_line_that_may_have_become_an_entry_is_not_replaced(home):
    journal = home.open()
    line = add_open(journal, 0, "one")
    journal.end("one")
    add_open(journal, 1, "one", [line])
    assert list_times(journal.pending()) == [0, 1]


def test_line_that_a_daemon_has_written_is_no_longer_open_for_its_command(home):
    journal = home.open()
    add_open(journal, 0, "one")
    add_open(journal, 1, "one")
    home.write(noted(0))
    assert list_times(journal.open_lines("one")) == [1]


# -- writing lines into the log -----------------------------------------------------------------------


def test_new_command_reads_only_the_ends_of_the_file(home, monkeypatch):
    monkeypatch.setattr(journal_file, "_CHECKED_BYTES", 150)
    monkeypatch.setattr(journal_file, "_BACKWARD_BYTES", 100)
    journal = home.open()
    journal.add([noted(0)] * 50)
    with patch("os.pread", wraps=os.pread) as pread:
        assert journal.backlog().lines == 50
        assert journal.open_lines("one") == []
    assert sum(call.args[1] for call in pread.call_args_list) < home.path.stat().st_size / 5


def test_daemon_takes_as_many_lines_as_it_has_room_for(home):
    journal = home.open()
    journal.add([noted(number) for number in range(5)])
    line_bytes = len(copied(home.ledger.storage)[1])
    assert list_times(journal.next_lines(line_bytes * 5 // 2)) == [0, 1, 2]
    assert list_times(journal.next_lines(0)) == [0]


def test_receipt_that_is_on_its_way_is_not_taken_for_the_next_reading(home):
    journal = home.open()
    journal.count_from(1)
    assert journal.next() is None
    journal.add([noted(0)])
    home.sign("sealed", bytes(300), space=SPACE)
    assert journal.pending() == [noted(0)]


def test_place_of_a_receipt_is_durable_before_it_is_signed(home):
    with patch("os.fsync") as fsync:
        home.open().count_from(1)
    assert fsync.call_count == 2  # the file and its folder


def test_reading_that_became_a_sealed_entry_is_not_logged_again(home):
    journal = home.open()
    journal.add([noted(0), noted(1)])
    home.sign("sealed", bytes(300), space=SPACE)
    assert journal.pending() == [noted(1)]


def test_daemon_does_not_wait_for_the_store_to_take_its_next_line(home):
    journal = home.open(copies=False)
    journal.add([noted(0)])
    assert journal.next() == noted(0)
    assert copied(home.ledger.storage) == []


def follow_new_key_after(home, interruption):
    """Let something happen between the first look at the journal and its rewriting."""
    journal, looks = home.open(NEXT), count()

    def open_late(*arguments, **options):
        if next(looks) == 1:
            interruption()
        return journal_file.open_journal(*arguments, **options)

    with patch("node.requests.readings.journal.open_journal", open_late):
        journal.follow_new_key()


def test_journal_is_not_rewritten_twice_which_would_take_a_receipt_for_a_reading(home):
    home.open().add([noted(0)])
    follow_new_key_after(home, lambda: home.open(NEXT).count_from(1))
    home.sign("sealed", bytes(300), NEXT, space=SPACE)
    assert home.open(NEXT).pending() == [noted(0)]


def test_journal_that_was_finished_meanwhile_is_not_created_again_without_a_lock(home):
    def finish():
        home.write(noted(0))
        assert home.open().next() is None

    home.open().add([noted(0)])
    follow_new_key_after(home, finish)
    assert not home.path.exists()


def test_written_journal_leaves_nothing_on_the_disk(home):
    journal = home.open()
    journal.add([noted(0)])
    home.write(noted(0))
    for _ in range(2):
        assert journal.next() is None
        assert not home.path.exists()
    journal.add([noted(1)])
    home.write(noted(1))
    journal.keep()
    assert copied(home.ledger.storage) == []


def test_written_journal_of_an_earlier_key_is_deleted(home):
    home.open().add([noted(0)])
    home.write(noted(0))
    assert home.open(NEXT).next() is None
    assert not home.path.exists()


def test_list_ends_when_its_journal_is_written_and_another_begins(home, monkeypatch):
    monkeypatch.setattr("node.requests.readings.journal.PAGE_BYTES", 1)
    journal = home.open()
    journal.add([noted(0), noted(1)])
    listing = journal.list_pending()
    assert next(listing) == noted(0)
    home.write(noted(0), noted(1))
    journal.add([noted(100), noted(101)])
    assert [*listing] == []


def test_readings_on_a_branch_that_was_not_endorsed_are_pending_again(home):
    """The fork is at the first entry, whose position is 0."""
    journal = home.open()
    journal.add([noted(0), noted(1)])
    home.write(noted(0))
    assert journal.next() == noted(1)
    run, entry_id = home.sign("future", b"\x80", place=Place(NODE.public, 0, None))
    home.sign("act", encode_act(Revoke(NODE.public, 0, entry_id, "copied key")), ROOT)
    home.admit(run)
    assert journal.next() == noted(0)


# -- damage -------------------------------------------------------------------------------------------


def test_repair_keeps_the_lines_that_only_the_file_has_and_drops_the_damaged_one(home):
    home.open().add([noted(0)])
    home.open(copies=False).add([noted(1)])
    home.path.write_bytes(home.path.read_bytes().replace(b"why 0", b"why 7"))
    assert home.open().pending() == [noted(0), noted(1)]


def test_damage_to_lines_that_are_entries_already_stops_no_list(home, monkeypatch):
    monkeypatch.setattr(journal_file, "_CHECKED_BYTES", 150)
    journal, notes = home.open(copies=False), [noted(number) for number in range(3)]
    journal.add(notes)
    home.write(*notes)
    home.path.write_bytes(home.path.read_bytes().replace(b"why 0", b"why 7"))
    assert journal.pending() == []


def test_line_whose_line_feed_is_damaged_does_not_count():
    line = encode_line({"why": "case 7"})
    assert has_valid_checksum(line)
    assert not has_valid_checksum(line[:-1] + b"\0")


def test_garbage_without_line_feeds_is_read_in_pieces(home, monkeypatch):
    """Otherwise memory would grow with its size, and time with the square of it."""
    monkeypatch.setattr(journal_file, "PAGE_BYTES", 1000)
    monkeypatch.setattr(journal_file, "_BACKWARD_BYTES", 100)
    journal = home.open()
    journal.add([noted(0)])
    with home.path.open("ab") as file:
        file.write(bytes(5000))
    with patch.object(journal_file, "has_valid_checksum", wraps=has_valid_checksum) as check:
        assert journal.pending() == [noted(0)]
    assert max(len(call.args[0]) for call in check.call_args_list) <= 1100


def test_journal_that_counts_more_lines_than_it_has_is_reported_as_damaged(home):
    journal = home.open(copies=False)
    journal.add([noted(0)])
    first, line = home.path.read_bytes().splitlines(keepends=True)
    fields = decode_line(line)
    fields["tally"][3] = 3
    home.path.write_bytes(first + encode_line(fields))
    home.write(noted(0), noted(1))
    with pytest.raises(LocalError, match="damaged"):
        journal.next()
