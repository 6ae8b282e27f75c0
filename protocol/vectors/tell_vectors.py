"""Which tells hold, and which records are withdrawn (SPEC.md 13.8, 13.10), for `compartment.json`."""

from protocol.vectors.vector_cast import Case

ABOUT = (
    " `tells`: in `scene`, a record's home is the circle mia/home, and each grant is for one circle; `continues` is"
    " an index; `was` is a person's former circle; `holding` lists the audiences. `withdrawal`: `retract` steps on a"
    " record of mia; `saw` are indexes."
)
_PEOPLE = {
    "author": {"circle": "mia/home"},
    "retired": {"circle": "mia/home", "ended": True},
    "node": {"circle": "mia/home", "node": True},
    "moved": {"circle": "mia/away", "was": "mia/home"},
    "guest": {"circle": "scc/one"},
    "stranger": {"circle": "scc/two"},
}


def _by(author: str, to: str, continues: int | None = None, *, counts: bool = True) -> Case:
    return {"by": author, "to": to, "continues": continues, "counts": counts}


def tells() -> list[Case]:
    """Scenes of grants."""
    one, two = "scc/one", "scc/two"
    deserted: Case = {"people": {name: person for name, person in _PEOPLE.items() if name != "author"}}
    scenes: dict[str, tuple[list[Case], list[str], Case]] = {
        "a reader tells": ([_by("author", one)], [one], {}),
        "who was told tells on": ([_by("guest", two), _by("author", one)], [one, two], {}),
        "outsiders tell one another": ([_by("guest", two), _by("stranger", one)], [], {}),
        "a node does not tell": ([_by("node", one)], [], {}),
        "a tell from before a key ended": ([_by("retired", one)], [one], {}),
        "a former reader tells himself": ([_by("moved", "mia/away")], [], {}),
        "a reader continued it": ([_by("moved", one), _by("node", one, 0)], [one], {}),
        "continued for other readers": ([_by("moved", one), _by("author", two, 0)], [], {}),
        "continued by a void entry": ([_by("moved", one), _by("retired", one, 0, counts=False)], [], {}),
        "a void tell, told anew by its audience": (
            [_by("retired", one, counts=False), _by("author", one, 0), _by("guest", one)],
            [],
            {},
        ),
        "marked H2": ([_by("author", one), _by("guest", two)], [one], {"only_by": "mia"}),
        "no officer is left at home": ([_by("moved", one), _by("stranger", two)], [one], deserted),
    }
    return [
        {
            "name": name,
            "is": "tells",
            "scene": {"people": _PEOPLE, "only_by": None, "grants": grants, "holding": holding, **more},
        }
        for name, (grants, holding, more) in scenes.items()
    ]


def withdrawals() -> list[Case]:
    """Scenes of retractions."""
    hide: Case = {"agency": "mia", "fields": {"hide": True}, "saw": [], "at_home": True, "counts": True}
    undo = hide | {"fields": {"undo": True}, "saw": [0]}
    scenes: dict[str, tuple[list[Case], bool]] = {
        "withdrawn": ([hide], True),
        "retracted without hide": ([hide | {"fields": {"reason": "x"}}], False),
        "withdrawn by another agency": ([hide | {"agency": "scc"}], False),
        "withdrawn in another compartment": ([hide | {"at_home": False}], False),
        "withdrawn by a void step": ([hide | {"counts": False}], False),
        "hide beside undo": ([hide | {"fields": {"hide": True, "undo": True}}], False),
        "withdrawn and undone": ([hide, undo], False),
        "undone by who had not seen it": ([hide, undo | {"saw": []}], True),
        "undone by another agency": ([hide, undo | {"agency": "scc"}], True),
    }
    return [
        {"name": name, "is": "withdrawal", "scene": {"steps": steps, "withdrawn": withdrawn}}
        for name, (steps, withdrawn) in scenes.items()
    ]
