"""A node that corrupts its results changes no model and no prediction.

tests/corruption has the sweep of every kind of corruption over every operation.
"""

import unittest

import pyarrow.csv
from harness import Deployment
from lake import ROUNDS, SETTINGS, Lake, orders
from servers import MinIO


class CorruptingNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(MinIO())

    def check(self, *coordinator_options):
        cluster = self.enterContext(Deployment(environment=self.store.environment | SETTINGS))
        self.addCleanup(lambda: print(cluster.logs()))  # Shown if the test fails.
        lake = Lake(self.store)
        pyarrow.csv.write_csv(orders(8000), cluster.directory / "orders.csv")
        pyarrow.csv.write_csv(orders(20, seed=2), cluster.directory / "new.csv")
        lake.put("orders.csv", (cluster.directory / "orders.csv").read_bytes())
        expected = cluster.client(
            "train", "orders.csv", *ROUNDS, "--output", "a.safetensors", at=""
        )
        predictions = cluster.client("predict", "a.safetensors", "new.csv", at="")["predictions"]

        cluster.add_coordinator(
            "--state-dir",
            "state",
            "--blobs",
            lake.url("store"),
            "--allow-read",
            lake.url("orders.csv"),
            *coordinator_options,
        )
        for _ in range(2):
            cluster.add_node(
                **SETTINGS, task_delay=None, slots=1, options=["--enable-fault-injection"]
            )
        cluster.wait_for_nodes()

        def corrupted():
            servers = {row["server"]: row for row in cluster.client("fault", "list")}
            return servers[faulty]["injected"]["corrupt"]

        # Online predictions stay on one node, and avoid a node whose circuit breaker is open.
        cluster.client("model", "import", "a.safetensors", "--model", "online")
        nodes = [node["node"] for node in cluster.client("node", "list")]
        for faulty in nodes:
            cluster.client("fault", "set", faulty, "--corrupt", 1)
            for _ in range(3):
                online = cluster.client("predict", "online@1", "new.csv")
                self.assertEqual(online["predictions"], predictions)
            in_predictions = corrupted()
            cluster.client("fault", "clear", faulty)
            if in_predictions:
                break
        self.assertGreater(in_predictions, 0)

        (faulty,) = set(nodes) - {faulty}
        cluster.client("fault", "set", faulty, "--corrupt", 0.5)
        job = cluster.client("train", lake.url("orders.csv"), *ROUNDS)
        self.assertEqual(job["parameters_sha256"], expected["parameters_sha256"])
        self.assertGreater(corrupted(), 0)

    def test_direct_transfers(self):
        self.check()

    def test_relayed_transfers(self):
        self.check("--relay-transfers")
