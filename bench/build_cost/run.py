"""Measures what it costs to build, test and install each commit, and compares it with the first commit.

Each commit gets a fresh clone, without a compiler cache or a pip cache. Times are CPU seconds (user plus system).
Missing Debian packages are installed at the expense of the first commit, so run the measured scripts once beforehand.
"""
import argparse
import json
import os
import resource
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator, NamedTuple

from bench.common.processes import ROOT, Failed, run

GB = 1e9


class Measurement(NamedTuple):
    name: str
    value: float
    unit: str = ""
    note: str = ""


def cpu_seconds_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Clone:
    """A fresh checkout of one commit in `scratch`, with a compiler that logs its translation units."""

    def __init__(self, commit: str, scratch: Path) -> None:
        commit, _, toolchain = commit.partition(":")
        self.scratch, self.root, self.units = scratch, scratch / "clone", scratch / "units.jsonl"
        run(["git", "clone", "--quiet", "--no-checkout", str(ROOT), str(self.root)])
        run(["git", "-C", str(self.root), "checkout", "--quiet", commit])
        # The project replaces CMAKE_CXX_COMPILER_LAUNCHER with ccache, so the timer poses as the compiler.
        timer = [sys.executable, "-IS", str(Path(__file__).with_name("compiler_timer.py")), str(self.units)]
        compiler = scratch / "c++"
        compiler.write_text(f'#!/bin/sh\nexec {shlex.join(timer)} {os.environ.get("CXX", "c++")} "$@"\n')
        compiler.chmod(0o755)
        self.environment = os.environ | {"CXX": str(compiler), "CCACHE_DISABLE": "1", "PIP_NO_CACHE_DIR": "1",
                                         "GRADMILL_TOOLCHAIN": toolchain}
        self.environment.pop("PYTHONPATH", None)  # It points into the checkout that runs this benchmark.

    def cpu_seconds(self, script: str, *arguments: str) -> float:
        """Runs one of the clone's scripts. Raises Failed with the end of its output if it fails."""
        log = self.scratch / "log"
        before = cpu_seconds_of_children()
        with log.open("w") as stream:
            code = subprocess.call([self.root / script, *arguments], cwd=self.root, env=self.environment,
                                   stdin=subprocess.DEVNULL, stdout=stream, stderr=stream)
        if code != 0:
            raise Failed(f"{script}: exit code {code}:\n{log.read_text(errors='replace')[-4000:]}")
        return cpu_seconds_of_children() - before


def quickstart(clone: Clone) -> Iterator[Measurement]:
    yield Measurement("quickstart", clone.cpu_seconds("scripts/quickstart"), "s")
    if not clone.units.exists():  # The conda-forge toolchain chooses its own compiler.
        return
    units = [json.loads(line) for line in clone.units.read_text().splitlines()]
    total = sum(unit["seconds"] for unit in units)
    slowest, largest = (max(units, key=lambda unit: unit[field]) for field in ("seconds", "bytes"))
    yield Measurement("compilation", total, "s")
    yield Measurement("slowest translation unit", slowest["seconds"], "s", slowest["output"])
    yield Measurement("  its share of the compilation", slowest["seconds"] / total)
    yield Measurement("  its memory", slowest["bytes"] / GB, "GB")
    yield Measurement("peak compiler memory", largest["bytes"] / GB, "GB", largest["output"])


def installation(clone: Clone) -> Iterator[Measurement]:
    directory = str(clone.scratch / "environment")
    yield Measurement("scripts/install", clone.cpu_seconds("scripts/install", directory), "s")
    yield Measurement("  size on disk", int(run(["du", "-sB1", directory]).stdout.split()[0]) / GB, "GB")


def wheel(clone: Clone) -> Iterator[Measurement]:
    clone.cpu_seconds("scripts/package", "wheel")
    (file,) = clone.root.glob("dist/*.whl")
    yield Measurement("wheel", file.stat().st_size / 1e6, "MB")
    first_model = """cd "$0" && "$1" -m venv wheel && . wheel/bin/activate && pip install "$2"
                     gradmill samples && gradmill train data/penguins/penguins.csv"""
    seconds = clone.cpu_seconds("/bin/sh", "-ec", first_model, str(clone.scratch), sys.executable, str(file))
    yield Measurement("  from its file to a model", seconds, "s")


def measure(commit: str, options: argparse.Namespace) -> Iterator[Measurement]:
    with tempfile.TemporaryDirectory(prefix="gradmill-bench-") as scratch:
        if options.keep:
            scratch = options.keep.resolve() / commit.replace(":", "-")
            scratch.mkdir(parents=True)
        clone = Clone(commit, Path(scratch))
        yield from quickstart(clone)
        if options.wheel and commit.endswith(":conda"):  # The wheel is always built with this toolchain.
            yield from wheel(clone)
        if options.install and (clone.root / "scripts/install").exists():
            # The tests must not profit from what the installation builds, so the clone is restored afterwards.
            snapshot = Path(scratch, "snapshot")
            run(["cp", "-a", str(clone.root), str(snapshot)])
            yield from installation(clone)
            shutil.rmtree(clone.root)
            snapshot.rename(clone.root)
        if options.test:
            yield Measurement("scripts/test", clone.cpu_seconds("scripts/test"), "s")


def resolve(name: str) -> str:
    name, colon, toolchain = name.partition(":")
    try:
        commit = run(["git", "rev-parse", "--short", "--verify", "--end-of-options", f"{name}^{{commit}}"]).stdout.strip()
        return commit + colon + toolchain
    except Failed as error:
        raise argparse.ArgumentTypeError(f"'{name}' is not a commit") from error


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench --build", description=__doc__)
    parser.add_argument("commits", nargs="*", type=resolve, metavar="COMMIT[:TOOLCHAIN]",
                        help="such as HEAD:conda; default: HEAD")
    parser.add_argument("--test", action="store_true", help="also measure scripts/test after the quickstart")
    parser.add_argument("--install", action="store_true",
                        help="also measure scripts/install after the quickstart, in the commits that have it")
    parser.add_argument("--wheel", action="store_true",
                        help="for COMMIT:conda, also measure the wheel's size, and the time from its file to a trained model")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the clones in DIR, for scripts/bench --compare")
    options = parser.parse_intermixed_args()
    commits = options.commits or [resolve("HEAD")]
    first: dict[str, float] = {}
    failed = False
    for position, commit in enumerate(commits):
        print(commit, flush=True)
        try:
            for name, value, unit, note in measure(commit, options):
                relative = f"{value / first[name]:.2f} of {commits[0]}" if name in first else ""
                digits = 1 if unit == "s" else 3
                print(f"  {name:32}{value:10.{digits}f} {unit:4}{relative:20}{note}".rstrip(), flush=True)
                if position == 0:
                    first[name] = value
        except Failed as error:
            print(f"{commit}: {error}", file=sys.stderr)
            failed = True
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
