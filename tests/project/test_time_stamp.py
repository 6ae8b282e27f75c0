"""The auditing guide's commands for an RFC 3161 time stamp work against an authority that runs on this machine."""

import os
import re
import shutil
import subprocess
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

import pytest

from protocol.checkpoint import parse_checkpoint, render_note
from protocol.proof import BEGIN, END, write_proof
from tests.support.paths import ROOT
from tests.vectors.fixtures.proof_cast import Town
from tests.vectors.fixtures.vector_cast import NETWORK

pytestmark = [
    pytest.mark.live,
    pytest.mark.skipif(not (shutil.which("openssl") and shutil.which("curl")), reason="openssl or curl is not here"),
]

AUTHORITY_SETTINGS = """\
[tsa]
default_tsa = authority
[authority]
serial = serial
signer_cert = signer.pem
signer_key = signer.key
signer_digest = sha256
default_policy = 1.2.3.4.1
digests = sha256
ess_cert_id_alg = sha256
"""
NEW_CERTIFICATE = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2"
MAKE_CERTIFICATES = f"""\
{NEW_CERTIFICATE} -subj /CN=Root -keyout root.key -out root.pem
{NEW_CERTIFICATE} -subj /CN=Root -keyout other.key -out other.pem
{NEW_CERTIFICATE} -subj /CN=Signer -keyout signer.key -out signer.pem -CA root.pem -CAkey root.key \\
  -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=critical,timeStamping
"""


def run_shell(script, folder, **variables):
    """Run a script without this account's settings, so that no proxy stands between curl and the authority."""
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), **variables}
    return subprocess.run(
        ["sh", "-ec", script], cwd=folder, env=environment, capture_output=True, text=True, check=False
    )


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    """The folder and the address of a time-stamping authority."""
    folder = tmp_path_factory.mktemp("authority")
    (folder / "settings").write_text(AUTHORITY_SETTINGS)
    made = run_shell(MAKE_CERTIFICATES, folder)
    assert made.returncode == 0, made.stderr

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            (folder / "query").write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
            signed = run_shell("openssl ts -reply -config settings -queryfile query -out reply", folder)
            if signed.returncode or self.headers["Content-Type"] != "application/timestamp-query":
                self.send_error(400)
                return
            self.send_response(200)
            self.send_header("Content-Type", "application/timestamp-reply")
            self.end_headers()
            self.wfile.write((folder / "reply").read_bytes())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        serving = Thread(target=server.serve_forever, args=(0.02,))
        serving.start()
        yield folder, f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()
        serving.join()


def make_note():
    checkpoint = Town().attest("mia node")
    return render_note(checkpoint.key, NETWORK, parse_checkpoint(checkpoint.body))


def make_proof():
    return write_proof((BEGIN + END).decode(), Town().sound())


@pytest.mark.parametrize("make_file", [make_note, make_proof])
def test_stamp_holds_only_for_the_same_file_and_the_trusted_authority(authority, make_file, tmp_path):
    folder, url = authority
    blocks = re.findall(r"^```sh\n(.*?)^```", (ROOT / "docs/auditing.md").read_text(), re.DOTALL | re.MULTILINE)
    (script,) = (block for block in blocks if "openssl ts" in block)
    at_court = script.splitlines(keepends=True)[0] + script[script.index("stamped=") :]
    stamped, content = tmp_path / "proof.html", make_file()
    stamped.write_bytes(content)
    shutil.copy(folder / "root.pem", tmp_path / "authority.pem")

    for commands in (script, at_court):
        done = run_shell(commands, tmp_path, TSA_URL=url)
        assert done.returncode == 0, done.stderr
        assert re.search(r"Verification: OK\nTime stamp: .* GMT", done.stdout)

    stamped.write_bytes(content + b"\n")
    changed = run_shell(at_court, tmp_path)
    assert "message imprint mismatch" in changed.stderr

    stamped.write_bytes(content)
    shutil.copy(folder / "other.pem", tmp_path / "authority.pem")
    untrusted = run_shell(at_court, tmp_path)
    assert "certificate verify error" in untrusted.stderr
    for refused in (changed, untrusted):
        assert (refused.returncode, refused.stdout) == (1, "Verification: FAILED\n")
