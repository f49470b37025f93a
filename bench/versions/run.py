"""Compares this build with another version on everyday tasks, to find regressions.

The versions take turns. Each line has their medians and ranges; a difference within the ranges is noise.
"""
import argparse
import math
import os
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Callable, Sequence

import pandas as pd
from account import Account
from harness import BIN, Deployment, training
from memory import anonymous_mb
from servers import exit_on_signals
from servers.process import run

from bench.cluster.scheduler import LETTERS, both_versions, prepare_serving, rounds
from bench.common.measurement import interleaved, scaled, timed
from bench.scale import tables

Values = dict[str, float]
# The protocol, the rows per request, and the connections.
ONLINE_CASES = [("http", 1, 1), ("http", 1, 64), ("http", 256, 4), ("open-inference", 1, 1),
                ("thrift", 1, 1), ("thrift", 1, 64), ("thrift", 4096, 4)]
MLP_FIT = """
import time, numpy
from gradmill import MLPClassifier
x = numpy.random.default_rng(1).standard_normal((16_000, 16), numpy.float32)
for hidden, epochs in ((24,), 1), ((24,), 60), ((256, 128), 10):
    start = time.perf_counter()
    MLPClassifier(hidden, batch_size=64, max_iter=epochs, n_iter_no_change=epochs, random_state=1).fit(x, x.argmax(1))
    print(time.perf_counter() - start)
"""


def local(cluster: Deployment, *arguments: object) -> Values:
    """Runs a command of the cluster's version without the cluster."""
    # A direct child would inherit this process's peak memory.
    command = ["time", "-o", "usage", "-f", "%U %S %M", cluster.programs / "gradmill", *map(str, arguments)]
    seconds = timed(lambda: run(command, cwd=cluster.directory, env=cluster.environment))
    user, system, kilobytes = map(float, (cluster.directory / "usage").read_text().split())
    return {"s": seconds, "CPU s": user + system, "peak MB": kilobytes * 1024 / 1e6}


def request_microseconds(clusters: list[Deployment], protocol: str, rows: int, connections: int) -> list[float]:
    """Returns the time per prediction request of two clusters, measured in alternating periods."""
    servers = [cluster.coordinators[0] for cluster in clusters]
    ports = [server.port if protocol == "thrift" else server.http_port for server in servers]
    output = run([BIN.parent / "bench/paired_load", protocol, *map(str, (rows, connections, *ports))])
    return list(map(float, output.split()))


def summary(values: Sequence[float]) -> str:
    return f"{statistics.median(values):.4g} ({min(values):.4g} to {max(values):.4g})"


def print_line(title: str, ours: Sequence[float], theirs: Sequence[float], ratio: float, note: str) -> None:
    print(f"{title:48}{summary(ours):32}{summary(theirs):32}{ratio:5.2f}{note}", flush=True)


class Comparison:
    """Each public method is one choice of --only. Lower is better for every measurement."""

    def __init__(self, options: argparse.Namespace, clusters: list[Deployment], directory: Path) -> None:
        self.options, self.clusters, self.directory = options, clusters, directory

    def _compare(self, title: str, measure: Callable[[Deployment], Values], runs: int) -> None:
        results = interleaved(self.clusters, measure, scaled(self.options, runs))
        for name in results[0][0]:
            ours, theirs = ([values[name] for values in version] for version in results)
            ratio = statistics.median(ours) / statistics.median(theirs)
            note = "  worse" if ratio > 1.05 and min(ours) > max(theirs) else ""
            print_line(f"{title}, {name}", ours, theirs, ratio, note)

    def start(self) -> None:
        def first_job(cluster: Deployment) -> Values:
            with Account(cluster.programs) as account:
                return {"s": timed(lambda: account.gradmill(*training(1), "--coordinator", account.up_without_tls().address))}

        self._compare("--version", lambda cluster: {"ms": 1e3 * timed(cluster.run, "gradmill", "--version")}, 30)
        self._compare("job list", lambda cluster: {"ms": 1e3 * timed(cluster.client, "job", "list")}, 30)
        self._compare("up until a finished job", first_job, 5)
        self._compare("idle", lambda cluster: {"coordinator MB": anonymous_mb(cluster.coordinators[0]),
                                               "node MB": anonymous_mb(cluster.nodes[0])}, 1)

    def letters(self) -> None:
        def example(cluster: Deployment) -> Values:
            arguments = *cluster.addresses.split(":"), LETTERS, 3, 75, 24, 0.0001
            return {"s": timed(lambda: cluster.run("client", *arguments).check_returncode())}

        self._compare("letters example", example, 9)

    def training(self) -> None:
        # The fixed network is the same work in every version, whereas the recipes change.
        fixed = ["--rounds", 5, "--epochs", 2, "--hidden", 64]
        for name, rows, recipe, arguments in (("sales", 2000, "default", []), ("clicks", 30_000, "default", []),
                                              ("clicks", 30_000, "fast", ["--preset", "fast"]),
                                              ("terrain", 100_000, "fixed network", fixed)):
            self._train(name, scaled(self.options, rows), recipe, arguments)

    def _train(self, name: str, rows: int, recipe: str, arguments: list[object]) -> None:
        table = tables.synthetic(name, rows, self.directory)

        def predict(cluster: Deployment) -> Values:
            usage = local(cluster, "predict", "model.safetensors", table.test, "--output", "predicted.csv")
            return usage | {"test loss": tables.loss(table, pd.read_csv(cluster.directory / "predicted.csv"))}

        train = ["train", table.train, "--label", table.label, *arguments, "--output", "model.safetensors"]
        self._compare(f"train {rows:,} {name}, {recipe}", lambda cluster: local(cluster, *train), 3)
        self._compare(f"  predict {tables.TEST_ROWS:,} rows", predict, 3)

    def parsing(self) -> None:
        rows = scaled(self.options, 500_000)
        table = tables.synthetic("clicks", rows, self.directory)
        times = self.directory / "times.csv"
        seconds = 1_600_000_000 + pd.Series(range(rows)).sample(frac=1, random_state=1) * 97
        pd.DataFrame({"time": pd.to_datetime(seconds, unit="s"), "y": seconds % 2}).to_csv(times, index=False)
        numbers = tables.synthetic("numbers", rows, self.directory)
        for name, path in ("clicks", table.train), ("rows of numbers", numbers.train), ("timestamps", times):
            self._compare(f"describe {rows:,} {name}", lambda cluster: local(cluster, "describe", path, "--label", "y"), 9)

    def load(self) -> None:
        table = self.directory / "load.csv"
        table.write_text("a,b,y\n" + "".join(f"{n % 7},{n % 5},{'xy'[n % 2]}\n" for n in range(40)))
        megabytes = scaled(self.options, 50)
        units = math.isqrt(megabytes * 1_000_000 // 4)
        for cluster in self.clusters:
            local(cluster, "train", table, "--rounds", 1, "--epochs", 1, "--hidden", f"{units},{units}", "--output", "large.safetensors")
        older = self.clusters[1].directory / "large.safetensors"
        for title, model in (("own", "large.safetensors"), ("baseline's", older)):
            self._compare(f"one row, {title} {megabytes} MB model",
                          lambda cluster: local(cluster, "predict", model, "--row", "1,2"), 15)

    def batch(self) -> None:
        rows = self.directory / "letters.csv"
        rows.write_text(((LETTERS / "validate_letters.txt").read_text().strip() + "\n") * scaled(self.options, 60))
        for cluster in self.clusters:
            cluster.client(*rounds(LETTERS, 3), "--model", "batch")
        job = ["job", "submit", "predict", "--model", "batch", "--data", rows, "--labelled", "--output", "predicted.csv"]
        self._compare("prediction job", lambda cluster: {"s": timed(cluster.client, *job)}, 5)

    def online(self) -> None:
        times = {case: [] for case in ONLINE_CASES}
        for number in range(max(5, scaled(self.options, 9))):
            order = -1 if number % 2 else 1
            # A process's speed depends on its memory layout, so each run starts new clusters.
            with both_versions(self.options, nodes=2) as clusters:
                for cluster in clusters[::order]:
                    prepare_serving(cluster)
                for case, pairs in times.items():
                    pairs.append(request_microseconds(clusters[::order], *case)[::order])
        for (protocol, rows, connections), pairs in times.items():
            lower, median, upper = statistics.quantiles(ours / theirs for ours, theirs in pairs)
            note = f" ({lower:.2f} to {upper:.2f})" + ("  worse" if lower > 1.01 else "")
            print_line(f"{protocol}, rows {rows}, connections {connections}, us", *zip(*pairs), median, note)

    def files(self) -> None:
        megabytes = scaled(self.options, 100)

        def transfer(cluster: Deployment) -> Values:
            file = self.directory / "file"
            file.write_bytes(os.urandom(megabytes * 1_000_000))  # The store would deduplicate the same content.
            put = timed(cluster.client, "file", "put", file, "file")
            file.unlink()
            return {"put s": put, "get s": timed(cluster.client, "file", "get", "file", file)}

        self._compare(f"file of {megabytes} MB", transfer, 5)

    def python(self) -> None:
        def fit(cluster: Deployment) -> Values:
            environment = os.environ | {"PYTHONPATH": str(cluster.programs.parent / "python")}
            _warm_up, small, large = map(float, run([sys.executable, "-B", "-c", MLP_FIT], env=environment).split())
            return {"(24,) s": small, "(256, 128) s": large}

        for cluster in self.clusters:
            if not any(cluster.programs.parent.glob("python/gradmill/_core*.so")):
                print(f"MLPClassifier.fit is skipped: build the target gradmill_python in {cluster.programs.parent}")
                return
        self._compare("MLPClassifier.fit", fit, 3)


def main() -> None:
    parts = [name for name in vars(Comparison) if not name.startswith("_")]
    parser = argparse.ArgumentParser("scripts/bench --compare", description=__doc__)
    parser.add_argument("baseline", type=Path, metavar="DIR", help="programs of the other version")
    parser.add_argument("--bin", type=Path, default=BIN, metavar="DIR", help="programs to measure")
    parser.add_argument("--scale", type=float, default=1, metavar="X", help="factor for sizes and runs (default: 1)")
    parser.add_argument("--only", nargs="+", choices=parts, default=parts, metavar="PART", help=", ".join(parts))
    options = parser.parse_args()
    if options.scale <= 0:
        parser.error("--scale must be positive")
    if not (options.baseline / "gradmill").is_file():
        parser.error(f"{options.baseline} has no program gradmill; name the bin directory of a build")
    exit_on_signals()
    print(f"{'lower is better':48}{'this build':32}{'baseline':32}ratio")
    with tempfile.TemporaryDirectory(prefix="gradmill-bench-") as directory, both_versions(options, nodes=2) as clusters:
        comparison = Comparison(options, clusters, Path(directory))
        for name in options.only:
            getattr(comparison, name)()


if __name__ == "__main__":
    main()
