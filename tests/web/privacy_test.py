"""What is made to be handed on holds no training row. Unique canaries mark the private values."""

import json
import random
import re
import subprocess

import onnx
from cluster import BIN, ROOT, Case

ONNX_KEYS = {"columns", "targets", "labels", "positive_class"}


class Canaries(Case):
    def write_table(self, seed):
        """Writes pay.csv, and returns its canaries by kind."""
        draw = random.Random(seed)

        def word():
            return "".join(draw.choices("bcdfghjklmnpqrstvwxz", k=14))

        def number(digits):
            return str(draw.randrange(10 ** (digits - 1) + 1, 10**digits, 10))

        people = [f"{word()}@example.org" for _ in range(60)]
        words = [
            "the",
            "order",
            "was",
            "late",
            "and",
            "box",
            "broken",
            "please",
            "help",
            "refund",
            "thanks",
            "good",
            "fast",
            "item",
            "wrong",
            "size",
        ]
        rows = [
            {
                "age": draw.randint(20, 65),
                "hours": round(draw.uniform(20, 45), 1),
                "savings": draw.randint(0, 9000),
                "team": draw.choice(["it", "legal", "sales"]),
                "manager": people[n % 60],
                "note": " ".join(draw.sample(words, 8)),
                "pay": draw.randint(30_000, 60_000),
            }
            for n in range(240)
        ]
        cell, term, outlier, target = word(), word(), number(8), number(7)
        first, second, third, fourth, fifth = draw.sample(rows, 5)
        first["hours"], second["savings"], third["pay"] = cell, outlier, target
        fourth["note"] += " " + term
        fifth["note"] += " " + term
        lines = [rows[0].keys(), *(row.values() for row in rows)]
        (self.folder / "pay.csv").write_text(
            "".join(",".join(map(str, line)) + "\n" for line in lines)
        )
        return {
            "cell": [cell],
            "term": [term],
            "outlier": [outlier],
            "target": [target],
            "category": people,
        }

    def local(self, *words):
        done = subprocess.run(
            [BIN / "gradmill", *words], cwd=self.folder, text=True, capture_output=True, timeout=120
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def assert_clean(self, content, canaries, *needed):
        """`needed` are the kinds of canary that this content may have."""
        text = content.decode("latin-1") if isinstance(content, bytes) else json.dumps(content)
        self.assertEqual(
            [
                kind
                for kind, values in canaries.items()
                if kind not in needed and any(value in text for value in values)
            ],
            [],
        )

    def assert_hides_the_target(self, residuals, canaries):
        self.assertLess(max(residuals["actual"]), int(canaries["target"][0]) / 2)

    def test_files_and_reports(self):
        for seed in (1, 2):
            canaries = self.write_table(seed)
            trained = self.local(
                "train", "pay.csv", "--preset", "fast", "--output", f"{seed}.safetensors"
            )
            self.assertIn(
                canaries["cell"][0], trained.stderr
            )  # Its owner still learns what is wrong.
            self.assert_clean(
                (self.folder / f"{seed}.safetensors").read_bytes(), canaries, "category", "outlier"
            )
            self.local("evaluate", f"{seed}.safetensors", "pay.csv", "--output", f"{seed}.html")
            self.assert_clean((self.folder / f"{seed}.html").read_bytes(), canaries)
            report = json.loads(
                self.local("evaluate", f"{seed}.safetensors", "pay.csv", "--format", "json").stdout
            )
            self.assert_clean(report, canaries)
            self.assert_hides_the_target(report["models"][0]["residual_sample"], canaries)
            self.assertIn(
                "invalid_values",
                [warning["code"] for warning in report["models"][0]["training"]["warnings"]],
            )

    def test_onnx_exports(self):
        canaries = self.write_table(3)
        self.local(
            "train",
            "pay.csv",
            "--preset",
            "fast",
            "--ignore",
            "note",
            "--output",
            "pay.safetensors",
        )
        old = [
            ROOT / f"tests/data/{name}.safetensors"
            for name in ("version-0.3/outlier", "models-0.4/parcels-exportable")
        ]
        for n, model in enumerate([*old, "pay.safetensors"]):
            self.local("model", "export", model, "--output", f"{n}.onnx")
            metadata = {
                entry.key: json.loads(entry.value)
                for entry in onnx.load(self.folder / f"{n}.onnx").metadata_props
            }
            self.assertLessEqual(metadata.keys(), ONNX_KEYS)
        self.assertEqual(
            metadata,
            {"columns": ["age", "hours", "savings", "team", "manager"], "targets": ["pay"]},
        )
        self.assert_clean((self.folder / f"{n}.onnx").read_bytes(), canaries, "category")

    def test_an_old_model_is_exported_without_its_terms(self):
        old = ROOT / "tests/data/models-0.4/parcels-classifier.safetensors"
        self.local("model", "export", old, "--output", "new.safetensors")
        self.assertIn(rb"\"terms\"", old.read_bytes())
        self.assertNotIn(rb"\"terms\"", (self.folder / "new.safetensors").read_bytes())
        self.assertEqual(
            *(
                self.local("predict", model, old.with_name("parcels.csv")).stdout
                for model in (old, "new.safetensors")
            )
        )

    def test_servers(self):
        canaries = self.write_table(4)
        self.local("train", "pay.csv", "--preset", "fast", "--output", "pay.safetensors")
        self.start()
        self.client("model", "import", "pay.safetensors", "--model", "pay")
        self.client("model", "promote", "pay@1", "--force")
        for path in ("models/pay", "models/pay/columns", "models/pay/statistics", "/openapi.json"):
            self.assert_clean(self.ok("GET " + path), canaries)
        self.assert_hides_the_target(self.ok("GET models/pay/residuals"), canaries)

        server = self.launch([BIN / "gradmill", "serve", "./pay.safetensors", "--port", "0"])
        self.port = int(re.findall(r"\d+", server.address)[-1])
        columns = {column["name"]: column for column in self.ok("GET /model")["columns"]}
        self.assertEqual(
            (columns["team"]["values"], columns["manager"]["values"]),
            (["it", "legal", "sales"], []),
        )
        row = {"age": 30, "hours": 30, "savings": 10, "team": "it", "note": "late"}
        rare = self.ok(
            "POST /predict",
            {"rows": [row | {"manager": name} for name in canaries["category"][:5]]},
        )
        self.assertEqual(rare["warnings"], [])
        for change in (
            {"manager": "nobody"},
            {"savings": 1e12},
            *({"manager": name} for name in canaries["category"][:3]),
        ):
            drifted = self.ok(
                "POST /predict", {"rows": [row | {"manager": "nobody"} | change] * 300}
            )
            self.assertTrue(drifted["warnings"])
            self.assert_clean(drifted, canaries)
        for path in ("/model", "/openapi.json", "/statistics", "/metrics", "/v2/models/pay"):
            self.assert_clean(self.ok("GET " + path), canaries)
