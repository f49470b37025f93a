"""The claims of scripts/ha-cluster, tested on the same servers that it starts."""

import json
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import unittest

from servers import Cluster, wait_until
from servers.process import ROOT, run


class Case(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())
        self.s3, self.client = self.cluster.s3, self.cluster.client
        self.data = self.cluster.directory / "data"
        self.data.mkdir()
        draw = random.Random(1)
        for name in ("train_1", "train_2", "validate_1"):
            rows = [f"{draw.random() + n % 2:.3f},{draw.random():.3f},{n % 2}\n" for n in range(20)]
            (self.data / f"{name}.txt").write_text("".join(rows))

    def tearDown(self):
        logs = "".join(server.log() for server in self.cluster.coordinators)
        print(logs)  # Shown if the test fails.
        self.assertNotIn(self.s3.environment["AWS_SECRET_ACCESS_KEY"], logs)
        self.assertNotIn(self.cluster.database.password, logs)

    def training(self, rounds, *options):
        """The data and options of a job whose weights are too large to be stored inline in SQL."""
        return [str(self.data), "--rounds", str(rounds), "--epochs", "1", "--hidden", "300,300",
                "--optimizer", "sgd", "--learning-rate", "0.001",
                "--validate-every", str(rounds), *options]  # Otherwise an early round would be kept as the best.

    def object_count(self):
        return int(self.cluster.database.sql("SELECT count(*) FROM blobs WHERE object_key <> ''"))


class Replication(Case):
    def add_model(self, seed):
        """Trains a model, and returns its name and its exported file."""
        name, objects = f"model-{seed}", self.object_count()
        self.client("train", *self.training(2, "--seed", seed, "--model", name))
        self.assertGreater(self.object_count(), objects)
        return name, self.export(name)

    def add_file(self, name):
        """Stores a file of several chunks, and returns its content."""
        path = self.cluster.directory / name
        path.write_bytes(random.Random(name).randbytes(9 << 20))
        self.client("file", "put", path, name)
        return path.read_bytes()

    def servers_of(self, name):
        return {server["address"] for server in self.client("file", "where", name)["servers"]}

    def export(self, name):
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory, "model.safetensors")
            self.client("model", "export", f"{name}@1", "--output", path)
            return path.read_bytes()

    def assert_readable(self, models):
        """Restarts everything that has a cache first."""
        servers = (self.s3.gateway, *self.cluster.coordinators)
        for server in servers:
            server.kill()
        for server in servers:
            server.start()
        self.cluster.leader()
        for name, content in models:
            self.assertTrue(self.export(name) == content, name)

    def has_all_copies(self):
        return {len(holders) for holders in self.s3.replicas().values()} == {4}

    def test_writes_survive_one_loss_and_reads_survive_three(self):
        models = [self.add_model(1)]
        files = {"before": self.add_file("before")}
        wait_until(self.has_all_copies, "four copies")
        self.assertEqual(self.client("file", "where", "before")["copies"], 4)
        addresses = self.servers_of("before")
        for server in self.s3.volume_servers:
            listing = self.client("file", "ls", "--server", server.address)
            self.assertEqual(listing["count"], int(server.address in addresses))
        holders = min(self.s3.replicas().items())[1]
        holders[0].kill()
        models.append(self.add_model(2))
        files["after"] = self.add_file("after")
        holders[1].kill()
        holders[2].kill()
        self.assert_readable(models)
        running = {server.address for server in self.s3.volume_servers if server.is_running()}
        for name, content in files.items():
            self.client("file", "get", name, self.cluster.directory / "copy")
            self.assertTrue((self.cluster.directory / "copy").read_bytes() == content, name)
            wait_until(lambda: set() < self.servers_of(name) <= running, "only live servers to be listed")

    def test_scheduled_repair_restores_the_copies(self):
        models = [self.add_model(1)]
        holders = min(self.s3.replicas().items())[1]
        holders[0].kill()
        self.assertFalse(self.has_all_copies())
        wait_until(self.has_all_copies, "the repair", seconds=300)
        for server in holders:  # Only the copy that the repair made is left.
            server.kill()
        self.assert_readable(models)


class Outages(Case):
    def job(self):
        job = self.client("job", "show", "job")
        self.assertNotEqual(job["state"], "failed", job)
        return job

    def local_hash(self, training):
        return json.loads(run([self.cluster.programs / "gradmill", "train", *training, "--format", "json"],
                              cwd=self.cluster.directory, env={}))["parameters_sha256"]

    def wait_for_progress(self):
        before = self.job()["round"]
        wait_until(lambda: self.job()["round"] > before + 1, "further rounds")

    def wait_for_s3_error(self, coordinator):
        """Returns once an outage has outlasted the blob store's own retries."""
        start = len(coordinator.log())
        wait_until(lambda: "the S3 bucket" in coordinator.log()[start:], "a new S3 error in the log")

    def test_restarts_only_pause_a_job(self):
        training = self.training(300)
        expected = self.local_hash(training)
        self.assertNotEqual(expected, self.local_hash(self.training(299)), "the hash must cover every round")
        self.client("job", "submit", "train", "--data", *training, "--id", "job", "--no-wait")
        self.wait_for_progress()

        leader = self.cluster.leader()
        s3_servers = (self.s3.master, *self.s3.volume_servers, self.s3.gateway)
        for server in s3_servers:
            server.kill()
        self.wait_for_s3_error(leader)
        for server in s3_servers:
            server.start()
        self.wait_for_progress()

        self.cluster.database.server.kill()  # It also holds the index of S3.
        self.cluster.database.server.start()
        self.wait_for_progress()

        # The next leader must not mistake an unreachable checkpoint for a lost one.
        leader = self.cluster.leader()
        self.s3.gateway.kill()
        leader.kill()
        self.wait_for_s3_error(next(server for server in self.cluster.coordinators if server is not leader))
        self.s3.gateway.start()
        self.cluster.leader()
        self.wait_for_progress()

        self.assertEqual(self.client("job", "follow", "job")["parameters_sha256"], expected)


class Command(unittest.TestCase):
    def test_starts_a_cluster_and_leaves_nothing_after_ctrl_c(self):
        output = self.enterContext(tempfile.NamedTemporaryFile())
        printed = pathlib.Path(output.name).read_text
        process = self.enterContext(subprocess.Popen([sys.executable, "-B", ROOT / "scripts/ha-cluster"],
                                                     stdout=output, stderr=output, process_group=0))
        self.addCleanup(process.terminate)
        wait_until(lambda: "ready;" in printed() or process.poll() is not None, "the cluster", seconds=300)
        servers = re.findall(r"^\S+ +(\d+) +127\S+ +(.+)$", printed(), re.MULTILINE)
        self.assertEqual(len(servers), 12, printed())
        addresses = re.search(r"export GRADMILL_COORDINATOR=(\S+)", printed())[1]
        run([Cluster().programs / "gradmill", "job", "list", "--coordinator", addresses], timeout=120)

        os.killpg(process.pid, signal.SIGINT)
        self.assertEqual(process.wait(120), 130, printed())
        for pid, log in servers:
            self.assertRaises(ProcessLookupError, os.kill, int(pid), 0)
            self.assertFalse(pathlib.Path(log).parent.exists())
