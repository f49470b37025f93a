"""Wrote the state directory and the backup with version 0.3. It is kept as a record; never run it again here.

usage: PYTHONPATH=tests/ha:scripts/support GRADMILL_BIN=BUILD/bin make_state.py DIRECTORY
"""

import gzip
import json
import pathlib
import sys
import tarfile

from harness import Deployment, finished_rounds
from servers import wait_until

TABLE = "id,weight,region,late\n" + "".join(
    f"order-{n},{n * 37 % 50},{['north', 'süd', 'west'][n % 3]},{'yes' if n * 37 % 50 > 24 else 'no'}\n" for n in range(60))
SMALL = "--preset fast --members 2 --hidden 4 --epochs 5"
ROUNDS = "--data store:orders.csv@1 --hidden 4 --epochs 1 --rounds 40"


def anonymous(entry):
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    return entry


def main():
    output = pathlib.Path(sys.argv[1]).resolve()
    with Deployment() as place:
        def client(command):
            return place.client(*command.split())

        coordinator = place.add_coordinator("--state-dir", place.directory / "state")
        place.add_node()
        (place.directory / "orders.csv").write_text(TABLE)
        client("file put orders.csv orders.csv")
        for seed in 1, 2:
            client(f"train store:orders.csv {SMALL} --seed {seed} --model late --id train-{seed}")
        client("model promote late@1 --force")
        client("model promote late@2 --alias challenger --force")
        predict = "job submit predict --model late --data store:orders.csv --keep region"
        client(f"{predict} --id unfetched --no-wait")
        client("job follow unfetched")
        client(f"{predict} --id saved --output store:scores.csv")
        client("file get scores.csv scores.csv")
        client("file put orders.csv deleted.csv")
        client("file rm deleted.csv")
        client(f"job submit train {ROUNDS} --model rounds --id paused --no-wait")
        wait_until(lambda: finished_rounds(coordinator) > 1, "two rounds")
        client("job pause paused")
        expected = {
            "jobs": {job["job_id"]: job["state"] for job in client("job list")},
            "hashes": {job: client(f"job show {job}")["parameters_sha256"] for job in ("train-1", "train-2")},
            "paused_hash": place.client("train", "orders.csv", *ROUNDS.split()[2:], at="")["parameters_sha256"],
            "predictions": {model: client(f"predict {model} orders.csv")["predictions"][:5]
                            for model in ("late@champion", "late@challenger")},
            "orders.csv": TABLE,
            "scores.csv": (place.directory / "scores.csv").read_text(),
        }
        (output / "state.expected.json").write_text(json.dumps(expected) + "\n")
        client(f"node leave {place.client('node', 'list')[0]['node']}")
        coordinator.process.terminate()
        coordinator.process.wait()
        place.client("backup", "backup", "--state-dir", "state", at="")
        (output / "state.backup.gz").write_bytes(gzip.compress((place.directory / "backup").read_bytes(), mtime=0))
        (place.directory / "state/gradmill.ballast").unlink(missing_ok=True)
        with tarfile.open(output / "state.tar.gz", "w:gz") as archive:
            archive.add(place.directory / "state", "state", filter=anonymous)


if __name__ == "__main__":
    main()
