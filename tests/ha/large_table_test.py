"""Large tables, with real processes."""

import collections
import json
import random
import subprocess
import unittest

from harness import Deployment
from memory import peak_anonymous_mb


class LargeTable(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Deployment())
        self.cluster.add_coordinator("--state-dir", self.cluster.directory / "state")
        self.cluster.add_node(task_delay=None)
        self.table = self.cluster.directory / "table.csv"

    def test_a_million_rows_learn_bins_and_embeddings_in_rounds(self):
        draw = random.Random(1)
        with self.table.open("w") as table:
            table.write("x,shop,label\n")
            for _ in range(1_000_000):
                x, shop = draw.randrange(8000), draw.randrange(300)
                table.write(f"{x},s{shop},{x // 2000 % 2 * (shop % 2)}\n")
        job = ["train", self.table, "--strategy", "rounds", "--epochs", 1, "--hidden", 16]
        local = self.cluster.run("gradmill", *job, "--format", "json")
        self.assertIn("in rounds over 16 shards", local.stderr)
        result = self.cluster.client(*job)
        self.assertEqual(result["parameters_sha256"], json.loads(local.stdout)["parameters_sha256"])
        self.assertLess(result["validation_error"], 0.06)  # Either column alone gives 0.25.

    def test_the_client_keeps_shards_on_disk(self):
        draw = random.Random(1)
        categories = [f"v{number}" for number in range(100)]
        with self.table.open("w") as table:  # One-hot encoding expands this to 320 MB.
            for row in range(80_000):
                table.write(f"{','.join(draw.choices(categories, k=10))},{draw.random():.4f},{row % 2}\n")
        options = "--rounds 1 --epochs 1 --hidden 2 --optimizer adam --learning-rate 0.001 --standardize".split()
        process = self.enterContext(subprocess.Popen(
            [self.cluster.programs / "gradmill", "train", self.table, "--coordinator", self.cluster.addresses, *options],
            cwd=self.cluster.directory, env=self.cluster.environment, stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        client = collections.namedtuple("Client", "process")(process)
        peaks = peak_anonymous_mb([client], lambda: self.assertEqual(process.wait(300), 0))
        self.assertLess(peaks[client], 250)
