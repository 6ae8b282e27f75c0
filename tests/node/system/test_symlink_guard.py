"""Root in another account's home follows that account's links only to what is its own."""

import os
from pathlib import Path

import pytest

from keys.errors import HomeError
from node.home import open_home
from node.home.layout import SETTINGS
from node.system.symlink_guard import refuse_foreign_links

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can make files of another account")
OTHER = 54321


def link(home: Path, name: str, target: Path, owner: int = OTHER) -> None:
    (home / name).parent.mkdir(parents=True, exist_ok=True)
    (home / name).symlink_to(target)
    os.lchown(home / name, owner, owner)


@pytest.mark.parametrize("name", ["intake", "store/lock.mdb", "files/3f"])
@pytest.mark.parametrize("target", ["roots", "not yet/there", "."])
def test_a_link_to_what_is_roots_is_refused(tmp_path: Path, name: str, target: str) -> None:
    (tmp_path / "roots").write_text("secret")
    link(tmp_path / "home", name, tmp_path / target)
    (tmp_path / "home" / SETTINGS).touch()
    with pytest.raises(HomeError, match="root does not follow it"):
        open_home(tmp_path / "home")


def test_a_store_on_another_disk_is_followed_and_looked_into(tmp_path: Path) -> None:
    (tmp_path / "disk").mkdir()
    os.chown(tmp_path / "disk", OTHER, OTHER)
    link(tmp_path / "home", "store", tmp_path / "disk")
    link(tmp_path / "home", "charter", tmp_path / "roots", owner=0)
    refuse_foreign_links(tmp_path / "home")
    link(tmp_path / "disk", "lock.mdb", tmp_path / "roots")
    with pytest.raises(HomeError, match=r"lock\.mdb points to"):
        refuse_foreign_links(tmp_path / "home")
