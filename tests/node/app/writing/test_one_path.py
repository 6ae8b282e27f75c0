"""Nothing but the one path signs a record or a step."""

import ast
from collections.abc import Iterator

import pytest

from tests.support.catalogues import called, parsed, walked
from tests.support.paths import ROOT

OTHER_KINDS = {"act", "erasure", "keys", "readers"}  # of entries that are no record and no step
ALLOWED = {  # each function that can sign a record or a step, and who may call it
    "sign_changes": {"writing/path.py", "writing/signing.py"},  # for the ties that were checked with their record
    "session.write": {"writing/signing.py"},
    "write_sealed": {"writing/signing.py"},
    "seal": {"writing/signing.py", "sealing/seal.py"},
    "session.sign": {"core/session.py", "core/sealed_signing.py", "admin/acts.py", "web/core/signing.py"},
    "client.write": {"core/session.py"},
    # These sign what a node or a reader notes, keys, and hit queries. Sharing a record is a grant of keys, which one
    # step announces.
    "sign_drafts": {"core/sealed_signing.py", "sealing/share.py", "hits/queries.py", "hits/keeping.py"},
}


def signing_calls(tree: ast.AST) -> Iterator[str]:
    for node in walked(tree):
        if isinstance(node, ast.ImportFrom) and node.module == "node.client.writing":
            yield from ("client.write" for name in node.names if name.name == "write")
        if not isinstance(node, ast.Call):
            continue
        owner = ast.unparse(node.func).rpartition(".")[0]
        if called(node) in ("write", "sign") and owner.lower().endswith(("session", "super()")):
            if OTHER_KINDS.isdisjoint(word.value for word in node.args if isinstance(word, ast.Constant)):
                yield f"session.{called(node)}"
        elif called(node) in ALLOWED and not (called(node) == "seal" and owner not in ("", "sealed")):
            yield called(node)


def test_the_search_finds_each_way_to_sign():
    sample = """
from node.client.writing import write
call.session.write("step", drafts); session.sign(node, key, path, "record", drafts); seal(session, node, mine, to, [])
session.sign(node, key, path, "act", drafts); file.write(text); pen.seal(text)
"""
    assert sorted(signing_calls(ast.parse(sample))) == ["client.write", "seal", "session.sign", "session.write"]


@pytest.mark.medium
def test_nothing_else_signs_a_record_or_a_step():
    paths = [path for folder in ("app", "cli", "web") for path in (ROOT / "node" / folder).rglob("*.py")]
    calls = {(name, path.as_posix()) for path in paths for name in signing_calls(parsed(path))}
    assert {name for name, _path in calls} == ALLOWED.keys()
    assert [(name, path) for name, path in calls if not path.endswith(tuple(ALLOWED[name]))] == []
