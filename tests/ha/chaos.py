"""Injects seeded faults into the leader and the database while clients train. Run scripts/chaos --failover."""

import argparse
import concurrent.futures
import json
import random
import signal
import sys
import threading
import time

from harness import Deployment, training
from servers import LaunchError, PostgreSQL, exit_on_signals

ROUNDS = 20
CLIENTS = 3
# Faults may be shorter or longer than the lease.
FAULT_SECONDS = (1, 6)

# Each fault is a generator that yields while the fault is in effect.


def kill_leader(leader, _database):
    """SIGKILL of the leader, which is started again later"""
    leader.kill()
    yield
    leader.start()


def restart_leader(leader, _database):
    """SIGTERM of the leader, which is started again later"""
    leader.stop()
    yield
    leader.start()


def freeze_leader(leader, _database):
    """SIGSTOP of the leader, followed by SIGCONT"""
    leader.process.send_signal(signal.SIGSTOP)
    yield
    leader.process.send_signal(signal.SIGCONT)


def partition_leader(leader, _database):
    """a network partition between the leader and the database"""
    leader.link.partition()
    yield
    leader.link.heal()


def crash_database(_leader, database):
    """a crash of PostgreSQL, which is started again later"""
    database.server.kill()
    yield
    database.server.start()


FAULTS = {fault.__name__.replace("_", "-"): fault
          for fault in (kill_leader, restart_leader, freeze_leader, partition_leader, crash_database)}


def train_until(stop, cluster, expected_hash):
    """Returns the model versions of the jobs that this client finished."""
    versions = []
    while not stop.is_set():
        job = cluster.client(*training(ROUNDS), "--model", "chaos")
        assert job["parameters_sha256"] == expected_hash, f"job {job['job_id']} has the wrong weights"
        versions.append(job["registered"])
    return versions


def inject(cluster, database, options):
    """Injects every fault equally often, and returns their total number."""
    draw = random.Random(options.seed)
    deadline = time.monotonic() + 60 * options.minutes
    count = 0
    while count == 0 or time.monotonic() < deadline:
        for name in draw.sample(list(FAULTS), len(FAULTS)):
            cluster.leader()
            time.sleep(draw.uniform(0.2, 2))
            seconds = draw.uniform(*FAULT_SECONDS)
            print(f"chaos: {name} for {seconds:.1f} s", file=sys.stderr)
            for _ in FAULTS[name](cluster.leader(), database):
                time.sleep(seconds)
            count += 1
    return count


def run(cluster, database, pool, options):
    cluster.add_coordinators(database, 3)
    cluster.add_node()
    cluster.add_node()
    expected_hash = cluster.expected_hash(ROUNDS)
    stop = threading.Event()
    clients = [pool.submit(train_until, stop, cluster, expected_hash) for _ in range(CLIENTS)]
    try:
        faults = inject(cluster, database, options)
    finally:
        stop.set()
        concurrent.futures.wait(clients)
    versions = sorted(version for client in clients for version in client.result())
    stored = sorted(f"chaos@{version['version']}" for version in cluster.client("model", "list", "chaos"))
    assert versions == stored, f"clients registered {versions}, but the store has {stored}"
    for version in versions:  # Verifies the stored blob.
        cluster.client("model", "export", version, "--output", "export.safetensors")
    assert all(server.is_running() for server in cluster.coordinators), "a coordinator has exited"
    return {"seed": options.seed, "faults": faults, "jobs": len(versions)}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=1)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--format", choices=("text", "json"), default="text")
    parser.add_argument("--list-faults", action="store_true")
    options = parser.parse_args()
    if options.list_faults:
        print("\n".join(f"{name:22}{fault.__doc__}" for name, fault in FAULTS.items()))
        return
    exit_on_signals()
    with PostgreSQL() as database, Deployment() as cluster, concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        try:
            report = run(cluster, database, pool, options)
        except (AssertionError, LaunchError) as error:
            sys.exit(f"{cluster.logs()}\nchaos: seed {options.seed} failed: {error}")
    print(json.dumps(report) if options.format == "json" else
          "seed {seed}: {faults} faults; all {jobs} jobs finished with the expected weights".format(**report))


if __name__ == "__main__":
    main()
