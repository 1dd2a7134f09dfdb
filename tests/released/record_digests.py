"""Before a release, add what each exercise has today to its released.toml."""

import json

from kvlab.course.catalog import exercises
from kvlab.course.digests import content_digest, digest
from kvlab.course.released_files import docstring_digests, given_files, released


def main():
    for exercise in exercises().values():
        before = released(exercise)
        texts = {*before.texts, *docstring_digests(exercise.starter_text)}
        files = {name: {*digests} for name, digests in before.files.items()}
        contents = {name: {*digests} for name, digests in before.contents.items()}
        for name, text in given_files(exercise):
            files.setdefault(name, set()).add(digest(text))
            if name.endswith((".py", ".md")) and name != exercise.tests:  # tests are the reader's once edited
                contents.setdefault(name, set()).add(content_digest(name, text))
        lines = [
            "# What released versions had: see kvlab/course/released_files.py. Only add to this file.",
            f"texts = {json.dumps(sorted(texts))}",  # TOML writes a list of texts as JSON does
            "",
            "[files]",
            *(f'"{name}" = {json.dumps(sorted(files[name]))}' for name in sorted(files)),
            "",
            "[contents]",
            *(f'"{name}" = {json.dumps(sorted(contents[name]))}' for name in sorted(contents)),
            "",
            "[checks]",
            *(f'{old} = "{new}"' for old, new in before.checks.items()),
            "",
        ]
        exercise.released_file.parent.mkdir(exist_ok=True)
        exercise.released_file.write_text("\n".join(lines), encoding="utf-8")


if __name__ == "__main__":
    main()
