"""The end of every history: each node's index is what its entries give, and all nodes have the same digest."""

import json

from tests.histories.model import NODES


def check_digests(officers):
    """Bring all entries to all nodes, and audit each node's answers and a bundle's."""
    first, *others = sorted(NODES)
    for source, target in [*((other, first) for other in others), *((first, other) for other in others)]:
        officers.carry(source, target)
    reports = []
    for source in (first, *others, "stick"):
        if source in NODES:
            officers.town.run("stats", at=source)  # so that the index has followed the entries as it does in use
        _status, out, err = officers.town.run(f"audit {source} --charter charter --answers --json")
        assert out, err
        reports.append(json.loads(out))
    log = "\n".join(officers.log)
    faults = [fault for report in reports for fault in report["faults"]]
    assert not faults, faults
    assert [report["index"] for report in reports] == [*["agrees"] * len(NODES), "none"], log
    assert len({report["answers"]["digest"] for report in reports}) == 1, log
