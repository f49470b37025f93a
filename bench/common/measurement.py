"""Helpers for the benchmarks that print their measurements as they go."""

import json
import time

from servers.process import http_request


def report(name, value, unit=""):
    print(f"  {name:44}{value:10.3f} {unit}".rstrip(), flush=True)


def scaled(options, count):
    """Multiplies the size of a workload by the --scale option."""
    return max(1, round(count * options.scale))


def timed(function, *arguments):
    """Calls the function and returns its wall time in seconds."""
    start = time.monotonic()
    function(*arguments)
    return time.monotonic() - start


def interleaved(subjects, measure, runs):
    """Returns a list of results for each subject. The order alternates, so that drift affects all subjects alike."""
    values = [[] for _ in subjects]
    order = list(zip(subjects, values))
    for _ in range(runs):
        for subject, results in order:
            results.append(measure(subject))
        order.reverse()
    return values


def status(cluster, job, query=""):
    """Returns a job's status from the HTTP API of a harness.Deployment."""
    code, body = http_request(cluster.coordinators[0].http_port, f"/api/v1/jobs/{job}{query}")
    assert code == 200, body
    return json.loads(body)
