"""A newcomer gets from an empty account to a signed record through the page alone."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from node.home import open_home
from node.home.layout import is_alive
from tests.support.inviting_admin import InvitingAdmin, empty_machine
from tests.support.page_world import PASSPHRASE, running_units

pytestmark = pytest.mark.live
FORM = {"name": "D. Yusupova", "agency": "scc", "unit": "IMT 7", ":passphrase": PASSPHRASE, ":again": PASSPHRASE}


@pytest.fixture(scope="module")
def admin(tmp_path_factory: pytest.TempPathFactory) -> Iterator[InvitingAdmin]:
    with running_units(tmp_path_factory.mktemp("inviting"), 1) as units:
        yield InvitingAdmin(units.nodes["tosheva"].home)


@pytest.mark.medium
def test_mistakes_create_nothing_and_keep_what_was_typed(admin: InvitingAdmin, tmp_path: Path) -> None:
    with empty_machine(tmp_path) as served:
        window = served.window
        assert "Invitation code" in window.follow("/")
        for code in ("", admin.give_code().rpartition("-")[0]):
            assert window.post("/start/code", {"code": code}).status == 422
        window.send("/start/code", {"code": admin.give_code()})
        for mistake in ({":again": "x"}, {":passphrase": "", ":again": ""}, {"unit": "?"}, {"agency": "x"}):
            reply = window.post("/start/key", FORM | mistake)
            assert (reply.status, "D. Yusupova" in reply.text, PASSPHRASE in reply.text) == (422, True, False)
        assert window.post("/start/key", FORM | {"name": ""}).status == 422
        assert not (tmp_path / "node").exists()
        assert not [*tmp_path.glob("*.key")]


@pytest.mark.medium
def test_newcomer_is_certified_after_a_refusal_and_a_restart(admin: InvitingAdmin, tmp_path: Path) -> None:
    with empty_machine(tmp_path) as served:
        window = served.window
        window.send("/start/code", {"code": admin.give_code()})
        assert "Waiting for your agency" in window.get(window.send("/start/key", FORM | {"metered": "yes"}))
        assert open_home(tmp_path / "node").settings.fetch_kib_max == 0
        admin.refuse()
        assert "The request was refused" in window.post("/start/check").text
        window.send("/start/code", {"code": admin.give_code()})
        assert (admin.certify().name, window.send("/start/check")) == ("imt-7", "/start")
        assert is_alive(open_home(tmp_path / "node"))
    with empty_machine(tmp_path) as served:
        window = served.window
        assert 'href="/start"' in window.get("/")
        assert "The key of D. Yusupova needs its own invitation code" in window.get("/start")
        window.send("/start/code", {"code": admin.give_code()})
        key = admin.certify().key
        assert "SCC has certified the key of D. Yusupova" in window.get(window.send("/start/check"))
        window.send("/enter", {"officer": key.hex(), ":passphrase": PASSPHRASE})
        screen = window.get(window.send("/new/case", {"title": "First day"}))
        assert "First day" in screen
        assert "must certify" not in screen
