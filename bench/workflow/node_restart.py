"""Measures the time from killing the only node of `gradmill up` until its replacement has finished a job."""
import argparse
import os
import signal
import statistics
from pathlib import Path

from account import Account
from harness import BIN, training

from bench.common.measurement import report, timed


def recovery_seconds(programs: Path, uses_tls: bool) -> float:
    """Uses a new cluster, because `up` backs off from a node that dies repeatedly."""
    with Account(programs) as account:
        up = account.up() if uses_tls else account.up_without_tls()
        job = [*training(1), "--coordinator", up.address]
        account.gradmill(*job)
        os.kill(up.child("local-1"), signal.SIGKILL)
        return timed(account.gradmill, *job)


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow node_restart", description=__doc__)
    parser.add_argument("--bin", type=Path, default=BIN, metavar="DIR", help="programs to measure")
    parser.add_argument("--runs", type=int, default=5)
    options = parser.parse_args()
    for name, uses_tls in (("up", False), ("up --host", True)):
        seconds = [recovery_seconds(options.bin.resolve(), uses_tls) for _ in range(options.runs)]
        report(f"{name}: median", statistics.median(seconds), "s")
        report(f"{name}: maximum", max(seconds), "s")


if __name__ == "__main__":
    main()
