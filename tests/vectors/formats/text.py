"""Generate `text.json` and `visit.json`: files as mail and chat deliver them, typed words, and visits (SPEC.md 19)."""

from typing import Final

from protocol.card import encode_card_file
from protocol.spoken_words import to_words
from protocol.text_form import to_text
from protocol.visit import Answer, GuestQuestion, seal_answer, seal_question
from tests.vectors.fixtures.vector_cast import CARDS, NETWORK, ROOTS, Case, bad, filler
from tests.vectors.formats.visit import ABOUT, make_course_cases, make_founding_cases, make_refused_answer_cases

_MARK: Final = "CARD\n"


def visits() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `visit.json` (SPEC.md 19.3)."""
    secret = filler("secret")[:10]
    nonce = filler("nonce")[:24]
    guest = filler("guest")[:16]
    card = encode_card_file(CARDS[0], ROOTS[CARDS[0].agency])
    valid: list[Case] = []
    for name, file, answer in (
        ("looking", None, Answer("open", b"invitation", CARDS[0].key)),
        ("a card", card, Answer("waits")),
    ):
        question = seal_question(secret, GuestQuestion(guest, file), nonce)
        valid.append(
            {
                "name": name,
                "is": "pair",
                "secret": secret.hex(),
                "words": to_words(secret),
                "question": question.hex(),
                "guest": guest.hex(),
                "file": file.hex() if file is not None else None,
                "answer": seal_answer(secret, answer, nonce, question).hex(),
                "state": answer.state,
                "given": answer.file.hex() if answer.file is not None else None,
            }
        )
    about = "SPEC.md 19.3. `is` pair: what a machine without a certificate asks, and is answered." + ABOUT
    return about, [*valid, *make_course_cases(), *make_founding_cases()], [*make_refused_answer_cases()]


def texts() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `text.json` (SPEC.md 19.1, 19.2)."""
    first, second = (encode_card_file(card, ROOTS[card.agency]) for card in CARDS[:2])
    text = to_text(first)
    lines = text.splitlines()
    quoted = "".join(f"> > {line}\n" for line in lines)
    received = {
        "as it is made": text.encode(),
        "line ends of Windows": text.replace("\n", "\r\n").encode(),
        "on one line, small letters": " ".join(lines).lower().encode(),
        "quoted, between other words": f"Salom!\n\n{quoted}-- \nAli".encode(),
        "quoted with initials": "".join(f"AK> {line}\n" for line in lines).encode(),
        "no-break spaces and marks that are not seen": text.replace("\n", "\u00a0\n\u200b").encode(),
        "quoted-printable": text.replace("\n", "=20\n").replace("HAMKOR", "HAM=\nKOR").encode(),
        "saved as UTF-16": text.encode("utf-16"),
        "UTF-16 with a sign whose bytes are those of letters": text.replace("\n", "\u3036\n").encode("utf-16"),
        "UTF-16 without its mark": text.encode("utf-16-le"),
        "40 signs between the words of a mark": text.replace(" ", "_-" * 20).encode(),
        "quoted twice with initials": "".join(f"AK> BT> {line}\n" for line in lines).encode(),
        "cut short, and then whole": "\n".join([*lines[:2], text]).encode(),
        "twice, as sent and as quoted": (text + "".join(f">{line}\n" for line in lines)).encode(),
    }
    valid: list[Case] = [
        {"name": name, "kind": "card", "hex": raw.hex(), "files": [first.hex()]} for name, raw in received.items()
    ]
    valid += [
        {
            "name": "two cards",
            "kind": "card",
            "hex": (text + to_text(second)).encode().hex(),
            "files": [first.hex(), second.hex()],
        },
        {"name": "none of that kind", "kind": "charter", "hex": text.encode().hex(), "files": []},
        {
            "name": "41 signs make no mark",
            "kind": "card",
            "hex": text.replace(" ", "-" * 41).encode().hex(),
            "files": [],
        },
        {"name": "a longer word makes no mark", "kind": "card", "hex": b"BEGIN HAMKOR CARDS".hex(), "files": []},
        {"name": "words in capitals, with other signs", "typed": " LUSAB, Babad_zuzuz.", "bytes": "7f000001ffff"},
        {
            "name": "words in Cyrillic",
            "typed": "бадаф гаҳаж хакал манап расат вазиз бобуб",
            "bytes": "004231054187824ab30de3df0830",
        },
        {"name": "a network's words", "network_id": NETWORK.hex(), "words": to_words(NETWORK[:16])},
        {"name": "bytes as words", "words": to_words(bytes([127, 0, 0, 1, 255, 255])), "bytes": "7f000001ffff"},
    ]
    swapped = [*lines[:2], lines[3], lines[2], *lines[4:]]
    refused = {
        "no end": ("\n".join(lines[:-1]), "both marks"),
        "no beginning": ("\n".join(lines[1:]), "both marks"),
        "a line is missing": ("\n".join([*lines[:2], *lines[3:]]), "the check"),
        "two lines changed places": ("\n".join(swapped), "the check"),
        "a letter is missing": (text.replace(_MARK + lines[1][0], _MARK, 1), "the check"),
        "a card between the marks of a charter": (text.replace(" CARD", " CHARTER"), "the file's kind"),
        "a letter that base32 has not": (text.replace(_MARK, _MARK + "0", 1), "the letters"),
    }
    return (
        "SPEC.md 19.1, 19.2. The files of a kind that a text holds; `words` as they are written or `typed`, and the"
        " bytes that they are.",
        valid,
        [
            bad(name, damaged.encode(), reason, kind="charter" if "charter" in name else "card")
            for name, (damaged, reason) in refused.items()
        ],
    )
