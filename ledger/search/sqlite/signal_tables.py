"""Selects the sightings, urgent comments, urgent requests and new seizures from which an officer's cards are made.

A camera may write thousands of steps on one alert, so none of them is read here. The few that report a stop or are
urgent have `PRESSING_WORD` among their words.
"""

from collections.abc import Collection, Mapping
from typing import Final

from ledger.search.open_work import AlarmCardReader
from ledger.search.sqlite.news_tables import NewsTables
from ledger.search.sqlite.work_rows import IS_SUPERSEDED, NOTABLE, RETRACTED
from protocol.entry import EntryId

PRESSING_WORD: Final = "zqpressing"
_PRESSING: Final = f"(SELECT rowid FROM words WHERE words MATCH 'text : {PRESSING_WORD}')"  # noqa: S608
_IS_SENT: Final = "w.author IN (SELECT number FROM authors WHERE unit = :unit OR key = :key)"
_IS_RECEIVED: Final = "EXISTS (SELECT 1 FROM work_units u WHERE u.doc = w.doc AND u.type = w.type AND u.unit = :unit)"
_ANSWERS: Final = "('reply', 'refuse', 'delay')"
# An alert that only a step has ended may live on in a sealed update, which is not in this index.
_HAS_SEQUEL_HERE: Final = (
    "EXISTS (SELECT 1 FROM successors s WHERE s.earlier = w.record AND s.doc != w.doc"
    " AND s.agency = (SELECT agency FROM authors WHERE number = w.author))"
)
# The unexpired alerts that meet a condition, and those that they have replaced.
_LIVE_ALERTS: Final = f"""
WITH RECURSIVE live (doc, record, is_marked) AS (
  SELECT w.doc, w.record, w.is_marked FROM work w INDEXED BY work_end
  WHERE w.type = 'alert' AND w.end_ms > :now AND w.stage <= {NOTABLE} AND {{}}
  UNION SELECT w.doc, w.record, w.is_marked FROM live CROSS JOIN successors s ON s.doc = live.doc
  CROSS JOIN work w INDEXED BY work_alerts ON w.type = 'alert' AND w.record = s.earlier
)
"""  # noqa: S608
_SENT_ALERTS_SQL: Final = (
    f"{_LIVE_ALERTS.format(f'NOT {IS_SUPERSEDED} AND {_IS_SENT}')} SELECT record FROM live ORDER BY doc"  # noqa: S608
)
_ALERT_STEPS_SQL: Final = f"""{_LIVE_ALERTS.format(f"NOT {_HAS_SEQUEL_HERE} AND ({_IS_SENT} OR {_IS_RECEIVED})")},
signals AS (
  SELECT s.id, s.record, s.type, s.author, s.seq, live.is_marked AND NOT :purpose AS is_masked,
    (:purpose OR NOT live.is_marked) AND s.arrival IN {_PRESSING} AS is_pressing
  FROM live CROSS JOIN steps s INDEXED BY steps_record ON s.record = live.record
  WHERE s.type IN ('sighting', 'comment')
)
SELECT id FROM (
  SELECT id, row_number() OVER (PARTITION BY record, type, author, is_pressing ORDER BY seq DESC) AS place
  FROM signals WHERE type = 'sighting' OR is_pressing OR is_masked
) WHERE place <= :most
"""  # noqa: S608
_EVER_URGENT_REQUESTS: Final = (  # a step may have made a request urgent
    f"w.doc IN (SELECT rowid FROM {_PRESSING} UNION SELECT doc FROM steps WHERE arrival IN {_PRESSING})"  # noqa: S608
    " AND w.type = 'rfi'"
)
_URGENT_REQUESTS: Final = f"{_EVER_URGENT_REQUESTS} AND w.stage < {RETRACTED}"
_RETRACTIONS_SQL: Final = (
    "SELECT s.id FROM work w CROSS JOIN steps s INDEXED BY steps_record ON s.record = w.record"  # noqa: S608
    f" WHERE {_EVER_URGENT_REQUESTS} AND s.type = 'retract' ORDER BY s.arrival DESC LIMIT :most"
)
_OWED_REQUESTS_SQL: Final = (
    f"SELECT w.record FROM work w WHERE {_URGENT_REQUESTS} AND EXISTS"  # noqa: S608
    " (SELECT 1 FROM work_units u WHERE u.doc = w.doc AND u.type = 'rfi' AND u.unit = :unit AND u.waits)"
    " ORDER BY w.doc DESC LIMIT :most"
)
_ANSWERS_SQL: Final = (
    "SELECT s.id FROM work w CROSS JOIN steps s INDEXED BY steps_record ON s.record = w.record"  # noqa: S608
    f" WHERE {_URGENT_REQUESTS} AND {_IS_SENT} AND s.type IN {_ANSWERS} ORDER BY s.arrival DESC LIMIT :most"
)
_WITHDRAWALS_SQL: Final = (  # also on an alert that has ended, perhaps because of the stop that is withdrawn
    "SELECT s.id FROM steps s INDEXED BY steps_withdrawals LEFT JOIN work w ON w.doc = s.doc"  # noqa: S608
    f" WHERE s.type = 'withdraw' AND (s.doc IS NULL OR w.type IN ('alert', 'rfi') AND ({_IS_SENT} OR {_IS_RECEIVED}))"
    " ORDER BY s.arrival DESC LIMIT :most"
)
_STOPS_SQL: Final = (
    "SELECT s.id FROM steps s INDEXED BY steps_record WHERE s.record = :record AND s.type = 'sighting'"  # noqa: S608
    f" AND +s.arrival IN {_PRESSING} AND s.id NOT IN (SELECT id FROM withdrawn)"
)
_LONE_STEPS_SQL: Final = (
    f"SELECT id FROM steps WHERE doc IS NULL AND (type IN ('sighting', 'comment') OR type IN {_ANSWERS})"  # noqa: S608
    " ORDER BY arrival DESC LIMIT :most"
)
_IS_NEW_SEIZURE: Final = (
    "d.counts AND d.type = 'seizure' AND (d.marked_ms OR NOT d.retracted"
    " AND (d.at_ms >= :since OR NOT EXISTS (SELECT 1 FROM import_files WHERE doc = d.arrival)))"
)
_NEW_SEIZURES_SQL: Final = (
    "SELECT d.arrival, d.record FROM docs d INDEXED BY docs_type"  # noqa: S608
    f" WHERE {_IS_NEW_SEIZURE} AND d.arrival > :after"
    " UNION SELECT d.arrival, d.record FROM steps s CROSS JOIN docs d ON d.arrival = s.doc"
    f" WHERE :after >= 0 AND s.arrival > :after AND {_IS_NEW_SEIZURE}"
    " ORDER BY 1 DESC LIMIT :most"
)


class SignalTables(NewsTables):
    """The queries for cards. What `BoardTables` says of a selection holds for these too."""

    def sent_alerts(self, reader: AlarmCardReader) -> list[EntryId]:
        """Return the alerts by a reader or their unit that may be in force, and those that these have replaced."""
        return self._select_ids(_SENT_ALERTS_SQL, _bind(reader))

    def alert_signals(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return each author's latest sightings, stops and urgent comments on each such alert from or to the unit.

        An alert that has ended counts too if its update or cancellation is not in this index.
        Of a marked alert without a purpose, they are the latest sightings and comments, whatever they say.
        """
        return self._select_ids(_ALERT_STEPS_SQL, {**_bind(reader), "most": most})

    def urgent_requests(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return the newest requests that the unit must answer, and that are or were urgent."""
        return self._select_ids(_OWED_REQUESTS_SQL, {**_bind(reader), "most": most})

    def urgent_answers(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return the latest answers to the requests by a reader or their unit that are or were urgent."""
        return self._select_ids(_ANSWERS_SQL, {**_bind(reader), "most": most})

    def urgent_retractions(self, most: int) -> list[EntryId]:
        """Return the latest steps `retract` on the requests that are or were urgent, whomever they are for."""
        return self._select_ids(_RETRACTIONS_SQL, {"most": most})

    def latest_withdrawals(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return the latest steps `withdraw` on a reader's alerts and requests, and on records that are not here."""
        return self._select_ids(_WITHDRAWALS_SQL, {**_bind(reader), "most": most})

    def stops_on(self, records: Collection[bytes]) -> list[EntryId]:
        """Return the sightings on these alerts that may report a stop, and are not withdrawn."""
        with self.connection() as db:
            return [EntryId(step) for record in records for (step,) in db.execute(_STOPS_SQL, {"record": record})]

    def lone_signals(self, most: int) -> list[EntryId]:
        """Return the latest sightings, comments and answers whose records are not in this index."""
        return self._select_ids(_LONE_STEPS_SQL, {"most": most})

    def new_seizures(self, after: int, since_ms: int, most: int) -> list[EntryId]:
        """Return the newest seizures that arrived or got a step after `after`.

        Unless they are marked, those that were retracted, or imported and made before `since_ms`, are left out.
        """
        return self._select_ids(_NEW_SEIZURES_SQL, {"after": after, "since": since_ms, "most": most})

    def sightings_on(self, records: Collection[bytes]) -> list[EntryId]:
        """Return the steps `sighting` on these records."""
        sql = "SELECT id FROM steps WHERE record = :record AND type = 'sighting'"
        return [step for record in records for step in self._select_ids(sql, {"record": record})]

    def latest_sightings(self, most: int) -> list[EntryId]:
        """Return the steps `sighting` that arrived last."""
        sql = "SELECT id FROM steps WHERE type = 'sighting' ORDER BY arrival DESC LIMIT :most"
        return self._select_ids(sql, {"most": most})

    def _select_ids(self, sql: str, values: Mapping[str, object]) -> list[EntryId]:
        """Return the last column of a query."""
        with self.connection() as db:
            return [EntryId(row[-1]) for row in db.execute(sql, values)]


def _bind(reader: AlarmCardReader) -> dict[str, object]:
    # A unit without a name concerns nobody, and NULL is equal to nothing.
    return {"unit": reader.unit or None, "key": reader.key, "now": reader.now_ms, "purpose": reader.has_purpose}
