"""Names units, and says which agencies form a joint team."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TypedDict

from keys.errors import HamkorError, UsageError
from keys.translatable import translatable
from ledger.authority.units import Voices, owner_of
from ledger.compartments.people import People
from ledger.entries.ledger import Ledger
from ledger.records.document import Document, Operation
from ledger.records.exhibits import Receivers, custody
from ledger.records.field_values import names
from ledger.records.view import short_id
from ledger.records.workflow import in_name_of
from ledger.search.language.folding import fold
from ledger.search.operations import step_operations
from node.app.admin.acts import NoEffectError, sign_acts, sign_as_certifier, with_next_acts
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import QuestionKind, choose, insist, notify
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.forms.regions import parse_region
from node.client.local_index import up_to_date
from node.client.sealed_access import fetch, fetch_people, team_words
from node.text.i18n import _
from node.text.labels import type_label
from node.text.notices import Notice, notice_of
from protocol.acts import Unit, encode_act
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX
from protocol.team import encode_team
from protocol.team import team as make_team
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


class UndoneAnswer(TypedDict):
    """A step that speaks for a team now, and would no longer."""

    record: str
    short: str  # of the record
    type: str
    step: str
    agency: str  # of the step's author


@dataclass(frozen=True, slots=True)
class TeamPlan:
    """An agency's list of a team's agencies, ready to be signed."""

    agency: str
    unit: str
    body: bytes
    undone: list[UndoneAnswer]
    present: list[str] | None = None  # the agencies that it means by the team now; None if it has not said
    is_needed: bool = True  # otherwise those are the same


def plan_unit(
    session: Session, key: Path, unit: str, title: str | None, regions: Sequence[str] | None
) -> tuple[Unit, Unit | None]:
    """Return the act that names a unit, and what the signer's agency calls it now. What is None stays as it is."""
    agency = session.key_owner(key, "agency", "admin").agency
    with session.node() as node:
        authority = fetch_people(session.home.charter(), node).authority
    named = authority.units.get(unit)
    own = named.by_agency.get(agency) if named and owner_of(unit, authority.agencies) in (None, agency) else None
    present = None if own is None else Unit(unit, own.title, own.regions)
    if title is None and present is None:
        hint = translatable("give one with --title")
        raise UsageError("{unit} has no title from {agency} yet", unit=unit, agency=agency, hint=hint)
    old = present or Unit(unit, "", ())
    new_regions = old.regions if regions is None else tuple(sorted({parse_region(text, choose) for text in regions}))
    act = Unit(unit, old.title if title is None else title, new_regions)
    with as_usage_error():
        encode_act(act)
    return act, present


def name_unit(session: Session, key: Path, act: Unit) -> list[EntryId]:
    """Sign the act that gives a unit its title and regions. Raises NoEffectError if another key's act would prevail."""
    owner, charter = session.key_owner(key, "agency", "admin"), session.home.charter()
    with session.node() as node:
        people = fetch_people(charter, node)
        unit_agency = owner_of(act.unit, people.authority.agencies)
        if unit_agency not in (None, owner.agency):
            raise UsageError(
                "{unit} belongs to {agency}, so only {agency} can set its title and regions",
                unit=act.unit,
                agency=unit_agency,
            )
        named = with_next_acts(charter, people, owner.public, [act]).units.get(act.unit)
        if unit_agency is None:  # a joint team has the titles and regions of all its agencies
            holds = named is not None and act.title in named.title and set(act.regions) <= set(named.regions)
        else:
            holds = named is not None and act.title == named.title and set(act.regions) == set(named.regions)
        if not holds and people.authority.may_write(owner.public):
            raise NoEffectError(
                "another key of {agency} has named {unit} and takes priority; sign with that key",
                agency=owner.agency,
                unit=act.unit,
            )
        return sign_acts(session, key, [act], node)


def plan_team(session: Session, key: Path, unit: str, agencies: Sequence[str]) -> TeamPlan:
    """Plan the list of a team's agencies. It replaces the earlier lists of the signer's agency."""
    owner = session.key_owner(key, "agency", "admin")
    with session.node() as node:
        sealed = fetch(session.home, node, ())
        earlier_lists = team_words(sealed, node, owner.public).get(unit, [])
    people, earlier_ids = sealed.held.people, [earlier.id for earlier in earlier_lists]
    root_keys = {code: people.member(code) for code in agencies}
    _check_members(people, root_keys)
    unit_agency = owner_of(unit, people.authority.agencies)
    if unit_agency is not None and set(agencies) != {unit_agency}:
        raise UsageError(
            "{unit} belongs to {agency} alone; the name of a joint team must not begin with an agency's code",
            unit=unit,
            agency=unit_agency,
        )
    with as_usage_error():
        body = encode_team(make_team(unit, [root for root in root_keys.values() if root is not None], earlier_ids))
    undone: list[UndoneAnswer] = []
    if unit_agency is None and not people.authority.agencies <= set(agencies):
        try:
            with open_reader(session.home) as ledger:
                undone += _find_undone(ledger, up_to_date(session.home, ledger), owner.agency, unit, agencies)
        except HamkorError as error:  # an admin's account may reach the node only through its socket
            text = _("This may undo answers of the agencies that are left out, which could not be checked: {why}")
            notify(Notice(text.format(why=notice_of(error).text), is_alarm=True))
    if not earlier_lists:
        return TeamPlan(owner.agency, unit, body, undone)
    meant = frozenset.intersection(*(earlier.agencies for earlier in earlier_lists))
    present = sorted(code for code in people.authority.council.members if people.member(code) in meant)
    return TeamPlan(owner.agency, unit, body, undone, present, meant != set(root_keys.values()))


def sign_team(session: Session, key: Path, plan: TeamPlan) -> list[EntryId]:
    """Sign a team's list, unless it says what holds already. Raises UsageError if nobody accepts what it undoes."""
    if plan.undone:
        heading = _("These answers will no longer count as the word of {unit}: {count}")
        lines = [heading.format(unit=plan.unit, count=len(plan.undone))]
        lines += (f"  {row['short']}  {type_label(row['type'])}  {row['step']}  {row['agency']}" for row in plan.undone)
        insist(session, QuestionKind.VOID, Notice("\n".join(lines), is_alarm=True), _("Sign this?"))
    return sign_as_certifier(session, key, [("team", plan.body, ())]) if plan.is_needed else []


def _find_undone(
    ledger: Ledger, index: SearchIndex, asker: str, unit: str, agencies: Sequence[str]
) -> Iterator[UndoneAnswer]:
    """Yield the answers, acknowledgements and takes that stop counting if `asker` means only `agencies` by `unit`."""
    before = index.voices(ledger)
    after = before._replace(teams={**before.teams, (asker, unit): frozenset(agencies)})
    for type_name in ("rfi", "alert", "evidence"):
        for listed in index.listed(type_name, limit=SEQ_MAX):
            if (stored := index.document(ledger, listed.record)) is None:
                continue
            document = stored[1]
            if type_name != "evidence" and (document.agency != asker or unit not in names(document.fields().get("to"))):
                continue
            steps = step_operations(ledger, index.steps_of(listed.record))
            ignored_before = {step.id for step in _list_ignored(ledger, type_name, document, steps, unit, before)}
            for step in _list_ignored(ledger, type_name, document, steps, unit, after):
                if step.id not in ignored_before:
                    short = short_id(ledger, listed.record)
                    yield {
                        "record": listed.record.hex(),
                        "short": short,
                        "type": type_name,
                        "step": step.step,
                        "agency": step.agency,
                    }


def _list_ignored(
    ledger: Ledger, type_name: str, document: Document, steps: Sequence[Operation], unit: str, voices: Voices
) -> list[Operation]:
    """Return the steps on a record that have no effect because their authors may not speak for the addressee."""
    if type_name == "evidence":
        return [take for handover in custody(steps, Receivers(ledger, voices, fold)) for take in handover.other_takes]
    return in_name_of(unit, names(document.fields().get("to")), steps, voices, document.agency)


def _check_members(people: People, root_keys: Mapping[str, object]) -> None:
    """Raise UsageError if an agency has no root key, because it is not a member of the council."""
    unknown = [code for code, key in root_keys.items() if key is None]
    if unknown:
        raise UsageError(
            "the council has no member {name}; its members are: {names}",
            name=", ".join(unknown),
            names=", ".join(sorted(people.authority.council.members)),
        )
