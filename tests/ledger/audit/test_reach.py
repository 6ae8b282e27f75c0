"""An audit says until when each node of each agency attests the source."""

from tests.support.audit_runs import audit
from tests.support.audit_world import checkpoint, sound_world


def test_agency_reaches_as_far_as_the_latest_of_its_nodes():
    world = sound_world()
    for name in ("airport", "border", "customs"):
        world.log("iib").certify(name, "node", "iib")
    for name, time_ms in (("border", 2000), ("node", 3000), ("customs", 4000)):
        checkpoint(world, name, time_ms=time_ms)
    iib, mia = audit(world).reach
    assert [(node.name, node.until_ms) for node in iib.nodes] == [
        ("customs", 4000),
        ("node", 3000),
        ("border", 2000),
        ("airport", None),
    ]
    assert (iib.until_ms, mia.until_ms) == (4000, None)
