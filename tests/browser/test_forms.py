"""Every form of the page comes back whole, says who will read it, and is signed once. The page's table names them."""

from collections.abc import Iterator

import pytest

from node.web.app import ADDRESSES
from protocol.schema import type_names
from tests.support.browser import Officer, officer_at_work
from tests.support.cluster import until
from tests.support.page_world import PLATE, Units, running_units

pytestmark = pytest.mark.browser
WITHOUT_FORMS = {  # parts of screens, files, and addresses that only lead to another
    "/frame", "/r/{id}/paper", "/r/{id}/file/{token}", "/download/{token}", "/upload/{token}", "/picture/preview",
    "/picture/report", "/{anything:path}", "/r/{id}/new/{type}", "/found/{token}/new/{type}", "/links/{token}",
    "/pocket",
}  # fmt: skip
# These sign no text: they take a search, readers, a file, a drive, or the purpose, which has its own line.
SIGNS_NO_TEXT = r"/(add|same|tell|watch|undo|exchange|start|purpose)$"
FORMS = """[...document.querySelectorAll("main form[data-command]")]
  .filter(form => form.querySelector("[type=text], textarea"))"""
CHANGE_ALL = f"""{FORMS}.forEach((form, number) => {{
  for (const control of [...form.elements].filter(one => one.name)) {{
    if (control.matches("[data-time]")) control.value = "2031-03-14 22:40";
    else if (control.matches("[type=text], textarea")) control.value = `Lochin ${{number}}`;
    else if (control.matches("select")) control.selectedIndex = control.length - 1;
    else if (control.matches("[type=checkbox]")) control.checked = !control.checked;
    else if (control.matches("[type=radio]")) control.checked = true;
  }}
  form.dispatchEvent(new Event("input", {{ bubbles: true }}));
  form.querySelector("[type=text], textarea").dispatchEvent(new Event("input", {{ bubbles: true }}));
}})"""
READ_ALL = f"""{FORMS}.map(form => [...form.elements]
  .filter(one => one.name && one.value && one.matches("[type=text], textarea, select, :checked"))
  .map(one => `${{one.name}}=` +
    `${{"time" in one.dataset ? one.value.slice(0, 10) : one.value}}`))"""  # some keep the day
IS_REPORTED = f"""fetch(location.href, {{ headers: {{ "X-Renewal": "1" }} }}).then(answer => answer.text())
  .then(html => {FORMS}.every((_form, number) => html.includes(`Lochin ${{number}}`)))"""
SILENT = f"""{FORMS}.filter(form => {{
  const readers = form.querySelector(".step-readers, #readers");
  const button = [...form.querySelectorAll("button:not([type=button])")].at(-1);
  const signsText = !new RegExp({SIGNS_NO_TEXT!r}).test(form.getAttribute("action"));
  return signsText && !(readers && readers.compareDocumentPosition(button) & Node.DOCUMENT_POSITION_FOLLOWING);
}}).map(form => form.getAttribute("action"))"""


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp("forms"), 1) as running:
        yield running


@pytest.fixture(scope="module")
def records(units: Units) -> dict[str, str]:
    units.fill(2)
    exhibit = units.write("karimov", "add", "evidence", "exhibit_no=7", "object=bag", "seal_no=A 1", "net_mass_g=5")
    units.write("karimov", "evidence", "give", exhibit, "--to=imt-4", "--seal=A 1", "--mass=5")
    handed = units.write("karimov", "add", "case", "title=Burgut")
    units.write("karimov", "step", handed, "transfer", "to=imt-4", "reason=Yours")
    case = units.write("tosheva", "add", "case", "title=Anor")
    units.write("tosheva", "comment", case, "First")
    return {
        "alert": units.write("tosheva", "alert", "send", "--to=oct", "--target=01A111AA", "--target=01A222AA", "Stop"),
        "case": case,
        "sealed case": units.write("tosheva", "add", "case", "title=Sir", "--to=imt-4", "--yes"),
        "task": units.write("karimov", "rfi", "task", "--to=imt-4", "Set up a post"),
        "question": units.write("karimov", "ask", "imt-4", "Who?"),
        "given exhibit": exhibit,
        "held exhibit": units.write("tosheva", "add", "evidence", "exhibit_no=8", "object=box"),
        "person": units.write("tosheva", "add", "person", "names=Aliyev Vali"),
    }


@pytest.fixture(scope="module")
def officer(units: Units, records: dict[str, str]) -> Iterator[Officer]:
    with officer_at_work(units, "chromium") as signed_in:
        yield signed_in


def list_screens(officer: Officer, units: Units, pattern: str, records: dict[str, str]) -> list[str]:
    if pattern.startswith("/import/"):
        (units.folder / "table.csv").write_text("date,region,drug,amount\n14.03.2025,Buxoro,opium,5 g\n")
        officer.go("location.assign('/import')")
        officer.do("upload", "[type=file]", str(units.folder / "table.csv"))
        officer.see("#review")
        return [officer.do("run", "location.pathname")]
    if pattern.startswith("/found/"):
        officer.search(PLATE)
        pattern = pattern.replace("/found/{token}", officer.do("run", "location.pathname"))
    if "{type}" in pattern:
        return [pattern.format(type=name) for name in type_names()]
    is_for_alerts = "sighting" in pattern or "update" in pattern
    return [*{pattern.format(id=id_[:20]): None for id_ in ([records["alert"]] if is_for_alerts else records.values())}]


@pytest.mark.parametrize(
    "pattern", [address[4:] for address in ADDRESSES if address[:4] == "GET " and address[4:] not in WITHOUT_FORMS]
)
def test_every_form_names_its_readers_and_comes_back_whole(officer, units, records, pattern):
    for screen in list_screens(officer, units, pattern, records):
        officer.go(f"location.assign('{screen}')")
        assert officer.do("run", SILENT) == [], screen
        officer.do("run", CHANGE_ALL)
        if not (typed := officer.do("run", READ_ALL)):
            continue
        until(lambda: officer.do("run", IS_REPORTED), "the page has what was typed")
        officer.go("location.reload()")
        assert officer.do("run", READ_ALL) == typed, f"{screen} after a reload"
        officer.go("location.assign('/cases?left')")
        officer.go("history.back()")
        assert officer.do("run", READ_ALL) == typed, f"{screen} after Back"


def test_task_comes_back_sealed_after_lock(officer, records):
    screen = f"/r/{records['case'][:12]}"
    officer.go(f"location.assign('{screen}')")
    officer.do("run", CHANGE_ALL)
    typed = officer.do("run", READ_ALL)
    until(lambda: officer.do("run", IS_REPORTED), "the page has what was typed")
    officer.follow("form[action='/lock'] button")
    officer.sign_in()
    officer.go(f"location.assign('{screen}')")
    assert officer.do("run", READ_ALL) == typed
    officer.see("#form-task .step-readers", "Only your unit and the recipients")


def test_form_shows_all_its_errors_at_once(officer):
    officer.go("location.assign('/new/seizure')")
    officer.fill("[name=phones]", "12")
    officer.click("#writing .primary")
    officer.see("#writing .reading .problem", "required")
    assert officer.do("run", "document.querySelectorAll('#writing .reading .problem').length") == 3
    officer.inspect("all-errors")
