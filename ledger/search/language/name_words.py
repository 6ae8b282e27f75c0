"""The words and endings by which `person_names.py` tells the parts of a name from each other and from other words.

The lists need not be complete. A word that is in none of them may be a surname or a given name, and both are tried.
"""

import re
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language.folding import Remembered, coarse, fold

_KEYS_MAX: Final = 4096  # cached words


def _folded(words: str) -> frozenset[str]:
    return frozenset(fold(words).split())


def _name_key(word: str) -> str:
    return coarse(word.replace("oo", "u").replace("ee", "i").replace("ou", "u")).replace("e", "i")


_NAME_KEYS: Final = Remembered(_name_key, _KEYS_MAX)  # a name's words are looked up several times, and many are common


# Words that are not part of a name.
FILLERS: Final = _folded(
    "гр гражданин гражданка гражданина гражданки гражданство господин госпожа республики республика рф руз рк рт кр "
    "год года году гг рождения рожд род родился родилась дата др фио фамилия имя отчество зовут некто по на из "
    "водитель пассажир курьер подозреваемый подозреваемая задержанный задержанная обвиняемый разыскивается "
    "от дело тел телефон паспорт прож проживает "
    "fuqaro fuqarosi fuqaroligi janob xonim respublikasi yil yili yilda yilgi tug‘ilgan tug‘ tavallud sanasi fish "
    "familiyasi familiya ismi ism ismli sharifi otasining haydovchi yo‘lovchi gumonlanuvchi gumondor aka opa "
    "tel telefon pasport шаҳрванди соли таваллуд жылы туған туулган азаматы жараны "
    "citizen national nationality republic of the and mr mrs ms miss born dob date birth year in on name surname "
    "driver passenger suspect phone passport"
)
# These look like fillers or initials, and are names where a text has no whole name without them.
FILLER_OR_GIVEN_NAME: Final = _folded("soli")
SHORT_SURNAMES: Final = _folded("ин он на ю о")  # Korean
# The next word is a place or a nickname.
BEFORE_OTHER_WORD: Final = _folded(
    "уроженец уроженка житель жительница проживающий проживающая кличка кличке прозвище laqabi alias from"
)
# The previous word is a place or a nickname.
AFTER_OTHER_WORD: Final = _folded(
    "laqabli viloyati viloyatida tumani tumanida shahri shahrida области область района район"
)
# Honorifics, which are also given names.
TITLES: Final = _folded("haji hajji hoji хаджи mulla mullah mullo qori qari dr doctor доктор eng engineer ustoz shayx")
SON: Final = _folded("o‘g‘li ugli o‘g‘lu ogly ugly uulu ulu uly uli")  # after the father's name
DAUGHTER: Final = _folded("qizi kizi kyzy qyzy gyzy gizi")
CHILD_OF: Final = _folded("son daughter bin ibn bint walad valad валади сын дочь")  # before the father's name
SERVANT_OF: Final = _folded("abd abdu abdul abdel abdol abdur abdus")  # never a name without the next word
NAME_ENDINGS: Final = _folded("zoda zade zada zadeh zai zay khel xel ullah ulla ullo uddin iddin")  # nor these alone
# The first and the second halves of given names that are written as one word or as two.
FIRST_HALVES: Final = _folded("said sayid sayed sayyid saeed mir nur noor gul sher shir muhammad mohammad mohammed")
SECOND_HALVES: Final = _folded(
    "shah shoh sho шах шох khan han hon хан хон jon jan джан джон bek бег boy bay gul ali wali vali din agha ага "
    "mirza murod murad berdi"
)

# What parts two names in a running text.
CONJUNCTIONS: Final = frozenset({"va", "hamda", "bilan", "i", "s", "and", "with"})
CLAUSE_END: Final = LazyPattern(r"[,;:()/\n]|(?<=\w\w)[.!?]")

COUNTRY: Final = LazyPattern(
    r"(?:[ou]zbek|t[ao](?:d?j|dzh)ik|[kq][ao]z[ao](?:kh|[xqgk])|[kq][iy]rg[iy]z|turkmen|afgh?[ao]n|p[ao]k)i?st[ao]n\w{0,4}"
    r"|rossi(?:y\w{0,4}|[aei])|russian?|kirgizi\w|kyrgyz|turkmeni[iy]a?|(?:ir|er)[ao]na|tur[sk]i(?:y[aeu]?|[aei]|sh)"
    r"|kitaya|xitoy|federa[ts]\w+|afghan|tajik|uzbek|kazakh"
)
MONTH: Final = LazyPattern(
    r"(?:yanvar|fevral|mart|aprel|may|iyun|iyul|avgust|senty?abr|okty?abr|noyabr|dekabr)(?:ya|a|da)?"
    r"|jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|june?|july?|aug(?:ust)?|sep(?:t|tember)?|oct(?:ober)?"
    r"|nov(?:ember)?|dec(?:ember)?"
)
MONTH_OR_GIVEN_NAME: Final = LazyPattern("marta|mayy?a|avgusta|april|june")
POLITE_ENDING: Final = LazyPattern(
    r"(?<=...)(?:(?:d?j|d?zh)[ao]n|bek|b[ao][iy]|(?:x|k?h)[ao]n|oy|bonu|(?:x|k?h)od?ja)$"
)
PATRONYMIC: Final = LazyPattern(r"(.{2,}?)(?:(?:o|y?e)[vw](?:ich|ic|na)|i?nichna)|(il)ich")
JOINED_FATHER: Final = LazyPattern(  # on the word as typed, since Rasuli is a surname and Gurbanguly a given name
    r"(.{3,}?)(?:(?P<son>uulu|уулу|ұлы|ūly|o\W?g\W?l[iy]|ўғли|угли|оглы|(?:(?<![gqkгқк])|(?<=[eiеиі][kк]))(?:uly|улы))"
    r"|[qk][iy]z[iy]|[қк][иы]з[иы])",
    re.IGNORECASE,
)
_SURNAME: Final = LazyPattern(r".{2,}(?:[oe][vw]a?|off|z[ao]d(?:a|eh?)|z[ao][iy]|sk(?:i|iy|y|aya)|enko|chuk|[kx]h?el)")
_GIVEN_NAMES: Final = frozenset(
    map(
        _name_key,
        _folded(
            "abbos abdulla abdullah adham ahmad akbar akmal ali alisher amin amir anvar asad asan aslam aziz bahodir "
            "bahrom bakyt baxtiyor bashir bekzod bilol bobur botir daud davlat davron dilshod doniyor elyor erkin "
            "farhod farid farrux fazl firuz ghulam habib hakim halim hamid hamza hasan humoyun husan husayn hussain "
            "ibrohim ikrom ilhom islom ismoil jahongir jalol jamol jamshid jasur javid javlon kamol karim khalid "
            "latif mahmud majid malik mansur marat masud mirwais muhammad mohammad mohammed murod mustafa muzaffar "
            "nabi naim najib nasir nazar nazir nodir nurlan odil olim omar omid otabek oybek qodir qosim rahim rahmat "
            "rahmon rashid rasul ravshan reza rustam sadiq said salim sami sanjar sardor sarvar sayed serik shafiq "
            "sharif shavkat sherzod shuhrat sobir suhrob sulton temur tohir ulugbek umar umid usmon vohid xurshid "
            "yaqub yunus yusuf zafar zahir zalmay zalmai zamon zarif zia zokir "
            "aleksandr aleksey andrey dmitriy igor ivan lev mixail nikolay oleg pavel sergey viktor vladimir yakov "
            "anna aziza dilnoza elena eva fatima feruza gulnora gulzoda madina malika maryam natalya nigora nodira "
            "olga shahzoda xonzoda zarina zilola zuhra"
        )
        | FIRST_HALVES
        | SECOND_HALVES,
    )
)
# Men's names that become a woman's with -а, so that «Азиза» may be either. Those of `_GIVEN_NAMES` need no row.
_WITH_WOMANS_FORM: Final = frozenset(
    map(
        _name_key,
        _folded(
            "adib aleksandr alim amin amir anis asil aziz bashir dilshod diyor evgeniy yevgeniy farid fozil "
            "habib hafiz hakim halim hamid hilol jalil jamil kamol karim komil latif mahbub malik manzur "
            "masud mavlud muattar mubin mukarram munavvar munir munis muslim nafis naim najib nasib nasim nazir "
            "nodir nozim obid odil oqil rafiq rahim rashid renat ruslan sadiq said sakin salim samir "
            "shafiq shahzod sharif shoir shokir sobir stanislav tohir umid valentin valeriy vasil "
            "vladislav vohid xolid xurshid yan yaroslav yulian yuliy zarif zohid zokir"
        ),
    )
)


def may_be_womans_name(word: str) -> bool:
    """Return True if a folded given name in -а may be a woman's, and not only a man's with a case ending."""
    return _NAME_KEYS[word] in _GIVEN_NAMES or _NAME_KEYS[word[:-1]] in _WITH_WOMANS_FORM


def is_given_name(word: str) -> bool:
    """Return True if a folded word is a common given name."""
    is_compound = word.startswith("abd") or word.endswith(("ullah", "ullo", "ulla", "uddin", "iddin"))
    return _NAME_KEYS[word] in _GIVEN_NAMES or (is_compound and not _SURNAME.fullmatch(word))


def is_surname(word: str) -> bool:
    """Return True if a folded word has the ending of a surname, such as Karimov, Noorzai and Rahimi."""
    if _NAME_KEYS[word] in _GIVEN_NAMES:
        return False
    return bool(_SURNAME.fullmatch(word)) or (word.endswith(("i", "y")) and _NAME_KEYS[word[:-1]] in _GIVEN_NAMES)
