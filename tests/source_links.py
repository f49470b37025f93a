#!/usr/bin/env python3
"""Fails if the documentation names a source file or a function that does not exist, or if its navigation omits a page.

usage: tests/source_links.py SOURCE_DIR
"""

import pathlib
import re
import sys

WALKTHROUGH = "docs/design/one-round.md"
LINK = re.compile(r"\[([^\]]*)\]\(([^)\s]+)\)")
PATH = re.compile(r"(?<![\w./-])(?:src|tests)/[\w./*-]*")
# In a README under src/, a file or a directory in backticks, such as `plan/folds.h`.
LOCAL_PATH = re.compile(r"`(?!src/|tests/)([\w/]+(?:\.h|\.cc|/))`")
NOT_CODE = re.compile(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"', re.S)


def declares(source, symbol):
    """Returns whether a file declares or defines `Class::function()` or `function()`. A call or a comment does not count."""
    code = NOT_CODE.sub("", source.read_text())
    *scopes, function = symbol.removesuffix("()").split("::")
    after_type = r"(?:\w|\S[>&*])(?<!\breturn)(?<!\belse) "
    if re.search(after_type + re.escape("::".join([*scopes, function])) + r"\(", code):
        return True
    if scopes and re.search(rf"{after_type}{scopes[-1]}<\w+>::{function}\(", code):
        return True
    has_class = scopes and re.search(rf"\b(class|struct) {scopes[-1]}\b", code)
    return bool(has_class and re.search(rf"{after_type}{function}\(", code))


def problems_of(root, page):
    """Yields the position and the description of each stale reference in a page."""
    text = page.read_text()
    for match in PATH.finditer(text):
        path = match[0].rstrip(".")
        if not any(root.glob(path.rstrip("/"))):
            yield match.start(), f"{path} does not exist"
    if page.is_relative_to(root / "src"):
        for match in LOCAL_PATH.finditer(text):
            name = match[1].rstrip("/")
            if not any(page.parent.rglob(name)) and not (root / "src" / name).exists():
                yield match.start(), f"{match[1]} is neither in this directory nor in src/"
    source_links = 0
    for match in LINK.finditer(text):
        label, target = match[1], match[2].partition("#")[0]
        if not target or ":" in target:
            continue
        file = root / target[1:] if target.startswith("/") else page.parent / target
        if not file.exists():
            yield match.start(), f"the link target {target} does not exist"
        elif page == root / WALKTHROUGH and file.suffix != ".md":
            source_links += 1
            if not re.fullmatch(r"`[\w:]+\(\)`", label) or not declares(file, label.strip("`")):
                yield match.start(), f"{target} has no function {label}"
    if page.is_relative_to(root / "docs") and (name := page.relative_to(root / "docs").as_posix()) != "index.md":
        for listing in "mkdocs.yml", "docs/index.md":
            if not re.search(rf"[ (]{re.escape(name)}\b", (root / listing).read_text()):
                yield 0, f"{listing} does not list this page"
    if page == root / WALKTHROUGH and source_links == 0:
        yield 0, "the page has no links to source files"


def main(root):
    pages = {root / "ARCHITECTURE.md", root / WALKTHROUGH, *root.glob("docs/**/*.md"), *root.glob("src/**/README.md")}
    status = 0
    for page in sorted(pages):
        for position, problem in problems_of(root, page):
            line = page.read_text().count("\n", 0, position) + 1
            print(f"{page.relative_to(root)}:{line}: {problem}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()))
