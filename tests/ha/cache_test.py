"""The disk cache, with real processes."""

import pathlib
import random
import unittest

from harness import Deployment
from memory import anonymous_mb, peak_anonymous_mb

JOB = ["train", "data", "--rounds", 2, "--epochs", 1, "--optimizer", "gd", "--learning-rate", 0.00001]


def mappings(server):
    return pathlib.Path(f"/proc/{server.process.pid}/maps").read_text()


class DiskCache(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Deployment())
        self.cache, self.state = self.cluster.directory / "cache", self.cluster.directory / "state"
        self.cache.mkdir()
        options = ["--cache-dir", self.cache, "--cache-size", "100kB"]
        self.coordinator = self.cluster.add_coordinator("--state-dir", self.state, *options)
        self.cluster.add_node(task_delay=None, options=[*options, "--sample-cache-size", 0])

    def write_shards(self, count, rows):
        draw = random.Random(1)
        for number in range(1, count + 1):
            lines = (f"{draw.random() + n % 2:.3f},{draw.random():.3f},{n % 2}\n" for n in range(rows))
            (self.cluster.directory / f"data/train_{number}.txt").write_text("".join(lines))

    def train(self, hidden=4, **where):
        return self.cluster.client(*JOB, "--hidden", hidden, **where)["parameters_sha256"]

    def stored_objects(self):
        return set(self.state.glob("blobs/*/*-*-*"))

    def test_shards_larger_than_the_cache_are_mapped_stored_once_and_repaired(self):
        self.write_shards(2, 30_000)  # Too large to be stored inline.
        expected = self.train(at="")
        self.assertEqual(self.train(), expected)
        self.assertIn(str(self.cache), mappings(self.cluster.nodes[0]))
        self.assertIn(str(self.cache), mappings(self.coordinator))
        self.coordinator.kill()
        self.assertEqual(list(self.cache.iterdir()), [])

        intact, corrupt = self.stored_objects()
        corrupt.write_bytes(bytes(corrupt.stat().st_size))
        self.coordinator.start()
        self.assertEqual(self.train(), expected)
        self.assertEqual(self.stored_objects() & {intact, corrupt}, {intact})

    def test_weight_updates_wait_on_disk(self):
        program = (self.cluster.programs / "coordinator").read_bytes()
        if b"__asan_init" in program or b"__tsan_init" in program:
            self.skipTest("sanitizers inflate memory use")
        self.write_shards(60, 2)  # Each yields an update of 2 MB.
        before = anonymous_mb(self.coordinator)
        peaks = peak_anonymous_mb([self.coordinator], lambda: self.train(hidden="700,700"))
        self.assertLess(peaks[self.coordinator] - before, 70)
