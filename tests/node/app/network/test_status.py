"""The sentences about a node's state keep what to type apart from what is the matter."""

from node.app.network.status import status_notice, trouble_notices

OWNER = {"name": "imt-4", "agency": "scc"}


def test_command_that_starts_a_stopped_node_is_advice() -> None:
    notice = status_notice({"node": OWNER, "running": False}, "systemctl start hamkor")
    assert notice.text == "imt-4 (scc) is stopped, and receives nothing"
    assert notice.with_advice().endswith("; start it with: systemctl start hamkor")


def test_troubles_name_commands_and_options_only_in_their_advice() -> None:
    doubt = {"why": "charter", "known_ms": 10**12, "wrong": True}
    clock = {"now_ms": 0, "doubt": doubt, "waits": True, "alone": None, "nodes": []}
    wrong_clock, forks = trouble_notices({"clock": clock, "forks": 2})
    assert wrong_clock.text.endswith("this node signs nothing until the clock is corrected")
    assert "--clock-is-right" in wrong_clock.advice
    assert (forks.text, forks.command) == ("FORKS: 2", "hamkor forks")
