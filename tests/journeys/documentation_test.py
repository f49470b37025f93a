"""Follows the README, the tutorial and the how-to guides, and runs the notebooks."""

import nbformat
import pytest

import guides
from page import PAGES, read_blocks
from user import ROOT

pytestmark = pytest.mark.timeout(1500)
INSTALLING_PAGES = "README.md", "docs/tutorial.md", "docs/how-to/install.md"


@pytest.mark.parametrize("name", PAGES)
def test_page(request, name):
    if all(block.marker for block in read_blocks(name)):
        pytest.skip("the page has no block to run")
    guides.follow(name, request.getfixturevalue("newcomer" if name in INSTALLING_PAGES else "user"))


@pytest.mark.parametrize("path", sorted(ROOT.glob("examples/**/*.ipynb")), ids=lambda path: path.name)
def test_notebook(user, path):
    notebook = path.relative_to(ROOT)
    user.run(f"jupyter execute --inplace {notebook}")
    cells = nbformat.read(user.files / notebook, as_version=4).cells
    text = "".join(output.get("text", "") for cell in cells for output in cell.get("outputs", []))
    assert "100%|" in text, "the notebook showed no progress bar"
    assert "Warning" not in text
