"""The generated pages on the Python API and the diagnostic codes agree with the sources."""

import runpy
from pathlib import Path

import pytest

import gradmill

ROOT = Path(__file__).resolve().parents[2]
GENERATOR = runpy.run_path(str(ROOT / "docs/python_reference.py"))
PAGE = GENERATOR["PAGE"].read_text()
DIAGNOSTICS = runpy.run_path(str(ROOT / "docs/diagnostic_codes.py"))


def test_the_page_is_up_to_date():
    remedy = "regenerate it with docs/python_reference.py; see CONTRIBUTING.md"
    assert GENERATOR["render"]() == PAGE, f"docs/reference/python.md is out of date; {remedy}"


def test_the_page_has_the_parameters_from_the_option_table():
    section = PAGE.partition("\n## `AutoClassifier`\n")[2].partition("\n### ")[0]
    parameters = gradmill.AutoClassifier().get_params()
    assert [parameter for parameter in parameters if f"`{parameter}`" not in section] == []


@pytest.fixture(scope="module")
def codes():
    return DIAGNOSTICS["source_codes"](ROOT)


def test_the_page_of_diagnostics_is_up_to_date(codes):
    problem = "docs/reference/diagnostics.md is out of date; run docs/diagnostic_codes.py"
    assert DIAGNOSTICS["render"](codes) == DIAGNOSTICS["PAGE"].read_text(), problem


def test_a_new_or_removed_diagnostic_code_is_an_error(codes):
    with pytest.raises(ValueError, match="explain new_code; remove bad_rows"):
        DIAGNOSTICS["render"]((codes | {"new_code"}) - {"bad_rows"})


def test_every_way_to_set_a_diagnostic_code_is_found(tmp_path):
    sources = {
        "src/literal.cc": 'note({.code = "literal", .option = "an_option"});',
        "src/constant.h": 'constexpr const char* kLost = "constant";',
        "src/constant.cc": "note({.code = kLost});",
        "src/helper.cc": 'return {.code = code}; warn("by_helper", "learning_rate");',
        "python/gradmill/module.py": 'Diagnostic(f(x), "second"), Diagnostic("", code="keyword")',
    }
    for name, text in sources.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    expected = {"literal", "constant", "by_helper", "second", "keyword"}
    assert DIAGNOSTICS["source_codes"](tmp_path) == expected
