"""Each linter rejects a fault in a new file, and overlooks the same fault in an exempt one."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from layering import find_faults

ROOT = Path(__file__).parents[2]
SETTINGS = (".clang-tidy", ".gitignore", "biome.json", "pyproject.toml")
# For each linter: a file, its faulty text, and the name of the finding.
FAULTS = [
    ("biome", "web/tests/new.js", "export const same = (a, b) => a == b;\n", "noDoubleEquals"),
    ("clang-tidy", "tests/new_test.cc", "int BadName();\n", "readability-identifier-naming"),
    ("clang-tidy", "src/base/new.h", "int BadName();\n", "readability-identifier-naming"),
    ("mypy", "bench/new.py", "count: int = 'one'\n", "[assignment]"),
    ("ruff", "tests/new_test.py", "import os\n", "F401"),
    ("ruff", "scripts/new", "#!/usr/bin/env python3\nimport os\n", "F401"),
    ("shellcheck", "scripts/new", "#!/usr/bin/env bash\nrm $1\n", "SC2086"),
]


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.mark.parametrize(("linter", "name", "text", "finding"), FAULTS)
def test_a_planted_fault(tmp_path, linter, name, text, finding):
    for setting in SETTINGS:
        shutil.copy(ROOT / setting, tmp_path)
    write(tmp_path / "python/gradmill/clean.py", '"""A source without faults."""\n')
    write(tmp_path / name, text)
    unit = {"file": str(tmp_path / "src/old.cc"), "command": "g++ -std=c++23 -o old.o"}
    write(tmp_path / "build/compile_commands.json", json.dumps([unit]))
    script = ["tidy.py", "new", "build"] if linter == "clang-tidy" else ["run.py", linter]

    def lint(exempt):
        write(tmp_path / "tests/lint/exempt.txt", exempt)
        command = [sys.executable, "-B", ROOT / "tests/lint" / script[0], *script[1:]]
        environment = os.environ | {"MYPY_CACHE_DIR": str(tmp_path / "build/mypy")}
        return subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True
        )

    rejected = lint("")
    assert rejected.returncode == 1
    assert finding in rejected.stdout + rejected.stderr
    overlooked = lint(name)
    assert overlooked.returncode == 0, overlooked.stdout + overlooked.stderr


@pytest.mark.parametrize(
    ("name", "text", "finding"),
    [
        ("base/low.h", '#include "compute_node/main.cc"', "does not use compute_node"),
        ("base/low.h", '#include "base/part/inner.h"', "these folders include each other"),
        ("base/low.h", "#include <sqlite3.h>", "does not link PkgConfig::Sqlite"),
        ("base/part/forgotten.cc", "", "is not compiled by src/base/CMakeLists.txt"),
        ("stray/file.h", "", "is in no library"),
    ],
)
def test_a_planted_fault_of_layering(tmp_path, monkeypatch, name, text, finding):
    monkeypatch.chdir(tmp_path)
    libraries = {
        "base": {"target": "gradmill_base", "links": "", "sources": "", "test": ""},
        "compute_node": {
            "target": "gradmill_compute_node",
            "links": "gradmill_base",
            "sources": "main.cc",
            "test": "t",
        },
    }
    write(description := Path("libraries.json"), json.dumps(libraries))
    write(Path("src/base/low.h"), "")
    write(Path("src/base/part/inner.h"), '#include "base/low.h"')
    write(Path("src/compute_node/main.cc"), '#include "base/part/inner.h"')
    assert find_faults(description) == []
    write(Path("src", name), text)
    assert finding in "\n".join(find_faults(description))
