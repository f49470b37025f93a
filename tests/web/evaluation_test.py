"""The sample table, model diagnostics and file prediction, which the web UI builds on."""

import csv
import http.client
import io
import json
import re
import socket

import numpy as np
from cluster import Case, fruit
from sklearn import calibration, metrics

CSV = {"Content-Type": "text/csv"}


def points(curve):
    return [(point["x"], point["y"]) for point in curve]


def distance(curve, xs, ys):
    return max(np.hypot(xs - x, ys - y).min() for x, y in points(curve))


class Evaluation(Case):
    def setUp(self):
        super().setUp()
        self.start()

    def test_the_sample_table_and_its_diagnostics(self):
        data = self.ok("POST data:sample")["data_id"]
        self.assertEqual(self.ok("POST data:sample")["data_id"], data)
        names, *rows = csv.reader(io.StringIO(self.ok("GET files/samples%2Fpenguins.csv").decode().replace("NA", "")))
        self.assertEqual(self.ok(f"POST data/{data.replace('/', '%2F')}:describe")["preview"], rows[:10])
        job = self.train(data_id=data, epochs=20, label="sex")
        for kind in ("jobs", "models"):
            listed = self.ok("GET " + kind)[kind][0]["metrics"]
            self.assertEqual(listed, {name: value for name, value in job["metrics"].items() if " of " not in name})
        self.assertAlmostEqual(self.ok("GET models/penguins/curves")["auc"], job["metrics"]["auc"], 3)
        self.assertFalse(self.ok("GET models/penguins/importance")["held_out"])
        self.assertIn(self.ok("GET models/penguins/example")["values"],
                      [{name: value for name, value in zip(names, row) if name != "sex"} for row in rows])

        self.refused(400, "'label'", "GET models/penguins/curves?label=no")
        self.ok("POST models?model=copy", self.ok("GET models/penguins/file"), {"Content-Type": "application/octet-stream"})
        self.refused(404, "imported", "GET models/copy/example")
        self.ok("DELETE jobs/" + job["job_id"])
        for part in ("curves", "importance"):
            self.assertEqual(self.ok(f"GET models/copy/{part}"), self.ok(f"GET models/penguins/{part}"))
        self.assertEqual(self.ok("GET models/copy")["confusion"], self.ok("GET models/penguins")["confusion"])

        request = {"models": ["penguins", "copy"], "data_id": data, "by": "island"}
        result = self.ok("POST evaluations", request)
        self.assertEqual(result["models"][1]["difference"]["auc"], {"value": 0, "lower": 0, "upper": 0})
        report = self.folder / "report.html"
        self.client("evaluate", "penguins", "copy", data, "--by", "island", "--output", str(report))
        pages = self.ok("POST evaluations:report", request), report.read_bytes()
        self.assertEqual(len({re.sub(rb'data-created="\d+"', b"", page) for page in pages}), 1)
        self.refused(400, "no column 'isle'", "POST evaluations", {**request, "by": "isle"})
        self.refused(404, "absent", "POST evaluations", {**request, "models": ["absent"]})

        # Hanging up ends an evaluation that would otherwise succeed after many seconds.
        peer = http.client.HTTPConnection("127.0.0.1", self.port)
        self.addCleanup(peer.close)
        slow = json.dumps({**request, "models": ["copy"] * 10, "resamples": 10_000})
        peer.request("POST", "/api/v1/evaluations", slow, {"Content-Type": "application/json"})
        peer.sock.shutdown(socket.SHUT_WR)
        self.assertRegex(peer.getresponse().read(), b"interrupted|cancelled")

    def test_the_examples_in_the_openapi_document(self):
        examples = self.ok("GET /openapi.json")["components"]["examples"]
        self.ok("POST data:sample")
        self.finish(self.ok("POST jobs", examples["submitJob"]["value"])["job_id"])
        self.assertEqual(self.ok("POST predictions", examples["predict"]["value"])["predictions"][0]["label"], "Gentoo")

    def test_diagnostics_on_a_validation_table(self):
        table = fruit(900)
        rows = list(csv.DictReader(io.StringIO(table.decode())))
        self.train(validation_id=self.upload(table, "held.csv"), ignore=["price"])
        actual = [row["kind"] == "plum" for row in rows]
        predicted = [row["probabilities"]["plum"] for row in self.ok("POST predictions?model=fruit", table, CSV)["predictions"]]
        curves = self.ok("GET models/fruit/curves?label=plum")
        self.assertEqual((curves["rows"], curves["positives"]), (900, sum(actual)))
        self.assertAlmostEqual(curves["auc"], metrics.roc_auc_score(actual, predicted))
        self.assertAlmostEqual(curves["average_precision"], metrics.average_precision_score(actual, predicted))
        self.assertIn(len(curves["roc"]), range(50, 155))
        false_rate, true_rate, _ = metrics.roc_curve(actual, predicted, drop_intermediate=False)
        self.assertLessEqual(distance(curves["roc"], false_rate, true_rate), 1e-4)
        precision, recall, _ = metrics.precision_recall_curve(actual, predicted)
        self.assertLessEqual(distance(curves["precision_recall"], recall, precision), 1e-4)
        observed, expected = calibration.calibration_curve(actual, predicted, n_bins=10)
        np.testing.assert_allclose(points(curves["calibration"]), list(zip(expected, observed)), atol=1e-4)

        importance = self.ok("GET models/fruit/importance")
        first, second, _ = importance["columns"]
        self.assertEqual((importance["held_out"], first["name"]), (True, "weight"))
        self.assertGreater(first["mean"], 5 * second["mean"])
        self.assertIn(self.ok("GET models/fruit/example")["values"],
                      [{name: row[name] for name in ("weight", "colour", "picked")} for row in rows])

    def test_texts_come_from_the_stored_table(self):
        lines = [f"{('whenever', 'hurry')[n % 2]} about my parcel number {n},{n % 7},{n % 2}" for n in range(90)]
        self.train(data_id=self.upload("\n".join(["message,day,urgent", *lines]).encode(), "mail.csv"))
        self.assertEqual(self.ok("GET models/mail/example")["values"], {"message": "whenever about my parcel number 0", "day": "0"})
        self.assertEqual(self.ok("GET models/mail/importance")["columns"][0]["name"], "message")

    def test_a_job_predicts_a_file_beyond_the_request_limit(self):
        self.train(epochs=5)
        header, *lines = fruit(300).splitlines(keepends=True)
        header, rows = b"remark," + header, b"".join(b"x" * 3000 + b"," + line for line in lines)
        names, predicted = self.ok("POST predictions?model=fruit", header + rows, {**CSV, "Accept": "text/csv"}).split(b"\n", 1)
        self.assertGreater(len(rows * 10), 8 << 20)
        data = self.upload(header + rows * 10, "large.csv")
        self.finish(self.ok("POST jobs:predict", {"job_id": "large", "data_id": data, "model": "fruit", "batch_size": 700})["job_id"])
        answer = self.ask("GET jobs/large/table")
        self.assertTrue(answer.body == names + b"\n" + predicted * 10)
        self.assertIn("large-predictions.csv", answer.headers["Content-Disposition"])
        self.ok(f"DELETE data/{data}")
        self.refused(404, "large.csv", "GET jobs/large/table")

    def test_the_output_of_a_job_equals_that_of_the_cli(self):
        trained = self.train(epochs=5)["job_id"]
        # The nodes write the output of a stored table of this size themselves.
        header, *lines = fruit(300).splitlines(keepends=True)
        large = self.upload(b"remark," + header + b"".join(b"x" * 3000 + b"," + line for line in lines) * 30, "large.csv")
        for job, data in ("small", self.upload()), ("large", large):
            self.client("job", "submit", "predict", "--id", job, "--model", "fruit", "--data", data, "--output", "store:p.csv")
        self.assertTrue(self.ok("GET jobs/large/specification")["output"])
        for job, name in (trained, "m.safetensors"), ("small", "s.csv"), ("large", "l.csv"):
            self.client("job", "output", job, "--output", str(self.folder / name))
            self.assertTrue(self.ok(f"GET jobs/{job}/output") == (self.folder / name).read_bytes(), job)
        self.ok("DELETE models/fruit")
        self.assertEqual(len(self.ok("GET jobs/small/output").splitlines()), 61)

    def test_a_time_budget_and_invalid_options(self):
        self.ok(f"DELETE nodes/{self.node.address}")
        job = {"data_id": self.upload()}
        self.assertIn("the budget allows", str(self.ok("POST jobs", {**job, "budget": 36_000})["notes"]))
        self.refused(400, "omit it or 'search'", "POST jobs", {**job, "budget": 60, "search": 4})
        for field in ("epochs", "batch_size", "learning_rate", "budget"):
            self.refused(400, f"'{field}'", "POST jobs", {**job, field: -1})
