"""The case that the demo's teams work beside the exercise: a task, a stop, a laboratory's result and a handover.

None of it is scored, so it is written without the pauses in which an exercise lets every node attest a move.
"""

from collections.abc import Callable
from functools import partial
from typing import Final

from node.app.network.local_nodes import until
from node.text.i18n import _
from sim.exercise.network import Network

_COORDINATOR: Final = "mia@oct"
_PATROL: Final = "sss@imt-3"
_LABORATORY: Final = "mia@imt-1"
_INVESTIGATOR: Final = "sss@imt-2"
_ARRIVAL_WAIT_S: Final = 60.0
_SEAL: Final = "A 004411"
_SEIZED_G: Final = 7200
_USED_G: Final = 5


class Investigation:
    """Works the case in three parts, in the order of its methods. `tell` prints what an officer has just done."""

    def __init__(self, network: Network, tell: Callable[[str], None]) -> None:
        self._network, self._tell = network, tell
        self._case_id = self._task_id = ""

    def open_case(self) -> None:
        """Open the case and give a task from it. Return once the patrol has the task, since it will be cut off."""
        title, task = _("Two trucks"), _("Check the petrol stations before Jizzax.")
        self._case_id = self._network.write(_COORDINATOR, "add", "case", f"title={title}")
        self._tell(_("{officer} opens the case «{title}»").format(officer=_COORDINATOR, title=title))
        addressee = ("--to", _unit_of(_PATROL), "--officer", _PATROL)
        self._task_id = self._network.write(_COORDINATOR, "rfi", "task", task, *addressee, "--case", self._case_id)
        message = _("{officer} gives {assignee} a task: {text}")
        self._tell(message.format(officer=_COORDINATOR, assignee=_PATROL, text=task))
        self._wait_for(_PATROL, self._task_id)

    def stop_truck(self, alert_id: str) -> list[str]:
        """Answer the alert and the task from the road, and return the ids of both steps."""
        stop_id = self._network.write(_PATROL, "alert", "sighting", alert_id, "stopped", "--place", "Jizzax")
        done_id = self._network.write(_PATROL, "rfi", "done", self._task_id)
        self._tell(_("{officer} reports that the truck is stopped, and the task done").format(officer=_PATROL))
        return [stop_id, done_id]

    def hand_over(self, first_seizure_id: str, second_seizure_id: str) -> None:
        """Have the second seizure examined, and give the case with both to another agency."""
        self._examine(second_seizure_id)
        for seizure_id in (first_seizure_id, second_seizure_id):
            self._wait_for(_COORDINATOR, seizure_id)
            self._network.write(_COORDINATOR, "link", seizure_id, self._case_id, "--relation", "part_of")
        unit = _unit_of(_INVESTIGATOR)
        fields = (f"to={unit}", f"reason={_('For investigation')}")
        transfer_id = self._network.write(_COORDINATOR, "step", self._case_id, "transfer", *fields)
        message = _("{officer} adds both seizures to the case, and hands it over to {unit}")
        self._tell(message.format(officer=_COORDINATOR, unit=unit))
        self._wait_for(_INVESTIGATOR, transfer_id)
        self._network.write(_INVESTIGATOR, "step", self._case_id, "takeover")
        self._tell(_("{officer} takes it over, and continues it as that agency's own").format(officer=_INVESTIGATOR))

    def _examine(self, seizure_id: str) -> None:
        fields = ("exhibit_no=3-17", f"object={_('Packages from the spare wheels')}", f"record={seizure_id}")
        exhibit_id = self._network.write(
            _PATROL, "add", "evidence", *fields, f"seal_no={_SEAL}", f"net_mass_g={_SEIZED_G}"
        )
        unit, condition = _unit_of(_LABORATORY), ("--seal", _SEAL, "--mass", _SEIZED_G)
        give_id = self._network.write(_PATROL, "evidence", "give", exhibit_id, "--to", unit, *condition)
        self._tell(_("{officer} hands the exhibit to the laboratory at {unit}").format(officer=_PATROL, unit=unit))
        self._wait_for(_LABORATORY, give_id)
        self._network.write(_LABORATORY, "evidence", "take", exhibit_id, *condition)
        finding = ("--substance", "opium", "--left", _SEIZED_G - _USED_G, "--used", _USED_G, "--report", "X-204")
        self._network.write(_LABORATORY, "evidence", "result", exhibit_id, *finding)
        message = _("{officer} takes it, and reports the result: opium, {grams} g used up")
        self._tell(message.format(officer=_LABORATORY, grams=_USED_G))

    def _wait_for(self, officer: str, entry_id: str) -> None:
        unit = _unit_of(officer)
        until(partial(self._network.has, unit, entry_id), _ARRIVAL_WAIT_S, f"{unit} has {entry_id[:7]}")


def _unit_of(officer: str) -> str:
    return officer.partition("@")[2]
