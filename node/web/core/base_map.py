"""The ground of the page's maps, which `static/atlas_ground.js` paints. It has nothing from the ledger."""

import json

from ledger.search.language.gazetteer import country_name
from node.reports.atlas import AtlasCountry, AtlasTown, load_atlas
from protocol.country import LANGUAGE_NAMES


def encode_base_map() -> bytes:
    """Return JSON with each layer as the commands of an SVG path, and the names in every language."""
    atlas = load_atlas()
    lines = atlas["layers"] | {"regions": [ring for region in atlas["regions"] for ring in region["outline"]]}
    towns = sorted([*atlas["towns"], *atlas["foreign_towns"]], key=_weigh, reverse=True)
    base_map = {
        "layers": {name: "".join(map(_as_path, layer)) for name, layer in lines.items()},
        "countries": [*map(_encode_country, atlas["countries"])],
        "towns": [*map(_encode_town, towns)],
    }
    return json.dumps(base_map, ensure_ascii=False, separators=(",", ":")).encode()


def _encode_country(country: AtlasCountry) -> dict[str, object]:
    names = {language: country_name(country["code"], language) for language in LANGUAGE_NAMES}
    return {"names": names, "points": country["name_points"]}


def _encode_town(town: AtlasTown) -> list[object]:
    uzbek, russian, *_other_names = town["names"]
    return [float(town["latitude"]), float(town["longitude"]), _weigh(town), uzbek, russian]


def _weigh(town: AtlasTown) -> int:
    """Return the population by which a town is labelled. The capital's districts must not stand in for it."""
    return 0 if town["region"] == "UZ-TK" and not town["is_main"] else town["population"]


def _as_path(line: str) -> str:
    x, y, steps = line.split(" ", 2)
    return f"M{x} {y}l{steps}"
