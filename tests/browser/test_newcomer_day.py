"""A newcomer at a computer without a node or a key: two codes over the telephone, and then a first record."""

from pathlib import Path

import pytest

from tests.support.browser import open_window
from tests.support.cluster import until
from tests.support.inviting_admin import InvitingAdmin, newcomers_page
from tests.support.page_world import PASSPHRASE, running_units

pytestmark = pytest.mark.browser


def test_first_record_reaches_the_agency(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    with (
        running_units(tmp_path_factory.mktemp("agency"), 1) as units,
        newcomers_page(tmp_path) as address,
        open_window(address, "chromium", tmp_path) as newcomer,
    ):
        admin = InvitingAdmin(units.nodes["tosheva"].home)
        newcomer.see("#code")
        newcomer.follow("[name=language][value=ru]")
        newcomer.see("h1", "Первый запуск")
        newcomer.inspect("start-code")
        newcomer.follow("[name=language][value=en]")
        newcomer.fill("[name=code]", admin.give_code())
        newcomer.press_on("Enter")
        newcomer.inspect("start-name")
        for name, text in (
            ("name", "D. Yusupova"),
            ("unit", "IMT 7"),
            (":passphrase", PASSPHRASE),
            (":again", PASSPHRASE[:-1]),
        ):
            newcomer.fill(f"[name='{name}']", text)
        newcomer.do("press", "Enter")
        newcomer.see("[role=alert]", "differ")
        newcomer.do("type", PASSPHRASE[-1])
        newcomer.press_on("Enter")
        newcomer.see("#waiting", "this computer, imt-7")
        newcomer.inspect("start-waiting")
        admin.certify()
        newcomer.see("#code", "needs its own invitation code")
        newcomer.fill("[name=code]", admin.give_code())
        newcomer.press_on("Enter")
        admin.certify()
        newcomer.see("main", "has certified the key of D. Yusupova")
        newcomer.sign_in()
        newcomer.follow("nav [href='/cases']")
        newcomer.follow("#new-case")
        newcomer.fill("[name=title]", "Jartepa")
        newcomer.follow("#writing .primary")
        newcomer.see("#record", "D. Yusupova")
        until(lambda: bool(units.run("karimov", "find", "Jartepa")["hits"]), "the agency's node has it")
