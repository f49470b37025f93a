#!/usr/bin/env python3
"""Tests scripts/bench --scale on small tables, without the peers. No assertion depends on the machine's speed."""
from __future__ import annotations

import os
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "ha")]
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

    def test_nodes_share_the_link_and_cache_their_shards(self) -> None:
        table, seconds_per_byte = self.settings.table("clicks", parts.LARGE_ROWS), 1e-6
        one, four = replay.run(table, table.train.with_suffix(".model"), {"preset": "fast", "strategy": "rounds"},
                               [{**replay.GIGABIT, "link_seconds_per_byte": seconds_per_byte, "nodes": nodes}
                                for nodes in (1, 4)])
        self.assertGreater(one["seconds"],
                           one["compute_seconds"] + (one["sent_bytes"] + one["received_bytes"]) * seconds_per_byte)
        self.assertGreater(four["seconds"], four["sent_bytes"] * seconds_per_byte)
        self.assertGreater(four["sent_bytes"], one["sent_bytes"])
        self.assertTrue(0 < one["shard_bytes"] < table.train.stat().st_size)
        self.assertLessEqual(four["shard_bytes"], 4 * one["shard_bytes"])


if __name__ == "__main__":
    unittest.main()
