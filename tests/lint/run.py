"""Runs one linter on the checkout in the current directory. Its tools must be on PATH.

usage: tests/lint/run.py biome|mypy|ruff|shellcheck
"""

import subprocess
import sys
from pathlib import Path

from selection import checked_files

UNTYPED = Path(__file__).with_name("untyped.txt").read_text().splitlines()


def commands(linter: str) -> list[list[str]]:
    """Returns the commands that must all succeed."""
    match linter:
        case "biome":
            files = checked_files("web")
            return [["biome", "lint", "--error-on-warnings", *files]] if files else []
        case "mypy":
            files = [name for name in checked_files("python") if "tests" not in Path(name).parts]
            return [["mypy", *(name for name in files if is_typed(name))]]
        case "ruff":
            files = checked_files("python")
            return [
                ["ruff", "format", "--check", *files],
                ["ruff", "check", "--output-format=concise", *files],
            ]
        case "shellcheck":
            files = checked_files("shell")
            return [["shellcheck", "--external-sources", *files]] if files else []
    raise SystemExit(__doc__)


def is_typed(name: str) -> bool:
    """Returns whether mypy reads a source file. A notebook is no module."""
    return not name.endswith(".ipynb") and name not in UNTYPED


if __name__ == "__main__":
    statuses = [subprocess.call(command) for command in commands("".join(sys.argv[1:]))]
    sys.exit(any(statuses))
