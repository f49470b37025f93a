"""Measures the time from `gradmill join` on a new account until the node has finished a job over TLS."""

import argparse
import pathlib
import statistics
import time

from account import Account
from harness import BIN, training
from servers import wait_until


def time_one_node(owner, join, name):
    with Account(owner.programs) as account:
        start = time.monotonic()
        account.start(*join, "--name", name, *account.loopback_options(), until="listening on")
        wait_until(lambda: name in owner.live_nodes(), name)
        owner.gradmill(*training(1), "--node", name)
        return time.monotonic() - start


def main():
    parser = argparse.ArgumentParser(prog="scripts/bench --join", description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, default=BIN, help="directory of the gradmill program")
    parser.add_argument("--runs", type=int, default=10)
    options = parser.parse_args()
    with Account(options.bin.resolve()) as owner:
        join = owner.up().join
        seconds = [time_one_node(owner, join, f"node-{n}") for n in range(options.runs)]
    print(f"join until the first finished job, on loopback: median {statistics.median(seconds):.2f} s, "
          f"maximum {max(seconds):.2f} s of {options.runs} runs")


if __name__ == "__main__":
    main()
