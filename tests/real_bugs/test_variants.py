"""A variant is its base design with its edits, or an error."""

import pytest

from tests.helpers import variants


@pytest.fixture
def variant(tmp_path, monkeypatch):
    monkeypatch.setattr(variants, "ROOT", tmp_path)
    monkeypatch.setattr(variants, "BUILT", tmp_path / "build")
    (tmp_path / "base.py").write_text("one\nsame\n\ntwo\nsame\n")

    def text_after(edits):
        (tmp_path / "bug.diff").write_text(f"A bug.\n--- base.py\n@@\n{edits}\n")
        return variants.design_file(tmp_path / "bug").read_text()

    return text_after


def test_file_of_a_variant_follows_its_edits(variant):
    assert variant("-one\n+1\n@@\n-same\n\n two") == "1\n\ntwo\nsame\n"
    assert variant(" two\n-same") == "one\nsame\n\ntwo\n"


@pytest.mark.parametrize(
    ("edit", "error"),
    [("-same", "2 times"), ("-three", "0 times"), ("-wo", "0 times"), ("two", "must begin")],
)
def test_bad_edit_is_an_error_that_names_its_file(variant, edit, error):
    with pytest.raises(ValueError, match=rf"bug\.diff: .*{error}"):
        variant(edit)
