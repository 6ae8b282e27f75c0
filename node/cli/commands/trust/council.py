"""`hamkor council`: the council of agencies: who belongs to it, and under which key."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, cast

from keys.errors import LocalError, UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from ledger.authority.council import Motion
from ledger.authority.evaluate import Authority
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import (
    Moved,
    moved,
    returning,
    voters,
    why_not_change,
    why_not_root,
    why_not_speak,
    without_effect,
    would_pass,
)
from ledger.records.view import author_view, short_id
from node.app.core.files import read_card
from node.app.core.input_errors import misuse
from node.app.core.interaction import confirmed
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.cli.parsing.arguments import Parser, add_agency_key, command, group, subcommands
from node.cli.terminal.output import note, print_json, red, say, table
from node.requests.views.key_lookup import one_standing
from node.text.formatting import when
from node.text.i18n import _, spoken
from protocol.acts import Admit, Approve, Change, Cutoff, Propose, Rekey, Remove, Threshold, encode_act
from protocol.charter import Agency
from protocol.codec import Value
from protocol.entry import Entry, EntryId
from protocol.sentences import act_sentence, change_sentence

_PASSED_NAMED: Final = 16  # of the 32 ids that an entry may name
_ROWS_SHOWN: Final = 20


def declare(parser: Parser) -> None:
    """The subcommands of `council`."""
    commands = subcommands(parser)

    changes = group(commands, "propose", _("put a change to the council"))

    sub = command(
        changes, "admit", propose, _("take in an agency"), "hamkor council propose admit ncdc.card --key scc.key"
    )
    sub.add_argument("card", type=Path, help=_("the agency's card"))
    sub.set_defaults(what="admit")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        changes,
        "remove",
        propose,
        _("remove an agency; its entries that are held here still count"),
        "hamkor council propose remove sss --key scc.key",
    )
    sub.add_argument("agency")
    sub.add_argument(
        "--cutoff",
        action="append",
        default=[],
        metavar="KEY=ENTRY",
        help=_("the last entry of that key that counts, or none; may be repeated"),
    )
    sub.set_defaults(what="remove")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        changes,
        "rekey",
        propose,
        _("give an agency a new root key, and end the log of the old one"),
        "hamkor council propose rekey sss sss-new.card --key scc.key",
    )
    sub.add_argument("agency")
    sub.add_argument("card", type=Path, help=_("the card of its new root key"))
    sub.add_argument(
        "--last",
        metavar="ENTRY",
        help=_("the last entry of the old key that counts, or none (default: the last held here)"),
    )
    sub.set_defaults(what="rekey")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        changes,
        "threshold",
        propose,
        _("change how many agencies must agree"),
        "hamkor council propose threshold 3 --key scc.key",
    )
    sub.add_argument("number", type=int)
    sub.set_defaults(what="threshold")
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        commands, "approve", approve, _("say yes to a proposal"), "hamkor council approve 3fa9c1d --key mia.key"
    )
    sub.add_argument("id", help=_("the first digits of the proposal's id"))
    add_agency_key(sub, _("your agency's root key"))

    sub = command(
        commands,
        "list",
        list_,
        _("proposals, who said yes, who is missing, and acts without effect"),
        "hamkor council list",
    )
    sub.add_argument("--ids", action="store_true", help=_("only the ids of those that are open"))

    sub = command(commands, "show", show, _("a proposal, and what it would change"), "hamkor council show 3fa9c1d")
    sub.add_argument("id", help=_("the first digits of the proposal's id"))


class NoEffectError(LocalError):
    """The requested act would change nothing."""


# -- asking -------------------------------------------------------------------------------------------


def list_(session: Session, *, ids: bool) -> int:
    """`council list`: proposals, and the acts that do nothing. Exit 1 when nothing was ever proposed."""
    with open_reader(session.home) as ledger:
        council = ledger.authority.council
        rows = [_proposal_view(ledger, proposal) for proposal in council.proposals]
        nothing = [_nothing_view(ledger, *found) for found in without_effect(ledger)]
    if ids:
        still_open = [str(row["id"]) for row in rows if row["state"] == "open"]
        for known in still_open:
            say(known)
        return 0 if still_open else 1
    if session.json:
        print_json(
            {
                "members": sorted(council.members),
                "threshold": council.threshold,
                "proposals": rows,
                "without_effect": nothing,
            }
        )
        return 0 if rows else 1
    say(
        _("{threshold} of {count} agencies decide: {names}").format(
            threshold=council.threshold, count=len(council.members), names=", ".join(sorted(council.members))
        )
    )
    if rows:
        table(
            (_("proposal"), _("state"), _("by"), _("what"), _("yes"), _("missing")),
            [
                (row["short"], _(str(row["state"])), row["agency"], row["what"], ", ".join(row["yes"]), _missing(row))
                for row in rows
            ],
        )
    if nothing:
        say()
        say(_("acts without effect:"))
        for row in nothing:
            say(f"  {row['short']}  {row['author']['name'] or row['author']['key'][:12]}: {row['what']}")
            say(f"      {spoken(row['why'])}")
    if not rows:
        note(_("nothing was proposed to the council, as far as is known here"))
    return 0 if rows else 1


def _missing(row: dict[str, Any]) -> str:
    if row["state"] == "passed":
        return ""
    if row["impossible"]:
        return _("cannot pass")
    return _("{count} more of {names}").format(count=row["more"], names=", ".join(row["missing"]) or "-")


def show(session: Session, *, id_: str) -> int:
    """`council show`: exit 1 when there is no such proposal."""
    with open_reader(session.home) as ledger:
        proposal = _proposal(ledger, id_)
        if proposal is None:
            note(_("there is no such proposal here; see: hamkor council list"))
            return 1
        view = _proposal_view(ledger, proposal)
        after = None
        if proposal.passed is None and not view["impossible"]:
            speaker = ledger.authority.council.members[(view["missing"] or [proposal.agency])[0]].key
            after = would_pass(ledger, speaker, Approve(proposal.id), proposal.change, proposal.yes)
        losses = [moved_view(ledger, row) for row in moved(ledger, after)] if after is not None else []
        back = returning_view(ledger, after) if after is not None else []
    if session.json:
        print_json({**view, "would_change": losses, "would_return": back})
        return 0
    say(f"{view['short']}  {view['what']}")
    say(
        "  "
        + _("proposed by {agency}, {time}; {state}").format(
            agency=view["agency"], time=when(view["time_ms"]), state=_(str(view["state"]))
        )
    )
    say("  " + _("yes: {names}").format(names=", ".join(view["yes"])))
    if view["state"] == "passed":
        say("  " + _("passed by entry {id}").format(id=view["passed"][:12]))
    elif view["impossible"]:
        say("  " + red(_("it cannot pass: {why}").format(why=spoken(view["impossible"]))))
    else:
        say("  " + _("missing: {what}").format(what=_missing(view)))
        say_moved(losses)
        say_returning(back)
    return 0


def _proposal(ledger: Ledger, prefix: str) -> Motion | None:
    found = [item for item in ledger.authority.council.proposals if item.id.hex().startswith(prefix.lower())]
    if len(found) > 1:
        raise UsageError("{digits} is the beginning of several proposals; give more digits", digits=prefix)
    return found[0] if found else None


def _proposal_view(ledger: Ledger, proposal: Motion) -> dict[str, Any]:
    authority = ledger.authority
    able = voters(authority, proposal.change)
    yes = [name for name in proposal.yes if name in able]
    impossible = why_not(ledger, proposal.change) if proposal.passed is None else None
    entry = ledger.entry(proposal.id)
    return {
        "id": proposal.id.hex(),
        "short": short_id(ledger, proposal.id),
        "agency": proposal.agency,
        "what": change_sentence(proposal.change),
        "state": proposal.state,
        "yes": list(proposal.yes),
        "missing": [name for name in able if name not in yes] if proposal.passed is None else [],
        "more": max(0, authority.council.threshold - len(yes)) if proposal.passed is None else 0,
        "passed": proposal.passed.hex() if proposal.passed is not None else None,
        "impossible": impossible,
        "time_ms": entry.time_ms if entry is not None else None,
    }


def why_not(ledger: Ledger, change: Change) -> str | None:
    """Why no root key is to propose or approve that change, in a sentence; None: it may."""
    return why_not_change(ledger.authority, change) or why_not_root(ledger, change)


def _nothing_view(ledger: Ledger, entry: Any, act: Any, why: str) -> dict[str, Any]:
    return {
        "id": entry.id.hex(),
        "short": short_id(ledger, entry.id),
        "author": author_view(ledger.authority, entry.key),
        "what": "" if act is None else act_sentence(entry.body),
        "why": why,
    }


# -- what would change --------------------------------------------------------------------------------


def moved_view(ledger: Ledger, row: Moved) -> dict[str, Any]:
    """The view of a log whose counted part would change."""
    return {
        **author_view(ledger.authority, row.standing.key),
        "counts": row.now,
        "stays": row.then,
        "void": row.void,
        "ended": row.cutoff is not None,
        "certified": row.certified,
    }


def returning_view(ledger: Ledger, after: Authority) -> list[dict[str, Any]]:
    """The revoked keys that could read again under authority `after`."""
    return [author_view(after, standing.key) for standing in returning(ledger, after)]


def say_returning(people: Sequence[dict[str, Any]]) -> None:
    """Warn of them."""
    if people:
        text = _(
            "This cancels the revocation of {names}: they can read and write again. Revoke them again right "
            "afterwards: hamkor revoke"
        )
        say(red(text.format(names=", ".join(f"{one['name']} ({one['agency']}, {one['key'][:12]})" for one in people))))


def say_moved(losses: Sequence[dict[str, Any]], *, supposed: bool = False) -> None:
    """Say what becomes of each log. supposed: what would, since this command signs nothing."""
    if not losses:
        say("  " + _("no log is ended by it"))
        return
    falls, ends = (_("would fall"), _("would end")) if supposed else (_("falls"), _("is ended"))
    table(
        (_("key"), _("rank"), _("who"), _("stays"), _("becomes void"), _("certificate")),
        [
            (
                row["key"][:12],
                _(row["rank"]),
                row["name"],
                row["stays"],
                row["void"],
                falls if not row["certified"] else ends if row["ended"] else _("stays"),
            )
            for row in losses[:_ROWS_SHOWN]
        ],
    )
    if len(losses) > _ROWS_SHOWN:
        say(_("and {count} more").format(count=len(losses) - _ROWS_SHOWN))


# -- writing ------------------------------------------------------------------------------------------


@dataclass
class ChangeOptions:
    """The options of `council propose`; each kind of change uses some of them."""

    what: str
    agency: str = ""
    card: Path = Path()
    number: int = 0
    cutoff: Sequence[str] = ()
    last: str | None = None


def propose(session: Session, *, key: Path, options: ChangeOptions) -> int:
    """`council propose`: refuses what cannot pass; exit 1 when the person does not agree."""
    with open_reader(session.home) as ledger:
        with misuse():
            change = _change(ledger, options=options)
            act = Propose(change)
            body = encode_act(act)
        owner = _speaker(ledger.authority, key=key)
        why = why_not(ledger, change) or _proposed_already(ledger, change)
        if why is not None:
            raise NoEffectError(why)
        after = would_pass(ledger, owner, act, change, ())
        losses, back = [moved_view(ledger, row) for row in moved(ledger, after)], returning_view(ledger, after)
        able = voters(ledger.authority, change)
        passed = deciding_acts(ledger.authority)
        name = ledger.authority.council.roots[owner].name
        more = ledger.authority.council.threshold - (name in able)
    if not session.json:
        say(_("{agency} proposes: {what}").format(agency=name, what=change_sentence(change)))
        _say_effects(change)
        say_moved(losses)
        say_returning(back)
    answer = {"what": change_sentence(change), "would_change": losses, "would_return": back, "more": more}
    return _sign(
        session, body, passed, answer, _("others agree with: hamkor council approve {id} --key ROOT.key"), key=key
    )


def _speaker(authority: Authority, *, key: Path) -> PublicKey:
    public = read_owner(key).public
    why = why_not_speak(authority, public)
    if why is not None:
        raise NoEffectError(why)
    return public


def _proposed_already(ledger: Ledger, change: Change) -> str | None:
    for item in ledger.authority.council.proposals:
        if item.passed is None and item.change == change:
            return _("that is proposed already: hamkor council approve {id}").format(id=short_id(ledger, item.id))
    return None


def _change(ledger: Ledger, *, options: ChangeOptions) -> Change:
    if options.what == "threshold":
        return Threshold(options.number)
    if options.what == "remove":
        return Remove(options.agency, _cutoffs(ledger, options=options))
    card = read_card(options.card)
    if card.rank != "agency":
        raise UsageError(
            "{file} is the card of {rank} {name}, not of an agency", file=options.card, rank=card.rank, name=card.name
        )
    if options.what == "admit":
        return Admit(Agency(card.agency, card.name, card.key))
    if card.agency != options.agency:
        raise UsageError("the card is of {other}, not of {agency}", other=card.agency, agency=options.agency)
    member = ledger.authority.council.members.get(options.agency)
    old = member.key if member is not None else card.key
    seq, last = _last_of(ledger, old, options.last)
    return Rekey(options.agency, card.key, seq, last)


def _cutoffs(ledger: Ledger, *, options: ChangeOptions) -> tuple[Cutoff, ...]:
    """A cutoff for every key of the agency: from --cutoff, or else the end of its log here."""
    last_entries: dict[PublicKey, str] = {}
    for given in options.cutoff:
        name, _equals, entry = given.partition("=")
        last_entries[one_standing(ledger.authority, name).key] = entry
    keys = sorted(key for key, item in ledger.authority.standings.items() if item.agency == options.agency)
    for key in last_entries:
        if key not in keys:
            raise UsageError("key {key} is not of {agency}", key=key.hex()[:12], agency=options.agency)
    return tuple(Cutoff(key, *_last_of(ledger, key, last_entries.get(key))) for key in keys)


def _last_of(ledger: Ledger, key: PublicKey, given: str | None) -> tuple[int, EntryId | None]:
    """(seq, id) of the last entry of a log that is to count: the one that is given, or the last held that counts."""
    if given == "none":
        return 0, None
    if given is not None:
        entry = entry_of(ledger, key, given)
        return entry.seq, entry.id
    log = ledger.log(key)
    return (log.size - 1, log.id) if log is not None and log.size else (0, None)


def entry_of(ledger: Ledger, key: PublicKey, prefix: str) -> Entry:
    """The entry of that log with this id prefix. Raises UsageError."""
    with misuse():
        found = [entry for known in ledger.ids_with(prefix) if (entry := ledger.entry(known)) and entry.key == key]
    if len(found) != 1:
        raise UsageError(
            "{digits} is not an entry of log {key} that is held here (hamkor log --key)",
            digits=prefix,
            key=key.hex()[:12],
        )
    return found[0]


def _say_effects(change: Change) -> None:
    if isinstance(change, Admit):
        say("  " + _("{agency} will read all that was ever written in plain").format(agency=change.agency.name))
    cutoffs = change.cutoffs if isinstance(change, Remove) else ()
    for cutoff in cutoffs:
        last = _("nothing counts") if cutoff.id is None else _("counts up to entry {seq}").format(seq=cutoff.seq)
        say(f"  {cutoff.key.hex()[:12]}: {last}" + (f"  {cutoff.id.hex()[:12]}" if cutoff.id is not None else ""))


def approve(session: Session, *, id_: str, key: Path) -> int:
    """`council approve`: refuses a yes that would not count."""
    with open_reader(session.home) as ledger:
        proposal = _proposal(ledger, id_)
        if proposal is None:
            raise UsageError("there is no such proposal here; see: hamkor council list")
        owner = _speaker(ledger.authority, key=key)
        name = ledger.authority.council.roots[owner].name
        able = voters(ledger.authority, proposal.change)
        if proposal.passed is not None:
            raise NoEffectError(_("it has passed already"))
        if name in proposal.yes:
            raise NoEffectError(_("{agency} has said yes to it already").format(agency=name))
        if name not in able:
            raise NoEffectError(_("it is about {agency} itself, whose yes is not counted").format(agency=name))
        why = why_not(ledger, proposal.change)
        if why is not None:
            raise NoEffectError(why)
        after = would_pass(ledger, owner, Approve(proposal.id), proposal.change, proposal.yes)
        losses, back = [moved_view(ledger, row) for row in moved(ledger, after)], returning_view(ledger, after)
        yes = sum(said in able for said in proposal.yes) + 1
        more = max(0, ledger.authority.council.threshold - yes)
        what = change_sentence(proposal.change)
        passed = deciding_acts(ledger.authority)
    if not session.json:
        say(_("{agency} says yes to: {what}").format(agency=name, what=what))
        _say_effects(proposal.change)
        say_moved(losses)
        say_returning(back)
    body = encode_act(Approve(proposal.id))
    answer = {"proposal": proposal.id, "what": what, "would_change": losses, "would_return": back, "more": more}
    message = _("it has passed, once other nodes receive this") if not more else ""
    return _sign(session, body, (proposal.id, *passed), answer, message, key=key)


def deciding_acts(authority: Authority) -> tuple[EntryId, ...]:
    """The acts by which the last changes passed: an act of the council names them, so that it is read after them."""
    passed = [proposal.passed for proposal in authority.council.proposals if proposal.passed is not None]
    return tuple(passed[-_PASSED_NAMED:])


def _sign(
    session: Session, body: bytes, refs: Sequence[EntryId], answer: dict[str, Any], told: str, *, key: Path
) -> int:
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    signer, _owner = session.unlock(key, "agency")
    with session.node() as node:
        drafts = [("act", body, tuple(refs))]
        act_id = session.sign(node, signer, key, "act", drafts)[0]
    if session.json:
        print_json({**cast("dict[str, Value]", answer), "id": act_id})
        return 0
    more = answer["more"]
    say(f"{act_id.hex()[:12]}  " + (_("{count} more must agree").format(count=more) if more else _("enough agree")))
    if told:
        say(told.format(id=act_id.hex()[:12]))
    return 0
