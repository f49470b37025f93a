"""`gradmill serve`: one model over HTTP, without a cluster."""

import concurrent.futures
import json
import os
import pathlib
import resource
import shutil
import signal
import ssl
import subprocess
import threading
from unittest import mock

import jsonschema
from cluster import BIN, ROOT, ROW, Case, bearer, eventually, fruit

JSON = {"Content-Type": "application/json"}
CSV = {"Content-Type": "text/csv"}
TOKEN = "open-sesame-1001-nights"


def form(*files):
    """Returns the body and the headers of a file upload."""
    start = b'--x\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n'
    return b"".join(start + file + b"\r\n" for file in files) + b"--x--\r\n", {"Content-Type": 'multipart/form-data; boundary="x"'}


def children_of(process):
    return subprocess.run(["grep", "-ls", f"^PPid:.{process.pid}$", *pathlib.Path("/proc").glob("[0-9]*/status")],
                          capture_output=True, text=True).stdout.split()


class Serve(Case):
    def setUp(self):
        super().setUp()
        self.address = ""
        self.file = self.folder / "fruit.safetensors"
        (self.folder / "fruit.csv").write_bytes(fruit())
        self.client("train", "fruit.csv", "--preset", "fast")

    def serve(self, *options, model="fruit", reload_interval="10ms"):
        server = self.launch([BIN / "gradmill", "serve", model, "--port", "0", "--reload-interval", reload_interval, *options])
        self.port = int(server.address.split(":")[1])
        return server

    def predict(self, *request):
        return self.ok("POST /predict", *request)["predictions"]

    def wait_for_version(self, version):
        eventually(lambda: self.ok("GET /model")["version"] == version, 30)

    def try_examples(self):
        """Sends every operation's example, checks it and the response against the document, and returns that."""
        document = self.ok("GET /openapi.json")

        def validate(value, content):
            jsonschema.Draft202012Validator({**content["schema"], "components": document["components"]}).validate(value)

        for path, methods in document["paths"].items():
            ((method, operation),) = methods.items()
            line = f"{method.upper()} {path}".format(**{each["name"]: each.get("example") for each in operation.get("parameters", [])})
            if method == "get":
                self.ok(line)
                continue
            body = operation["requestBody"]["content"]["application/json"]
            validate(body["example"], body)
            response = self.ok(line, json.dumps(body["example"]), JSON)
            validate(response, operation["responses"]["200"]["content"]["application/json"])
            self.assertNotIn('"error"', json.dumps(response))
        return document

    def test_every_format_agrees_with_predict_in_one_process(self):
        expected = self.client("predict", "fruit", "fruit.csv")["predictions"]
        server = self.serve()
        self.assertEqual(self.ok("POST predictions?model=fruit", fruit(), CSV)["predictions"], expected)
        self.assertEqual(self.predict(fruit(), CSV), expected)
        self.assertEqual(self.predict(*form(fruit())), expected)

        (prediction,) = self.ok("POST predictions", {"model": "fruit@champion", "rows": [ROW]})["predictions"]
        for body in (ROW, [ROW], {"rows": [ROW]}, [list(ROW.values())]):
            self.assertEqual(self.predict(json.dumps(body), JSON), [prediction])
        inputs = [{"name": name, "shape": [1], "datatype": "BYTES" if isinstance(value, str) else "FP64", "data": [value]}
                  for name, value in ROW.items()]
        outputs = self.ok("POST /v2/models/fruit/infer", {"inputs": inputs})["outputs"]
        self.assertEqual([output["data"] for output in outputs], [[prediction["label"]], list(prediction["probabilities"].values())])
        self.assertEqual(self.ok("GET /v2/models/fruit/stats")["model_stats"][0]["inference_count"], 3 * 60 + 6)
        self.assertEqual(self.ok("POST /predict?threshold=plum=0", {**ROW, "weight": 250})["predictions"][0]["label"], "plum")
        self.assertEqual(children_of(server), [])

    def test_document_has_the_columns_and_examples_that_work(self):
        self.serve()
        document = self.try_examples()
        self.assertEqual(list(document["components"]["schemas"]["Record"]["properties"]), list(ROW))

        # The medians of these columns are all in one row.
        (self.folder / "line.csv").write_text("a,b,y\n" + "".join(f"{n + 0.125},{n * n + 0.5},{n / 7}\n" for n in range(61)))
        self.client("train", "line.csv", "--preset", "fast")
        self.serve(model="line")
        (example,) = self.try_examples()["paths"]["/predict"]["post"]["requestBody"]["content"]["application/json"]["example"]
        self.assertEqual(example, {"a": 30, "b": 900})  # That row has 30.125 and 900.5.
        self.assertEqual([column["typical"] for column in self.ok("GET /model")["columns"]], ["30", "900"])
        self.assertIn("lower", self.ok("POST /predict?interval=0.5", example)["predictions"][0])

    def test_refuses_other_requests(self):
        self.serve("--name", "plums", "--http-hosts", "proxy.example")
        self.ok("POST predictions", {"model": "plums", "rows": [ROW]}, {"Host": "proxy.example"})
        self.refused(403, "--http-hosts", "GET /v2", None, {"Host": "other.example"})
        self.refused(403, "cross-site", "POST /predict", ROW, {"Origin": "https://other.example"})
        for line in ("GET models", "DELETE models/plums", "POST jobs", "GET models/plums/file", "GET models/plums/example"):
            self.refused(404, "no such endpoint", line)
        for model in ("fruit", "plums@2", "plums@staging"):
            self.refused(404, "only plums@1", "POST predictions", {"model": model, "rows": [ROW]})
        self.refused(400, "no column 'colour'", "POST /predict", {"weight": 1})
        self.refused(400, "query string", "POST /predict", {"rows": [ROW], "threshold": 1})
        body, headers = form(fruit())
        for broken in (b"", body[:-8], body.replace(b"filename", b"x"), form()[0]):
            self.refused(400, "multipart", "POST /predict", broken, headers)
        self.assertIn(b'model="plums",version="1",code="400"', self.ok("GET /metrics"))

    def test_token_tls_cors_and_access_log(self):
        subprocess.run([ROOT / "scripts/make-certs", "certs"], cwd=self.folder, check=True, capture_output=True)
        (self.folder / "token").write_text(TOKEN + "\n")
        token, tls = ["--token-file", "token"], ["--tls-cert", "certs/coordinator.crt", "--tls-key", "certs/coordinator.key"]
        for half in (token, tls):
            self.assertIn("--insecure", self.client("serve", "fruit", "--host", "0.0.0.0", *half, code=2))
        site = {"Origin": "https://shop.example"}
        server = self.serve("--host", "0.0.0.0", *token, *tls, "--cors-origin", "https://Shop.example:443/", "--access-log")
        self.tls = ssl.create_default_context(cafile=self.folder / "certs/ca.crt")

        public = self.ok("GET /openapi.json")
        self.assertNotIn("colour", json.dumps(public))
        for path, (method,) in public["paths"].items():
            is_probe = path.endswith("z") or "/health/" in path
            answer = self.ask(f"{method.upper()} {path.format(model='fruit', version=1)}", None, bearer(TOKEN[:-1]))
            self.assertEqual(answer.status, 200 if is_probe else 401, path)
        for line, headers, status in (("OPTIONS /predict", {}, 200), ("GET /model", {}, 401), ("GET /model", bearer(TOKEN), 200)):
            answer = self.ask(line, None, site | headers)
            self.assertEqual((answer.status, answer.headers["Access-Control-Allow-Origin"]), (status, site["Origin"]))
        answer = self.refused(403, "cross-site", "OPTIONS /predict", None, {"Origin": "https://shop.example.org"})
        self.assertNotIn("Access-Control-Allow-Origin", answer.headers)
        self.assertIn("method=GET path=/model status=401", server.log())
        self.assertNotIn(TOKEN[:-1], server.log())

    def test_reloads_under_load_and_survives_bad_files(self):
        self.client("train", "fruit.csv", "--preset", "fast", "--seed", "5", "--output", "other.safetensors")
        files = [self.file.read_bytes(), (self.folder / "other.safetensors").read_bytes()]
        expected = [self.client("predict", name, "fruit.csv")["predictions"] for name in ("fruit", "other")]
        server = self.serve()
        done = threading.Event()

        def send():
            while not done.is_set():
                response = self.ok("POST /predict", fruit(), CSV)
                self.assertEqual(response["predictions"], expected[(response["version"] - 1) % 2])

        with concurrent.futures.ThreadPoolExecutor() as pool:
            senders = [pool.submit(send) for _ in range(2)]
            try:
                for n in range(1, 5):
                    (self.folder / "next").write_bytes(files[n % 2])
                    (self.folder / "next").replace(self.file)
                    self.wait_for_version(n + 1)
            finally:
                done.set()
            for sender in senders:
                sender.result()

        for content in (files[1][:100], files[1][:-400] + bytes(400), None):
            failures = server.log().count("reload_failed")
            self.file.write_bytes(content) if content else self.file.unlink()
            eventually(lambda: server.log().count("reload_failed") > failures, 30)
            self.assertEqual(self.predict(fruit(), CSV), expected[0])
        self.file.write_bytes(files[1])
        eventually(lambda: self.predict(fruit(), CSV) == expected[1], 30)

    def test_sighup_reloads_the_model_the_token_and_the_certificate(self):
        def renew(token):
            shutil.rmtree(self.folder / "certs", ignore_errors=True)
            subprocess.run([ROOT / "scripts/make-certs", "certs"], cwd=self.folder, check=True, capture_output=True)
            (self.folder / "token").write_text(token)
            self.tls = ssl.create_default_context(cafile=self.folder / "certs/ca.crt")
            self.headers = bearer(token)

        renew(TOKEN)
        server = self.serve("--token-file", "token", "--tls-cert", "certs/coordinator.crt", "--tls-key", "certs/coordinator.key",
                            reload_interval="0s")
        self.assertEqual(self.ok("GET /openapi.json")["info"]["version"], "1")
        renew(TOKEN.upper())
        self.file.write_bytes(self.file.read_bytes())
        server.send_signal(signal.SIGHUP)
        eventually(lambda: "model_reloaded" in server.log() or server.poll() is not None, 30)
        self.assertEqual(self.ok("GET /openapi.json")["info"]["version"], "2")
        self.refused(401, "token", "GET /model", None, bearer(TOKEN))

        (self.folder / "token").write_text("")
        server.send_signal(signal.SIGHUP)
        eventually(lambda: "keeping the previous token" in server.log(), 30)
        self.ok("GET /model")
        self.refused(401, "token", "GET /model", None, bearer(""))

    def test_unread_responses_take_no_memory(self):
        self.coordinator = self.serve()
        self.check_that_unread_responses_take_no_memory()

    def test_lack_of_memory_names_a_remedy(self):
        server = self.serve()
        self.predict(ROW)
        size = int(pathlib.Path(f"/proc/{server.pid}/statm").read_text().split()[0]) * resource.getpagesize()
        with self.file.open("ab") as file:
            resource.prlimit(server.pid, resource.RLIMIT_AS, (size + (100 << 20),) * 2)
            file.truncate(1 << 29)
        eventually(lambda: "out of memory; give the process more memory" in server.log(), 30)
        self.predict(ROW)

    def test_follows_a_registered_name_and_outlives_the_cluster(self):
        self.client("train", "fruit.csv", "--preset", "fast", "--seed", "5", "--output", "other.safetensors")
        self.start(nodes=0)
        cluster_port = self.port
        for file in ("fruit.safetensors", "other.safetensors"):
            self.client("model", "import", file, "--model", "shop")
        server = self.serve("--coordinator", self.address, model="shop")
        self.wait_for_version(1)
        self.client("model", "promote", "shop@2", "--force")
        self.wait_for_version(2)
        self.kill(self.coordinator)
        eventually(lambda: "still serving version 2" in server.log())
        self.predict(ROW)
        with mock.patch.object(self, "port", cluster_port):
            self.start(nodes=0)
        self.client("model", "rollback", "shop")
        self.wait_for_version(1)

    def test_pretrained_networks_run_in_confined_workers(self):
        self.enable_pretrained()
        self.serve(model="text")
        self.assertIn("label", self.predict({"text": "good"})[0])
        self.try_examples()
        server = self.serve(model="image")
        self.try_examples()
        images = [(self.folder / f"images/{colour}/0.png").read_bytes() for colour in ("red", "blue")]
        (self.folder / "image.safetensors").write_bytes(b"")
        eventually(lambda: "reload_failed" in server.log())
        self.assertEqual([row.get("label") for row in self.predict(*form(*images, b"corrupt"))], ["red", "blue", None])
        (worker,) = children_of(server)
        self.assertIn("Seccomp:\t2", pathlib.Path(worker).read_text())

    def test_logs_the_cause_of_a_failure(self):
        self.enable_pretrained()
        python = self.folder / "python"
        python.write_text(f'#!/bin/sh\nexec "{os.environ["GRADMILL_PYTHON"]}" "$@"\n')
        python.chmod(0o755)
        os.environ["GRADMILL_PYTHON"] = str(python)
        server = self.serve(model="image")
        python.unlink()
        (worker,) = children_of(server)
        os.kill(int(pathlib.Path(worker).parent.name), 9)
        answer = self.refused(500, "GRADMILL_PYTHON", "POST /predict", *form((self.folder / "images/red/0.png").read_bytes()))
        self.assertIn(f"request_failed method=POST path=/predict: {answer.body['detail']}", server.log())

    def test_bad_input_gets_one_error(self):
        self.serve()
        (self.folder / "cut.safetensors").write_bytes(self.file.read_bytes()[:100])
        for words, code, cause in (("absent.safetensors", 6, "no model file"),
                                   ("cut.safetensors", 2, "truncated"),
                                   ("fruit --name a@b", 2, "--name"),
                                   ("fruit --host 0.0.0.0", 2, "--insecure"),
                                   ("fruit --cors-origin shop.example", 2, "https://"),
                                   (f"fruit --port {self.port}", 2, "in use")):
            self.assertRegex(self.client("serve", *words.split(), code=code), rf"\A.*{cause}.*\n\Z")
        for token in ("", TOKEN[:15]):
            with mock.patch.dict(os.environ, GRADMILL_SERVE_TOKEN=token):
                self.assertRegex(self.client("serve", "fruit", code=2), "GRADMILL_SERVE_TOKEN.*at least 16.*openssl")
