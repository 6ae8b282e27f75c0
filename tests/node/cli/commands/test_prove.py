"""Proofs as a person types them: written beside a running node, checked with nothing but the charter."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from protocol import verify_proof
from protocol.limits import PROOF_BYTES_MAX
from protocol.proof import BEGIN
from tests.support.cluster import until
from tests.support.paths import ROOT
from tests.support.raw_writing import attest
from tests.support.released import released_program
from tests.support.report_page import Page
from tests.support.shell import SECRET
from tests.support.typed_network import Network, network  # noqa: F401  the fixture

pytestmark = pytest.mark.live


@pytest.fixture
def record(network: Network) -> str:  # noqa: F811
    """A seizure by an officer of scc, with a comment by another, that all three homes hold."""
    known = network.write("tosheva", "add", "seizure", "seized_at=2026-03-14 22:40", "region=UZ-SU", "place=Denov",
                          "items[0].substance=heroin", "items[0].form=powder", "items[0].amount=24.350",
                          "items[0].unit=kg", "narrative=<script>alert(1)</script>")  # fmt: skip
    network.write("karimov", "comment", known, "two packages more")
    network.pass_on("scc", "mia", "sss")
    return known


@pytest.mark.medium
def test_a_proof_is_written_when_enough_agencies_attest_it_and_stands_alone(
    network: Network,  # noqa: F811
    record: str,
    tmp_path_factory: pytest.TempPathFactory,
) -> None:
    network.write("tosheva", "fix", record, "place=Termiz")
    network.pass_on("scc", "mia")
    words = ("--home", "scc", "prove", record[:9], "-o", "proof.html")
    status, out, error = network.shell.here(*words)
    assert (status, out) == (1, "")
    assert "by nodes of 0 agencies (–); 2 are needed" in error
    assert "--partial" in error
    assert not (network.folder / "proof.html").exists()
    attest(network.folder, "scc")
    status, out, _ = network.shell.here(*words, "--partial", "--json")
    assert (status, json.loads(out)["verdict"], json.loads(out)["reason"]) == (0, "unproven", "threshold")
    assert network.shell.here("verify", "proof.html", "--charter", "charter")[0] == 1
    attest(network.folder, "mia")
    network.pass_on("mia", "scc")
    assert network.refused(*words)[1].startswith("hamkor: proof.html exists already; nothing was changed")
    said = network.text(*words, "--force")
    assert "attested by nodes of 2 agencies (mia, scc); 2 are needed" in said
    assert "hamkor verify proof.html --charter CHARTER" in said

    outside = tmp_path_factory.mktemp("outside")
    for name in ("proof.html", "charter"):  # what an outsider has
        shutil.copy(network.folder / name, outside / name)
    bare = {name: os.environ[name] for name in ("PATH", "TZ")}
    alone = subprocess.run(
        [sys.executable, "-m", "node.cli", "verify", "proof.html", "--charter", "charter"], cwd=outside, check=False,
        capture_output=True, text=True, env=bare | {"PYTHONPATH": str(ROOT)},
    )  # fmt: skip
    assert (alone.returncode, alone.stderr) == (0, "")
    for told in ("PROVEN", "seized: heroin 24.350 kg powder", "Tosheva (scc)", "two packages more",
                 "place: Denov → Termiz",
                 "admin Chief of scc", "attested by mia-hq (mia)", "3 of 3 entries",
                 "Agency scc: named in the charter"):  # fmt: skip
        assert told in alone.stdout, told
    *_rest, verdict, reason = alone.stdout.splitlines()
    assert (verdict, reason) == (
        "proof.html: PROVEN",
        "Its creation is attested by nodes of 2 agencies (mia, scc); 2 are needed.",
    )
    released = released_program(tmp_path_factory.getbasetemp())
    then = subprocess.run(
        [sys.executable, "-m", "node.cli", "verify", "proof.html", "--charter", "charter"], cwd=outside, check=False,
        capture_output=True, text=True, env={"PATH": os.environ["PATH"], "PYTHONPATH": str(released)},
    )  # fmt: skip
    assert (then.returncode, "PROVEN" in then.stdout) == (0, True)
    found = network.run("verify", "proof.html", "--charter", "charter", secret=None)
    assert (found["verdict"], found["reason"], found["record"]) == ("proven", None, record)
    assert [one["agencies"] for one in found["entries"]] == [["mia", "scc"]] * 3


@pytest.mark.medium
def test_a_reader_shows_one_sealed_record_and_nobody_else_does(network: Network) -> None:  # noqa: F811
    report = ("add", "intel", "report_no=7", "reporting_unit=scc-hq", "source_grade=B", "info_grade=2")
    known = network.write("tosheva", *report, "narrative=Zarafshonlik", "--to", "scc", "--yes")
    step = network.write("tosheva", "comment", known, "Qarshilik")
    attest(network.folder, "scc")
    words = ("--home", "scc", "prove", known[:12], "-o", "proof.html", "--partial")
    _, error = network.refused(*words)
    assert "only its readers can decrypt it" in error
    said = network.text(*words, "--steps", "none", "--key", "tosheva.key", secret=SECRET)
    assert "can read the sealed texts in it (1)" in said
    assert "1 entry" in said
    told = network.shell.here("verify", "proof.html", "--charter", "charter")[1]
    assert ("Zarafshonlik" in told, "Qarshilik" in told, "all people of scc" in told) == (True, False, True)
    more = network.run(*words, "--force", "--steps", step[:9], "--key", "tosheva.key")
    assert [(one["id"], one["sealed"]) for one in more["entries"]] == [(known, True), (step, True)]
    other = network.shell.here(*words, "--force", "--steps", known[:9], "--key", "tosheva.key", secret=SECRET)
    assert (other[0], "does not match exactly one step on this record" in other[2]) == (2, True)
    told = network.text("audit", "scc", "--charter", "charter")
    assert "2 entries that only their readers can decrypt, in 1 compartment" in told
    assert "2 for scc, scc/imt-4; since " in told
    assert "as set by Tosheva (scc)" in told
    assert "decrypted: 2" in network.text("audit", "scc", "--charter", "charter", "--key", "tosheva.key", secret=SECRET)
    assert "decrypted: 2" in network.text("audit", "scc", "--charter", "charter", "--key", "scc/node.key")


@pytest.mark.medium
def test_proving_needs_no_stop_of_the_node(network: Network, record: str) -> None:  # noqa: F811
    attest(network.folder, "scc")
    network.pass_on("scc", "mia")
    attest(network.folder, "mia")
    network.pass_on("mia", "scc")
    daemon = subprocess.Popen(
        [sys.executable, "-m", "node.cli", "--home", "scc", "run"], cwd=network.folder, stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL, env=os.environ | {"PYTHONPATH": str(ROOT)},
    )  # fmt: skip
    try:
        running = network.shell.here
        until(lambda: '"running": true' in running("--home", "scc", "status", "--json")[1], "the node serves")
        found = network.run("--home", "scc", "prove", record, "-o", "proof.html", secret=None)
        assert (found["verdict"], len(found["entries"])) == ("proven", 2)
        step = network.run("--home", "scc", "show", record, secret=None)["steps"][0]["id"]
        again = network.run("--home", "scc", "prove", step[:12], "-o", "again.html", secret=None)
        assert again["record"] == record
    finally:
        daemon.terminate()
        daemon.wait(120)


@pytest.mark.parametrize("called", [False, True])
@pytest.mark.slow
def test_nodes_that_run_attest_a_record_until_it_is_proven(network: Network, called: bool) -> None:  # noqa: F811
    """called: their next checkpoints are an hour away, and `prove` asks for them."""
    daemons = []
    for name in ("mia", "scc"):
        settings = network.folder / name / "hamkor.toml"
        interval = f"checkpoint_s = {3600 if called else 1}"
        settings.write_text(settings.read_text().replace("checkpoint_s = 300", interval))
        daemons.append(subprocess.Popen(
            [sys.executable, "-m", "node.cli", "--home", name, "run"], cwd=network.folder, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL, env=os.environ | {"PYTHONPATH": str(ROOT)},
        ))  # fmt: skip
    try:
        here = network.shell.here
        until(lambda: '"running": true' in here("--home", "scc", "status", "--json")[1], "the node serves")
        shown = lambda: json.loads(here("--home", "scc", "checkpoint", "show", "--json")[1])  # noqa: E731
        until(lambda: sum(row["checkpoint"] is not None for row in shown()) == 2, "their first checkpoints")
        known = network.write("tosheva", "add", "case", "title=joint work")
        words = ("--home", "scc", "prove", known, "-o", "proof.html")
        if called:
            assert here(*words)[0] == 1
            status, _, told = here(*words, "--wait", "120")
            assert (status, "waiting for nodes of mia, scc to attest it" in told) == (0, True)
        else:
            until(lambda: here(*words)[0] == 0, "nodes of two agencies attest it")
    finally:
        for daemon in daemons:
            daemon.terminate()
            daemon.wait(120)
    found = network.run("verify", "proof.html", "--charter", "charter", secret=None)
    assert (found["verdict"], found["entries"][0]["agencies"]) == ("proven", ["mia", "scc"])
    copy = [sys.executable, str(Path(verify_proof.__file__)), "proof.html", "charter"]
    alone = subprocess.run(copy, cwd=network.folder, capture_output=True, text=True, check=False)
    assert (alone.returncode, "proven" in alone.stdout.lower()) == (0, True)


def test_a_marked_record_is_proved_for_a_purpose_only(network: Network) -> None:  # noqa: F811
    known = network.write("tosheva", "add", "case", "title=x", "handling.tlp=AMBER")
    words = ("--home", "scc", "prove", known, "-o", "proof.html", "--partial")
    status, error = network.refused(*words)
    assert (status, "marked" in error, (network.folder / "proof.html").exists()) == (2, True, False)
    network.run(*words, "--why", "for the court", secret=None)
    assert "for the court" in network.text("--home", "scc", "consultations")


@pytest.mark.medium
def test_what_is_wrong_is_said_in_a_sentence_and_by_the_exit_status(network: Network, record: str) -> None:  # noqa: F811
    attest(network.folder, "scc")
    network.run("--home", "scc", "prove", record, "-o", "proof.html", "--partial", secret=None)
    raw = (network.folder / "proof.html").read_bytes()
    files = {
        "page": raw.replace(b"Denov", b"Termi"), "form": raw.replace(BEGIN, b"<script>\n"), "large": raw * 1000,
        "signature": raw.replace(BEGIN, BEGIN + b"A"),
    }  # fmt: skip
    for name, content in files.items():
        (network.folder / name).write_bytes(content[: PROOF_BYTES_MAX + 1])
    status, out, _ = network.shell.here("verify", "page", "--charter", "charter")
    assert status == 1
    assert "REFUSED" in out
    assert "the page was changed" in out
    for name in ("form", "signature", "large", "charter"):
        status, out, _ = network.shell.here("verify", name, "--charter", "charter", "--json")
        assert (status, json.loads(out)) == (2, {"verdict": "refused", "reason": "form"})
    status, out, error = network.shell.here("verify", "proof.html", "--charter", "scc.card", "--json")
    assert (status, json.loads(out)) == (2, {"verdict": "refused", "reason": "charter"})
    assert "a hamkor charter is expected" in error
    assert network.refused("verify", "nothing", "--charter", "charter")[0] == 3
    assert "no entry on this node" in network.refused("--home", "scc", "prove", "0" * 60, "-o", "other.html")[1]
    assert network.refused("--home", "scc", "prove", "x", "-o", "other.html")[0] == 2
    _, error = network.refused("--home", "scc", "prove", record, "-o", "tosheva.key", "--force", "--partial")
    assert "is a hamkor file; nothing was changed" in error


@pytest.mark.medium
@pytest.mark.parametrize("lang", ["en", "uz", "ru"])
def test_the_page_is_whole_in_each_language_and_runs_nothing(network: Network, record: str, lang: str) -> None:  # noqa: F811
    attest(network.folder, "scc")
    network.run("--home", "scc", "--lang", lang, "prove", record, "-o", "proof.html", "--partial", secret=None)
    raw = (network.folder / "proof.html").read_bytes()
    page = Page(raw.decode())
    assert f'<html lang="{lang}">'.encode() in raw
    assert page.tags.count("script") == 1
    assert "<script>alert(1)</script>" in " ".join(page.words)  # as text
    assert record in " ".join(page.words)
    assert raw.count(b"hamkor verify proof.html --charter CHARTER") == 1
    browser = shutil.which("chromium") or shutil.which("google-chrome")
    if browser is not None and lang == "en":
        paper = network.folder / "proof.pdf"
        subprocess.run(
            [browser, "--headless", "--no-sandbox", "--disable-gpu", f"--user-data-dir={network.folder}/profile",
             f"--print-to-pdf={paper}", "--no-pdf-header-footer", (network.folder / "proof.html").as_uri()],
            check=True, capture_output=True, timeout=120,
        )  # fmt: skip
        assert paper.read_bytes().startswith(b"%PDF-")
