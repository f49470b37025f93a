"""Model files and state directories of versions 0.3 and 0.4 keep working; see the READMEs in tests/data."""

import csv
import gzip
import json
import sys
import tarfile
import unittest

from harness import Deployment
from servers.process import HOST, ROOT

VERSION_03 = ROOT / "tests/data/version-0.3"
MODELS_03 = ROOT / "tests/data/models-0.3"
VERSION_04 = ROOT / "tests/data/version-0.4"
MODELS_04 = ROOT / "tests/data/models-0.4"


def rows_of(path):
    with open(path, newline="", encoding="utf-8") as file:
        return list(csv.DictReader(file))


class Upgrade(unittest.TestCase):
    def setUp(self):
        worker = {"GRADMILL_PYTHON": sys.executable, "PYTHONPATH": str(ROOT / "python"), "PYTHONDONTWRITEBYTECODE": "1"}
        self.place = self.enterContext(Deployment(environment=worker))

    def predict(self, model, data, *options):
        """Returns the rows that `model` predicts now, and those that its version predicted."""
        self.place.client("predict", model, data, *options, "--output", "predicted.csv", at="")
        return rows_of(self.place.directory / "predicted.csv"), rows_of(f"{model}.expected.csv")

    def test_models_of_0_3_predict_the_same(self):
        for name, options in (("classifier", []), ("regressor", ["--interval", 0.9])):
            with self.subTest(name):
                model = MODELS_03 / f"parcels-{name}.safetensors"
                self.assertEqual(*self.predict(model, MODELS_03 / "parcels.csv", *options))

    def test_models_of_0_4_predict_the_same(self):
        for name, options in (("classifier", []), ("regressor", ["--interval", 0.9]), ("exportable", [])):
            with self.subTest(name):
                model = MODELS_04 / f"parcels-{name}.safetensors"
                self.assertEqual(*self.predict(model, MODELS_04 / "parcels.csv", *options))

    def test_converted_models_with_a_backbone_predict_the_same_up_to_rounding(self):
        """Embeddings depend on the CPU and on the version of ONNX Runtime."""
        for name, data in (("orders-backbone", "orders.csv"), ("images-head", "images")):
            actual, expected = self.predict(MODELS_03 / f"{name}.safetensors", MODELS_03 / data)
            for now, then in zip(actual, expected, strict=True):
                columns = [column for column in then if column.startswith("probability of ")]
                self.assertTrue(columns)
                for column in columns:
                    self.assertAlmostEqual(float(now[column]), float(then[column]), places=4)

    def extract_state(self, version):
        with tarfile.open(version / "state.tar.gz") as archive:
            archive.extraction_filter = lambda member, path: member  # The archive is ours.
            archive.extractall(self.place.directory)

    def restore(self, backup):
        (self.place.directory / "backup").write_bytes(gzip.decompress(backup.read_bytes()))
        self.place.client("restore", "backup", "--state-dir", "state")

    def test_state_directory_of_0_3(self):
        self.extract_state(VERSION_03)
        self.check_store(VERSION_03)

    def test_backup_of_0_3(self):
        self.restore(VERSION_03 / "state.backup.gz")
        self.check_store(VERSION_03)

    def test_state_directory_of_0_4(self):
        self.extract_state(VERSION_04)
        self.check_store(VERSION_04)
        self.assertIn("approved", json.dumps(self.place.client("job", "show", "train-1")))

    def test_backup_of_0_4(self):
        self.restore(VERSION_04 / "state.backup.gz")
        self.check_store(VERSION_04)

    def test_jobs_with_withdrawn_features(self):
        self.restore(VERSION_03 / "withdrawn.backup.gz")
        self.place.add_coordinator("--state-dir", self.place.directory / "state")
        self.place.leader()
        client = self.place.client
        jobs = {job["job_id"]: client("job", "show", job["job_id"]) for job in client("job", "list")}
        for name in "paused", "reading":
            job = jobs.pop(name)
            self.assertEqual((job["state"], job["reason"]), ("cancelled", "upgraded"))
        for name, feature in ("adam", "adam"), ("quorum", "a quorum"), ("continued", "--init-from"), ("first", ""):
            job = jobs.pop(name)
            self.assertIn(feature, job["message"])
            client("job", "output", name, "--output", f"{name}.safetensors")
            self.assertEqual(client("model", "show", f"{name}.safetensors")["parameters_sha256"], job["parameters_sha256"])
        (estimator,) = jobs.values()
        self.assertIn("cluster= of the MLP estimators", estimator["message"])
        client("gc")

    def check_store(self, version):
        place, client = self.place, self.place.client
        expected = json.loads((version / "state.expected.json").read_text())
        place.add_coordinator("--state-dir", place.directory / "state")
        place.leader()
        place.add_node(task_delay=None)

        # The fixture was made with Debian 12's XGBoost. With another, the paused job could end with other bits.
        message = client("job", "show", "paused")["message"]
        can_resume = "kernel changed" not in message or "xgboost-1.7.4" in message
        if not can_resume:
            expected["jobs"]["paused"] = "failed"
        self.assertEqual(client("gc")["jobs"], [])
        self.assertEqual({job["job_id"]: job["state"] for job in client("job", "list")}, expected["jobs"])
        for job, digest in expected["hashes"].items():
            client("job", "output", job, "--output", f"{job}.safetensors")
            self.assertEqual(client("model", "show", f"{job}.safetensors")["parameters_sha256"], digest)
        client("job", "output", "unfetched", "--output", "unfetched.csv")
        client(*"job submit predict --model late --data store:orders.csv --keep region --output store:new.csv".split())
        for name in "orders.csv", "scores.csv", "new.csv":
            client("file", "get", name, name)
        for name in "orders.csv", "scores.csv", "new.csv", "unfetched.csv":
            self.assertEqual((place.directory / name).read_text("utf-8"), expected.get(name, expected["scores.csv"]))
        for model, predictions in expected["predictions"].items():
            self.assertEqual(client("predict", model, "orders.csv")["predictions"][:5], predictions)
        self.assertEqual(client("file", "put", "orders.csv", "deleted.csv")["files"][0]["version"], 2)

        if can_resume:
            client("job", "resume", "paused")
            self.assertEqual(client("job", "follow", "paused")["parameters_sha256"], expected["paused_hash"])
        client("file", "rm", "scores.csv")
        self.assertEqual(client("gc")["jobs"], ["saved"])
