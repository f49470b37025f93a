"""Measures the bytes that the coordinator writes for an ensemble, and the time of small jobs."""
import argparse
import contextlib
import re
import statistics
import tempfile
import time
from pathlib import Path

import numpy as np
from sklearn.datasets import load_iris

from bench.common.cluster import Cluster
from bench.common.processes import BIN, run


def written_bytes(programs: Path, members: int, output: str) -> int:
    """Returns what the coordinator of a new cluster writes to its disk during one job on the letters."""
    with Cluster(programs=programs) as cluster:
        counters = Path(f"/proc/{cluster.servers[-1].pid}/io")

        def so_far() -> int:
            return int(re.findall(r"^write_bytes: (\d+)", counters.read_text(), re.M)[0])

        before = so_far()
        cluster.client("train", "data/letters", "--members", str(members), "--epochs", "2", "--output", output)
        return so_far() - before


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow pipeline", description=__doc__)
    parser.add_argument("--baseline", type=Path, help="the directory with the programs of another version")
    parser.add_argument("--runs", type=int, default=15)
    options = parser.parse_args()
    versions = {"this build": BIN} | ({"baseline": options.baseline} if options.baseline else {})
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        output, iris = f"{folder}/model.safetensors", f"{folder}/iris.csv"
        np.savetxt(iris, np.column_stack(load_iris(return_X_y=True)), "%g", ",", header="a,b,c,d,class", comments="")
        for name, programs in versions.items():
            few, many = (written_bytes(programs, members, output) for members in (8, 32))
            print(f"{name}: {few / 1e6:.1f} MB for 8 members, {many / 1e6:.1f} MB for 32; ratio {many / few:.2f}")

        clusters = {name: stack.enter_context(Cluster(programs=programs)) for name, programs in versions.items()}
        jobs = {
            "iris in process": lambda cluster: run([str(cluster.programs / "client"), "train", iris, "--output", output]),
            "iris on a cluster": lambda cluster: cluster.client("train", iris, "--output", output),
            "letters example": lambda cluster: cluster.train("3", "75", "24", "0.0001"),
        }
        for title, job in jobs.items():
            seconds: dict[str, list[float]] = {name: [] for name in clusters}
            for _ in range(options.runs):
                for name, cluster in clusters.items():
                    start = time.perf_counter()
                    job(cluster)
                    seconds[name].append(time.perf_counter() - start)
            print(f"{title}:", ", ".join(f"{name} {statistics.median(runs):.3f} s" for name, runs in seconds.items()))


if __name__ == "__main__":
    main()
