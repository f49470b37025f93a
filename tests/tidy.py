#!/usr/bin/env python3
"""Runs clang-tidy over the programs' own sources; with GRADMILL_FULL set, also its path-sensitive
analysis, which takes as long as all else. usage: tests/tidy.py SOURCE_DIR BUILD_DIR

Sources are read in the batches in which the build compiles them, since most of the time goes into
the headers that they share.

ccache, where there is one, remembers which batches passed, as it remembers objects: one is read
again when a source, a header of it, its options, the checks or clang-tidy itself change. A remark is
a change, too: it may be a NOLINT. To ccache, clang-tidy is a compiler (tests/tidy_compiler.sh).
"""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

ONLY_OF_GCC = ("--param=", "-fno-ipa-", "-fno-tree-")


def tracked(source_dir, pattern):
    """The files of the checkout that match, as absolute paths."""
    listed = subprocess.run(["git", "ls-files", "-z", "--", pattern], cwd=source_dir, check=True,
                            capture_output=True, text=True).stdout
    return [os.path.join(source_dir, name) for name in listed.split("\0") if name]


def rules(source_dir, checks):
    """What decides, beside sources and their options, whether clang-tidy is silent."""
    digest = hashlib.sha256(checks.encode())
    version = subprocess.run(["clang-tidy", "--version"], check=True, capture_output=True)
    digest.update(version.stdout)
    here = pathlib.Path(__file__).parent
    for path in [__file__, here / "tidy_compiler.sh", *tracked(source_dir, "*.clang-tidy")]:
        digest.update(os.path.relpath(path, source_dir).encode() + b"\0")
        digest.update(pathlib.Path(path).read_bytes())
    return digest.hexdigest()


def sources_of(entry):
    """What an entry of the compilation database compiles: one source, or those of a batch."""
    path = pathlib.Path(entry["directory"], entry["file"])
    if not path.parent.name.endswith(".batches"):
        return [os.path.realpath(path)]
    return [os.path.realpath(path.parent / name)
            for name in re.findall(r'^#include "(.+)"$', path.read_text(), re.M)]


def as_compilation(entry):
    """The words that compile the source of an entry: for any compiler, with another output
    and with a list of all that is included."""
    words = shlex.split(entry["command"])
    if os.path.basename(words[0]) == "ccache":
        words = words[1:]
    at = words.index("-o")
    output = os.path.join("tidy", words[at + 1])
    options = [word for word in words[1:at] + words[at + 2:]
               if word not in ("-c", entry["file"]) and not word.startswith(ONLY_OF_GCC)]
    return [*options, "-MD", "-MF", output + ".d", "-o", output,
            "-c", os.path.relpath(entry["file"], entry["directory"])]


def is_clean(command, directory, environment):
    """Whether clang-tidy is silent about a batch; prints what it has to say."""
    output = os.path.join(directory, command[command.index("-o") + 1])
    os.makedirs(os.path.dirname(output), exist_ok=True)
    done = subprocess.run(command, cwd=directory, env=environment, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    sys.stdout.write(done.stdout)
    return done.returncode == 0 and not done.stdout


def main():
    source_dir, build_dir = (os.path.realpath(path) for path in sys.argv[1:3])
    # A batch includes sources, on purpose.
    checks = "-bugprone-suspicious-include"
    if not os.environ.get("GRADMILL_FULL"):
        checks += ",-clang-analyzer-*"
    environment = {**os.environ, "GRADMILL_TIDY_CHECKS": checks,
                   "CCACHE_BASEDIR": source_dir, "CCACHE_NOHASHDIR": "1", "CCACHE_DEPEND": "1",
                   "CCACHE_COMPILERTYPE": "clang",
                   "CCACHE_COMPILERCHECK": "string:" + rules(source_dir, checks)}
    ccache = shutil.which("ccache")
    compiler = [ccache] if ccache else []
    compiler.append(str(pathlib.Path(__file__).resolve().parent / "tidy_compiler.sh"))
    own = set(tracked(source_dir, "src/*.cc") + tracked(source_dir, "python/src/*.cc"))
    database = json.loads(pathlib.Path(build_dir, "compile_commands.json").read_text())
    batches = []
    unread = set(own)
    for entry in database:
        sources = sources_of(entry)
        # The simulator compiles the core once more.
        if unread & set(sources):
            batches.append((entry, sources))
            unread -= set(sources)
    failed = 0
    for missing in sorted(unread):
        failed += 1
        print(f"{missing}: {build_dir}/compile_commands.json does not say how it is compiled")
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(
            lambda batch: is_clean(compiler + as_compilation(batch[0]),
                                   batch[0]["directory"], environment), batches)
        failed += sum(not clean for clean in results)
    return 1 if failed or not batches else 0


if __name__ == "__main__":
    sys.exit(main())
