"""Lets a release fill two homes, and keeps them with the answers that it gave: `python -m tests.compat.freeze 0.10.0`.

Run it once for each release, after adding that to RELEASES. `test_frozen_releases.py` opens what it has kept.
"""

import json
import os
import subprocess
import sys
import tarfile
import time
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.support.released import RELEASES, released_program

FOLDER = Path(__file__).parent / "releases"
PASSPHRASE = "a long pass phrase 1"
NODE = "--agency scc --listen /ip4/127.0.0.1/tcp/4091 --no-passphrase"
SEIZURE = "seized_at=2026-03-14T22:40:00+05:00 region=UZ-SU vehicles[0]=01A777BC"
HEROIN = "items[0].substance=heroin items[0].amount=2 items[0].unit=kg items[0].form=powder"
TABLE = "Name,Note\nDenov,a\nDenov,a\nOybek,b\n"
EDITIONS = {
    "register.csv": "No,Plate,Make\n1,01A401AA,MAN\n2,01A402AA,DAF\n3,01A403AA,Volvo\n",
    "next-register.csv": "No,Plate,Make\n1,01A401AA,MAN\n2,01A402AA,Scania\n",
}
# Each line has the first release that types it, and perhaps the last. NAME = keeps the id that it has written.
HISTORY = f"""
0.1.0        agency new scc --title Customs --key scc.key --kdf interactive
0.1.0        charter draft scc.card --network test --threshold 1 -o charter
0.1.0        charter sign charter --key scc.key
0.1.0        init --charter charter --name hq --unit scc-hq {NODE}
0.1.0        --home post init --charter charter --name post --unit imt-4 {NODE}
0.1.0        officer new --name Tosheva --agency scc --unit scc-hq --role coordinator -o t.key --kdf interactive
0.1.0        officer new --name Aliyev --agency scc --unit imt-4 -o a.key --kdf interactive
0.1.0        officer new --name Umarov --agency scc --unit imt-7 -o u.key --kdf interactive
0.1.0        certify hq/node.card post/node.card t.card a.card u.card --key scc.key
0.1.0        invite -o post.inv
0.1.0        seizure = add seizure {SEIZURE} {HEROIN} --key t.key
0.1.0        comment {{seizure}} Termiz --key t.key
0.1.0-0.9.0  amend {{seizure}} place=Sariosiyo --key t.key
0.10.0       fix {{seizure}} place=Sariosiyo --key t.key
0.1.0        attach {{seizure}} table.csv --key t.key
0.1.0        exhibit = add evidence exhibit_no=E-17 object=packets seal_no=A1 net_mass_g=100 --key t.key
0.1.0        evidence give {{exhibit}} --to imt-4 --seal A1 --mass 100 --key t.key
0.1.0        evidence take {{exhibit}} --seal A1 --mass 100 --key a.key
0.1.0        alert = add alert kind=alert status=actual to[0]=imt-4 instruction=Stop targets[0]=01A777BC --key t.key
0.1.0        rfi new --to imt-4 Whose --key t.key
0.1.0        add case title=Marked handling.tlp=AMBER --key t.key
0.1.0        mistake = add case title=Mistake --key t.key
0.1.0        retract {{mistake}} mistaken --key t.key
0.1.0-0.9.0  import-csv table.csv --type case --map table.toml --key t.key
0.10.0       import table.csv --type case --map table.toml --yes --key t.key
0.1.0        void = add case title=Void --key u.key
0.1.9        sealed = add case title=Shamol --to scc-hq --yes --key t.key
0.1.9        erased = add case title=Xato --key t.key
0.1.9        erase {{erased}} --reason mistake --yes --key t.key
0.1.9        erase {{erased}} --reason mistake --yes --key scc.key
0.2.0        desk --phone '+998 71 120 76 00' --yes --key scc.key
0.2.0        readers shamol --add imt-4 --yes --key t.key
0.2.0        tell {{sealed}} --to shamol --yes --key t.key
0.2.0        hit 01B204CA --keep --why 'case 7' --wait 0 --key t.key
0.3.0-0.3.0  restarted = alert send --to imt-4 --target 01A222AA Stop --key t.key
0.3.0-0.3.0  alert cancel {{restarted}} Found --key t.key
0.3.0-0.3.0  alert send --update {{restarted}} --target 01A333AA Again --key t.key
0.4.0        ended = alert send --to imt-4 --target 01A111AA Stop --key t.key
0.4.0        alert cancel {{ended}} Found --key t.key
0.4.0-0.4.0  orphan = add evidence exhibit_no=E-18 object=bag --key u.key
0.4.0-0.4.0  revoke Umarov --reason left --yes --key scc.key
0.4.0-0.4.0  evidence give {{orphan}} --to imt-4 --seal A1 --mass 1 --key t.key
0.4.0-0.4.0  evidence take {{orphan}} --seal A1 --mass 1 --key a.key
0.1.0-0.3.0  revoke Umarov --all --reason stolen --yes --key scc.key
0.5.0        revoke Umarov --all --reason stolen --yes --key scc.key
0.5.0        hidden = add evidence exhibit_no=E-19 object=box seal_no=B1 net_mass_g=5 --to scc --yes --key t.key
0.5.0        evidence give {{hidden}} --to imt-4 --seal B1 --mass 5 --key t.key
0.6.0        evidence give {{exhibit}} --to scc-hq --seal A1 --mass 100 --key a.key
0.6.0        evidence withdraw {{exhibit}} --reason mistake --key a.key
0.7.0        case = add case title=Burgut --key t.key
0.7.0        step {{case}} transfer to=imt-4 reason=investigation --key t.key
0.9.0        evidence record {{exhibit}} --what sampled --seal A2 --mass 90 --used 10 --key a.key
0.9.0        add case title=Own own.КУСП=0045 --key t.key
0.10.0       import register.csv --type vehicle --map register.toml --yes --key t.key
0.10.0       import next-register.csv --type vehicle --map register.toml --whole --yes --key t.key
0.10.0       tag --where type:vehicle --add checked --expect 2 --yes --key t.key
0.1.0        prove {{seizure}} --partial -o seizure.proof
0.2.0        stick usb
0.3.0        backup backups --why backup
0.1.0        export ledger.bundle
"""
_RUN = """
import contextlib, io, os, sys
from node.cli import main
sys.path.append(sys.argv[1])
import frozen_answers

def run(words):
    if "--key" in words or "--kdf" in words:
        source, sink = os.pipe()
        os.write(sink, f"{sys.argv[2]}\\n".encode() * 2)
        words = [*words, "--passphrase-fd", str(source)]
    with contextlib.redirect_stdout(io.StringIO()) as output:
        return main(words), output.getvalue()

frozen_answers.write_history_and_answers(run, sys.argv[3], sys.stdin.read().splitlines())
"""


def list_lines(version):
    for row in HISTORY.strip().splitlines():
        versions, line = row.split(maxsplit=1)
        first, _dash, last = versions.partition("-")
        if [*RELEASES].index(first) <= [*RELEASES].index(version) <= [*RELEASES].index(last or version):
            yield line


def freeze(version):
    with TemporaryDirectory() as scratch:
        folder = Path(scratch, "data")
        (folder / "usb").mkdir(parents=True)
        (folder / "table.csv").write_text(TABLE)
        (folder / "table.toml").write_text('[fields]\ntitle = "Name"\n')
        (folder / "register.toml").write_text('[options]\nkey = "No"\n[fields]\nplate = "Plate"\nmake = "Make"\n')
        for name, text in EDITIONS.items():
            (folder / name).write_text(text)
        program = released_program(Path(scratch), RELEASES[version])
        subprocess.run(
            [sys.executable, "-c", _RUN, str(FOLDER.parent), PASSPHRASE, version],
            cwd=folder,
            env=os.environ | {"PYTHONPATH": str(program), "HOME": scratch},
            input="\n".join(list_lines(version)),
            text=True,
            check=True,
        )
        answers = json.loads((folder / "answers.json").read_text()) | {"frozen_at": int(time.time())}
        (folder / "answers.json").unlink()
        (FOLDER / f"{version}.json").write_text(json.dumps(answers, ensure_ascii=False, indent=1) + "\n")
        with tarfile.open(FOLDER / f"{version}.tar.xz", "w:xz") as archive:
            archive.add(folder, ".", filter=_without_owner)


def _without_owner(member):
    member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
    return member


if __name__ == "__main__":
    for argument in sys.argv[1:]:
        freeze(argument)
