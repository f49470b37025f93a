"""Cross-compiles the kernel tests for arm64 and runs them under QEMU. They expect the checksums of x86-64."""

import subprocess

import pytest

from artifacts import CACHE, ROOT


@pytest.mark.timeout(1800)
def test_kernels_give_the_results_of_x86():
    build = CACHE / "arm64"
    subprocess.run(["cmake", "-G", "Ninja", "-S", ROOT / "tests/ml/arm64", "-B", build], check=True)
    subprocess.run(["cmake", "--build", build], check=True)
    # The Cortex-A72 implements only the base architecture, Armv8.0-A.
    emulator = ["qemu-aarch64", "-cpu", "cortex-a72", "-L", "/usr/aarch64-linux-gnu"]
    subprocess.run([*emulator, build / "kernel_test"], check=True)
