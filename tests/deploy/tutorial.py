"""Converts docs/tutorial.md to a shell script, and checks a run against the output that the page shows."""

import re
from pathlib import Path

PAGE = (Path(__file__).resolve().parents[2] / "docs/tutorial.md").read_text()
# Omissions, durations, and the nodes' ports and task counts.
VARIABLE = re.compile(r"\.\.\.|\([\d.]+ s\)|:\d+: \d+ tasks")
WAIT_FOR_SERVER = "timeout 60 sh -c 'until grep -q ^http:// /tmp/up.log; do sleep 0.1; done' || cat /tmp/up.log"


def blocks(language):
    return re.findall(f"```{language}\n(.*?)\n```", PAGE, re.DOTALL)


def script():
    """Returns the commands. `gradmill up` runs in the background instead of in a second terminal."""
    commands = [f"{block} >/tmp/up.log 2>&1 &\n{WAIT_FOR_SERVER}" if block.endswith("gradmill up") else block
                for block in blocks("sh")]
    return "\n".join(["set -eo pipefail", "exec 2>&1", ": > /tmp/up.log", *commands, "kill $!", "wait $!"])


def check(output):
    """Asserts that the documented lines appear in `output`, in order."""
    remaining = iter(output.splitlines())
    for expected in "\n".join(blocks("text")).splitlines():
        pattern = ".*".join(map(re.escape, VARIABLE.split(expected)))
        assert any(re.fullmatch(pattern, line) for line in remaining), f"missing {expected!r} in:\n{output}"
