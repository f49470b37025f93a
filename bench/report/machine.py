"""The benchmark environment: processor, compiler and versions."""
import os
import platform
import re
from importlib import metadata
from pathlib import Path

from bench.common.processes import PYTHON, ROOT, run

PACKAGES = ("torch", "numpy", "scikit-learn")
FLAGS = r"(fma|avx.*|amx.*|sse4_2)"


def _cpu(field: str) -> str:
    found = re.search(rf"^{field}\s*:\s*(.+)$", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return found.group(1) if found else "?"


def processor() -> str:
    return f"{_cpu('model name')} (family {_cpu('cpu family')}, model {_cpu('model')})"


def _caches() -> str:
    parts: list[str] = []
    for index in sorted(Path("/sys/devices/system/cpu/cpu0/cache").glob("index*")):
        level, kind, size = ((index / name).read_text().strip()
                             for name in ("level", "type", "size"))
        if kind != "Instruction":
            parts.append(f"L{level} {size}")
    return ", ".join(parts) or "?"


def _compiler() -> str:
    cache = ROOT / "build" / "release" / "CMakeCache.txt"
    if not cache.exists():
        return "?"
    entries = dict(re.findall(r"^(\w+):\w+=(.*)$", cache.read_text(), re.MULTILINE))
    compiler = entries.get("CMAKE_CXX_COMPILER", "c++")
    version = run([compiler, "--version"]).stdout.splitlines()[0]
    return f"{version}, portable release build"


def description() -> dict[str, str]:
    """Describes this machine, in display order."""
    blas = run([PYTHON, "-B", str(ROOT / "bench" / "peers" / "blas.py")]).stdout.strip()
    result = {
        "processor": processor(),
        "cores": f"{len(os.sched_getaffinity(0))} in use",
        "caches": _caches(),
        "flags": " ".join(f for f in _cpu("flags").split() if re.fullmatch(FLAGS, f)),
        "kernel": f"{platform.system()} {platform.release().split('-')[0]}",
        "compiler": _compiler(),
        "BLAS of the peers": blas,
    }
    return result | {package: metadata.version(package) for package in PACKAGES}
