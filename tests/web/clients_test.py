"""Interoperability with third-party clients."""

import asyncio
import json
import re
import struct
import subprocess
import urllib.request

import psutil
import websockets
from cluster import PASSWORD, ROOT, ROW, Case, eventually, fruit


def lines_of(test, page, heading, kind="sh"):
    """The first block of code below a heading, for the test's port."""
    text = (ROOT / page).read_text()
    return re.search(f"```{kind}\n(.*?)```", text[text.index(heading):], re.S)[1].replace(":9080", f":{test.port}")


def shell(test, lines):
    done = subprocess.run(["bash", "-eo", "pipefail", "-c", lines], cwd=test.folder, capture_output=True, text=True, timeout=240)
    test.assertEqual(done.returncode, 0, done.stderr)
    return done.stdout


class Curl(Case):
    def test_documented_commands_work(self):
        self.start()
        (self.folder / "table.csv").write_bytes(fruit())
        (self.folder / "new.csv").write_bytes(fruit(2))
        self.assertRegex(shell(self, lines_of(self, "docs/how-to/http.md", "## Train")), '(?s)"state":"succeeded".*"label": "plum"')
        shell(self, lines_of(self, "docs/how-to/http.md", "## Predict a large file"))
        self.assertIn("predicted kind", (self.folder / "predictions.csv").read_text())
        self.client("job", "submit", "train", "--data", ROOT / "data/letters", *"--rounds 1 --epochs 1 --hidden 4 --learning-rate 0.0001".split())
        self.client("model", "promote", "letters@1", "--force")
        label = self.client("predict", "letters", "--row", "2,8,3,5,1,8,13,0,6,6,10,8,0,8,0,8")["predictions"][0]["label"]
        self.assertIn(f'"label": "{label}"', shell(self, lines_of(self, "docs/how-to/http.md", "## Predict")))
        self.assertIn(f'"data":["{label}"]', shell(self, lines_of(self, "docs/how-to/http.md", "## Use the Open Inference")))


class Prometheus(Case):
    def train_until_a_task_is_lost(self):
        self.ok("POST faults:preset", {"preset": "mid"})
        self.train()
        for seed in range(2, 12):  # Faults are random; about one job in ten has none.
            if b"\ngradmill_tasks_rejected_total{" in self.ok("GET /metrics"):
                break
            self.train(model="more", seed=seed)
        self.ok("POST faults:preset", {"preset": "none"})

    def test_counts_stay_when_a_node_works_by_another_name(self):
        self.start()
        self.train_until_a_task_is_lost()
        self.client("node", "leave", self.node.address)
        self.client("node", "join", self.node.address.replace("127.0.0.1", "localhost"))
        eventually(lambda: b'node_up{node="localhost' in self.ok("GET /metrics"))
        self.assertIn(b"\ngradmill_tasks_rejected_total{", self.ok("GET /metrics"))

    def test_a_server_scrapes_with_a_token(self):
        self.start()
        self.train_until_a_task_is_lost()
        for _ in range(3):
            eventually(lambda: self.ask("POST predictions", {"model": "fruit", "rows": [ROW]}).status == 200)
        self.ok("POST nodes", {"node": self.node.address.replace("127.0.0.1", "localhost")})
        eventually(lambda: self.ok("GET /metrics").count(b"node_up{") == 1, 30)
        text = self.ok("GET /metrics")
        if (promtool := ROOT / "build/prometheus/promtool").exists():  # conda-forge's Prometheus lacks it.
            subprocess.run([promtool, "check", "metrics"], input=text, check=True)
        for name in """jobs{state="succeeded"}|jobs_completed_total{kind="ensemble",result="succeeded"}|node_up{node=
                       |round_duration_seconds_count{phase="validate"}|validation_error{model="fruit"}|rpc_retries_total
                       |node_load_probability{node=|inference_queue_duration_seconds_bucket|inference_batch_size_sum
                       |inference_compute_duration_seconds_sum|inference_request_duration_seconds_count|store_bytes{node=
                       |inference_queue_depth{model="fruit"} 0|build_info|tasks_rejected_total{node=""".split("|"):
            self.assertIn("\ngradmill_" + name.strip(), text.decode())

        self.client("user", "add", "ada", stdin=PASSWORD)
        self.refused(401, "token", "GET /metrics")
        shell(self, lines_of(self, "docs/how-to/monitor.md", "## Scrape").replace("-u ada", f"-u 'ada:{PASSWORD}'"))
        (self.folder / "prometheus.yml").write_text(lines_of(self, "docs/how-to/monitor.md", "## Scrape", "yaml"))
        server = self.launch([ROOT / "build/conda-tests/bin/prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb",
                              "--web.listen-address=127.0.0.1:0"], "(Server is ready)")
        # Older versions do not log the port that they got.
        (port,) = [item.laddr.port for item in psutil.Process(server.pid).net_connections() if item.status == psutil.CONN_LISTEN]

        def scraped():
            query = 'gradmill_inference_requests_total{model="fruit",version="1",code="200"}'
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/v1/query?query={query}") as answer:
                return json.load(answer)["data"]["result"]

        self.assertEqual(eventually(scraped)[0]["value"][1], "3")
        self.assertEqual(self.ok("GET /readyz?verbose"), b"[+]running ok\nreadyz check passed\n")


class OpenInference(Case):
    def test_tensors_and_rows_give_the_same_predictions(self):
        self.start()
        self.train()
        self.train(model="numbers", ignore=["colour", "picked"])

        def inputs(model):
            return [tuple(tensor.values()) for tensor in self.ok(f"GET /v2/models/{model}")["inputs"]]

        def check(model, answer):
            said = self.ok("POST predictions", {"model": model, "rows": [ROW]})["predictions"][0]
            self.assertEqual([(tensor["name"], tensor["shape"], tensor["data"]) for tensor in answer["outputs"]],
                             [("label", [1], [said["label"]]), ("probabilities", [1, 2], list(said["probabilities"].values()))])

        self.assertEqual(inputs("numbers"), [("features", "FP32", [-1, 2])])
        self.assertEqual([tensor[:2] for tensor in inputs("fruit")],
                         [("weight", "FP32"), ("colour", "BYTES"), ("picked", "FP64"), ("price", "FP32")])
        matrix = {"name": "features", "shape": [1, 2], "datatype": "FP32", "data": [[120, 2.5]]}
        for more in ({}, {"datatype": "FP64", "data": [120, 2.5]}, {"datatype": "BYTES", "data": ["120", "2.5"]}):
            answer = self.ok("POST /v2/models/numbers/versions/1/infer", {"id": "mine", "inputs": [{**matrix, **more}]})
            self.assertEqual((answer["id"], answer["model_version"]), ("mine", "1"))
            check("numbers", answer)

        # As Triton's clients send them: without a type, and the data behind the JSON.
        parts = [("price", "FP32", struct.pack("<f", 2.5)), ("colour", "BYTES", b"\5\0\0\0green"),
                 ("picked", "FP64", struct.pack("<d", 1715904000)), ("weight", "INT64", struct.pack("<q", 120))]
        head = json.dumps({"parameters": {"binary_data_output": True}, "inputs": [
            {"name": name, "shape": [1, 1], "datatype": kind, "parameters": {"binary_data_size": len(data)}}
            for name, kind, data in parts]}).encode()
        body, length = head + b"".join(part[2] for part in parts), {"Inference-Header-Content-Length": len(head)}
        answer = self.ask("POST /v2/models/fruit/infer", body, length)
        cut = int(answer.headers["Inference-Header-Content-Length"])
        said = self.ok("POST predictions", {"model": "fruit", "rows": [ROW]})["predictions"][0]
        self.assertEqual([(tensor["name"], tensor["shape"], tensor["parameters"]) for tensor in json.loads(answer.body[:cut])["outputs"]],
                         [("label", [1], {"binary_data_size": 8}), ("probabilities", [1, 2], {"binary_data_size": 8})])
        self.assertEqual(answer.body[cut:], struct.pack("<I4s2f", 4, said["label"].encode(), *said["probabilities"].values()))
        check("fruit", self.ok("POST /v2/models/fruit/infer", body.replace(b": true", b":false"), length))
        self.refused(400, "binary data is truncated", "POST /v2/models/fruit/infer", body[:-1], length)

        line = "POST /v2/models/numbers/infer"
        self.assertEqual(len(self.ok(line, {"inputs": [matrix], "outputs": [{"name": "label"}]})["outputs"]), 1)
        self.refused(400, "no output 'x'", line, {"inputs": [matrix], "outputs": [{"name": "x"}]})
        for wrong, words in (({"shape": [2, 1]}, "expects [rows, 2]"), ({"data": [1]}, "has 1 values"), ({"data": 1}, "'data'"),
                             ({"name": "Features"}, "'features' is missing"), ({"datatype": "FP8"}, "'datatype'"),
                             ({"name": ["features"]}, "'name'"), ({"shape": [[1], 2]}, "expects [rows, 2]"), ({"shape": {}}, "'shape'"),
                             ({"data": [{"data": [1]}, 2]}, "an array or an object"), ({"datatype": 32}, "'datatype'"),
                             ({"parameters": {"binary_data_size": -1}}, "'binary_data_size'")):
            self.refused(400, words, line, {"inputs": [{**matrix, **wrong}]})
        for wrong, words in (([{"inputs": [matrix]}], "must be a JSON object"), ({"inputs": matrix}, "'inputs'"), ({"inputs": [[matrix]]}, "'inputs'"),
                             ({"inputs": [matrix, matrix]}, "twice"), ({"inputs": [matrix], "outputs": "label"}, "'outputs'"),
                             ({"inputs": [matrix], "outputs": [{}]}, "'name'")):
            self.refused(400, words, line, json.dumps(wrong).encode())
        # Unknown members are ignored, and member order does not matter.
        odd = {"name": "x", "data": [[7]], "shape": [], "inputs": [{}], "id": "other", "parameters": {"binary_data_output": True}}
        turned = {**dict(reversed(matrix.items())), "more": odd, "parameters": {"content_type": "np", "more": odd}}
        self.assertEqual(self.ok(line, {"more": [odd], "outputs": None, "inputs": [turned], "parameters": {"more": odd}}),
                         self.ok(line, {"inputs": [matrix]}))

    def test_invalid_row_gets_its_own_error(self):
        self.start()
        # An encoder would clip the row. These numbers are so close that it overflows when it is standardized.
        (self.folder / "close").mkdir()
        for name in ("train_1.txt", "validate.txt"):
            (self.folder / "close" / name).write_text("0.001,0.002,0\n0.002,0.001,1\n" * 20)
        for model, more in (("classes", ""), ("regression", "--objective squared-error")):
            self.client("job", "submit", "train", "--data", "close", "--model", model,
                        *f"--rounds 1 --epochs 1 --hidden 32 --learning-rate 0.001 --standardize {more}".split())

        def request(rows, names, **more):
            return {"inputs": [{"name": "features", "shape": [len(rows), 2], "datatype": "FP32", "data": rows}],
                    "outputs": [{"name": name} for name in names], **more}

        def data(answer):
            return [tensor["data"] for tensor in answer["outputs"]]

        good, odd, why = [0.001, 0.002], [-3.4028235e38] * 2, "the values of the row are too large for the model"
        gap = "the row has a missing or invalid numeric value"
        for model, names, empty in (("classes", ["label", "probability"], [[""], [None]]), ("regression", ["predictions"], [[None]])):
            line = f"POST /v2/models/{model}/versions/1/infer"
            self.refused(400, f"row 2: {why}; request the 'error' output", line, request([good, odd, good], names))
            alone = data(self.ok(line, request([good], names)))
            for row, reason in ((odd, why), ([None, 1], gap), ([1, "abc"], gap), ([1, "1,234"], gap), ([1e39, 1], gap)):
                self.assertEqual(data(self.ok(line, request([good, row, good], names + ["error"]))),
                                 [valid + none + valid for valid, none in zip(alone, empty)] + [["", reason, ""]])
        answer = self.ask(line, request([good, odd], ["predictions", "error"], parameters={"binary_data_output": True}))
        self.assertEqual(answer.body[int(answer.headers["Inference-Header-Content-Length"]):],
                         struct.pack("<2d2I", alone[0][0], float("nan"), 0, len(why)) + why.encode())

    def test_a_binary_float_finds_its_category(self):
        self.start()
        self.train(data_id=self.upload(b"dose,y\n" + b"0.1,p\n0.2,q\n0.3,q\n" * 20, "doses.csv"), **{"as": {"dose": "category"}})
        tensor, line = {"name": "dose", "shape": [1], "datatype": "FP32"}, "POST /v2/models/doses/infer"
        head = json.dumps({"inputs": [{**tensor, "parameters": {"binary_data_size": 4}}]}).encode()
        self.assertEqual(self.ok(line, head + struct.pack("<f", 0.1), {"Inference-Header-Content-Length": len(head)}),
                         self.ok(line, {"inputs": [{**tensor, "data": [0.1]}]}))
        self.assertEqual(self.ok("GET /v2/"), self.ok("GET /v2"))
        self.assertEqual([(stats["name"], stats["inference_count"]) for stats in self.ok("GET /v2/models/stats")["model_stats"]], [("doses", 2)])


class Events(Case):
    def socket(self, query="", **more):
        return websockets.connect(f"ws://127.0.0.1:{self.port}/api/v1/events?{query}", **more)

    @staticmethod
    async def until(socket, is_last):
        events = []
        while not events or not is_last(events[-1]):
            events.append(json.loads(await asyncio.wait_for(socket.recv(), 60)))
        return events

    async def resume(self):
        async with self.socket() as socket:
            [first] = await self.until(socket, lambda event: event["topic"] == "reset")
            await asyncio.wait_for(await socket.ping(), 30)
            self.train(job_id="seen")
            seen = await self.until(socket, lambda event: event["key"] == "seen" and event["data"]["state"] == "succeeded")
        self.assertEqual(socket.close_code, 1000)
        self.assertEqual([event["seq"] - first["seq"] for event in seen], list(range(1, len(seen) + 1)))

        self.ok("DELETE jobs/seen")  # While nobody listens.
        async with self.socket(f"since={first['seq']}&topics=jobs") as socket:
            again = await self.until(socket, lambda event: event["data"] is None)
        self.assertEqual(again[:-1], [event for event in seen if event["topic"] == "jobs"])
        resumed = f"GET /api/v1/events?topics=jobs HTTP/1.1\r\nHost: localhost\r\nLast-Event-ID: {seen[-1]['seq']}\r\n\r\n"
        with self.connect(resumed.encode()).makefile() as stream:
            self.assertEqual(json.loads(next(line for line in stream if line.startswith("data: "))[6:]), again[-1])

        self.crash_and_start()
        async with self.socket(f"since={seen[-1]['seq']}") as socket:
            self.assertEqual(json.loads(await socket.recv())["topic"], "reset")
            self.add_user("admin")  # A stream ends when its client loses access.
            await asyncio.wait_for(socket.wait_closed(), 30)
        with self.assertRaisesRegex(websockets.InvalidStatus, "403"):
            await self.socket(origin="http://evil.example", additional_headers=self.sign_in("admin"))

    def test_a_client_resumes_without_a_gap(self):
        self.start()
        asyncio.run(self.resume())
