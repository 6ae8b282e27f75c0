"""What an officer has typed or chosen and not yet signed. It is held in memory only, as it may be sealed or marked.

It outlasts the login, so a key that closes loses nothing, and it is shown only to the officer who typed it.
`static/typed.js` reports each change of a form. Several requests may use it at once, so loops go over copies.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Final

from keys.entropy import system_entropy
from node.app.writing.target import Target
from node.web.core.tokens import Tokens

_FORMS_MAX: Final = 50
_PROTECTING: Final = (":choice", ":readers", ":sealed", ":tlp", "handling.", "record")  # beginnings of names
_CHOICES: Final = (":choice", ":file", ":link", ":readers", ":sealed", ":tlp")  # they are no fields of the record


@dataclass(frozen=True, slots=True)
class TypedForm:
    """The inputs of one form, in their order."""

    screen: str  # the address of the screen that has it
    fields: Sequence[tuple[str, str]]
    time_ms: int
    is_touched: bool = True  # False while it holds only what was filled in for the officer
    once: str = ""  # the token with which every window sends it, so that it is signed once

    def list_protection(self) -> list[tuple[str, str]]:
        """Return the inputs that decide who will read the record."""
        return [(name, text) for name, text in self.fields if text and name.startswith(_PROTECTING)]

    def texts(self) -> dict[str, list[str]]:
        """Return the texts of the inputs by their names."""
        texts: dict[str, list[str]] = {}
        for name, text in self.fields:
            texts.setdefault(name, []).append(text)
        return texts


def name_content(token: str, fields: Iterable[tuple[str, str]]) -> str:
    """Return a name for a form with just this content. Answers to dialogs and the times of typing do not count."""
    content = [(name, text) for name, text in fields if text and (name in _CHOICES or not name.startswith(":"))]
    return f"{token} {sha256(repr(content).encode()).hexdigest()}"


@dataclass(slots=True)
class UnsentInput:
    """One officer's unsent forms, with the files and the records that they refer to."""

    token: str = field(default_factory=lambda: system_entropy(16).hex())  # names it in a request after the login ended
    forms: dict[str, TypedForm] = field(default_factory=dict)  # the latest last
    uploads: dict[str, tuple[str, bytearray]] = field(default_factory=dict)  # token -> name and content
    key_path: Path | None = None  # beside which the officer's drafts are
    saved_drafts: set[int] = field(default_factory=set)  # when each form was begun that has a draft there
    corrections: Tokens[Target] = field(default_factory=Tokens)  # records as their forms showed them
    sent_forms: Tokens[str] = field(default_factory=Tokens)  # where each led, by its token and by `name_content`

    def keep(self, key: str, form: TypedForm) -> None:
        """Remember a form, or forget it if it has no fields. The oldest gives way, an untouched one first."""
        self.forms.pop(key, None)
        if len(forms := self.forms.copy()) >= _FORMS_MAX:
            self.forms.pop(min(forms, key=lambda other: forms[other].is_touched), None)
        if form.fields:
            self.forms[key] = form

    def small_forms(self, path: str) -> dict[str, Sequence[tuple[str, str]]]:
        """Return the fields of the forms that the browser fills in again on a screen, by their names there."""
        forms = self.forms.copy()
        return {
            key.partition(" ")[2]: [*form.fields, (":once", form.once)]
            for key, form in forms.items()
            if key.startswith(f"{path} ")
        }

    def forget_untyped(self) -> None:
        """Forget all that the officer has not typed, and that no typed form refers to."""
        forms = {key: form for key, form in self.forms.copy().items() if form.is_touched}
        tokens = {text for form in forms.values() for name, text in form.fields if name in (":file", ":seen")}
        self.forms = forms
        self.uploads = {token: upload for token, upload in self.uploads.items() if token in tokens}
        self.corrections.keep_only(tokens)
