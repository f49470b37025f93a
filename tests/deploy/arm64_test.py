"""Cross-compiles the tests of the kernels for arm64 and runs them under QEMU. They expect the checksums of x86-64."""

import subprocess
from pathlib import Path

import pytest

from artifacts import CACHE, ROOT, cached
from servers.process import run


def unpack_libraries(target):
    """Downloads Debian's utf8proc for arm64, without changing the state of this machine's apt."""
    lists = target.parent / "lists"
    (lists / "partial").mkdir(parents=True)
    settings = ["APT::Architecture=arm64", "APT::Architectures=arm64", f"Dir::State::Lists={lists}",
                "Dir::State::status=/dev/null", f"Dir::Cache={target.parent}"]
    apt = ["apt-get", *(f"--option={setting}" for setting in settings)]
    run([*apt, "update"])
    run([*apt, "download", "libutf8proc-dev"], cwd=target.parent)
    for package in target.parent.glob("*.deb"):
        run(["dpkg-deb", "--extract", package, target])


@pytest.mark.timeout(1800)
def test_kernels_give_the_results_of_x86():
    build = CACHE / "arm64"
    libraries = cached("arm64-libraries", [], unpack_libraries) / "usr/lib/aarch64-linux-gnu"
    run([ROOT / "scripts/support/fetch-conda", "gcc-arm64", "gxx_impl_linux-aarch64", "sysroot_linux-aarch64=2.34"], timeout=900)
    compiler = ROOT / "build/gcc-arm64"
    subprocess.run(["cmake", "-G", "Ninja", "-S", ROOT / "tests/ml/arm64", "-B", build, f"-DARM64_LIBRARIES={libraries}",
                    f"-DCROSS_PREFIX={compiler}"], check=True)
    subprocess.run(["cmake", "--build", build], check=True)
    runtime = Path(run([compiler / "bin/aarch64-conda-linux-gnu-g++", "-print-file-name=libstdc++.so.6"]).strip()).parent
    # The Cortex-A72 implements only the base architecture, Armv8.0-A.
    emulator = ["qemu-aarch64", "-cpu", "cortex-a72", "-L", "/usr/aarch64-linux-gnu", "-E",
                f"LD_LIBRARY_PATH={runtime}"]
    subprocess.run([*emulator, build / "kernel_test"], check=True)
