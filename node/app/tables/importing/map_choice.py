"""Finds the column map for a table: the person's own, the one remembered for its header, or a proposed one."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from typing import Any, Final

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.core.interaction import QuestionKind, Unranked, can_ask, choose, is_accepted_unasked, risk_error
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from node.app.forms.regions import find_regions
from node.app.tables.column_formats import same_name
from node.app.tables.column_maps import Map, parse_map, position_of, written_map
from node.app.tables.headers.column_samples import Samples, sample_columns
from node.app.tables.headers.header_names import is_same_mass_in_other_unit, split_unit, unit_named
from node.app.tables.importing.change_map import ask_for_type
from node.app.tables.importing.field_names import field_label
from node.app.tables.importing.preview_text import guess_notice
from node.app.tables.propose_map import Guess, Proposal, likeliest, proposed
from node.app.tables.rows.header_columns import FROM
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.sheet import Row, Sheet
from node.app.tables.table_rows import Table
from node.app.tables.wanted_columns import WANTED_DETAILS, WANTED_STATUS, is_wanted_list
from node.text.i18n import _
from node.text.labels import type_label
from node.text.notices import Notice
from protocol.own_fields import OWN

_REMEMBERED_MAPS_MAX: Final = 100
_ONE_FILE_OPTIONS: Final = ("sheet", "encoding", "delimiter", "hidden", "data_lines", "skip_lines")  # not remembered
_BESIDE_TARGETS: Final = (WANTED_DETAILS, WANTED_STATUS, "valid_until")  # the other columns are still detected


class TypeChoiceError(UsageError):
    """The columns fit several types of record equally well. `types` has their names."""

    types: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class MapChoice:
    """A map for a table, and where it is from."""

    type: str
    map: Map
    guesses: tuple[Guess, ...] = ()
    is_users_map: bool = False
    is_remembered: bool = False
    is_confirmed: bool = False  # a person wrote the map, or agreed to it for an earlier table
    last_unit: str = ""  # that a person gave for that table
    last_address: Mapping[str, str] = field(default_factory=dict)  # likewise, of a wanted list
    header: Sequence[str] = ()  # under which the map is remembered


def unknown_type_error() -> UsageError:
    return UsageError("which type of record is it?", hint=translatable("add --type; see: hamkor types"))


def choose_map(
    session: Session, sheet: Sheet, header: Row, users_map: Map | None, type_name: str | None, *, may_ask: bool
) -> MapChoice:
    """Return the map for a table. A map of the person's that has only options adds those to the one that is found.

    If several types fit, the person is asked which; without `may_ask`, TypeChoiceError is raised.
    """
    given_sources = users_map.sources if users_map else ()
    names_no_target = all(source.field in _BESIDE_TARGETS or not source.columns for source in given_sources)
    gives_only_address = type_name == "alert" and names_no_target
    if users_map is not None and users_map.sources and type_name and not gives_only_address:
        return MapChoice(type_name, users_map, is_users_map=True, is_confirmed=True)
    samples, options = sample_columns(sheet.rows(), header), users_map.options if users_map else {}
    given = Map((), options)
    hidden = sheet.layout().hidden_columns | given.ignored(header.cells) | given.own_labels(header.cells).keys()
    named = {same_name(name) for source in given_sources for name in source.columns} if gives_only_address else ()
    hidden |= {index for index, name in enumerate(header.cells) if same_name(name) in named}
    if not (users_map and users_map.sources) and (choice := _remembered(session, header, samples, hidden, type_name)):
        return replace(choice, map=choice.map.with_options(**options))
    if not given_sources and (earlier := _find_earlier_choices(session, header.cells)):
        options = {**earlier, **options}
        hidden |= Map((), options).own_labels(header.cells).keys()
    proposal = _pick_type(likeliest(header.cells, type_name or "", samples, hidden), may_ask=may_ask)
    if users_map is not None and users_map.sources:
        if proposal is None:
            raise unknown_type_error()
        if gives_only_address and is_wanted_list(proposal.map.sources):
            sources = tuple({source.field: source for source in (*proposal.map.sources, *given_sources)}.values())
            return MapChoice(proposal.type, replace(users_map, sources=sources), proposal.guesses, is_users_map=True)
        return MapChoice(proposal.type, users_map, is_users_map=True, is_confirmed=True)
    if proposal is None and samples and may_ask and can_ask() and not session.yes:  # each column will be asked about
        return MapChoice(type_name or ask_for_type(), Map((), options))
    if proposal is None:
        if not samples:  # no map would find a record in it
            raise UsageError("{file} has no rows", file=sheet.name)
        raise UsageError(
            "{file}: none of the columns was recognised: {columns}",
            hint=translatable("match the columns to fields with --map"),
            file=sheet.name,
            columns=", ".join(filter(None, header.cells))[:200],
        )
    return MapChoice(proposal.type, proposal.map.with_options(**options), proposal.guesses)


def _pick_type(proposals: Sequence[Proposal], *, may_ask: bool) -> Proposal | None:
    if len(proposals) < 2:
        return proposals[0] if proposals else None
    if not may_ask:
        error = TypeChoiceError("which type of record is it?")
        error.types = tuple(proposal.type for proposal in proposals)
        raise error
    type_names = [type_label(proposal.type) if can_ask() else proposal.type for proposal in proposals]
    return proposals[choose(_("which type of record is it?"), Unranked(type_names))]


# -- remembered maps ----------------------------------------------------------------------------------


def _remembered(
    session: Session, header: Row, samples: Samples, hidden: set[int], type_name: str | None
) -> MapChoice | None:
    """Return the map of the last table with this header, if it can be trusted for this one."""
    entry = read_own(own_file(session, "maps")).get(_header_key(header.cells))
    if not isinstance(entry, dict) or "map" not in entry or type_name not in (None, entry.get("type")):
        return None
    type_name, column_map = str(entry.get("type")), parse_map(str(entry["map"]), str(own_file(session, "maps")))
    hidden_names = {same_name(name) for index, name in enumerate(header.cells) if index in hidden}
    proposal, wanted = proposed(type_name, header.cells, samples, hidden), set(map(same_name, column_map.wanted()))
    markings = [source.columns[0] for source in proposal.map.sources if source.field.startswith("handling")]
    if not hidden.isdisjoint(column_map.own_labels(header.cells)):
        return None
    if hidden_names & wanted or not wanted.issuperset(map(same_name, markings)):  # earlier programs left those out
        return None
    column_map, last_unit = _without_given_units(column_map, header.cells)
    if places := column_map.options.get("places"):  # the next «Ташкент» may be the other one
        lasting_places = {place: code for place, code in places.items() if len(find_regions(place)) < 2}
        column_map = column_map.with_options(places=lasting_places)
    is_unchecked = any(" / " in name for name in header.cells) and not entry.get("upper_row")  # as before 0.9
    is_confirmed = not ((entry.get("refused") or is_unchecked or FROM in header.cells) and can_ask())
    remembered = MapChoice(type_name, column_map, is_remembered=True, is_confirmed=is_confirmed, last_unit=last_unit)
    if entry.get("asked") and not is_unchecked:
        return remembered
    # Nobody was asked about its guesses. An earlier program may also have read only one part of a name or a time.
    columns = {source.field: {*source.columns} for source in column_map.sources}
    guesses = tuple(guess for guess in proposal.guesses if columns.get(guess.field, set()) & {*guess.columns})
    if (guesses and can_ask()) or any(
        columns.get(source.field, {""}) < {*source.columns} for source in proposal.map.sources
    ):
        return MapChoice(type_name, proposal.map, proposal.guesses, is_confirmed=not can_ask())
    return replace(remembered, guesses=guesses)


def _find_earlier_choices(session: Session, header: Sequence[str]) -> dict[str, Any]:
    """Return the own fields of the last table that had only columns of this one, to which a clerk has added some."""
    path, names = own_file(session, "maps"), {*map(same_name, header)}
    for entry in reversed(read_own(path).values()):
        if isinstance(entry, dict) and "map" in entry:
            earlier = parse_map(str(entry["map"]), str(path))
            own = earlier.options.get(OWN, {})
            if names.issuperset(map(same_name, [*earlier.wanted(), *own])):
                return {OWN: own} if own else {}
    return {}


def _without_given_units(column_map: Map, header: Sequence[str]) -> tuple[Map, str]:
    """Return a remembered map without the units that its header does not name, and the last of those."""
    sources, last_unit = {source.field: source for source in column_map.sources}, ""

    def names_unit(column: str, unit: str) -> bool:
        name = column if (index := position_of(column)) is None else cell_at(header, index)
        return any(unit in (unit_named(part), split_unit(part)[1]) for part in name.split(" / "))

    for amount in [source for source in column_map.sources if source.field.endswith("].amount") and source.columns]:
        unit = sources.get(amount.field.removesuffix("amount") + "unit")
        if amount.grams and not names_unit(amount.grams, "g"):
            sources[amount.field] = replace(amount, grams="")
        if unit is not None and not unit.columns and not names_unit(amount.columns[0], unit.value):
            last_unit = sources.pop(unit.field).value
            sources[amount.field] = replace(amount, grams="")
    return replace(column_map, sources=tuple(sources.values())), last_unit


def remember_map(
    session: Session, header: Sequence[str], type_name: str, column_map: Map, *, was_asked: bool, has_refused_rows: bool
) -> None:
    """Save a table's map for the next table with this header. If it refused rows, it must be confirmed again then."""
    if FROM in header and has_refused_rows:  # its faulty cells may have kept a column from being recognised
        return
    path = own_file(session, "maps")
    options = {name: value for name, value in column_map.options.items() if name not in _ONE_FILE_OPTIONS}
    maps = read_own(path)
    maps[_header_key(header)] = {
        "type": type_name,
        "map": written_map(replace(column_map, options=options)),
        "refused": has_refused_rows,
        "asked": was_asked,
        "upper_row": was_asked,
    }
    write_own(path, dict(list(maps.items())[-_REMEMBERED_MAPS_MAX:]))


def _header_key(header: Sequence[str]) -> str:
    """Return the key under which the map for a header is remembered."""
    return sha256("\x1f".join(map(same_name, header)).encode("utf-8", "replace")).hexdigest()[:16]


# -- guesses ------------------------------------------------------------------------------------------


def refuse_guesses(session: Session, guesses: Sequence[Guess]) -> None:
    """Raise UsageError for guesses about which nobody is asked. Only a name that matches in part can be allowed."""
    advice = _('rename the columns, or use a column map; to leave one out: [options] ignore = ["NAME"]')
    if undecided := [guess_notice(guess).text for guess in guesses if guess.reason != "partial"]:
        raise UsageError("nothing was written: {why}", why="; ".join(undecided), hint=advice)
    if guesses and not is_accepted_unasked(session, QuestionKind.COLUMN):
        raise risk_error(QuestionKind.COLUMN, Notice("; ".join(guess_notice(guess).text for guess in guesses), advice))


def ask_about_guesses(table: Table, guesses: Sequence[Guess]) -> Table:
    """Ask about each guess, with no default, and return the table with the map that follows from the answers."""
    header, left_out = Row(table.header, table.names), table.map.ignored(table.names)
    column_map, samples, accepted = table.map, None, set[str]()

    def is_open(guess: Guess) -> bool:
        return len(guess.columns) > 1 or guess.columns[0] not in accepted

    while guess := next(filter(is_open, guesses), None):
        if len(guess.columns) > 1:
            question = _("Which column is the field «{field}»?").format(field=field_label(guess.field))
            options = Unranked([*guess.columns, _("none of these")])
        elif guess.reason == "repeating":
            question, options = guess_notice(guess).text, Unranked([_("yes, they are separate"), _("leave it out")])
        else:
            question = _("Is column «{column}» the field «{field}»?")
            question = question.format(column=guess.columns[0], field=field_label(guess.field))
            options = Unranked([_("yes"), _("no")])
        chosen = guess.columns[choose(question, options) :][:1]
        accepted.update(chosen)
        if rejected := {table.index_of(column) for column in _list_rejected(guess.columns, chosen)}:
            left_out |= rejected
            samples = samples or sample_columns(table.sheet.rows(), header)
            proposal = proposed(table.type, table.names, samples, left_out | table.layout.hidden_columns)
            column_map, guesses = proposal.map.with_options(**table.map.options), proposal.guesses
    return table.with_map(column_map)


def _list_rejected(columns: Sequence[str], chosen: Sequence[str]) -> list[str]:
    """Return the columns that an answer leaves out. The grams that go with chosen kilograms stay, if others go."""
    others = [column for column in columns if column not in chosen]
    return [column for column in others if not (chosen and is_same_mass_in_other_unit(chosen[0], column))] or others
