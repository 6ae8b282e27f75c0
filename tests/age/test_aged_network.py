"""Every command and screen ends on a network of a year's age as it does on a young one, today and 460 days later."""

from pathlib import Path

import pytest

from node.cli.parsing.reading_commands import READING
from node.cli.toplevel.parser import build_parser
from tests.age.towns import DAYS_LATER, PLATE, days_from_now, let_time_pass, make_town, running
from tests.age.uses import NOT_TYPED, OUTPUT, USES, in_copy_of, open_page, prepared
from tests.support.cluster import until
from tests.support.command_table import leaves
from tests.support.copied_keys import copy_with_keys
from tests.support.sealed_town import Town

# The exit statuses that differ from those in the young town, by the days from now, each with its reason.
_MORE_NEWS = {"news": (0, "the officer has never read the year's news")}
DIFFERENCES = {
    0: _MORE_NEWS,
    DAYS_LATER: {
        **_MORE_NEWS,
        "wanted": (1, "the alert has lapsed"),
        "hit": (9, "no alert in force makes it a hit, and the desk is stopped"),
        "fix": (2, "a lapsed alert gets no further target"),
        "due": (0, "the questions, tasks and reviews are overdue"),
        "review": (0, "the alerts are due"),
        "review terms": (2, "the shorter term would close old records at once"),
        "review due": (0, "the alerts are due"),
    },
}


def test_every_command_is_tried():
    commands = {name.removeprefix("hamkor ") for name, _parser in leaves(build_parser())} | READING | {""}
    assert {name.partition(",")[0] for name in USES} | NOT_TYPED.keys() == commands


def list_endings(folder, names, days):
    """Return the exit status of each command and the HTTP status of each screen, each with what was said."""
    endings, town = {}, Town()
    with days_from_now(days):
        for name, use in USES.items():
            with in_copy_of(folder), prepared(use, names) as line:
                status, out, err = town.run(line, use.by, use.at, secret=use.has_passphrase)
            assert "should not happen" not in err, (name, err)
            endings[name] = status, (out + err)[-300:]
        with in_copy_of(folder), open_page(names) as (window, paths):
            endings |= {name: (window.request("GET", path).status, "") for name, path in paths.items()}
    return endings


def check_newcomer_gets_the_records(folder):
    """Set up a node from an invitation, which has no node's log, and let it fetch the year."""
    town = Town()
    with in_copy_of(folder):
        setup = USES["setup"]
        with prepared(setup, {}) as line:
            town.ok(line, at=setup.at)
        assert Path(OUTPUT).stat().st_size < 30_000
        town.ok("certify imt-9/node.card", "scc")
        town.ok("invite -o certified")
        town.ok("join certified", at=setup.at)
        with running("mia-hq", setup.at):
            until(lambda: PLATE in town.run("wanted", at=setup.at)[1], "the newcomer has the alert", poll_s=0.5)


@pytest.mark.slow
@pytest.mark.live
def test_commands_and_screens_end_as_on_a_young_network(tmp_path):
    young = list_endings(tmp_path / "young", make_town(tmp_path / "young", is_aged=False), 0)
    failures = {name: ending for name, ending in young.items() if ending[0] not in (0, 1, 9, 200, 303)}
    assert not failures, "a command that is refused in both towns tries nothing"
    names = make_town(tmp_path / "0", is_aged=True)
    check_newcomer_gets_the_records(tmp_path / "0")
    copy_with_keys(tmp_path / "0", tmp_path / str(DAYS_LATER))
    let_time_pass(tmp_path / str(DAYS_LATER))
    for days, declared in DIFFERENCES.items():
        aged = list_endings(tmp_path / str(days), names, days)
        differing = {name: ending for name, ending in aged.items() if ending[0] != young[name][0]}
        statuses = {name: status for name, (status, _said) in differing.items()}
        assert statuses == {name: status for name, (status, _reason) in declared.items()}, (days, differing)
