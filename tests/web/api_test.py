"""The API against its own description, and against the command line."""

import base64
import gzip
import json
import re
import resource
import urllib.parse

import jsonschema
from cluster import BIN, PASSWORD, ROW, Case, bearer, eventually, fruit

BYTES = {"Content-Type": "application/octet-stream"}
TENSORS = {"inputs": [{"name": name, "shape": [1, 1], "data": [value], "datatype": "BYTES" if isinstance(value, str) else "FP64"}
                      for name, value in ROW.items()]}

# The minimum role of each operation, by the part of its name before the dot.
ROLES = {
    None: "getHealth getKeys getSession signIn",
    "viewer": """addToken changePassword explainJob followEvents followJob getCoordinator getJob getMetrics getModel
        getModelFile getScheduling getTimeline jobLogs jobPredictions jobStatistics listFaults listJobs listModels
        listFiles listFileVersions listNodes listTokens modelCurves modelImportance modelResiduals
        modelStatistics predict revokeToken servedModel signOut""",
    "operator": """addNode collectGarbage controlJob deleteData deleteJob deleteModel describeData importModel evaluateModels
        listData promoteModel removeNode rollbackModel setBatchRows setFaults setPolicy setScheduling submitJob uploadData
        commitFiles deleteFiles getFiles locateFile getPreparation jobItems jobTable modelExample
        modelDependence annotateJob""",
    "admin": "addUser changeUser deleteUser listAudit listUsers createJoinToken listCredentials revokeCredential",
}


class Description(Case):
    """Validates each response against /openapi.json, and provokes every documented status."""

    def call(self, operation, expected=200, body=None, headers=None, **values):
        method, path, about = self.operations[operation]
        query = {name: value for name, value in values.items() if f"{{{name}}}" not in path}
        path = path.format(**{**self.known, **values}) + ("?" + urllib.parse.urlencode(query) if query else "")
        answer = self.ask(f"{method} {path}", body, headers)
        if expected is not None:
            self.assertEqual(answer.status, expected, (operation, answer.body))
        self.assertEqual("Retry-After" in answer.headers, answer.status in (429, 503))
        self.assertIn(str(answer.status), about["responses"], operation)
        kind = re.sub("^image/.*", "image/*", answer.headers.get_content_type())
        schema = about["responses"][str(answer.status)]["content"][kind]["schema"]
        if "json" in kind:
            self.check(answer.body, schema)
        elif kind == "text/event-stream":
            for event in re.findall(rb"^data: (.*)", answer.body, re.M):
                self.check(json.loads(event), {"$ref": "#/components/schemas/Event"})
        if answer.status == 200 and isinstance(body, dict):
            self.check(body, about["requestBody"]["content"]["application/json"]["schema"])
        self.met.add((operation, str(answer.status)))
        return answer.body if expected else answer.status

    def check(self, value, schema):
        jsonschema.Draft202012Validator({**schema, "components": self.components}).validate(value)

    def test_every_operation_and_error(self):
        self.enable_pretrained()
        self.start("--max-jobs", "1", "--max-http-clients", "16")
        document = self.ok("GET /openapi.json")
        self.assertEqual(document["openapi"], "3.1.0")
        self.components, self.met = document["components"], set()
        jsonschema.Draft202012Validator.check_schema({"$defs": self.components["schemas"]})
        self.operations = {about["operationId"]: (method.upper(), path, about)
                           for path, methods in document["paths"].items() for method, about in methods.items()}
        self.assertEqual(len(self.operations), sum(map(len, document["paths"].values())), "names are unique")
        self.headers = self.add_user("admin")
        self.known = dict(job_id="regression", model="fruit", reference="fruit@1", version="1", node=self.node.address, name="eve")
        for step in (self.make, self.use_images, self.read, self.break_each, self.try_each_role, self.fill_the_disk,
                     self.lose_the_node, self.remove, self.guess, self.use_join_tokens):
            step()
        promised = {(name, status) for name, (_, _, about) in self.operations.items() for status in about["responses"]}
        promised -= {("getHealth", "503"), ("getHealth.ready", "503")}  # These need a standby; see tests/ha.
        self.assertEqual({response for response in promised if response[1] != "default"}, self.met)

    def make(self):
        data = self.known["data_id"] = self.call("uploadData", body=fruit(), name="fruit.csv")["data_id"]
        self.call("uploadData.sample")
        self.call("commitFiles", body=b"content", headers=BYTES)
        self.call("describeData", body={"label": "price"})
        for job, more in {"classes": {}, "regression": {"model": "price", "label": "price"}}.items():
            self.call("submitJob", body={"job_id": job, "data_id": data, "preset": "fast", **more})
            self.call("followEvents", job_id=job)
        self.call("submitJob.prediction", body={"job_id": "rows", "data_id": data, "model": "fruit", "labelled": True})
        self.assertGreater(self.finish("rows")["prediction"]["accuracy"], 0.8)
        self.call("importModel", body=self.call("getModelFile"), headers=BYTES, model="copy")
        self.train(seed=2)
        self.call("promoteModel", body={"force": True}, reference="fruit@2")
        self.ok("POST jobs:predict", {"job_id": "rows", "data_id": data, "model": "fruit", "labelled": True})  # Still that job.
        self.call("rollbackModel", body={"from_version": 2})
        self.call("addUser", body={"name": "eve", "password": PASSWORD})
        self.call("changeUser", body={"role": "operator"})
        self.call("signIn", body={"name": "eve", "password": PASSWORD})
        self.call("changePassword", body={"old_password": PASSWORD, "password": PASSWORD}, headers=self.sign_in("eve"))
        self.known["token_id"] = self.call("addToken", body={"name": "a script"})["token"]["token_id"]
        self.assertEqual(self.call("setPolicy", body={"policy": "random"})["policy"], "random")
        self.call("setScheduling", body={"mode": "global"})
        self.call("setFaults", body={"scope": "all-nodes", "faults": {"delay_ms": 1}})
        self.call("setFaults.preset", body={"preset": "none"})
        self.call("collectGarbage", body={"dry_run": True})

    def use_images(self):
        imported = self.prepared(self.call("importModel.pretrained", body={"source": "hf:tiny/image"}))
        self.known.update(preparation_id=imported["preparation_id"], row=0)
        self.ok("PUT files/photos%2F0.png", (self.folder / "images/red/0.png").read_bytes())
        self.finish(self.ok("POST jobs:predict", {"job_id": "photos", "data_id": "store:photos/", "model": "image"})["job_id"])
        self.call("jobItems", job_id="photos")
        self.call("jobItems.image", job_id="photos")
        self.ok("PUT files/test%2Fred%2F0.png", (self.folder / "images/red/0.png").read_bytes())
        evaluation = self.call("evaluateModels", body={"models": ["image"], "data_id": "store:test/"})
        self.assertEqual(evaluation["models"][0]["metrics"]["accuracy"]["value"], 1)
        self.assertEqual(self.call("getPreparation.check")["error_message"], "")
        self.call("submitJob", 404, {"data_id": "store:no/"})

    def predict(self, status):
        self.call("predict", status, {"model": "fruit", "rows": [ROW]})
        self.call("predict.tensors", status, TENSORS)
        self.call("predict.tensorsByVersion", status, TENSORS)

    def read(self):
        self.predict(200)
        self.call("modelResiduals", model="price")
        for name in ("evaluateModels", "evaluateModels.report"):
            for model, status in ("fruit", 200), ("price", 200), ("no", 404):
                self.call(name, status, {"models": [model], "data_id": self.known["data_id"]})
        self.assertEqual(self.call("annotateJob", body={"tags": ["a"]})["tags"], ["a"])
        column = self.ok("GET models/price/importance")["columns"][0]["name"]
        self.assertGreater(len(self.call("modelDependence", model="price", column=column)["means"]), 1)
        self.call("jobTable", job_id="rows")
        self.assertEqual(len(self.call("jobPredictions", job_id="rows", first_row=50)["predictions"]), 10)
        for name, (method, _, _) in self.operations.items():
            if method == "GET" and name != "listCredentials" and (name, "200") not in self.met:
                self.call(name)

    def break_each(self):
        unknown = dict(job_id="no", model="no", reference="no@1", node="127.0.0.1:1", name="no", data_id="no", token_id="no",
                       preparation_id="no")
        bodies = {"setBatchRows": {"batch_rows": 1}, "rollbackModel": {"from_version": 1}, "annotateJob": {}}
        for name, (method, path, about) in self.operations.items():
            kind = {"Content-Type": next(iter(about["requestBody"]["content"]))} if "requestBody" in about else {}
            self.call(name, 400, b"{" if kind else None, kind, nonsense=1)
            self.call(name, 403, headers={"Origin": "http://evil.example"})
            if kind:
                self.call(name, 413, headers={**kind, "Content-Length": str(1 << 40)})
                self.call(name, 415, b"--", {"Content-Type": "video/mp4" if name == "predict" else "multipart/form-data"})
            if "{" in path and method != "PUT" and name != "revokeCredential":
                self.call(name, 404, bodies.get(name), **{key: value for key, value in unknown.items() if f"{{{key}}}" in path})
        self.call("predict", 404, {"model": "no", "rows": [ROW]})
        self.call("submitJob", 400, {"data_id": "../identity"})
        self.call("submitJob", 404, {"data_id": "store:no"})
        self.call("submitJob.prediction", 404, {"data_id": self.known["data_id"], "model": "no"})
        self.call("followEvents", 404, job_id="no")
        self.call("setFaults", 404, {"scope": "node", "host": "no", "faults": {"delay_ms": 1}})
        self.call("setFaults.preset", 404, {"preset": "none", "node": "no"})

    def try_each_role(self):
        """Sends invalid requests, so that an authorised one changes nothing."""
        order = list(ROLES)
        needs = {name: role for role, names in ROLES.items() for name in names.split()}
        weak_token = bearer(self.ok("POST tokens", {"name": "weak", "role": "viewer"})["secret"])
        for role, headers in [(None, {"Cookie": ""}), ("viewer", self.add_user("viewer")), ("viewer", weak_token),
                              ("operator", self.add_user("operator")), ("admin", {})]:
            for name, (_, _, about) in self.operations.items():
                needed = needs[name.split(".")[0]]
                self.assertEqual(about.get("x-role"), needed, name)
                wanted = (400, 415) if order.index(role) >= order.index(needed) else (403,) if role else (401,)
                self.assertIn(self.call(name, None, headers=headers, nonsense=1), wanted, (role, name))

    def fill_the_disk(self):
        self.ok("PUT faults", {"scope": "all-nodes", "faults": {"delay_ms": 500}})
        self.ok("POST jobs", {"job_id": "stuck", "data_id": self.known["data_id"], "preset": "fast", "model": "stuck"})
        before = resource.prlimit(self.coordinator.pid, resource.RLIMIT_FSIZE, (0, resource.RLIM_INFINITY))
        eventually(lambda: "out of disk space" in str(self.ok("GET jobs/stuck")))
        for name in ("getHealth", "getHealth.ready"):
            self.call(name)
        resource.prlimit(self.coordinator.pid, resource.RLIMIT_FSIZE, before)
        self.ok("POST faults:preset", {"preset": "none"})
        self.finish("stuck")

    def lose_the_node(self):
        self.call("removeNode")
        self.predict(503)
        for name in ("getHealth.inferenceReady", "servedModel.ready", "servedModel.versionReady"):
            self.call(name, 503)
        job = {"data_id": self.known["data_id"], "model": "fruit"}
        self.ok("POST jobs:predict", {**job, "job_id": "waits"})
        self.call("submitJob", 503, job)
        self.call("submitJob.prediction", 503, job)
        self.call("setBatchRows", body={"batch_rows": 7}, job_id="waits")
        for verb, state in (("pause", "paused"), ("resume", "running"), ("cancel", "cancelled")):
            self.call("controlJob." + verb, job_id="waits")
            eventually(lambda: self.ok("GET jobs/waits")["state"] == state)
        self.call("addNode", body={"node": self.node.address})
        for _ in range(12):
            self.connect(f"GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\nCookie: {self.headers['Cookie']}\r\n\r\n".encode()).recv(1)
        self.call("followEvents", 503)

    def remove(self):
        self.call("signOut", headers=self.sign_in("eve"))
        for name in ("deleteJob", "deleteModel", "deleteData", "deleteFiles", "deleteUser", "revokeToken"):
            self.call(name)
            self.call(name, 404)

    def guess(self):
        for status in [401] * 5 + [429]:
            self.call("signIn", status, {"name": "admin", "password": "a guess"})
        self.call("changePassword", 429, {"old_password": "a guess"})
        self.call("addToken", 429, {}, {"Authorization": "Basic " + base64.b64encode(b"admin:a guess").decode()})

    def use_join_tokens(self):
        self.assertIn("--auto-tls", self.call("listCredentials", 400)["detail"])
        self.kill(self.coordinator)
        self.start_with_auto_tls()
        name = self.call("createJoinToken", body={"role": "node"})["credential"]["name"]
        self.call("createJoinToken", 404, {"user": "no"})
        self.call("listCredentials")
        self.call("revokeCredential", name=name)
        self.call("revokeCredential", 404, name="no")


class AsTheCommandLine(Case):
    def setUp(self):
        super().setUp()
        self.start()
        (self.folder / "fruit.csv").write_bytes(fruit())

    def take_plan(self, job):
        """Cancels a job once it is planned. Returns its specification, without the parts that name files."""
        eventually(lambda: self.ok(f"GET jobs/{job}")["stage"] == "fitting")
        self.ok(f"POST jobs/{job}:cancel", {})
        specification = self.ok(f"GET jobs/{job}/specification")["specification"]
        del specification["ensemble"]["schema"], specification["ensemble"]["warnings"]
        return specification

    def test_the_same_jobs(self):
        data = self.upload(gzip.compress(fruit()), "fruit.csv.gz")
        self.assertEqual(self.ok(f"POST data/{data}:describe")["schema"], self.client("describe", "fruit.csv"))
        self.ok(f"DELETE nodes/{self.node.address}")
        for n, (fields, options) in enumerate([
            ({}, ""),
            ({"preset": "accurate", "class_weight": "balanced", "seed": 7}, "--preset accurate --class-weight balanced --seed 7"),
            ({"search": 4, "metric": "auc", "validation_id": data}, "--search 4 --metric auc --validation fruit.csv"),
            ({"label": "weight", "task": "regression", "ignore": ["picked"], "sample_weight": "price"},
             "--label weight --task regression --ignore picked --sample-weight price"),
            ({"epochs": 9, "batch_size": 8, "learning_rate": 0.02}, "--epochs 9 --batch-size 8 --learning-rate 0.02"),
            ({"group": "colour"}, "--group colour"),
            ({"time": "picked", "as": {"colour": "text"}}, "--time picked --as colour=text"),
        ]):
            self.client("job", "submit", "train", "--data", "fruit.csv", "--id", f"local{n}", "--no-wait", *options.split())
            expected = self.take_plan(f"local{n}")
            self.ok("POST jobs", {"job_id": f"j{n}", "data_id": data, **fields})
            self.assertEqual(self.take_plan(f"j{n}"), expected)
        self.ok("POST jobs", {"job_id": "j0", "data_id": data})  # Planning has not changed the job's identity.
        self.refused(400, "exists with a different specification", "POST jobs", {"job_id": "j0", "data_id": data, "seed": 2})
        self.assertEqual(len(self.ok("GET jobs")["jobs"]), 14)

    def test_the_same_predictions_files_and_errors(self):
        self.train()
        theirs = self.client("predict", "fruit", "fruit.csv")
        names, *rows = [line.split(",") for line in fruit().decode().splitlines()]
        self.assertEqual(self.ok("POST predictions?model=fruit", fruit(), {"Content-Type": "text/csv"}), theirs)
        for form in ([dict(zip(names, row)) for row in rows], [[int(a), b or None, c, float(d)] for a, b, c, d, _ in rows]):
            self.assertEqual(self.ok("POST predictions", {"model": "fruit", "rows": form}), theirs)
        many = self.ok("POST predictions", {"model": "fruit", "rows": form * 100})  # In several calls to the node.
        self.assertTrue(many["predictions"] == theirs["predictions"] * 100)
        for kind in ("safetensors", "onnx"):
            self.client("model", "export", "fruit", "--output", "model." + kind)
            self.assertTrue(self.ok(f"GET models/fruit/file?format={kind}") == (self.folder / f"model.{kind}").read_bytes())
        for noun in ("job", "model"):
            self.assertEqual(f"gradmill: {self.ask(f'GET {noun}s/no').body['detail']}\n", self.client(noun, "show", "no", code=6))

    def test_csv_response_preserves_the_input_dialect(self):
        self.train(label="price", metric="mae")
        self.assertEqual([list(self.ok("GET " + kind)[kind][0]["metric"]) for kind in ("jobs", "models")], [["mae"]] * 2)
        names, row = "no;weight;colour;picked;kind", '007;120,50;"a;""b";2024-05-17;äpfel'
        self.refused(400, "charset=", "POST predictions?model=fruit", f"{names}\n{row}".encode("cp1252"), {"Content-Type": "text/csv"})
        for encoding in ("cp1252", "utf-16"):
            answer = self.ok("POST predictions?model=fruit", f"{names}\n\n{row}".encode(encoding), {"Content-Type": f"text/csv; charset={encoding}", "Accept": "text/csv"})
            self.assertRegex(answer.decode(), f"^\ufeff{names};predicted price\r\n{row};\\d,\\d{{7,}}\r\n$")

    def test_multi_label_predictions_from_free_text(self):
        truth = [[("no", "yes")[n % 2], ("billing", "shipping")[n % 3 == 0]] for n in range(90)]
        texts = [f"{('whenever', 'hurry')[n % 2]} about my {('invoice', 'parcel')[n % 3 == 0]} number {n}" for n in range(90)]
        table = "\n".join(["message,urgent,desk", *(",".join([text, *pair]) for text, pair in zip(texts, truth))]).encode()
        (self.folder / "mail.csv").write_bytes(table)
        data = self.upload(table, "mail.csv")
        self.train(data_id=data, label="urgent,desk")
        self.assertEqual([column["type"] for column in self.ok("GET models/mail/columns")["columns"]], ["text"])
        rows = self.ok("POST predictions", {"model": "mail", "rows": [[text] for text in texts]})["predictions"]
        self.assertEqual([row["labels"] for row in rows], truth)
        self.assertEqual(self.client("predict", "mail", "mail.csv")["predictions"], rows)

        tensor = {"name": "message", "shape": [1, 1], "datatype": "BYTES", "data": texts[:1]}
        self.assertEqual(self.ok("POST /v2/models/mail/infer", {"inputs": [tensor]})["outputs"][0]["data"], rows[0]["values"])
        csv = self.ok("POST predictions?model=mail", table, {"Content-Type": "text/csv", "Accept": "text/csv"})
        header, first = [line.split(",")[3:] for line in csv.decode().splitlines()[:2]]
        self.assertEqual(header, ["predicted urgent", "predicted desk", "probability of urgent=yes", "probability of desk=shipping"])
        self.assertEqual([*first[:2], *map(float, first[2:])], truth[0] + rows[0]["values"])
        self.refused(400, "text", "GET models/mail/file?format=onnx")

        self.finish(self.ok("POST jobs:predict", {"job_id": "batch", "model": "mail", "data_id": data})["job_id"])
        self.assertEqual(self.ok("GET jobs/batch/predictions")["predictions"], rows)
        self.ok("DELETE models/mail")
        self.crash_and_start()
        self.assertEqual(self.ok("GET jobs/batch/predictions")["predictions"][0]["values"], rows[0]["values"])

    def test_residuals_are_those_of_the_metric(self):
        job = self.train(label="price")
        self.ok("DELETE jobs/" + job["job_id"])
        pairs = self.ok("GET models/fruit/residuals")
        errors = [abs(a - b) for a, b in zip(pairs["actual"], pairs["predicted"])]
        self.assertEqual(len(errors), 60 // 3)
        self.assertAlmostEqual(sum(errors) / len(errors) / job["metrics"]["mae"], 0.95, delta=0.1)


class NodeFilters(Case):
    def test_jobs_and_predictions_use_only_the_named_node(self):
        self.start()
        box = self.launch([BIN / "compute_node", "0", "0", "--name", "box"])
        self.client("node", "join", box.address)

        def status(process):
            return next(node for node in self.ok("GET nodes")["nodes"] if node["node"] == process.address)

        eventually(lambda: status(box)["name"])
        self.train(nodes=["box"])
        job = {"data_id": self.upload(), "model": "fruit"}
        self.finish(self.ok("POST jobs:predict", {**job, "nodes": ["box"]})["job_id"])
        for path in "jobs", "jobs:predict":
            self.refused(404, "no node named 'x'", f"POST {path}", {**job, "nodes": ["x"]})
        for path, body in ("predictions", {"model": "fruit", "rows": [ROW]}), ("/v2/models/fruit/infer", TENSORS):
            self.ok(f"POST {path}?node=box", body)
            self.refused(404, "no node named 'x'", f"POST {path}?node=box,x", body)
        (self.folder / "rows.csv").write_bytes(fruit())
        self.client("predict", "fruit", "rows.csv", "--node", "box")
        self.client("predict", "fruit", "rows.csv", "--node", "x", code=6)
        self.assertIsNone(status(self.node)["last_query_seconds_ago"])
        self.client("model", "export", "fruit", "--output", "file.safetensors")
        self.assertIn("registered", self.client("predict", "file.safetensors", "rows.csv", "--node", "box", code=2))


class LearningCurves(Case):
    def test_events_stream_the_curve_of_a_running_fit(self):
        self.start()
        (self.folder / "rows.csv").write_bytes(fruit(3000))
        self.client(*"job submit train --data rows.csv --epochs 500 --hidden 512,512 --id slow --no-wait".split())
        peer = self.connect(b"GET /api/v1/events?job_id=slow HTTP/1.0\r\nHost: localhost\r\n\r\n")
        with peer.makefile("rb") as lines:
            events = (json.loads(line[5:]) for line in lines if line.startswith(b"data:"))
            event = next(event for event in events if event["fits"] and len(event["fits"][0]["curve"]) > 1)
        first, second = event["fits"][0]["curve"][:2]
        self.assertLess(first["epoch"], second["epoch"])
        self.assertGreater(first["training_loss"], 0)
        self.assertTrue(0 < event["progress"] < 1, event["progress"])


class Lists(Case):
    def test_pagination_is_stable_under_changes(self):
        self.start(nodes=0)
        tables = [self.upload(name=f"{n}.csv") for n in range(5)]
        for n, data in enumerate(tables):
            self.ok("POST jobs", {"job_id": f"j{n}", "data_id": data})
        first = {kind: self.ok(f"GET {kind}?limit=2") for kind in ("jobs", "data")}
        self.ok("POST jobs/j3:cancel")
        eventually(lambda: self.ask("DELETE jobs/j3").status == 200)
        self.ok("DELETE data/" + first["data"]["data"][1]["data_id"])
        self.ok("POST jobs", {"data_id": self.upload(name="0-new.csv")})
        self.crash_and_start()
        for kind, key, wanted in (("jobs", "job_id", [f"j{n}" for n in range(5)]), ("data", "data_id", tables)):
            page, seen = first[kind], list(first[kind][kind])
            while page["next_cursor"]:
                page = self.ok(f"GET {kind}?limit=2&cursor={page['next_cursor']}")
                seen += page[kind]
            self.assertCountEqual([response[key] for response in seen], wanted)

    def test_viewers_do_not_see_the_cells_that_a_failed_job_quotes(self):
        self.start(nodes=0)
        self.headers = self.add_user("admin")
        viewer = self.add_user("viewer")
        data = self.ok("POST data?name=t.csv", b"x,y\n1,secret\n2,secret\n3,secrets\n4,secrets\n", {"Content-Type": "text/csv"})["data_id"]
        self.refused(400, "secret", "POST jobs", {"job_id": "bad", "data_id": data, "task": "regression", "weight": 2})
        self.assertIn("secret", self.ok("GET jobs/bad")["message"])
        for path in ("jobs", "jobs/bad", "jobs/bad/logs", "jobs/bad/specification"):
            self.assertNotIn("secret", str(self.ok("GET " + path, headers=viewer)))

    def test_a_table_is_kept_whole_or_not_at_all_and_no_other_file_is_touched(self):
        self.start(nodes=0)
        table = fruit()
        data = self.upload(table)
        self.assertEqual(self.upload(table), data)
        [file] = [self.folder / "state/blobs" / key for key in self.sql("SELECT object_key FROM blobs")]
        foreign = file.with_name("a" * 64)
        foreign.write_text("somebody's own")
        self.connect(b"POST /api/v1/data HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9999999\r\n\r\n" + bytes(5 << 20))
        eventually(lambda: len(self.sql("SELECT digest FROM blobs")) == 2)
        self.crash_and_start()
        self.client("gc")
        self.refused(404, "no such stored file", "DELETE data/" + foreign.name)
        self.assertEqual(self.sql("SELECT name FROM files"), ["fruit.csv"])
        self.assertCountEqual(file.parent.iterdir(), [file, foreign])
        self.assertEqual(file.stat().st_mode & 0o77, 0)
        file.write_bytes(file.read_bytes().replace(b"red", b"rid"))
        self.refused(500, "corrupt", "POST jobs", {"data_id": data})
        self.assertRegex(self.coordinator.log(), "request_failed method=POST path=/api/v1/jobs: .*corrupt")
        self.ok("POST jobs", {"data_id": self.upload(table)})
