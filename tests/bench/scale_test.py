#!/usr/bin/env python3
"""Tests scripts/bench --scale on small tables, without the peers. No assertion depends on the machine's speed."""
import os
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "scripts" / "support"), str(ROOT / "tests" / "ha")]
os.environ["GRADMILL_TEST_PARTITION_BYTES"] = "40000"

from bench.scale import page, parts, replay  # noqa: E402


class Replay(unittest.TestCase):
    def setUp(self) -> None:
        self.settings = parts.Settings(Path(self.enterContext(tempfile.TemporaryDirectory())), 0.002, "fast")

    def test_it_trains_the_model_of_the_real_cluster_and_the_page_flags_other_times(self) -> None:
        record = {"cluster": parts.cluster(self.settings) | {"environment": {}}}
        for runs in record["cluster"]["strategies"].values():
            for real, replayed in zip(runs["real"], runs["replayed"], strict=True):
                self.assertEqual(replayed["parameters_sha256"], real["parameters_sha256"])
                real["seconds"] = replayed["seconds"]
        self.assertNotIn("do not confirm", page.render(record))
        real["seconds"] *= 2
        self.assertIn("do not confirm", page.render(record))

    def test_an_s3_store_relieves_the_link_of_the_coordinator(self) -> None:
        table, seconds_per_byte = self.settings.table("clicks", 10 * parts.LARGE_ROWS), 1e-6
        options = {"strategy": "rounds", "hidden": "400,400", "epochs": "1"}
        (one, four), (with_s3,) = (
            replay.run(table, table.train.with_suffix(".model"), options,
                       [{**replay.network(8e-9 / seconds_per_byte, servers), "nodes": nodes} for nodes in counts])
            for servers, counts in ((0, (1, 4)), (4, (4,))))
        self.assertGreater(one["seconds"], one["compute_seconds"] + one["bytes"] * seconds_per_byte)
        self.assertGreater(four["seconds"], four["bytes"] * seconds_per_byte / 2)
        self.assertEqual(four["coordinator_bytes"], four["bytes"])
        self.assertLess(with_s3["coordinator_bytes"], four["coordinator_bytes"] / 2)
        self.assertEqual(with_s3["parameters_sha256"], one["parameters_sha256"])


if __name__ == "__main__":
    unittest.main()
