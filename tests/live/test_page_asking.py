"""The line in the page's search that asks the other agencies, between real desks."""

import re
from collections.abc import Iterator
from html import unescape
from types import SimpleNamespace
from typing import Any

import pytest

from tests.cluster import seeded, until
from tests.hit_network import HitNetwork
from tests.page_world import Window, serving

pytestmark = [pytest.mark.live, pytest.mark.slow]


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


def line(window: Window, address: str) -> str:
    """The text of the line, or ""."""
    html = window.get(address).partition('<section id="asking"')[2].partition("</section>")[0]
    return " ".join(unescape(re.sub("<[^>]*>", " ", html.partition(">")[2])).split())


def test_an_officer_asks_from_a_search_and_is_told_whom_to_call(network: HitNetwork, window: Window) -> None:
    plate, other, words = (window.send("/find", {"words": one}) for one in ("01 а 777 вс", "01A555BC", "geroin"))
    assert line(window, plate) == ""  # nobody has a desk
    network.set_up_desks()
    network.run("scc-hq", "Karimov", "hit", "01A777BC", "--keep", "--why", "a case", "--wait", 40)
    assert (line(window, plate).startswith("Ask the other agencies"), line(window, words)) == (True, "")

    for wrong, said in (({"why": " "}, "this is needed"), ({"why": "x", "phone": "soon"}, "telephone number")):
        assert said in window.post(f"{plate}/ask", wrong).json["dialog"]
    fields = {"why": "<b>a stop</b>", "phone": "+998 90 123 45 67", ":once": "1"}
    assert window.send(f"{plate}/ask", fields) == window.send(f"{plate}/ask", fields) == plate
    until(lambda: "call its desk" in line(window, plate), 60, "the answer")
    [row] = network.json("mia-1", "Tosheva", "hits")["rows"]
    [spoken] = [call["words"] for answer in row["answers"] for call in answer["calls"]]
    assert f"«<b>a stop</b>» scc call its desk, +998 71 120 76 00, and say: {spoken}" in line(window, plate)
    [asker] = network.json("scc-hq", "Nazarova", "hits")["rows"][0]["askers"]
    assert (asker["name"], asker["phone"], asker["words"]) == ("Tosheva", fields["phone"], spoken)

    assert f'value="{fields["phone"]}"' in window.get(other)
    window.send(f"{other}/ask", {"why": "a stop"})
    until(lambda: "Nobody says: call us" in line(window, other), 60, "the answer")
    assert "scc says nothing" in line(window, other)
    for language, said in (("ru", "Спросить снова"), ("uz", "Yana so‘rash"), ("en", "Ask again")):
        window.post("/language", {"language": language})
        assert said in line(window, other)
