#!/usr/bin/env python3
"""Runs clang-tidy over the programs' own sources. With GRADMILL_FULL set, it also runs the path-sensitive
analysis, which doubles the time. usage: tests/tidy.py SOURCE_DIR BUILD_DIR

It reads the build's unity sources, because most of the time goes into the headers that their files share.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

# GCC's own options and precompiled header, which Clang cannot read, and a macro that clang-tidy takes for a subtraction.
NOT_FOR_CLANG = re.compile(r" (--param=\S+|-fno-(inline|ipa|lifetime|tree)-\S+|-ffold-simple-inlines|-fstack-reuse=\S+"
                           r"|-Winvalid-pch|-include \S+|-DNB_BACKEND_PYPI=\S+)")


def sources_of(entry):
    """Returns the files that an entry of the compilation database compiles."""
    path = pathlib.Path(entry["directory"], entry["file"])
    names = re.findall(r'^#include "(.+)"$', path.read_text(), re.M) if path.parent.name == "Unity" else [path]
    return {os.path.realpath(name) for name in names}


def is_clean(entry):
    """Runs clang-tidy on an entry and prints its findings."""
    checks = "-bugprone-suspicious-include" + ("" if os.environ.get("GRADMILL_FULL") else ",-clang-analyzer-*")
    words = shlex.split(NOT_FOR_CLANG.sub("", entry["command"]))
    options = words[1:words.index("-o")]
    done = subprocess.run(["clang-tidy-22", "--quiet", f"--checks={checks}",
                           entry["file"], "--", *options, "-Wno-unknown-warning-option"],
                          cwd=entry["directory"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    findings = re.sub(r"(?m)^\d+ warnings? generated\.\n", "", done.stdout)
    sys.stdout.write(findings)
    return done.returncode == 0 and not findings


def main():
    source_dir, build_dir = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
    unread = {str(path) for directory in ("src", "python/src") for path in (source_dir / directory).rglob("*.cc")}
    entries = []
    for entry in json.loads((build_dir / "compile_commands.json").read_text()):
        # Some sources are compiled several times, and generated ones may not exist yet.
        if os.path.exists(entry["file"]) and unread & sources_of(entry):
            entries.append(entry)
            unread -= sources_of(entry)
    for missing in sorted(unread):
        print(f"{missing} is not part of the build")
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(is_clean, entries))
    return 0 if results and all(results) and not unread else 1


if __name__ == "__main__":
    sys.exit(main())
