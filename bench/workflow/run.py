"""Runs one benchmark of bench/workflow, or all of them with their default arguments."""
import argparse
import subprocess
import sys
from pathlib import Path

SCRIPTS = {path.stem: path for path in sorted(Path(__file__).parent.glob("*.py")) if path.stem != "run"}


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench --workflow", description=__doc__)
    parser.add_argument("name", nargs="?", choices=SCRIPTS)
    parser.add_argument("arguments", nargs=argparse.REMAINDER, help="passed to the benchmark")
    options = parser.parse_args()
    failed = False
    for name in [options.name] if options.name else SCRIPTS:
        print(f"== {name}", flush=True)
        failed |= subprocess.run([sys.executable, "-B", SCRIPTS[name], *options.arguments]).returncode != 0
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
