"""Asks the same questions of any release. It imports nothing of hamkor, since old programs run it too.

`run` takes the words of a command, and returns its exit status and its output.
"""

import json
import shlex
from pathlib import Path


def ask(run, line):
    words = shlex.split(line)
    status, output = run([*([] if "--home" in words else ["--home", "hq"]), *words, "--json"])
    assert status in (0, 1, 9), line
    return json.loads(output.splitlines()[0])


def read_answers(run, version):
    """Return what the data says, in the terms that all releases since this one have."""
    is_since = lambda first: [*map(int, version.split("."))] >= [*map(int, first.split("."))]  # noqa: E731
    reader = "--why audit" + " --key t.key" * is_since("0.1.9")
    hits = ask(run, f"find type:seizure,evidence,alert,rfi,case --limit 100 {reader}")["hits"]
    exhibits = ask(run, "evidence list")["rows"]
    answers = {
        "records": {hit["id"]: [hit["type"], hit["fields"], bool(hit.get("retracted"))] for hit in hits},
        "void": [hit["id"] for hit in ask(run, "find status:void")["hits"]],
        "totals": [[row["key"], row["count"], row["mass_g"]] for row in ask(run, "stats")["rows"]],
        "exhibits": {
            row["id"]: [[move["give"]["to"], bool(move["take"])] for move in row["moves"]] for row in exhibits
        },
        "bundle": [ask(run, "audit ledger.bundle --charter charter")[name] for name in ("verdict", "root")],
    }
    if is_since("0.2.0"):
        answers["shared"] = [hit["id"] for hit in ask(run, "find Shamol --key a.key")["hits"]]
        answers["is_watched"] = "01B204CA" in json.dumps(ask(run, "hits --key t.key"))
    if is_since("0.3.0"):
        answers["wanted"] = sorted(target["value"] for target in ask(run, "wanted")["targets"])
    if is_since("0.10.0"):
        answers["vehicles"] = {hit["id"]: hit["fields"] for hit in ask(run, "find type:vehicle tag:checked")["hits"]}
        answers["editions"] = ask(run, "import --list --key t.key")
    return answers


def write_history_and_answers(run, version, lines):
    ids = {}
    for line in lines:
        name, _sign, command = line.partition(" = ") if " = " in line else ("", "", line)
        answer = ask(run, command.format(**ids))
        if name:
            ids[name] = answer["ids"][0]
    cursor = ask(run, "changes")["cursor"] if any(line.startswith("backup") for line in lines) else None
    Path("answers.json").write_text(json.dumps({"ids": ids, "cursor": cursor, "answers": read_answers(run, version)}))
