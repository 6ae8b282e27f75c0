"""Requests about entries as they stand in logs."""

from ledger.records.view import author_view
from node.api.arguments import Request, limit_in, number_in, text_in
from node.requests.handlers.record import marked_views
from node.requests.views.erasures import gone, void_view
from node.requests.views.key_lookup import one_standing
from node.requests.views.sealed_rows import acts_page, sealed_page
from node.requests.views.sources import Sources
from protocol.codec import Value
from protocol.entry import entry_id


def log(sources: Sources, request: Request) -> Value:
    """Entries as they came here, from `cursor` on; with `key`, one log's in its order, from seq `cursor` on."""
    cursor, limit = number_in(request, "cursor"), limit_in(request, 100)
    if request.get("key"):
        standing = one_standing(sources.ledger.authority, text_in(request, "key"))
        arrived = sources.ledger.log_entries(standing.key, cursor, limit)
        after = cursor + len(arrived)
    elif request.get("newest") is True:
        arrived, after = sources.ledger.arrived(max(0, sources.ledger.arrival() - limit), limit)
    else:
        arrived, after = sources.ledger.arrived(cursor, limit)
    views = marked_views(sources, (item.entry for item in arrived))
    entries: list[Value] = []
    entries += [view | {"arrival": item.arrival} for view, item in zip(views, arrived, strict=True)]
    return {"entries": entries, "cursor": after}


def forks(sources: Sources, _: Request) -> Value:
    """Every log whose key is proved to have signed two entries at one place."""
    rows: list[Value] = []
    for key, seq, proof in sources.ledger.forks():
        ids: list[Value] = [entry_id(*side).hex() for side in (proof.first, proof.second)]
        rows.append({"author": author_view(sources.ledger.authority, key), "seq": seq, "ids": ids})
    return rows


def acts(sources: Sources, request: Request) -> Value:
    """A page of acts, as they were signed."""
    return acts_page(sources.ledger, request)


def sealed(sources: Sources, request: Request) -> Value:
    """A page of sealed entries and their keys, as they were signed."""
    return sealed_page(sources.ledger, sources.index, request)


def void(sources: Sources, request: Request) -> Value:
    """The entries of the key `name` that do not count."""
    return void_view(sources.ledger, text_in(request, "name"), request.get("key"))


def erased(sources: Sources, request: Request) -> Value:
    """Which of these `ids` have lost their text."""
    return gone(sources.ledger, request.get("ids"))
