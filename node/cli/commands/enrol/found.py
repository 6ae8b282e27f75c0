"""`hamkor found`: found a network with other agencies, over a call or by mail.

One of them is the *host*. Each other founder brings a card, compares the network's words with the others, signs the
charter, makes a node and certifies it; the host puts together what all bring (SPEC.md 19.3).

    guest -> host    card        charter, signed       invitation with its certificate
    host -> guests       charter               invitation                     invitation with all certificates

Over a call the machines talk to each other; by mail people carry the same files as texts.
"""

import os
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from threading import Lock
from typing import Final, Protocol

from keys.entropy import system_entropy
from keys.errors import FormatError, HomeError, LocalError, NetworkMismatchError, UsageError
from keys.keyfile import KeyOwner, read_owner
from keys.paths import exists, is_dir
from keys.signing import SEED_BYTES, PublicKey, SigningKey
from node.app.admin.council import is_unanimous
from node.app.admin.founding import FoundingKey, check_root_key, draw_root_key, save_root_key
from node.app.core.file_input import all_handed
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import agreed, can_ask
from node.app.enrolment.existing import find_existing_home, refuse_differences
from node.app.enrolment.invitation import invitation_of
from node.app.enrolment.new_home import (
    NodePlan,
    create_node_key,
    listen_addresses,
    new_home,
    own_key,
    planned_settings,
    refuse_home,
    take_in,
)
from node.app.enrolment.visit import Visit, WrongWordsError
from node.cli.commands.enrol.new_node import (
    add_node_options,
    ask_names,
    ask_option,
    ask_unattended,
    confirm_own_node,
    describe_home,
    is_code,
    report_existing_home,
    say_how_to_run,
    say_where_it_listens,
    say_words,
)
from node.cli.commands.enrol.reachability import warn_if_unreachable
from node.cli.commands.enrol.threshold import ask_threshold, warn_if_unanimous
from node.cli.parsing.arguments import Parser, add_clock, add_if_missing, list_of, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.prompt import needed
from node.cli.terminal.session import TerminalSession
from node.client.enrolment import hosting
from node.daemon.links.enrolment_host import Meeting
from node.home import Home, open_home
from node.home.addresses import address_of, as_typed, host_and_port, reachable_at, whole_address
from node.system.clock import wall_ms
from node.system.interfaces import machine_hosts
from node.text.clock_warnings import check_founding_date
from node.text.i18n import _, translate
from protocol.card import Card, decode_card_file, encode_card_file
from protocol.charter import (
    NONCE_BYTES,
    SignedCharter,
    decode_charter_file,
    draft_charter,
    encode_charter_file,
    merge_charters,
    verify_charter,
)
from protocol.invitation import decode_invitation, encode_invitation
from protocol.limits import AGENCIES_MAX, CODE_CHARS_MAX, INVITATION_ADDRESSES_MAX
from protocol.spoken_words import to_words
from protocol.text_form import to_text
from protocol.visit import SECRET_BYTES

_POLL_S: Final = 0.5
_FINAL_WAIT_S: Final = 30  # for the guests to learn that the founding is complete
_MISMATCH: Final = b""  # sent by a guest who sees different words


def declare(parser: Parser) -> None:
    runs(parser, found, "hamkor found")
    list_of(parser, "code", str, "CODE", nargs="*", text=_("the address and words shown to the first agency"))
    parser.add_argument("--mail", action="store_true", help=_("exchange texts by mail, without a connection"))
    parser.add_argument("--join", action="store_true", help=_("with --mail: another agency collects the texts"))
    parser.add_argument("--agency", metavar="NAME", help=_("your agency's short name: a-z, 0-9, '-'"))
    parser.add_argument("--title", help=_("your agency's full name"))
    parser.add_argument("--network", metavar="NAME", help=_("the network's name"))
    parser.add_argument("--count", metavar="N", help=_("the number of founding agencies, including yours"))
    parser.add_argument(
        "--threshold",
        type=int,
        metavar="N",
        help=_("how many agencies must agree in the council (default: a majority)"),
    )
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your root key file; it is created if missing"))
    parser.add_argument(
        "--yes", action="store_true", help=_("do not ask to compare the check words; you compared them another way")
    )
    add_node_options(parser)
    add_clock(parser)
    add_if_missing(parser)


class Guests(Protocol):
    """The other founders, as the host communicates with them."""

    def gather(self, kind: str, count: int) -> list[bytes]:
        """Wait for a file of this kind from each of `count` guests. Raises LocalError if one refuses."""

    def tell(self, file: bytes, *, node: PublicKey | None = None, last: bool = False) -> None:
        """Send every guest a file. `node` is the key of the host's node, once it exists."""


class Host(Protocol):
    """The host, as a guest communicates with it."""

    def exchange(self, file: bytes, kind: str) -> bytes:
        """Send the host a file, and wait for one of the given kind in return."""

    def finish(self, file: bytes) -> bytes | None:
        """Send the last file. Returns the merged result, if the host sends one."""


@dataclass
class FoundingPlan(NodePlan):
    """The options of `found`: the agency, its first node and, for the host, the network."""

    title: str | None = None
    key: Path | None = None
    network: str | None = None
    count: str | None = None  # of agencies, as it was typed
    threshold: int | None = None

    @property
    def guests(self) -> int:
        """How many other agencies the host waits for."""
        return int(self.count or 1) - 1

    @property
    def votes_needed(self) -> int:
        """The council's threshold, which is a majority unless it was chosen."""
        return self.threshold or (self.guests + 1) // 2 + 1


def found(
    session: TerminalSession, *, code: list[str], mail: bool, join: bool, plan: FoundingPlan, if_missing: bool = False
) -> int:
    """Run `hamkor found`. Return 1 if the founders did not all see the same words."""
    if if_missing and (existing := find_existing_home(session, plan, None)):
        _check_founded_as_planned(existing, plan)
        return report_existing_home(session, existing)
    refuse_home(session, plan=plan)
    confirm_own_node(session)
    visit = _open_visit(code, plan.proxy) if code else None
    hosts = visit is None and not (mail and join)
    _ask_agency(hosts=hosts, plan=plan)
    _check_plan(session, plan, hosts=hosts)
    if hosts:
        _settle_threshold(session, plan)
    ask_unattended(session, plan)
    signer, owner, key_path = _open_or_create_root_key(session, plan=plan)
    card = encode_card_file(Card("agency", signer.public, owner.name, owner.agency), signer)
    founder = _Founder(session, signer, owner, key_path, plan=plan)
    if visit is not None:
        home = founder.join(card, _LiveHost(visit))
    elif mail and join:
        home = founder.join(card, _MailHost())
    elif mail:
        home = founder.lead(card, _MailGuests())
    else:
        with _host_meeting(session, plan=plan) as guests:
            home = founder.lead(card, guests)
    if home is None:
        return 1
    if session.json:
        print_json({**describe_home(home, is_new=True), "network_id": home.charter().network_id.hex()})
    else:
        say(_("The network is founded, and this node is part of it."))
        say(
            _("Keep {key} safe from theft, and keep a copy of {charter}.").format(
                key=key_path, charter=home.charter_path
            )
        )
        say_where_it_listens(home, plan)
        say(_("Run the node:"))
        say_how_to_run(session, plan)
    return 0


def _check_founded_as_planned(home: Home, plan: FoundingPlan) -> None:
    """Raise LocalError unless the home's charter has the plan's terms, and the node's agency as a founder."""
    charter, agency = home.charter(), read_owner(home.key_path).agency
    founder, key_path = charter.agency(agency), plan.key or Path(f"{agency}.key")
    refuse_differences(
        home.path,
        {
            "--network": (charter.network, plan.network),
            "--count": (str(len(charter.agencies)), plan.count),
            "--threshold": (charter.threshold, plan.threshold),
            "--title": (founder.title if founder else "", plan.title),
            "--key": (founder.key if founder else "", read_owner(key_path).public if exists(key_path) else None),
        },
    )


class _Founder:
    """One founding agency, with its root key unlocked and the key of its first node made."""

    def __init__(
        self, session: TerminalSession, signer: SigningKey, owner: KeyOwner, key_path: Path, *, plan: FoundingPlan
    ) -> None:
        self._session = session
        self._plan = plan
        self._key = FoundingKey(signer, owner, key_path)
        # The passphrase is asked for now, so that the other founders do not have to wait for it.
        self._node_key = create_node_key(session, plan, planned_settings(plan))

    def lead(self, card: bytes, guests: Guests) -> Home | None:
        """Found the network as its host. Return the new home, or None if the words differed."""
        plan, others = self._plan, self._plan.guests
        cards = [decode_card_file(raw) for raw in (card, *(guests.gather("card", others) if others else ()))]
        now_ms = wall_ms()
        check_founding_date(now_ms, now_ms, insisted=self._session.clock_is_right)
        with as_usage_error():
            signed = draft_charter(
                cards,
                network=plan.network or "",
                threshold=plan.votes_needed,
                founded_ms=now_ms,
                nonce=system_entropy(NONCE_BYTES),
            )
        guests.tell(encode_charter_file(signed))
        if others and not self._compare_words(signed):
            return None
        signed = self._key.add_signature(signed)
        for raw in guests.gather("charter", others) if others else ():
            signed = merge_charters(signed, decode_charter_file(raw))
        verify_charter(signed)
        home = self._create_first_node(encode_charter_file(signed))
        if others:
            with _last_exchange(home):
                guests.tell(_encode_invitation(home), node=own_key(home))
                for raw in guests.gather("invitation", others):
                    take_in(home, decode_invitation(raw))
            guests.tell(_encode_invitation(open_home(home.path)), last=True)
        return home

    def join(self, card: bytes, host: Host) -> Home | None:
        """Take part in the founding as a guest. Return the new home, or None if the words differed."""
        signed = decode_charter_file(host.exchange(card, "charter"))
        if all(agency.key != self._key.owner.public for agency in signed.charter.agencies):
            raise LocalError("this charter does not include your agency: it is an old one, or from another network")
        check_founding_date(signed.charter.founded_ms, wall_ms(), insisted=self._session.clock_is_right)
        warn_if_unanimous(signed.charter.threshold, len(signed.charter.agencies))
        if not self._compare_words(signed):
            host.finish(_MISMATCH)
            return None
        signed = self._key.add_signature(signed)
        invitation = decode_invitation(host.exchange(encode_charter_file(signed), "invitation"))
        if verify_charter(decode_charter_file(invitation.charter_file)).network_id != signed.charter.network_id:
            raise NetworkMismatchError("this invitation is for a different network than the signed charter")
        host_addresses = host.visit.addresses() if isinstance(host, _LiveHost) else []
        home = self._create_first_node(invitation.charter_file)
        with _last_exchange(home):
            take_in(home, invitation, host_addresses)
            seen_as = [host.visit.own_host] if isinstance(host, _LiveHost) and host.visit.own_host else []
            seen_at = [] if self._plan.announce else reachable_at(home.settings.listen, seen_as)
            own_invitation = _encode_invitation(home, [whole_address(address, own_key(home)) for address in seen_at])
            if (raw := host.finish(own_invitation)) is not None:
                take_in(home, decode_invitation(raw))
            elif isinstance(host, _LiveHost):
                _say_how_to_finish(home)
        return home

    def _compare_words(self, signed: SignedCharter) -> bool:
        """Ask whether all founders see the same words. Without this check, an attacker in between could found two."""
        charter = signed.charter
        if self._session.yes:
            return True
        say()
        for agency in charter.agencies:
            say(f"  {agency.name:<12} {agency.title}")
        needs = _("the council needs {threshold} of {count} agencies")
        say("  " + needs.format(threshold=charter.threshold, count=len(charter.agencies)))
        say_words(charter)
        return agreed(_("Read the words to one another. Does everyone have the same words?"), default=False)

    def _create_first_node(self, charter_file: bytes) -> Home:
        """Create and certify this agency's first node. If that fails, no home remains and the key can found again."""
        with new_home(self._session, charter_file, self._plan, key=self._node_key) as home:
            self._key.certify_first_node(self._session, home)
        return home


def _encode_invitation(home: Home, addresses: Sequence[str] = ()) -> bytes:
    """Return the home's invitation with `addresses` added, since no node has run and published its own yet."""
    invitation = invitation_of(home)[0]
    all_addresses = tuple(dict.fromkeys((*invitation.addresses, *addresses)))
    return encode_invitation(replace(invitation, addresses=all_addresses[:INVITATION_ADDRESSES_MAX]))


@contextmanager
def _last_exchange(home: Home) -> Iterator[None]:
    """Explain how to finish if the exchange of certificates fails. The home stays, as others may hold its entries."""
    try:
        yield
    except BaseException:
        _say_how_to_finish(home)
        raise


def _say_how_to_finish(home: Home) -> None:
    note(
        _(
            "The charter is signed and the node in {path} is ready, but the founders may not have one another's "
            "certificates. Do not found the network again: each founder runs {command}, and the others "
            "run hamkor join FILE. A founder without a node runs hamkor setup FILE --key KEY"
        ).format(path=home.path, command="hamkor invite -o FILE")
    )


# -- over a call --------------------------------------------------------------------------------------------------


class _LiveGuests:
    """The guests who connect to this machine with a code."""

    def __init__(self, meeting: Meeting) -> None:
        self._meeting = meeting
        self._lock = Lock()
        self._seen: set[bytes] = set()

    def answer(self, question: bytes, come_from: str) -> bytes:
        """Return the encrypted answer to a guest's question, or empty bytes for a wrong code."""
        with self._lock:
            return self._meeting.answer(question, come_from, system_entropy) or b""

    def gather(self, kind: str, count: int) -> list[bytes]:
        """Wait for a file of this kind from each guest, and print who has arrived."""
        if kind != "card":
            note(_("Waiting for the others ..."))
        while True:
            with self._lock:
                deliveries = dict(self._meeting.brought)
            if any(delivery.file == _MISMATCH for delivery in deliveries.values()):
                self._meeting.state = "refused"
                time.sleep(_FINAL_WAIT_S / 10)
                raise LocalError("one of the founders sees different words: the network was not founded; start again")
            files = {
                guest: delivery.file for guest, delivery in deliveries.items() if _is_file_of_kind(delivery.file, kind)
            }
            for guest in files.keys() - self._seen if kind == "card" else ():
                self._seen.add(guest)
                card = decode_card_file(files[guest])
                note(f"  {card.agency:<12} {card.name}  ({deliveries[guest].come_from})")
            if len(files) == count:
                return list(files.values())
            time.sleep(_POLL_S)

    def tell(self, file: bytes, *, node: PublicKey | None = None, last: bool = False) -> None:
        """Offer the guests a file. With `last`, wait until every guest has fetched it."""
        with self._lock:
            self._meeting.file = file
            self._meeting.node = self._meeting.node or node
            if last:
                self._meeting.state = "done"
        for _look in range(int(_FINAL_WAIT_S / _POLL_S) if last else 0):
            with self._lock:
                if len(self._meeting.done) == len(self._meeting.brought):
                    return
            time.sleep(_POLL_S)


@contextmanager
def _host_meeting(session: TerminalSession, *, plan: FoundingPlan) -> Iterator[_LiveGuests]:
    """Listen for the other founders during the block, and print the code that they must type."""
    secret = system_entropy(SECRET_BYTES)
    guests = _LiveGuests(Meeting(secret, float("inf"), seats=plan.guests))
    if not plan.guests:
        yield guests
        return
    places = [host_and_port(address) for address in listen_addresses(plan)]
    bound = [host for host, port in places if port == places[0][1]]
    with hosting(places[0][1], guests.answer, bound) as port:
        own = reachable_at([address_of(host, port) for host in bound], machine_hosts())
        announced = [address for address in plan.announce if host_and_port(address)[1]]
        hosts = list(dict.fromkeys(map(as_typed, [*announced, *own])))
        words = to_words(secret)
        if warn_if_unreachable([*announced, *own][:1], is_behind_proxy=bool(plan.proxy) and not announced):
            note(
                _(
                    "If the others are on another network, start from a machine that they can reach, or use: hamkor "
                    "found --mail"
                )
            )
        if session.json:
            print_json({"code": words, "hosts": hosts})
        else:
            say(_("The other founders ({count}) run this on their machines:").format(count=plan.guests))
            say()
            say(f"  hamkor found {(hosts or ['ADDRESS'])[0]} {words}")
            say()
            if len(hosts) > 1:
                say(_("This machine has other addresses too: {hosts}").format(hosts=", ".join(hosts[1:])))
        yield guests


class _LiveHost:
    """A host that this machine connects to with a code."""

    def __init__(self, visit: Visit) -> None:
        self.visit = visit

    def exchange(self, file: bytes, kind: str) -> bytes:
        """Send the host a file, and poll until it answers with one of the given kind."""
        note(_("Waiting for the others ..."))
        while True:
            answer = self.visit.again(file)
            if answer.state == "refused":
                raise LocalError("one of the founders sees different words: the network was not founded; start again")
            if answer.file is not None and _is_file_of_kind(answer.file, kind):
                return answer.file
            time.sleep(_POLL_S)

    def finish(self, file: bytes) -> bytes | None:
        """Send the last file, and return the host's merged invitation if the founding succeeded."""
        answer = self.visit.wait(file) if file != _MISMATCH else self.visit.ask(file)
        return answer.file if answer.state == "done" else None


# -- by mail ------------------------------------------------------------------------------------------------------


class _MailGuests:
    """The guests, when the founders exchange texts by mail."""

    def gather(self, kind: str, count: int) -> list[bytes]:
        """Read pasted texts until there are `count` different files of this kind."""
        files: dict[bytes, None] = {}
        while len(files) < count:
            note(_("{count} of {all} received.").format(count=len(files), all=count))
            files |= dict.fromkeys(_read_pasted(kind))
        return list(files)

    def tell(self, file: bytes, *, node: PublicKey | None = None, last: bool = False) -> None:
        """Print a file for sending to the guests. The last one is not sent, because the nodes sync it."""
        if not last:
            _print_for_sending(file, _("Send this to the other founders, who paste it:"))


class _MailHost:
    """The host, when the founders exchange texts by mail."""

    def exchange(self, file: bytes, kind: str) -> bytes:
        """Print a file for sending to the host, and read its pasted answer."""
        _print_for_sending(file, _("Send this to the agency that collects the texts, and leave this window open:"))
        while len(pasted := _read_pasted(kind)) != 1:
            note(_("Paste exactly one text."))
        return pasted[0]

    def finish(self, file: bytes) -> bytes | None:
        """Print the last file for sending to the host, who does not answer it."""
        if file == _MISMATCH:
            note(_("Tell the others: the network was not founded; start again."))
        else:
            _print_for_sending(file, _("Send this last text to the agency that collects the texts:"))
        return None


def _read_pasted(kind: str) -> Sequence[bytes]:
    """Read a pasted text. After a bad paste it asks again, since other founders are waiting."""
    while True:
        try:
            return all_handed(Path("-"), kind)
        except (FormatError, LocalError) as error:
            if not can_ask():
                raise
            note(f"hamkor: {translate(error.told)}")


def _print_for_sending(file: bytes, instruction: str) -> None:
    say(f"\n{instruction}\n")
    say(to_text(file))


# -- what is asked for --------------------------------------------------------------------------------------------


def _open_visit(code: list[str], proxy: str | None) -> Visit:
    """Return the visit to the host. At a terminal wrong words are noticed at once and asked for again."""
    visit = Visit(code, proxy)
    while can_ask():
        try:
            visit.ask()  # a question without a file takes no seat
            break
        except WrongWordsError as error:
            note(f"hamkor: {translate(error.told)}")
            visit = _ask_words(code[0], proxy)
    return visit


def _ask_words(address: str, proxy: str | None) -> Visit:
    """Ask for the words of a code until they have the right form."""
    while True:
        try:
            return Visit([address, needed(_("Type the five words again:"))], proxy)
        except UsageError as error:
            note(f"  {translate(error.told)}")


def _ask_short_name() -> str:
    """Ask for the agency's short name until it is a valid one."""
    while not is_code(name := ask_option("agency", _("Your agency's short name, such as scc?"))):
        text = _("use up to {count} small Latin letters, digits and '-', such as scc or customs")
        note("  " + text.format(count=CODE_CHARS_MAX))
    return name


def _ask_founder_count() -> str:
    """Ask for the number of founding agencies until it is a valid one."""
    question = _("How many founding agencies are there, including yours?")
    while not _is_founder_count(count := ask_option("count", question)):
        note("  " + _("type a number from 1 to {count}").format(count=AGENCIES_MAX))
    return count


def _is_founder_count(text: str) -> bool:
    return text.isascii() and text.isdigit() and 1 <= int(text[:4]) <= AGENCIES_MAX


def _ask_agency(*, hosts: bool, plan: FoundingPlan) -> None:
    """Ask for the parts of the plan that no option gave. The network's details are asked only if `hosts` is true."""
    if plan.agency is None:
        plan.agency = _ask_short_name()
    if plan.title is None and not exists(plan.key or Path(f"{plan.agency}.key")):  # else the key knows it
        plan.title = ask_option("title", _("Its full name?"))
    if hosts:
        if plan.network is None:
            plan.network = ask_option("network", _("What is the network called?"))
        if plan.count is None:
            plan.count = _ask_founder_count()
        if not _is_founder_count(count := str(plan.count)):
            raise UsageError(
                "a network must have 1 to {most} founding agencies, not {count}", most=AGENCIES_MAX, count=count
            )
    ask_names(plan=plan)


def _settle_threshold(session: TerminalSession, plan: FoundingPlan) -> None:
    """Warn the host if all agencies would have to agree. If that is only the default, a person may choose otherwise."""
    count = plan.guests + 1
    may_choose = plan.guests and not plan.threshold and session.is_answering
    if may_choose and is_unanimous(plan.votes_needed, count):
        plan.threshold = ask_threshold(count)
    else:
        warn_if_unanimous(plan.votes_needed, count)


def _check_plan(session: TerminalSession, plan: FoundingPlan, *, hosts: bool) -> None:
    """Raise now any error in the plan that would otherwise end the founding after all have signed."""
    for address in (*listen_addresses(plan), *plan.announce):
        host_and_port(address)
    trial, agency = SigningKey.from_seed(bytes(SEED_BYTES)), plan.agency or ""
    with as_usage_error():
        encode_card_file(Card("node", trial.public, plan.name or "", agency, plan.unit or ""), trial)
        if hosts:
            cards = [Card("agency", trial.public, agency, agency)]
            draft_charter(cards, network=plan.network or "", threshold=1, founded_ms=1, nonce=bytes(NONCE_BYTES))
    if hosts and not 0 <= (plan.threshold or 0) <= plan.guests + 1:
        raise UsageError("--threshold must be from 1 to {count}, the number of agencies", count=plan.guests + 1)
    path = session.new_home_path.absolute()
    folder = next(ancestor for ancestor in (path, *path.parents) if os.path.lexists(ancestor))
    if not is_dir(folder) or not os.access(folder, os.W_OK | os.X_OK):
        raise HomeError(
            "cannot create the node folder {path}: this account cannot write to {folder}", path=path, folder=folder
        )


def _open_or_create_root_key(session: TerminalSession, *, plan: FoundingPlan) -> tuple[SigningKey, KeyOwner, Path]:
    """Unlock the agency's root key, or create it if its file does not exist. Return it with its owner and path."""
    path: Path = plan.key or Path(f"{plan.agency}.key")
    if exists(path):
        check_root_key(path, plan.agency)
        return *session.unlock(path, "agency"), path
    signer, card = draw_root_key(path, plan.title or "", plan.agency or "")
    if not session.json:
        text = _("{path} will be the root key of {agency}: all its certificates depend on this key.")
        say(text.format(path=path, agency=plan.agency))
    return signer, save_root_key(session, path, signer, card, plan.kdf), path


def _is_file_of_kind(file: bytes, kind: str) -> bool:
    return file.startswith(f"hamkor {kind} ".encode())
