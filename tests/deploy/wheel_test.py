"""The wheel, from its file alone, and scripts/install. GRADMILL_WHEEL names a wheel to test instead of building one."""

import functools
import http.server
import os
import re
import shutil
import subprocess
import threading
import zipfile
from pathlib import Path

import pytest

import guides
from artifacts import ROOT
from other_system import QUICKSTART_OUTPUT, USER, check_inside, minimal_system
from page import Page
from sandbox import user_in_sandbox
from servers.process import run

pytestmark = pytest.mark.timeout(2400)

SCRIPTS = ROOT / "python/tests/wheel"
TOOLS = ROOT / "build/publishing/bin"


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    if path := os.environ.get("GRADMILL_WHEEL"):
        return Path(path).resolve()
    return Path(run([ROOT / "scripts/package", "wheel", "--output", tmp_path_factory.mktemp("dist")], timeout=3600).strip())


def conda_python(name, version):
    run([ROOT / "scripts/support/fetch-conda", name, f"python={version}"], timeout=600)
    # Python must load the system's older C++ runtime, as a distribution's Python would.
    for library in ("libstdc++", "libgcc_s", "libgomp"):
        for path in ROOT.glob(f"build/{name}/lib/{library}*"):
            path.unlink()
    return ROOT / "build" / name


@pytest.fixture(scope="module")
def old_system(wheel):
    """Debian 11, with Python 3.15 in /opt/python, the wheel in /opt/wheel, and uv. /gradmill is empty."""
    with minimal_system("bullseye", "ca-certificates curl") as tree:
        shutil.rmtree(tree / "gradmill")
        (tree / "gradmill").mkdir()
        shutil.copytree(conda_python("python-newest", "3.15"), tree / "opt/python", symlinks=True)
        (tree / "opt/wheel").mkdir()
        for file in (wheel, TOOLS / "uv", SCRIPTS / "as_old_kernel.py", SCRIPTS / "use_installation.py"):
            shutil.copy(file, tree / "opt/wheel")
        yield tree


def test_follows_the_manylinux_policy_and_renders_on_pypi(wheel):
    assert wheel.name.endswith("-cp314-abi3-manylinux_2_28_x86_64.whl")
    report = " ".join(run([ROOT / "build/tools/bin/auditwheel", "show", wheel], timeout=300).split())
    assert int(re.search(r'following platform tag: "manylinux_2_(\d+)_x86_64"', report)[1]) <= 28
    run([TOOLS / "twine", "check", "--strict", wheel])
    assert not re.search(r"\]\((?!https:)", (ROOT / "python/README.md").read_text()), "PyPI has no relative links"


def test_no_library_looks_for_files_in_the_build_directory(wheel):
    with zipfile.ZipFile(wheel) as archive:
        libraries = [name for name in archive.namelist() if name.startswith("gradmill.libs/lib")]
        assert libraries and [name for name in libraries if bytes((ROOT / "build/conda").resolve()) in archive.read(name)] == []


@pytest.mark.parametrize("installer", [
    "/opt/python/bin/python -m venv ~/venv && . ~/venv/bin/activate && pip install --quiet $wheel",
    "/opt/wheel/uv tool install --quiet --system-certs --python /opt/python/bin/python $wheel",
    "/opt/python/bin/python -m venv ~/pipx && ~/pipx/bin/pip install --quiet pipx && ~/pipx/bin/pipx install $wheel",
], ids=["pip", "uv", "pipx"])
def test_tutorial_and_letters(old_system, tmp_path, installer):
    path = f"{tmp_path}/home/.local/bin:/usr/bin:/bin"
    with user_in_sandbox(tmp_path, old_system, Path("/gradmill"), account=USER, PATH=path) as user:
        (user.home / ".curlrc").write_text("fail\n")  # This curl has no fail-with-body.
        user.run(f"[ $UID = {USER} ] && ! type c++\nwheel=$(echo /opt/wheel/*.whl)[parquet]\n{installer}")
        page = Page("docs/tutorial.md", user)
        page.placeholders = {"scripts/quickstart": "gradmill samples", "build/release/bin/": ""}
        page.follow(until="rm penguins.csv", check=True)
        assert QUICKSTART_OUTPUT[0] in user.run("gradmill 127.0.0.1 9000 data/letters 3 75 24 0.0001")
        assert QUICKSTART_OUTPUT[1] in user.run("gradmill job submit train --data data/letters --preset fast | cat")
        user.run("gradmill predict penguins test.csv --output test.parquet")  # It needs a Python worker.
        user.stop_servers()
        page.follow()


def test_python_package_on_the_old_system_and_an_old_kernel(old_system):
    check_inside(old_system, "bash", "-ec", """
        cd && /opt/python/bin/python -m venv venv && . venv/bin/activate
        pip install --quiet "$(echo /opt/wheel/*.whl)[parquet]"
        python /opt/wheel/as_old_kernel.py python /opt/wheel/use_installation.py --minimal-system""", user=USER)


def test_oldest_python_and_other_wheels(wheel):
    conda_python("python-oldest", "3.14")
    subprocess.run([SCRIPTS / "oldest_python.sh"], env=os.environ | {"GRADMILL_WHEEL": str(wheel)}, check=True)


def test_install_script():
    subprocess.run([SCRIPTS / "install.sh"], check=True)


def write_index(directory, version):
    """Writes a package index (PEP 503) with empty wheels of PyTorch and torchvision."""
    for name in ("torch", "torchvision"):
        (directory / name).mkdir(parents=True)
        with zipfile.ZipFile(directory / name / f"{name}-{version}-py3-none-any.whl", "w") as archive:
            info = f"{name}-{version}.dist-info"
            archive.writestr(f"{info}/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n")
            archive.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
            archive.writestr(f"{info}/RECORD", "")


@pytest.mark.parametrize(("index", "version"), [("cpu", "98+cpu"), ("absent", "99")])
def test_install_prefers_the_cpu_build_of_pytorch(tmp_path, index, version):
    write_index(tmp_path / "cpu", "98+cpu")
    write_index(tmp_path / "default", "99")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever).start()
        url = f"http://127.0.0.1:{server.server_port}"
        indexes = {"GRADMILL_TORCH_INDEX": f"{url}/{index}", "PIP_EXTRA_INDEX_URL": f"{url}/default"}
        result = subprocess.run([ROOT / "scripts/install", "--extras", "finetune", tmp_path / "venv"],
                                env=os.environ | indexes, stderr=subprocess.PIPE, text=True)
        server.shutdown()
    assert result.returncode == 0, result.stderr
    assert ("CPU build is not available" in result.stderr) == (index == "absent")
    assert {f"torch=={version}", f"torchvision=={version}"} <= set(run([tmp_path / "venv/bin/pip", "freeze"]).split())
    shutil.rmtree(tmp_path / "venv")
