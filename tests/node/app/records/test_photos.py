"""A file is attached unasked only if it is known to hold no position."""

import base64
import io
import zipfile
from pathlib import Path

import pytest

from node.app.core.interaction import RiskError
from node.app.core.session import Session
from node.app.records import photos
from node.app.records.photos import confirm_position
from tests.support.photos import write_photo

VIDEO = b"\0\0\0\x18ftypmp42" + bytes(40)
NOISE = bytes(range(256)) * 8


def photo(*, has_position=False):
    return Path(write_photo("photo.jpg", has_position=has_position)).read_bytes()


def archive(*contents, name="member", is_encrypted=False):
    with zipfile.ZipFile(buffer := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as written:
        for number, content in enumerate(contents):
            written.writestr(f"{number}/{name}", content)
        for member in written.infolist() if is_encrypted else ():
            member.flag_bits |= 1
    return buffer.getvalue()


def judge(content):
    Path("file").write_bytes(content)
    try:
        confirm_position(Session(), Path("file"), "file")
    except RiskError as error:
        return "holds" if "holds the position" in str(error) else "asked"
    return ""


@pytest.fixture(autouse=True)
def in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_pictures_documents_and_texts_without_a_position_pass():
    workbook = archive(NOISE, name="printerSettings/printerSettings1.bin")
    texts = [b"", "Протокол № 7\r\n".encode("cp1251"), "Протокол".encode("utf-16"), b"plain words " * 500]
    contents = [photo(), b"%PDF-1.7" + photo(), archive(b"<w:p/>", photo(), archive(photo())), workbook, *texts]
    assert [*map(judge, contents)] == [""] * len(contents)


def test_position_is_found_at_any_depth():
    located = photo(has_position=True)
    contents = [located, b"%PDF-1.7" + located, archive(VIDEO, archive(located)), archive(b"text " * 100_000 + located)]
    assert [*map(judge, contents)] == ["holds"] * len(contents)


def test_what_is_not_wholly_inspected_gets_the_question():
    contents = [
        VIDEO,
        photo() + VIDEO,  # a moving photo
        NOISE,
        b"Rar!\x1a\x07\0" + NOISE,
        b"%PDF-1.7 /EmbeddedFile",
        b'<?xml version="1.0"?><gpx>',
        b"Subject: photo\n\n" + base64.encodebytes(NOISE),
        archive(VIDEO),
        archive(b"text", is_encrypted=True),
        archive(archive(archive(archive(b"text")))),
    ]
    assert [*map(judge, contents)] == ["asked"] * len(contents)


@pytest.mark.parametrize("bound", ["_MEMBERS_MAX", "_UNPACKED_BYTES_MAX"])
def test_archive_beyond_a_bound_gets_the_question(monkeypatch, bound):
    monkeypatch.setattr(photos, bound, 2)
    assert (judge(archive(b"a", b"b")), judge(archive(b"a", b"b", b"c"))) == ("", "asked")
