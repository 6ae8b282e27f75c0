"""Sentences that know what was filled into them: translated before it is filled in, whatever it looks like."""

from collections.abc import Iterator
from time import process_time

import msgpack
import pytest

from keys.errors import AdmissionError, DamagedError, HamkorError, HomeError, LocalError, StorageError
from keys.signing import PublicKey
from keys.translatable import serialize_message, translatable
from node.api.errors import error_from_value, error_value
from node.home.health import list_failed_parts
from node.requests.status.facts import lines
from node.text.formatting import entry_note
from node.text.i18n import translate, use
from protocol.acts import Certify
from protocol.body import Address
from protocol.codec import decode, encode
from protocol.sentences import of_act, of_address


@pytest.fixture(autouse=True)
def russian() -> Iterator[None]:
    use("ru")
    yield
    use("en")


def test_a_sentence_is_its_english_text() -> None:
    sentence = translatable("{path} is not a hamkor key file", path="a.key")
    assert sentence == "a.key is not a hamkor key file"
    assert (sentence.template, sentence.values) == ("{path} is not a hamkor key file", {"path": "a.key"})


def test_a_home_called_month_keeps_its_name() -> None:
    assert translate("month") == "месяц"
    said = translate(translatable("there is no key file {path}", path="month"))
    assert "month" in said
    assert "месяц" not in said
    assert said != "there is no key file month"


def test_a_value_that_looks_like_a_place_is_never_filled() -> None:
    sentence = translatable("{name} is of {agency}", name="{agency}", agency="{name}")
    assert sentence == "{agency} is of {name}"
    assert "{seq}" in translate(translatable("there is no key file {path}", path="{seq}"))
    assert translatable("{path} stays") == "{path} stays"  # without values there is nothing to fill
    assert translatable("{a} {b}", a="x") == "x {b}"


def test_sentences_and_errors_within_a_sentence_are_translated() -> None:
    inner = translatable("there is no key file {path}", path="month")
    assert translate(translatable("{name}: {error}", name="seizure", error=inner)) == f"seizure: {translate(inner)}"
    assert (
        translate(translatable("{name}: {error}", name="seizure", error=HomeError(inner)))
        == f"seizure: {translate(inner)}"
    )


def test_what_an_act_does_is_told_in_russian_by_whatever_node_it_came_from() -> None:
    act = of_act(Certify(PublicKey(bytes(32)), "officer", "May", "scc", "", ("auditor", "admin")))
    arrived = msgpack.unpackb(msgpack.packb({"note": act, "told": serialize_message(act)}))
    assert entry_note(arrived) == "удостоверяет: сотрудник May, scc, роль: аудитор, администратор, ключ 000000000000"
    assert entry_note({"note": str(act)}) == str(act)  # a node of 0.1 says no more than that


@pytest.mark.parametrize("kind", [HomeError, LocalError, lambda text, **values: AdmissionError("link", text, **values)])
def test_an_error_from_a_node_arrives_as_it_was_raised(kind: "type[HamkorError]") -> None:
    inner = translatable("there is no key file {path}", path="month")
    error = kind("{name}: {error}", name="a", error=inner)
    arrived = error_from_value(msgpack.unpackb(msgpack.packb(error_value(error))))
    assert type(arrived) is type(error)
    assert str(arrived) == str(error)
    assert translate(arrived.told) == f"a: {translate(inner)}"
    assert getattr(arrived, "reason", None) == getattr(error, "reason", None)


def test_damage_in_a_node_s_store_arrives_as_a_fault_of_storage() -> None:
    arrived = error_from_value(error_value(DamagedError("the store is damaged from {begin} on", b"", None, begin="00")))
    assert type(arrived) is StorageError
    assert str(arrived) == "the store is damaged from 00 on"


@pytest.mark.parametrize(
    "parts", [None, "text", [], ["{path}"], ["{path}", "x"], [1, {}], ["{path}", {"path": [1, 2]}]]
)
def test_a_node_of_the_release_gives_its_text_alone(parts: object) -> None:
    answer = {"kind": "HomeError", "message": "there is no key file month"}
    assert str(error_from_value(answer)) == "there is no key file month"
    assert isinstance(
        error_from_value(answer | {"told": parts}), HomeError
    )  # nor does anything else there stop the command


def test_an_error_of_a_kind_that_is_not_known_here_is_still_told() -> None:
    assert str(error_from_value({"kind": "NewerError", "message": "so it is"})) == "so it is"
    assert type(error_from_value({"kind": "Final", "message": "so it is"})) is LocalError


@pytest.mark.parametrize("letters", ["{a", "{a}", "there is no key file "])
def test_a_long_message_costs_no_more_than_its_length(letters: str) -> None:
    def fastest(length: int) -> float:
        text, times = (letters * (length // len(letters))), []
        for _ in range(5):
            begin = process_time()
            translate(translatable(text, path=text))
            translate(text)
            times.append(process_time() - begin)
        return min(times)

    assert fastest(100_000) < 50 * fastest(10_000)  # where it grew with the square, this would be 100


def test_why_a_node_is_not_well_is_told_in_the_readers_language() -> None:
    why = LocalError("{path} cannot be read: {strerror}", path="/srv/a", strerror="EIO").told
    rows = decode(encode(list_failed_parts("", why, ["nowhere"])), size_max=1000)
    use("ru")
    russian = [text for _, text in lines({"unwell": rows}, "trouble", "unwell")]
    use("en")
    assert [text for _, text in lines({"unwell": rows}, "trouble", "unwell")] == [
        "signing: /srv/a cannot be read: EIO", "peers: nowhere in the settings is not a node address",
    ]  # fmt: skip
    assert russian[1].endswith("nowhere в настройках — не адрес узла")
    assert "cannot" not in russian[0]
    assert "/srv/a" in russian[0]


def test_a_node_without_an_address_is_not_said_to_be_reachable() -> None:
    assert of_address(Address(())) == "has no address at which it can be reached"
