"""Runs the commands of the README and the tutorial in a minimal Debian 13 system.

The tests share one build, and must run in order. To keep the system, set GRADMILL_DEBIAN13_TREE to a new path.
"""

from pathlib import Path

import pytest

import guides
from other_system import QUICKSTART_OUTPUT, check_inside, minimal_system
from sandbox import user_in_sandbox

pytestmark = pytest.mark.timeout(3600)


@pytest.fixture(scope="module")
def system():
    with minimal_system("trixie", "ca-certificates python3-pip", kept="GRADMILL_DEBIAN13_TREE") as tree:
        yield tree


def test_quickstart_prints_the_documented_results(system):
    result = check_inside(system, "scripts/quickstart")
    assert result.stdout.splitlines() == QUICKSTART_OUTPUT
    assert "warning:" not in result.stderr


@pytest.mark.parametrize("name", ["docs/tutorial.md", "README.md"])
def test_page(system, tmp_path, name):
    prerequisites = "scripts/support/install-packages curl"
    if name == "README.md":
        prerequisites += " && scripts/install --extras finetune && .venv/bin/pip install pandas"
    check_inside(system, "sh", "-c", prerequisites)
    with user_in_sandbox(tmp_path, system, Path("/gradmill"), PATH="/usr/sbin:/usr/bin") as user:
        guides.follow(name, user)
