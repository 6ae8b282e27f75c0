"""Ways to tamper with a sound ledger. Each returns the bundle that an auditor must find faulty."""

from dataclasses import replace
from io import BytesIO
from typing import cast

from protocol.acts import Certify, encode_act
from protocol.bundle import BundleWriter
from protocol.codec import decode, encode
from protocol.entry import open_row
from protocol.frame import Run
from protocol.message import Fork, Frame
from tests.support.audit_world import NETWORK, Log, World, bundle, fork_at, key, record, replace_row


def flip_in_body(world: World) -> bytes:
    log = world.log("aziza")
    runs = world.runs()
    return bundle(world, [replace_row(run, log, 5, lambda row: row.replace(b"day 5", b"day 6")) for run in runs])


def remove_entry(world: World) -> bytes:
    runs = world.runs()
    index = next(i for i, run in enumerate(runs) if run.key == key("aziza").public)
    runs[index] = replace(runs[index], rows=runs[index].rows[:1] + runs[index].rows[2:])
    return bundle(world, runs)


def swap_rows(world: World) -> bytes:
    runs = world.runs()
    index = next(i for i, run in enumerate(runs) if run.key == key("aziza").public)
    first, second, *rest = runs[index].rows
    runs[index] = replace(runs[index], rows=(second, first, *rest))
    return bundle(world, runs)


def sign_by_another(world: World) -> bytes:
    log = world.log("aziza")
    entry = open_row(log.rows[9], log.place(9))
    fields = cast("list[object]", decode(log.rows[9], size_max=4096))
    log.rows[9] = encode([*fields[:5], bytes(key("bobur").sign(entry.header))])
    return bundle(world)


def other_network(world: World) -> bytes:
    return bundle(world, network=bytes(32))


def signed_for_another_network(world: World) -> bytes:
    world.log("aziza").write(record(10), network=bytes(32))
    return bundle(world)


def backdate(world: World) -> bytes:
    world.log("aziza").write(record(10), time_ms=5)
    return bundle(world)


def swap_bodies(world: World) -> bytes:
    log = world.log("bobur")
    second, eighth = (cast("list[object]", decode(log.rows[seq], size_max=4096)) for seq in (1, 9))
    log_rows = world.runs()
    changed = [
        replace_row(run, log, 9, lambda _: encode([*eighth[:4], second[4], eighth[5]])) for run in log_rows
    ]  # fmt: skip
    return bundle(world, changed)


def hidden_fork(world: World) -> bytes:
    runs = world.runs()
    branch = Log("aziza", world.log("aziza").rows[:6])
    branch.write(b"\x80")
    branch.write(b"\x80")
    ids = branch.ids()
    return bundle(world, [*runs, Run(branch.key, 5, ids[4], tuple(branch.rows[5:]))])


def slipped_in_version(world: World) -> bytes:
    log = world.log("aziza")
    forged = log.row(b"\x80", at=6, network=bytes(32))
    return bundle(world, [*world.runs(), Run(log.key, 6, log.ids()[5], (forged,))])


def two_chains(world: World) -> bytes:
    branch = Log("aziza", world.log("aziza").rows[:7])
    branch.write(b"\x80")
    ids = branch.ids()
    branch.write(record(1))
    runs = [run for run in world.runs() if (run.key, run.seq) != (branch.key, 8)]
    return bundle(world, [*runs, Run(branch.key, 8, ids[7], tuple(branch.rows[8:]))])


def uncertified(world: World) -> bytes:
    world.log("stranger").write(record(0))
    return bundle(world)


def certified_by_officer(world: World) -> bytes:
    world.log("aziza").certify("friend", "officer", "mia")
    world.log("friend").write(record(0))
    return bundle(world)


def certified_for_another_agency(world: World) -> bytes:
    world.log("admin").certify("friend", "officer", "iib")
    world.log("friend").write(record(0))
    return bundle(world)


def admin_by_admin(world: World) -> bytes:
    world.log("admin").certify("second admin", "admin", "mia")
    world.log("second admin").write(record(0))
    return bundle(world)


def certificate_beyond_a_fork(world: World) -> bytes:
    world.log("mia").certify("late", "officer", "mia")
    world.log("late").write(record(0))
    world.forks.append(fork_at(world.log("mia"), 2))
    return bundle(world)


def forged_certificate(world: World) -> bytes:
    body = encode_act(Certify(key("friend").public, "officer", "friend", "mia", "", ()))
    world.log("mia").write(body, kind="act", network=bytes(32))
    world.log("friend").write(record(0))
    return bundle(world)


def cut_short(world: World) -> bytes:
    return bundle(world)[:-40]


def grown(world: World) -> bytes:
    return bundle(world) + b"\x00"


def not_canonical(world: World) -> bytes:
    log = world.log("aziza")
    runs = [replace_row(run, log, 9, lambda row: row[:1] + b"\xd9\x06" + row[2:]) for run in world.runs()]
    return bundle(world, runs)


def not_a_row(world: World) -> bytes:
    return bundle(
        world, [replace_row(run, world.log("aziza"), 2, lambda _: b"\x93\x01\x02\x03") for run in world.runs()]
    )


def not_a_frame(world: World) -> bytes:
    out = BytesIO()
    writer = BundleWriter(out.write, NETWORK)
    writer.add(Frame(0, b"\x00\x91\x91\x01"))
    writer.close()
    return out.getvalue()


def slander(world: World) -> bytes:
    world.forks.append(fork_at(world.log("aziza"), 3, signer="bobur"))
    return bundle(world)


def fork_of_nothing(world: World) -> bytes:
    fork = fork_at(world.log("aziza"), 3)
    world.forks.append(Fork(fork.first, fork.first))
    return bundle(world)


def fork_without_headers(world: World) -> bytes:
    world.forks.append(Fork((encode([1, 2]), bytes(64)), (encode([1, 3]), bytes(64))))
    return bundle(world)
