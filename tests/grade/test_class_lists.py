"""Class lists are read as course systems, registries and spreadsheets save them."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from kvlab.errors import UserError
from kvlab.grade.roster.class_list import read_class
from kvlab.grade.roster.lookup import Student
from tests.helpers.fake_grading import workbook

ANN, JOSE = ("Ann Lee", "1236"), ("José Peña", "1237")

LISTS = {
    "Blackboard": """
Last Name,First Name,Username,Student ID,Last Access,Availability,Chapter 3 [Total Pts: 18 Score] |9
Lee,Ann,1236,00341,,Yes,
Peña,José,1237,00342,,Yes,
""",
    "Brightspace": """
OrgDefinedId,Username,Last Name,First Name,Email,End-of-Line Indicator
#1236,#alee,Lee,Ann,al@uni.edu,#
#1237,#jpena,Peña,José,jp@uni.edu,#
""",
    "the class list of Brightspace": """
Name,UserName,OrgDefinedId,Role
"Lee, Ann",1236,9,Student
"Peña, José",1237,8,Student
""",
    "Sakai": """
"Chapter 3 ","SCORE_GRADE_TYPE"
""
"Display ID","ID","Last Name","First Name","grade","Submission date"
"1236","1236","Lee","Ann","",""
"1237","1237","Peña","José","",""
""",
    "GitHub Classroom": """
"identifier","github_username","github_id","name"
"Ann Lee","1236","5",""
"José Peña","1237","6",""
""",
    "Classroom 50": """
username,first_name,last_name,email,section,github_id
1236,Ann,Lee,,,5
1237,José,Peña,,,6
""",
    "CAMPUSonline": """
REGISTRATION_NUMBER;FAMILY_NAME_OF_STUDENT;FIRST_NAME_OF_STUDENT;GRADE
1236;Lee;Ann;
1237;Peña;José;
""",
    "Stud.IP": """
Anrede;Titel;Vorname;Nachname;Titel2;Nutzernamen;Privatadr;E-Mail;Matrikelnummer
;;Ann;Lee;;al3;;al3@uni.edu;1236
;;José;Peña;;jp4;;jp4@uni.edu;1237
""",
    "Banner": """
Student Name,Student ID,Registration Status,Level,Credit Hours
"Lee, Ann",1236,Registered,UG,4
"Peña, José",1237,Registered,UG,4
""",
    "eGrades": """
Enrl Cd,Perm #,Grade,Final Units,Student Last,Student First Middle,Email
08235,A1,,4.0,LEE,ANN,1236
08250,A2,,4.0,PEÑA,JOSÉ,1237
""",
    "a German gradebook of Moodle": """
Vorname,Nachname,ID-Nummer,Institution,Abteilung,E-Mail-Adresse,Aufgabe: Kapitel 1 (Punkte)
Ann,Lee,1236,,,al3@uni.edu,-
José,Peña,1237,,,jp4@uni.edu,-
""",
    "a French gradebook of Moodle": """
Prénom,Nom de famille,Numéro d'identification,Adresse de courriel
Ann,Lee,1236,
José,Peña,1237,
""",
    "a Spanish registry": """
No.,MATRÍCULA,NOMBRE
1,1236,Ann Lee
2,1237,José Peña
""",
    "a last name that is called Name": """
Name;Vorname;Matr.-Nr.;Matrikel-Nr.
Lee;Ann;;1236
Peña;José;;1237
""",
    "a title above the table": """
Distributed Systems 2026,
,
Name,Student ID
Ann Lee,1236
José Peña,1237
""",
    "a line for Excel": """sep=;
Name;Student ID
Ann Lee;1236
José Peña;1237
""",
    "rows below the table": """
Name;ID
Ann Lee;1236
José Peña;1237
Total;2
# Exported 2026-12-20;
""",
    "numbers as texts": """
Name,ID
Ann Lee,="1236"
José Peña,'1237
""",
    "a name that a student prefers": """
Name,ID
"Lee, Ann (Annie)",1236
José Peña (Pepe),1237
""",
    "unknown names of columns": """
Mitglieder;Zeichen
Ann Lee;1236
José Peña;1237
""",
    "no names of columns": """
Lee,Ann,1236
Peña,José,1237
""",
}


@pytest.mark.parametrize("name", LISTS)
def test_class_list_gives_the_right_names_and_ids(name: str, tmp_path: Path) -> None:
    path = tmp_path / "list.csv"
    path.write_text(LISTS[name], encoding="utf-8")
    of = read_class(path)
    assert len(of.rows) == 2
    for student, (wanted, number) in zip(of.rows, (ANN, JOSE), strict=True):
        assert number in student.ids
        assert of.names.find(Student(wanted))[0] == student
    column = of.understood.removeprefix("list.csv: 2 students, name from '").partition("'")[0]
    place = [head.strip() for head in of.columns].index(column)
    assert all(row[place] for row in of.rows.values())


def test_second_row_of_canvas_s_header_is_not_reported_like_a_student(tmp_path: Path) -> None:
    rows = "Student,ID,Section,Lab (9)\n,,,Manual Posting\n    Points Possible,,,6\nAnn Lee,1,A,\n,,B,"
    (path := tmp_path / "list.csv").write_text(rows, encoding="utf-8")
    assert read_class(path).understood.endswith("Left out: B.")


def test_the_line_about_the_list_says_what_was_understood(tmp_path: Path) -> None:
    path = tmp_path / "list.csv"
    path.write_text(LISTS["rows below the table"], encoding="utf-8")
    assert read_class(path).understood == (
        "list.csv: 2 students, name from 'Name', ID from 'ID' (such as José Peña). "
        "Left out: Total; # Exported 2026-12-20."
    )


NAMES = {
    "cp850": ("Ana Gálvez",),  # in cp1252, this byte is a space
    "cp1250": ("Łukasz Żak", "Jiří Dvořák", "Szűcs Gergő"),
    "cp1251": ("Петров Иван", "Шевченко Олексій"),
    "cp1252": ("José Núñez", "Zoë Müller", "Søren Kjær", "Hélène Brûlé", "Bo\xa0Roe"),
    "cp1253": ("Γιώργος Παπαδόπουλος",),
    "cp1254": ("Ayşe Çelik", "Gökhan Doğan"),
    "mac_roman": ("Jürgen Groß",),
    "utf-16": ("Łukasz Żak", "张伟"),
    "utf-16-le": ("Łukasz Żak",),  # without a mark
}


@pytest.mark.parametrize(
    ("encoding", "name"), [(page, name) for page, names in NAMES.items() for name in names]
)
def test_excel_saves_names_in_the_code_page_of_its_country(encoding: str, name: str, tmp_path: Path) -> None:
    mark = "\t" if encoding == "utf-16" else ";"  # as Excel's "Unicode text"
    (tmp_path / "list.txt").write_bytes(
        f"Name{mark}ID\r\nAnn Lee{mark}7\r\n{name}{mark}8\r\n".encode(encoding)
    )
    assert [one.name for one in read_class(tmp_path / "list.txt").rows] == ["Ann Lee", name]


@pytest.mark.parametrize("encoding", ["cp1252", "mac_roman", "cp850"])
def test_class_may_have_names_from_several_languages(encoding: str, tmp_path: Path) -> None:
    names = ["Zoë Müller", "José Núñez", "Søren Løop"]
    rows = "".join(f"{name};{number}\r\n" for number, name in enumerate(names, start=7))
    (tmp_path / "list.csv").write_bytes(f"Name;ID\r\n{rows}".encode(encoding))
    assert [one.name for one in read_class(tmp_path / "list.csv").rows] == names


@pytest.mark.parametrize("name", ["Jan\xa0van Dijk".encode("cp1252"), "Ana Sá".encode("cp850")])
def test_a_byte_that_may_be_a_letter_or_a_space_is_not_guessed(name: bytes, tmp_path: Path) -> None:
    (tmp_path / "list.csv").write_bytes(b"Name;ID\r\nAnn Lee;7\r\n%b;8\r\n" % name)
    with pytest.raises(UserError, match="CSV UTF-8"):
        read_class(tmp_path / "list.csv")


def test_excel_files_are_read_too(tmp_path: Path) -> None:
    (tmp_path / "list.xlsx").write_bytes(
        workbook("Distributed Systems,", "Vorname,Nachname,Matrikelnummer", "José,Peña,00341")
    )
    (one,) = read_class(tmp_path / "list.xlsx").rows
    assert (one.name, one.ids) == ("José Peña", ("00341",))


@pytest.mark.parametrize(
    ("data", "said"),
    [
        (b"", "is empty"),
        (b"\x00\x01\x02", "isn't a table"),
        (
            "姓名;ID\n张伟;7\n".encode("gbk"),
            'kvlab can\'t tell its alphabet. Open it in a spreadsheet, and save it as "CSV UTF-8"',
        ),
        (b"Name;ID\n\xe3\xe5\xe3 \xeb\xe4\xef;7\n", "can't tell its alphabet"),  # Hebrew
        (b"<html><table><tr><td>Ann</td></tr></table>", "is a web page"),
        (
            b"Group,Room,Day\nCS,A,Monday\n",
            "which column of list.csv has the names? Its first line says 'Group', 'Room' and 'Day'",
        ),
        (b"PK\x03\x04...", "can't be read"),
        (b"Name,ID\n", "has no students"),
    ],
)
def test_list_that_cannot_be_read_names_the_cause(
    data: bytes, said: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("list.csv").write_bytes(data)
    with pytest.raises(UserError) as caught:
        read_class(Path("list.csv"))
    assert said in str(caught.value)


def test_excel_file_without_its_library_is_to_be_saved_as_csv(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "python_calamine", None)
    (tmp_path / "list.xlsx").write_bytes(workbook("Name,ID", "Nora Vale,1"))
    with pytest.raises(UserError, match=r"python-calamine isn't installed.* CSV"):
        read_class(tmp_path / "list.xlsx")
