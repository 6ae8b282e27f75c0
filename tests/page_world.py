"""The name under which scripts outside this repository import `tests/support/page_world.py`."""

from tests.support.page_world import running_units, serving

__all__ = ["running_units", "serving"]
