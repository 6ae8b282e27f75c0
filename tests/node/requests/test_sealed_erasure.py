"""After sealed texts are closed or reopened, the index in memory equals a rebuilt one, and was not rebuilt."""

import sqlite3
from contextlib import closing
from random import Random

import pytest

from ledger.search.sqlite.index_check import find_damage, find_differences
from ledger.search.sqlite.projection import MemoryIndex
from protocol.body import encode_record, encode_step
from protocol.erasure import Erasure, encode_erasure
from tests.support.sealed_reader import Asked, Office

HEROIN = [{"substance": "heroin", "form": "powder", "amount": "5", "unit": "g"}]


@pytest.fixture
def office(tmp_path):
    return Office(tmp_path)


def order(office, entry, ground="court"):
    office.sign(office.key("mia"), [("erasure", None, encode_erasure(Erasure((entry,), ground, "by order")))])


def seal_something(office, rng, records, word):
    writer, other = office.key("officer", "mia"), rng.choice(records)
    if rng.random() < 0.5:
        link = {"relation": rng.choice(["cancels", "same_event"]), "to": other.hex()}
        position = {"latitude": f"38.{rng.randrange(999)}", "longitude": "67.9"}
        type_name, fields = rng.choice([
            ("alert", {"kind": rng.choice(["alert", "cancel"]), "to": ["mia-1"], "instruction": word, "links": [link]}),
            ("seizure", {"items": HEROIN, "suspects": [word, "Saidov Aziz"], "position": position, "links": [link]}),
            ("rfi", {"to": ["mia-1"], "question": word, "handling": {"tlp": "AMBER"}}),
        ])  # fmt: skip
        records.append(office.seal(writer, "record", encode_record(type_name, fields)))
        return records[-1]
    step, fields = rng.choice([
        ("amend", {"set": {"place": word}}), ("tag", {"add": [word]}), ("comment", {"text": word}),
        ("link", {"relation": "same_event", "to": rng.choice(records).hex(), "note": word}),
        ("retract", {"reason": word}), ("ack", {"unit": "mia-1", "text": word}),
    ])  # fmt: skip
    return office.seal(writer, "step", encode_step(other, step, fields), other)


def save(index, path):
    path.unlink(missing_ok=True)
    with index.connection() as db, closing(sqlite3.connect(path)) as copy:
        db.backup(copy)
    return path


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seed", "order_count"), [pytest.param(0, 6, marks=pytest.mark.medium), *((seed, 12) for seed in range(10))]
)
def test_any_orders_give_the_rebuilt_index(seed, order_count, office, tmp_path, monkeypatch):
    rng, ask, words, closed = Random(seed), Asked(office, office.key("node", "mia")), {}, []
    records = office.write(office.key("officer", "mia"), [("record", encode_record("case", {"title": "plain"}), ())])
    for _ in range(40):
        word = "".join(rng.choices("bcdfglmnprt", k=24))
        words[seal_something(office, rng, records, word)] = word
    office.follow(ask.reader)
    decrypted = ask.reader.reach().decrypted
    monkeypatch.setattr(decrypted.desk.index, "start_again", None)
    for _ in range(order_count):
        if closed and rng.random() < 0.3:
            order(office, closed.pop(rng.randrange(len(closed))), None)
        else:
            closed.append(rng.choice([entry for entry in words if entry not in closed]))
            order(office, closed[-1])
        office.follow(ask.reader)
        assert ask.reader.reach().decrypted is decrypted
        assert decrypted.records.items.keys() == {entry for entry in words if office.ledger.entry(entry).body}
        rebuilt = MemoryIndex()
        rebuilt.catch_up(decrypted.ledger)
        paths = save(rebuilt, tmp_path / "rebuilt.db"), save(decrypted.desk.index, tmp_path / "found.db")
        content = paths[1].read_bytes()
        assert not [entry for entry in closed if words[entry][-12:].encode() in content]
        assert find_damage(*paths) == ""
        assert list(find_differences(*paths)) == []


def test_officers_caches_outlast_the_erasure_of_a_plain_text(office):
    writer, reader = office.key("officer", "scc"), Asked(office, office.key("node", "scc")).reader
    plain = office.write(office.key("officer", "mia"), [("record", encode_record("case", {"title": "a"}), ())])[0]
    office.seal(writer, "record", encode_record("case", {"title": "b"}), to=("scc",))
    sealed = office.seal(office.key("officer", "mia"), "record", encode_record("case", {"title": "c"}))
    office.follow(reader)
    basis = reader.state()["basis"]
    order(office, plain)
    office.follow(reader)
    assert reader.state()["basis"] == basis
    order(office, sealed)
    office.follow(reader)
    assert reader.state()["basis"] != basis
