"""Measures what it costs to build, test and install each commit, and compares it with the first commit.

Each commit gets a fresh clone and empty caches, so it installs its toolchain. Times are CPU seconds (user plus system).
"""
import argparse
import os
import resource
import shutil
import subprocess
import sys
import tempfile
import time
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
    """A fresh checkout of one commit in `scratch`. The clones of one `scratch` share their caches."""

    def __init__(self, commit: str, scratch: Path, name: str = "clone") -> None:
        self.scratch, self.root = scratch, scratch / name
        run(["git", "clone", "--quiet", "--no-checkout", str(ROOT), str(self.root)])
        run(["git", "-C", str(self.root), "checkout", "--quiet", commit])
        self.environment = os.environ | {"GRADMILL_BUILD_CACHE": str(scratch / "cache"), "CCACHE_DIR": str(scratch / "ccache"),
                                         "PIP_NO_CACHE_DIR": "1"}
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
    steps = [line.split("\t") for line in (clone.root / "build/release/.ninja_log").read_text().splitlines()[1:]]
    milliseconds, output = max((int(end) - int(start), output) for start, end, _, output, _ in steps)
    yield Measurement("slowest translation unit", milliseconds / 1000, "s", f"wall time of {output}")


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
            scratch = options.keep.resolve() / commit
            scratch.mkdir(parents=True)
        clone = Clone(commit, Path(scratch))
        yield from quickstart(clone)
        if options.wheel:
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
        if options.second:
            start = time.monotonic()
            Clone(commit, Path(scratch), "second").cpu_seconds("scripts/test")
            yield Measurement("  in a second checkout", time.monotonic() - start, "s", "wall time")


def resolve(name: str) -> str:
    try:
        return run(["git", "rev-parse", "--short", "--verify", "--end-of-options", f"{name}^{{commit}}"]).stdout.strip()
    except Failed as error:
        raise argparse.ArgumentTypeError(f"'{name}' is not a commit") from error


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench --build", description=__doc__)
    parser.add_argument("commits", nargs="*", type=resolve, metavar="COMMIT", help="default: HEAD")
    parser.add_argument("--test", action="store_true", help="also measure scripts/test after the quickstart")
    parser.add_argument("--second", action="store_true", help="with --test, also time scripts/test in a second checkout")
    parser.add_argument("--install", action="store_true",
                        help="also measure scripts/install after the quickstart, in the commits that have it")
    parser.add_argument("--wheel", action="store_true",
                        help="also measure the wheel's size, and the time from its file to a trained model")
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
