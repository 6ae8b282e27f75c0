"""Lets a person add the form of a drug from the summary. Nobody is asked for it otherwise."""

from node.app.core.interaction import Unranked, choose
from node.app.forms.drug_forms import FORMS
from node.app.writing.change import RecordChange
from node.app.writing.read import with_assigned
from node.text.i18n import _
from node.text.labels import code_label, describe_item
from protocol.codec import Value


def list_formless_drugs(change: RecordChange) -> dict[int, dict[str, Value]]:
    """Return the drugs that a change signs without a form, by their index."""
    items = change.assigned.get("items")
    drugs = enumerate(items) if isinstance(items, list) else ()
    return {index: drug for index, drug in drugs if isinstance(drug, dict) and drug.get("form") == "unspecified"}


def add_form(change: RecordChange) -> RecordChange:
    """Ask for the form of one such drug, and return the change with it."""
    drugs, items = list_formless_drugs(change), change.assigned["items"]
    assert isinstance(items, list), "the change has drugs"
    names = Unranked(map(describe_item, drugs.values()))
    index = [*drugs][choose(_("Of which drug?"), names) if len(drugs) > 1 else 0]
    forms = [form for form in FORMS if form != "unspecified"]
    question = _("{drug}: in which form?").format(drug=describe_item(drugs[index]))
    form = forms[choose(question, Unranked(code_label("form", form) for form in forms))]
    return with_assigned(change, {"items": [*items[:index], drugs[index] | {"form": form}, *items[index + 1 :]]})
