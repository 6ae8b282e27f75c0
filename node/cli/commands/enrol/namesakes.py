"""Stops two people, two nodes or two units from having the same name by accident.

What is sealed for a person's name opens for all its keys (SPEC.md 13.1), and `revoke NAME` cannot tell two nodes apart.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.workplace import workplace_of
from ledger.authority.evaluate import Authority
from ledger.compartments.people import People
from node.app.admin.shared_names import warn_of_shared_names
from node.app.core.interaction import DeclinedError, QuestionKind, insist, notify
from node.app.core.session import Session
from node.app.enrolment.new_home import node_named
from node.cli.terminal.output import note
from node.cli.terminal.prompt import needed
from node.text.i18n import _, translate
from node.text.notices import Notice
from protocol.acts import Certify, encode_act


def warn_of_node_namesake(authority: Authority, act: Certify) -> None:
    """Say how to revoke the older node if a certificate gives its name to a second one, as it does after `rekey`."""
    older = node_named(authority, act.agency, act.name) if act.rank == "node" else None
    if older is not None and older.key != act.subject:
        text = _(
            "two nodes will be called {name}; if this one replaces the old one, revoke the old one: hamkor revoke {key}"
        )
        note(text.format(name=act.name, key=older.key.hex()[:12]))


def with_own_names(
    session: Session, who: People, certifier: PublicKey, acts: Sequence[Certify], *, same_person: bool
) -> list[Certify]:
    """Return the certificates, asking for another name where a person only shares one with somebody in the agency.

    With `same_person`, no person is asked about. Raises RiskError if nobody answers.
    """
    agency = who.agency(certifier)
    bearers = [act for signer, act in who.leaving.certified() if who.agency(signer) == agency and act.rank != "node"]
    for notice in warn_of_shared_names(who.authority, acts):
        notify(notice)
    settled: list[Certify] = []
    for act in acts:
        warn_of_node_namesake(who.authority, act)
        people = [*bearers, *(earlier for earlier in settled if earlier.rank != "node")]
        keeps_name = (standing := who.authority.of(act.subject)) is not None and standing.name == act.name
        settled.append(
            act if act.rank == "node" or same_person or keeps_name else _resolve_name_clash(session, act, people)
        )
    return settled


def _resolve_name_clash(session: Session, act: Certify, bearers: Sequence[Certify]) -> Certify:
    """Warn while one of `bearers` has this certificate's name, and return it with the name that the user confirms."""
    other_keys = [bearer for bearer in bearers if bearer.subject != act.subject]
    while namesakes := [bearer for bearer in other_keys if bearer.name == act.name]:
        text = _(
            "two keys would be called {name}: this one ({unit}) and {others}. Both can read records sealed for "
            "that name."
        )
        others = ", ".join(
            dict.fromkeys(f"{bearer.subject.hex()[:8]} ({workplace_of(bearer)})" for bearer in namesakes)
        )
        advice = _("If it is the same person, add --same-person; if not, give another name with --name.")
        warning = Notice(
            text.format(name=act.name, unit=workplace_of(act), others=others), "" if session.is_answering else advice
        )
        with suppress(DeclinedError):
            insist(session, QuestionKind.NAMESAKE, warning, _("Is it the same person?"))
            break
        renamed = replace(act, name=needed(_("A different name, for example with initials?")))
        try:
            encode_act(renamed)
        except FormatError as error:
            note(translate(error.told))
        else:
            act = renamed
    return act
