"""Formats masses that stand below each other, so that they can be compared at a glance."""

from collections.abc import Callable, Iterable
from decimal import ROUND_HALF_UP, Decimal

from node.text.i18n import _, language


def mass_column(
    masses_g: Iterable[Decimal], decimals_max: int = 3, _: Callable[[str], str] = _
) -> Callable[[Decimal], str]:
    """Return a function that writes each of these masses in the same unit, with the same number of decimals.

    The unit is kilograms if one mass reaches that. A mass that would be rounded to nothing is written as "< 0.001 kg".
    """
    masses = [*masses_g]
    factor, pattern = (1000, _("{mass} kg")) if any(mass >= 1000 for mass in masses) else (1, _("{mass} g"))
    decimals = max((len(f"{(mass / factor).normalize():f}".partition(".")[2]) for mass in masses), default=0)
    decimals = min(decimals, decimals_max)
    step = Decimal(1).scaleb(-decimals)

    def format_mass(grams: Decimal) -> str:
        steps = (grams / factor / step).to_integral_value(ROUND_HALF_UP)
        is_tiny = bool(grams) and not steps
        number = f"{step if is_tiny else steps * step:.{decimals}f}".replace(".", "." if language() == "en" else ",")
        return pattern.format(mass=f"< {number}" if is_tiny else number)

    return format_mass
