"""Converts docs/tutorial.md to a shell script, and checks a run against the documented output."""

import re
from pathlib import Path

PAGE = (Path(__file__).resolve().parents[2] / "docs/tutorial.md").read_text()
# Omissions, durations and ports.
VARIABLE = re.compile(r"\.\.\.| +[\d.]+ m?s\b| +TIME|:\d{4,5}\b")
PRELUDE = """set -eo pipefail
exec 2>&1
trap 'kill $(jobs -p); wait' EXIT
eventually() { timeout 60 sh -c "until $1; do sleep 0.1; done"; }
sleep() { ((++sleeps < 300)); command sleep "$@"; }  # Bounds the loops of the page.
start() {
  log=$(mktemp)
  "$@" >"$log" 2>&1 &
  eventually "grep -q ^http:// $log" || cat "$log"
  rm "$log"
}"""


def blocks(language):
    return re.findall(f"```{language}\n(.*?)\n```", PAGE, re.DOTALL)


def script():
    """Returns the commands. The servers run in the background instead of in other terminals."""
    commands = [
        f"start {block}" if block.startswith("build/") else f"{block}\necho"
        for block in blocks("sh")
    ]
    return "\n".join([PRELUDE, *commands])


def check(output):
    """Asserts that the documented lines appear in `output`, in order."""
    remaining = iter(output.splitlines())
    for expected in "\n".join(blocks("text")).splitlines():
        pattern = ".*".join(map(re.escape, VARIABLE.split(expected)))
        assert any(re.fullmatch(pattern, line) for line in remaining), (
            f"missing {expected!r} in:\n{output}"
        )
