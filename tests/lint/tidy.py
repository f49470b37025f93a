"""Runs clang-tidy in the checkout in the current directory.

usage: tests/lint/tidy.py new|programs BUILD_DIR [CLANG_OPTION...]
  new       the files that are not exempt, tests included
  programs  all sources of the programs. GRADMILL_FULL adds the path-sensitive analysis, which
            doubles the time.

Files that the build compiles together are also checked together, because most of the time goes
into the headers that they share.
"""

import concurrent.futures
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

from selection import checked_files

# GCC's own options and precompiled header, which Clang cannot read, and a macro that clang-tidy
# takes for a subtraction.
NOT_FOR_CLANG = re.compile(
    r"--param=.*|-fno-(inline|ipa|lifetime|tree)-.*|-ffold-simple-inlines|-fstack-reuse=.*"
    r"|-Winvalid-pch|-Werror|-include|.*/cmake_pch\.hxx|-DNB_BACKEND_PYPI=.*"
)


def read_options(build: Path) -> dict[Path, tuple[str, ...]]:
    """Returns the compiler's options for each source, followed by the name of its unit."""
    options: dict[Path, tuple[str, ...]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        unit = Path(entry["file"])
        sources = [unit]
        if unit.parent.name == "Unity":
            names = re.findall(r'^#include "(.+)"$', unit.read_text(), re.M)
            sources = [Path(name).resolve() for name in names]
        words = shlex.split(entry["command"])
        flags = [word for word in words[1 : words.index("-o")] if not NOT_FOR_CLANG.fullmatch(word)]
        for source in sources:
            options.setdefault(source, (*flags, str(unit)))
    return options


def group(files: list[Path], build: Path) -> dict[tuple[str, ...], list[Path]]:
    """Groups files by unit. A header, or a source of another preset, joins its nearest source."""
    options = read_options(build)
    groups = defaultdict(list)
    for file in files:
        nearest = max(
            options,
            key=lambda source: (
                len(Path(os.path.commonpath([source, file])).parts),
                source.with_suffix("") == file.with_suffix(""),
                -len(source.parts),
            ),
        )
        is_alone = file.suffix == ".cc" and file not in options
        groups[(*options[nearest][:-1], str(file)) if is_alone else options[nearest]].append(file)
    return groups


def record_of(command: list[str], source: str, options: list[str]) -> Path:
    """Returns the file in the shared cache that says that any checkout has passed this check."""
    preprocess = ["clang++-22", "-E", "-frewrite-includes", "-x", "c++", "-", *options]
    text = subprocess.run(preprocess, input=source.encode(), capture_output=True, check=False)
    tool = os.path.realpath(shutil.which(command[0]) or "")
    inputs = repr([tool, command, options, text.returncode]).encode() + text.stdout
    digest = hashlib.sha256(inputs.replace(bytes(Path.cwd()), b""))
    digest.update(Path(".clang-tidy").read_bytes())  # The settings of a folder inherit these.
    return Path("build/shared/clang-tidy", digest.hexdigest())


def is_clean(files: list[Path], options: list[str], has_line_filter: bool) -> bool:
    """Runs clang-tidy on the files as one unit, and prints its findings."""
    checks = "-bugprone-suspicious-include"
    if not os.environ.get("GRADMILL_FULL"):
        checks += ",-clang-analyzer-*"
    command = ["clang-tidy-22", "--quiet", f"--checks={checks}"]
    if has_line_filter:
        command.append("--line-filter=" + json.dumps([{"name": str(file)} for file in files]))
    # The settings are those of the nearest folder above all the files.
    common = Path(os.path.commonpath([file.parent for file in files]))
    candidates = (folder / ".clang-tidy" for folder in (common, *common.parents))
    settings = next(path for path in candidates if path.exists())
    command.append(f"--config={settings.read_text()}")
    source = "".join(f'#include "{file}"\n' for file in files)
    options = [*options, "-Wno-unknown-warning-option"]
    record = record_of(command, source, options)
    if record.exists():
        return True
    with tempfile.NamedTemporaryFile("w", suffix=".cc", dir="build") as unit:
        unit.write(source)
        unit.flush()
        done = subprocess.run(
            [*command, unit.name, "--", *options],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
    print(re.sub(r"(?m)^\d+ warnings? generated\.\n", "", done.stdout), end="")
    if done.returncode == 0:
        record.parent.mkdir(parents=True, exist_ok=True)
        record.touch()
    return done.returncode == 0


def main(selection: str, build: str, *clang_options: str) -> int:
    if selection == "new":
        files = [Path(name).resolve() for name in checked_files("c++")]
    else:
        files = sorted(
            p.resolve() for top in ("src", "python/src") for p in Path(top).rglob("*.cc")
        )
    with concurrent.futures.ThreadPoolExecutor(os.process_cpu_count()) as pool:
        results = [
            pool.submit(is_clean, members, [*options[:-1], *clang_options], selection == "new")
            for options, members in group(files, Path(build)).items()
        ]
    return 0 if all(result.result() for result in results) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
