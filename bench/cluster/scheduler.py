"""Measures the scheduler with real processes. Run it with scripts/bench --scheduler."""

import argparse
import contextlib
import pathlib
import statistics
import subprocess
import time

from harness import BIN, Deployment
from servers import exit_on_signals, wait_until
from servers.process import ROOT, run

from bench.common.measurement import interleaved, report, scaled, status, timed

LETTERS = ROOT / "data/letters"
ROW = "2,8,3,5,1,8,13,0,6,6,10,8,0,8,0,8"
# Fits checkpoint every 8 s, so a crash at this age loses almost a whole interval.
WORST_CRASH_SECONDS = 15.5
WRK_SCRIPT = f"""
wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.body = '{{"model":"letters","rows":[[{ROW}]]}}'
function done(summary, latency)
  local errors = summary.errors
  print(latency:percentile(50), summary.requests / summary.duration * 1e6,
        errors.connect + errors.read + errors.write + errors.status + errors.timeout)
end
"""


@contextlib.contextmanager
def cluster_of(programs, nodes=2, policy="load-balancing", task_delay=None):
    with Deployment(programs.resolve()) as cluster:
        cluster.add_coordinator(policy=policy)
        for _ in range(nodes):
            cluster.add_node(task_delay, slots=1, wait=False)
        cluster.wait_for_nodes()
        yield cluster


@contextlib.contextmanager
def both_versions(options, nodes):
    """Yields a cluster of this version, followed by a cluster of the baseline if there is one."""
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(cluster_of(path, nodes)) for path in (options.bin, options.baseline) if path]


def compare(name, unit, clusters, measure, runs):
    """Reports the medians of interleaved runs, and their ratio."""
    ours, *baseline = map(statistics.median, interleaved(clusters, measure, runs))
    report(name, ours, unit)
    if baseline:
        report("  baseline", baseline[0], unit)
        report("  ratio", ours / baseline[0])


def epochs_of_latest_job(cluster):
    job = status(cluster, cluster.client("job", "show", "latest")["job_id"], "?with_tasks=true")
    assert job["kind"] == "ensemble", job["kind"]
    return sum(task["epochs"] for fit in job["finished"] for task in fit["tasks"])


def rounds(data, count, hidden=24):
    """The arguments of a round-based job. All options here and in ensemble() also exist in version 0.1."""
    return ["job", "submit", "train", "--data", data, "--rounds", count, "--epochs", 1, "--hidden", hidden,
            "--learning-rate", 0.0001]


def ensemble(members, width):
    return ["job", "submit", "train", "--data", LETTERS, "--members", members, "--hidden", f"{width},{width}",
            "--label-smoothing", 0]


def one_row_shards(cluster, count):
    directory = cluster.directory / "shards"
    directory.mkdir(exist_ok=True)
    for number in range(count):
        (directory / f"train_{number}.txt").write_text(f"{number / count},{number % 2}\n")
    (directory / "validate_1.txt").write_text("0,0\n")
    return directory


def wait_for_busy_slots(cluster):
    wait_until(lambda: sum(bool(fit["node"]) for fit in status(cluster, "long")["fits"]) == 2, "two running fits")


def first_progress_seconds(cluster, *arguments):
    """The time from the summary of the loaded table to the first progress line."""
    command = ["timeout", 60, cluster.programs / "gradmill", "train", LETTERS, "--preset", "accurate", *arguments]
    with subprocess.Popen(list(map(str, command)), cwd=cluster.directory, env=cluster.environment, text=True,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as client:
        try:
            first = client.stderr.readline()
            start = time.monotonic()
            assert any(line.startswith("progress ") for line in client.stderr), first
            return time.monotonic() - start
        finally:
            client.terminate()


def progress(options):
    """From the loaded data to the first progress line"""
    with cluster_of(options.bin) as cluster:
        report("in process", first_progress_seconds(cluster), "s")
        report("on a cluster", first_progress_seconds(cluster, "--coordinator", cluster.addresses), "s")


def preemption(options):
    """A tiny job of three rounds beside an ensemble that holds every slot (slowest of three)"""
    with cluster_of(options.bin) as cluster:
        report("alone, for comparison", timed(cluster.client, *rounds(LETTERS, 3)), "s")
        cluster.client(*ensemble(4, 128), "--epochs", 2000, "--id", "long", "--no-wait")
        for name, priority in (("higher priority", 1), ("equal priority", 0)):
            times = []
            for _ in range(3):
                wait_for_busy_slots(cluster)
                times.append(timed(cluster.client, *rounds(LETTERS, 3), "--priority", priority))
            report(name, max(times), "s")


def crash(options):
    """A node is killed just before its fit's second checkpoint, and a spare node takes over"""
    with cluster_of(options.bin, nodes=3) as cluster:
        cluster.client(*ensemble(2, 128), "--epochs", 2000, "--id", "long", "--no-wait")
        wait_for_busy_slots(cluster)
        time.sleep(WORST_CRASH_SECONDS * min(1, options.scale))
        before = status(cluster, "long")["fits"][0]
        next(node for node in cluster.nodes if node.address == before["node"]).kill()

        def has_caught_up():
            fit = status(cluster, "long")["fits"][0]
            return fit["node"] not in ("", before["node"]) and fit["fraction"] > before["fraction"]

        report("time until the lost work is redone", timed(wait_until, has_caught_up, "the fit"), "s")


def alone(options):
    """An ensemble of two long fits alone on two nodes"""
    with both_versions(options, nodes=2) as clusters:
        job = ensemble(2, scaled(options, 288))
        compare("time", "s", clusters, lambda cluster: timed(cluster.client, *job), runs=2)
        # Early stopping can differ between versions, in which case the times are not comparable.
        compare("epochs", "", clusters, epochs_of_latest_job, runs=1)


def scaling(options):
    """An ensemble of eight members, from the client's start to its exit"""
    seconds = []
    for name, nodes in (("one node", 1), ("two nodes", 2)):
        with cluster_of(options.bin, nodes) as cluster:
            seconds.append(timed(cluster.client, *ensemble(8, scaled(options, 80))))
        report(name, seconds[-1], "s")
    report("speed-up", seconds[0] / seconds[1])


def rates(options):
    """Two prediction jobs whose models have 2048,2048 and 24 hidden units"""
    models, batch = {"costly": "2048,2048", "cheap": 24}, 100
    with cluster_of(options.bin) as cluster:
        (cluster.directory / "rows.csv").write_text("1,0\n" * 2_000_000)
        for model, hidden in models.items():
            cluster.client(*rounds("data", 1, hidden), "--model", model)
        for model in models:  # The cheap job goes last, because alone it would finish at once.
            cluster.client("job", "submit", "predict", "--model", model, "--data", "rows.csv", "--id", model,
                           "--batch-size", batch, "--no-wait")

        def rows_after(seconds):
            time.sleep(seconds)
            jobs = [status(cluster, model) for model in models]
            assert all(job["state"] == "running" for job in jobs), jobs
            return [batch * sum(node["tasks"] for node in job["nodes"]) for job in jobs]

        window = scaled(options, 8)
        per_second = [(last - first) / window for first, last in zip(rows_after(1), rows_after(window))]
    for model, rate in zip(models, per_second):
        report(f"rows of the {model} model", rate, "/s")
    report("difference", 100 * (1 - min(per_second) / max(per_second)), "%")


def overhead(options):
    """Tasks of one row on one node, from the job's submission to its end"""
    shards, count = 11, scaled(options, 600)

    def microseconds(cluster):
        job = cluster.client(*rounds(one_row_shards(cluster, shards), count, hidden=1))
        return 1e6 * job["seconds"] / (shards * count)

    with both_versions(options, nodes=1) as clusters:
        compare("time per task", "us", clusters, microseconds, runs=scaled(options, 7))


def prepare_serving(cluster):
    (cluster.directory / "post.lua").write_text(WRK_SCRIPT)
    cluster.client(*rounds(LETTERS, 3))
    cluster.client("predict", "letters", "--row", ROW)


def http_load(cluster, connections):
    """Returns the median latency in microseconds and the requests per second. Call prepare_serving() first."""
    url = f"http://127.0.0.1:{cluster.coordinators[0].http_port}/api/v1/predictions"
    output = run(["wrk", "-t1", f"-c{connections}", "-d1s", "-s", cluster.directory / "post.lua", url])
    median, rate, errors = map(float, output.splitlines()[-1].split())
    assert errors == 0, output
    return median, rate


def serving(options):
    """Single rows over HTTP, measured by wrk (the RPC protocol differs between versions)"""
    with both_versions(options, nodes=2) as clusters:
        for cluster in clusters:
            prepare_serving(cluster)
        runs = scaled(options, 5)
        compare("median latency, 1 connection", "us", clusters, lambda target: http_load(target, 1)[0], runs)
        compare("throughput, 64 connections", "/s", clusters, lambda target: http_load(target, 64)[1], runs)


def utilisation(options):
    """Slot utilisation when every task waits for 1 s, from a job's submission to its end"""
    nodes, tasks_per_node = max(2, scaled(options, 100)), scaled(options, 8)
    with cluster_of(options.bin, nodes, "round-robin", task_delay="1s") as cluster:
        (cluster.directory / "rows.csv").write_text("1\n" * nodes * tasks_per_node)
        jobs = {"training": rounds(one_row_shards(cluster, nodes), tasks_per_node),
                "prediction": ["job", "submit", "predict", "--model", "shards", "--data", "rows.csv", "--batch-size", 1]}
        for name, arguments in jobs.items():
            job = cluster.client(*arguments)
            tasks = sum(node["tasks"] for node in job["nodes"])
            report(f"{name} on {nodes} nodes", tasks / (nodes * job["seconds"]))


def main():
    parts = {part.__name__: part for part in
             (progress, preemption, crash, alone, scaling, rates, overhead, serving, utilisation)}
    parser = argparse.ArgumentParser(prog="scripts/bench --scheduler", description=__doc__)
    parser.add_argument("--baseline", type=pathlib.Path, metavar="DIR", help="programs of another version to compare")
    parser.add_argument("--bin", type=pathlib.Path, default=BIN, metavar="DIR", help="programs to measure")
    parser.add_argument("--scale", type=float, default=1, metavar="X", help="factor for the workloads (default: 1)")
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts), metavar="PART", help=", ".join(parts))
    options = parser.parse_args()
    if options.scale <= 0:
        parser.error("--scale must be positive")
    exit_on_signals()
    for name in options.only:
        print(f"{name}: {parts[name].__doc__}", flush=True)
        parts[name](options)


if __name__ == "__main__":
    main()
