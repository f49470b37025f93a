"""Measures autoscaling on a private Slurm cluster, beside a plain sbatch. Requires root."""

import argparse
import json
import statistics
import time
from datetime import datetime
from pathlib import Path

from servers import Slurm, exit_on_signals, wait_until
from servers.process import ROOT
from slurm_cluster import WIDE_JOB, ElasticCluster


def time_of_first_job(slurm):
    """Waits until squeue lists a job, and returns the Unix time."""
    wait_until(slurm.jobs, "a Slurm job")
    return time.time()


def reaction_seconds(programs, slurm):
    """The time from the coordinator's acceptance of a job until squeue lists a node."""
    with ElasticCluster(programs, slurm, "--sbatch-options=--hold", "--log-format", "json") as cluster:
        cluster.submit(WIDE_JOB)
        requested = time_of_first_job(slurm)
        events = map(json.loads, cluster.server.log().splitlines())
        submitted = next(event["time"] for event in events if event["event"] == "submitted")
        return requested - datetime.fromisoformat(submitted).timestamp()


def sbatch_seconds(slurm):
    start = time.time()
    slurm.run("sbatch", "--hold", "--wrap=true")
    seconds = time_of_first_job(slurm) - start
    slurm.cancel_all()
    return seconds


def describe(times):
    return f"median {statistics.median(times):.2f} s, maximum {max(times):.2f} s"


def main():
    parser = argparse.ArgumentParser(prog="scripts/bench --autoscale", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "build/release/bin", help="directory of the programs")
    parser.add_argument("--runs", type=int, default=10, help="measurements of the reaction time")
    parser.add_argument("--cycles", type=int, default=3, help="cycles of 0, 3, 1 and 0 nodes")
    arguments = parser.parse_args()
    programs = arguments.bin.resolve()
    exit_on_signals()
    with Slurm() as slurm:
        print("plain sbatch:", describe([sbatch_seconds(slurm) for _ in range(arguments.runs)]))
        times = [reaction_seconds(programs, slurm) for _ in range(arguments.runs)]
        print(f"queued work until the request for nodes: {describe(times)}")
        with ElasticCluster(programs, slurm, "--scale-down-after", "5s") as cluster:
            states = [result["state"] for _ in range(arguments.cycles)
                      for results in cluster.scale_up_and_down() for result in results]
            print("requested nodes:", *cluster.sizes())
            print(f"failed jobs: {len(states) - states.count('succeeded')} of {len(states)}")


if __name__ == "__main__":
    main()
