"""Columns: what the columns of a class list are, whatever language their names are in."""

import re
from collections.abc import Sequence

import msgspec

from kvlab.grade.roster.lookup import words
from kvlab.grade.spreadsheet import Rows, number_in

# Without capitals, accents and spaces.
_WHOLE = """
    student students fullname name names displayname learner participant vollstandigername teilnehmer
    studierende studierender nomcomplet nometprenom etudiant nombrecompleto estudiante alumno
    nomecompleto nomecognome studente volledigenaam navn namn nimi imieinazwisko nazwiskoiimie celejmeno
    фио 姓名 氏名 이름
"""
_FIRST = """
    firstname first firstmiddle forename givenname givennames vorname prenom nombre nombres nome imie
    jmeno krestnijmeno fornavn fornamn etunimi voornaam keresztnev utonev ad prenume ime
    имя име
"""
_MIDDLE = "middle middlename отчество презиме"
_LAST = """
    lastname last surname familyname nachname familienname zuname nom nomdefamille apellidos apellido
    cognome sobrenome apelido nazwisko prijmeni etternavn efternavn efternamn sukunimi achternaam
    vezeteknev soyad prezime
    фамилия primerapellido segundoapellido apellidopaterno apellidomaterno
"""
_LOGINS = """
    sisloginid username login loginid netid uniqname benutzername nutzername nutzernamen anmeldename
    kennung nomdutilisateur nombredeusuario логин
"""
_IDS = """
    id identifier sisuserid idnumber sid number userid eid uid universityid campusid emailaddress email
    orgdefinedid displayid githubusername registrationnumber matriculationnumber matrikelnummer matrikelnr
    matrikel idnummer emailadresse matricule identifiant numeroetudiant adressedecourriel adressemail
    courriel matricola direcciondecorreo correo correoelectronico numeroid matricula numerodeidentificacion
    numerodidentification studentnummer studienummer nrindeksu numeralbumu numerindeksu osobnicislo uco
    rosteridentifier neptunkod 学号 学籍番号 학번
"""

_ID, _NAME = re.compile(r"(?=(\D*\d){4})[\w/-]+(\.0)?"), re.compile(r"[^\d@#]+ [^\d@#]+")
"""What's in a column whose name we don't know: 62311 or 1MI0600101, and Ann Lee."""


class Columns(msgspec.Struct, frozen=True):
    """The places of the parts of a name, of the IDs, and of the grade in Moodle's grading worksheet."""

    name: list[int]
    ids: list[int]
    middle: list[int] = []  # people often leave that name out
    grade: int | None = None


def key(head: str) -> str:
    """Return the name of a column without capitals, accents, spaces, brackets, and "of student"."""
    found = words(re.sub(r"\(.*?\)|\[.*?\]", "", head))
    return "".join(word for word in found if word not in ("student", "of")) or "".join(found)


def kind(head: str) -> str:
    """Return the kind of the IDs in this column."""
    return "login" if key(head) in _LOGINS.split() else "github" if key(head) == "githubusername" else "ID"


def by_name(heads: Sequence[str], rows: Rows) -> Columns | None:
    """Find the columns by their names. Returns None if we know none of them."""
    whole, first, middle, last, ids = (
        [place for place, head in enumerate(heads) if key(head) in known.split()]
        for known in (_WHOLE, _FIRST, _MIDDLE, _LAST, _IDS + _LOGINS)
    )
    if first and whole and not last:
        whole, last = [], whole[:1]  # "Name" next to "Vorname" is the last name
    name = whole[:1] or [*first[:1], *middle[:1], *last[:2]]
    name = name if any(row[place].strip() for row in rows for place in name) else []
    if not name and not ids and not whole:
        return None
    if not system(heads) and not _all_different([[row[place] for place in ids] for row in rows], _ID):
        ids += _all_different(rows, _ID)
    return Columns(name or _all_different(rows, _NAME), ids, middle)


def _all_different(rows: Rows, form: re.Pattern[str]) -> list[int]:
    """Return the first column in which nearly all cells have this form, and differ."""
    counts = [len({*filter(form.fullmatch, map(str.strip, cells))}) for cells in zip(*rows, strict=True)]
    return [place for place, count in enumerate(counts) if count > 0.8 * len(rows)][:1]


def by_content(rows: Rows) -> Columns | None:
    """Find the columns by what's in them, as in `Ann Lee,1234`. Returns None if that isn't clear."""
    used = [place for place in range(len(rows[0])) if any(row[place].strip() for row in rows)]
    ids = [place for place in used if sum(is_id(row[place]) for row in rows) >= len(rows) / 2]
    names = [place for place in used if place not in ids]
    return Columns(names, ids) if len(names) == 1 or (len(names) in (2, 3) and ids) else None


def is_id(cell: str) -> bool:
    """Return whether a cell can have a number, a login or an email address, and not a name."""
    return re.search(r"[\d@]", cell) is not None


def by_shape(heads: Sequence[str], rows: Rows) -> Columns | None:
    """Recognize Moodle's grading worksheet in any language. Its columns are "Participant 12", the name unless
    it's hidden, IDs, the status, maybe the group, the grade, and then one maximum or scale for all."""
    if not _are_participants([row[0] for row in rows]) or kind(heads[0]) != "ID" or is_id(heads[0]):
        return None
    same = [place for place in range(3, len(heads)) if len({row[place] for row in rows}) == 1]
    most = [p for p in same if number_in(rows[0][p])][-1:] or [p for p in same if "\n" in rows[0][p]]
    return _worksheet(heads, rows, grade=most[0] - 1) if most else None


def _worksheet(heads: Sequence[str], rows: Rows, grade: int) -> Columns:
    ids = [p for p in range(2, grade) if key(heads[p]) in (_IDS + _LOGINS).split() or "@" in rows[0][p]]
    has_names = bool(ids) or (grade > 2 and 2 * len({row[1] for row in rows}) >= len(rows))
    return Columns([1] if has_names else [], [0, *ids], grade=grade)


def _are_participants(cells: Sequence[str]) -> bool:
    """Return whether all are one word and a number. The s of s1234 is too short for a word."""
    starts = {found[1] if (found := re.fullmatch(r"(\D{2,})\d+", cell)) else "" for cell in cells}
    return len(starts) == 1 and not re.fullmatch(r"[ -~]{0,4}", starts.pop())


def system(heads: Sequence[str]) -> str:
    """Return the course system that exported a gradebook with these columns, or ""."""
    keys = [key(head) for head in heads]
    if "section" in keys and "id" in keys and {"student", "lastname"} & {*keys}:
        return "canvas"
    if "endlineindicator" in keys:
        return "brightspace"
    if {"username", "lastaccess", "availability"} <= {*keys} or re.search(r"\] \|\d+", str(heads)):
        return "blackboard"
    is_moodle = any(re.fullmatch(r"\w[^:]*: .+ \(.+\)", one) for one in heads)  # Assignment: Ring (Real)
    return "moodle" if is_moodle or "lastdownloadedfromthiscourse" in keys else ""
