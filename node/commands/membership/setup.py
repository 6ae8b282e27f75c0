"""`setup`: a new machine's node from an invitation alone: a code that was said on the telephone, a file, or a text.

With a code nothing else need be sent: the node that invites gives what is needed, is shown this one's card, and tells
when it is certified (SPEC.md 8.9).
"""

import argparse
from pathlib import Path

from keys.errors import LocalError, UsageError
from node.client.visits import address_of
from node.commands.membership.new_node import make_node, own_key, refuse_home, take_in
from node.commands.membership.visit import Visit
from node.home import Home
from node.i18n import _
from node.render import note, print_json, say
from node.session import home_path
from node.session.prompt import agreed, can_ask, choose, line, needed
from node.session.received import handed
from protocol.charter import Charter, decode_charter_file, verify_charter
from protocol.invitation import Invitation, decode_invitation
from protocol.spoken_words import WORDS_BYTES, to_words
from protocol.text_form import to_text


def setup(args: argparse.Namespace) -> int:
    """`setup`: asks for what is not given; exit 1 where it is not the right network, or the host said no."""
    refuse_home(args)
    words: list[str] = args.invitation
    if len(words) > 1:
        return _by_code(args, Visit(words))
    path = Path(words[0])
    if path != Path("-") and not path.exists():
        raise UsageError("{word} is no file here; a code is an address and five words", word=words[0])
    invitation = decode_invitation(handed(path, "invitation"))
    charter = verify_charter(decode_charter_file(invitation.charter_file))
    if not args.yes and can_ask() and not is_theirs(charter):
        return 1
    home = _made(args, charter, invitation)
    if args.json:
        print_json({"home": str(home.path), "key": own_key(home), "card": str(home.card_path)})
        return 0
    _send_card(args, home)
    return 0


def _by_code(args: argparse.Namespace, visit: Visit) -> int:
    answer = visit.ask()
    if answer.file is None:
        raise LocalError("this code is for founding a network: hamkor found")
    invitation = decode_invitation(answer.file)
    charter = verify_charter(decode_charter_file(invitation.charter_file))
    if not args.json:
        say(_("Network {name}, of {agencies}").format(name=charter.network, agencies=_names(charter)))
    announce(args, visit.own_host)
    home = _made(args, charter, invitation, visit.addresses())
    if not args.json:
        say(_("Waiting for {host} to confirm ...").format(host=visit.host))
    answer = visit.wait(home.card_path.read_bytes())
    if answer.state == "done" and answer.file is not None:
        take_in(home, decode_invitation(answer.file))
    if args.json:
        print_json({"home": str(home.path), "key": own_key(home), "card": str(home.card_path), "state": answer.state})
    elif answer.state == "done":
        say(_("{agency} has certified it. Run it:").format(agency=args.agency))
        say(f"  {run_command(args)}")
    elif answer.state == "refused":
        note(_("the other side said no; the node in {path} is certified by nobody").format(path=home.path))
    else:
        _send_card(args, home)
    return int(answer.state == "refused")


def announce(args: argparse.Namespace, own_host: str) -> None:
    """Have the new node say where it was seen, if its options do not say it: else nobody could dial it."""
    port = (args.listen or ["/ip4/0.0.0.0/tcp/4090"])[0].rpartition("/")[2]
    if own_host and not args.announce and (not args.listen or "/0.0.0.0/" in args.listen[0]):
        args.announce = [address_of(own_host, int(port))]


def _made(args: argparse.Namespace, charter: Charter, invitation: Invitation, also: list[str] | None = None) -> Home:
    """The node, after what is not given was asked for."""
    names = [agency.name for agency in charter.agencies]
    args.agency = args.agency or names[choose(_("Which agency is it of?"), names)]
    ask_names(args)
    home = make_node(args, invitation.charter_file)
    take_in(home, invitation, also or ())
    return home


def ask_names(args: argparse.Namespace) -> None:
    """Ask for the node's name and unit, where they are not given. Raises UsageError where nobody can be asked."""
    for name, question in (("name", _("What is the node called?")), ("unit", _("In which unit does it serve?"))):
        if getattr(args, name) is None:
            if not can_ask():
                raise UsageError(_("{question} Say it with --{name}").format(question=question, name=name))
            setattr(args, name, needed(question) if name == "name" else line(f"  {question} > "))


def _send_card(args: argparse.Namespace, home: Home) -> None:
    say(_("The node {name} is made. Now send this to {agency}, where they type: {command}").format(
        name=args.name, agency=args.agency, command=f"hamkor certify - --key {args.agency}.key"))  # fmt: skip
    say()
    say(to_text(home.card_path.read_bytes()))
    say(_("and run the node here; it is let in as soon as that is done:"))
    say(f"  {run_command(args)}")


def run_command(args: argparse.Namespace) -> str:
    """What starts the node that was made."""
    return f"hamkor --home {home_path(args)} run" if args.home else "hamkor run"


def is_theirs(charter: Charter) -> bool:
    """Whether this is the network that the others mean: its words are compared on the telephone."""
    say_words(charter)
    return agreed(_("Are they the words that the others have?"), default=False)


def say_words(charter: Charter) -> None:
    """What a network is compared by."""
    say(_("Network {name}, of {agencies}. Its words:").format(name=charter.network, agencies=_names(charter)))
    say(f"  {to_words(charter.network_id[:WORDS_BYTES])}")


def _names(charter: Charter) -> str:
    return ", ".join(agency.name for agency in charter.agencies)
