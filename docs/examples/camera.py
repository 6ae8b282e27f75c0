"""camera HOME KEY PASSPHRASE_FILE: read lines "FRAME PLATE", and record each sighting of a wanted plate."""

import sys
import threading
import time
from pathlib import Path

import hamkor

home, key, passphrase_file = sys.argv[1:]
client = hamkor.Client(home, key=key, passphrase=Path(passphrase_file).read_bytes(), why="camera 3")
lists = client.wanted(follow=True)
targets = next(lists)


def keep_list() -> None:
    global targets
    for targets in lists:
        sys.stderr.writelines(f"{notice}\n" for notice in targets.notices)  # such as that the node is stopped


def record_sighting(alert: str, frame: str, plate: str) -> None:
    sighting = {"outcome": "seen", "target": plate, "place": "Boysun post", "text": f"camera 3, frame {frame}"}
    while True:
        try:
            client.step(alert, "sighting", sighting, once=f"camera-3/{frame}/{plate}/{alert}")
        except hamkor.UnavailableError, hamkor.UnconfirmedError:  # with `once`, repeating is always safe
            time.sleep(1)
        else:
            return


threading.Thread(target=keep_list, daemon=True).start()
for line in sys.stdin:
    frame, _space, plate = " ".join(line.split()).partition(" ")  # a frame may have no plate
    plate = "".join(filter(str.isalnum, plate)).upper()
    for alert in {target["alert"] for target in targets if target["value"] == plate}:
        record_sighting(alert, frame, plate)
        print(f"{plate} is wanted", flush=True)
