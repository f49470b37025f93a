"""Wrote the files of this directory with version 0.2. It is kept as a record; never run it again here.

usage: PYTHONPATH=python:python/tests:tests/ha:scripts/support GRADMILL_BIN=BUILD/bin make.py DIRECTORY
"""

import csv
import json
import pathlib
import random
import sys
import tarfile

import tiny_networks
from harness import Deployment, finished_rounds
from servers import wait_until

SMALL = ["--preset", "fast", "--members", 2, "--hidden", 8, "--epochs", 5]
ORDERS = ["orders.csv", "--ignore", "note"]
MODELS = {
    "orders-classifier": ["orders.csv", "--label", "late", "--as", "note=text", *SMALL],
    "orders-multiclass": [*ORDERS, "--label", "region", *SMALL],
    "orders-regressor": [*ORDERS, "--label", "price", *SMALL],
    "orders-targets": [*ORDERS, "--label", "price,weight", *SMALL],
    "orders-recipe": [*ORDERS, "--label", "price", "--hidden", 8, "--epochs", 3],
    "orders-rounds": [*ORDERS, "--label", "late", "--rounds", 2, "--hidden", 8, "--precision", "double"],
    "orders-backbone": ["orders.csv", "--label", "late", "--as", "note=text", "--backbone", "text.safetensors", *SMALL],
    "images-head": ["images", "--backbone", "image.safetensors", *SMALL],
}


def write_orders(path, rows):
    draw = random.Random(rows)
    with open(path, "w", newline="") as file:
        writer = csv.writer(file, lineterminator="\n")
        writer.writerow(["weight", "region", "postcode", "ordered", "note", "price", "late"])
        for _ in range(rows):
            weight, region, late = draw.uniform(1, 50), draw.randrange(3), draw.random() < 0.4
            note = f"{draw.choice(['bad', 'awful'] if late else ['good', 'great'])} parcel number {draw.randrange(99)}"
            writer.writerow([f"{weight:.1f}", ["north", "süd", "west"][region],
                             draw.choice(["", *(f"P{code:02}" for code in range(30))]),
                             f"2026-{draw.randint(1, 12):02}-{draw.randint(1, 28):02}", note,
                             f"{1.1 ** weight * (1 + region) * draw.uniform(0.9, 1.1):.2f}", "yes" if late else "no"])


def write_models(place, output):
    tiny_networks.text_model(place.directory / "text.safetensors", classes=False)
    tiny_networks.image_model(place.directory / "image.safetensors", classes=False)
    tiny_networks.image_folders(place.directory / "images", 8)
    for name, arguments in MODELS.items():
        place.client("train", *arguments, "--output", output / f"{name}.safetensors", at="")
    (output / "images").mkdir()
    for colour in tiny_networks.COLOURS:
        (output / "images" / f"{colour}.png").write_bytes(tiny_networks.image_bytes(colour, seed=99))
    place.directory, directory = output, place.directory
    for model in sorted(output.glob("*.safetensors")):
        data = model.name.split("-")[0]
        interval = ["--interval", 0.9] if model.stem in ("orders-regressor", "orders-recipe") else []
        place.client("predict", model.name, data if data == "images" else f"{data}.csv", *interval,
                     "--output", f"{model.name}.expected.csv", at="")
    place.directory = directory


def write_state(place, output):
    coordinator = place.add_coordinator("--state-dir", place.directory / "state")
    place.add_node()
    for version in (1, 2):
        place.client("file", "put", "orders.csv" if version == 1 else output / "orders.csv", "tables/orders.csv")
        place.client("train", *ORDERS, "--label", "late", *SMALL, "--seed", version, "--model", "late",
                     "--id", f"ensemble-{version}")
    place.client("model", "promote", "late@1")
    rounds = [*ORDERS, "--label", "price", "--hidden", 8, "--epochs", 1]
    place.client("train", *rounds, "--rounds", 3, "--model", "price", "--id", "rounds")
    place.client("job", "submit", "predict", "--model", "late@1", "--data", output / "orders.csv", "--id", "predict")
    for job, command in (("cancelled", "cancel"), ("paused", "pause")):
        place.client("job", "submit", "train", "--data", *rounds, "--rounds", 60, "--id", job, "--no-wait")
        wait_until(lambda: finished_rounds(coordinator) > 1, "two rounds")
        place.client("job", command, job)
    for user, role in (("ada", "admin"), ("vic", "viewer")):
        place.client("user", "add", user, "--role", role, stdin=f"password of {user}\n")
    expected = {
        "jobs": {job["job_id"]: job["state"] for job in place.client("job", "list")},
        "hashes": {job: place.client("job", "show", job)["parameters_sha256"]
                   for job in ("ensemble-1", "ensemble-2", "rounds")},
        "paused_hash": place.client("train", *rounds, "--rounds", 60, at="")["parameters_sha256"],
        "predictions": {model: place.client("predict", model, output / "orders.csv")["predictions"]
                        for model in ("late@1", "late@2", "late@champion", "price")},
    }
    (output / "state.expected.json").write_text(json.dumps(expected, indent=1) + "\n")
    coordinator.process.terminate()
    coordinator.process.wait()

    def anonymous(entry):
        entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
        return entry

    with tarfile.open(output / "state.tar.gz", "w:gz") as archive:
        archive.add(place.directory / "state", "state", filter=anonymous)


def main():
    output = pathlib.Path(sys.argv[1]).resolve()
    write_orders(output / "orders.csv", 6)
    with Deployment() as place:
        write_orders(place.directory / "orders.csv", 150)
        write_models(place, output)
        write_state(place, output)


if __name__ == "__main__":
    main()
