"""Wrote withdrawn.backup.gz with version 0.3. It is kept as a record; never run it again here.

usage: PYTHONPATH=tests/ha:scripts/support:BUILD/python GRADMILL_BIN=BUILD/bin make_withdrawn.py DIRECTORY
"""

import gzip
import pathlib
import sys

import gradmill
from harness import Deployment, finished_rounds
from make_state import ROUNDS, SMALL, TABLE
from servers import wait_until


def main():
    with Deployment(environment={"GRADMILL_TEST_PARTITION_BYTES": "200"}) as place:
        def client(command):
            return place.client(*command.split())

        coordinator = place.add_coordinator("--state-dir", place.directory / "state")
        place.add_node()
        (place.directory / "orders.csv").write_text(TABLE)
        client("file put orders.csv orders.csv")
        client(f"job submit train {ROUNDS} --quorum 1 --round-deadline 10s --id paused --no-wait")
        wait_until(lambda: finished_rounds(coordinator) > 1, "two rounds")
        client("job pause paused")
        client("train orders.csv --hidden 4 --epochs 1 --rounds 2 --server-optimizer adam --id adam")
        client("train orders.csv --hidden 4 --epochs 1 --rounds 2 --quorum 1 --round-deadline 10s --id quorum")
        client(f"train orders.csv {SMALL} --output first.safetensors --id first")
        client("train orders.csv --init-from first.safetensors --id continued")
        gradmill.MLPClassifier((4,), max_iter=2, cluster=place.addresses).fit([[n] for n in range(20)], [0, 1] * 10)
        client(f"node leave {place.client('node', 'list')[0]['node']}")
        client("job submit train --data store:orders.csv --id reading --no-wait")
        wait_until(lambda: client("job show reading")["state"] == "running", "the first stage")
        coordinator.process.terminate()
        coordinator.process.wait()
        place.client("backup", "backup", "--state-dir", "state", at="")
        backup = gzip.compress((place.directory / "backup").read_bytes(), mtime=0)
        (pathlib.Path(sys.argv[1]) / "withdrawn.backup.gz").write_bytes(backup)


if __name__ == "__main__":
    main()
