"""Retries, retention, CSV responses and resource limits of the HTTP API."""

import concurrent.futures
import csv
import json
import select
import struct
import subprocess
import time
import zlib

from cluster import BIN, PASSWORD, ROW, Case, eventually, fruit


class Submissions(Case):
    def test_submission_without_an_id_creates_one_job_on_a_slow_disk(self):
        self.start(nodes=0)
        data = self.upload()
        stall = "CREATE TRIGGER stall BEFORE INSERT ON jobs BEGIN SELECT raise(FAIL, 'stalled'); END"
        self.sql(stall)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            nameless = pool.submit(self.ok, "POST jobs", {"data_id": data})
            eventually(lambda: self.ok("GET jobs")["jobs"])
            self.assertFalse(concurrent.futures.wait([nameless], timeout=3).done)
            self.sql("DROP TRIGGER stall")
        self.sql(stall)
        for _ in range(2):
            self.refused(503, "not durable yet", "POST jobs", {"data_id": data, "job_id": "mine"})
        self.sql("DROP TRIGGER stall")
        self.ok("POST jobs", {"data_id": data, "job_id": "mine"})
        self.assertCountEqual([job["job_id"] for job in self.ok("GET jobs")["jobs"]], ["mine", nameless.result()["job_id"]])

    def test_jobs_whose_data_exceeds_the_cache_run_together(self):
        self.start("--cache-size", "1kB")
        for job, rows in ("a", 500), ("b", 501):
            self.ok("POST jobs", {"data_id": self.upload(fruit(rows)), "job_id": job, "preset": "fast"})
        eventually(lambda: [job["state"] for job in self.ok("GET jobs")["jobs"]] == ["succeeded"] * 2)

    def test_call_id_deduplicates_only_identical_requests(self):
        self.start(nodes=0)
        for job in "ab":
            self.ok("POST jobs", {"data_id": self.upload(), "job_id": job})
        for change, state in ("a:pause", "paused"), ("a:resume", "running"), ("a:pause", "running"), ("b:cancel", "cancelled"):
            self.ok("POST jobs/" + change, {"call_id": "1"})
            eventually(lambda: self.ok("GET jobs/" + change[0])["state"] == state, 20)

    def test_call_id_prevents_rerunning_a_deleted_job(self):
        self.start(nodes=0)
        request = {"data_id": self.upload(), "call_id": "1"}
        job = self.ok("POST jobs", request)["job_id"]
        self.ok(f"POST jobs/{job}:cancel", {})
        eventually(lambda: self.ask(f"DELETE jobs/{job}").status == 200)
        self.assertEqual(self.ok("POST jobs", request)["job_id"], job)
        self.ok("DELETE data/" + request["data_id"])
        self.assertEqual(self.ok("POST jobs", request)["job_id"], job)
        self.assertEqual(self.ok("GET jobs")["jobs"], [])

    def test_csv_responses_have_their_own_size_limit(self):
        self.start()
        labels = "".join(f"{n % 100},{'x' * 100}{n % 100}\n" for n in range(1000))
        self.ok("POST jobs", {"data_id": self.upload(f"a,b\n{labels}".encode()), "job_id": "j", "model": "m", "preset": "fast"})
        eventually(lambda: self.ok("GET jobs/j")["state"] == "succeeded", 120)
        for accepted, status in ("text/csv", 200), ("application/json", 413):
            headers = {"Content-Type": "text/csv", "Accept": accepted}
            self.assertEqual(self.ask("POST predictions?model=m", b"a\n" + b"1\n" * 6000, headers).status, status)

    def test_short_jobs_leave_a_running_task_in_the_timeline(self):
        self.start(nodes=2)
        table = self.folder / "few.csv"
        table.write_bytes(fruit(60))
        train = ("job", "submit", "train", "--data", table, "--hidden", "4", "--rounds", "1", "--learning-rate", "0.00001", "--min-loss-change", "0")
        self.client(*train, "--epochs", "99999999", "--id", "long", "--no-wait")
        eventually(lambda: self.ok("GET timeline?job_id=long")["spans"])
        for _ in range(65):
            self.client(*train, "--epochs", "1")
        self.assertTrue(self.ok("GET timeline?job_id=long")["spans"])

    def test_logistic_models_have_two_classes_when_imported_or_local(self):
        self.start()
        shapes = {"layers.0.weight": ([1, 1], 0), "layers.0.bias": ([1], 4), "layers.1.weight": ([1, 1], 8), "layers.1.bias": ([1], 12)}
        head = json.dumps({"__metadata__": {"activation": "relu"}, **{
            name: {"dtype": "F32", "shape": shape, "data_offsets": [at, at + 4]} for name, (shape, at) in shapes.items()}}).encode()
        file = struct.pack("<Q", len(head)) + head + struct.pack("<4f", 1, 0, 1, -2)
        (self.folder / "file.safetensors").write_bytes(file)
        for _ in range(2):
            self.ok("POST models?model=web", file, {"Content-Type": "application/octet-stream"})
        self.assertEqual(len(self.ok("GET models/web/versions")["models"]), 1)
        for model in "web", "file.safetensors":
            self.assertEqual([self.client("predict", model, "--row", row)["predictions"][0]["class"] for row in "05"], [0, 1])

    def test_fetched_flag_survives_model_deletion_and_restart(self):
        self.start()
        self.train(job_id="first", model="kept")
        self.finish(self.ok("POST jobs:predict", {"model": "kept", "data_id": self.upload(), "job_id": "unfetched"})["job_id"])
        self.train(job_id="last")
        self.ok("DELETE models/fruit")
        self.crash_and_start()
        self.client("gc", "--keep-jobs", "0")
        self.assertEqual([job["job_id"] for job in self.ok("GET jobs")["jobs"]], ["unfetched", "first"])

    def test_a_signal_at_any_moment_does_not_crash_the_client(self):
        self.start(nodes=0)
        words = [BIN / "gradmill", "job", "list", "--coordinator", self.address]
        for _ in range(300):
            with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as client:
                client.stdout.read(1)  # It ends a moment after its output.
                client.terminate()
                said = client.communicate(timeout=60)[1]
                self.assertIn(client.returncode, (0, 130, -15), said)

    def test_importing_a_copy_repairs_a_corrupt_version(self):
        self.start()
        self.train()
        self.client("model", "export", "fruit", "--output", "copy.safetensors")
        self.kill(self.coordinator)
        self.corrupt_blobs_of("model/fruit")
        self.start(nodes=0)
        self.assertIn("import a copy", self.client("model", "export", "fruit", "--output", "x.safetensors", code=1))
        self.assertEqual(self.client("model", "import", "copy.safetensors", "--model", "fruit")["version"], 1)
        self.crash_and_start()
        self.client("model", "export", "fruit", "--output", "x.safetensors")
        self.assertEqual(*[(self.folder / f"{name}.safetensors").read_bytes() for name in ("x", "copy")])

    def test_unpaired_surrogates_are_replaced(self):
        self.start()
        self.train()
        notes = ["\ud83d", "\ude00\ud83d", "\ud83d\ud83d\ude00", "\\ud83d"]
        said = self.ok("POST predictions", {"model": "fruit", "rows": [{**ROW, "note": note} for note in notes]})
        self.assertEqual(said, self.ok("POST predictions", {"model": "fruit", "rows": [ROW] * 4}))
        self.refused(400, "'a\U0001f600\ufffd\\", "POST predictions", {"a\U0001f600\ud83d\\ud83d": 1})

    def test_only_the_last_page_of_predictions_is_short(self):
        self.start()
        self.train()
        self.ok("POST models/fruit@1:promote", {"alias_name": "prod"})
        request = {"job_id": "p", "data_id": self.upload(fruit(30000)), "model": "fruit@prod"}
        self.finish(self.ok("POST jobs:predict", request)["job_id"])
        pages = [self.ok(f"GET jobs/p/predictions?first_row={row}&rows_max=7000") for row in range(0, 30000, 7000)]
        self.assertEqual([(len(page["predictions"]), page["next_row"]) for page in pages],
                         [(7000, 7000 * n) for n in range(1, 5)] + [(2000, None)])
        self.train(seed=2)
        self.ok("POST models/fruit@2:promote", {"alias_name": "prod", "force": True})
        self.crash_and_start()
        self.ok("POST jobs:predict", request)  # The same job, though its alias has moved.
        self.ok("POST models/fruit@2:promote", {"alias_name": "staging"})
        self.refused(400, "'p'", "POST jobs:predict", {**request, "model": "fruit@staging"})
        self.ok("POST jobs:predict", {**request, "model": "fruit"})  # That is the same version.
        self.refused(404, "nonesuch", "POST jobs:predict", {**request, "model": "fruit@nonesuch"})

    def test_a_table_with_none_of_the_columns_is_refused(self):
        self.start()
        self.train()
        for accept in "text/csv", "application/json":
            self.refused(400, "no column 'weight'", "POST predictions?model=fruit",
                         fruit(3).replace(b"weight,colour,picked,price", b"mass,hue,day,cost"),
                         {"Content-Type": "text/csv", "Accept": accept})

    def test_a_model_without_a_champion_is_not_served_by_name(self):
        self.start()
        self.assertEqual(self.train(data_id=self.upload(b"weight,y\n" + b"1,a\n1,b\n2,a\n2,b\n" * 50))["champion"], 0)
        self.refused(404, "model promote fruit@1", "POST predictions", {"model": "fruit", "rows": [ROW]})
        self.refused(404, "no champion", "POST jobs:predict", {"model": "fruit", "data_id": self.upload()})
        tensors = {"inputs": [{"name": "features", "shape": [1, 1], "datatype": "FP32", "data": [1]}]}
        self.refused(404, "no champion", "POST /v2/models/fruit/infer", tensors)
        self.assertNotIn("parameters", self.ok("POST /v2/models/fruit/versions/1/infer", tensors))

    def test_the_statistics_of_all_models_are_there_while_some_are_deleted(self):
        self.start()
        self.train()
        file, names = self.ok("GET models/fruit/file"), [f"m{n}" for n in range(150, 0, -1)]
        for name in names:
            self.ok(f"POST models?model={name}", file, {"Content-Type": "application/octet-stream"})
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            deleted = pool.submit(lambda: [self.ok(f"DELETE models/{name}") for name in names])
            while not deleted.done():
                self.ok("GET /v2/models/stats")
            deleted.result()

    def test_csv_responses_escape_control_characters(self):
        self.start()
        self.train(data_id=self.upload(("weight,y\x1b[1m\n" + "1,a\u202e\n2,b\n" * 9).encode()))
        answer = self.ok("POST predictions?model=fruit", b"# id,weight\n7,1\n8,2\n\x1a", {"Content-Type": "text/csv", "Accept": "text/csv"})
        self.assertRegex(answer.decode(), "^\ufeffid,weight,predicted y[ -~]+\r\n7,1,a[ -~]+\r\n8,2,b,")

    def test_metrics_escape_bidirectional_marks(self):
        self.start()
        self.train()
        self.ok("POST models?model=a%D8%9Cb", self.ok("GET models/fruit/file"), {"Content-Type": "application/octet-stream"})
        self.ok("POST predictions?model=a%D8%9Cb", {"rows": [ROW]})
        self.assertIn(rb'model="a\\u061cb"', self.ok("GET /metrics"))

    def test_csv_responses_number_unnamed_columns(self):
        self.start()
        self.train(data_id=self.upload(("1,5,a\n2,6,b\n" * 9).encode()))
        answer = self.ok("POST predictions?model=fruit", b"1,5\n2,6\n", {"Content-Type": "text/csv", "Accept": "text/csv"})
        self.assertRegex(answer.decode(), "^\ufeffcolumn 1,column 2,predicted label,probability\r\n1,5,a,")

    def test_csv_predictions_stay_aligned_when_lines_are_skipped(self):
        self.start()
        self.train(data_id=self.upload(("weight,y\n" + "1,a\n2,b\n" * 9).encode()))
        for table in ('weight\n1\n2\n1\n2\n""\n1\n', "# id,weight\n7,1\n8,2\n9,1\n6,2\n# anew, in May\n5,1\n",
                      "id,weight\n7,1\n8,2\nid,weight\n9,1\n6,2\n5,1\n", "id,weight\n7,1\n8,2\n# x\n9,1\n6,2\n5,1\n"):
            answer = self.ask("POST predictions?model=fruit", table.encode(), {"Content-Type": "text/csv", "Accept": "text/csv"})
            rows = csv.DictReader(answer.body.decode("utf-8-sig").splitlines())
            self.assertEqual([row["weight"] + row["predicted y"] for row in rows if row["weight"]], ["1a", "2b", "1a", "2b", "1a"])
        self.assertIn("comment lines, first at line 4", answer.headers.get_all("Gradmill-Warning")[-1])

    def test_only_acknowledged_predictions_expire_early(self):
        self.start()
        self.ok("DELETE jobs/" + self.train()["job_id"])
        for job in ("unread", "seen", "lost", "by-http", "by-client"):
            self.finish(self.ok("POST jobs:predict", {"job_id": job, "data_id": self.upload(), "model": "fruit"})["job_id"])
        self.ok("GET jobs/seen/predictions?first_row=50")
        with open("/dev/full", "w") as full:
            subprocess.run([BIN / "gradmill", "job", "output", "lost", "--coordinator", self.address], stdout=full, stderr=full, timeout=60)
        self.ok("GET jobs/by-http/predictions?first_row=60&acknowledge")
        self.client("job", "output", "by-client")
        self.client("gc", "--keep-jobs", "0")
        self.assertCountEqual([job["job_id"] for job in self.ok("GET jobs")["jobs"]], ["unread", "seen", "lost"])

    def test_weights_count_as_fetched_once_they_are_written(self):
        self.start()
        (self.folder / "few.csv").write_bytes(fruit())
        for seed, job in enumerate(("unread", "lost", "kept")):  # Cancelled jobs register no model.
            self.client(*f"job submit train --data few.csv --hidden 64 --rounds 100000 --epochs 10 --learning-rate 0.00001 --seed {seed} --id {job} --no-wait".split())
            eventually(lambda: self.ok(f"GET jobs/{job}")["round"] > 0)
            self.client("job", "cancel", job)
        lost = subprocess.run(["prlimit", "--fsize=1000", BIN / "gradmill", "job", "output", "lost", "--output", "lost.safetensors",
                               "--coordinator", self.address], cwd=self.folder, capture_output=True, text=True, timeout=60)
        self.assertIn("too large", lost.stderr)
        self.client("job", "output", "kept", "--output", "kept.safetensors")
        self.client("gc", "--keep-jobs", "0")
        self.assertCountEqual([job["job_id"] for job in self.ok("GET jobs")["jobs"]], ["unread", "lost"])

    def test_a_node_by_two_names_counts_once(self):
        self.start()
        self.ask("POST nodes", {"node": self.node.address.replace("127.0.0.1", "localhost")})
        eventually(lambda: "left" in [node["state"] for node in self.ok("GET nodes")["nodes"]], 20)
        self.assertEqual(sum(self.ok("GET coordinator")["nodes"].values()), 1)
        self.node.was_killed = True
        self.node.kill()
        eventually(lambda: all(node["heartbeats_missed"] for node in self.ok("GET nodes")["nodes"]), 20)
        self.assertEqual(sum(self.ok("GET coordinator")["nodes"].values()), 1)
        self.assertEqual(self.ok("GET /metrics").count(b"\ngradmill_node_up{"), 1)

    def test_a_node_that_worked_by_two_names_is_one_in_the_reports_of_a_job(self):
        self.start()
        (self.folder / "few.csv").write_bytes(fruit())
        self.client("job", "submit", "train", "--data", "few.csv", "--hidden", "4", "--rounds", "100000", "--epochs", "100",
                    "--learning-rate", "0.00001", "--id", "j", "--no-wait")
        eventually(lambda: self.ok("GET jobs/j")["round"] > 0)
        self.client("node", "leave", self.node.address)
        self.client("job", "pause", "j")
        before = self.ok("GET jobs/j")["round"]
        name = self.node.address.replace("127.0.0.1", "localhost")
        self.client("node", "join", name)
        self.client("job", "resume", "j")
        eventually(lambda: self.ok("GET jobs/j")["round"] > before)
        running = self.client("job", "show", "j", "--explain")
        self.client("job", "cancel", "j")
        for report in running, self.ok("GET jobs/j"), *(self.client("job", "show", "j", view) for view in ("--explain", "--profile")):
            self.assertNotIn(self.node.address, json.dumps(report))
            self.assertIn(name, json.dumps(report))

    def test_metrics_keep_recently_used_versions(self):
        self.start()
        self.train(data_id=self.upload(("weight,y\n" + "1,a\n2,b\n" * 9).encode()))
        start, key, rest = self.ok("GET models/fruit/file").partition(b'"checksum":"')
        for version in range(1, 70):
            if version > 1:
                edited = rest[8:-4] + struct.pack("<f", version)
                file = start + key + b"%08x" % zlib.crc32(edited) + edited
                self.ok("POST models?model=fruit", file, {"Content-Type": "application/octet-stream"})
            for asked in version, 1:
                self.ok("POST predictions", {"model": f"fruit@{asked}", "rows": [{"weight": 1}]})
        self.assertRegex(self.ok("GET /metrics").decode(), r'inference_requests_total{.*version="1".*} 70\n')


class Downloads(Case):
    REQUEST = b"GET /api/v1/models/fruit/file HTTP/1.0\r\nHost: localhost\r\n\r\n"

    def setUp(self):
        super().setUp()
        self.start()
        (self.folder / "fruit.csv").write_bytes(fruit(10))
        self.client(*"job submit train --data fruit.csv --rounds 1 --epochs 1 --hidden 3000,3000 --learning-rate 1e-9".split())
        self.client("model", "promote", "fruit@1", "--force")  # It has learned nothing.

    def test_stalled_downloads_do_not_block_others(self):
        for _ in range(12):  # If each kept its memory up to its deadline, the last would get 503.
            self.connect(self.REQUEST)
        self.ok("GET jobs")
        self.ok("GET models/fruit/file")

    def test_large_bodies_of_one_caller_leave_memory_for_another_one(self):
        self.ok("POST predictions", {"model": "fruit", "rows": [ROW]})
        body = json.dumps({"model": "fruit", "rows": [ROW] * 250}).encode().ljust(1 << 20)  # Each counts as 20 MB.
        peers = [self.connect(b"POST /api/v1/predictions HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                              b"Content-Length: %d\r\n\r\n" % len(body) + body) for _ in range(50)]
        select.select(peers, [], [])
        before = len(select.select(peers, [], [], 0)[0])
        self.ok("GET audit", source="127.0.0.2")
        self.assertLess(len(select.select(peers, [], [], 0)[0]) - before, 12)

    def test_long_requests_of_one_caller_leave_memory_for_the_largest_of_another_one(self):
        self.ok("POST predictions", {"model": "fruit", "rows": [ROW]})
        body = json.dumps({"model": "fruit", "rows": [ROW] * 8000}).encode().ljust(7 << 20)  # To parse each counts as 140 MB.
        head = b"POST /api/v1/predictions HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
        peers = [self.connect(head % len(body) + body) for _ in range(3)]
        eventually(lambda: b'queue_depth{model="fruit"} 0' not in self.ok("GET /metrics"))
        for source in "127.0.0.2", "127.0.0.1":  # And of his own, once they are parsed.
            self.ok("GET audit", source=source)
        self.ok("GET models/fruit/file", source="127.0.0.2")
        self.assertEqual(select.select(peers, [], [], 0)[0], [])

    def test_slow_steady_download_completes(self):
        with self.connect(self.REQUEST).makefile("rb") as stream:
            for _ in range(70):  # 160 kB a second, for longer than a deadline.
                stream.read(1 << 14)
                time.sleep(0.1)
            self.assertGreater(len(stream.read()), 34_000_000)

    def test_concurrent_slow_downloads_complete(self):
        whole = self.ok("GET models/fruit/file")
        begun = []

        def download(_):
            with self.connect(self.REQUEST).makefile("rb") as stream:
                parts = [stream.read(1)]
                begun.append(1)
                while part := stream.read(1 << 18):
                    parts.append(part)
                    time.sleep(0.1 if len(begun) < 3 else 0)  # 20 Mbit/s, as long as another one waits.
            return b"".join(parts).endswith(whole)

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            self.assertEqual(list(pool.map(download, range(3))), [True] * 3)


class Accounts(Case):
    def setUp(self):
        super().setUp()
        self.start(nodes=0)
        self.headers = self.add_user("admin")

    def test_concurrent_sign_ins_do_not_trigger_the_rate_limit(self):
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            list(pool.map(self.sign_in, ["admin"] * 12))
        self.refused(413, "8192", "POST session", {"name": "x" * 9000, "password": PASSWORD})

    def test_an_upload_that_is_held_back_does_not_outlive_its_user(self):
        peer = self.connect(f"POST /api/v1/data HTTP/1.1\r\nHost: localhost\r\nCookie: {self.add_user('operator')['Cookie']}\r\n"
                            f"Expect: 100-continue\r\nContent-Length: {len(fruit())}\r\n\r\n".encode())
        self.assertIn(b"100 Continue", peer.recv(99))
        self.ok("DELETE users/operator")
        peer.sendall(fruit())
        self.assertEqual(peer.recv(12), b"HTTP/1.1 401")

    def test_no_flood_of_refusals_hides_a_new_password(self):
        for _ in range(200):
            self.ask("DELETE jobs/none")
        self.ok("PUT session/password", {"old_password": PASSWORD, "password": PASSWORD + "s"})
        self.assertIn("changePassword", str(self.sql("SELECT content FROM audit")))
