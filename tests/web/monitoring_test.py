"""Input monitoring on the coordinator and in `gradmill serve`."""

from cluster import BIN, ROW, Case, eventually, fruit


class Monitoring(Case):
    def inputs(self, model="fruit"):
        return self.ok(f"GET models/{model}/statistics")["inputs"]

    def test_every_protocol_counts_alike(self):
        self.start()
        self.train()
        self.assertIsNone(self.inputs())
        row = {**ROW, "weight": 0.12, "colour": "secret", "price": None}
        table = b"weight,colour,picked,price\n0.12,secret,2024-05-17,\n"
        (self.folder / "row.csv").write_bytes(table)
        tensors = [{"name": name, "shape": [1], "datatype": "BYTES" if isinstance(value, str) else "FP64", "data": [value]}
                   for name, value in row.items()]
        for _ in range(4):
            self.ok("POST predictions", {"model": "fruit", "rows": [row]})
            self.ok("POST predictions?model=fruit", table, {"Content-Type": "text/csv"})
            self.ok("POST /v2/models/fruit/infer", {"inputs": tensors})
            self.client("predict", "fruit", "row.csv")

        inputs = self.inputs()
        self.assertEqual(self.client("model", "stats", "fruit")["inputs"], inputs)
        weight, colour, _, price = inputs["columns"]
        for share in weight["out_of_range"], colour["unknown"], price["missing"]:
            self.assertEqual(share, {"count": 16, "share": 1, "training_share": 0})
        self.assertEqual(colour["missing"]["training_share"], fruit().count(b",,") / 60)
        self.assertEqual(sum(entry["predicted"]["count"] for entry in inputs["classes"]), 16)
        self.assertRegex({warning["column"]: warning["message"] for warning in inputs["warnings"]}["weight"],
                         "'weight': 100% .* below the training range .* check the unit")
        metrics = self.ok("GET /metrics").decode()
        self.assertIn('input_values_total{model="fruit",version="1",column="colour",kind="unknown"} 16\n', metrics)
        self.assertIn('input_warning{model="fruit",version="1",column="weight",code="out_of_range"} 1\n', metrics)
        self.assertNotIn("secret", metrics + str(inputs))

        self.ok("DELETE models/fruit")
        self.assertNotIn(b"gradmill_input", self.ok("GET /metrics"))

    def test_serve_warns_of_single_rows_in_another_unit(self):
        def serve(*options):
            server = self.launch([BIN / "gradmill", "serve", "fruit.safetensors", "--port", "0", *options])
            self.port = int(server.address.split(":")[1])
            self.ok("POST /predict", fruit(), {"Content-Type": "text/csv"})
            return server

        self.address = ""
        (self.folder / "fruit.csv").write_bytes(fruit())
        self.client("train", "fruit.csv", "--preset", "fast")
        server = serve()
        self.assertEqual(self.ok("GET /statistics")["warnings"], [])
        for _ in range(80):
            self.ok("POST /predict", {**ROW, "weight": 120_000})
        self.assertIn(("weight", "out_of_range"),
                      [(warning["column"], warning["code"]) for warning in self.ok("GET /statistics")["warnings"]])
        self.assertIn(b'column="weight",kind="out_of_range"} 80\n', self.ok("GET /metrics"))
        eventually(lambda: "check the unit" in server.log())

        serve("--no-input-monitoring")
        self.refused(404, "--no-input-monitoring", "GET /statistics")
        self.assertNotIn(b"gradmill_input", self.ok("GET /metrics"))

    def test_series_are_bounded(self):
        self.start()
        names = [f"x{k}" for k in range(120)]
        rows = [",".join(str((n * n + k * n) % 127 / 8) for k in range(120)) + f",c{n % 110}" for n in range(440)]
        table = "\n".join([",".join([*names, "label"]), *rows]).encode()
        self.train(data_id=self.upload(table, "wide.csv"), model="wide", learners="mlp", epochs=1)
        self.ok("POST predictions", {"model": "wide@1", "rows": [[1000] * 120]})
        metrics = self.ok("GET /metrics").decode()
        self.assertEqual(metrics.count("\ngradmill_input_values_total"), 2 * 101)
        self.assertEqual(metrics.count("\ngradmill_predicted_classes_total"), 101)
        self.assertIn('column="(other)",kind="out_of_range"} 20\n', metrics)
