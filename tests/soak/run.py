"""Runs mixed work on a secure cluster while nodes restart, and checks that its use of resources levels off.

The run consists of equal cycles, with one sample after each. GRADMILL_SOAK_CYCLES sets their number (default: 360). A
slow or busy machine therefore takes longer, but measures the same.
"""

import collections
import concurrent.futures
import contextlib
import os
import random
import sqlite3
import sys
import threading
import time

import psutil

from account import Account
from https_client import HttpsClient
from levels import Limit, thirds
from servers import exit_on_signals, wait_until
from workloads import Workloads

# The first third is the warm-up, and the coordinator's event feed takes 120 cycles to fill.
CYCLES = 360
# The default caches would take days to fill.
SETTINGS = {"GRADMILL_COORDINATOR_CACHE_SIZE": "8MiB", "GRADMILL_COORDINATOR_EMBEDDING_CACHE_SIZE": "1MiB",
            "GRADMILL_NODE_CACHE_SIZE": "8MiB", "GRADMILL_NODE_SAMPLE_CACHE_SIZE": "1MiB",
            "GRADMILL_NODE_MODEL_CACHE_BYTES": "1048576", "OMP_NUM_THREADS": "1"}


def megabytes(files):
    total = 0
    for file in files:
        with contextlib.suppress(FileNotFoundError):
            total += file.stat().st_size
    return total / 1e6


class Cluster:
    """`gradmill up` with its own node and two joined nodes. The node `steady` never restarts, so its leaks add up."""

    def __init__(self, account):
        self.account = account
        account.environment.update(SETTINGS, GRADMILL_CACHE=str(account.directory / "cache"), GRADMILL_PYTHON=sys.executable)
        self.state = account.directory / "home/gradmill"
        self.up = account.up()
        self.steady, self.restarted = (
            account.start(*self.up.join, "--name", name, "--slots", 1, "--credentials-dir", name, *account.loopback_options())
            for name in ("steady", "restarted"))
        self.measured = {"coordinator": psutil.Process(self.up.child("/coordinator ")),
                         "node": psutil.Process(self.steady.process.pid), "up": psutil.Process(self.up.process.pid)}

    def restart_a_node(self, cycle):
        # `up` backs off from a node that dies often.
        if cycle % 10 == 2:
            killed = psutil.Process(self.up.child("local-1"))
            killed.kill()
            killed.wait(120)
            self.up.child("local-1")
        else:
            (self.restarted.kill if cycle % 2 else self.restarted.stop)()
            self.restarted.start()

    def objects(self):
        return list(self.state.glob("blobs/*/*-*-*"))

    def log_megabytes(self):
        """Returns the size of the audit log and the idempotency keys, with their indexes."""
        query = """SELECT sum(pgsize) / 1e6 FROM dbstat JOIN sqlite_schema USING (name)
                   WHERE tbl_name IN ('audit', 'calls', 'file_calls')"""
        with contextlib.closing(sqlite3.connect(f"file:{self.state}/gradmill.db?mode=ro", uri=True)) as database:
            return database.execute(query).fetchone()[0]

    def sample(self):
        """Yields the name, limit and value of each measurement."""
        wait_until(lambda: self.account.live_nodes().keys() == {"local-1", "steady", "restarted"}, "all nodes")
        for name, process in self.measured.items():
            memory = process.memory_info()
            # A node is so small that one more allocator arena would exceed the factor.
            yield f"{name}: anonymous MB", Limit(1.05, 2 if name == "node" else 0), (memory.rss - memory.shared) / 1e6
            yield f"{name}: descriptors", Limit(slack=3), process.num_fds()
            yield f"{name}: threads", Limit(slack=3), process.num_threads()
        yield "node: worker processes", Limit(slack=1), len(self.measured["node"].children())
        # The logs need a day or more to reach their limits. Until then, linear growth gives a factor of 5/3.
        logs = self.log_megabytes()
        yield "store: logs, MB", Limit(1.8), logs
        yield "store: all else, MB", Limit(1.02), megabytes([*self.objects(), *self.state.glob("gradmill.db*")]) - logs


def serve(work, stopped):
    while not stopped.wait(0.1):
        work.predict_online()


def soak(cluster, work, cycles):
    """Returns the samples by their name and limit."""
    samples = collections.defaultdict(list)
    start, cycle, stopped = time.monotonic(), 1, threading.Event()
    for workload in work.concurrent:
        workload(cycle)
    with concurrent.futures.ThreadPoolExecutor(len(work.concurrent) + 1) as pool, contextlib.ExitStack() as stack:
        stack.callback(stopped.set)
        serving = pool.submit(serve, work, stopped)
        while cycle <= cycles and not serving.done():
            cycle += 1
            running = [pool.submit(workload, cycle) for workload in work.concurrent]
            time.sleep(random.Random(cycle).uniform(0.2, 1.5))
            cluster.restart_a_node(cycle)
            for workload in running:
                workload.result()
            work.collect_garbage(cycle)
            time.sleep(1)
            for name, limit, value in cluster.sample():
                samples[name, limit].append(value)
            if cycle % 10 == 0:
                sizes = ", ".join(f"{name} {values[-1]:.1f}" for (name, _), values in samples.items() if "MB" in name)
                print(f"cycle {cycle} at {time.monotonic() - start:.0f} s; {sizes}")
    serving.result()
    print(f"{cycles} cycles with a node restart each, in {(time.monotonic() - start) / 60:.0f} minutes")
    return samples


def report(samples):
    """Prints the medians, and returns the names of the measurements that keep growing."""
    print(f"{'median of each third':28}{'first':>9}{'middle':>9}{'last':>9}{'last / middle':>15}   limit")
    for (name, limit), values in samples.items():
        first, middle, last = thirds(values)
        ratio = f"{last / middle:.3f}" if middle else "-"
        print(f"{name:28}{first:9.1f}{middle:9.1f}{last:9.1f}{ratio:>15}   {limit.factor} x middle + {limit.slack}")
    return [name for (name, limit), values in samples.items() if not limit.allows(values)]


def main():
    exit_on_signals()
    cycles = max(3, int(os.environ.get("GRADMILL_SOAK_CYCLES", CYCLES)))
    with Account() as account:
        cluster = Cluster(account)
        try:
            work = Workloads(account, HttpsClient(account, cluster.up))
            growing = report(soak(cluster, work, cycles))
            print("checked:", ", ".join(f"{count} {what}" for what, count in work.checked.items()))
            assert work.checked["unavailable"] <= work.checked["HTTP predictions"] / 100, "too many responses with status 503"
            assert cluster.objects()
            work.delete_everything()
            assert not cluster.objects(), f"objects remain after deleting everything: {cluster.objects()}"
        except Exception:
            for name in ("up", "steady", "restarted"):
                print(f"--- {name}\n{getattr(cluster, name).log()[-4000:]}")
            raise
    if cycles < CYCLES:
        print(f"growth is not judged, because the caches are still filling in a run of under {CYCLES} cycles")
    elif growing:
        sys.exit(f"still growing: {', '.join(growing)}")


if __name__ == "__main__":
    main()
