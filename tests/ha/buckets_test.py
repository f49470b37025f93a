"""Training and prediction on buckets, and direct transfers, with real processes and real S3 services."""

import concurrent.futures
import functools
import gzip
import http.client
import http.server
import json
import threading
import unittest
import urllib.parse

import pyarrow.csv
import pyarrow.parquet

from harness import Deployment
from lake import NO_CREDENTIALS, ROUNDS, SETTINGS, Lake, orders, write_like_spark
from servers import MinIO, SeaweedFS, wait_until
from servers.process import HOST, http_request

QUICK = ["--label", "late", "--hidden", 8, "--epochs", 1, "--members", 2]


class BucketCase(unittest.TestCase):
    service = MinIO

    @classmethod
    def setUpClass(cls):
        cls.s3 = cls.enterClassContext(cls.service())

    def setUp(self):
        self.lake = Lake(self.s3)
        self.cluster = self.enterContext(Deployment(environment={**self.s3.environment, **SETTINGS}))
        self.directory = self.cluster.directory

    def tearDown(self):
        print(logs := self.cluster.logs())  # Shown if the test fails.
        for secret in ("Sanitizer", "X-Amz-", self.s3.environment["AWS_SECRET_ACCESS_KEY"]):
            self.assertNotIn(secret, logs)

    def start(self, *options, nodes=2):
        """Starts a cluster that may read the lake, and write below scores/."""
        self.coordinator = self.cluster.add_coordinator(
            "--state-dir", self.directory / "state", "--allow-read", self.lake.url(),
            "--allow-write", self.lake.url("scores"), *options, policy="load-balancing")
        for _ in range(nodes):
            self.cluster.add_node(**SETTINGS, task_delay=None, slots=1)
        self.cluster.wait_for_nodes()

    def add_table(self, name="orders", rows=40_000):
        write_like_spark(orders(rows), self.directory / name)
        self.lake.upload(self.directory / name, name)
        return self.lake.url(f"{name}/")

    def local(self, *arguments):
        return self.cluster.client(*arguments, at="")

    def without_credentials(self, *arguments):
        done = self.cluster.run("gradmill", *arguments, "--format", "json", "--coordinator", self.cluster.addresses,
                                **NO_CREDENTIALS)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def assert_fails(self, message, *arguments, at=None, code=2, **variables):
        done = self.cluster.run("gradmill", *arguments, **variables,
                                GRADMILL_COORDINATOR=self.cluster.addresses if at is None else at)
        self.assertIn(message, done.stderr)
        self.assertEqual(done.returncode, code, done.stderr)

    def relayed_bytes(self):
        return sum(node["bytes_sent"] + node["bytes_received"] for node in self.cluster.client("node", "list"))

    def post(self, path, body):
        connection = http.client.HTTPConnection(HOST, self.coordinator.http_port, timeout=120)
        self.addCleanup(connection.close)
        connection.request("POST", f"/api/v1/{path}", json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        return response.status, json.load(response)


class AnyService:
    """The tests that each implementation of S3 must pass."""

    def test_a_cluster_trains_on_a_prefix_and_predicts_into_another(self):
        table = self.add_table()
        self.start()
        expected = self.local("train", "orders", *QUICK, "--output", "local.safetensors")["parameters_sha256"]
        self.assertEqual(self.local("train", table, *QUICK)["parameters_sha256"], expected)
        self.assertEqual(self.without_credentials("train", table, *QUICK, "--model", "orders")["parameters_sha256"], expected)

        job = self.without_credentials("job", "submit", "predict", "--model", "orders@1", "--data", table,
                                       "--output", self.lake.url("scores/1/"), "--no-wait")
        status = self.cluster.client("job", "follow", job["job_id"])
        self.assertEqual(status["output"], self.lake.url("scores/1/"))
        marker, *parts = self.lake.objects("scores/1")
        self.assertEqual(marker.base_name, "_SUCCESS")
        self.assertGreater(len(parts), 2)
        self.assertGreaterEqual(marker.mtime, max(part.mtime for part in parts))
        self.local("predict", "local.safetensors", "orders", "--output", "scores.parquet")
        expected = pyarrow.parquet.read_table(self.directory / "scores.parquet")
        self.assertEqual(self.lake.read("scores/1", "parquet"), expected)
        self.local("predict", "local.safetensors", table, "--output", self.lake.url("scores/2"))
        self.assertEqual(self.lake.read("scores/2", "parquet"), expected)
        self.local("predict", "local.safetensors", table, "--labelled", "--output", self.lake.url("scores/3"))
        self.assertEqual(self.lake.read("scores/3", "parquet"), expected)

    def test_nodes_exchange_blobs_through_the_store_and_get_the_same_weights(self):
        pyarrow.csv.write_csv(orders(20_000), self.directory / "orders.csv")
        content = (self.directory / "orders.csv").read_bytes()
        expected = self.local("train", "orders.csv", *ROUNDS)["parameters_sha256"]
        relayed = []
        for options in ([], ["--relay-transfers"]):
            self.lake.put("data/orders.csv", content)
            self.start("--blobs", self.lake.url("store"), *options)
            result = self.cluster.client("train", self.lake.url("data/orders.csv"), *ROUNDS)
            self.assertEqual(result["parameters_sha256"], expected)
            relayed.append(self.relayed_bytes())
            self.assertEqual([node["relay_reason"] for node in self.cluster.client("node", "list")], ["", ""])
            self.cluster.client("model", "delete", "orders", "--yes")
            self.cluster.client("job", "delete", result["job_id"])
            self.cluster.client("gc")
            wait_until(lambda: len(self.lake.objects("store")) == 1, "only the store's marker to remain", 20)
            self.tearDown()
            self.setUp()
        self.assertLess(relayed[0], relayed[1] / 4)

    def test_an_object_that_changes_during_a_job_fails_it(self):
        table = self.add_table()
        self.start(nodes=0)
        job = self.cluster.client("job", "submit", "train", "--data", table, *QUICK, "--no-wait")
        path = next((self.directory / "orders").rglob("*.parquet"))
        content = bytearray(path.read_bytes())
        content[len(content) // 2] ^= 1
        self.lake.put(str(path.relative_to(self.directory)), content)
        self.cluster.add_node(**SETTINGS, task_delay=None)
        self.assert_fails("was changed or deleted", "job", "follow", job["job_id"])

    def test_bad_input_names_its_cause(self):
        table = self.add_table(rows=200)
        self.start()
        self.cluster.client("train", table, *QUICK, "--model", "orders")
        self.lake.put("scores/old/part-0.csv", b"mine")
        for at in ("", None):
            self.assert_fails("no objects below it", "train", self.lake.url("nothing/"), at=at, code=6)
            self.assert_fails("no such object", "describe", self.lake.url("orders/none.csv"), at=at, code=6)
        self.assert_fails("denied access", "train", table, at="", code=5, AWS_SECRET_ACCESS_KEY="wrong")
        self.assert_fails("already exists", "job", "submit", "predict", "--model", "orders@1", "--data", table,
                          "--output", self.lake.url("scores/old/"))
        self.assert_fails("already exists", "predict", "orders.safetensors", table, "--output", self.lake.url("scores/old/"))
        self.assertEqual([part.size for part in self.lake.objects("scores")], [4])


class OnSeaweedFS(AnyService, BucketCase):
    service = SeaweedFS


class OnMinIO(AnyService, BucketCase):
    def test_a_node_that_cannot_reach_the_store_is_relayed(self):
        table = self.add_table(rows=20_000)
        self.start("--blobs", self.lake.url("store"), nodes=0)
        self.cluster.add_node(**SETTINGS, task_delay=None, http_proxy=f"http://{HOST}:{self.cluster.reserve_port()}", no_proxy="")
        self.assertEqual(self.cluster.client("train", table, *ROUNDS)["parameters_sha256"],
                         self.local("train", "orders", *ROUNDS)["parameters_sha256"])
        listed = self.cluster.run("gradmill", "node", "list", "--coordinator", self.cluster.addresses).stdout
        self.assertIn("the coordinator relays its data: " + self.s3.environment["AWS_ENDPOINT_URL"], listed)

    def test_nodes_sum_the_updates_of_explicit_rounds(self):
        for part in range(2):  # Each file is a shard, and nodes sum the updates of four or more.
            write_like_spark(orders(200, seed=part), self.directory / "orders" / f"region={part}")
        job = ["train", "orders", "--label", "late", "--rounds", 6, "--epochs", 1, "--hidden", "900,900", "--optimizer", "gd",
               "--learning-rate", 1e-6]
        self.start("--blobs", self.lake.url("store"))
        self.assertEqual(self.cluster.client(*job)["parameters_sha256"], self.local(*job)["parameters_sha256"])
        self.assertLess(self.relayed_bytes(), 900 * 900 * 4, "no weights or updates were relayed")

    def test_mixed_formats_lakehouse_tables_and_outputs_inside_the_input(self):
        self.start(nodes=1)
        rows = orders(60).to_pandas()
        text, parquet = rows.to_csv(index=False).encode(), rows.to_parquet()
        for name, content in {"scores/in/1.csv": text, "scores/in/1.csv.gz": gzip.compress(text), "scores/in/000002_0": parquet,
                              "scores/in/old/0.csv": text, "delta/day=1/0.parquet": parquet, "delta/_delta_log/0.json": b"{}",
                              "hudi/day=1/0.parquet": parquet, "hudi/.hoodie/hoodie.properties": b"a=b"}.items():
            self.lake.put(name, content)
        url = self.lake.url("scores/in/")
        self.assertEqual(self.local("describe", url)["rows"], 120)
        self.cluster.client("train", url, *QUICK, "--model", "m")
        predict = ["job", "submit", "predict", "--model", "m@1", "--data", url, "--output"]
        self.assert_fails("inside the input", *predict, url + "out/")
        self.assert_fails(f"{url}old/", *predict, self.lake.url("scores/out/"), code=0)
        for path in "delta", "delta/day=1/", "hudi/", "hudi/day=1":
            for command in "describe", "train":
                self.assert_fails("export its current rows", command, self.lake.url(path))

    def test_two_jobs_cannot_write_to_one_prefix(self):
        table = self.add_table(rows=200)
        self.start()
        self.cluster.client("train", table, *QUICK, "--model", "orders")
        for node in self.cluster.nodes:
            node.kill()
        predict = ["job", "submit", "predict", "--model", "orders@1", "--data", table, "--no-wait", "--output"]
        first = self.cluster.client(*predict, self.lake.url("scores/1"))["job_id"]
        self.assert_fails(f"job '{first}' writes to", *predict, self.lake.url("scores/1/"))
        self.lake.put("scores/1/other.csv", b"x")
        self.cluster.nodes[0].start()
        self.assert_fails("already exists", "job", "follow", first)
        self.assertEqual(len(self.lake.objects("scores")), 1)

    def test_a_cluster_uses_only_allowed_prefixes_and_audits_them(self):
        table = self.add_table(rows=200)
        self.start("--blobs", self.lake.url("store"))
        self.cluster.client("user", "add", "ada", "--role", "admin", stdin="a long password\n")
        self.cluster.client("train", table, *QUICK, "--model", "orders")
        predict = ["job", "submit", "predict", "--model", "orders@1", "--data", table, "--output"]
        self.cluster.client(*predict, self.lake.url("scores/1/"))
        self.assert_fails("--allow-read", "train", self.lake.url().rstrip("/") + "2/orders", code=5)
        self.assert_fails("--allow-write", *predict, self.lake.url("scores2/"), code=5)
        self.assert_fails("'..'", *predict, self.lake.url("scores/../orders2/"))
        for path in ("store/", ""):
            self.assert_fails("the cluster's own store", "train", self.lake.url(path), code=5)
        connection = http.client.HTTPConnection(HOST, self.coordinator.http_port)
        self.addCleanup(connection.close)
        connection.request("POST", "/api/v1/session", json.dumps({"name": "ada", "password": "a long password"}),
                           {"Content-Type": "application/json"})
        session = connection.getresponse()
        session.read()
        connection.request("GET", "/api/v1/audit", headers={"Cookie": session.getheader("Set-Cookie").split(";")[0]})
        audit = connection.getresponse().read().decode()
        self.assertIn(f"reads {table.rstrip('/')} writes {self.lake.url('scores/1/')}", audit)

    def test_the_other_commands_and_the_http_api_read_buckets(self):
        table = self.add_table(rows=400)
        self.start()
        status, job = self.post("jobs", {"data_id": table, "label": "late", "hidden": [8], "epochs": 1})
        self.assertEqual(status, 200, job)
        self.cluster.client("job", "follow", job["job_id"])
        metrics = self.cluster.client("evaluate", "orders", "orders")["models"][0]["metrics"]
        for run in (self.cluster.client, self.without_credentials):
            self.assertEqual(run("evaluate", "orders", table)["models"][0]["metrics"], metrics)
        self.assertEqual(self.post("evaluations", {"data_id": table, "models": ["orders"]})[1]["models"][0]["metrics"], metrics)
        columns = self.local("describe", "orders", "--label", "late")["columns"]
        self.assertEqual(self.local("describe", table, "--label", "late")["columns"], columns)
        described = self.post(f"data/{urllib.parse.quote(table, safe='')}:describe", {"label": "late"})[1]
        self.assertEqual(described["schema"]["columns"], columns)
        job = self.post("jobs:predict", {"data_id": table, "model": "orders", "output": self.lake.url("scores/a.csv")})[1]
        self.cluster.client("job", "follow", job["job_id"])
        self.assertEqual(self.lake.read("scores/a.csv", "csv").num_rows, 400)
        self.cluster.client("job", "submit", "predict", "--model", "orders@1", "--data", "orders", "--output", self.lake.url("scores/b"))
        self.assertEqual(self.lake.read("scores/b", "csv"), self.lake.read("scores/a.csv", "csv"))

    def test_only_the_client_fetches_web_addresses(self):
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=self.directory)
        web = self.enterContext(http.server.ThreadingHTTPServer((HOST, 0), handler))
        threading.Thread(target=web.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(web.shutdown)
        pyarrow.csv.write_csv(orders(200), self.directory / "orders.csv")
        url = f"http://{HOST}:{web.server_port}/orders.csv"
        self.start(nodes=1)
        result = self.cluster.client("train", url + "?token=hunter2", *QUICK)
        self.assertEqual(result["parameters_sha256"], self.local("train", "orders.csv", *QUICK)["parameters_sha256"])
        self.assertNotIn("hunter2", json.dumps(result))
        self.assert_fails(f"{url}.gz: cannot be downloaded", "describe", url + ".gz?token=hunter2", code=6)
        status, refusal = self.post("jobs", {"data_id": url})
        self.assertEqual(status, 400)
        self.assertIn("does not fetch web addresses", refusal["detail"])

    def test_credentials_come_from_a_profile_and_the_region_is_corrected(self):
        table, settings = self.add_table(rows=200), self.s3.environment
        (self.directory / "keys").write_text(json.dumps(
            {"Version": 1, "AccessKeyId": settings["AWS_ACCESS_KEY_ID"], "SecretAccessKey": settings["AWS_SECRET_ACCESS_KEY"]}))
        (self.directory / "config").write_text(
            f"[profile lake]\nregion = ap-south-1\nendpoint_url = {settings['AWS_ENDPOINT_URL']}\n"
            f"credential_process = cat {self.directory / 'keys'}\n")
        self.cluster.environment |= NO_CREDENTIALS | {"AWS_CONFIG_FILE": str(self.directory / "config")}
        self.start("--s3-profile", "lake")
        self.assertEqual(self.cluster.client("train", table, *QUICK)["parameters_sha256"],
                         self.local("train", "orders", *QUICK)["parameters_sha256"])


class ManyObjects(BucketCase):
    service = SeaweedFS  # It stores and serves small objects several times as fast as MinIO.

    def test_a_hundred_thousand_small_objects(self):
        self.cluster.command_timeout = 800

        def put(number):
            path = self.lake.url(f"tiny/{number}.csv").replace("s3://", "/buckets/")
            content = f"x,late\n{number % 97},{'yes' if number % 97 > 40 else 'no'}\n"
            self.assertEqual(http_request(self.s3.filer_port, path, "PUT", content.encode())[0], 201)

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(put, range(100_000)))
        self.start()
        result = self.cluster.client("train", self.lake.url("tiny/"), *QUICK)
        self.assertEqual(result["table"]["rows"], 100_000)
