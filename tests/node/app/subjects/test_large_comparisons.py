"""A comparison that needs several requests meets the marked alerts of each."""

from pathlib import Path

from protocol import list_limits
from tests.support.purposes import set_agreed_purpose
from tests.support.sealed_town import town as town


def test_marked_alerts_of_every_batch_are_found(town, monkeypatch):
    monkeypatch.setattr(list_limits, "SOUGHT_BY_WORDS", 1)
    monkeypatch.setattr(list_limits, "SOUGHT_PER_REQUEST", 1)
    plates = ("01A111AA", "01B572KM", "75C938TZ")
    for plate in plates:
        fields = f"kind=alert status=actual to=mia-hq instruction=Stop targets={plate} handling.tlp=AMBER"
        town.ok(f"add alert {fields}", "Tosheva")
    set_agreed_purpose(monkeypatch, "case 7")
    Path("t.csv").write_text("\n".join(("plate", *plates)))
    said = "".join(town.run("import t.csv --type vehicle --yes", "Karimov")[1:])
    assert [plate for plate in plates if f"{plate} is WANTED" in said] == [*plates]
