"""`gradmill serve`: one model file over HTTP, without a cluster."""

import os
import pathlib
import signal
from unittest import mock

from cluster import BIN, ROW, Case, fruit


def children_of(process):
    return pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()


class Serve(Case):
    def setUp(self):
        super().setUp()
        self.address = ""
        self.scratch = self.folder / "tmp"
        self.scratch.mkdir()
        self.enterContext(mock.patch.dict(os.environ, TMPDIR=str(self.scratch), XDG_CONFIG_HOME=str(self.folder)))
        (self.folder / "fruit.csv").write_bytes(fruit())
        self.client("train", "fruit.csv", "--preset", "fast")

    def serve(self, *options):
        server = self.launch([BIN / "gradmill", "serve", "fruit.safetensors", "--port", "0", *options])
        self.port = int(server.address.split(":")[1])
        return server

    def test_both_protocols_agree_with_predict_and_nothing_is_left_behind(self):
        expected = self.client("predict", "fruit.safetensors", "fruit.csv")["predictions"]
        # The settings of a real cluster must not reach the private servers.
        with mock.patch.dict(os.environ, GRADMILL_COORDINATOR_DATABASE="postgresql://127.0.0.1:1/x", GRADMILL_NODE_TOKEN="x"):
            server = self.serve()
        self.assertTrue(self.ok("GET /v2/models/fruit/ready")["ready"])
        served = self.ok("POST predictions?model=fruit", fruit(), {"Content-Type": "text/csv"})["predictions"]
        self.assertEqual(served, expected)

        prediction = self.ok("POST predictions", {"model": "fruit", "rows": [ROW]})["predictions"][0]
        inputs = [{"name": name, "shape": [1], "datatype": "BYTES" if isinstance(value, str) else "FP64", "data": [value]}
                  for name, value in ROW.items()]
        outputs = self.ok("POST /v2/models/fruit/infer", {"inputs": inputs})["outputs"]
        self.assertEqual([output["data"] for output in outputs], [[prediction["label"]], list(prediction["probabilities"].values())])

        children = children_of(server)
        self.end(server)
        self.assertEqual([child for child in children if os.path.exists(f"/proc/{child}")], [])
        self.assertEqual(list(self.scratch.iterdir()), [])

    def test_offers_only_inference(self):
        self.serve("--name", "plums", "--http-hosts", "proxy.example")
        self.ok("POST predictions", {"model": "plums", "rows": [ROW]}, {"Host": "proxy.example"})
        self.refused(403, "--http-hosts", "GET /v2", None, {"Host": "other.example"})
        for line in ("GET models", "DELETE models/plums", "POST jobs", "POST users", "GET /app.js"):
            self.refused(404, "no such endpoint", line)
        paths = self.ok("GET /openapi.json")["paths"]
        self.assertEqual([path for path in paths if path.startswith("/api")], ["/api/v1/predictions"])
        self.assertEqual(self.ok("GET /"), self.ok("GET /docs"))
        self.assertIn(b'model="plums"', self.ok("GET /metrics"))

    def test_exits_if_one_of_its_processes_dies(self):
        for child in range(2):
            server = self.serve()
            os.kill(int(children_of(server)[child]), signal.SIGKILL)
            server.was_killed = True
            self.assertEqual(server.wait(60), 1, server.log())

    def test_bad_input_gets_one_error(self):
        self.serve()
        (self.folder / "cut.safetensors").write_bytes((self.folder / "fruit.safetensors").read_bytes()[:100])
        for words, code, cause in (("absent.safetensors", 6, "no model file"),
                                   ("cut.safetensors", 2, "truncated"),
                                   ("fruit.safetensors --name a@b", 2, "--name"),
                                   ("fruit.safetensors --host 0.0.0.0", 2, "--insecure"),
                                   (f"fruit.safetensors --port {self.port}", 2, "in use")):
            self.assertRegex(self.client("serve", *words.split(), code=code), rf"\A.*{cause}.*\n\Z")
