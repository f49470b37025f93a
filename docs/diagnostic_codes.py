"""Writes docs/reference/diagnostics.md, which lists every diagnostic code in the sources.

usage: build/venv/bin/python docs/diagnostic_codes.py

The sources decide which codes exist, and docs/diagnostic_codes.toml explains them. It is an error
if the two disagree. python/tests/test_reference.py checks that the page is up to date.
"""

import ast
import re
import tomllib
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/reference/diagnostics.md"
TEXTS = ROOT / "docs/diagnostic_codes.toml"

LITERAL = re.compile(r'\.code\s*=\s*"(\w+)"')
CONSTANT = re.compile(r"\.code\s*=\s*(k[A-Z]\w*)|\b(k[A-Z]\w*Code)\b")
# In a file that takes a code from a variable, every string with an underscore counts as a code,
# except for NOT_CODES. A code of one word must therefore be assigned directly or by a constant.
VARIABLE = re.compile(r"\.code\s*=\s*(?!k[A-Z])\w+\s*[,}]")
CANDIDATE = re.compile(r'"([a-z][a-z0-9]*(?:_[a-z0-9]+)+)"|\breason == "(\w+)"')
NOT_CODES = {
    # Options and metrics
    "class_weight",
    "date_format",
    "early_stop",
    "grows_gradually",
    "growth_steps",
    "learning_rate",
    "log_loss",
    "min_loss_change",
    # Metadata keys of model files
    "cross_names",
    "derived_names",
    "data_sha256",
    "image_fit",
    "row_fingerprint",
    "suspects_leak",
    "training_profile",
    "validation_error",
    "validation_sha256",
}


def cpp_codes(sources: list[str]) -> Iterator[str]:
    """Yield the strings that the C++ files assign to `Diagnostic::code`."""
    everything = "\n".join(sources)
    yield from LITERAL.findall(everything)
    for name in set(map("".join, CONSTANT.findall(everything))):
        yield from re.findall(rf'\b{name}\s*=\s*"(\w+)"', everything)
    for source in filter(VARIABLE.search, sources):
        yield from set(map("".join, CANDIDATE.findall(source))) - NOT_CODES


def python_codes(source: str) -> Iterator[str]:
    """Yield the strings that a module passes to `Diagnostic` as its code."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Call) and ast.unparse(node.func).endswith("Diagnostic"):
            for code in node.args[1:2] + [k.value for k in node.keywords if k.arg == "code"]:
                if isinstance(code, ast.Constant) and isinstance(code.value, str):
                    yield code.value


def source_codes(root: Path) -> set[str]:
    """Return the codes that the programs and the Python package can report."""
    patterns = ["src/**/*.cc", "src/**/*.h", "include/**/*.h", "python/src/*.cc", "python/src/*.h"]
    codes = set(cpp_codes([path.read_text() for each in patterns for path in root.glob(each)]))
    for path in root.glob("python/gradmill/**/*.py"):
        codes.update(python_codes(path.read_text()))
    return codes


def render(codes: set[str]) -> str:
    """Return the page. Raise ValueError unless exactly `codes` are explained, each once."""
    texts = tomllib.loads(TEXTS.read_text())
    paragraphs = [texts.pop("introduction").strip()]
    explained = Counter(code for section in texts.values() for code in section)
    problems = [f"explain {code}" for code in sorted(codes - explained.keys())]
    problems += [f"remove {code}" for code in sorted(explained.keys() - codes)]
    problems += [f"list {code} only once" for code, count in explained.items() if count > 1]
    if problems:
        raise ValueError(
            f"in docs/{TEXTS.name}, {'; '.join(problems)}. "
            "If a string is not a code, add it to NOT_CODES in docs/diagnostic_codes.py"
        )
    for title, section in texts.items():
        rows = [f"| `{code}` | {text} |" for code, text in sorted(section.items())]
        paragraphs += [f"## {title}", "\n".join(["| Code | Meaning |", "|---|---|", *rows])]
    return "\n\n".join(paragraphs) + "\n"


if __name__ == "__main__":
    PAGE.write_text(render(source_codes(ROOT)))
