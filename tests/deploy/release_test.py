"""scripts/release, which does all of the release workflow that needs neither GitHub nor Docker; and the development container."""

import json
import os
import re
import subprocess
import tarfile

import pytest

from artifacts import ROOT, Buildah
from servers.process import run
from user import INHERITED


def test_refuses_a_tag_of_another_version():
    result = subprocess.run([ROOT / "scripts/release", "--tag", "v0.0.1"], capture_output=True, text=True)
    assert (result.returncode, "CMakeLists.txt has version" in result.stderr) == (2, True)


@pytest.mark.timeout(3600)
def test_builds_what_the_workflow_publishes(tmp_path):
    run([ROOT / "scripts/release", "--output", tmp_path], timeout=3600)
    for pattern in ("pypi/gradmill-*-manylinux_2_28_x86_64.whl", "debian/gradmill_*.deb", "site/index.html", "notes.md"):
        (path,) = tmp_path.glob(pattern)
        assert path.stat().st_size > 0
    (source,) = tmp_path.glob("pypi/*.tar.gz")
    with tarfile.open(source) as archive:
        files = {name.partition("/")[2] for name in archive.getnames()}
    tracked = run(["git", "-C", ROOT, "ls-files"]).split("\n")
    assert files - {"PKG-INFO"} == set(filter(None, tracked))


@pytest.mark.timeout(1800)
def test_the_development_container_has_what_its_first_command_needs(tmp_path, base_tree):
    settings = json.loads(re.sub(r"//.*", "", (ROOT / ".devcontainer/devcontainer.json").read_text()))
    file, context = (ROOT / ".devcontainer" / settings["build"][name] for name in ("dockerfile", "context"))
    buildah = Buildah(tmp_path)
    buildah.import_base(base_tree)
    buildah("build", "--pull-never", "--build-arg=BASE=localhost/base", "--tag=localhost/development", f"--file={file}", context)
    check = "cp -r /source/scripts /source/environment.yml . && scripts/support/install-toolchain && sudo true && id -un && cat build/toolchain.sh"
    # The container downloads the compiler, and needs this machine's proxy and certificate authorities for that.
    network = ["--volume=/etc/ssl/certs/ca-certificates.crt:/etc/ssl/certs/ca-certificates.crt:ro",
               *(f"--env={name}={value}" for name, value in os.environ.items() if INHERITED.fullmatch(name))]
    output = buildah("run", *network, f"--volume={ROOT}:/source:ro", "--workingdir=/home/developer",
                     buildah("from", "localhost/development"), "sh", "-c", check)
    assert output.startswith(f"{settings['containerUser']}\n# For /home/developer")
