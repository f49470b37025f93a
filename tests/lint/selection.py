"""Chooses the files that the linters check."""

import re
import subprocess
import tempfile
from pathlib import Path

EXEMPT = "tests/lint/exempt.txt"
SUFFIXES = {
    "c++": (".cc", ".h"),
    "python": (".py", ".pyi", ".ipynb"),
    "shell": (".sh", ".bash"),
    "web": (".css", ".js", ".ts", ".tsx"),
}
INTERPRETERS = {"python": rb"#!.*\bpython", "shell": rb"#!.*\b(ba)?sh\b"}


def language_of(path: Path) -> str | None:
    for language, suffixes in SUFFIXES.items():
        if path.suffix in suffixes:
            return language
    with path.open("rb") as file:
        first_line = file.readline(200)
    return next((name for name, start in INTERPRETERS.items() if re.match(start, first_line)), None)


def checked_files(language: str) -> list[str]:
    """Returns the files of the current directory that Git does not ignore and that are not exempt.

    The directory need not be a repository, as after unpacking a source archive.
    """
    exempt = {line for line in Path(EXEMPT).read_text().splitlines() if not line.startswith("#")}
    if missing := sorted(name for name in exempt if not Path(name).exists()):
        raise SystemExit(f"{EXEMPT} names files that were moved or deleted: {', '.join(missing)}")
    with tempfile.TemporaryDirectory() as empty:
        subprocess.run(["git", "init", "--quiet", "--bare", empty], check=True)
        listing = subprocess.check_output(
            ["git", f"--git-dir={empty}", "--work-tree=.", "ls-files", "-zo", "--exclude-standard"],
            text=True,
        )
    return sorted(
        name
        for name in set(listing.split("\0")) - exempt
        if Path(name).is_file()
        and not name.startswith("web/dist/")  # It is generated.
        and language_of(Path(name)) == language
    )
