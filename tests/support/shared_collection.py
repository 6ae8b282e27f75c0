"""A pytest plugin that lets xdist's workers share the work of compiling, which takes half a minute in a fresh clone.

Each worker collects all tests. If every second one begins at the other end, each finds half of the files compiled.
"""

import os

import pytest

_WORKER = os.environ.get("PYTEST_XDIST_WORKER", "")


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector):
    report = yield
    is_odd_worker = _WORKER.endswith(("1", "3", "5", "7", "9"))
    if is_odd_worker and isinstance(collector, pytest.Directory):
        report.result.reverse()
    return report


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """Give all workers the same order again, as xdist requires."""
    if _WORKER:
        items.sort(key=lambda item: item.nodeid.partition("::")[0])
