"""The measurements. Each part returns a record that page.py renders."""
import functools
import itertools
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Iterable, NamedTuple, Sequence

import pandas as pd
from memory import peak_anonymous_mb

from bench.common.cluster import Cluster
from bench.common.processes import BIN, Failed
from bench.scale import peers, replay, tables
from bench.scale.network import NetworkedCluster
from bench.scale.tables import Table
from bench.training import time_to_error

Record = dict[str, Any]
LARGE_ROWS = 1_200_000
NODES = (1, 2, 4, 8, 16)
SLOTS = (1, 4, 16, 64, 1024)  # No plan can use the last, whose time is therefore the critical path.
SLOW_LINK_BITS = 40_000_000
TCP_EFFICIENCY = 1448 / 1514  # The payload of an Ethernet frame.
STRATEGIES = ("ensemble", "rounds")


class Settings(NamedTuple):
    directory: Path  # For generated tables and models.
    size: float = 1
    preset: str = "auto"
    real_tables: tuple[Table, ...] = ()
    simulated_tables: tuple[str, ...] = ("clicks",)

    @property
    def model(self) -> Path:
        return self.directory / "model.safetensors"

    def rows(self, full: int) -> int:
        return round(full * self.size)

    def table(self, name: str, full: int) -> Table:
        return tables.synthetic(name, self.rows(full), self.directory)


class Program(NamedTuple):
    name: str
    process: subprocess.Popen


def log(message: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {message}", file=sys.stderr, flush=True)


def _cpu_seconds(server: Program) -> float:
    fields = Path(f"/proc/{server.process.pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def _client(words: Sequence[object], cluster: Cluster | NetworkedCluster | None = None,
            samples_memory: bool = False) -> Record:
    """Runs a command. Returns its output, its wall time, and the CPU time and peak memory of each process."""
    servers = []
    if cluster:
        servers = [Program(f"node {number}", node) for number, node in enumerate(cluster.servers[:-1], 1)]
        servers.append(Program("coordinator", cluster.servers[-1]))
    environment = {**os.environ, "GRADMILL_COORDINATOR": ":".join(cluster.address) if cluster else ""}
    before = {server: _cpu_seconds(server) for server in servers}
    start, children, peaks = time.monotonic(), sum(os.times()[2:4]), {}
    with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors, subprocess.Popen(
        [BIN / "gradmill", *map(str, words)], env=environment, stdout=output, stderr=errors,
    ) as client:
        try:
            if samples_memory:
                peaks = peak_anonymous_mb([Program("client", client), *servers], client.wait)
            client.wait()
        finally:
            client.kill()
        output.seek(0)
        errors.seek(0)
        if client.returncode != 0:
            raise Failed(f"gradmill {words[0]}: exit code {client.returncode}: {errors.read()[-400:]}")
        return {"output": output.read(), "seconds": time.monotonic() - start,
                "cpu_seconds": {"client": sum(os.times()[2:4]) - children,
                                **{server.name: _cpu_seconds(server) - before[server] for server in servers}},
                "megabytes": {program.name: peak for program, peak in peaks.items()}}


def _train(settings: Settings, table: Table, nodes: int, *options: object, samples_memory: bool = False) -> Record:
    """Trains on a stored copy of the table on new servers or, with 0 nodes, in process."""
    log(f"{table.name} ({table.train.name}), nodes: {nodes}, {' '.join(map(str, options))}")
    words = ["--label", table.label, "--preset", settings.preset, "--format", "json",
             "--output", settings.model, *options]
    if nodes == 0:
        run = _client(["train", table.train, *words], None, samples_memory)
    else:
        with Cluster(nodes) as servers:
            _client(["file", "put", table.train, "train.csv"], servers)
            run = _client(["train", "store:train.csv", *words], servers, samples_memory)
    return {"nodes": nodes, "parameters_sha256": json.loads(run.pop("output"))["parameters_sha256"], **run}


def _test(settings: Settings, table: Table) -> Record:
    """Scores the latest model on the test rows."""
    output = settings.directory / "predictions.csv"
    run = _client(["predict", settings.model, table.test, "--labelled", "--output", output])
    return {"cpu_seconds": run["cpu_seconds"]["client"], "loss": tables.loss(table, pd.read_csv(output))}


@functools.cache
def _score(settings: Settings, table: Table, strategy: str) -> Record:
    """Trains and predicts in process, like peers.lightgbm(). Parts share the results."""
    training = _train(settings, table, 0, "--strategy", strategy, "--threads", 1, *["--time", table.time] * bool(table.time))
    score = _test(settings, table)
    score["cpu_seconds"] += training["cpu_seconds"]["client"]
    log(f"loss {score['loss']:.5g} after {score['cpu_seconds']:.0f} CPU s")
    return score


def _require_one_model(runs: Iterable[Record]) -> None:
    if len({run["parameters_sha256"] for run in runs}) != 1:
        raise Failed("runs of the same job gave different weights")


def loss(settings: Settings) -> Record:
    """test loss and CPU time on the real tables, against LightGBM and H2O-3's AutoML"""
    def compare(table: Table) -> Record:
        ours = _score(settings, table, "auto")
        log("LightGBM and H2O-3")
        return {"rows": len(tables.read(table, table.train)[1]), "metric": "RMSE" if table.is_regression else "log loss",
                "gradmill": ours, "LightGBM": peers.lightgbm(table), "H2O-3": peers.h2o_automl(table, ours["cpu_seconds"])}

    if not settings.real_tables:
        raise Failed("it needs --tables")
    return {"tables": {table.name: compare(table) for table in settings.real_tables}}


def strategies(settings: Settings) -> Record:
    """test loss of --strategy rounds against --strategy ensemble, on 1.2 million synthetic rows"""
    chosen = [settings.table(name, LARGE_ROWS) for name in tables.SCORED]
    return {"tables": {table.name: {strategy: _score(settings, table, strategy) for strategy in STRATEGIES}
                       for table in chosen}}


def cluster(settings: Settings) -> Record:
    """1.2 million clicks in process and on one and two nodes, and the replay of those runs"""
    table, results = settings.table("clicks", LARGE_ROWS), {}
    for strategy in STRATEGIES:
        local = _train(settings, table, 0, "--strategy", strategy, "--threads", 1)
        real = [_train(settings, table, nodes, "--strategy", strategy) for nodes in (1, 2)]
        log("replaying these runs")
        replays = replay.run(table, settings.model, {"preset": settings.preset, "strategy": strategy},
                             [{**replay.LOOPBACK, "nodes": run["nodes"]} for run in real])
        _require_one_model([local, *real, *replays])
        results[strategy] = {"local": local, "real": real, "replayed": replays}
    return {"rows": settings.rows(LARGE_ROWS), "strategies": results}


def simulation(settings: Settings) -> Record:
    """10 million rows on up to 16 simulated nodes, with an S3 store and with a directory"""
    rows = 10_000_000
    with_s3 = {
        "S3 on as many servers, 1 Gbit/s": [{**replay.network(1, nodes), "nodes": nodes} for nodes in NODES],
        "S3 with 30 ms per request, 1 Gbit/s": [{**replay.network(1, nodes), "nodes": nodes, "store_request_seconds": 0.03}
                                                for nodes in (1, 16)],
        "S3 on as many servers, 10 Gbit/s": [{**replay.network(10, nodes), "nodes": nodes, "slots": count}
                                             for nodes, count in ((1, 1), (1, 16), (8, 16))]}
    with_directory = {"Directory, 1 Gbit/s": [{**replay.network(1), "nodes": nodes} for nodes in (1, 4, 16)]}

    def simulate(table: Table) -> Record:
        series = {}
        for clusters in (with_s3, with_directory):
            log(f"replaying {table.name}")
            # Rounds are the default at the full size.
            runs = iter(replay.run(table, settings.model, {"preset": settings.preset, "strategy": "rounds"},
                                   list(itertools.chain(*clusters.values()))))
            series |= {name: list(itertools.islice(runs, len(models))) for name, models in clusters.items()}
        _require_one_model(itertools.chain(*series.values()))
        return {"series": series, "loss": _test(settings, table)["loss"]}

    return {"rows": settings.rows(rows),
            "tables": {name: simulate(settings.table(name, rows)) for name in settings.simulated_tables}}


def _train_on_network(settings: Settings, servers: NetworkedCluster, data: str, samples_memory: bool = False) -> Record:
    log(f"{data}, nodes: {len(servers.machines) - 1}")
    before = [machine.bytes() for machine in servers.machines]
    run = _client(["train", data, "--label", "y", "--preset", settings.preset, "--strategy", "rounds", "--format", "json",
                   "--output", settings.model], servers, samples_memory)
    *nodes, coordinator = (machine.bytes() - earlier for machine, earlier in zip(servers.machines, before))
    return {"nodes": len(nodes), "parameters_sha256": json.loads(run.pop("output"))["parameters_sha256"],
            "node_bytes": sum(nodes), "coordinator_bytes": coordinator, **run}


def links(settings: Settings) -> Record:
    """one and four real nodes with SeaweedFS on slow links, and the replay of those runs (as root)"""
    table, real = settings.table("clicks", LARGE_ROWS), []
    for nodes in (1, 4):
        with NetworkedCluster(nodes) as servers:
            latency = servers.request_seconds()
            _client(["file", "put", table.train, "train.csv"], servers)
            for machine in servers.machines:
                machine.limit_link(SLOW_LINK_BITS)
            real.append(_train_on_network(settings, servers, "store:train.csv"))
    model = {**replay.network(SLOW_LINK_BITS * TCP_EFFICIENCY / 1e9, store_servers=1), "store_link_seconds_per_byte": 0,
             "store_request_seconds": latency}
    replays = replay.run(table, settings.model, {"preset": settings.preset, "strategy": "rounds"},
                         [{**model, "nodes": run["nodes"]} for run in real])
    _require_one_model([*real, *replays])
    return {"rows": settings.rows(LARGE_ROWS), "link_bits": SLOW_LINK_BITS, "real": real, "replayed": replays}


def _train_on_bucket(settings: Settings, rows: int, nodes: int) -> Record:
    with NetworkedCluster(nodes) as servers:
        for number, content in enumerate(tables.parquet_parts("clicks", settings.rows(rows))):
            servers.put(f"clicks/part-{number}.parquet", content)
        run = _train_on_network(settings, servers, f"{servers.lake}/clicks/", samples_memory=True)
    return {"rows": settings.rows(rows), "loss": _test(settings, settings.table("clicks", 0))["loss"], **run}


def traffic(settings: Settings) -> Record:
    """10 million rows in a bucket on four real nodes: the coordinator's share of the bytes (as root)"""
    return _train_on_bucket(settings, 10_000_000, 4)


def large(settings: Settings) -> Record:
    """50 million rows in a bucket on two real nodes (as root)"""
    return _train_on_bucket(settings, 50_000_000, 2)


def slots(settings: Settings) -> Record:
    """the letters and the real tables on one simulated machine with up to 64 slots"""
    def simulate(table: Table) -> list[Record]:
        log(f"replaying {table.name}")
        options = {"preset": settings.preset} | ({"time": table.time} if table.time else {})
        replays = replay.run(table, settings.model, options,
                             [{**replay.LOOPBACK, "nodes": 1, "slots": count, "coordinator_cores": min(count, 4)}
                              for count in SLOTS])
        _require_one_model(replays)
        return replays

    return {"tables": {table.name: simulate(table)
                       for table in (tables.letters(settings.directory), *settings.real_tables)}}


def letters(settings: Settings) -> Record:
    """the letters on one and two nodes"""
    def seconds(nodes: int) -> float:
        with Cluster(nodes) as servers:
            return servers.train("--preset", settings.preset, timeout=600).seconds

    one, two = zip(*((seconds(1), seconds(2)) for _ in range(3)))
    return {"seconds": [statistics.median(one), statistics.median(two)]}


def encoding(settings: Settings) -> Record:
    """reading and encoding a million rows against Polars and LightGBM"""
    table = settings.table("numbers", 1_000_000)

    def submit() -> float:
        with Cluster(1) as servers:
            run = _client(["job", "submit", "train", "--no-wait", "--data", table.train, "--label", table.label],
                          servers)
        return run["cpu_seconds"]["client"]

    ours, theirs = zip(*((submit(), peers.encode(table)) for _ in range(3)))
    return {"rows": settings.rows(1_000_000), "gradmill": statistics.median(ours), "peer": statistics.median(theirs)}


def memory(settings: Settings) -> Record:
    """peak anonymous memory during one epoch on 20 million rows"""
    table = settings.table("numbers", 20_000_000)
    local = _train(settings, table, 0, "--epochs", 1, "--threads", 2, samples_memory=True)
    stored = _train(settings, table, 2, "--epochs", 1, samples_memory=True)
    return {"rows": settings.rows(20_000_000),
            "megabytes": {"in process, two threads": local["megabytes"]["client"], **stored["megabytes"]}}


def torch(_settings: Settings) -> Record:
    """time to 3 % error on the letters against PyTorch; ignores --size and --preset"""
    metrics, _, _ = time_to_error.compare(5, log)
    if "time_to_3pct_vs_torch" not in metrics:
        raise Failed("gradmill or PyTorch did not reach 3 % error")
    return {"gradmill": metrics["time_to_3pct_s"], "peer": metrics["torch_time_to_3pct_s"]}


PARTS = {part.__name__: part for part in (loss, strategies, cluster, simulation, links, traffic, large, slots,
                                          letters, encoding, memory, torch)}
