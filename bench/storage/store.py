"""Measures failover, and the letters example on each store. Run it with scripts/bench --store."""

import argparse
import contextlib
import pathlib
import signal
import statistics
import time

from harness import Deployment, refers_to, training, wait_for_round
from servers import PostgreSQL, SeaweedFS, exit_on_signals, wait_until
from servers.process import ROOT


def failover_seconds(cluster, number):
    """The time from a signal to the leader until its successor has finished a round."""
    leader = cluster.leader()
    wait_for_round(leader)
    start = time.monotonic()
    leader.process.send_signal(number)
    successor = cluster.leader(other_than=leader)
    wait_for_round(successor)
    seconds = time.monotonic() - start
    leader.kill()
    leader.start()
    wait_until(lambda: refers_to(leader, successor), "a standby")
    return seconds


def measure_failover(database, s3, runs):
    print(f"Signal to the leader until the next finished round, on PostgreSQL and S3 ({runs} runs)")
    url = database.create_database("failover")
    with Deployment(environment=s3.environment) as cluster:
        for _ in range(2):
            cluster.add_coordinator("--database", url, "--blobs", f"{s3.url}/failover")
        cluster.add_node()
        cluster.attach(*training(100_000))
        for number in (signal.SIGKILL, signal.SIGSTOP, signal.SIGTERM):
            times = [failover_seconds(cluster, number) for _ in range(runs)]
            print(f"  {number.name:20}median {statistics.median(times):.2f} s, maximum {max(times):.2f} s", flush=True)


def letters_seconds(cluster):
    start = time.monotonic()
    done = cluster.run("client", *cluster.addresses.split(":"), ROOT / "data/letters", 3, 75, 24, 0.0001)
    assert done.returncode == 0, done.stderr
    return time.monotonic() - start


def measure_letters(database, s3, baseline, runs):
    print(f"The letters example on three nodes ({runs} interleaved runs; the first uploads the data)")
    stores = {"baseline": (Deployment(baseline.resolve()), [])} if baseline else {}
    stores["SQLite"] = (Deployment(), [])
    stores["PostgreSQL and S3"] = (Deployment(environment=s3.environment),
                                   ["--database", database.url, "--blobs", f"{s3.url}/letters"])
    with contextlib.ExitStack() as stack:
        for cluster, options in stores.values():
            stack.enter_context(cluster).add_coordinator(*options)
            for _ in range(3):
                cluster.add_node(task_delay=None, slots=1)
        times = [{name: letters_seconds(cluster) for name, (cluster, _) in stores.items()} for _ in range(runs)]
    medians = {name: statistics.median(run[name] for run in times) for name in stores}
    for name, median in medians.items():
        print(f"  {name:20}median {median:.3f} s, first {times[0][name]:.3f} s")
    for name, other in (("SQLite", "baseline"), ("PostgreSQL and S3", "SQLite")):
        if other in medians:
            print(f"  {name} over {other}: {medians[name] / medians[other]:.2f}")


def main():
    parser = argparse.ArgumentParser(prog="scripts/bench --store", description=__doc__)
    parser.add_argument("--baseline", type=pathlib.Path, metavar="DIR", help="programs of another version to compare")
    parser.add_argument("--runs", type=int, default=15, metavar="N", help="runs of the letters example (default: 15)")
    parser.add_argument("--failovers", type=int, default=3, metavar="N", help="failovers per signal (default: 3)")
    options = parser.parse_args()
    if min(options.runs, options.failovers) < 1:
        parser.error("--runs and --failovers must be at least 1")
    exit_on_signals()
    with PostgreSQL(fsync=True) as database, SeaweedFS(replicated=True, database=database) as s3:
        measure_letters(database, s3, options.baseline, options.runs)
        measure_failover(database, s3, options.failovers)


if __name__ == "__main__":
    main()
