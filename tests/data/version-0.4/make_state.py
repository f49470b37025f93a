"""Wrote the fixtures of version 0.4. It is kept as a record; never run it again here.

usage: PYTHONPATH=tests/ha:scripts/support GRADMILL_BIN=BUILD/bin make_state.py tests/data
"""

import gzip
import json
import pathlib
import random
import shutil
import sys
import tarfile

from harness import Deployment, finished_rounds
from servers import wait_until

TABLE = "id,weight,region,late\n" + "".join(
    f"order-{n},{n * 37 % 50},{['north', 'süd', 'west'][n % 3]},"
    f"{'yes' if n * 37 % 50 > 24 else 'no'}\n"
    for n in range(60)
)
SMALL = "--preset fast --members 2 --hidden 4 --epochs 5"
ROUNDS = "--data store:orders.csv@1 --hidden 4 --epochs 1 --rounds 40"


def anonymous(entry):
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    return entry


def write_state(output):
    with Deployment() as place:

        def client(command):
            return place.client(*command.split())

        coordinator = place.add_coordinator("--state-dir", place.directory / "state")
        place.add_node()
        (place.directory / "orders.csv").write_text(TABLE)
        client("file put orders.csv orders.csv")
        train = f"train store:orders.csv {SMALL} --model late"
        client(f"{train} --seed 1 --id train-1 --name baseline --tags audit --note approved")
        client(f"{train} --seed 2 --id train-2")
        client("model promote late@1 --force")
        client("model promote late@2 --alias challenger --force")
        predict = "job submit predict --model late@champion --data store:orders.csv --keep region"
        client(f"{predict} --id unfetched --no-wait")
        client("job follow unfetched")
        client(f"{predict} --id saved --output store:scores.csv")
        client("file get scores.csv scores.csv")
        client("file put orders.csv deleted.csv")
        client("file rm deleted.csv")
        client(f"job submit train {ROUNDS} --model rounds --id paused --no-wait")
        wait_until(lambda: finished_rounds(coordinator) > 1, "two rounds")
        client("job pause paused")
        hashes = {
            job: client(f"job show {job}")["parameters_sha256"] for job in ("train-1", "train-2")
        }
        local = place.client("train", "orders.csv", *ROUNDS.split()[2:], at="")
        expected = {
            "jobs": {job["job_id"]: job["state"] for job in client("job list")},
            "hashes": hashes,
            "paused_hash": local["parameters_sha256"],
            "predictions": {
                model: client(f"predict {model} orders.csv")["predictions"][:5]
                for model in ("late@champion", "late@challenger")
            },
            "orders.csv": TABLE,
            "scores.csv": (place.directory / "scores.csv").read_text(),
        }
        (output / "state.expected.json").write_text(json.dumps(expected) + "\n")
        client(f"node leave {place.client('node', 'list')[0]['node']}")
        coordinator.process.terminate()
        coordinator.process.wait()
        place.client("backup", "backup", "--state-dir", "state", at="")
        backup = (place.directory / "backup").read_bytes()
        (output / "state.backup.gz").write_bytes(gzip.compress(backup, mtime=0))
        (place.directory / "state/gradmill.ballast").unlink(missing_ok=True)
        with tarfile.open(output / "state.tar.gz", "w:gz") as archive:
            archive.add(place.directory / "state", "state", filter=anonymous)


def parcels(rows):
    draw = random.Random(rows)
    lines = ["weight,region,ordered,note,days,late"]
    for n in range(rows):
        weight, mood = round(draw.uniform(1, 50), 1), draw.choice(["good", "awful"])
        days = round(weight / 10 + 2 * (mood == "awful") + draw.gauss(0, 1), 1)
        cells = [
            "" if n % 7 == 3 else weight,
            draw.choice(["north", "süd", "west"]),
            f"2026-{draw.randint(1, 12):02}-{draw.randint(1, 28):02}",
            f"{mood} parcel number {draw.randint(1, 15)}",
            days,
            "yes" if days > 3.5 else "no",
        ]
        lines.append(",".join(map(str, cells)))
    return "\n".join(lines) + "\n"


def write_models(output):
    with Deployment() as place:
        (place.directory / "training.csv").write_text(parcels(120))
        (output / "parcels.csv").write_text(parcels(12))
        small = "--preset fast --members 2 --hidden 4 --learners mlp,trees"
        for name, options, predict in (
            ("classifier", "--label late --ignore days --as note=text --epochs 20", []),
            (
                "regressor",
                "--label days --ignore late --as note=text --epochs 60",
                ["--interval", 0.9],
            ),
            ("exportable", "--label days --ignore late,note --epochs 60", []),
        ):
            model = f"parcels-{name}.safetensors"
            place.client(
                "train", "training.csv", *f"{small} {options} --output {model}".split(), at=""
            )
            expected = output / f"{model}.expected.csv"
            place.client(
                "predict", model, output / "parcels.csv", *predict, "--output", expected, at=""
            )
            shutil.copyfile(place.directory / model, output / model)


if __name__ == "__main__":
    data = pathlib.Path(sys.argv[1]).resolve()
    write_state(data / "version-0.4")
    write_models(data / "models-0.4")
