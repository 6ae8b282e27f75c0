"""The ground of the page's maps, which `static/atlas_ground.js` paints. It has nothing from the ledger."""

import json

from ledger.search.language.gazetteer import country_name
from node.reports.atlas import AtlasTown, load_atlas
from protocol.country import LANGUAGE_NAMES


def encode_base_map() -> bytes:
    """Return JSON with each layer as the commands of an SVG path, and the names in every language."""
    atlas = load_atlas()
    lines = atlas["layers"] | {"regions": [ring for region in atlas["regions"] for ring in region["outline"]]}
    towns = sorted([*atlas["towns"], *atlas["foreign_towns"]], key=_weigh, reverse=True)
    base_map = {
        "layers": {name: "".join(map(_as_path, layer)) for name, layer in lines.items()},
        "countries": [
            {"names": {code: country_name(row["code"], code) for code in LANGUAGE_NAMES}, "points": row["name_points"]}
            for row in atlas["countries"]
        ],
        "towns": [
            [float(town["latitude"]), float(town["longitude"]), _weigh(town), town["names"][0], town["names"][1]]
            for town in towns
        ],
    }
    return json.dumps(base_map, ensure_ascii=False, separators=(",", ":")).encode()


def _weigh(town: AtlasTown) -> int:
    """Return the population by which a town is labelled. The capital's districts must not stand in for it."""
    return 0 if town["region"] == "UZ-TK" and not town["is_main"] else town["population"]


def _as_path(line: str) -> str:
    x, y, steps = line.split(" ", 2)
    return f"M{x} {y}l{steps}"
