"""Measures `gradmill serve` with a table's default model, at one row per request.

The baseline is FastAPI and uvicorn with CatBoost's default model. The servers take turns on the same cores, and the
load generator, wrk, has a core of its own.
"""
import argparse
import contextlib
import json
import os
import pty
import resource
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import termios
import time
import urllib.request
from pathlib import Path

import catboost
import pandas
import pyte

from bench.common.processes import BIN, Failed, stop, values
from bench.common.tables import aligned

CONNECTIONS = 16
RELOADS = 20


def train_in_terminal(table, folder):
    """Trains the default model, and returns the lines that remain on a terminal of 100 columns."""
    screen = pyte.Screen(100, 500)
    stream = pyte.ByteStream(screen)
    reader, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, (screen.lines, screen.columns))
    with subprocess.Popen([BIN / "gradmill", "train", table, "--local", "--output", "model.safetensors"], cwd=folder,
                          stdout=terminal, stderr=terminal) as training:
        os.close(terminal)
        with contextlib.suppress(OSError):  # A terminal reports its end as an error.
            while output := os.read(reader, 4096):
                stream.feed(output)
    os.close(reader)
    text = "\n".join(map(str.rstrip, screen.display)).rstrip()
    if training.returncode != 0:
        raise Failed(text)
    return text.splitlines()


def prepare(table, folder):
    """Writes both models and the requests' records."""
    lines = train_in_terminal(table, folder)
    print(*lines, f"\nlines left in the terminal by the training: {len(lines)}\n", sep="\n", flush=True)
    rows = pandas.read_csv(table)
    labels = rows.pop(rows.columns[-1])
    categories = list(rows.select_dtypes(exclude="number"))
    rows[categories] = rows[categories].fillna("")
    peer = catboost.CatBoostClassifier(cat_features=categories, verbose=False, allow_writing_files=False)
    peer.fit(rows, labels).save_model(str(folder / "model.cbm"))
    rows.head(2000).to_json(folder / "records.jsonl", orient="records", lines=True)


class Bench:
    def __init__(self, folder, cores):
        self.folder = folder
        *others, self.load_core = map(str, sorted(os.sched_getaffinity(0)))
        if len(others) < cores:
            raise Failed(f"this needs {cores + 1} cores")
        self.cores = others[:cores]

    @contextlib.contextmanager
    def server(self, *command):
        """Runs a server, and yields its URL once it responds."""
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        url = f"http://127.0.0.1:{port}"
        with (self.folder / "log").open("w") as log:
            process = subprocess.Popen(["taskset", "-c", ",".join(self.cores), *command, "--port", str(port)],
                                       stdout=log, stderr=log, env={**os.environ, "MODEL": self.folder / "model.cbm"})
        try:
            while process.poll() is None:
                with contextlib.suppress(OSError), urllib.request.urlopen(url + "/docs"):
                    break
                time.sleep(0.02)
            else:
                raise Failed((self.folder / "log").read_text())
            yield url
        finally:
            stop(process)

    def gradmill(self, *options):
        return self.server(BIN / "gradmill", "serve", self.folder / "model.safetensors", "--local", *options)

    def fastapi(self):
        return self.server(sys.executable, "-B", "-m", "uvicorn", "bench.serving.fastapi_peer:app", "--no-access-log",
                           "--loop", "uvloop", "--http", "httptools", "--workers", str(len(self.cores)))

    def start_load(self, url, seconds, connections=CONNECTIONS):
        return subprocess.Popen(
            ["taskset", "-c", self.load_core, "wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-s",
             Path(__file__).with_name("records.lua"), url + "/predict", "--", self.folder / "records.jsonl"],
            stdout=subprocess.PIPE, text=True)

    def load(self, url, seconds, connections=CONNECTIONS):
        """Returns the results of records.lua, and the share of its core that wrk used."""
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        result = values(self.start_load(url, seconds, connections).communicate()[0].splitlines())
        if not result.get("requests") or result["failed"]:
            raise Failed(f"requests failed: {result}")
        return {**result, "wrk_cpu": (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before) / seconds}


def compare(bench, runs):
    rows = []
    with bench.gradmill() as ours, bench.fastapi() as theirs:
        for url in (ours, theirs):
            bench.load(url, 1)  # Warms up.
        for connections in (1, CONNECTIONS):
            pairs = [[bench.load(url, 2, connections) for url in (ours, theirs)] for _ in range(runs)]
            for key, name in (("rate", "requests/s"), ("p99_ms", "p99 latency, ms"), ("wrk_cpu", "wrk's share of its core")):
                own, peer = (statistics.median(result[key] for result in side) for side in zip(*pairs))
                rows.append([str(connections), name, f"{own:.2f}", f"{peer:.2f}", "" if key == "wrk_cpu" else f"{own / peer:.2f}"])
    print(aligned(["connections", "", "gradmill", "FastAPI", "ratio"], rows), flush=True)


def reload_under_load(bench):
    with bench.gradmill("--reload-interval", "100ms") as url, bench.start_load(url, 120) as load:
        try:
            for version in range(2, RELOADS + 2):
                shutil.copy(bench.folder / "model.safetensors", bench.folder / "next")
                (bench.folder / "next").replace(bench.folder / "model.safetensors")
                while json.load(urllib.request.urlopen(url + "/model"))["version"] < version:
                    if load.poll() is not None:
                        raise Failed("the load ended before the reloads")
                    time.sleep(0.05)
        finally:
            load.send_signal(signal.SIGINT)
        result = values(load.stdout)
    print(f"\nfailed requests during {RELOADS} reloads: {result['failed']:.0f} of {result['requests']:.0f}; "
          f"p99 latency {result['p99_ms']:.2f} ms", flush=True)


def cost_of_monitoring(bench, pairs):
    """Each run has a new process, because the placement of its memory also affects the speed."""
    ratios = []
    for pair in range(pairs):
        rates = {}
        for monitors in (pair % 2 == 0, pair % 2 == 1):
            with bench.gradmill(*([] if monitors else ["--no-input-monitoring"])) as url:
                rates[monitors] = bench.load(url, 1)["rate"]
        ratios.append(rates[True] / rates[False])
    low, median, high = statistics.quantiles(ratios)
    print(f"throughput with input monitoring over without: {median:.3f} (quartiles of {pairs} pairs: {low:.3f} to {high:.3f})")


def main():
    parser = argparse.ArgumentParser("scripts/bench --model-server", description=__doc__)
    parser.add_argument("table", type=Path, help="a CSV file whose last column is the class, such as UCI's Adult")
    parser.add_argument("--cores", type=int, default=1, help="cores of the servers (default: 1)")
    parser.add_argument("--runs", type=int, default=5, help="report the median of this many runs (default: 5)")
    parser.add_argument("--models", type=Path, help="a directory that keeps the models for later runs")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        bench = Bench((options.models or Path(scratch)).resolve(), options.cores)
        bench.folder.mkdir(exist_ok=True)
        if not (bench.folder / "records.jsonl").exists():
            prepare(options.table.resolve(), bench.folder)
        compare(bench, options.runs)
        reload_under_load(bench)
        cost_of_monitoring(bench, 5 * options.runs)


if __name__ == "__main__":
    main()
