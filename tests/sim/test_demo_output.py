"""How the demo prints its story and its commands, and where its seizures come from."""

import json
import sys
from pathlib import Path

import pytest

from sim import demo_data
from sim.exercise.narrator import Narrator, program_name, unbroken


@pytest.mark.parametrize(("columns", "width_max"), [("200", 80), ("50", 50)])
def test_story_is_wrapped_even_in_a_pipe(
    columns: str, width_max: int, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("COLUMNS", columns)
    narrator = Narrator(to_stderr=False)
    narrator.phase("word " * 40)
    narrator.detail("word " * 13 + unbroken("kill 1001 1002 1003"), label="22:30  ")
    text = capsys.readouterr().out
    assert max(map(len, text.splitlines())) <= width_max
    assert (text.count("word"), "kill 1001 1002 1003" in text) == (53, True)


def test_long_command_stays_on_one_line(capsys: pytest.CaptureFixture[str]) -> None:
    command = "hamkor exercise debrief " + "folder/" * 12
    Narrator(to_stderr=True).commands((command, "its purpose"))
    printed = capsys.readouterr()
    assert (printed.out, printed.err) == ("", f"   # its purpose\n   {command}\n")


def test_commands_name_the_program_as_the_shell_finds_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    launcher = tmp_path / "my bin" / "hamkor"
    launcher.parent.mkdir()
    launcher.touch(0o755)
    monkeypatch.setattr(sys, "argv", [str(launcher), "demo"])
    monkeypatch.setenv("PATH", str(launcher.parent))
    assert program_name() == "hamkor"
    monkeypatch.setenv("PATH", str(tmp_path))
    assert program_name() == f"'{launcher}'"
    monkeypatch.setattr(sys, "argv", ["node/cli/__main__.py", "demo"])
    monkeypatch.setattr(sys, "orig_argv", ["python3", "-m", "node.cli", "demo"])
    assert program_name() == "python3 -m node.cli"


def test_other_seizures_are_used_only_when_their_file_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    row = {
        "clase_de_estupefaciente": "BASUCO",
        "cantidad": "5",
        "fecha": "2018-01-02T00:00:00.000",
        "departamento": "CESAR",
        "municipio": "VALLEDUPAR",
        "clase_de_sitio": "VIAS PUBLICAS",
        "zona": "URBANA",
    }
    path = tmp_path / "shared" / "data" / "seizures-colombia-2018.json"
    path.parent.mkdir(parents=True)
    path.write_text(json.dumps([row]))
    monkeypatch.setattr(demo_data, "__file__", str(tmp_path / "checkout" / "sim" / "demo_data.py"))
    assert {str(fields["region"])[:2] for _unit, fields in demo_data.seizures(None)[1]} == {"UZ"}
    assert [fields["region"] for _unit, fields in demo_data.seizures(path)[1]] == ["CO-CES"]
