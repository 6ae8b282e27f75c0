"""The line in the page's search that asks the other agencies, between real desks."""

import re
from collections.abc import Iterator
from html import unescape
from types import SimpleNamespace
from typing import Any

import pytest

from node.client import connection as node_client
from tests.support.cluster import seeded, until
from tests.support.hit_network import HitNetwork
from tests.support.page_world import AGREE, Window, serving

pytestmark = [pytest.mark.live, pytest.mark.medium]


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HitNetwork]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(tmp_path_factory.mktemp("account")))
        network = HitNetwork(tmp_path_factory.mktemp("asking"))
        try:
            network.start("relay", "mia-1", "scc-hq")
            yield network
        finally:
            network.cluster.stop()


@pytest.fixture(scope="module")
def window(network: HitNetwork) -> Iterator[Window]:
    """Tosheva's page, at a node that does not read her unit."""
    units: Any = SimpleNamespace(nodes={"tosheva": network.nodes["mia-1"]}, folder=network.folder)
    with serving(units, network.key("Tosheva")) as served:
        served.window.post("/enter", {"officer": seeded("Tosheva").public.hex(), ":passphrase": ""})
        yield served.window


def line(window: Window, address: str, section: str = "asking") -> str:
    """The text of the line, or of another section; "" if there is none."""
    html = window.get(address).partition(f'<section id="{section}"')[2].partition("</section>")[0]
    return " ".join(unescape(re.sub("<[^>]*>", " ", html.partition(">")[2])).split())


def requests(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """What the node is asked from now on; its status is never fresh, as when something has just arrived."""
    asked, request = [], node_client.request
    monkeypatch.setattr("node.web.core.request.STATUS_S", 1e-9)
    monkeypatch.setattr(
        node_client, "request", lambda path, fields, *wait: asked.append(fields["op"]) or request(path, fields, *wait)
    )
    return asked


def test_an_officer_asks_from_a_search_and_is_told_whom_to_call(network: HitNetwork, window: Window) -> None:
    plate, other, words = (window.send("/find", {"words": one}) for one in ("01 а 777 вс", "01A555BC", "geroin"))
    assert line(window, plate) == ""  # nobody has a desk
    network.set_up_desks()
    network.run("scc-hq", "Karimov", "hit", "01A777BC", "--keep", "--why", "a case", "--wait", 40)
    assert line(window, plate).startswith("Compared as plate: 01A777BC Ask the other agencies")
    assert line(window, words) == ""
    person = window.send("/find", {"words": "гр. Олим Акмалович Каримов 1985"})
    assert line(window, person).startswith("Compared as person: КАРИМОВ + ОЛИМ, born 1985 Ask")
    unclear = window.send("/find", {"words": "Tolo Komol Hotok 1990"})
    assert "which words are the surname" in window.post(f"{unclear}/ask", {"why": "x"}).json["dialog"]

    for wrong, said in (({"why": " "}, "this field is required"), ({"why": "x", "phone": "soon"}, "telephone number")):
        assert said in window.post(f"{plate}/ask", wrong).json["dialog"]
    fields = {"why": "<b>a stop</b>", "phone": "+998 90 123 45 67", ":once": "1"}
    assert window.send(f"{plate}/ask", fields) == window.send(f"{plate}/ask", fields) == plate
    until(lambda: "call its desk" in line(window, plate), "the answer")
    [row] = network.json("mia-1", "Tosheva", "hits")["rows"]
    [spoken] = [call["words"] for answer in row["answers"] for call in answer["calls"]]
    assert f"«<b>a stop</b>» scc call its desk, +998 71 120 76 00, and say: {spoken}" in line(window, plate)
    [asker] = network.json("scc-hq", "Nazarova", "hits")["rows"][0]["askers"]
    assert (asker["name"], asker["phone"], asker["words"]) == ("Tosheva", fields["phone"], spoken)

    assert f'value="{fields["phone"]}"' in window.get(other)
    window.send(f"{other}/ask", {"why": "a stop"})
    until(lambda: "No agency reported a match" in line(window, other), "the answer")
    assert "scc reported no match" in line(window, other)
    for language, said in (("ru", "Спросить снова"), ("uz", "Yana so‘rash"), ("en", "Ask again")):
        window.post("/language", {"language": language})
        assert said in line(window, other)


def test_the_first_screen_has_the_news_of_hits_until_they_are_seen(
    network: HitNetwork, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    def news(address: str = "/") -> str:
        return line(window, address, "hit-news")

    def form(address: str = "/") -> dict[str, Any]:
        return {"hit": re.findall(r'name="hit" value="(\w+)"', window.get(address)), "cursor": "0"}

    if not network.nodes["mia-1"].ask("desks"):
        network.set_up_desks()
    window.send("/seen", form("/?all=1"))
    assert news() == ""
    plates = [f"01B{number}00CC" for number in range(1, 5)]
    network.run("scc-hq", "Karimov", "hit", *plates, "--keep", "--why", "a case", "--wait", 40)

    def ask(plate: str) -> None:
        network.run("mia-1", "Tosheva", "hit", plate, "--why", "<b>a stop</b>", "--wait", 0)
        until(lambda: re.search(f"{plate}[^—]*—[^—]*call its desk", news("/?all=1")), "the answer")

    ask(plates[0])
    assert "«<b>a stop</b>» scc call its desk, +998 71 120 76 00, and say: " in news()
    first = form()
    for plate in plates[1:]:
        ask(plate)
    assert (news().count("call its desk"), news("/?all=1").count("call its desk")) == (3, 4)
    assert news().endswith("shown: 3 of 4 · Show more")

    asked = requests(monkeypatch)
    assert len(window.get("/").encode()) <= 25 * 1024
    assert len(asked) <= 17, " ".join(asked)

    window.send("/seen", first)  # of a screen that had only the first
    assert [plate for plate in plates if plate in news()] == plates[1:]
    assert len(network.json("mia-1", "Tosheva", "news")["hits"]) == 3
    window.send("/seen", form())
    assert (news(), "hits" in network.json("mia-1", "Tosheva", "news")) == ("", False)


def test_who_asked_is_news_at_a_node_that_cannot_open_it(network: HitNetwork, monkeypatch: pytest.MonkeyPatch) -> None:
    if not network.nodes["mia-1"].ask("desks"):
        network.set_up_desks()
    network.run("relay", "Karimov", "hit", "01C900DD", "--keep", "--why", "a case", "--wait", 40)
    for number in range(3):
        network.run("mia-1", "Umarov", "hit", "01C900DD", "--why", f"stop {number}", "--wait", 40)
    network.hasten_rounds("scc-hq", "scc", 2000)
    units: Any = SimpleNamespace(nodes={"tosheva": network.nodes["relay"]}, folder=network.folder)
    with serving(units, network.key("Karimov")) as served:
        window = served.window
        window.post("/enter", {"officer": seeded("Karimov").public.hex(), ":passphrase": ""})
        until(lambda: line(window, "/?all=1", "hit-news").count("mia, Umarov") == 3, "the round")
        network.hasten_rounds("scc-hq", "scc", 86_400_000)
        for _ in range(5):  # a screen shows three targets, and two askers of each
            window.send("/seen", {"hit": re.findall(r'name="hit" value="(\w+)"', window.get("/")), "cursor": "0"})
            if "«stop 0»" not in line(window, "/?all=1", "hit-news"):
                break
        assert re.findall("«stop (.)»", line(window, "/?all=1", "hit-news")) == ["2"]

        asked = requests(monkeypatch)
        until(lambda: asked.clear() or (window.get("/") and "desks" not in asked), "a screen without opening")


def test_a_sealed_record_from_the_page_is_offered_a_watch_unless_it_is_red(network: HitNetwork, window: Window) -> None:
    if not network.nodes["mia-1"].ask("desks"):
        network.set_up_desks()

    def write(plate: str, tlp: str, *press: str) -> str:
        form = {"plate": plate, ":tlp": tlp, ":readers": "Umarov"}
        return window.get(window.send("/new/vehicle", form, press=press or [AGREE]))

    def targets(plate: str) -> list[str]:
        return [row["mode"] for row in network.json("mia-1", "Tosheva", "hits", plate)["rows"]]

    assert "is told to call your desk" not in write("01D100EE", "RED")
    screen = write("01D200EE", "", "Watch")
    assert "Anyone who asks about 01D200EE is told to call your desk" in screen
    assert "hamkor hits" not in screen
    assert (targets("01D100EE"), targets("01D200EE")) == ([], ["keep"])
