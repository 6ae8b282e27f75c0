"""One line for what each reader makes of a text, or for its question or refusal.

As a script, it answers for the JSON list of texts on its input. It imports only the product, so that it runs beside an
earlier commit too.
"""

import json
import sys
from datetime import datetime

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.signing import SigningKey
from ledger.hits.forms import read_selectors
from ledger.records.qualifiers import listed_qualifiers, split_tag, with_qualifiers
from ledger.search.index_terms import SearchText, index_words, selector_tokens
from ledger.search.language import misread_words
from ledger.search.language.figure_words import with_name_filters, with_short_regions
from ledger.search.language.findings import read_finding
from ledger.search.language.person_text import read_person
from ledger.search.query import parse_query, with_period, without_question_words
from node.app.forms.end_times import parse_end
from node.app.forms.normalize import record_filler
from node.text.field_problems import problem_message
from node.text.targets import describe_target
from protocol.schema import record_problems

NOW_MS = round(datetime.fromisoformat("2025-11-20T15:00:00+05:00").timestamp() * 1000)
_OWNER = KeyOwner(SigningKey.from_seed(bytes(32)).public, "officer", "O", "scc", "imt-4")
_SEIZURE = {"seized_at": "2025-03-14", "region": "UZ-NW", "items": "heroin 2 kg"}


def _ask_nobody(question, options):
    raise UsageError(f"{question} {' | '.join(options)}")


def _sign(field, text):
    """Return what a script signs in a field of a seizure."""
    fill = record_filler("seizure", _OWNER, NOW_MS, _ask_nobody, typed=True, keep=lambda _text: None)
    record = fill({**_SEIZURE, field: text})
    if problems := record_problems("seizure", record):
        raise UsageError("{why}", why=problem_message(problems[0]))
    return with_qualifiers(record)[field]


def _describe_drug(drug):
    amount = (drug["mass_g"], "g") if "mass_g" in drug else (drug["amount"], drug["unit"])
    return " ".join([drug["substance"], *amount, *listed_qualifiers(drug)])


def read_items(text):
    return "; ".join(map(_describe_drug, _sign("items", text)))


def read_time(text):
    plain, qualifiers = split_tag(_sign("seized_at", text))
    return " ".join([plain[:16].removesuffix("T00:00"), *qualifiers])


def read_region(text):
    return _sign("region", text)


def read_deadline(text):
    return (parse_end(text, NOW_MS, _ask_nobody) or "no time")[:16]


def read_figures(text):
    with_names = with_name_filters(with_period(with_short_regions(text), NOW_MS), lambda _name: None)
    return without_question_words(with_period(with_names, NOW_MS))


def read_index_terms(text):
    tokens = selector_tokens({"targets": [text], "text": text})
    return repr(index_words([SearchText([text], tokens=tokens)]))


def read_hit_forms(text):
    return repr([selector.forms for selector in read_selectors(text)])


READERS = {
    "items": read_items,
    "times": read_time,
    "deadlines": read_deadline,
    "places": read_region,
    "figures": read_figures,
    "findings": read_finding,
    "targets": lambda text: " ".join(describe_target(text)).strip(),
    "item_fields": lambda text: repr(_sign("items", text)),
    "persons": lambda text: repr(read_person(text)),
    "queries": lambda text: repr(parse_query(text, NOW_MS)),
    "empty_searches": misread_words.refuse_misread_words,
    "misleading_searches": misread_words.refuse_misleading_matches,
    "proposed_filters": misread_words.propose_filters,
    "index_terms": read_index_terms,
    "hit_forms": read_hit_forms,
}


def answer(reader, text):
    try:
        return str(READERS[reader](text))
    except UsageError as error:
        return f"refused: {error}"
    except LookupError as error:  # a fault, which an earlier commit may have
        return f"crashed: {error!r}"


if __name__ == "__main__":
    json.dump([[answer(reader, text) for reader in READERS] for text in json.load(sys.stdin)], sys.stdout)
