"""The conda-forge toolchain, for an ordinary user of a minimal Debian 11 system that has pip but no compiler.

The first three tests share one build, and must run in order. To keep the system, set GRADMILL_CONDA_TREE to a new path.
"""

import os
import re
import shutil
import signal
import subprocess

import pytest

from artifacts import ROOT
from other_system import QUICKSTART_OUTPUT, USER, check_inside, minimal_system
from servers.process import run, wait_until

pytestmark = pytest.mark.timeout(3600)


@pytest.fixture(scope="module")
def system():
    with minimal_system("bullseye", "ca-certificates python3-pip", kept="GRADMILL_CONDA_TREE") as tree:
        assert not any(tree.glob("usr/bin/*g++*"))
        yield tree


def files_outside_the_checkout(tree):
    return run(["find", tree, "-path", tree / "gradmill", "-prune", "-o", "-uid", str(USER), "!", "-type", "d", "-printf", "/%P\n"]).split()


def test_quickstart(system):
    result = check_inside(system, "scripts/quickstart", user=USER)
    assert result.stdout.splitlines() == QUICKSTART_OUTPUT
    assert "warning" not in result.stderr.lower()
    assert files_outside_the_checkout(system) == []


def test_the_standard_suite(system):
    result = check_inside(system, "scripts/test", user=USER)
    assert "100% tests passed" in result.stdout
    assert "warning:" not in result.stderr
    assert files_outside_the_checkout(system) == []


def test_install_brings_its_own_python(system):
    commands = "scripts/install --extras none && cd /tmp && /gradmill/.venv/bin/gradmill --version"
    log = check_inside(system, "sh", "-c", commands, user=USER).stderr
    assert "too old" in log
    assert "Building CXX" not in log, "it must reuse the build of the tests"
    shutil.rmtree(system / "gradmill/.venv")


class Checkout:
    """The scripts, with a toolchain that consists of one small package."""

    def __init__(self, directory):
        self.directory, self.home = directory, directory.with_name("home")
        self.home.mkdir(exist_ok=True)
        shutil.copytree(ROOT / "scripts", directory / "scripts")
        (directory / "environment.yml").write_text("dependencies:\n  - jq=1.8.2\n")
        self.environment = os.environ | {"GRADMILL_TOOLCHAIN": "conda", "HOME": str(self.home)}
        self.environment.pop("XDG_CONFIG_HOME", None)

    def start(self, *prefix):
        return subprocess.Popen([*prefix, "scripts/support/install-toolchain"], cwd=self.directory, env=self.environment,
                                stderr=subprocess.PIPE, text=True, start_new_session=True)

    def error(self, *prefix):
        """Expects a failure, and returns its one message."""
        process = self.start(*prefix)
        (message,) = [line for line in process.communicate()[1].splitlines() if not line.startswith("installing")]
        assert process.returncode == 1
        return message

    def install(self):
        process = self.start()
        errors = process.communicate()[1]
        assert process.returncode == 0, errors
        script = ". build/toolchain.sh && type -P jq && jq --version"
        assert run(["bash", "-c", script], cwd=self.directory).split() == [f"{self.directory}/build/conda/bin/jq", "jq-1.8.2"]
        assert list(self.home.rglob("*")) == []
        assert any(self.directory.glob("build/conda/conda-meta/jq-*.licenses/*"))
        return errors


@pytest.fixture(params=["micromamba", "mamba", "conda", "pip"])
def checkout(request, tmp_path):
    """A checkout on a machine that has only this solver."""
    made = Checkout(tmp_path / "gradmill")
    programs = tmp_path / "bin"
    programs.mkdir()
    if request.param == "pip":
        (programs / "python3").symlink_to(ROOT / "build/solvers/bin/python3")
    else:
        (programs / request.param).symlink_to(ROOT / "build/solvers/bin" / request.param)
    made.environment["PATH"] = f"{programs}:/usr/bin:/bin"
    return made


def test_without_a_network(checkout):
    assert "the network is unreachable" in checkout.error("unshare", "--net")
    checkout.install()


def test_a_full_disk(checkout):
    (checkout.directory / "build").mkdir()
    script = 'mount -t tmpfs -o size=2m tmpfs build && ! "$0" && mount -o remount,size=2g build && "$0" && build/conda/bin/jq -n 1'
    process = checkout.start("unshare", "--mount", "sh", "-c", script)
    assert process.communicate()[1].count("the disk is full") == 1
    assert process.returncode == 0


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_an_interruption(checkout, number):
    with checkout.start("env", "--default-signal") as process:
        wait_until(lambda: any(checkout.directory.glob("build/conda.partial/packages/*")), "the download", 120)
        os.killpg(process.pid, number)
    assert process.returncode != 0
    checkout.install()


def test_a_path_with_spaces_and_a_moved_checkout(tmp_path):
    checkout = Checkout(tmp_path / "my code")
    assert re.search("move the checkout to a path without spaces", checkout.error())
    checkout.directory = checkout.directory.rename(tmp_path / "first")
    checkout.install()
    (checkout.directory / "build/notes.txt").write_text("mine")
    checkout.directory = checkout.directory.rename(tmp_path / "second")
    assert "was moved" in checkout.install()
    assert (checkout.directory / "build/notes.txt").exists()
    assert checkout.install() == ""


def test_other_packages_need_a_new_build(tmp_path):
    checkout = Checkout(tmp_path / "gradmill")
    checkout.install()
    cache = checkout.directory / "build/release/CMakeCache.txt"
    cache.parent.mkdir()
    cache.touch()
    checkout.install()
    assert cache.exists()
    (checkout.directory / "environment.yml").write_text("dependencies:\n  - jq=1.8.2\n  - zlib\n")
    checkout.install()
    assert not cache.exists()
