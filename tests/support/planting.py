"""Puts a fault into the product for the length of one test, to see whether other checks find it."""

from collections.abc import Callable, Iterable, Iterator
from functools import reduce
from importlib import import_module
from inspect import CO_OPTIMIZED, unwrap
from types import CodeType

import pytest

from tests.support.paths import ROOT


def plant(file: str, right: str, wrong: str, patch: pytest.MonkeyPatch) -> None:
    """Replace a text in a source file's one function that has it, wherever that function was imported."""
    source = (ROOT / file).read_text()
    versions = (_list_functions(compile(text, file, "exec")) for text in (source, source.replace(right, wrong, 1)))
    [code] = [faulty for correct, faulty in zip(*versions, strict=True) if correct != faulty]
    module = import_module(file.removesuffix(".py").removesuffix("/__init__").replace("/", "."))
    patch.setattr(unwrap(reduce(getattr, code.co_qualname.split("."), module)), "__code__", code)


def expect_failure(play: Callable[[int], None], seed: int, seeds: Iterable[int]) -> pytest.ExceptionInfo:
    """Check that a check fails in the history of the recorded `seed`, and return that failure.

    Keys are random, so conflicts may fall the other way, and new actions change what a seed plays. The other `seeds`
    are then tried, and the summary names the one that finds the fault. If it does so in every run, record that one.
    """
    with pytest.raises(AssertionError) as failure:  # noqa: PT012  # the first history that fails ends the run
        for tried in dict.fromkeys([seed, *seeds]):
            play(tried)
    if tried != seed:
        pytest.xfail(f"seed {tried} finds the fault, but not the recorded seed {seed}")
    return failure


def _list_functions(code: CodeType) -> Iterator[CodeType]:
    """Yield the functions and methods that a module defines."""
    for inner in code.co_consts:
        if isinstance(inner, CodeType) and inner.co_name != "__annotate__":
            yield from [inner] if inner.co_flags & CO_OPTIMIZED else _list_functions(inner)
