"""Signs alerts, updates and cancellations as earlier releases did, without a step `end` on the earlier alert."""

from contextlib import contextmanager

from tests.support.writing_officers import KARIMOV

ALERT = {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop"}
READERS = ["mia-hq", "scc-hq"]


@contextmanager
def keeping_store_open():
    """Let all sessions share one open store, since opening it takes longer than most requests. No command can run."""
    with KARIMOV.start_session().node():
        yield


def add_alert(sender=KARIMOV, **fields):
    return sender.add("alert", **ALERT | fields)


def add_update(earlier, **fields):
    return add_alert(kind="update", links=[{"to": earlier, "relation": "updates"}], **fields)


def add_cancellation(earlier, **fields):
    return add_alert(kind="cancel", links=[{"to": earlier, "relation": "cancels"}], **fields)


def list_causes(*alerts):
    """Return why each alert is no longer in force; "" for one that is."""
    return [KARIMOV.load(alert).cause for alert in alerts]
