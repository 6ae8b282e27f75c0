"""A seeded generator of clean tables, and of the same tables dressed as the forms that offices fill in by hand.

Some of its labels are deliberately unknown to the product, and some of its records look like other rows.
"""

import csv
from dataclasses import dataclass, field
from decimal import Decimal
from html import escape
from itertools import groupby
from pathlib import Path
from random import Random

import xlsxwriter

Cell = str | Decimal
_UNUSUAL_SHARE = 0.1  # of the forms use a label that the product has no word for
_DISGUISED_SHARE = 0.05  # have a record whose words make it look like another kind of row
_WORDS = {
    "ru": {
        "no": "№|№ п/п", "day": "Дата|Дата изъятия", "region": "Область", "drug": "Вид|Наименование наркотика",
        "weight": "Вес|Масса", "g": "г", "kg": "кг", "suspect": "Задержанный", "remark": "Примечание",
        "name": "Ф.И.О.|ФИО", "born": "Дата рождения", "citizen": "Гражданство", "plate": "Гос. номер",
        "make": "Марка", "owner": "Владелец", "phone": "Номер телефона", "subscriber": "Абонент",
        "regions": "Бухара|Навои|Хорезм|Андижан|Самарканд", "drugs": "героин|опий|гашиш|марихуана",
        "described": "наркотическое средство «{}»|н/с {}|{} (вещество)", "countries": "Узбекистан|Таджикистан",
        "surnames": "Каримов|Назаров|Юсупова|Начальников|Итогов|Ким", "given": "Олим|Умид|Сана|Анвар|Жамила",
        "remarks": "всего 3 свёртка|начальник поста уведомлён|в тайнике",
        "title": "Сводка за март 2026 года|СПИСОК|Приложение № 2|УТВЕРЖДАЮ|Сведения об изъятиях по области",
        "heading": "Сурхандарьинская область|Самаркандская область|г. Ташкент|Раздел 1|I. Местный розыск",
        "odd heading": "Особо опасные|ЮЖНОЕ НАПРАВЛЕНИЕ|Мужчины",
        "subtotal": "Итого за сутки|Итого|ИТОГО:|Всего за день", "odd subtotal": "За сутки|Σ|Результат дня",
        "total": "Всего|ВСЕГО:|Общий итог|Итого за период", "count": "Всего: {} человека|Итого {}|Всего записей: {}",
        "post": "Начальник отдела|Исполнитель:|Зам. начальника управления|Ст. инспектор",
        "odd post": "Ответственный за учёт|Секретарь", "signer": "А. Каримов|Юсупов Б.Б.",
        "note": "* по данным на 1 марта|Примечание: данные уточняются", "odd note": "Данные уточняются",
        "parts": "{} (всего 3 свертка)|{} (итого 2 пакета)", "like drug": "{} (всего)|{} (в т.ч. смесь)",
        "like name": "{} (всего 2 судимости)|Майор {}|* {}|Капитан {} (запас)|Жами Каримов|Навои Алишер|V. Karimov",
        "like owner": "ООО Тотал|Начальник гаража|всего 2 владельца|Сумма Групп|Бухара",
        "ditto": "то же|-//-|-\"-|〃|То же",
    },
    "uz": {
        "no": "T/r|№", "day": "Sana", "region": "Viloyat", "drug": "Modda turi|Modda", "weight": "Og‘irligi|Vazni",
        "g": "g", "kg": "kg", "suspect": "Ushlangan shaxs", "remark": "Izoh", "name": "F.I.Sh.",
        "born": "Tug‘ilgan sanasi", "citizen": "Fuqaroligi", "plate": "Davlat raqami", "make": "Rusumi",
        "owner": "Egasi", "phone": "Telefon raqami", "subscriber": "Abonent",
        "regions": "Buxoro|Navoiy|Xorazm|Andijon|Samarqand", "drugs": "geroin|opiy|gashish|marixuana",
        "described": "{} moddasi|«{}» giyohvandlik vositasi|quritilgan {}", "countries": "O‘zbekiston|Tojikiston",
        "surnames": "Karimov|Nazarov|Yusupova|Jamilov|Imzoyev|Kim", "given": "Olim|Umid|Sana|Anvar|Jamila",
        "remarks": "jami 3 o‘ram|post boshlig‘i xabardor|yukxonada",
        "title": "2026-yil mart oyi uchun ma’lumot|RO‘YXAT|2-ilova|TASDIQLAYMAN",
        "heading": "Surxondaryo viloyati|Samarqand viloyati|Toshkent shahri|1-bo‘lim",
        "odd heading": "O‘ta xavflilar|JANUBIY YO‘NALISH|Erkaklar",
        "subtotal": "Jami|Kun bo‘yicha jami|JAMI:|Жами", "odd subtotal": "Kunlik|Σ|Kun yakuni",
        "total": "Hammasi|Umumiy jami|Jami:", "count": "Jami: {} nafar|Hammasi {} ta",
        "post": "Bo‘lim boshlig‘i|Ijrochi:|Boshqarma boshlig‘i o‘rinbosari", "odd post": "Mas’ul xodim|Kotib",
        "signer": "A. Karimov|Yusupov B.B.", "note": "* 1-mart holatiga|Izoh: ma’lumotlar aniqlanmoqda",
        "odd note": "Ma’lumotlar aniqlanmoqda", "parts": "{} (jami 3 o‘ram)", "like drug": "{} (jami)",
        "like name": "{} (jami 2 marta)|{} (bo‘lim boshlig‘i)|Jami Karimov|Ali Rahbari|* {}",
        "like owner": "Jami Karimov|Jami savdo MChJ|Toshkent shahri|garaj boshlig‘i", "ditto": "-//-|-\"-|o‘sha|〃",
    },
    "en": {
        "no": "No.|#", "day": "Date", "region": "Region", "drug": "Drug|Substance", "weight": "Weight|Amount",
        "g": "g", "kg": "kg", "suspect": "Suspect", "remark": "Remarks", "name": "Full name", "born": "Date of birth",
        "citizen": "Citizenship", "plate": "Number plate", "make": "Make", "owner": "Owner", "phone": "Phone number",
        "subscriber": "Subscriber", "regions": "Bukhara|Navoi|Khorezm|Andijan|Samarkand",
        "drugs": "heroin|opium|hashish|cannabis", "described": "dried {}|narcotic drug {}",
        "countries": "Uzbekistan|Tajikistan", "surnames": "Karimov|Nazarov|Yusupova|Headley|Sumarokov|Kim",
        "given": "Olim|Umid|Sana|Anvar|Jamila", "remarks": "total of 3 packets|signed statement taken|in the boot",
        "title": "Report for March 2026|LIST|Annex 2|DRAFT", "heading": "Surkhandarya Region|Section 1|Part II",
        "odd heading": "Most dangerous|SOUTHERN ROUTE|Wanted Men", "subtotal": "Subtotal|Daily total|Total for the day",
        "odd subtotal": "For the day|Σ|Day result", "total": "Total|Grand total|TOTAL:",
        "count": "Total: {} persons|Total {}", "post": "Head of department|Prepared by:|Deputy chief",
        "odd post": "Records officer|Secretary", "signer": "A. Karimov|Yusupov B.B.",
        "note": "* as of 1 March|Note: provisional figures", "odd note": "Figures are provisional",
        "parts": "{} (total 3 packets)|{} (total of 2 bags)", "like drug": "{} (total)",
        "like name": "John Smith (total 2 convictions)|Chief {}|Sum Wei|I. Karimov|Note {}",
        "like owner": "Total Oil|TOTAL|Chief Motors|Sum Trading Ltd",
        "ditto": "ditto|\"|same as above|〃",
    },
}  # fmt: skip
_COLUMNS = {  # the columns that each kind of table always has, and those that it may have
    "seizures": (["day", "region", "drug", "weight"], ["suspect", "remark"]),
    "drug columns": (["day", "region", "drug 0", "drug 1"], ["drug 2", "remark"]),
    "persons": (["name", "born"], ["citizen", "remark"]),
    "vehicles": (["plate", "make"], ["owner", "remark"]),
    "phones": (["phone", "subscriber"], ["remark"]),
}


@dataclass
class Grid:
    """A sheet. Each merge is (first row, first column, last row, last column), counted from 0."""

    rows: list[list[Cell]] = field(default_factory=list)
    merges: list[tuple[int, int, int, int]] = field(default_factory=list)


class Form:
    """One table, `clean` and `dressed`. `suffix` is the format in which the dressed one is saved."""

    def __init__(self, seed: int, disguised_share: float = _DISGUISED_SHARE) -> None:
        self._rng = rng = Random(seed)
        self.language, self.kind = rng.choice(sorted(_WORDS)), rng.choice(["seizures", "persons", *_COLUMNS])
        self.suffix = rng.choice(("csv", "csv", "xlsx", "xlsx", "xls"))
        self._odd = rng.choice(("heading", "subtotal", "post", "note")) if rng.random() < _UNUSUAL_SHARE else ""
        always, optional = _COLUMNS[self.kind]
        self._columns = [*always, *(name for name in optional if rng.random() < 0.5)]
        self._drugs = _WORDS[self.language]["drugs"].split("|")
        self._names = {name: self._word(name) for name in ("no", *self._columns) if not name.startswith("drug ")}
        records = [self._record(at) for at in range(rng.choice((2, 3, 5, 8, 13, 30)))]
        if self._maybe(disguised_share):
            self._disguise(rng.choice(records))
        self._sections = [list(rows) for _day, rows in groupby(sorted(records, key=_day_of), key=_day_of)]
        self.clean = Grid([self._header(self._columns, "g")])
        self.clean.rows += [[record[name] for name in self._columns] for rows in self._sections for record in rows]
        self.dressed = Grid()
        self._dress()

    def _word(self, name: str) -> str:
        return self._rng.choice(_WORDS[self.language][f"odd {name}" if name == self._odd else name].split("|"))

    def _maybe(self, share: float = 0.5) -> bool:
        return self._rng.random() < share

    def _record(self, at: int) -> dict[str, Cell]:
        rng, name = self._rng, f"{self._word('surnames')} {self._word('given')}"
        weights = [
            Decimal(rng.choice((rng.randint(1, 5), rng.randint(1, 900), rng.randint(1, 90_000))))
            / rng.choice((1, 1, 10))
            for _ in range(3)
        ]
        record: dict[str, Cell] = {
            "day": f"0{rng.randint(1, 4)}.03.2026", "region": self._word("regions"), "drug": rng.choice(self._drugs),
            "weight": weights[0], "suspect": name * self._maybe(0.8), "name": name, "owner": name * self._maybe(0.8),
            "remark": self._word("remarks") * self._maybe(0.3), "born": f"0{at % 9 + 1}.05.{1960 + at}",
            "citizen": self._word("countries"), "plate": f"01A{100 + at}BC", "make": rng.choice(("Nexia", "MAN")),
            "phone": f"+998901234{100 + at}", "subscriber": name,
        }  # fmt: skip
        filled = rng.randrange(2)
        record |= {f"drug {n}": weights[n] if n == filled or self._maybe(0.3) else "" for n in range(3)}
        if at > 1 and self._maybe(0.03):  # nothing more is known about it
            record |= dict.fromkeys(("born", "citizen", "remark", "make", "owner", "subscriber", "suspect"), "")
        record["written drug"] = self._word("parts").format(record["drug"]) if self._maybe(0.05) else ""
        return record

    def _disguise(self, record: dict[str, Cell]) -> None:
        """Give a record words that belong to a total, a heading or a signature, and perhaps empty some of its cells."""
        record["written drug"] = self._word("like drug").format(record["drug"]) if self._maybe() else ""
        record["name"] = record["suspect"] = self._word("like name").format(record["name"])
        record["owner"] = record["subscriber"] = self._word("like owner")
        record["plate"] = self._rng.choice((record["plate"], "SUM 123"))
        record |= {name: "" for name in ("born", "citizen", "remark", "make") if self._maybe()}

    def _header(self, columns: list[str], unit: str) -> list[Cell]:
        names = self._names | {f"drug {n}": drug.capitalize() for n, drug in enumerate(self._drugs)}
        return [names[name] + f", {self._word(unit)}" * _is_amount(name) for name in columns]

    def _dress(self) -> None:
        rng, is_seizure = self._rng, self.kind in ("seizures", "drug columns")
        columns, unit = ["no"] * self._maybe() + self._columns, "g"
        has_numbers, has_headings, has_subtotals, has_gaps, has_dittos = (self._maybe() for _ in range(5))
        self._merges_days, self._label_style = self.suffix != "csv" and is_seizure and self._maybe(), rng.randrange(3)
        subtotal_label, done, table = self._word("subtotal"), 0, list[dict[str, Cell]]()
        for _line in range(rng.randrange(4)):
            self._add_text(columns, self._word("title"))
        for at, section in enumerate(self._sections):
            is_new_table = at > 0 and self._maybe(0.15)
            if is_new_table:
                self._end_table(columns, table, unit)
                columns, unit, table = (
                    [*columns[:2], *rng.sample(columns[2:], len(columns[2:]))],
                    rng.choice(("g", "kg")),
                    [],
                )
            if not at or is_new_table or self._maybe(0.1):
                self.dressed.rows += [[]] * has_gaps + [self._header(columns, unit)]
                self.dressed.rows += [[Decimal(n + 1) for n in range(len(columns))]] * has_numbers
            if has_headings:
                self.dressed.rows += [[]] * has_gaps
                self._add_text(columns, self._word("heading"))
            first_row = len(self.dressed.rows)
            for index, record in enumerate(section):
                done += 1
                cells = {
                    **record,
                    "no": Decimal(done),
                    "drug": self._word("described").format(record["drug"]) if self._maybe(0.1) else record["drug"],
                }
                cells["drug"] = record["written drug"] or cells["drug"]
                for name in ("region", "drug", "citizen", "make") if has_dittos and index else ():
                    cells[name] = (
                        self._word("ditto")
                        if record[name] and record[name] == section[index - 1][name]
                        else cells[name]
                    )
                self.dressed.rows.append(
                    [_in_unit(cells[name], unit) if _is_amount(name) else cells[name] for name in columns]
                )
            table += section
            last_row = len(self.dressed.rows) - 1
            if has_subtotals and is_seizure:
                self._add_sums(columns, section, unit, subtotal_label, section[0]["day"] if self._label_style else "")
                last_row = len(self.dressed.rows) - 1 if self._label_style else last_row
            if self._merges_days and last_row > first_row:
                self.dressed.merges.append((first_row, columns.index("day"), last_row, columns.index("day")))
        self._end_table(columns, table, unit)
        self.dressed.rows += [[]] * self._maybe()
        for part in rng.sample(("post", "note"), rng.randrange(3)):
            if part == "post" and self._maybe():
                cells = [self._word("post"), *["______"] * (len(columns) > 3 and self._maybe()), self._word("signer")]
                self.dressed.rows.append([""] * (columns[0] == "no" and self._maybe()) + list[Cell](cells))
            else:
                self._add_text(columns, self._word(part))

    def _end_table(self, columns: list[str], records: list[dict[str, Cell]], unit: str) -> None:
        if self._maybe(0.4):
            return
        if any(map(_is_amount, columns)):
            self._add_sums(columns, records, unit, self._word("total"), "")
        else:
            self._add_text(columns, self._word("count").format(len(records)))

    def _add_text(self, columns: list[str], text: str) -> None:
        """Add a row with one text, in the first column or beside the numbers, and perhaps merged to the last."""
        start, row = int(columns[0] == "no" and self._maybe()), len(self.dressed.rows)
        self.dressed.rows.append([*[""] * start, text])
        if self._maybe(0.7):
            self.dressed.merges.append((row, start, row, len(columns) - 1))

    def _add_sums(self, columns: list[str], records: list[dict[str, Cell]], unit: str, label: str, day: Cell) -> None:
        """Add a row of sums, or one for each drug. Without a day, the label stands in its place."""
        drugs = (
            sorted({str(record["drug"]) for record in records})
            if "drug" in columns and self._label_style == 2
            else [""]
        )
        for drug in drugs:
            cells: dict[str, Cell] = {"day": day or label, "region": label * bool(day), "drug": drug}
            for name in filter(_is_amount, columns):
                total = sum(Decimal(record[name] or 0) for record in records if drug in ("", record["drug"]))
                cells[name] = _in_unit(total or "", unit)
            self.dressed.rows.append([cells.get(name, "") for name in columns])

    def save(self, folder: Path) -> tuple[Path, Path]:
        """Write the clean table and the form, and return their paths. The .xls file is a web page, as is usual."""
        paths = folder / "clean.csv", folder / f"form.{self.suffix}"
        _write_csv(paths[0], self.clean)
        {"csv": _write_csv, "xlsx": _write_xlsx, "xls": _write_html}[self.suffix](paths[1], self.dressed)
        return paths


def _day_of(record: dict[str, Cell]) -> str:
    return str(record["day"])


def _is_amount(name: str) -> bool:
    return name == "weight" or name.startswith("drug ")


def _in_unit(grams: Cell, unit: str) -> Cell:
    return grams / 1000 if isinstance(grams, Decimal) and unit == "kg" else grams


def _text_of(cell: Cell) -> str:
    """Return a cell's text. Three decimals get a fourth, since they could be thousands, which is another question."""
    if isinstance(cell, str):
        return cell
    digits = f"{cell:f}"
    return digits.replace(".", ",") + "0" * (len(digits.partition(".")[2]) == 3)


def _write_csv(path: Path, grid: Grid) -> None:
    width = max(map(len, grid.rows))
    with path.open("w", newline="") as file:
        csv.writer(file, delimiter=";").writerows(
            [*map(_text_of, row), *[""] * (width - len(row))] for row in grid.rows
        )


def _covered(grid: Grid) -> set[tuple[int, int]]:
    return {
        (row, column)
        for top, left, bottom, right in grid.merges
        for row in range(top, bottom + 1)
        for column in range(left, right + 1)
        if (row, column) != (top, left)
    }


def _write_xlsx(path: Path, grid: Grid) -> None:
    covered = _covered(grid)
    with xlsxwriter.Workbook(path, {"in_memory": True}) as book:
        sheet = book.add_worksheet()
        for merge in grid.merges:
            sheet.merge_range(*merge, "")
        for row, cells in enumerate(grid.rows):
            for column, cell in enumerate(cells):
                if cell != "" and (row, column) not in covered:
                    (sheet.write_string if isinstance(cell, str) else sheet.write_number)(row, column, cell)


def _write_html(path: Path, grid: Grid) -> None:
    covered = _covered(grid)
    spans = {
        (top, left): f' rowspan={bottom - top + 1} colspan="{right - left + 1}"'
        for top, left, bottom, right in grid.merges
    }
    lines = [
        "<tr>"
        + "".join(
            f"<td{spans.get((row, at), '')}>{escape(_text_of(cell))}</td>"
            for at, cell in enumerate(cells)
            if (row, at) not in covered
        )
        for row, cells in enumerate(grid.rows)
    ]
    path.write_text('<html><meta charset="utf-8"><table>\n' + "\n".join(lines) + "</table></html>")
