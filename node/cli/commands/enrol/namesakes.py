"""Keeps two people from bearing one name: what is sealed for a person is for every key of that name (SPEC.md 13.1)."""

from collections.abc import Sequence
from dataclasses import replace

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.compartments.people import People
from node.app.core.interaction import agreed, can_ask
from node.cli.terminal.output import note
from node.cli.terminal.prompt import needed
from node.text.i18n import _, spoken
from protocol.acts import Certify, encode_act


def with_own_names(who: People, certifier: PublicKey, acts: Sequence[Certify], *, same_person: bool) -> list[Certify]:
    """The certificates, with another name for each person who only shares one with somebody of the agency.

    Without a terminal they stay as they are, and a warning is printed. same_person: nothing is asked or said.
    """
    agency = who.agency(certifier)
    bearers = [act for signer, act in who.leaving.certified() if who.agency(signer) == agency and act.rank != "node"]
    settled: list[Certify] = []
    for act in acts:
        people = [*bearers, *(one for one in settled if one.rank != "node")]
        keeps_name = (standing := who.authority.of(act.subject)) is not None and standing.name == act.name
        settled.append(act if act.rank == "node" or same_person or keeps_name else _settled(act, people))
    return settled


def _settled(act: Certify, bearers: Sequence[Certify]) -> Certify:
    while namesakes := [one for one in bearers if one.name == act.name and one.subject != act.subject]:
        text = _("two keys would be called {name}: this one ({unit}) and {others}. Both read what is sealed for it.")
        others = ", ".join(dict.fromkeys(f"{one.subject.hex()[:8]} ({one.unit or one.agency})" for one in namesakes))
        note(text.format(name=act.name, unit=act.unit or act.agency, others=others))
        if not can_ask():
            note(_("If they are two people, certify this card again at once with --name and another name."))
            break
        if agreed(_("Is it the same person?"), default=False):
            break
        renamed = replace(act, name=needed(_("Another name, such as with initials?")))
        try:
            encode_act(renamed)
        except FormatError as error:
            note(spoken(error.told))
        else:
            act = renamed
    return act
