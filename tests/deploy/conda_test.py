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
    assert "keep that directory" in log
    assert "Building CXX" not in log, "it must reuse the build of the tests"
    shutil.rmtree(system / "gradmill/.venv")


class Checkout:
    """The scripts, with a toolchain that consists of one small package."""

    def __init__(self, directory):
        self.directory, self.home = directory, directory.with_name("home")
        self.home.mkdir(exist_ok=True)
        shutil.copytree(ROOT / "scripts", directory / "scripts")
        shutil.copy(ROOT / ".python-version", directory)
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

    def run(self, *command):
        return subprocess.run(command, cwd=self.directory, env=self.environment, stdin=subprocess.DEVNULL, capture_output=True, text=True)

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


def test_concurrent_first_runs(tmp_path):
    checkout = Checkout(tmp_path / "gradmill")
    with checkout.start() as first:
        wait_until(lambda: any(checkout.directory.glob("build/conda.partial/packages/*")), "the download", 120)
        checkout.install()
        errors = first.communicate()[1]
    assert first.returncode == 0, errors


@pytest.mark.parametrize("checkout", ["micromamba", "mamba", "conda"], indirect=True)
def test_licences_of_packages_in_a_shared_cache(checkout, tmp_path):
    (checkout.home / ".condarc").write_text(f"pkgs_dirs: [{tmp_path}/shared]\n")
    certificates = os.environ.get("SSL_CERT_FILE", "true")
    filling = checkout.run("env", f"CONDA_SSL_VERIFY={certificates}", f"MAMBA_SSL_VERIFY={certificates}", *tmp_path.glob("bin/*"),
                           "create", "--yes", "--prefix", tmp_path / "other", "--override-channels", "--channel=conda-forge", "jq=1.8.2")
    assert filling.returncode == 0, filling.stderr
    assert checkout.run("scripts/support/install-toolchain").returncode == 0
    assert any(checkout.directory.glob("build/conda/conda-meta/jq-*.licenses/*"))


@pytest.mark.parametrize("checkout", ["pip"], indirect=True)
@pytest.mark.parametrize("variable", ["PIP_USER", "PIP_REQUIRE_VIRTUALENV"])
def test_pip_settings_and_the_download_of_micromamba(checkout, variable):
    checkout.environment[variable] = "1"
    checkout.install()


def test_pip_settings_and_a_virtual_environment(tmp_path):
    checkout = Checkout(tmp_path / "gradmill")
    checkout.environment |= {"GRADMILL_TOOLCHAIN": "debian", "PIP_USER": "1"}
    (checkout.directory / "scripts/support/build-requirements.txt").write_text("pathspec\n")
    result = checkout.run("scripts/support/install-python-packages", "--tools")
    assert result.returncode == 0, result.stderr


WITHOUT_ROOT = ("unshare", f"--map-user={USER}", f"--map-group={USER}")


@pytest.fixture
def debian_checkout(tmp_path):
    """A checkout with a Debian build and a user's virtual environment, on a machine that lacks only libgtest-dev."""
    made = Checkout(tmp_path / "gradmill")
    shutil.copytree(ROOT / "tests/suites", made.directory / "tests/suites")
    query = tmp_path / "dpkg-query"
    query.write_text('#!/bin/sh\ncase "$*" in *libgtest-dev*) echo not-installed ;; *) echo installed ;; esac\n')
    query.chmod(0o755)
    made.environment |= {"GRADMILL_TOOLCHAIN": "", "PATH": f"{tmp_path}:{os.environ['PATH']}"}
    assert made.run(*WITHOUT_ROOT, "scripts/support/install-toolchain").returncode == 0
    for name in ("release/CMakeCache.txt", "venv/pyvenv.cfg", "mine/pyvenv.cfg"):
        path = made.directory / "build" / name
        path.parent.mkdir()
        path.touch()
    return made


def test_a_missing_package_keeps_the_debian_build(debian_checkout):
    result = debian_checkout.run(*WITHOUT_ROOT, "scripts/support/install-toolchain", "libgtest-dev")
    assert result.returncode == 1
    assert "apt-get install --no-install-recommends libgtest-dev\n" in result.stderr
    assert "--toolchain conda" in result.stderr
    assert (debian_checkout.directory / "build/release").exists()


def test_a_debian_suite_stays_on_debian(debian_checkout):
    shutil.rmtree(debian_checkout.directory / "build/release")
    assert "Ask an administrator" in debian_checkout.run(*WITHOUT_ROOT, "scripts/test", "--suite", "asan").stderr
    assert not (debian_checkout.directory / "build/conda").exists()


def test_the_standard_suite_reports_a_change_of_toolchain(debian_checkout):
    errors = debian_checkout.run(*WITHOUT_ROOT, "scripts/test").stderr  # It fails later, because there are no sources.
    assert "to conda, because installing libgtest-dev needs root; removing build/release build/venv\n" in errors
    assert not (debian_checkout.directory / "build/release").exists()
    assert (debian_checkout.directory / "build/mine").exists()


@pytest.mark.parametrize("name", ["a,b", "a[b", "a]b", "a:b"])
def test_a_path_with_punctuation(tmp_path, name):
    assert "move the checkout to a path without" in Checkout(tmp_path / name).error()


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
