"""What the users of the soak test do. Each cycle has new data, so that no cache or deduplication hides a leak.

The reference for each model and prediction is computed from the original files, in a process without a cluster.
"""

import collections
import csv
import json
import random

import tiny_networks
from harness import training
from https_client import HttpError
from servers import wait_until

SMALL_ENSEMBLE = ["--members", 2, "--hidden", 32, "--epochs", 5]


def expect_equal(what, actual, expected):
    assert actual == expected, f"wrong {what}: {str(actual)[:500]} instead of {str(expected)[:500]}"


def orders(seed, count):
    """Returns rows with numbers, categories, text and missing values."""
    draw = random.Random(seed)
    rows = []
    for _ in range(count):
        weight, region = round(draw.uniform(1, 50), 1), draw.randrange(4)
        rows.append({"weight": weight, "region": ["north", "south", "west", None][region],
                     "note": " ".join(draw.choices(["glass", "heavy", "gift", "back door", "call first", "cold"], k=5)),
                     "price": round(weight * (1 + region) + draw.gauss(20, 5), 2),
                     "late": "yes" if draw.gauss(weight + 5 * region, 10) > 35 else "no"})
    return rows


class Workloads:
    """The functions in `concurrent` take the cycle's number, and may run at the same time as predict_online()."""

    def __init__(self, account, api):
        self.account, self.api = account, api
        self.concurrent = [self.classifier, self.regressor, self.rounds, self.images, self.cancelled_job, self.files,
                           self.dashboard, self.collect_garbage]
        self.checked = collections.Counter()
        self._probe = orders("probe", 8)
        self._expected_online = {}  # By version.
        self._champion = 0
        self._write("probe.csv", self._probe)
        tiny_networks.image_model(account.directory / "backbone.safetensors", classes=False)
        account.gradmill("model", "import", "backbone.safetensors", "--model", "encoder")

    def _write(self, name, rows):
        with open(self.account.directory / name, "w", newline="") as file:
            writer = csv.DictWriter(file, rows[0])
            writer.writeheader()
            writer.writerows(rows)

    def _read(self, name):
        return (self.account.directory / name).read_bytes()

    def _check(self, what, actual, expected):
        expect_equal(what, actual, expected)
        self.checked[what] += 1

    def _train(self, model, options, on_cluster=(), locally=()):
        """Registers a version of `model`, and writes its reference to MODEL-reference.safetensors."""
        query = self.account.query
        actual = query("train", *on_cluster, *options, "--model", model, "--output", f"{model}-download.safetensors")
        expected = query("train", *locally, *options, "--local", "--output", f"{model}-reference.safetensors")
        self._check("weights", actual["parameters_sha256"], expected["parameters_sha256"])

    def _predict_batch(self, model, version, data, *options):
        gradmill = self.account.gradmill
        gradmill("job", "submit", "predict", "--model", f"{model}@{version}", "--data", data, *options,
                 "--output", f"{model}-actual.csv")
        gradmill("predict", f"{model}-reference.safetensors", data.removeprefix("store:"), "--output", f"{model}-expected.csv")
        self._check("batch predictions", self._read(f"{model}-actual.csv"), self._read(f"{model}-expected.csv"))

    def classifier(self, cycle):
        """Replaces a stored table, retrains the served model on it, and promotes the new version."""
        self._write("orders.csv", orders(cycle, 600))
        self.account.gradmill("file", "put", "orders.csv", "orders.csv")
        self._train("late", ["--label", "late", *SMALL_ENSEMBLE], ["store:orders.csv"], ["orders.csv"])
        expected = self.account.query("predict", "late-reference.safetensors", "probe.csv")["predictions"]
        self._expected_online[cycle] = expected
        self.account.gradmill("model", "promote", f"late@{cycle}", "--force")
        self._champion = cycle
        self._check("RPC predictions", self.account.query("predict", "late", "probe.csv")["predictions"], expected)
        self._predict_batch("late", cycle, "store:orders.csv", "--batch-size", 20)

    def regressor(self, cycle):
        """Trains boosted trees under a new name, uses the model and deletes it."""
        self._write("prices.csv", orders(f"prices {cycle}", 300))
        model = f"price-{cycle}"
        self._train(model, ["prices.csv", "--label", "price", "--ignore", "note", "--learners", "trees", "--preset", "fast"])
        self._check("RPC predictions", *(self.account.query("predict", name, "probe.csv", "--interval", 0.9)["predictions"]
                                         for name in (model, f"{model}-reference.safetensors")))
        self.account.gradmill("model", "delete", model, "--yes")
        for file in self.account.directory.glob(f"{model}-*"):
            file.unlink()

    def rounds(self, cycle):
        self._train("rounds", [*training(10)[1:], "--seed", cycle])

    def images(self, cycle):
        """Stores a folder of images, trains a head on a backbone, and deletes the folder."""
        for colour in tiny_networks.COLOURS:
            folder = self.account.directory / "photos" / colour
            folder.mkdir(parents=True, exist_ok=True)
            for number in range(8):
                (folder / f"{number}.png").write_bytes(tiny_networks.image_bytes(colour, 8 * cycle + number))
        self.account.gradmill("file", "put", "photos", "photos", "--recursive")
        self._train("colours", ["--preset", "fast", "--epochs", 5], ["store:photos/", "--backbone", "encoder"],
                    ["photos", "--backbone", "backbone.safetensors"])
        self._predict_batch("colours", cycle, "photos")
        self.account.gradmill("file", "rm", "photos", "--recursive")

    def cancelled_job(self, cycle):
        job = f"cancelled-{cycle}"
        self.account.gradmill("job", "submit", "train", "--data", *training(10_000)[1:], "--seed", cycle, "--id", job, "--no-wait")
        wait_until(lambda: json.loads(self.api.request("GET", f"/api/v1/jobs/{job}"))["round"], "a round")
        for command in ("pause", "resume", "cancel", "delete"):
            self.account.gradmill("job", command, job)

    def files(self, cycle):
        """Uploads with each protocol, and downloads with the other."""
        draw = random.Random(cycle)
        large, small, name = draw.randbytes(5 << 20), draw.randbytes(300_000), f"scratch-{cycle}"
        (self.account.directory / "nightly").write_bytes(large)
        self.account.gradmill("file", "put", "nightly", "nightly")
        self._check("downloads", self.api.request("GET", f"/api/v1/files/nightly?version={cycle}"), large)
        for content in (small[::-1], small):
            self.api.request("PUT", f"/api/v1/files/{name}", content)
        self.account.gradmill("file", "rm", f"{name}@1")
        self.account.gradmill("file", "get", name, name)
        self._check("downloads", self._read(name), small)
        self.api.request("DELETE", f"/api/v1/files/{name}")
        (self.account.directory / name).unlink()

    def dashboard(self, _cycle):
        """Reads what the web UI and Prometheus read, and hangs up on an event stream."""
        with self.api.open("GET", "/api/v1/events") as events:
            events.readline()
            for path in ("/metrics", "/api/v1/jobs", "/api/v1/nodes", "/api/v1/models", "/api/v1/files", "/api/v1/audit"):
                self.api.request("GET", path)

    def collect_garbage(self, _cycle):
        self.account.gradmill("gc", "--keep-jobs", 30, "--discard-unfetched", "1min", "--keep-versions", 3)

    def predict_online(self):
        """Sends one request. Its version must not be older than the last acknowledged promotion."""
        champion = self._champion
        try:
            response = self.api.post("/api/v1/predictions", {"model": "late", "rows": self._probe})
        except HttpError as error:
            if error.status != 503:
                raise
            self.checked["unavailable"] += 1
            return
        assert response["version"] >= champion, f"version {response['version']} served after the promotion of {champion}"
        self._check("HTTP predictions", *([(row["label"], row["probability"]) for row in rows]
                                          for rows in (response["predictions"], self._expected_online[response["version"]])))

    def delete_everything(self):
        for model in ("late", "rounds", "colours", "encoder"):
            self.account.gradmill("model", "delete", model, "--yes")
        for file in ("orders.csv", "nightly"):
            self.account.gradmill("file", "rm", file)
        self.account.gradmill("gc", "--keep-jobs", 0, "--discard-unfetched", "0s")
