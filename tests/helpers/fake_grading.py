"""Grade a class without running the checks: each piece says at its end how many of them pass."""

from __future__ import annotations

import csv
import io
import re
import zipfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

from kvlab.cli import main
from kvlab.course.pieces import loader
from kvlab.course.verdict import Check, CheckOutcome, Verdict
from kvlab.grade import batch
from kvlab.grade.exams.generate import ExamQuestion
from kvlab.grade.output import class_page
from kvlab.grade.spreadsheet import read_rows

OUT = Path("reports")


def packed(files: Mapping[str, str | bytes]) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as into:
        for name, data in files.items():
            into.writestr(name, data)
    return buffer.getvalue()


def checked(chapter: loader.Chapter, piece: Path, *_: object) -> Verdict:
    """Stand in for the checks: as many pass as the piece says."""
    score = int((re.findall(r"#(\d+)$", piece.read_text(encoding="utf-8")) or ["0"])[0])
    outcomes = [CheckOutcome.PASSED] * score + [CheckOutcome.NOT_TRIED] * (chapter.points - score)
    checks = tuple(Check(f"check_{i}", "A rule.", outcome) for i, outcome in enumerate(outcomes))
    return chapter.verdict_type(chapter.key, chapter.title, str(piece), 1, checks)


@pytest.fixture
def grade(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Return a function that grades these files. Their checks don't run, nor the class page's question.

    The seed is 1, unless an option gives another.
    """
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(batch, "check_piece", checked)
    monkeypatch.setattr(class_page, "question", lambda *_, **__: ExamQuestion("", ("",), 0, "", ""))

    def run(files: Mapping[str, str | bytes], class_list: str = "", *options: str) -> Result:
        (tmp_path / "class.zip").write_bytes(packed(files))
        (tmp_path / "list.csv").write_text(class_list, encoding="utf-8")
        lists = ["list.csv"] if class_list else []
        return CliRunner().invoke(main, ["grade", "class.zip", *lists, "--seed", "1", *options])

    return run


def rows(path: Path) -> list[list[str]]:
    with path.open(encoding="utf-8-sig", newline="") as file:
        return list(csv.reader(file))


def points(name: str = "table.csv", place: int = 2) -> dict[str, str]:
    """Return the cells of one column that aren't empty, by the first cell of their row."""
    return {row[0]: row[place] for row in rows(OUT / name)[1:] if row[place]}


def said(done: Result) -> str:
    return " ".join(done.output.split())


def asked() -> list[str]:
    """Return what the open questions are about."""
    return [row[0] for row in read_rows(OUT / "answers.csv") if not row[1]]


def answer(*texts: str) -> None:
    """Answer all open questions, and save answers.csv as a spreadsheet would."""
    every = read_rows(OUT / "answers.csv")
    for row, text in zip([row for row in every if not row[1]], texts, strict=True):
        row[1] = text
    lines = (";".join(f'"{cell}"' for cell in row) for row in every)
    (OUT / "answers.csv").write_text("\r\n".join(lines), encoding="utf-8")


def workbook(*first: str, **more: tuple[str, ...]) -> bytes:
    """Return the smallest Excel file with these rows, and with more sheets."""
    sheets = {"a": first, **more}
    schema = "http://schemas.openxmlformats.org"
    main, office = f"{schema}/spreadsheetml/2006/main", f"{schema}/officeDocument/2006/relationships"
    link = f'<Relationship Id="{{0}}" Type="{office}/{{1}}" Target="{{0}}.xml"/>'
    links = f'<Relationships xmlns="{schema}/package/2006/relationships">{{}}</Relationships>'
    names = "".join(f'<sheet name="{name}" sheetId="{ord(name)}" r:id="{name}"/>' for name in sheets)
    files = {
        "_rels/.rels": links.format(link.format("xl/workbook", "officeDocument")),
        "xl/_rels/workbook.xml.rels": links.format("".join(link.format(one, "worksheet") for one in sheets)),
        "xl/workbook.xml": f'<workbook xmlns="{main}" xmlns:r="{office}"><sheets>{names}</sheets></workbook>',
    }
    cell = '<c t="inlineStr"><is><t>{}</t></is></c>'
    for name, rows in sheets.items():
        cells = "".join(f"<row>{''.join(map(cell.format, row.split(',')))}</row>" for row in rows)
        files[f"xl/{name}.xml"] = f'<worksheet xmlns="{main}"><sheetData>{cells}</sheetData></worksheet>'
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as into:
        for name, text in files.items():
            into.writestr(name, text)
    return buffer.getvalue()
