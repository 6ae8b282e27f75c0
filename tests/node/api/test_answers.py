"""Every request is sent to a real node, and its answer must be exactly of the type that its class declares."""

import json
import shlex
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from keys.errors import BusyError, UsageError
from node.api.calls import (
    alerts,
    auditing,
    cases,
    changes,
    checkpoints,
    erasures,
    exhibits,
    files,
    heard,
    hits,
    logs,
    match_table,
    members,
    news,
    operating,
    operations,
    overdue,
    questions,
    readings,
    records,
    reviews,
    rows,
    sealed,
    search,
    seizures,
    selection,
    states,
    status,
    tables,
    wanting,
    writing,
)
from node.api.calls.program import ProgramRequest
from node.api.request import follow, send
from node.api.signed_reading import sign_reading
from node.client.connection import open_node
from protocol.body import encode_record, encode_step
from protocol.entry import Place
from protocol.frame import sign_run
from protocol.schema import type_names, type_schema
from tests.support.answer_types import request_classes, type_errors
from tests.support.cluster import seeded, until
from tests.support.hit_network import HitNetwork

pytestmark = pytest.mark.live
HOME = "mia-1"
PURPOSE = {"why": "to check the types", "command": "test"}
SEIZURE = (
    "add seizure 'seized_at=2026-03-14 22:40' region=UZ-SU items[0].substance=heroin "
    "items[0].form=powder items[0].amount=24 items[0].unit=kg --yes"
)
# Rows that an answer has only if the ledger is in a certain state. They prove that the ledger here is in those states.
EXPECTED_ROWS = (
    rows.SealedAccess,
    rows.RelatedAlert,
    rows.ProposedChange,
    records.ErasedState,
    records.FileRow,
    records.UnopenedRecord,
    records.ConflictRow,
    reviews.ReviewRow,
    exhibits.CustodyMove,
    rows.OverlappingOperation,
    readings.LoggedReading,
    hits.HitTargetRow,
    members.KeyEnd,
)


class BusyLedger:
    """Running nodes that hold records of every type and in every state."""

    def __init__(self, folder: Path) -> None:
        self.network = HitNetwork(folder)
        self.ids: list[str] = []

    def run(self, by: str, line: str) -> str:
        """Run a command that must succeed, and return the id of the first entry that it wrote, if any."""
        exit_status, output = self.network.run(HOME, by, *shlex.split(line), "--json")
        assert exit_status == 0, (line, output)
        answer, _ = json.JSONDecoder().raw_decode(output[output.index("{") :])
        written = answer.get("ids") or []
        self.ids += written[:1]
        return written[0] if written else ""

    def submit_request(self, by: str, kind: str, body: bytes) -> tuple[writing.SubmitRequest, bytes]:
        """Return the request that submits one entry without refs, and that entry's id."""
        signer = seeded(by)
        place = send(self.network.nodes[HOME], writing.PrepareRequest(key=signer.public))
        position = Place(signer.public, place["seq"], place["prev"])
        time_ms = max(place["time_ms_min"], 1)
        run, ids = sign_run(signer, place["network_id"], position, [(kind, body, ())], time_ms)
        return writing.SubmitRequest(key=run.key, seq=run.seq, prev=run.prev, rows=run.rows), ids[0]

    def sign(self, by: str, kind: str, body: bytes) -> bytes:
        request, entry_id = self.submit_request(by, kind, body)
        send(self.network.nodes[HOME], request)
        self.ids.append(entry_id.hex())
        return entry_id

    def fill(self) -> None:
        self.network.start("relay", HOME, "scc-hq")
        self.network.set_up_desks()
        for handling in ({}, {"handling": {"tlp": "AMBER"}}):
            for name in type_names():
                self.sign("Aliyev", "record", encode_record(name, {**type_schema(name)["examples"][0], **handling}))
        self.sign("Aliyev", "record", encode_record("case", {"title": "due", "handling": {"review_at": "2020-01-01"}}))
        self._write_teamwork()
        self._write_changes("")
        self._write_changes("handling.tlp=AMBER")
        self._write_sealed()
        self._erase()
        self.network.run(HOME, "Umarov", "hit", "01A777BC", "--keep", "--why=case 12")
        self.network.run("scc-hq", "Nazarova", "hit", "01A777BC", "--why=a stop")
        self.network.settle()

    def _write_teamwork(self) -> None:
        alert = self.run("Karimov", "alert send --to=mia-hq --yes Stop the lorry")
        self.run("Umarov", f"alert ack {alert}")
        self.run("Umarov", f"alert sighting {alert} stopped --target 01A777BC --place Boysun")
        self.run("Karimov", f"alert send --update {alert} --to=mia-hq --yes Stop the blue lorry")
        question = self.run("Karimov", "rfi new --to=mia-hq,imt-4 --yes Whose lorry is it")
        self.run("Tosheva", f"rfi reply {question} Unknown")
        self.run("Umarov", f"sop ack {self.run('Umarov', 'sop publish --title=Searches --version-of=1')}")
        self.exhibit = self.run("Umarov", "add evidence exhibit_no=1 object=bag seal_no=1 net_mass_g=10 --yes")
        self.run("Umarov", f"evidence give {self.exhibit} --to=imt-4 --seal=1 --mass=10 --reason=analysis")
        self.run("Tosheva", f"evidence take {self.exhibit} --seal=1 --mass=10")
        case = self.run("Umarov", "add case title=given --yes")
        self.run("Umarov", f"step {case} transfer to=imt-4 reason=inquiry")
        self.run("Tosheva", f"step {case} takeover")
        for officer in ("Umarov", "Karimov"):
            self.network.run(
                HOME, officer, *shlex.split("op add --kind=search --from=+1d --to=+2d --at=41,60 --radius=9")
            )
        ours = self.run("Umarov", SEIZURE)
        theirs = self.run(
            "Karimov", f"{SEIZURE} items[1].substance=opium items[1].form=powder items[1].amount=1 items[1].unit=g"
        )
        self.run("Karimov", f"same {theirs} {ours}")
        self.run("Umarov", f"same {ours} {theirs}")
        self.run("Nazarova", f"same {self.run('Nazarova', SEIZURE)} {ours}")

    def _write_changes(self, handling: str) -> None:
        """Write a record with a conflict, a proposal, a tag, a link, a file and a review; and a retracted one."""
        case = self.run("Umarov", f"add case title=lorry {handling} --yes")
        attachment = self.network.folder / "photo.txt"
        attachment.write_text("a photo")
        for line in (f"tag {case} urgent", f"link {case} {self.exhibit}", f"attach {case} {attachment}"):
            self.run("Umarov", line)
        self.run("Umarov", f"comment {case} lorry seen again")
        self.run("Umarov", f"review keep {case} --reason='still open'")
        self.run("Umarov", f"fix {case} title='red lorry' --why audit")
        self.sign("Aliyev", "step", encode_step(bytes.fromhex(case), "amend", {"set": {"title": "blue lorry"}}))
        self.run("Karimov", f"fix {case} title='green lorry' --why audit")
        self.run("Umarov", f"retract {self.run('Umarov', f'add case title=mistake {handling} --yes')} a mistake")

    def _write_sealed(self) -> None:
        self.run("Umarov", "alert send --to=mia-hq --sealed --yes A sealed lorry")
        self.run("Umarov", "rfi new --to=mia-hq --sealed --yes A sealed question")
        for_the_node = self.run("Umarov", "add case title='sealed lorry' --to=mia --yes")
        self.run("Umarov", f"comment {for_the_node} a sealed comment")
        self.run("Umarov", f"tell {for_the_node} --to=Karimov --yes")
        self.run("Umarov", "add case title='marked lorry' handling.tlp=AMBER --to=mia --yes")
        self.run("Umarov", "add case title='private lorry' --to=Umarov --yes")
        self.run("Tosheva", "readers shamol --add Umarov --yes")

    def _erase(self) -> None:
        erased, closed = (self.run("Umarov", f"add case title={title} --yes") for title in ("erased", "closed"))
        self.run("Karimov", f"comment {erased} goes with it")
        for officer, record in (("Umarov", erased), ("Tosheva", erased), ("Umarov", closed)):
            self.run(officer, f"erase {record} --reason=unfounded --yes")
        last_valid, _ = (self.sign("Aliyev", "record", encode_record("case", {"title": title})) for title in "ab")
        self.run("mia", f"revoke Aliyev --last {last_valid.hex()} --reason=stolen --yes")

    def reading_requests(self) -> list[Any]:
        """Return requests that change nothing, and that a stopped node answers too."""
        officer, ids = seeded("Umarov").public, [bytes.fromhex(entry_id) for entry_id in self.ids]
        about_one = (
            records.HistoryRequest,
            records.RecordRequest,
            erasures.ErasureRequest,
            checkpoints.ReceiptsRequest,
        )
        return [
            *(records.ShowRequest(prefix=prefix, history=True) for prefix in [*self.ids, "f" * 12]),
            *(request_class(prefix=prefix) for request_class in about_one for prefix in self.ids),
            *(operations.RecordsRequest(type=name) for name in type_names()),
            *(seizures.StatsRequest(by=by, twins=True) for by in ("substance", "region", "month", "agency")),
            records.MarksRequest(records=ids),
            records.TargetsRequest(records=ids),
            records.AttachedRequest(records=ids),
            overdue.OverdueRequest(),
            erasures.GoneRequest(ids=ids),
            writing.StoredRequest(id=ids[0]),
            erasures.ReturningRequest(ids=ids, keys=[officer], sizes=[0]),
            erasures.VoidRequest(name="Aliyev", key=officer),
            search.FindRequest(words="since:1970", limit=1000, total=True, links=True),
            search.FindRequest(words="lorry blue nowhere", partly=True),
            search.FindRequest(words="lorry"),
            states.StatesRequest(records=ids),
            changes.ChangesRequest(),
            changes.WantedRequest(),
            wanting.WantingRequest(sought=()),
            wanting.WantedAmongRequest(among=ids, alerts=()),
            match_table.MatchTableRequest(words="since:2000", order="amount"),
            states.PlainStatesRequest(records=ids),
            selection.SelectRequest(),
            selection.SelectRequest(words="lorry", why="case 7", command="export"),
            seizures.SameRequest(records=ids),
            seizures.SeizureFactsRequest(days=range(20_500, 20_550)),
            seizures.SeizureBriefsRequest(records=ids),
            seizures.SeizureQuestionsRequest(agency="mia", alike=True),
            records.ConflictsRequest(),
            reviews.ReviewRequest(agency="*"),
            news.NewsRequest(by=seeded("Karimov").public),
            news.NewsRequest(by=officer, since="30d"),
            questions.RfisRequest(),
            alerts.AlertsRequest(),
            questions.ProceduresRequest(),
            exhibits.CustodyRequest(),
            exhibits.MovesRequest(record=bytes.fromhex(self.exhibit)),
            operations.OperationsRequest(all=True),
            questions.WaitingRequest(unit="mia-hq", by=officer, exhibits=True),
            questions.WaitingRequest(unit="imt-4", exhibits=True),
            alerts.ProgressRequest(records=ids),
            cases.TransfersRequest(agency="mia"),
            alerts.SignalsRequest(unit="imt-4", by=officer),
            alerts.SightingsRequest(),
            alerts.NewSeizuresRequest(),
            readings.ConsultationsRequest(),
            logs.LogRequest(limit=1000),
            logs.LogRequest(key="Umarov", since="2000"),
            auditing.KnowledgeRequest(words="lorry"),
            *(auditing.KnowledgeRequest(record=prefix) for prefix in self.ids),
            auditing.RemovedRequest(all=True),
            logs.ForksRequest(),
            sealed.ActsRequest(),
            sealed.SealedRequest(),
            sealed.UnreadForRequest(key=officer),
            hits.DesksRequest(),
            hits.HitsRequest(key=officer, settle=True),
            checkpoints.CheckpointsRequest(),
            checkpoints.CheckpointRequest(),
            checkpoints.NoteRequest(id=self.checkpoint),
            members.WhoRequest(name="mia"),
            members.AgenciesRequest(),
            members.TeamsRequest(),
            members.UnitsRequest(),
            members.CannotRequest(can="unheard-of", keys=[officer, seeded("Nazarova").public]),
            writing.PrepareRequest(key=officer, now_ms=1),
            writing.SentRequest(id=ids[0], named=True),
            tables.ImportedRowsRequest(records=ids, with_fields=True),
            tables.RegistersRequest(agency="mia", type="seizure"),
            tables.EditionsRequest(agency="mia"),
            tables.NoteImportsRequest(rows=[bytes(16) + ids[0] + bytes(16)], source=bytes(16)),
            tables.RowNotesRequest(ids=[bytes(16)], digests=[bytes(16)], source=bytes(16)),
            tables.ImportRequest(path=str(self.network.folder / "acts.bundle")),
            tables.StickRequest(heard=b"", held=b""),
            heard.HeardRequest(),
            operating.UnlinkRequest(agency="ncdc", undo=True),
            status.StatusRequest(settle=True, with_sent=True),
        ]


class AnswerChecker:
    """Sends requests, and collects what is wrong with their answers."""

    def __init__(self) -> None:
        self.errors: set[str] = set()
        self.sent: set[type] = set()
        self.seen_types: set[Any] = set()

    def send(self, node: Any, request: Any) -> Any:
        return self.check(request, send(node, request))

    def check(self, request: Any, answer: Any) -> Any:
        self.sent.add(type(request))
        self.errors.update(type_errors(answer, request.answer_type(), request.op, self.seen_types))
        return answer

    def read_everything(self, node: Any, ledger: BusyLedger) -> None:
        """Send each reading request without a purpose, and with one. Some ids are not of records, which is refused."""
        for request in ledger.reading_requests():
            for variant in (request, request.with_purpose(PURPOSE)):
                try:
                    self.send(node, variant)
                except UsageError:
                    assert request.op in ("history", "record")


@pytest.fixture
def ledger(tmp_path: Path) -> Iterator[BusyLedger]:
    busy = BusyLedger(tmp_path)
    try:
        busy.fill()
        yield busy
    finally:
        busy.network.cluster.stop()


@pytest.mark.medium
def test_every_answer_is_of_its_declared_type(ledger: BusyLedger) -> None:
    checker, daemon, officer = AnswerChecker(), ledger.network.nodes[HOME], seeded("Umarov")
    with open_node(daemon.home) as node:
        checker.send(node, checkpoints.AttestRequest())
        until(lambda: send(node, checkpoints.CheckpointRequest()) is not None, "a checkpoint")
        ledger.checkpoint = send(node, checkpoints.CheckpointRequest())["id"]
        checker.read_everything(node, ledger)

        checker.send(node, readings.EndReadingRequest(reading="one"))
        consult = readings.ConsultRequest(records=[], searched=True, officer=officer.public, sign=True, **PURPOSE)
        statement = checker.send(node, consult)["to_sign"]
        signature = sign_reading(officer, statement, PURPOSE["command"], PURPOSE["why"])
        checker.send(node, readings.SignedRequest(**signature))
        chunk_hash = checker.send(node, files.ChunkRequest(content=b"a chunk"))
        for request in (
            files.ChunkRequest(chunk=chunk_hash),
            files.FetchRequest(chunks=bytes(32)),
            sealed.SealedStateRequest(),
            tables.StickKeyRequest(digest=bytes(32)),
            members.VisitRequest(),
            operating.PeersRequest(),
            heard.HoldingsRequest(),
            ProgramRequest(),
            operating.LinksRequest(up=True),
        ):
            checker.send(node, request)

        for stream in (logs.ArrivalsRequest(), logs.FollowLogRequest(cursor=0)):
            checker.check(stream, next(follow(node, stream)))
        watch = search.WatchRequest(words="watched")
        pool = ThreadPoolExecutor(1)
        first_match = pool.submit(next, follow(node, watch))
        pool.shutdown(wait=False)  # if no match comes, the thread ends when the fixture stops the node

        def write_until_matched() -> bool:
            body = encode_record("case", {"title": "watched"})
            checker.send(node, ledger.submit_request("Nazarova", "record", body)[0])
            return first_match.done()

        until(write_until_matched, "a match", poll_s=0.3)
        checker.check(watch, first_match.result())
        checker.send(node, operating.ReindexRequest())
    assert daemon.stop() == 0
    with open_node(daemon.home) as stopped_node:
        checker.read_everything(stopped_node, ledger)
        with pytest.raises(BusyError):
            send(stopped_node, operating.PeersRequest())
    assert not checker.errors, "\n".join(sorted(checker.errors))
    assert checker.sent == set(request_classes()), "every request must be sent here"
    assert checker.seen_types >= set(EXPECTED_ROWS)
