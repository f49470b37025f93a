"""Measures this machine's costs of receiving and storing blobs, and runs scale_replay with them."""
from __future__ import annotations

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
GIGABIT = {"link_seconds_per_byte": 8e-9, "round_trip_seconds": 3e-4, "coordinator_cores": 4}
LOOPBACK = {"link_seconds_per_byte": 0, "round_trip_seconds": 1e-4, "coordinator_cores": 1}
PROBE_BYTES = 16 << 20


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
    """Returns the ClusterModel and ReplayResult (replay.h) of each cluster, which is a network and its `nodes`."""
    costs = {"receive_seconds_per_byte": statistics.median(_receive_seconds() for _ in range(5)) / PROBE_BYTES,
             "store_seconds_per_byte": statistics.median(_store_seconds(PROBE_BYTES) for _ in range(5)) / PROBE_BYTES,
             "commit_seconds": statistics.median(_store_seconds(4096) for _ in range(5))}
    models = [{"slots": 1, **costs, **cluster} for cluster in clusters]
    request = {"table": str(table.train), "model": str(output), "options": {"label": table.label, **options},
               "clusters": models}
    done = subprocess.run([PROGRAM], input=json.dumps(request), text=True, capture_output=True)
    if done.returncode != 0:
        raise Failed(f"scale_replay: exit code {done.returncode}: {done.stderr[-400:]}")
    return [model | result for model, result in zip(models, json.loads(done.stdout))]
