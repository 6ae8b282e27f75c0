"""The kinds of words that stand beside a drug, an amount or a time, with their endings in Uzbek, Russian and English.

Each kind is a regular expression for folded words, built from stems as they are spelt. A new word joins its kind here.
What a kind means is decided once, by its reader. Uzbek stems are in Latin letters, to which Cyrillic ones fold.
"""

from typing import Final

from ledger.search.language.folding import fold

_ADJECTIVE_ENDING: Final = "(?:[ioe]y|y?aya|[oie]y?e|y?uyu|[oe]go|[oe]mu|[oie]mi?|ix|o)"
_NOUN_ENDING: Final = "(?:y?[aeu]|[io]|y?[oe]m|ov|[oe]?y|y?ami?|y?ax)?"
_UZBEK_ENDING: Final = "(?:lar)?(?:s?i)?(?:ning|ni|[gkq]a|da|dagi|dan|li)?"


def _one_of(words: str, ending: str = "") -> str:
    """Return a pattern for any of these words with an ending. An underscore joins the words of a phrase."""
    return f"(?:{'|'.join(fold(words).split()).replace('_', ' ')}){ending}"


def _kind(*, adjectives: str = "", nouns: str = "", uzbek: str = "", english: str = "", fixed: str = "") -> str:
    """Return a pattern for Russian adjectives and nouns, Uzbek and English nouns, and words without endings."""
    groups = (adjectives, _ADJECTIVE_ENDING), (nouns, _NOUN_ENDING), (uzbek, _UZBEK_ENDING), (english, "(?:e?s)?")
    return "(?:" + "|".join(_one_of(words, ending) for words, ending in (*groups, (fixed, "")) if words) + ")"


# -- what a drug looks like, and what it is in ---------------------------------------------------------

COLOUR: Final = _kind(
    adjectives="бел черн чёрн сер коричнев бур бежев кремов желт жёлт зелен зелён красн розов син голуб оранжев "
    "фиолетов светл темн тёмн прозрачн бесцветн беловат сероват желтоват зеленоват коричневат буроват розоват "
    "серебрист разноцветн",
    nouns="цвет оттенк",
    uzbek="rang tus jigarrang kulrang",
    fixed="oq oqish qora qoramtir sariq sarg‘ish sarg‘imtir yashil ko‘k qizil qizg‘ish pushti qo‘ng‘ir to‘q och "
    "shaffof rangsiz white whitish black grey gray brown brownish beige cream yellow yellowish green greenish red "
    "грязно pink blue orange purple light dark transparent clear colourless colorless colour color coloured colored",
)
CONSISTENCY: Final = _kind(
    adjectives="смолообразн смолист пастообразн мазеобразн пластилинообразн камнеобразн комкообразн комковат вязк "
    "сыпуч тверд твёрд мягк липк влажн густ гранулированн спрессованн мелк крупн",
    nouns="кусок куск кусочк комк фрагмент част частиц консистенци состояни",
    uzbek="bo‘lak bo‘lakcha ko‘rinish shakl hol holat",
    english="lump piece chunk material matter",
    fixed="smolasimon qatronsimon mumsimon yopishqoq qattiq yumshoq nam quyuq mayda "
    "sticky solid resinous compressed crushed shredded moist wet fine",
)
WET: Final = _kind(adjectives="сыр влажн невысушенн свеж", fixed="nam ho‘l xom quritilmagan wet fresh moist")
DRY: Final = _kind(adjectives="сух высушенн сушен сушён", fixed="quruq quritilgan dry dried")
LIKENESS: Final = _one_of(
    "цвета цветом в_виде rangli rangidagi tusli tusidagi ko‘rinishidagi ko‘rinishli coloured colored"
)
_SMELL: Final = _kind(
    adjectives="пахнущ пахуч",
    nouns="запах аромат",
    uzbek="hid is",
    english="smell odour odor scent",
    fixed="пахнет smelling",
)
_OF_A_SMELL: Final = _kind(
    adjectives="характерн специфическ специфичн резк прян сильн стойк едк",
    fixed="o‘ziga_xos o‘tkir pungent characteristic strong distinctive",
)
# Such a smell is that of the drug beside it. Any other is that of a drug which the substance may not be.
OWN_SMELL: Final = (
    rf"(?:{_OF_A_SMELL} (?:, )?)*{_OF_A_SMELL} (?:zapax[a-z]*|smell|odou?r)"
    r"(?= [,;:()] (?!xarakt|svoystv|prisush|kak |typical|like)| \d| obsh| ves| mass| weigh|$)"
    r"|oziga xos (?:, )?(?:otkir )?hid[a-z]*(?: ega)?"
)
MATERIAL: Final = _kind(
    adjectives="полиэтиленов полимерн целлофанов пластиков пластмассов бумажн картонн стеклянн фольгированн вакуумн "
    "спичечн сигаретн",
    fixed="п_э пэ п_эт зип лок "
    "zip lock ziplock polietilen sellofan polimer yelim plastik qog‘oz shisha gugurt sigaret "
    "plastic polythene cellophane paper glass cardboard vacuum",
)
CONTAINER: Final = _kind(
    nouns="пакет пакетик сверток свёрток свертк свёртк упаковок пачк пачек коробк коробок брикет мешок мешк сумк "
    "сумок банк банок бутылк бутылок контейнер конверт флакон ампул блистер фольг шприц",
    uzbek="paket paketcha o‘ram o‘rama qadoq quti quticha xalta xaltacha qop sumka idish banka briket bog‘lam folga "
    "flakon ampula",
    english="bag sachet packet pack package parcel wrap bundle brick box sack jar bottle container envelope blister "
    "vial",
    fixed="упаковка упаковки упаковке упаковку упаковках foil matchbox",  # «с упаковкой» is a gross mass
)
PORTION: Final = _kind(  # what is counted like a container, beside a total
    nouns="кусок куск кусочк комк комок фрагмент плитк плиток закладк закладок доз шарик",
    uzbek="bo‘lak bo‘lakcha plitka doza",
    english="lump piece chunk slab dose",
)
HIDING_PLACE: Final = _kind(  # or the occasion on which it was searched
    nouns="карман носк обув ботинк одежд куртк брюк бель тел желудк рюкзак чемодан багаж кошельк посылк груз тайник "
    "багажник бардачк салон сидень капот бак бензобак колес двер кабин кузов прицеп машин автомашин автомобил вагон "
    "дом квартир двор гараж сара подвал огород чердак шкаф водител пассажир досмотр обыск осмотр задержани",
    uzbek="cho‘ntak cho‘ntag paypoq paypog‘ poyabzal kiyim oshqozon ryukzak chamadon yuk yukxona salon o‘rindiq "
    "o‘rindig‘ bak g‘ildirak mashina avtomobil avtomashina uy xonadon hovli tomorqa garaj haydovchi yo‘lovchi tintuv",
    english="pocket sock shoe backpack suitcase luggage boot trunk seat tank wheel door car truck house yard",
)
FORMER_CONTENT: Final = _one_of("от из_под") + " " + _one_of("сигарет спичек чая кофе конфет обуви лекарств сока")
PACKED: Final = _kind(
    adjectives="упакованн расфасованн завернут завёрнут обмотанн",
    fixed="скотчем изолентой внутри o‘ralgan qadoqlangan joylangan joylashtirilgan solingan ichida ichidagi ichiga "
    "packed wrapped containing inside",
)
DRUG_WORD: Final = _kind(
    adjectives="наркосодержащ запрещенн запрещённ дикорастущ",
    english="medicine medication",
    fixed="ta’sir qiluvchi etuvchi taqiqlangan nomli yovvoyi controlled illegal",
)
SYNTHETIC: Final = _kind(adjectives="синтетическ", fixed="sintetik synthetic")

# -- amounts ------------------------------------------------------------------------------------------

MASS_LABEL: Final = _kind(
    adjectives="общ чист суммарн совокупн",
    nouns="вес масс количеств объем объём",
    uzbek="og‘irlik og‘irlig vazn miqdor hajm massa",
    fixed="общ нетто всего итого составил составила составило составляет net sof jami umumiy bo‘lgan bo‘lib "
    "weight weighing weighs mass amount quantity total totalling totaling of",
)
TOTAL: Final = _kind(
    adjectives="общ суммарн совокупн",
    fixed="общ всего итого jami umumiy hammasi total totalling totaling altogether",
)
PART_OF_TOTAL: Final = _one_of("из_них из_которых в_том_числе в_т_ч shundan jumladan of_which including")
_WRAPPING: Final = _kind(
    nouns="упаковк тар обертк обёртк обмотк оболочк скотч изолент пленк плёнк целлофан полиэтилен бумаг",
    uzbek="qadoq qadog o‘ram idish qog‘oz",
    fixed="упак packaging wrapping",
)
NET: Final = (
    f"(?:bez(?: uchy?[eo]ta)?(?: vesa| massi)?|without|excluding) (?:{_WRAPPING}|{CONTAINER})"
    f"|(?:{_WRAPPING}|{CONTAINER})siz"
)
GROSS: Final = (
    "brutto|gross|v tare"
    f"|(?:vmeste so?|s uchy?[eo]tom|vklyuchaya|including|with|(?:ves|mass)[a-z]* v) (?:its )?{_WRAPPING}"
    f"|(?:s uchy?[eo]tom|vklyuchaya) {CONTAINER}(?! so? )"  # «включая пакет с опием» names a part of the whole
    f"|(?:(?:vmeste )?so?|with|including) (?:the |its )?(?:(?:[0-9]+|odn[a-z]+|dvumya|{COLOUR}|{MATERIAL}) )*"
    f"(?:{_WRAPPING}|{CONTAINER})"
    "|(?:vmeste )?s kapsul(?:ami|oy)|kapsula[a-z]* bilan|with (?:the )?capsules"
    f"|v (?:t ch|tom chisle) {_WRAPPING}"
    f"|gryazn[a-z]+ ves[a-z]*|ves[a-z]* gryazn[a-z]+|gryaznimi"
    f"|(?:ves|mass)[a-z]* vo? (?:(?:{COLOUR}|{MATERIAL}) )*{CONTAINER}"
    f"|(?:{_WRAPPING}|{CONTAINER})(?<=dagi) (?:ogirligi|vazni)"
    f"|(?:vmeste s|s|s uchy?[eo]tom|vklyuchaya) (?:ves|mass)[a-z]* (?:{_WRAPPING}|{CONTAINER})"
    f"|(?:{_WRAPPING}|{CONTAINER}) (?:(?:ogirligi|vazni) )?(?:bilan(?! ora)(?: birga(?:likda)?)?|included)"
    f"|(?:ves|mass)[a-z]* {CONTAINER}(?= so? )"
)
_ABOUT_WORDS: Final = _kind(
    adjectives="примерн приблизительн ориентировочн",
    fixed="около ок прибл порядка почти about around approximately approximate approx roughly nearly almost circa "
    "на_глаз где_то с_чем_то taxminan taxminiy tahminan taqriban qariyb deyarli",
)
ABOUT: Final = f"[~≈]|{_ABOUT_WORDS}|(?:lar )?(?:atrofida(?:gi)?|chamasi(?:da)?)|larda|(?:lar)?ga yaqin"
SUSPECTED: Final = (
    f"{_kind(adjectives='похож схож сходн')}(?: (?:na|so?))?"
    f"|{_kind(adjectives='предполагаем предположительн напоминающ')}"
    "|poxoje(?: na)?|vrode(?: bi)?|kajetsya|vidimo|naverno(?:ye)?|skoreye vsego|predvaritelno|po (?:zapaxu|vidu)"
    "|bolishi mumkin|bolsa kerak|shekilli|shub[hx]ali|(?:ga )?oxsha(?:ydi|gan)|looks like|likely|maybe|apparently"
    "|so slov|kak bi|(?:kak )?budto(?: bi)?"
    "|pod somneniyem|(?:shub[hx]a|gumon|savol) ostida(?:gi)?|gumonda"
    "|pod voprosom|predv(?:ar(?:it)?)?|predp(?:ol(?:oj(?:it)?)?)?"
    "|veroyatno|vozmojno|(?:s )?podozreniye?m?(?: na)?|po vneshn[a-z]+ (?:priznakam|vidu)"
    f"|(?:a )?(?:{_OF_A_SMELL} (?:, )?)*{_SMELL}(?: (?:of|like|kak u|ega|bor|keladigan|keluvchi|kelayotgan))?"
    f"|xarakter[a-z]+ dlya|{_kind(adjectives='свойственн присущ')}"
    "|oziga xos(?= (?!otkir)[a-z]+ hid)|(?<!oziga )xos|typical of|[?]"
    "|(?:suspected|believed|presumed|thought)(?: to be)?|presumably|possibly|probably|resembling|similar to"
    "|(?:ga )?oxshash|(?:deb |deya |ekanligi |ekani )?(?:gumon|taxmin) (?:qilin|etil)[a-z]+|gumonli|ehtimol"
)
OF_DRUG_OR_AMOUNT: Final = _one_of(  # among those two kinds
    "taxmin tahmin ориентировочн предполож предполага предварительн вероятн возможн наверн вроде кажется ehtimol "
    "probabl possibl maybe",
    "[a-z]*",
)
COUNT_WORDS: Final = {
    fold(word): count
    for count, words in enumerate(
        (
            "a an one один одна одну одни одном одного одной bir bitta",
            "two два две двое двух двумя ikki ikkita",
            "three три трое трех трёх uch uchta",
            "four четыре четверо четырех четырёх to‘rt to‘rtta",
            "five пять пятеро пяти besh beshta",
            "six шесть шести olti oltita",
            "seven семь семи yetti yettita",
            "eight восемь восьми sakkiz sakkizta",
            "nine девять девяти to‘qqiz to‘qqizta",
            "ten десять десяти o‘n o‘nta",
        ),
        1,
    )
    for word in words.split()
}

NUMBER_WORD: Final = "|".join((  # beside `COUNT_WORDS`. They are only recognised, and never read
    _one_of(
        "одиннадцат двенадцат тринадцат четырнадцат пятнадцат шестнадцат семнадцат восемнадцат девятнадцат двадцат "
        "тридцат сорок пятьдесят пятидесят шестьдесят шестидесят семьдесят семидесят восемьдесят восьмидесят девяност "
        "двест двухсот трист трехсот четырест четырехсот пятьсот пятисот шестьсот семьсот восемьсот девятьсот сотн "
        "десят дюжин полтор полутор половин полкил полграмм полчас четверт нескольк дважды трижды вдвое втрое двойн "
        "кажд yigirma o‘ttiz qirq ellik oltmish yetmish sakson to‘qson yarim chorak necha baravar eleven twel thirt "
        "fourteen fift sixt sevent eight ninet twent forty hundred dozen half quarter several couple twice double",
        "[a-z]*",
    ),
    _kind(adjectives="перв втор трет пят шест седьм восьм девят", nouns="пар раз", uzbek="yuz juft marta"),
    _one_of("сто ста пол ноль оба обе много часть both few many each times"),
    _one_of("o‘nlab yuzlab minglab donalab поштучно множество столько shuncha обоих обеих ikkalasi ikkalasida"),
    _one_of("bir ikki uch to‘rt besh olti yetti sakkiz to‘qqiz o‘n", "(?:ta|i?nchi)?(?:dan|da|ga|larda)?"),
))  # fmt: skip

# -- forms, and what is made of a drug ----------------------------------------------------------------

FORM_WORDS: Final = {
    "powder": _kind(
        adjectives="порошков порошкообразн порошковидн",
        nouns="порошок порошк",
        uzbek="kukun kukunsimon",
        english="powder powdered powdery",
    ),
    "tablet": _kind(
        adjectives="таблетированн", nouns="таблетк таблеток капсул", uzbek="tabletka kapsula", english="tablet capsule"
    ),
    "crystal": _kind(
        adjectives="кристаллическ кристаллообразн",
        nouns="кристалл",
        uzbek="kristall kristal kristallsimon",
        english="crystal crystalline",
    ),
    "liquid": _kind(adjectives="жидк", nouns="жидкост раствор", uzbek="suyuq suyuqlik suyuqlig eritma", fixed="liquid"),
    "plant": _kind(nouns="растени трав", uzbek="o‘simlik o‘simlig", english="plant", fixed="o‘t листья листьев"),
    "blotter": _kind(english="blotter", fixed="marka марки марок"),
}
RESIN: Final = _kind(nouns="смол", uzbek="smola", fixed="resin")
PRODUCT_WORDS: Final = {  # beside the name of a drug, they may name another
    "resin": RESIN,
    "oil": _kind(adjectives="маслян", nouns="масл", uzbek="moy yog‘", english="oil"),
    "straw": _kind(nouns="солом соломк", uzbek="poya somon ko‘sak ko‘sag", fixed="straw"),
    "seeds": _kind(nouns="семен", uzbek="urug‘", english="seed"),
    "base": _kind(nouns="основани паст", uzbek="asos", fixed="base freebase paste crack"),
    "acetylated": _kind(adjectives="ацетилированн", fixed="atsetillangan acetylated"),
    "extracted": _kind(adjectives="экстракционн", fixed="ekstraksion"),
    "synthetic": f"{SYNTHETIC}|sintetika",
    "derivative": _kind(adjectives="производн", nouns="аналог экстракт", uzbek="hosila", english="derivative extract"),
}

# -- times --------------------------------------------------------------------------------------------

THIS: Final = "this|current|et(?:ot|u|a|o|om|oy|ogo)|tekush[a-z]+|nineshn[a-z]+|sego|shu|bu|ushbu|joriy"
LAST: Final = (
    "last|previous|proshl[a-z]+|proshedsh[a-z]+|istek[a-z]+|predidush[a-z]+|minuvsh[a-z]+|[ou]tgan|oldingi|avvalgi"
)
DAY_PARTS: Final = {
    "morning": "(?:rano |rannim |early |erta )?"
    + _kind(uzbek="tong sahar", fixed="утра утром ertalab ertalabki tonggi in_the_morning morning"),
    "day": _one_of("дня днем днём пополудни kunduzi kunduzgi kunduz_kuni tushdan_keyin in_the_afternoon afternoon"),
    "evening": "(?:pozdno |pozdnim |late )?"
    + _one_of("вечера вечером kechqurun kechkurun kechki_payt kechki kech kechda oqshom in_the_evening evening"),
    "night": "(?:pozdno |pozdney |glubokoy |late )?" + _one_of("ночи ночью tunda tungi kechasi at_night night"),
}
OTHER_TIME_WORD: Final = "|".join((  # those that `date_words.py` does not list
    THIS,
    LAST,
    _one_of(
        "утр вечер ноч полноч полуноч полудн обед ужин завтрак рассвет закат сумерк час минут недел месяц "
        "сутк накануне назад abed nonushta iftor dinner breakfast "
        "спустя следующ позапрошл московск мск tong sahar kech oqshom kunduz tush peshin soat daqiqa hafta keyingi "
        "ertasi moskv morning evening night tonight midnight dawn dusk lunch hour minute week month moscow",
        "[a-z]*",
    ),
    _kind(uzbek="tun oy", fixed="tungi am pm utc gmt ago next past to"),
))  # fmt: skip
