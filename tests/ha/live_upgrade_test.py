"""Upgrades running clusters of version 0.3 by the steps of docs/how-to/maintain.md."""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest.mock

from account import Account
from harness import BIN, Deployment, training
from https_client import HttpsClient
from servers import PostgreSQL, wait_until
from servers.process import ROOT

PREVIOUS = pathlib.Path(os.environ.get("GRADMILL_PREVIOUS_BIN", ROOT / "build/previous/bin"))
DATA = ROOT / "tests/data/models-0.3"
ROWS = 300


class Contents:
    """Fills a cluster of the previous version, and checks it later. `client` returns the JSON output of a command."""

    def __init__(self, test, client, directory):
        self.test, self.client, self.directory = test, client, directory
        (directory / "rows.csv").write_text("".join(f"{n / 150:.3f},0.5\n" for n in range(ROWS)))
        for version in (1, 2):
            client("file", "put", f"data/train_{version}.txt", "table.csv")
            client("train", "store:table.csv", "--members", 2, "--model", "table", "--id", f"ensemble-{version}")
        client("model", "promote", "table@2", "--force")
        client("model", "promote", "table@1", "--alias", "stable", "--force")
        client("model", "import", DATA / "images-head.safetensors", "--model", "images")
        self.weights = client(*training(3), "--id", "rounds")["parameters_sha256"]
        self.long_weights = client(*training(1000))["parameters_sha256"]
        prediction = ["job", "submit", "predict", "--model", "table", "--data", "rows.csv"]
        client(*prediction, "--id", "finished-prediction")
        self.finished = self.finished_work()

        client("fault", "set", "all", "--delay-ms", 1000)  # Keeps the next jobs unfinished until the nodes restart.
        for state in ("paused", "running"):
            client("job", "submit", "train", "--data", *training(1000)[1:], "--id", f"{state}-training", "--no-wait")
            client(*prediction, "--batch-size", 1, "--id", f"{state}-prediction", "--no-wait")
            for job, progress in ((f"{state}-training", "round"), (f"{state}-prediction", "rows_done")):
                wait_until(lambda: client("job", "show", job)[progress], f"the progress of {job}")
                if state == "paused":
                    client("job", "pause", job)

    def labels(self, job):
        return [row["label"] for row in self.client("job", "output", job)["predictions"]]

    def finished_work(self):
        found = {"labels": self.labels("finished-prediction")}
        for file in self.directory.glob("*.safetensors"):  # A bare name would mean that file.
            file.unlink()
        for model in ("table", "table@stable", "data@2"):
            response = self.client("predict", model, "rows.csv")
            found[model] = response["version"], response["predictions"]
        for job in ("ensemble-1", "ensemble-2", "rounds"):
            found[job] = self.client("job", "show", job)["parameters_sha256"]
        for file in ("table.csv@1", "table.csv@2"):
            self.client("file", "get", file, "copy")
            found[file] = (self.directory / "copy").read_text()
            (self.directory / "copy").unlink()
        return found

    def check_upgraded(self):
        client, expect = self.client, self.test.assertEqual
        expect(self.finished_work(), self.finished)
        expect(client("job", "show", "paused-prediction")["state"], "paused")
        client("job", "resume", "paused-prediction")
        client("job", "resume", "paused-training")
        client("gc")
        expect(self.finished_work(), self.finished)
        for state in ("paused", "running"):
            expect(self.labels(f"{state}-prediction"), self.finished["labels"])
            expect(client("job", "follow", f"{state}-training")["parameters_sha256"], self.long_weights)
        expect([row["label"] for row in client("predict", "images", DATA / "images")["predictions"]], ["blue", "green", "red"])
        expect(client(*training(3))["parameters_sha256"], self.weights)
        client("model", "rollback", "table")
        expect(client("predict", "table@champion", "rows.csv")["version"], 1)


class LiveUpgrade(unittest.TestCase):
    def setUp(self):
        self.installed = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "bin")
        self.enterContext(unittest.mock.patch.dict(
            os.environ, GRADMILL_NODE_ENABLE_FAULT_INJECTION="true", GRADMILL_COORDINATOR_ENABLE_FAULT_INJECTION="true",
            GRADMILL_PYTHON=sys.executable, PYTHONPATH=str(ROOT / "python"), PYTHONDONTWRITEBYTECODE="1"))
        self.install(PREVIOUS)

    def install(self, programs):
        """Running processes keep their version until they restart."""
        self.installed.unlink(missing_ok=True)
        self.installed.symlink_to(programs.resolve(strict=True))

    def test_up_with_a_joined_node_and_logins(self):
        head, worker, laptop = (self.enterContext(Account(self.installed)) for _ in range(3))
        state = head.directory / "home/gradmill"
        up = head.up(ports=("--port", head.reserve_port(), "--http", head.reserve_port()))
        self.addCleanup(lambda: print(up.log()))
        api = HttpsClient(head, up)
        join = ["join", up.address, "--name", "box2", "--slots", 1, *worker.loopback_options()]
        worker.start(*join, "--token", up.join[-1]).stop()
        node = worker.start(*join)
        ada = {"name": "ada", "password": "password of ada"}
        api.post("/api/v1/users", ada | {"role": "operator"})
        laptop.gradmill("login", up.address, "--token", head.query("token", "create", "--user", "ada")["token"])
        contents = Contents(self, head.query, head.directory)

        head.gradmill("backup", "before.backup", "--state-dir", state)
        self.assertEqual(head.query("job", "show", "running-prediction")["state"], "running")
        up.stop()
        self.install(BIN)
        up.start()
        self.assertIn("protocol", laptop.run(PREVIOUS / "gradmill", "job", "list").stderr)
        self.assertNotIn("box2", head.live_nodes())
        node.stop()
        node.start()
        wait_until(lambda: head.live_nodes().keys() == {"local-1", "box2"}, "both nodes")
        contents.check_upgraded()
        self.assertEqual(laptop.query(*training(3), "--node", "box2")["parameters_sha256"], contents.weights)
        laptop.gradmill("user", "delete", "ada", code=5)
        self.assertEqual(api.post("/api/v1/session", ada)["role"], "operator")
        self.assertIn(b"table.csv", api.request("GET", "/api/v1/audit?limit=1000"))

        up.stop()
        node.stop()
        self.install(PREVIOUS)
        self.assertIn("schema version", head.run("coordinator", 0, "random").stderr)
        shutil.move(state, head.directory / "upgraded")
        head.gradmill("restore", "before.backup", "--state-dir", state)
        up.start()
        node.start()
        self.assertEqual(contents.finished_work(), contents.finished)
        self.assertEqual(head.query("job", "show", "paused-training")["state"], "paused")

    def test_postgresql_with_a_standby(self):
        postgresql = self.enterContext(PostgreSQL())
        cluster = self.enterContext(Deployment(self.installed))
        self.addCleanup(lambda: print(cluster.logs()))
        leader, standby = cluster.add_coordinators(postgresql, 2)
        cluster.add_node(task_delay=None)
        cluster.wait_for_nodes()
        contents = Contents(self, cluster.client, cluster.directory)

        standby.stop()
        self.install(BIN)
        for server in (leader, *cluster.nodes, standby):
            server.stop()
            server.start()
        leader.kill()  # The standby must load the migrated store too.
        cluster.leader(other_than=leader)
        cluster.wait_for_nodes()
        contents.check_upgraded()
