#!/usr/bin/env python3
"""Tests how the benchmark pages compare results, and that the committed pages match their records."""
import json
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bench.common.processes import RESULTS, values  # noqa: E402
from bench.report import pages  # noqa: E402
from bench.report.layout import SERVING, TRAINING, Row, Section  # noqa: E402

RATE = Row("Throughput", "ours", "rows/s", "Peer", "theirs")
TIME = RATE._replace(description="Latency", unit="s")


class Comparisons(unittest.TestCase):
    def test_a_higher_rate_wins(self) -> None:
        self.assertEqual(pages.cells(RATE, {"ours": 40000, "theirs": 10000}),
                         ["Throughput", "40,000 rows/s", "Peer", "10,000 rows/s", "4"])

    def test_a_longer_time_is_marked_as_a_loss(self) -> None:
        metrics = {"ours": 4, "theirs": 1}
        self.assertEqual(pages.cells(TIME, metrics)[-1], "**0.25**")
        self.assertIn("0.25 (worse)", pages.for_terminal([Section("Title", "", [TIME])], metrics))

    def test_the_ratio_of_interleaved_runs_takes_precedence(self) -> None:
        self.assertEqual(pages.ratio(RATE._replace(ratio_key="paired"), {"ours": 4, "theirs": 1, "paired": 3}), 3)

    def test_a_missing_result_does_not_hide_the_baseline(self) -> None:
        self.assertEqual(pages.cells(TIME, {"theirs": 1}), ["Latency", "no result", "Peer", "1 s", ""])


class Pages(unittest.TestCase):
    def test_committed_pages_match_their_records(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for page in TRAINING, SERVING:
            pages.write(page, json.loads((RESULTS / f"{page.name}.json").read_text()), directory)
            for name in f"{page.name}.md", f"{page.name}.json":
                with self.subTest(name):
                    self.assertEqual((directory / name).read_text(), (RESULTS / name).read_text(),
                                     "run scripts/bench --render")


class ProgramOutput(unittest.TestCase):
    def test_only_lines_with_a_name_and_a_number_count(self) -> None:
        self.assertEqual(values(["a 1.5", "b x", "c", "d 1 2", ""]), {"a": 1.5})


if __name__ == "__main__":
    unittest.main()
