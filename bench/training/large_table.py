"""Measures the peak anonymous memory and the time of the default recipe on generated tables of 28 numeric columns.

Each table is piped to the client as CSV. 20 million rows need 10 GB of temporary files, or 5 GB with --local.
"""

import argparse
import collections
import json
import pathlib
import resource
import subprocess
import tempfile
import time

import numpy as np
from harness import BIN, Deployment
from memory import peak_anonymous_mb
from servers import exit_on_signals

COLUMNS, LEVELS, BLOCK_ROWS = 28, 100_000, 10_000
LABEL_NOISE = 0.1
Program = collections.namedtuple("Program", "name process")


def write_table(stream, rows):
    """Writes independent random rows. The first column is unique, which is the worst case for memory."""
    random = np.random.default_rng(1)
    fields = np.array([b"0.%05d," % level for level in range(LEVELS)]).view(np.uint64)
    labels = np.array([b"outside\n", b"between\n"]).view(np.uint64)
    stream.write("".join(f"x{column}," for column in range(COLUMNS)).encode() + b"label\n")
    for first in range(0, rows, BLOCK_ROWS):
        levels = random.integers(LEVELS, size=(min(BLOCK_ROWS, rows - first), COLUMNS + 2))
        x = levels[:, 2:7].T / LEVELS - 0.5
        score = np.sin(9 * x[0]) + 8 * x[1] * x[2] + np.sign(x[3]) * x[4]
        block = fields.take(levels)
        block.view(np.uint8)[:, 7:10] = ord("0")  # Joins the first two fields.
        block[:, -1] = labels.take((abs(score) < 0.7) ^ (random.random(len(block)) < LABEL_NOISE))
        stream.write(block.data)


def train(cluster, rows, options):
    """Returns the job's result and each program's peak memory."""
    command = [cluster.programs / "gradmill", "train", "-", "--format", "json", *options]
    with tempfile.TemporaryFile() as output, subprocess.Popen(
        command, cwd=cluster.directory, env={**cluster.environment, "GRADMILL_COORDINATOR": cluster.addresses},
        stdin=subprocess.PIPE, stdout=output,
    ) as client:

        def feed():
            with client.stdin:
                write_table(client.stdin, rows)
            client.wait()

        peaks = peak_anonymous_mb([Program("client", client), *cluster.coordinators, *cluster.nodes], feed)
        if client.returncode != 0:
            raise SystemExit(f"gradmill train failed with exit code {client.returncode}")
        output.seek(0)
        return json.load(output), peaks


def cpu_seconds_of_children():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main():
    parser = argparse.ArgumentParser(prog="scripts/bench --large", description=__doc__, allow_abbrev=False,
                                     epilog="Other options, such as --preset fast, are passed to gradmill train.")
    parser.add_argument("--bin", type=pathlib.Path, default=BIN, metavar="DIR", help="directory of the programs")
    parser.add_argument("--rows", type=float, nargs="+", default=[4, 20], metavar="MILLIONS", help="default: 4 20")
    parser.add_argument("--epochs", default="1", metavar="N", help="passes over the table (default: 1)")
    parser.add_argument("--local", action="store_true", help="train in the client, not on a node with two slots")
    options, others = parser.parse_known_args()
    exit_on_signals()
    for millions in options.rows:
        start, cpu_before = time.monotonic(), cpu_seconds_of_children()
        with Deployment(options.bin.resolve()) as cluster:
            if not options.local:
                cluster.add_coordinator("--state-dir", cluster.directory / "state")
                cluster.add_node(task_delay=None)
            result, peaks = train(cluster, round(millions * 1e6), ["--epochs", options.epochs, *others])
        cpu = cpu_seconds_of_children() - cpu_before
        print(f"{millions:g} million rows: {time.monotonic() - start:.0f} s, {cpu / millions:.1f} CPU seconds per "
              f"million rows, validation error {result['validation_error']:.4f} (label noise: {LABEL_NOISE})")
        for program, peak in peaks.items():
            print(f"  {program.name:20}{peak:.0f} MB", flush=True)


if __name__ == "__main__":
    main()
