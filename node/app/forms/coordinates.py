"""Reads coordinates as devices and maps show them: 38.41, 67.96; N37°13.45' E67°16.7'; or a map's link."""

import re
from decimal import Decimal
from typing import Final
from urllib.parse import unquote

from keys.errors import UsageError
from keys.patterns import LazyPattern
from node.app.forms.stray_numbers import check_numbers

_NUMBER: Final = r"[0-9]{1,3}(?:[.,][0-9]{1,20})?"
_SIDES: Final = {  # the words for each hemisphere
    "N": r"N|с\.? ?ш\.?|С", "S": r"S|ю\.? ?ш\.?|Ю", "E": r"E|Е|в\.? ?д\.?|В", "W": r"W|з\.? ?д\.?|З",
}  # fmt: skip
_SIDE: Final = "|".join(_SIDES.values())
_ANGLE: Final = (
    rf"-?[0-9]{{1,3}}(?: ?° ?| )[0-9]{{1,2}}(?: ?' ?| ){_NUMBER} ?\"?|-?[0-9]{{1,3}}(?: ?° ?| ){_NUMBER} ?'?"
    rf"|-?{_NUMBER} ?°?"
)
_GAP: Final = r"(?: ?[,;/] ?| )"
_LATITUDE: Final = "широта|шир|kenglik|кенглик|latitude|lat"
_LONGITUDE: Final = "долгота|долг|uzunlik|узунлик|longitude|long?|lng"
_PAIRS: Final = (  # without a hemisphere, only their signs can tell minutes from the next degrees
    rf"(?P<a>-?{_NUMBER} ?°?){_GAP}(?P<b>-?{_NUMBER} ?°?)",
    rf"(?P<a_side>{_SIDE}):? ?(?P<a>{_ANGLE}){_GAP}?(?P<b_side>{_SIDE}):? ?(?P<b>{_ANGLE})",
    rf"(?P<a>{_ANGLE}) ?(?P<a_side>{_SIDE}){_GAP}?(?P<b>{_ANGLE}) ?(?P<b_side>{_SIDE})?",
    rf"(?:{_LATITUDE})[.:= ]+(?P<a>{_ANGLE}){_GAP}(?:{_LONGITUDE})[.:= ]+(?P<b>{_ANGLE})",
    rf"(?:{_LONGITUDE})[.:= ]+(?P<b>{_ANGLE}){_GAP}(?:{_LATITUDE})[.:= ]+(?P<a>{_ANGLE})",
    rf"(?=.*°.*°)(?P<a>{_ANGLE}){_GAP}(?P<b>(?=-?[0-9]+ ?°)(?:{_ANGLE}))",
)
_SIGNS: Final = str.maketrans(
    {"º": "°", "˚": "°", "′": "'", "’": "'", "‘": "'", "´": "'", "″": '"', "”": '"', "“": '"'}
)
_DECIMAL: Final = r"-?[0-9]{1,3}\.[0-9]{1,20}"
_LAT, _LON = rf"(?P<a>{_DECIMAL})", rf"(?P<b>{_DECIMAL})"
# By host, the patterns of a marker and that of the middle of the view. Yandex and 2GIS put the longitude first.
_LINKS: Final = {
    "yandex|2gis": (
        [rf"(?:[?&](?:pt|whatshere\[point\]|poi\[point\])=|/(?:geo|firm)/(?:[0-9]+/)?){_LON},{_LAT}"],
        rf"[?&](?:ll|m)={_LON},{_LAT}",
    ),
    "google|apple|^geo:": (
        [rf"!3d{_LAT}!4d{_LON}", rf"(?:[?&](?:q|query|coordinate)=(?:loc:)?|/(?:place|search)/){_LAT}, ?\+?{_LON}"],
        rf"(?:/@|[?&]ll=|^geo:){_LAT},{_LON}",
    ),
    "openstreetmap|osm": ([rf"[?&]m?lat={_LAT}&m?lon={_LON}"], rf"#map=[0-9]+/{_LAT}/{_LON}"),
}
# All that a link may have if it shows just a view. Anything else may name a place, which need not lie in its middle.
_VIEW_PATH: Final = r"(?:/maps?(?:/[0-9]+/[\w-]+)?)?(?:/@[^/]+(?:/data=!3m1!1e[0-9])?)?/?"
_CITY_PATH: Final = r"(?:/[\w-]+)?/?"  # of 2GIS
_VIEW_PARAMETERS: Final = frozenset({"ll", "m", "z", "zoom", "spn", "l", "t", "layers", "hl", "lang", "entry", "g_ep"})
_LINK: Final = LazyPattern(r"geo:|(?:https?://)?(?P<host>[a-z0-9.-]+\.[a-z]{2,})/", re.IGNORECASE)
_ROUTE: Final = LazyPattern(r"/dir(?:ections)?[/?]|[?&](?:rtext|daddr|route)=|[?&]pt=[^&]*~")
_EXAMPLE: Final = "38.41, 67.96"
_DECIMALS_MAX: Final = 9  # that the schema allows
_CHARS_MAX: Final = 2000


def read_coordinates(text: str) -> tuple[str, str] | None:
    """Return (latitude, longitude) in decimal degrees, or None if a text is rather a name. Raises UsageError.

    >>> read_coordinates("N37°13.5' E67°16.5'"), read_coordinates("https://yandex.uz/maps/?pt=67.96,38.41")
    (('37.225', '67.275'), ('38.41', '67.96'))
    """
    text = _with_plain_signs(text[:_CHARS_MAX])
    if link := _LINK.match(text):
        return _read_link(unquote(text), (link["host"] or link[0]).lower())
    pair = next(filter(None, (re.fullmatch(pattern, text, re.IGNORECASE) for pattern in _PAIRS)), None)
    if pair is None:
        if re.search(r"°|[0-9][.,][0-9]{2}.*[0-9][.,][0-9]{2}", text):
            raise _unreadable_error(text)
        return None
    check_numbers(text, (pair["a"], pair["b"]), _EXAMPLE)
    if not all(re.search("[0-9][^0-9]+[0-9]", pair[name]) for name in "ab"):
        raise UsageError("write both coordinates with decimals, such as 38.41, 67.96")  # "38,41" is one number
    first_side, second_side = (_read_side(pair.groupdict().get(name)) for name in ("a_side", "b_side"))
    angles = [_to_degrees(pair["a"], first_side), _to_degrees(pair["b"], second_side)]
    is_swapped = first_side in ("E", "W")
    if None in angles or (second_side or "E") not in (("N", "S") if is_swapped else ("E", "W")):
        raise _unreadable_error(text)
    return str(angles[is_swapped]), str(angles[not is_swapped])


def read_coordinate(text: str, name: str) -> str | None:
    """Return a "latitude" or a "longitude" with a hemisphere or minutes as decimal degrees; otherwise None."""
    if not text.strip("-0123456789.,"):
        return None
    pattern = rf"(?P<before>{_SIDE})? ?(?P<angle>{_ANGLE}) ?(?(before)|(?P<after>{_SIDE})?)"
    match = re.fullmatch(pattern, _with_plain_signs(text), re.IGNORECASE)
    side = _read_side(match["before"] or match["after"]) if match else ""
    if match is None or side not in ("", *("NS" if name == "latitude" else "EW")) or not (side or "°" in match[0]):
        return None
    return _to_degrees(match["angle"], side)


def _with_plain_signs(text: str) -> str:
    return " ".join(text.translate(_SIGNS).replace("''", '"').split()).strip("()")


def _read_side(word: str | None) -> str:
    return next((side for side, words in _SIDES.items() if re.fullmatch(words, word or "", re.IGNORECASE)), "")


def _to_degrees(angle: str, side: str) -> str | None:
    """Return an angle in decimal degrees, or None if it is impossible."""
    degrees, *parts = (number.replace(",", ".") for number in re.findall(_NUMBER, angle))
    if any(Decimal(part) >= 60 for part in parts) or (side and angle[0] == "-"):
        return None
    sign = "-" if angle[0] == "-" or side in ("S", "W") else ""
    if not parts:
        whole_degrees, point, decimals = degrees.partition(".")
        return f"{sign}{int(whole_degrees)}{point}{decimals[:_DECIMALS_MAX]}"
    value = Decimal(degrees) + sum(Decimal(part) / 60**power for power, part in enumerate(parts, 1))
    return f"{sign}{round(value, 6).normalize():f}"


def _read_link(link: str, host: str) -> tuple[str, str]:
    """Return the point in a link. Its other numbers, such as the zoom, belong to the map."""
    markers, view = next((patterns for hosts, patterns in _LINKS.items() if re.search(hosts, host)), ([], "(?!)"))
    matches = [match for pattern in markers for match in re.finditer(pattern, link)]
    if not matches and _has_only_view(link, host):
        matches = [*re.finditer(view, link)]
    points = {(Decimal(match["a"]), Decimal(match["b"])) for match in matches}
    if len(points) != 1 or _ROUTE.search(link):
        raise UsageError("this link has no coordinates of one point; open it, and copy those that the map shows")
    return str(_to_degrees(matches[0]["a"], "")), str(_to_degrees(matches[0]["b"], ""))


def _has_only_view(link: str, host: str) -> bool:
    address, _mark, query = link.partition("#")[0].partition("?")
    path = "" if host == "geo:" else address[address.lower().index(host) + len(host) :]
    names = {parameter.partition("=")[0] for parameter in query.split("&") if parameter}
    return names <= _VIEW_PARAMETERS and re.fullmatch(_CITY_PATH if "2gis" in host else _VIEW_PATH, path) is not None


def _unreadable_error(text: str) -> UsageError:
    return UsageError(
        "{text} is not one pair of coordinates; an accepted form is: {example}", text=text[:200], example=_EXAMPLE
    )
