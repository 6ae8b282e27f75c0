"""A script whose key is locked gets advice that its command can follow."""

from tests.support.sealed_town import Town, town

__all__ = ["town"]


def test_the_passphrase_option_is_suggested_only_by_commands_that_have_it(town: Town, monkeypatch) -> None:
    town.report("Oq --to Umarov")  # no node can read for this officer
    town.carry("mia-hq", "imt-4")
    monkeypatch.setenv("HAMKOR_KEY", "Umarov.key")
    assert "give the passphrase with --passphrase-fd" in town.run("find Oq", at="imt-4")[2]
    assert "run hamkor --home imt-4 unlock first" in town.run("evidence list", at="imt-4")[2]
