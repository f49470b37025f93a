"""Resumable fits and named nodes, as users of the command line see them."""

import random
import unittest

from harness import Deployment, training
from servers import wait_until

# Its fits outlast any test.
LONG_ENSEMBLE = ["job", "submit", "train", "--data", "fruit.csv", "--target", "kind", "--members", 2,
                 "--epochs", 100_000, "--hidden", "256,256", "--id", "long", "--no-wait"]
SHORT_ENSEMBLE = ["train", "fruit.csv", "--target", "kind", "--members", 4, "--epochs", 5, "--hidden", 8,
                  "--id", "short"]


class Scheduling(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Deployment())
        self.addCleanup(lambda: print(self.cluster.logs()))  # Shown if the test fails.
        self.client = self.cluster.client
        draw = random.Random(1)
        rows = [f"{draw.gauss(n % 2, 0.5):.3f},{draw.random():.3f},{('fig', 'pear')[n % 2]}\n" for n in range(200)]
        (self.cluster.directory / "fruit.csv").write_text("size,hue,kind\n" + "".join(rows))
        self.cluster.add_coordinator()
        for name in "ab":
            self.cluster.add_node(task_delay=None, slots=1, options=["--name", name], wait=False)
        self.cluster.wait_for_nodes()

    def nodes(self):
        return {node["name"]: node for node in self.client("node", "list")}

    def running_fits(self):
        return [fit for fit in self.client("job", "show", "long")["fits"] if fit["node"] and fit["curve"]]

    def test_short_jobs_finish_while_an_ensemble_holds_every_slot(self):
        self.client(*LONG_ENSEMBLE)
        wait_until(lambda: len(self.running_fits()) == 2, "two learning curves")
        before = self.client("job", "show", "long")["progress"]
        expected = self.cluster.expected_hash(2)
        for priority in (1, 0):
            self.assertEqual(self.client(*training(2), "--priority", priority)["parameters_sha256"], expected)
        wait_until(lambda: len(self.running_fits()) == 2, "both fits to resume")
        wait_until(lambda: self.client("job", "show", "long")["progress"] > before, "more progress")

    def test_the_profile_of_an_ensemble_adds_up(self):
        job = self.client(*SHORT_ENSEMBLE, "--node", "a")
        profile = self.client("job", "show", "short", "--profile")
        self.assertEqual([fit["fit"] for fit in profile["fits"]], [1, 2, 3, 4])
        for fit in profile["fits"]:
            self.assertEqual([point["epoch"] for point in fit["curve"]], [1, 2, 3, 4, 5])
        self.assertTrue(0 < profile["compute"] + profile["transfer"] <= profile["seconds"] <= job["seconds"] + 0.002,
                        profile)

    def test_jobs_and_predictions_use_only_the_named_nodes(self):
        self.client(*SHORT_ENSEMBLE, "--node", "b")
        self.assertEqual(self.client("job", "show", "short")["node_filter"], ["b"])
        self.client("predict", "fruit@1", "fruit.csv", "--node", "b")
        batch_job = ["job", "submit", "predict", "--model", "fruit@1", "--data", "fruit.csv", "--batch-size", 20]
        self.client(*batch_job, "--node", self.nodes()["b"]["node"])
        wait_until(lambda: self.nodes()["b"]["models"] == ["fruit@1"], "the model in the node list")
        nodes = self.nodes()
        self.assertEqual((nodes["a"]["tasks"], nodes["a"]["models"], nodes["b"]["tasks"]), (0, [], 14))
        self.assertGreater(nodes["b"]["memory_bytes"], 1_000_000)

        for command in (training(1), ["predict", "fruit@1", "fruit.csv"], batch_job):
            done = self.cluster.run("gradmill", *command, "--node", "a,c", "--coordinator", self.cluster.addresses)
            self.assertEqual((done.returncode, done.stdout), (6, ""), done.stderr)
            self.assertIn("no node named 'c'", done.stderr)
            done = self.cluster.run("gradmill", *command, "--node", "a")
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn("--coordinator", done.stderr)

    def test_a_batch_job_writes_the_same_csv_as_predict(self):
        def lines(*command):
            self.client(*command, "--output", "out.csv")
            path = self.cluster.directory / "out.csv"
            text = path.read_text()
            path.unlink()
            return text.splitlines()

        self.client(*SHORT_ENSEMBLE)
        expected = lines("predict", "fruit@1", "fruit.csv")
        self.assertEqual(expected[0], "kind,probability of fig,probability of pear")
        self.assertEqual(lines("job", "submit", "predict", "--model", "fruit@1", "--data", "fruit.csv"), expected)
        self.assertEqual(lines("job", "output", "latest"), expected)
        self.client("model", "delete", "fruit", "--yes")
        self.assertEqual(lines("job", "output", "latest")[1:], expected[1:])
