"""Follows the code blocks of a Markdown page. README.md in this directory explains the markers."""

import re
from dataclasses import dataclass

from user import ROOT

PAGES = ["README.md", "docs/tutorial.md", *sorted(str(path.relative_to(ROOT)) for path in ROOT.glob("docs/how-to/*.md"))]
MARKER = r"<!-- (?P<marker>not run: .+?|run by the suite \S+) -->\n+"
BLOCK = re.compile(f"^(?:{MARKER})?```(?P<language>\\w*)\n(?P<code>(?s:.*?))^```$", re.MULTILINE)
# What differs between runs: omissions, durations, ports, timestamps and job IDs.
VARIABLE = re.compile(r"\.\.\.| +[\d.]+ m?s\b| +TIME|:\d{4,5}\b|\d{4}-\d\d-\d\d \d\d:\d\d:\d\d|job-[0-9a-f]{8}")


@dataclass
class Block:
    line: int
    language: str
    code: str
    marker: str | None  # Why the block is not run.
    output: str = ""  # What the page shows as its output.


def read_blocks(name):
    """Returns the blocks of a page that have code. A `text` block is the output of the block before it."""
    text = (ROOT / name).read_text()
    page_marker = re.search(f"\\A# .*\n+{MARKER}", text)
    blocks = []
    for match in BLOCK.finditer(text):
        if match["language"] != "text":
            marker = match["marker"] or (page_marker and page_marker["marker"])
            blocks.append(Block(text.count("\n", 0, match.start("code")), match["language"], match["code"], marker))
        elif blocks and not blocks[-1].output:
            blocks[-1].output = match["code"]
    return blocks


def check_output(documented, output):
    """Asserts that the documented lines appear in `output`, in order."""
    remaining = (line.rstrip() for line in output.splitlines())
    for expected in filter(None, documented.splitlines()):
        pattern = ".*".join(map(re.escape, VARIABLE.split(expected)))
        assert any(re.fullmatch(pattern, line) for line in remaining), f"the page shows {expected!r}, but not:\n{output}"


class Page:
    """A page that `user` follows from top to bottom.

    `placeholders` maps regular expressions to what the reader types instead, as for `re.sub()`.
    """

    def __init__(self, name, user):
        self.name, self.user = name, user
        self.placeholders = {}
        self._blocks = [block for block in read_blocks(name) if not block.marker]

    def _index(self, phrase):
        indices = [index for index, block in enumerate(self._blocks) if phrase in block.code]
        assert indices, f"no remaining block of {self.name} contains {phrase!r}"
        return indices[0]

    def follow(self, until=None, *, check=False):
        """Runs the remaining blocks before the first that contains `until`, and returns their output.

        With `check`, each block must print the output that the page shows.
        """
        count = self._index(until) if until else len(self._blocks)
        blocks, self._blocks = self._blocks[:count], self._blocks[count:]
        return "".join(self._run(block, check) for block in blocks)

    def take(self, phrase):
        """Removes a block that is neither a command nor Python, and returns its code for the caller to use."""
        return self._blocks.pop(self._index(phrase)).code

    def skip_to(self, phrase):
        del self._blocks[:self._index(phrase)]

    def _fill_in(self, code):
        for pattern, replacement in self.placeholders.items():
            code = re.sub(pattern, replacement, code)
        return code

    def _run(self, block, check):
        where = f"{self.name}:{block.line}"
        print(f"\n===== {where}")
        if block.language == "python":
            output = self.user.python(self._fill_in(block.code), where)
        else:
            assert block.language in ("sh", "console"), f"{where}: take or mark this block of {block.language!r}"
            code = block.code if block.language == "sh" else "\n".join(re.findall(r"^\$ (.*)", block.code, re.MULTILINE))
            # One command at a time, because a placeholder can stand for the output of the previous one.
            output = "".join(self.user.run(self._fill_in(command)) for command in re.split(r"(?<!\\)\n", code.strip()))
            self.user.await_background_servers()
        if check:
            check_output(block.output, output)
        return output
