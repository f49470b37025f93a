"""The committed Python reference agrees with the docstrings and the option table."""

import runpy
from pathlib import Path

import gradmill

GENERATOR = runpy.run_path(str(Path(__file__).resolve().parents[2] / "docs/python_reference.py"))
PAGE = GENERATOR["PAGE"].read_text()


def test_the_page_is_up_to_date():
    remedy = "regenerate it with docs/python_reference.py; see CONTRIBUTING.md"
    assert GENERATOR["render"]() == PAGE, f"docs/reference/python.md is out of date; {remedy}"


def test_the_page_has_the_parameters_from_the_option_table():
    section = PAGE.partition("\n## `AutoClassifier`\n")[2].partition("\n### ")[0]
    parameters = gradmill.AutoClassifier().get_params()
    assert [parameter for parameter in parameters if f"`{parameter}`" not in section] == []
