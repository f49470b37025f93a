"""Measures the anonymous memory of a coordinator and a node during a job with gigabytes of shards.

The client, the store and the two caches need four times --size on disk.
"""

import argparse
import pathlib
import random
import subprocess
import time

from harness import BIN, Deployment
from memory import peak_anonymous_mb
from servers import exit_on_signals

# One-hot encoding expands a small table into large shards. The numeric column makes the features 4-byte floats.
COLUMNS, CATEGORIES = 20, 50
ENCODED_ROW_BYTES = 4 * (COLUMNS * CATEGORIES + 1)


def write_table(path, rows):
    draw = random.Random(1)
    categories = [f"v{number}" for number in range(CATEGORIES)]
    with path.open("w") as table:
        print(*(f"c{number}" for number in range(COLUMNS)), "x", "label", sep=",", file=table)
        for _ in range(rows):
            x = draw.random()
            table.write(f"{','.join(draw.choices(categories, k=COLUMNS))},{x:.4f},{int(x > draw.random())}\n")


def main():
    parser = argparse.ArgumentParser(prog="scripts/bench --store --shards", description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, default=BIN, metavar="DIR", help="directory of the programs")
    parser.add_argument("--size", type=int, default=5000, metavar="MB", help="size of all shards (default: 5000)")
    parser.add_argument("--cache-size", default="8GiB", metavar="SIZE", help="of both servers (default: 8GiB)")
    parser.add_argument("--slots", type=int, default=2, metavar="N", help="concurrent tasks (default: 2)")
    options = parser.parse_args()
    exit_on_signals()
    with Deployment(options.bin.resolve()) as cluster:
        cache = ["--cache-size", options.cache_size]
        cluster.add_coordinator("--state-dir", cluster.directory / "state", *cache)
        cluster.add_node(task_delay=None, slots=options.slots, options=cache)
        write_table(cluster.directory / "table.csv", options.size * 1_000_000 // ENCODED_ROW_BYTES)
        command = [cluster.programs / "gradmill", "train", "table.csv", "--coordinator", cluster.addresses,
                   *"--rounds 2 --epochs 1 --hidden 4 --optimizer adam --learning-rate 0.001".split()]
        start = time.monotonic()
        peaks = peak_anonymous_mb(
            [*cluster.coordinators, *cluster.nodes],
            lambda: subprocess.run(command, cwd=cluster.directory, stdout=subprocess.DEVNULL, check=True))
        stored = cluster.client("coordinator", "show")["stored_bytes"] / 1e6
        print(f"Peak anonymous memory with {stored:.0f} MB of shards (two rounds, {time.monotonic() - start:.0f} s)")
        for server, peak in peaks.items():
            print(f"  {server.name:20}{peak:.0f} MB")


if __name__ == "__main__":
    main()
