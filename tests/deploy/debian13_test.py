"""Runs the commands of the README and the tutorial in a minimal Debian 13 system, with Debian's packages.

The tests share one build, and must run in order. To keep the system, set GRADMILL_DEBIAN13_TREE to a new path.
"""

from pathlib import Path

import pytest

import guides
from artifacts import ROOT
from other_system import QUICKSTART_OUTPUT, USER, check_inside, minimal_system, run_inside
from sandbox import user_in_sandbox

pytestmark = pytest.mark.timeout(3600)


@pytest.fixture(scope="module")
def system():
    with minimal_system("trixie", kept="GRADMILL_DEBIAN13_TREE") as tree:
        yield tree


def test_the_debian_toolchain_without_root_lists_the_missing_packages():
    with minimal_system("trixie") as tree:
        result = run_inside(tree, "scripts/quickstart", "--toolchain", "debian", user=USER)
    assert result.returncode == 1
    reason, command = result.stderr.splitlines()
    assert "needs root or sudo" in reason
    assert set((ROOT / "scripts/support/build-packages.txt").read_text().split()) <= set(command.split())


def test_quickstart_prints_the_documented_results(system):
    result = check_inside(system, "scripts/quickstart")
    assert result.stdout.splitlines() == QUICKSTART_OUTPUT
    assert "warning:" not in result.stderr
    assert not (system / "gradmill/build/conda").exists()


@pytest.mark.parametrize("name", ["docs/tutorial.md", "README.md"])
def test_page(system, tmp_path, name):
    prerequisites = "scripts/support/install-packages curl"
    if name == "README.md":
        prerequisites += " && scripts/install --extras finetune && .venv/bin/pip install pandas"
    check_inside(system, "sh", "-c", prerequisites)
    with user_in_sandbox(tmp_path, system, Path("/gradmill"), PATH="/usr/sbin:/usr/bin") as user:
        guides.follow(name, user)
