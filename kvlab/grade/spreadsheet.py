"""Read and write the rows of a spreadsheet, whatever program saved it.

Excel saves a CSV file in the old code page of its Windows, and doesn't say which. Then the names have to
tell: we take the code page in which most words could be from one language.
"""

import contextlib
import csv
import io
import re
from collections import Counter
from collections.abc import Iterable, Sequence
from functools import partial
from itertools import pairwise
from pathlib import Path

from kvlab.errors import UserError

Rows = Sequence[Sequence[str]]

_ENDINGS = (".csv", ".tsv", ".txt", ".xlsx", ".xlsm", ".xls", ".ods")
_EXCEL = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
"""How the files of Excel and LibreOffice begin. Some programs call a text file .xls, too."""

_WEST = "áéíóúüñ àâæçéèêëîïôœùûü äöüß ãõáéíóúâêôç æøåéö åäöé àèéìòù ëïéöü áðéíóúýþæö"
_CENTER = "ąćęłńóśźż áčďéěíňóřšťúůýž áäčďéíĺľňóôŕšťúýž áéíóöőúüű čćđšž ăâîşţ"
_CYRILLIC = "абвгдежзийклмнопрстуфхцчшщъыьэюяёієїґўђјљњћџ"
_CODE_PAGES = {
    "cp1254": "çğ\u0131öşüâî", "cp1252": _WEST, "cp1250": _CENTER, "cp1251": _CYRILLIC,
    "cp1253": "αβγδεζηθικλμνξοπρστυφχψωςάέήίόύώϊϋ", "cp1257": "ąčęėįšųūž āčēģīķļņšūž õäöüšž",
    "mac_roman": _WEST, "cp850": _WEST, "mac_latin2": _CENTER, "cp852": _CENTER, "cp866": _CYRILLIC,
}  # fmt: skip
"""The letters of the languages that each code page is for, without those of English. Of two that fit equally
well, the first is right more often."""
_MARKS = re.compile(r"(?<!\w)[\u201c\u201e«](.+?)[\u201c\u201d»](?!\w)| [\u2013\u2014] ")
"""The quotes and dashes of a sentence. Anywhere else, they are letters of another code page."""
_VOWELS = "аеиоуыэюяіїєαεηιουωάέήίόύώ"


def is_sheet(path: Path) -> bool:
    """Return whether this file has rows, and isn't a program saved as a text."""
    if not path.is_file() or path.suffix.lower() not in _ENDINGS:
        return False
    code = rb"(?m)^(class|def|import|from) "
    return path.suffix.lower() != ".txt" or re.search(code, path.read_bytes()) is None


def read_sheets(path: Path) -> dict[str, list[list[str]]]:
    """Return the rows that aren't empty, by sheet, all of one length. Raises UserError."""
    data = path.read_bytes() if path.is_file() else b""
    sheets = _from_excel(path) if data.startswith(_EXCEL) else {"": _from_text(path, data)}
    width = max((len(row) for rows in sheets.values() for row in rows), default=0)
    used = {name: [row for row in rows if any(map(str.strip, row))] for name, rows in sheets.items()}
    return {name: [row + [""] * (width - len(row)) for row in rows] for name, rows in used.items() if rows}


def read_rows(path: Path) -> list[list[str]]:
    return [[*map(str.strip, row)] for rows in read_sheets(path).values() for row in rows]


def read_form(path: Path, heads: Sequence[str], *, others: bool = True) -> list[list[str]]:
    """Return the rows that a person fills in, in the order of `heads`. `others`: also their own columns."""
    rows = read_rows(path)
    is_joined = any(row[0].casefold().startswith(",".join(heads[:2])) for row in rows)
    rows = [_split(row) if is_joined or not any(row[1:]) else row for row in rows]
    width = max([len(heads), *map(len, rows)])
    rows = [row + [""] * (width - len(row)) for row in rows]
    for at, row in enumerate(rows):
        if set(heads[:2]) <= set(said := [cell.casefold() for cell in row]):
            more = [place for place, head in enumerate(said) if head not in heads and (others or not head)]
            order = [*(said.index(head) if head in said else width for head in heads), *more]
            rows = [one for one in rows[:at] if any(one[1:])] + rows[at:]  # a title has only one cell
            return [[[*one, ""][place] for place in order] for one in rows if one != row]
    return rows


def _split(row: list[str]) -> list[str]:
    """An Excel that expects ; shows each line in one cell. What you type next to it is its second cell."""
    cells = [cell.strip() for cell in next(csv.reader([row[0].replace("\n", " ")]), [])]
    if len(cells) < 3:  # such as Lee, Ann
        return row
    return [cells[0], next(filter(None, row[1:]), cells[1]), *cells[2:]]


def as_csv(rows: Iterable[Sequence[str]], *, quoted: bool = False) -> bytes:
    text = io.StringIO()
    csv.writer(text, lineterminator="\n", quoting=csv.QUOTE_ALL if quoted else 0).writerows(rows)
    return text.getvalue().encode()


def as_table(rows: Iterable[Sequence[str]]) -> bytes:
    """Format rows for a person. Excel needs the mark at the start to read UTF-8."""
    return "\ufeff".encode() + as_csv([*map(safe, row)] for row in rows)


def safe(text: str) -> str:
    """Keep a spreadsheet from running a text as a formula. ="00345" is how some lists keep an ID's zeros."""
    return f"'{text}" if re.match(r'\s*(?!="\w*"$|-$)[-=+@]', text) else text


def number_in(text: str) -> float | None:
    """Read a number with a decimal point or comma. Returns None if it's something else."""
    return (
        float(text.replace(",", "."))
        if re.fullmatch(r"\s*[-+]?(\d+|\d*[.,]\d+)([eE]\+?\d\d?)?\s*", text)
        else None
    )


def written(points: float | None) -> str:
    """Format points without .0, and none as an empty cell."""
    return "" if points is None else f"{points:.2f}".rstrip("0").rstrip(".")


def _from_excel(path: Path) -> dict[str, list[list[str]]]:
    try:
        import python_calamine
    except ModuleNotFoundError:  # pyproject.toml says where
        raise UserError(
            f"{path} can't be read, because the library python-calamine isn't installed. On Windows for ARM, "
            "kvlab comes without it. Save the table as a CSV file, and give that one"
        ) from None

    try:
        book = python_calamine.CalamineWorkbook.from_path(path)
        sheet = partial(book.get_sheet_by_name, load_merged_cells=False)
        found = {name: sheet(name).to_python() for name in book.sheet_names}
        return {one: [[str(cell).removesuffix(".0") for cell in row] for row in found[one]] for one in found}
    except (python_calamine.CalamineError, OSError) as error:
        raise UserError(f"{path} can't be read: {error}. Save it as a CSV file, and give that one") from None


def _from_text(path: Path, data: bytes) -> list[list[str]]:
    text = _decoded(path, data)
    if "\0" in text:
        raise UserError(f"{path} isn't a table. Save it as a CSV file, and give that one")
    if text.lstrip().startswith("<"):
        raise UserError(f"{path} is a web page. Open it in a spreadsheet, and save it as a CSV file")
    mark = ""
    if told := re.match(r"sep=(.)\r?\n", text):  # Excel reads this line, and doesn't show it
        mark, text = told[1], text[told.end() :]
    elif re.match(r"[^\n]*;\r?\n", text):  # only a spreadsheet ends a line so
        mark = ";"
    rows = {one: list(csv.reader(io.StringIO(text, newline=""), delimiter=one)) for one in mark or "\t;,"}
    return max(rows.values(), key=_regular)


def _regular(rows: list[list[str]]) -> tuple[int, int]:
    """Return how many rows have the same number of cells, if it's more than one, and this number. With the
    wrong mark between the cells, it's different in each row."""
    cells = Counter(len(row) for row in rows if len(row) > 1)
    return max(((count, number) for number, count in cells.items()), default=(0, 1))


def _decoded(path: Path, data: bytes) -> str:
    """Decode a text. Raises UserError if no code page gives readable words."""
    if data.startswith((b"\xff\xfe", b"\xfe\xff")):
        return data.decode("utf-16", errors="replace")
    if data[1:20:2].count(0) > 5:  # as some programs save "Unicode text"
        return data.decode("utf-16-le", errors="replace")
    with contextlib.suppress(UnicodeDecodeError):
        return data.decode("utf-8-sig")
    only_a0 = not re.search(rb"[\x80-\x9f\xa1-\xff]", data)  # a space from a web page, or an á from DOS
    if only_a0 and not re.search(rb"[A-Za-z]\xa0(?![A-Z0-9])", data):
        return data.decode("cp1252")
    either = only_a0 and not re.search(rb"[A-Za-z]\xa0(?!(v[ao]n|d[aeiou]|de[lnr]|l[ae]|bin)\b)[a-z]", data)
    if either or not (best := code_page(data)):
        said = 'Open it in a spreadsheet, and save it as "CSV UTF-8"'
        raise UserError(f"{path} isn't in UTF-8, and kvlab can't tell its alphabet. {said}")
    return data.decode(best)


def code_page(data: bytes, pages: Iterable[str] = _CODE_PAGES) -> str:
    """Return the code page in which this text has readable words, or ""."""
    fits = {page: _fit(data, page) for page in pages}
    return max(fits, key=fits.__getitem__) if any(fits.values()) else ""


def _fit(data: bytes, page: str) -> float:
    """Return the share of the words with special letters that could be from one language of this code page.
    Return 0 if they can't be words."""
    try:
        text = data.decode(page).replace("İ", "i")
    except UnicodeDecodeError:
        return 0
    found = re.findall(r"[^\s\d,;:!?%+=\"()./_№-]+", _MARKS.sub(r" \1 ", text))
    words = [word for word in found if not word.isascii()]
    is_latin = _CODE_PAGES[page][0] < "\u0370"
    if not words or not all(re.fullmatch(r"[^\W\d_]([^\W\d_]|['\u2019])*", word) for word in words):
        return 0
    if not (_are_latin(words) if is_latin else _are_cyrillic_or_greek(words)):
        return 0
    likely = [word for word in words if not _has_an_odd_capital(word)]
    special = [{letter for letter in word.lower() if letter > "\x7f"} - {"\u2019"} for word in likely]
    fits = [sum(one <= set(language) for one in special) for language in _CODE_PAGES[page].split()]
    return (max(fits) + 0.1) / len(words)


def _has_an_odd_capital(word: str) -> bool:
    """In the wrong code page, Müller becomes MŁller. MÜLLER and D'Ávila are fine."""
    pairs = pairwise(word)
    return not word.isupper() and any(a.isalpha() and b.isupper() and not b.isascii() for a, b in pairs)


def _are_latin(words: Sequence[str]) -> bool:
    """Peña has English letters too, and Ïåòðîâ has none."""
    return all(len(word) < 3 or re.search("[A-Za-z]", word) for word in words)


def _are_cyrillic_or_greek(words: Sequence[str]) -> bool:
    """Real words have vowels, no English letters, and capitals only at the start. Hebrew has none at all."""
    text = "".join(words)
    usual = [word for word in words if word in (word.capitalize(), word.upper(), word.lower())]
    has_vowels = 4 * sum(letter in _VOWELS for letter in text.lower()) >= len(text)
    has_capitals = 4 * len(usual) > 3 * len(words) and not text.islower()
    return has_vowels and has_capitals and not re.search("[A-Za-z]", text)
