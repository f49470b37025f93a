"""Measures this machine's costs of receiving and storing blobs, and runs scale_replay with them."""
import hashlib
import json
import os
import socket
import statistics
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Mapping, Sequence

from bench.common.processes import BIN, Failed
from bench.scale.tables import Table

PROGRAM = BIN.parent / "bench" / "scale" / "scale_replay"
LOOPBACK = {"link_seconds_per_byte": 0, "round_trip_seconds": 1e-4, "coordinator_cores": 1}
STORE_REQUEST_SECONDS = 0.005  # Typical of a store in the same data centre.
PROBE_BYTES = 16 << 20


def network(gigabits: float, store_servers: int = 0) -> dict[str, float]:
    """Returns the part of a ClusterModel in which all machines have links of this speed."""
    return {"link_seconds_per_byte": 8e-9 / gigabits, "round_trip_seconds": 3e-4, "coordinator_cores": 4,
            "store_servers": store_servers, "store_link_seconds_per_byte": 8e-9 / gigabits}


def _receive_seconds() -> float:
    """Returns the CPU time of passing PROBE_BYTES through a socket, hashing them and writing them to a file."""
    chunk, digest = bytes(1 << 16), hashlib.sha256()
    sender, receiver = socket.socketpair()
    with sender, receiver, tempfile.TemporaryFile() as file:
        start = time.process_time()
        for _ in range(PROBE_BYTES // len(chunk)):
            sender.sendall(chunk)
            received = receiver.recv(len(chunk), socket.MSG_WAITALL)
            digest.update(received)
            file.write(received)
        return time.process_time() - start


def _store_seconds(size: int) -> float:
    content = os.urandom(size)
    with tempfile.TemporaryFile(buffering=0) as file:
        start = time.monotonic()
        file.write(content)
        os.fsync(file.fileno())
        return time.monotonic() - start


def run(table: Table, output: Path, options: Mapping[str, str],
        clusters: Sequence[Mapping[str, float]]) -> list[dict[str, Any]]:
    """Returns the ClusterModel and ReplayResult (replay.h) of each cluster, which is a network and its `nodes`.

    Either all have an S3 store or none, because the tasks differ.
    """
    costs = {"receive_seconds_per_byte": statistics.median(_receive_seconds() for _ in range(5)) / PROBE_BYTES,
             "store_seconds_per_byte": statistics.median(_store_seconds(PROBE_BYTES) for _ in range(5)) / PROBE_BYTES,
             "commit_seconds": statistics.median(_store_seconds(4096) for _ in range(5))}
    models = [{"slots": 1, "store_servers": 0, "store_link_seconds_per_byte": 0,
               "store_request_seconds": STORE_REQUEST_SECONDS, **costs, **cluster} for cluster in clusters]
    request = {"table": str(table.train), "model": str(output), "options": {"label": table.label, **options},
               "clusters": models}
    done = subprocess.run([PROGRAM], input=json.dumps(request), text=True, capture_output=True)
    if done.returncode != 0:
        raise Failed(f"scale_replay: exit code {done.returncode}: {done.stderr[-400:]}")
    return [model | result for model, result in zip(models, json.loads(done.stdout))]
