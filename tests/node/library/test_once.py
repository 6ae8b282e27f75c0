"""With `once`, a record or a step is written once, whatever crashes in between."""

import multiprocessing
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

import hamkor
from node.app.writing import once
from tests.support.crashing_writes import STAGES, WRITES, crash_at, write_and_die
from tests.support.library_network import ALERT, SEIZURE, carry, run_json
from tests.support.library_network import net as net
from tests.support.sealed_town import PASSPHRASE
from tests.support.sealed_town import town as town


def list_ids_with(net, on, text):
    """Return the ids of the cases and of the comments on `on` that have this text."""
    steps = run_json(net, "scc", "show", on)["steps"]
    cases = net.client("scc").find("type:case")
    return [row["id"] for row in (*cases, *steps) if text in row["fields"].values()]


@pytest.mark.crash
@pytest.mark.medium
def test_killing_the_program_at_any_stage_neither_loses_nor_doubles_a_write(net):
    client = net.client("scc")
    on = client.add("vehicle", {"plate": "01A777BC"}).id
    context = multiprocessing.get_context("forkserver")
    for kind, write in WRITES.items():
        for number, (_owner, name, when) in enumerate(STAGES):
            text = f"{kind}, {when} {name}"
            process = context.Process(target=write_and_die, args=(net, on, kind, text, number))
            process.start()
            process.join()
            assert process.exitcode == -signal.SIGKILL
            if number % 2:  # another write takes the place in the log, or sends what was kept
                client.add("vehicle", {"plate": "01A888BC"})
            written = write(client, on, text)
            assert list_ids_with(net, on, text) == [written.id], text
            assert written.is_new == ((name, when) not in (("remember", "after"), ("_submit_run", "after")))


@pytest.mark.crash
@pytest.mark.live
@pytest.mark.slow
@pytest.mark.parametrize("kind", [pytest.param("step", marks=pytest.mark.medium), "record", "sealed record"])
def test_killing_the_node_at_any_stage_neither_loses_nor_doubles_a_write(net, kind):
    client = net.client("scc")
    on = client.add("vehicle", {"plate": "01A777BC"}).id

    def kill_node():
        net._processes["scc"].kill()
        net.stop("scc")

    for stage in STAGES:
        text, error = f"{stage[2]} {stage[1]}", None
        net.start("scc")
        with pytest.MonkeyPatch.context() as patch:
            crash_at(patch, stage, kill_node)
            try:
                WRITES[kind](client, on, text)
            except hamkor.UnconfirmedError as caught:
                error = caught
        written = WRITES[kind](client, on, text)
        assert list_ids_with(net, on, text) == [written.id], text
        assert not written.is_new
        assert stage[1:] == ("_submit_run", "after") or error.id == written.id


def test_name_that_was_used_on_one_record_does_not_swallow_the_same_step_on_another(net):
    """The program would be told that its comment is written, and the second record would never get it."""
    client = net.client("scc")
    first, second = (client.add("case", {"title": title}).id for title in ("Burgut", "Lochin"))
    written = client.step(first, "comment", {"text": "Seen"}, once="1")
    with pytest.raises(hamkor.RefusedError, match=written.id):
        client.step(second, "comment", {"text": "Seen"}, once="1")


@pytest.mark.medium
def test_a_name_stands_for_one_content_of_one_key_at_every_node(net):
    client = net.client("scc")
    fields = {"title": "Burgut", "narrative": "Lochin"}
    first = client.add("case", fields, once="1")
    assert client.add("case", dict(reversed(fields.items())), once="1") == hamkor.Written(first.id, is_new=False)
    for other_write in (
        lambda: client.add("case", {**fields, "title": "Qora"}, once="1"),
        lambda: client.add("case", fields, to=["mia"], once="1"),
        lambda: client.add("intel", fields, once="1"),
        lambda: client.step(first.id, "comment", {"text": "Seen"}, once="1"),
    ):
        with pytest.raises(hamkor.RefusedError, match=first.id):
            other_write()
    assert hamkor.Client(net.home("scc"), key=net.key("mia")).add("case", fields, once="1").id != first.id
    elsewhere = hamkor.Client(net.home("mia"), key=net.key("scc"))
    with pytest.MonkeyPatch.context() as patch:  # that node lacks the entry, which the key must first hand over
        patch.setattr(once, "resubmit", fail)
        with pytest.raises(hamkor.UnconfirmedError):
            elsewhere.add("case", fields, once="1")
    assert elsewhere.add("case", fields, once="1").id == first.id


def fail(*_arguments):
    raise OSError("the link is cut")


def test_a_refused_write_does_not_use_its_name_up(net):
    client = net.client("scc")
    with pytest.raises(hamkor.RefusedError):
        client.add("case", {"titel": "Burgut"}, once="1")
    assert client.add("case", {"title": "Burgut"}, once="1").is_new


def test_an_empty_name_is_refused_since_a_repeated_write_would_be_doubled(net):
    with pytest.raises(hamkor.RefusedError, match="the name is empty"):
        net.client("scc").add("case", {"title": "Burgut"}, once="")


def test_an_erased_record_is_not_written_again_and_a_total_says_that_it_is_gone(town):
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    record = client.add("seizure", SEIZURE, once="1").id
    for officer in ("Karimov", "mia"):
        town.ok(f"erase {record} --reason unfounded --yes", officer)
    assert client.add("seizure", SEIZURE, once="1").id == record
    assert client.find("75K482MA") == []
    assert client.get(record)["status"] == "gone"
    assert [notice for notice in client.stats().notices if "records since erased" in notice]


@pytest.mark.medium
def test_a_node_that_was_restored_from_an_older_copy_gets_no_second_record(net):
    client, store = net.client("scc"), net.home("scc") / "store/data.mdb"
    shutil.copy(store, older := net.folder / "older")
    first = client.add("case", {"title": "Burgut"}, once="1")
    client.add("case", {"title": "Lochin"}, once="2")
    carry(net, "scc", "mia")
    shutil.copy(older, store)
    with pytest.raises(hamkor.Error):
        client.add("case", {"title": "Burgut"}, once="1")
    carry(net, "mia", "scc")
    assert client.add("case", {"title": "Burgut"}, once="1") == hamkor.Written(first.id, is_new=False)


def test_threads_that_use_the_same_name_write_one_record(net):
    client = net.client("scc")
    with ThreadPoolExecutor(4) as threads:
        results = [*threads.map(lambda _number: client.add("case", {"title": "Burgut"}, once="1"), range(4))]
    assert sorted(written.is_new for written in results) == [False, False, False, True]
    assert [record["id"] for record in client.find("type:case")] == [*{written.id for written in results}]


def test_repeat_says_again_what_is_wanted(net):
    client = net.client("scc")
    alert = client.add("alert", {**ALERT, "targets": ["01A777BC", "01B222BB"]}).id
    for _attempt in range(2):
        added = client.add("vehicle", {"plate": "01 a 777 bc"}, once="car")
        assert [(notice.kind, notice.records) for notice in added.notices] == [("wanted", (alert,))]
    for _attempt in range(2):
        fixed = client.fix(added.id, {"plate": "01 b 222 bb"}, once="slip")
        assert [notice.records for notice in fixed.notices if notice.kind == "wanted"] == [(alert,)]
