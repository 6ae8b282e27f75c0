"""How many rows of each list are shown. No other module may cut a list by a number of its own.

A limit here cuts a list only after the answer has been computed: no total, check or "none" may depend on it. The tests
set all of them to 2 or 3 to prove that, so read one where it is used, as `list_limits.NAME`, and never copy it into a
constant or a default. `node/text/cut_list.py` says what was left out.
"""

from typing import Final

# In an answer of the node.
NEWS_ROWS = 500  # unless the request has a limit
REMARKS = 3  # the latest, of one match of a search
OLDER_LIST_ROWS = 25  # of imported wanted lists, that a person's search has beyond its list
LATER_ALERTS = 8  # of other agencies, that dispute one alert
LATER_UPDATES = 10  # if more updates of alerts were replaced in turn, a list leaves them out
OVERLAPS = 64  # of one operation
RETURNING_ROWS = 1000  # records in which an erasure or a revocation brings a value back
CHECKPOINT_ALARMS = 100
CHECKPOINT_LOGS = 20  # that one node holds back or counts differently
FAULTY_CHECKPOINTS = 10  # the latest of one node
UNREADABLE_IDS = 1000  # sealed entries whose keys one person lacks
HIT_EXAMPLES = 3
UNSENT_ENTRIES = 8  # the oldest
VOID_RECORDS = 100  # the latest
CARD_ENTRIES = 3  # the latest sightings, comments or answers on one card
CARD_REQUESTS = 100  # of a unit's urgent requests, and of the answers to its own, only the latest get a card
CARD_SEIZURES = 1000  # the latest that are compared with a unit's alerts at once
LATEST_SIGHTINGS = 2000  # of all alerts

# At a terminal.
FIND_ROWS = 20  # unless --limit is given. A program gets as many partial matches
BOARD_ROWS = 10
BOARD_CANDIDATES = 30  # open rows from which those are chosen
MENU_ROWS = 12
FIRST_ENDINGS = 2  # on the first screen, of the alerts and watches that end by age
NEWS_AWAITED = 10  # the unit's own unanswered questions
NEWS_OWED = 40  # alerts, and questions, for the unit
SHIFT_HANDOVER_CHANGES = 12
SHIFT_HANDOVER_OWN = 20  # alerts in force, the unit's own questions, and the exhibits that it holds
LISTED_ROWS = 40  # of news and reviews, at a terminal
AUDITED_ROWS = 100  # of readings and removals, at a terminal
DETAIL_ROWS = 20  # below a count: written ids, and the records that a revocation or a stolen key affects
LEFT_BEHIND_ROWS = 5  # of each kind of a unit's open work; that of the people who leave comes first
STATUS_ROWS = 5  # of each kind of trouble
ON_RECORD_ROWS = 5  # of one target, besides the alerts in force
COMPARED_TARGETS = 10
READ_RECORDS = 8  # in the line of one reading
STICK_NODES = 6
SLOW_LINKS = 3  # the slowest
SIGNED_IDS = 1000  # that the JSON of a failed write names; an import may have signed a million
COMPLETED_IDS = 20  # that the shell offers

# At a terminal, on the page and on paper.
CASE_ROWS = 300  # of each section; the printed case file has all
REPORT_ROWS = 1000
REPORT_MONTHS = 36  # the latest bars of its chart
SHEET_ROWS = 8  # of a table on its first sheet; the smallest are added up in the last row
DOUBLE_REPORTS = 5  # pairs of reports, and the drugs that only one of them names
TWINS = 4  # pairs that are shown before one question is asked about all
NAMES = 4  # of nodes or units in one sentence
UNHEARD_NODES = 3  # that get a line each
PEOPLE = 6  # in the line of one record
WANTED_NOTICES = 50  # that a person is shown for one command; programs get all
SOUGHT_BY_WORDS = 50  # more plates, phones and persons are compared with the whole wanted list, and not searched for
SOUGHT_PER_REQUEST = 5000
PRIOR_GROUPS = 3  # of earlier records in one line; a group matches the same words
SOLE_READER_IDS = 6
OFFERED_DRUGS = 4
OFFERED_UNITS = 20
OFFERED_SEIZURES = 7
OFFERED_LOCATIONS = 8
RECORDS_FOR_OWN_LABELS = 200  # the latest ones, whose labels a form offers

# On the page, until the officer asks for all.
PAGE_SEARCH_ROWS = 25
PAGE_FILTER_CHOICES = 15
PAGE_CASES = 50
PAGE_OPEN_ROWS = 20
PAGE_SETTLED_ROWS = 5
PAGE_SHIFT_HANDOVER_ROWS = 12
PAGE_NEWS = 12
PAGE_OWED = 10
LIST_ROWS_ACKNOWLEDGED = 5_000  # of a wanted list, by one tap; its card stays for the rest
PAGE_AWAITED = 6
PAGE_DECISIONS = 3  # of each kind
PAGE_ALARMS = 10  # alert cards at the top of a screen
PAGE_RECENT_ALERTS = 100  # of a unit's alerts that need no acknowledgement, only the latest get a card
PAGE_DISMISSED_ALERTS = 1000  # the latest that are remembered for an officer
PAGE_HELD_RECORDS = 200  # that the forms of a locked tab may be about
PAGE_HIT_TARGETS = 3
PAGE_HIT_ASKERS = 2  # of each target
PAGE_EVENTS = 25  # of one subject
PAGE_MAP_LINES = 50  # on one page of the list under a map, which itself draws every record
PAGE_MAP_LINKS = 500  # records at the very same point that can be opened from the map; the others are counted there
PAGE_MAP_NAMES = 300  # of locations on record, that label a map besides those by which its records are placed
PAGE_MAP_RENEWED = 2000  # records, above which a map is not drawn again for each entry that arrives
PAGE_ASSOCIATES = 8
PAGE_SAME_PERSONS = 6  # other records of a person, and those that may be
PAGE_PHOTOS = 4
PAGE_LINKED = 50  # linked records that are described; further ones are shown by their ids
PAGE_LARGEST = 5  # seizures of a period
PAGE_GROUPS = 30  # rows of a table of figures
PAGE_GROUP_COLUMNS = 60
PAPER_GROUP_COLUMNS: Final = 6  # in each part of a table that is too wide for a sheet
PAGE_TREND_LINES = 5
PAGE_CONNECTIONS = 20
PAGE_PREVIEW_ROWS = 20  # of a report
PAGE_ROWS_WITHOUT_DATA = 1000  # titles, totals and notes of a table that is imported
PAGE_TABLE_QUESTIONS = 30  # without an answer, about an imported table; the next ones follow those answers
PAGE_EDITIONS = 30  # the latest imports
PAGE_REFUSED_ROWS = 30  # of an imported table
PAGE_EXAMPLES = 3  # records of one tie, drafts of one form, units to ask about an overlap
PAGE_UNREACHABLE = 6  # nodes that are named at the foot of each screen

# On a chart, which says when it lacks records.
CHART_FIRST_MATCHES = 20  # of one search, until the analyst asks for more
CHART_MATCHES = 200
CHART_STARTS = 12  # subjects of a case from which its chart begins
CHART_FOLLOWED = 100  # each costs one search
CHART_DRAWN = 36  # points; the others are counted beside their neighbours, until the analyst asks for all
CHART_POINTS = 150
CHART_TIES = 500
CHART_RECORDS = 400
