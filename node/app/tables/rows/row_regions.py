"""Settles the region of a seizure from all that its row says: the region's cell, the place, and the country."""

import re
from functools import lru_cache
from typing import Final

from keys.errors import UsageError
from ledger.records.qualifiers import AS_WRITTEN
from ledger.search.language.gazetteer import UNKNOWN_REGION
from node.app.forms.countries import country_written, list_iso_regions
from node.app.forms.regions import find_regions, is_abroad
from node.app.tables.column_maps import Map
from protocol.codec import Value
from protocol.country import COUNTRY

_CACHED_MAX: Final = 4096
_PLACE_CHARS_MAX: Final = 2000  # the schema refuses a longer one
UNCLEAR_PLACES_MAX: Final = 1000  # that are kept for the preview
_REGION_CODE: Final = re.compile(r"[A-Za-z]{2}-[A-Za-z0-9]{1,3}")


class RegionFinder:
    """Fills in the regions of one table. `unclear` has the regions that each unsettled place may be in, if any."""

    def __init__(self, column_map: Map) -> None:
        self.unclear: dict[str, list[str]] = {}
        self._answers: dict[str, str] = column_map.options.get("places", {})
        self._allows_unknown = bool(column_map.options.get("unknown_regions"))
        self._regions_of = lru_cache(_CACHED_MAX)(find_regions)
        self._is_abroad = lru_cache(_CACHED_MAX)(is_abroad)
        self._country_of = lru_cache(_CACHED_MAX)(country_written)

    def fill(self, fields: dict[str, Value], country: str) -> None:
        """Set the region unless its own cell settles it, or it is left to be refused. Raises UsageError."""
        written, place = str(fields.get("region", ""))[:_PLACE_CHARS_MAX], str(fields.get("place", ""))
        if country and self._country_of(country) not in (None, COUNTRY) and not _REGION_CODE.fullmatch(written):
            fields["region"] = self._read_foreign_region(written, country)
            return
        codes = self._regions_of(written) if written else []
        if len(codes) == 1 and codes[0] != UNKNOWN_REGION:
            return
        region = self._settle(written, [code for code in codes if code != UNKNOWN_REGION], place[:_PLACE_CHARS_MAX])
        if not region and not self._regions_of(written or place[:_PLACE_CHARS_MAX]):
            raise UsageError(
                "{place}: its region is not known; write the region after a comma, or in a column of its own",
                place=written or place[:_PLACE_CHARS_MAX],
            )
        fields["region"] = region or written or place
        if region and written:
            fields.setdefault("region" + AS_WRITTEN, written)

    def _read_foreign_region(self, written: str, country: str) -> str:
        """Return the code for the name by which our UNODC table gives a region abroad. Raises UsageError."""
        codes = [code for code, name in list_iso_regions(str(self._country_of(country))) if name == written]
        if len(codes) != 1:
            raise UsageError("it was seized in {country}; give its region as a code such as TJ-DU", country=country)
        return codes[0]

    def _settle(self, written: str, codes: list[str], place: str) -> str:
        """Return the region, or "" if the row must be refused. `codes` are those that the region's cell may mean."""
        is_region_abroad = bool(written) and not codes and self._is_abroad(written)
        place_codes = self._regions_of(place) if place and not is_region_abroad else []
        candidates = [code for code in place_codes if code in codes] if codes else place_codes
        if len(candidates) == 1:
            return candidates[0]
        text = written if codes or not place else place
        if not text or self._regions_of(text) == [UNKNOWN_REGION]:
            return UNKNOWN_REGION
        if codes and place not in ("", written):
            text = f"{written}, {place}"  # «Ташкент» is the city beside one place, and the region beside another
        if answer := self._answers.get(text) or (self._answers.get(written) if codes else None):
            return answer
        if is_region_abroad or (not codes and self._is_abroad(place)):
            return ""
        if len(self.unclear) < UNCLEAR_PLACES_MAX:
            self.unclear[text] = candidates or codes
        return UNKNOWN_REGION if self._allows_unknown or not written else ""
