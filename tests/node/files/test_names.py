"""The names that files get in a folder: safe anywhere, each its own, and mostly what the sender wrote."""

import unicodedata
from pathlib import PurePosixPath
from random import Random

import pytest
from hypothesis import given, seed
from hypothesis import strategies as st

from node.files.names import NAME_BYTES_MAX, Named, names_here, safe_name

A, B, C = "a1" * 32, "b2" * 32, "c3" * 32
TRICKS = [
    ".bash_profile", "-rf", "..", ".", "", "a/b.txt", "/etc/passwd", "a\\b", "con", "NUL.txt", "com¹.log", "x.", "y ",
    " .ssh", "\u202efdp.exe", "a\nb", "\x1b[2J", "\u00a0.x", "\u3164", "q?", "я" * 200 + ".jpg", "." + "e" * 300, "...",
]  # fmt: skip


@pytest.mark.parametrize(
    "name",
    ["IMG_0001.jpg", "Акт № 5 (копия).pdf", "Gʻuzor-2.docx", "a.tar.gz", "reja", "x" * 251 + ".jpg", "икки сўз.txt"],
)
def test_ordinary_names_stay(name: str) -> None:
    assert safe_name(name) == name


@pytest.mark.parametrize(
    ("name", "safe"),
    [
        (".bash_profile", "_.bash_profile"), ("-rf", "_-rf"), ("a/b/foto.jpg", "foto.jpg"), ("..", "file"),
        ("", "file"), ("C:\\foto\\1.jpg", "C__foto_1.jpg"), ('a<b>:"|?*.txt', "a_b______.txt"), ("nul.txt", "_nul.txt"),
        ("LPT1", "_LPT1"), ("COM².a.b", "_COM².a.b"), ("console.txt", "console.txt"), ("report. .", "report"),
        ("akt\u202efdp.exe", "akt_fdp.exe"), ("Акт\u00a05.pdf", "Акт 5.pdf"), ("a\x00\x1b\nb", "a___b"),
        ("\u00a0.profile", "_.profile"), ("\u3164", "file"), ("я" * 200 + ".jpg", "я" * 125 + ".jpg"),
    ],
)  # fmt: skip
def test_names_that_hide_mislead_or_do_not_fit_are_changed(name: str, safe: str) -> None:
    assert safe_name(name) == safe


@seed(16)
@given(st.one_of(st.sampled_from(TRICKS), st.text(max_size=300)), st.sampled_from(["", ".", " ", ".jpg", "/"]))
@pytest.mark.medium
def test_whatever_is_written_becomes_a_name_that_any_file_system_takes(name: str, end: str) -> None:
    safe = safe_name(name + end)
    assert 0 < len(safe.encode()) <= NAME_BYTES_MAX
    assert safe.isprintable()
    assert not set(safe) & set('<>:"/\\|?*')
    assert safe[0] not in ".- "
    assert safe[-1] not in ". "
    assert safe_name(safe) == safe


def folded(name: str) -> str:
    return unicodedata.normalize("NFKC", unicodedata.normalize("NFD", name).casefold())


@pytest.mark.parametrize(
    ("one", "other"),
    [("a.jpg", "a.jpg"), ("A.jpg", "a.JPG"), ("\u0439.txt", "\u0438\u0306.txt"), (".x", "_.x"), ("Ё", "е\u0308")],
)
def test_names_that_some_file_system_takes_for_one_are_two(one: str, other: str) -> None:
    first, second = names_here([Named(one, A, own=True, time_ms=1), Named(other, B, own=True, time_ms=2)])
    assert first == safe_name(one)
    assert second == f"{PurePosixPath(other).stem if other != '.x' else other}-{B[:8]}{PurePosixPath(other).suffix}"


def test_nobody_takes_the_place_of_the_file_of_the_agency_whose_record_it_is() -> None:
    ours = Named("plan.pdf", B, own=True, time_ms=5)
    earlier, later = Named("plan.pdf", A, own=False, time_ms=0), Named("PLAN.pdf", C, own=False, time_ms=9)
    assert names_here([earlier, ours, later]) == [f"plan-{A[:8]}.pdf", "plan.pdf", f"PLAN-{C[:8]}.pdf"]
    assert names_here([earlier, later]) == [f"plan-{A[:8]}.pdf", f"PLAN-{C[:8]}.pdf"]  # neither comes first
    assert names_here([earlier]) == ["plan.pdf"]


def test_a_name_made_to_meet_the_one_that_another_gets_does_not() -> None:
    files = [Named("a.txt", A, own=True, time_ms=1), Named("a.txt", B, own=True, time_ms=2)]
    files += [Named(f"a-{B[:size]}.txt", C, own=False, time_ms=0) for size in (8, 16, 64)]
    assert names_here(files)[:2] == ["a.txt", f"a-{B}-2.txt"]


def test_the_same_content_attached_twice_under_one_name_is_one_file() -> None:
    assert names_here([Named("a", A, own=True, time_ms=1), Named("A", A, own=False, time_ms=0)]) == ["a", "a"]


@pytest.mark.parametrize("number", range(20))
def test_every_file_has_a_name_of_its_own_whatever_their_order(number: int) -> None:
    rng = Random(number)
    names = [*TRICKS, "file", "_.bash_profile", "FILE", "a_b", "_-RF"]
    files = [
        Named(rng.choice(names), rng.choice([A, B, C]), rng.random() < 0.5, rng.randrange(3)) for _ in range(30)
    ]  # fmt: skip
    found = dict(zip(files, names_here(files), strict=True))
    contents: dict[str, set[str]] = {}
    for file, name in found.items():
        contents.setdefault(folded(name), set()).add(file.digits)
        assert safe_name(name) == name
    assert all(len(digits) == 1 for digits in contents.values())
    rng.shuffle(files)
    assert dict(zip(files, names_here(files), strict=True)) == found
