"""Describes a change in words: "heroin 24.350 → 24.410 kg", "suspects: + Karimov Olim"."""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from node.text.i18n import _
from node.text.labels import amount_shown, code_label, item_told, label, set_text, step_sentence, value_text
from protocol.codec import Value

_DERIVED: Final = frozenset({"mass_g", "mass_from"})  # they follow from the amount


def change_lines(before: Mapping[str, Value], after: Mapping[str, Value]) -> Iterator[str]:
    """A line for each thing that is different; None, or no such field: there was or is none."""
    for name, now in after.items():
        was = before.get(name)
        if was == now:
            continue
        if name == "items" and isinstance(now, list):
            yield from _items(was if isinstance(was, list) else [], now)
        elif isinstance(was, list) and isinstance(now, list):
            gone = [f"− {text}" for item in was if item not in now and (text := value_text(item))]
            new = [f"+ {text}" for item in now if item not in was and (text := value_text(item))]
            yield f"{label(name)}: " + (", ".join([*gone, *new]) or _("another order"))
        elif was is None:
            yield f"{label(name)}: {_shown(name, now)}"
        elif now is None:
            yield f"{label(name)}: " + _("{value} taken out").format(value=_shown(name, was))
        else:
            yield f"{label(name)}: {_from_to(_shown(name, was), _shown(name, now))}"


def _shown(name: str, value: Value) -> str:
    return code_label(name, value) if name == "net_mass_g" else value_text(value)


def _from_to(was: str, now: str) -> str:
    """The change as "old → new", or only the addition if a longer text was extended."""
    if len(was) > 12 and now.startswith(was):
        return f'+ "{now[len(was) :]}"'
    return f"{was} → {now}"


def _items(was: list[Value], now: list[Value]) -> Iterator[str]:
    for at, item in enumerate(now):
        old = was[at] if at < len(was) else None
        if not isinstance(item, dict) or not isinstance(old, dict):
            yield f"+ {item_told(item)}"
            continue
        different = {name for name in (*old, *item) if old.get(name) != item.get(name)} - _DERIVED
        if different == {"amount"}:
            unit = str(item["unit"])
            before, after = (amount_shown(str(one["amount"]), unit) for one in (old, item))
            if before == f"{old['amount']} {after.removeprefix(str(item['amount'])).strip()}":
                before = str(old["amount"])  # the unit is said once
            yield f"{item_told({'substance': item['substance']})} {before} → {after}"
        elif different & {"substance", "form", "unit", "amount"}:
            yield f"{item_told(old)} → {item_told(item)}"
        else:
            for name in sorted(different):
                yield f"{item_told(item)}: {label(name)} {old.get(name, '-')} → {item.get(name, '-')}"
    yield from (f"− {item_told(item)}" for item in was[len(now) :])


def dropped(before: Mapping[str, Value], after: Mapping[str, Value]) -> dict[str, int]:
    """How many items each changed list loses, by its field, where it loses any."""
    found: dict[str, int] = {}
    for name, now in after.items():
        was = before.get(name)
        if isinstance(was, list) and now is not None:
            kept = now if isinstance(now, list) else [now]
            gone = sum(item not in kept for item in was)
            found |= {name: gone} if gone and len(kept) < len(was) else {}
    return found


def step_told(step: Mapping[str, Any], record: Mapping[str, Any]) -> str:
    """All that a step says. Another agency's correction or retraction is only proposed (SPEC.md 10.1)."""
    agencies = {(one.get("author") or {}).get("agency") for one in (step, record)}
    if step["type"] in ("amend", "retract") and len(agencies) > 1:
        return f"[{_('proposed')}] {set_text(step['fields']) or step_sentence(step['type'], step['fields'])}"
    return step_sentence(step["type"], step["fields"])


def take_differences(step: Mapping[str, Any]) -> list[str]:
    """`difference_lines`, if a step takes an exhibit and has the fields of its give under "given"."""
    given = step.get("given") if step["type"] == "take" else None
    return difference_lines(given, step["fields"]) if given else []


def difference_lines(given: Mapping[str, Value], taken: Mapping[str, Value]) -> list[str]:
    """A sentence for the seal and one for the mass, each only if it differs."""
    from ledger.records.workflow import differences  # not above: `find` loads this file, and has to start fast

    grams, seal_differs = differences(given, taken)
    lines = []
    if seal_differs:
        line = _("the seal differs: given {given}, taken {taken}")
        lines.append(line.format(given=given.get("seal_no"), taken=taken.get("seal_no")))
    if grams:
        line = (
            _("{grams} g LESS: given {given} g, taken {taken} g")
            if grams < 0
            else _("{grams} g MORE: given {given} g, taken {taken} g")
        )
        masses = {"grams": f"{abs(grams):f}", "given": given["net_mass_g"], "taken": taken["net_mass_g"]}
        lines.append(line.format(**{name: amount_shown(str(mass)) for name, mass in masses.items()}))
    return lines
