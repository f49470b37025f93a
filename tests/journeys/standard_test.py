"""The journeys of the standard suite. They use the build tree and free ports instead of an installation and a sandbox."""

import os
import re
from pathlib import Path

import pytest

import guides
from page import PAGES, Page, read_blocks
from user import ROOT, User


@pytest.fixture
def user(tmp_path):
    """A user whose working directory has only the programs and the penguins."""
    programs, directory = Path(os.environ["GRADMILL_BIN"]), tmp_path / "gradmill"
    (directory / "build/release").mkdir(parents=True)
    (directory / "build/release/bin").symlink_to(programs)
    (directory / "data").symlink_to(ROOT / "data")
    variables = {name: os.environ[name] for name in ("PYTHONPATH", "PYTHONDONTWRITEBYTECODE")}
    with User(tmp_path / "home", directory, PATH=f"{programs}:{ROOT}/build/venv/bin:{os.environ['PATH']}", **variables) as user:
        yield user


def page_on_free_ports(name, user):
    page = Page(name, user)
    page.placeholders = {
        "gradmill up": "gradmill up --port 0 --http 0 --no-open",
        "gradmill serve": "gradmill serve --port 0",
        ":8080": lambda _: user.printed(r"^gradmill: listening on [\d.]+(:\d+)"),
    }
    return page


def test_readme_tables(user):
    page = page_on_free_ports("README.md", user)
    page.skip_to("churn.csv")
    guides.readme_tables(user, page)


def test_tutorial(user):
    page = page_on_free_ports("docs/tutorial.md", user)
    page.placeholders["scripts/quickstart"] = "true"  # The test `quickstart` runs it.
    guides.tutorial(user, page)
    page.follow()


def test_markers_name_existing_suites():
    suites = re.findall(r"^[a-z]\S*", (ROOT / "tests/suites/suites.txt").read_text(), re.MULTILINE)
    for name in PAGES:
        for block in read_blocks(name):
            assert set(re.findall(r"the suite ([\w-]+)", block.marker or "")) <= set(suites), f"{name}:{block.line}"


def test_every_guide_has_a_page():
    assert set(guides.GUIDES) <= set(PAGES)
