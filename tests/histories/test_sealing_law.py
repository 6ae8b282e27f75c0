"""Sealing and marking change who can read, and nothing else.

One random history is played twice: all plain, and with each record and comment protected in a random way. No model says
what the answers should be. Karimov can read everything, and gets the same answers from both. Every command and screen
of the product's tables is either compared or is an exception, which `docs/sealing.md` states.
"""

import json
import os
import random
import re
import shutil
import sys
from contextlib import chdir, contextmanager, nullcontext, suppress
from functools import partial
from html import unescape
from pathlib import Path
from subprocess import Popen
from unittest.mock import patch

import pytest
from python_calamine import CalamineWorkbook

import hamkor
from node.app.reading.reader import ReadingNode
from node.app.tables.export_formats import FORMATS
from node.cli.parsing.reading_commands import READING
from node.cli.views import news_lines
from node.home import open_home
from node.web.app import ADDRESSES
from node.web.core.shift import Shift
from tests.histories.answers import _FIGURES, _at_terminal
from tests.histories.page import WITHOUT_RECORDS
from tests.histories.protected_history import FOR_NODE, FOR_OFFICER, PLAIN, draw_history
from tests.histories.shifts import running, unlocked
from tests.support.cluster import until
from tests.support.page_world import serving_home
from tests.support.paths import ROOT
from tests.support.purposes import agreed_purpose
from tests.support.request_table import TABLE
from tests.support.sealed_town import PASSPHRASE, Town

# What is typed for each command. A line is repeated for each {word}, {name} or {record}, for the first {few} records,
# for those of them that are {whole} without any separately sealed comment, or for those with a file {attached}.
SAME_JSON = {
    **{f"{name} list": ("",) for name in ("alert", "op", "evidence", "rfi", "sop", "asset", "roster", "sitrep")},
    **dict.fromkeys(("case list", "due"), ("",)),
    **dict.fromkeys(("rfi due", "conflicts", "review", "review due", "same"), ("",)),
    **dict.fromkeys(("news", "handover"), ("--since 30d",)),
    **dict.fromkeys(("show", "history"), ("{record}",)),
    "find": (
        "type:seizure",
        "type:case",
        "{name}",
        "{word}",
        "{word} type:seizure",
        "{word} since:2026-03-03 region:UZ-SU",
    ),
    "stats": ("", "--by agency", "--by region", "since:2026-03-03", "region:UZ-SU", "unit:scc-hq", "{word}"),
    "changes": ("--own",),
    "wanted": ("--key {officer}.key",),
}
SAME_GIST = {  # of these, the words, ids and figures are compared, also in the files that they write
    **dict.fromkeys(("", "searches", "erased", "forks", "desk", "hits", "council list"), ("",)),
    "report": ("2026-03 --sealed -o out/report.html", "2026-03 --sealed --full -o out/report.html"),
    "export": tuple(f"out/table.{name} --format {name} --sealed" for name in FORMATS),
    "fetch": ("{attached} -o out",),
    "prove": ("{whole} -o out/proof.html --wait 0",),
    "log": ("--limit 1000",),
    "receipts": ("{few}",),
    "who": ("Tosheva",),
    "authority": ("",),
    "as-of": ("mia-hq {now} find type:seizure", "mia-hq {now} stats"),  # only a running node signs checkpoints
}
AS_TEXT = {**SAME_JSON, **SAME_GIST, "history": ("{few}",), "find": ("type:case", "{name}", "{word}"), "stats": ("",)}
EXCEPTIONS = {  # only the outsider types these
    "status": ("",),  # these two describe the node
    "metrics": ("",),
    "consultations": ("",),  # these two are about marking and sealing
    "readers": ("",),
    "checkpoint show": ("",),  # these count or name entries, and sealing writes more of them
    "checkpoint export": ("-o out/note",),
    "council show": (),  # there is no motion
    "watch": (),  # it never ends, so `_list_gaps_in_watch` compares it with `find`
}
# Without a flag, files and feeds lack the records of this level and above, even though the key is unlocked.
WITHOUT_FLAG = {
    "changes": FOR_OFFICER,
    "wanted": FOR_OFFICER,
    "report 2026-03 --full -o out/report.html": FOR_NODE,
    **{f"export out/table.{name} --format {name}": FOR_NODE for name in FORMATS},
}
SCREENS = (
    "/", "/frame", "/board", "/custody", "/handover", "/cases", "/review", "/network", "/picture", "/r/{id}",
    "/r/{id}/correct", "/r/{id}/update", "/r/{id}/paper", "/r/{id}/new/{type}", "/found/{token}",
    "/found/{token}/new/{type}", "/links/{token}", "/map", "/found/{token}/map", "/r/{id}/map", "/r/{id}/sighting",
    "/analysis", "/analysis/records", "/due",
)  # fmt: skip
SCREENS_WITHOUT_SEALED = ("/picture/preview", "/picture/report")  # they are `report` without --sealed
# Readings differ by design, erasures have their own laws, and only some histories have a case that needs the others.
UNREAD_REQUESTS = {"consultations", "erasure", "progress", "wanted_among"}

_WORD = re.compile(r"zu(?:[bdlmnrst][aiu]){2}r|01z\d{3}zz", re.IGNORECASE)
_STRING = re.compile(r'"(?:[^"\\]|\\.)*"')
_TWIN_HINT = re.compile(r'id="twin-.*?</form>', re.DOTALL)  # an exception: see the manual
_NAME_FOR_ID = re.compile(r'(?<= data-id=")(\w+)">[^<]*(<bdi>.*?</bdi>)»')  # another one, for a marked record
_HEX = re.compile(r"\b[0-9a-f]{7,64}\b")
_AMOUNT = re.compile(r"(?<!NOT SENT YET: )(?<![\w#:.,-])(?:\d{3,5}|\d+[.,]\d{1,3})(?![\w:.-]| entries)")
# Labels, and what differs between any two networks: times and positions in logs.
_IGNORED_KEYS = re.compile(
    r"includes_sealed|sealed.*|marked|handling|readers|.*_ms|.*_at|at|.*arrival|.*cursor|seq|start|refs|hit|format|size"
    r"|review.*|import_.*|told|note|op"
)
_FEW = 3


class World:
    """One network in which a history has been played."""

    def __init__(self, folder, history, *, is_protected):
        self.folder, self.town, self.history, self.ids = folder, Town(), history, []
        self.records = [number for number, action in enumerate(history.actions) if action.type]
        folder.mkdir()
        with chdir(folder), agreed_purpose("case 7"):
            self.town.found()
            self.town.carry("mia-hq", "scc-hq")
            Path("photo.txt").write_text("a photograph")
            for action in history.actions:
                line = f"{action.line.format(*self.ids)} {action.protection * is_protected}"
                line = re.sub(r"(add \w+)(.*) (handling\.tlp=\w+)", r"\1 \3\2", line)  # fields come before options
                status, out, err = self.town.run(f"{line} --json --allow shown-link", action.officer)
                if action.other_way and "would reveal it" in out + err:
                    action.line = action.other_way
                    status, out, err = self.town.run(f"{action.line.format(*self.ids)} --json", action.officer)
                elif action.other_way and is_protected and self.is_stored_on_second(action, json.loads(out)):
                    action.line = action.other_way
                assert status in (0, 8), (line, out, err)  # 8 says that operations overlap
                self.ids.append([*json.loads(out)["ids"], ""][0])

    def is_stored_on_second(self, action, written):
        """Return whether a link was written on its second record, as `same` does if that one is better protected."""
        second = self.ids[int(re.findall(r"\{(\d+)\}", action.line)[1])]
        return any(self.town.json(f"show {step}", action.officer)["record"] == second for step in written["ids"][:1])

    def name(self, text):
        """Replace each id by the number of the action that wrote it, and any other id or key by a dash."""
        return _HEX.sub(
            lambda digits: next((f"#{n}" for n, id_ in enumerate(self.ids) if id_.startswith(digits[0])), "-"), text
        )

    def list_lines(self, commands):
        """Return the lines of these commands. `{N}` in them stands for the id of action N."""
        attached = (re.match(r"attach (\S+)", action.line) for action in self.history.actions)
        sealed_apart = " ".join(action.line for action in self.history.actions if action.protection and not action.type)
        places = {
            "{whole}": [f"{{{number}}}" for number in self.records[:_FEW] if f"{{{number}}}" not in sealed_apart],
            "{record}": [f"{{{number}}}" for number in self.records],
            "{few}": [f"{{{number}}}" for number in self.records[:_FEW]],
            "{attached}": [match[1] for match in attached if match],
            "{name}": self.history.names,
            "{word}": random.Random(0).sample([*self.history.words], 6),
        }
        lines = []
        for line in (f"{name} {words}".strip() for name, variants in commands.items() for words in variants):
            place = next((place for place in places if place in line), None)
            lines += [line.replace(place, value) for value in places[place]] if place else [line]
        return lines

    def run(self, line, officer="Karimov", home="mia-hq"):
        """Return a command's status, its answer, and all that it has printed or written into files."""
        shutil.rmtree("out", ignore_errors=True)
        Path("out").mkdir()
        status, out, err = self.town.run(
            line.format(*self.ids, officer=officer, now="2099-01-01")
            + " --allow wider-readers" * line.startswith("prove"),
            at=home,
        )
        assert status != 2 or home != "mia-hq", (line, err)  # the line is mistyped
        files = [f"{path.name} {_read_file(path)}" for path in Path("out").iterdir()]
        return status, out, "\n".join([out, err, *files])

    def read(self, *, is_running):
        """Return Karimov's answers: the JSON of some commands, and the gist of all commands and screens."""
        answers = {}
        with (
            chdir(self.folder),
            agreed_purpose("case 7"),
            patch.object(news_lines, "is_set_apart", lambda _row: False),  # an exception: see the manual
            self.running_node() if is_running else nullcontext(),
            unlocked("Karimov", has_cache=is_running) as key,
        ):
            for line in self.list_lines(SAME_JSON):
                status, out, text = self.run(f"{line} --json")
                if '"more": true' in out:  # on a busy machine the index was behind, and there are several pages
                    status, out, text = self.run(f"{line} --json")
                assert out, (line, text)
                answer = json.loads(_STRING.sub(lambda string: self.name(string[0]), out))
                answers[f"{line} --json"] = status, _normalise(answer)
            for line in self.list_lines(AS_TEXT):
                with _at_terminal("Karimov", 50):
                    status, _out, text = self.run(line)
                answers[line] = status, self.gist(text, has_amounts=line.startswith(("export", "report")))
            for name, text in self.read_page(key, "mia-hq", "case 7", SCREENS):
                answers[name] = self.gist(text, has_amounts=name == "/picture")
            for name, text in self.read_library("Karimov", "mia-hq", "case 7"):
                answers[name] = _normalise(json.loads(_STRING.sub(lambda string: self.name(string[0]), text)))
        return answers

    @contextmanager
    def running_node(self):
        """Run Karimov's node, and a second one, since a node signs nothing before it has met a peer."""
        self.town.carry("mia-hq", "imt-4")
        with running("mia-hq", checkpoint_s=1) as addresses:
            with running("imt-4", peers=addresses, checkpoint_s=1):
                until(lambda: self.count_attesting_nodes() == 2, "the checkpoints that a proof needs", poll_s=1)
                until(lambda: self.run("as-of mia-hq {now} find type:case")[1], "a checkpoint", poll_s=1)
            yield

    def count_attesting_nodes(self):
        return sum(bool(node["checkpoint"]) for node in self.town.json("status")["checkpoints"]["nodes"])

    def read_library(self, officer, home, purpose):
        """Yield the name and the JSON of each answer that a program with an officer's key gets."""
        client = hamkor.Client(home, key=f"{officer}.key", passphrase=PASSPHRASE, why=purpose)
        answers = {f"library: find {words}": client.find(words) for words in ("", *[*self.history.words][:_FEW])}
        answers["library: stats"] = client.stats(by="agency", allow="without-marked")
        answers["library: wanted"] = next(client.wanted(allow="without-marked"))
        answers["library: changes"] = [*{row["id"]: row for page in client.changes() for row in page["rows"]}.values()]
        for name, answer in answers.items():
            yield name, json.dumps(answer, default=str)

    def read_page(self, key, home, purpose, screens):
        """Yield the name and the text of these screens, for each record and for some plates."""
        with serving_home(open_home(Path(home).resolve()), key.path, Path.cwd()) as served:
            shift = served.workplace.shift = Shift(key.path, key.owner, key)
            for name, address in self.list_addresses(served.window, screens):
                shift.purpose, shift.purpose_address = purpose, address.partition("?")[0] if purpose else ""
                reply = served.window.request("GET", address)
                assert reply.status < 500 or "is sealed" in reply.text, (address, reply.text)
                text = re.sub(r"<(script|style).*?</\1>", "", reply.text, flags=re.DOTALL)
                text = _TWIN_HINT.sub("", text) if name.startswith("/r/") else text
                text = _NAME_FOR_ID.sub(self.restore_marked_id, text) if purpose else text
                text = re.sub(r'<(?!a href="/r/)(?:[^>]*\bvalue="([^"]*)")?[^>]*>', r" \1 ", text)
                yield name, unescape(text)

    def restore_marked_id(self, named):
        """Return a record's id if the history marks it, and else its name, without the digits that may precede that."""
        prefix, name = named.groups()
        number = next(number for number, id_ in enumerate(self.ids) if id_.startswith(prefix))
        is_marked = "handling" in self.history.actions[number].protection
        return f'{prefix}">{prefix if is_marked else name}'

    def list_addresses(self, window, screens):
        plates = [word for word in self.history.words if word[0].isdigit()][:6]
        for screen in (screen.replace("{type}", "alert") for screen in screens):
            if screen.startswith("/r/"):
                numbers = self.records if screen == "/r/{id}" else self.records[:_FEW]
                yield from ((screen.format(id=n), screen.format(id=self.ids[n])) for n in numbers)
            elif screen.startswith("/found/"):
                for words in (
                    ("type:seizure", *plates, *self.history.names) if screen == "/found/{token}" else plates[:1]
                ):
                    token = re.search(r"/found/([^/?]+)", window.send("/find", {"words": words}))[1]
                    yield screen.format(token=words), screen.format(token=token)
            elif screen.startswith("/links/"):
                for plate in plates[:_FEW]:
                    yield screen.format(token=plate), window.send("/links", {"entity": f"Vehicle:{plate}"})
            elif screen == "/handover":  # the rows that fit into its short list depend on the order of arrival
                yield screen, f"{screen}?all=1"
            else:
                yield (
                    screen,
                    screen + "?kind=month&first=20260301&last=20260331" * screen.startswith(("/picture", "/analysis")),
                )

    def gist(self, text, *, has_amounts=False):
        named = self.name(text)
        amounts = _AMOUNT.findall(named) if has_amounts else []
        return sorted({*_WORD.findall(text), *re.findall(r"#\d+", named), *_FIGURES.findall(text), *amounts})

    def find_levels(self, text, typed=""):
        """Return each word of the history in a text with its level, except those that were typed."""
        levels = {word.lower(): level for word, level in self.history.words.items()}
        return {word: levels[word] for word in _WORD.findall(text.lower()) if word not in typed.lower()}


def _read_file(path):
    if not path.read_bytes().startswith(b"PK"):
        return re.sub(r"<(script|style).*?</\1>", "", path.read_text("utf-8-sig"), flags=re.DOTALL)
    with path.open("rb") as stream:
        workbook = CalamineWorkbook.from_filelike(stream)
        return str(
            [workbook.get_sheet_by_name(name, load_merged_cells=False).to_python() for name in workbook.sheet_names]
        )


def _normalise(value):
    """Drop the labels, the keys (which `World.name` has made a dash) and the order of lists."""
    if isinstance(value, list):
        return sorted((_normalise(part) for part in value if not _is_exception(part)), key=repr)
    if not isinstance(value, dict):
        return re.sub(r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d\S*", "TIME", value) if isinstance(value, str) else value
    if "changes" in value:  # a sealed step in a history has the keys of any entry too
        value = {key: value[key] for key in value.keys() - {"kind", "record", "status", "type"}}
    if "happened" in value:  # a row of news has the narrative of any sealed record
        value = {key: value[key] for key in value.keys() - {"narrative"}}
    parts = ((key, _normalise(part)) for key, part in sorted(value.items()) if not _IGNORED_KEYS.fullmatch(key))
    return {key: part for key, part in parts if part not in ([], None, "-")}  # a list of only receipts is empty now


def _is_exception(row):
    """Return whether a row is about the mark, or is a receipt. A node writes those in its own time, if it can read."""
    is_map = isinstance(row, dict)
    return is_map and (row.get("field") == "handling" or row.get("step", row.get("type")) in ("receipt", "read"))


def list_differences(plain, protected, path=""):
    if isinstance(plain, dict) and isinstance(protected, dict):
        for key in sorted(plain.keys() | protected.keys()):
            yield from list_differences(plain.get(key), protected.get(key), f"{path}/{key}")
    elif isinstance(plain, list | tuple) and isinstance(protected, list | tuple) and len(plain) == len(protected):
        for first, second in zip(plain, protected, strict=True):
            yield from list_differences(first, second, path)
    elif isinstance(plain, list) and isinstance(protected, list):
        lost, gained = ([part for part in a if part not in b] for a, b in ((plain, protected), (protected, plain)))
        yield f"{path} lacks {str(lost)[:300]} and has {str(gained)[:300]}"
    elif plain != protected:
        yield f"{path} is {str(protected)[:300]} instead of {str(plain)[:300]}"


def test_every_reading_command_and_screen_is_compared_or_is_an_exception():
    assert sorted([*SAME_JSON, *SAME_GIST, *EXCEPTIONS]) == sorted({*READING, "", "same"})
    screens = [address.removeprefix("GET ") for address in ADDRESSES if address.startswith("GET ")]
    assert sorted([*SCREENS, *SCREENS_WITHOUT_SEALED, *WITHOUT_RECORDS]) == sorted(screens)


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.live
@pytest.mark.parametrize("seed", [1, 2, 3, pytest.param(4, marks=pytest.mark.medium), 5, 6])
def test_entitled_reader_gets_the_answers_of_plain_records_and_an_outsider_no_word(seed, tmp_path):
    """With an even seed, the node runs while it is read."""
    history, asked, ask = draw_history(seed, 12 if seed == 4 else 40), set(), ReadingNode.ask
    protected, plain = (World(tmp_path / str(flag), history, is_protected=flag) for flag in (True, False))
    with patch.object(ReadingNode, "ask", lambda node, op, **fields: asked.add(op) or ask(node, op, **fields)):
        differences = [*list_differences(*(world.read(is_running=seed % 2 == 0) for world in (plain, protected)))]
    lines = [f"#{n} {made.officer}: {made.line} {made.protection}" for n, made in enumerate(history.actions)]
    assert not differences, "\n".join([*lines, *differences])
    assert {op for op, row in TABLE.items() if row.join and row.answers} - asked <= UNREAD_REQUESTS
    with chdir(protected.folder):
        assert [*_list_leaks_into_files(protected), *_list_leaks_to_outsider(protected)] == []
        assert _list_gaps_in_watch(protected) == []


def _list_gaps_in_watch(world):
    """Watch at another node while the history arrives there. The last line about each record must equal its match."""
    query, output = f"type:{','.join({action.type for action in world.history.actions} - {''})}", Path("watched")
    keys = ("fields", "retracted")
    with agreed_purpose("case 7"), unlocked("Karimov"):
        found = json.loads(world.run(f"find {query} --limit 1000 --json")[1])["hits"]
    expected = {hit["id"]: [hit[key] for key in keys] for hit in found}

    def read_lines():
        return [json.loads(line) for line in output.read_text().split("\n")[:-1]]

    def list_gaps():
        latest = {line["id"]: [line[key] for key in keys] for line in read_lines()}
        return [f"watch has {latest.get(id_)} for {row}" for id_, row in expected.items() if latest.get(id_) != row]

    command = [sys.executable, "-m", "tests.histories.shifts", "Karimov", "--home", "scc-hq", "watch", query, "--json"]
    command += ["--why", "case 7"]
    env = os.environ | {"PYTHONPATH": str(ROOT)}
    with running("scc-hq"), output.open("w") as stream, Popen(command, stdout=stream, env=env) as watch:
        try:
            add_case = partial(world.town.ok, "add case title=Ready --yes", "Umarov", "scc-hq")
            until(lambda: read_lines() or watch.poll() or not add_case(), "the watch has begun", poll_s=1)
            world.town.carry("mia-hq", "scc-hq")
            with suppress(AssertionError):  # the gaps say more
                until(lambda: watch.poll() or not list_gaps(), "the watch has caught up")
        finally:
            watch.kill()
    return list_gaps()


def _list_leaks_into_files(world):
    with agreed_purpose("case 7"), patch.dict("os.environ", HAMKOR_KEY="Karimov.key"), unlocked("Karimov") as key:
        texts = [(line, world.run(line)[2], level) for line, level in WITHOUT_FLAG.items()]
        texts += [(*screen, FOR_NODE) for screen in world.read_page(key, "mia-hq", "case 7", SCREENS_WITHOUT_SEALED)]
    for name, text, limit in texts:
        yield from (f"{name} has {word}" for word, level in world.find_levels(text).items() if level >= limit)


def _list_leaks_to_outsider(world):
    """Aliyev is no reader, and gives no purpose."""
    world.town.carry("mia-hq", "imt-4")
    with unlocked("Aliyev") as key:
        lines = [*world.list_lines({**AS_TEXT, **EXCEPTIONS}), *WITHOUT_FLAG]
        lines += [f"{line} --json" for line in world.list_lines(SAME_JSON)]
        texts = [(line, world.run(line, "Aliyev", "imt-4")[2]) for line in lines]
        texts += world.read_page(key, "imt-4", "", (*SCREENS, *SCREENS_WITHOUT_SEALED))
    texts += world.read_library("Aliyev", "imt-4", "")
    seen = [(name, word, level) for name, text in texts for word, level in world.find_levels(text, name).items()]
    assert seen
    yield from (f"an outsider reads {word} in {name}" for name, word, level in seen if level != PLAIN)
