"""Cases for `compartment.json`: which tells hold, and which records are withdrawn (SPEC.md 13.8, 13.10)."""

from tests.vectors.fixtures.vector_cast import Case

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


def _make_grant(author: str, to: str, continues: int | None = None, *, counts: bool = True) -> Case:
    """Return a scene's grant by `author` to the circle `to`. `continues` is the index of an earlier grant."""
    return {"by": author, "to": to, "continues": continues, "counts": counts}


def make_tell_cases() -> list[Case]:
    """Return cases with several grants, and the audiences whose tells hold."""
    first_circle, second_circle = "scc/one", "scc/two"
    deserted: Case = {"people": {name: person for name, person in _PEOPLE.items() if name != "author"}}
    scenes: dict[str, tuple[list[Case], list[str], Case]] = {
        "a reader tells": ([_make_grant("author", first_circle)], [first_circle], {}),
        "who was told tells on": (
            [_make_grant("guest", second_circle), _make_grant("author", first_circle)],
            [first_circle, second_circle],
            {},
        ),
        "outsiders tell one another": (
            [_make_grant("guest", second_circle), _make_grant("stranger", first_circle)],
            [],
            {},
        ),
        "a node does not tell": ([_make_grant("node", first_circle)], [], {}),
        "a tell from before a key ended": ([_make_grant("retired", first_circle)], [first_circle], {}),
        "a former reader tells himself": ([_make_grant("moved", "mia/away")], [], {}),
        "a reader continued it": (
            [_make_grant("moved", first_circle), _make_grant("node", first_circle, 0)],
            [first_circle],
            {},
        ),
        "continued for other readers": (
            [_make_grant("moved", first_circle), _make_grant("author", second_circle, 0)],
            [],
            {},
        ),
        "continued by a void entry": (
            [_make_grant("moved", first_circle), _make_grant("retired", first_circle, 0, counts=False)],
            [],
            {},
        ),
        "a void tell, told again by its audience": (
            [
                _make_grant("retired", first_circle, counts=False),
                _make_grant("author", first_circle, 0),
                _make_grant("guest", first_circle),
            ],
            [],
            {},
        ),
        "marked H2": (
            [_make_grant("author", first_circle), _make_grant("guest", second_circle)],
            [first_circle],
            {"only_by": "mia"},
        ),
        "no officer is left at home": (
            [_make_grant("moved", first_circle), _make_grant("stranger", second_circle)],
            [first_circle],
            deserted,
        ),
    }
    return [
        {
            "name": name,
            "is": "tells",
            "scene": {"people": _PEOPLE, "only_by": None, "grants": grants, "holding": holding, **overrides},
        }
        for name, (grants, holding, overrides) in scenes.items()
    ]


def make_withdrawal_cases() -> list[Case]:
    """Return cases with `retract` steps, and whether the record is withdrawn after them."""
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
