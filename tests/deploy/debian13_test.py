"""Runs the commands of the README and the tutorial in a minimal Debian 13 system.

To keep the system, set GRADMILL_DEBIAN13_TREE to a new path. A later run with the same path rebuilds incrementally.
Enter it with `unshare --pid --fork --mount-proc --root=PATH --wd=/gradmill bash`.
"""

import contextlib
import filecmp
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

import guides
from artifacts import CACHE, ROOT, base_tree
from sandbox import user_in_sandbox
from servers.process import run
from user import INHERITED

PACKAGES = set((ROOT / "scripts/support/build-packages.txt").read_text().split())


def prepare(tree):
    """Creates the system unless it exists, and copies new and changed sources to its /gradmill."""
    if not tree.exists():
        run(["cp", "--archive", base_tree("trixie"), tree], timeout=600)
        shutil.copytree("/usr/local/share/ca-certificates", tree / "usr/local/share/ca-certificates")
        (tree / "etc/hosts").write_text("127.0.0.1 localhost\n")
    listing = run(["git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    for name in listing.split("\0"):
        source, copy = ROOT / name, tree / "gradmill" / name
        if source.is_file() and not (copy.exists() and filecmp.cmp(source, copy, shallow=False)):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, copy)
    return tree


def run_inside(tree, *command, user=0):
    """Uses a PID namespace, so that no process or mount outlives the command."""
    enter = ["unshare", "--pid", "--kill-child", "--mount-proc", f"--root={tree}", "--wd=/gradmill", f"--setuid={user}"]
    with_sys = ["unshare", "--mount", "sh", "-c", 'mount --rbind /sys "$0/sys" && exec "$@"', tree]
    environment = {name: value for name, value in os.environ.items() if INHERITED.fullmatch(name)}
    environment |= {"HOME": "/root", "PATH": "/usr/sbin:/usr/bin"}
    return subprocess.run([*with_sys, *enter, *command], env=environment, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True)


def quickstart(tree, user=0):
    return run_inside(tree, "scripts/quickstart", user=user)


@contextlib.contextmanager
def temporary_system():
    # Not in /tmp, which may be small or forbid device files.
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as directory:
        yield prepare(Path(directory, "system"))


@pytest.fixture
def system():
    with temporary_system() as tree:
        yield tree


@pytest.fixture(scope="module")
def shared_system():
    """The tests that use this system share one build, and must run in order."""
    kept = os.environ.get("GRADMILL_DEBIAN13_TREE")
    with contextlib.nullcontext(prepare(Path(kept).resolve())) if kept else temporary_system() as tree:
        yield tree


def test_quickstart_without_root_lists_the_missing_packages(system):
    result = quickstart(system, user=65534)
    assert result.returncode == 1
    reason, command = result.stderr.splitlines()
    assert "needs root or sudo" in reason
    assert PACKAGES <= set(command.split())


def test_quickstart_without_apt_lists_only_what_is_missing(system):
    for program in ("apt-get", "dpkg-query"):
        (system / "usr/bin" / program).unlink()
    shutil.copy("/usr/include/zlib.h", system / "usr/local/include/")
    result = quickstart(system)
    assert result.returncode == 1
    assert set(re.findall(r"\(on Debian: (.+)\)", result.stderr)) == PACKAGES - {"zlib1g-dev"}, result.stderr


def test_dependency_check_accepts_the_build_machine():
    run([ROOT / "scripts/support/check-dependencies"])


@pytest.mark.timeout(3600)
def test_quickstart_prints_the_documented_results(shared_system):
    result = quickstart(shared_system)
    assert result.returncode == 0, result.stderr
    expected = re.findall(r"^final validation error: .*", (ROOT / "README.md").read_text(), re.MULTILINE)
    assert result.stdout.splitlines() == expected[:2]


@pytest.mark.timeout(3600)
@pytest.mark.parametrize("name", ["docs/tutorial.md", "README.md"])
def test_page(shared_system, tmp_path, name):
    prerequisites = "scripts/support/install-build-packages curl"
    if name == "README.md":
        prerequisites += " && scripts/install --extras finetune && .venv/bin/pip install pandas"
    installation = run_inside(shared_system, "sh", "-c", prerequisites)
    assert installation.returncode == 0, installation.stderr
    with user_in_sandbox(tmp_path, shared_system, Path("/gradmill"), PATH="/usr/sbin:/usr/bin") as user:
        guides.follow(name, user)
