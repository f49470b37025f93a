"""The conda-forge toolchain, for an ordinary user of a minimal Debian 11 system that has pip but no compiler.

The first four tests share one build, and must run in order. To keep the system, set GRADMILL_CONDA_TREE to a new path.
"""

import os
import shutil
import signal
import subprocess

import pytest

from artifacts import ROOT
from other_system import QUICKSTART_OUTPUT, USER, check_inside, minimal_system
from servers.process import run, wait_until

pytestmark = pytest.mark.timeout(3600)
CACHE = ".cache/gradmill-build"


@pytest.fixture(scope="module")
def system():
    with minimal_system("bullseye", "ca-certificates python3-pip", kept="GRADMILL_CONDA_TREE") as tree:
        assert not any(tree.glob("usr/bin/*g++*"))
        yield tree


def files_outside_the_checkout(tree):
    own = ["-path", tree / "gradmill", "-prune", "-o", "-path", tree / "home/ada" / CACHE, "-prune", "-o"]
    return run(["find", tree, *own, "-uid", str(USER), "!", "-type", "d", "-printf", "/%P\n"]).split()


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


def test_pip_installs_from_a_git_url(system):
    commands = """. build/toolchain.sh && git init -q && git add . && git -c user.name=ada -c user.email=ada@localhost commit -qm all
                  python3 -m venv /tmp/venv && cd /tmp && PATH=/tmp/venv/bin:$PATH && pip install git+file:///gradmill
                  gradmill samples && gradmill train data/penguins/penguins.csv && python -c 'import gradmill._core'"""
    check_inside(system, "bash", "-ec", commands, user=USER)


class Checkout:
    """The scripts, with a toolchain that consists of one small package."""

    def __init__(self, directory):
        self.directory, self.home = directory, directory.with_name("home")
        self.home.mkdir(exist_ok=True)
        shutil.copytree(ROOT / "scripts", directory / "scripts")
        shutil.copy(ROOT / ".python-version", directory)
        (directory / "environment.yml").write_text("dependencies:\n  - jq=1.8.2\n")
        self.environment = os.environ | {"HOME": str(self.home)}
        for name in ("GRADMILL_BUILD_CACHE", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"):
            self.environment.pop(name, None)
        self.cache = self.home / CACHE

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
        assert run(["bash", "-c", script], cwd=self.directory).split() == [str((self.directory / "build/conda").resolve() / "bin/jq"), "jq-1.8.2"]
        assert [path for path in self.home.rglob("*") if path.is_file() and not path.is_relative_to(self.cache)] == []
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
    script = 'mount -t tmpfs -o size=2m tmpfs ~ && ! "$0" && mount -o remount,size=2g ~ && "$0" && build/conda/bin/jq -n 1'
    process = checkout.start("unshare", "--mount", "sh", "-c", script)
    assert process.communicate()[1].count("the disk is full") == 1
    assert process.returncode == 0


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_an_interruption(checkout, number):
    with checkout.start("env", "--default-signal") as process:
        wait_until(lambda: any(checkout.cache.glob("*.partial/packages/*")), "the download", 120)
        os.killpg(process.pid, number)
    assert process.returncode != 0
    checkout.install()


def test_concurrent_first_runs(tmp_path):
    checkout = Checkout(tmp_path / "gradmill")
    with checkout.start() as first:
        wait_until(lambda: any(checkout.cache.glob("*.partial/packages/*")), "the download", 120)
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
    checkout.environment |= {"PIP_USER": "1"}
    (checkout.directory / "environment.yml").write_text("dependencies:\n  - python=3.14\n")
    (checkout.directory / "scripts/support/build-requirements.txt").write_text("pathspec\n")
    result = checkout.run("scripts/support/install-python-packages", "--tools")
    assert result.returncode == 0, result.stderr


@pytest.mark.parametrize("name", ["a b", "a,b", "a[b", "a]b", "a:b"])
def test_a_cache_whose_path_has_punctuation(tmp_path, name):
    checkout = Checkout(tmp_path / "gradmill")
    checkout.environment["XDG_CACHE_HOME"] = str(tmp_path / name)
    assert "set GRADMILL_BUILD_CACHE to a path without" in checkout.error()
    checkout.environment["GRADMILL_BUILD_CACHE"] = str(checkout.cache)
    checkout.install()


def test_checkouts_share_the_cache_and_survive_its_removal(tmp_path):
    first, second = Checkout(tmp_path / "first"), Checkout(tmp_path / "my code")
    assert "installing" in first.install()
    assert second.install() == ""
    shutil.rmtree(first.cache)
    second.environment["XDG_CACHE_HOME"] = str(tmp_path / "elsewhere")  # The checkout remembers its cache.
    assert str(first.cache) in second.install()


def test_only_conda_is_a_toolchain(tmp_path):
    checkout = Checkout(tmp_path / "gradmill")
    result = checkout.run("scripts/quickstart", "--toolchain", "debian")
    assert result.returncode == 2 and "omit --toolchain" in result.stderr
    checkout.environment["GRADMILL_TOOLCHAIN"] = "conda"
    checkout.install()


def test_a_moved_checkout(tmp_path):
    checkout = Checkout(tmp_path / "first")
    checkout.install()
    (checkout.directory / "build/notes.txt").write_text("mine")
    (checkout.directory / "build/release").mkdir()
    (checkout.directory / "build/release/CMakeCache.txt").touch()
    checkout.directory = checkout.directory.rename(tmp_path / "second")
    assert "was moved; removing build/release\n" in checkout.install()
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
