"""After Lock, the memory of the page holds no word of the sealed records that it has shown."""

import os
import re
from contextlib import suppress
from pathlib import Path

import pytest

from tests.support.cluster import until
from tests.support.page_world import Window, page_process, running_units

pytestmark = [
    pytest.mark.medium,
    pytest.mark.live,
    pytest.mark.skipif(os.geteuid() != 0, reason="only root may read the memory of the page"),
]
WORDS = ("Qumqorgonlik", "Шеробадлик", "01Z731QZ")


def find_words(pid):
    """Return the words that a process has in any of Python's encodings, in either case."""
    patterns = {word: [word[1:].encode(code) for code in ("utf-8", "utf-16-le", "utf-32-le")] for word in WORDS}
    found = set()
    with Path(f"/proc/{pid}/mem").open("rb", buffering=0) as memory:
        for start, end in re.findall(r"(?m)^(\w+)-(\w+) rw-p", Path(f"/proc/{pid}/maps").read_text()):
            with suppress(OSError):  # it was unmapped meanwhile
                content = os.pread(memory.fileno(), int(end, 16) - int(start, 16), int(start, 16)).lower()
                found |= {word for word, forms in patterns.items() if any(form.lower() in content for form in forms)}
    return found


def test_lock_leaves_no_word_of_a_sealed_record(tmp_path):
    with running_units(tmp_path, 1) as units, page_process(units) as (pid, ticket):
        fields = (f"names={WORDS[0]} {WORDS[1]}", f"vehicles={WORDS[2]}", "handling.tlp=RED")
        record = units.write("tosheva", "add", "person", *fields, "--to", "Z. Tosheva", "--yes", "--no-hit")
        window = Window(ticket)
        window.enter()
        window.send("/purpose", {"why": "case 7", ":back": f"/r/{record}"})
        assert WORDS[0] in window.get(f"/r/{record}")
        window.send(f"/r/{record}/step/comment", {"text": f"{WORDS[1]} was seen"})
        for path in ("/", f"/r/{record}/correct", window.send("/find", {"words": WORDS[2]})):
            window.request("GET", path)
        window.get(window.send("/links", {"query": WORDS[0]}))
        assert find_words(pid) == {*WORDS}
        window.post("/lock")
        until(lambda: not find_words(pid), "the words are overwritten")
