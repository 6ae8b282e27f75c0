"""Says which steps this program has code for. A schema only describes a step's fields: by itself, a step does nothing.

So a step without a row here is refused, instead of being signed to no effect. Add the row together with the code.
"""

from typing import Final

from keys.errors import UsageError

ANY_TYPE: Final = ""
ONLY_SHOWN: Final = "shown"  # with its fields, in `show` and `history`. It is meant to change nothing
# By type and step: the module that gives the step its effect.
STEP_EFFECTS: Final = {
    ANY_TYPE: {
        **dict.fromkeys(
            ("amend", "accept", "decline", "tag", "link", "retract", "withdraw", "attach", "review"),
            "ledger.records.document",
        ),
        **dict.fromkeys(("receipt", "read"), "ledger.records.workflow"),
        "comment": ONLY_SHOWN,
        "tell": "node.app.sealing.share",
    },
    "alert": {
        "ack": "ledger.records.workflow",
        "end": "ledger.records.document",
        "sighting": "node.app.alerts.sightings",
    },
    "asset": dict.fromkeys(("move", "service"), "ledger.records.document"),
    "case": dict.fromkeys(("transfer", "takeover", "recall", "reject"), "ledger.records.case_words"),
    "evidence": {
        **dict.fromkeys(("give", "take", "recall", "reject", "reclaim"), "ledger.records.exhibits"),
        **dict.fromkeys(("result", "account"), "ledger.records.exhibit_accounts"),
    },
    "inject": {"score": "node.requests.operations.board"},
    "intel": {"grade": ONLY_SHOWN},
    "rfi": dict.fromkeys(("ack", "reply", "refuse", "delay"), "ledger.records.workflow"),
    "sop": {"ack": "ledger.records.workflow"},
}


def check_has_effect(type_name: str, step: str) -> None:
    """Raise UsageError if no code would act on a step."""
    if step not in STEP_EFFECTS[ANY_TYPE] and step not in STEP_EFFECTS.get(type_name, ()):
        raise UsageError(
            "the step {step} would have no effect on a record of type {type}, so nothing was signed; its developer "
            "must give it one in {path}",
            step=step,
            type=type_name,
            path="node/app/writing/step_effects.py",
        )
