"""Builds the package, a minimal Debian system and the container image, and caches them in build/deploy."""

import fcntl
import platform
import shutil
import tempfile
from pathlib import Path

from servers.process import ROOT, run

CACHE = ROOT / "build/deploy"
IMAGE = "localhost/gradmill:test"
RELEASE = platform.freedesktop_os_release()["VERSION_CODENAME"]
BUILD_SECONDS = 1200


def cached(name, inputs, build):
    """Returns CACHE/name. If it is missing or older than an input, `build` first creates it at a temporary path."""
    CACHE.mkdir(parents=True, exist_ok=True)
    target = CACHE / name
    with (CACHE / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not target.exists() or any(path.stat().st_mtime > target.stat().st_mtime for path in inputs):
            with tempfile.TemporaryDirectory(dir=CACHE) as directory:
                build(Path(directory, name))
                Path(directory, name).rename(target)
    return target


def deb(build_tree):
    def build(path):
        command = [ROOT / "scripts/package", "deb", "--from", build_tree, "--output", path.parent]
        Path(run(command, timeout=BUILD_SECONDS).strip()).rename(path)

    programs = [build_tree / "bin" / name for name in ("client", "coordinator", "compute_node")]
    sources = [ROOT / "scripts/package", ROOT / "scripts/support/bundle_libraries.py",
               *ROOT.glob("deploy/debian/*"), *ROOT.glob("completions/*")]
    return cached(f"gradmill_{build_tree.name}.deb", programs + sources, build)


def base_tree(suite=RELEASE):
    """Bootstraps a Debian release from this machine's mirror."""

    def build(path):
        mirrors = run(["apt-get", "indextargets", "--no-release-info", "--format=$(REPO_URI)", f"Release: {RELEASE}"])
        run(["unshare", "--mount", "debootstrap", "--variant=minbase", suite, path, mirrors.split()[0]],
            timeout=BUILD_SECONDS)
        run(["chroot", path, "apt-get", "clean"])

    return cached(suite, [], build)


def image(package, base):
    def build(path):
        buildah = Buildah(path.parent)
        buildah.build(package, base)
        buildah("push", IMAGE, f"docker-archive:{path}:{IMAGE}")

    return cached("image.tar", [package, ROOT / "Dockerfile"], build)


class Buildah:
    """Runs buildah with private storage in `directory`. It needs no container runtime, cgroups or registry."""

    def __init__(self, directory):
        self.context = directory / "context"
        self.command = ["env", "BUILDAH_ISOLATION=chroot", "buildah", "--storage-driver=vfs",
                        f"--root={directory}/storage", f"--runroot={directory}/run"]

    def __call__(self, *arguments):
        return run([*self.command, *arguments], timeout=BUILD_SECONDS).strip()

    def import_base(self, base, name="base", directory="/"):
        """Makes the tree `base` the given directory of the image localhost/NAME."""
        container = self("from", "scratch")
        self("add", container, base, directory)
        self("commit", "--rm", container, f"localhost/{name}")

    def build(self, package, base, *options):
        """Builds IMAGE from the Dockerfile, with the file `package` in dist/ and the tree `base` as base image."""
        self.import_base(base)
        shutil.copytree(ROOT / "python", self.context / "python")
        for name in ("Dockerfile", ".dockerignore", "pyproject.toml"):
            shutil.copy(ROOT / name, self.context)
        (self.context / "dist").mkdir(exist_ok=True)
        shutil.copy(package, self.context / "dist/gradmill_test.deb")
        self("build", "--pull-never", "--build-arg=BASE=localhost/base", "--tag", IMAGE, *options, self.context)
