#!/usr/bin/env python3
"""The report on made-up metrics: verdicts, targets, and a document that holds them all."""
from __future__ import annotations

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

import report  # noqa: E402
from processes import values  # noqa: E402
from targets import METRICS, QUICK, SERVING, TRAINING, Metric, goal_of, judge  # noqa: E402

METRIC = {metric.key: metric for metric in METRICS}


class Verdicts(unittest.TestCase):
    def test_share_of_the_measured_peak(self) -> None:
        metrics = {"peak_f32_gflops": 100.0, "letters_full_gflops": 75.0}
        self.assertEqual(judge(METRIC["letters_full_gflops"], metrics), "reached")
        metrics["letters_full_gflops"] = 60.0
        self.assertEqual(judge(METRIC["letters_full_gflops"], metrics), "missed by 20.0%")
        self.assertEqual(goal_of(METRIC["letters_full_gflops"], metrics), "≥ 0.75 × peak = 75")

    def test_rows_a_second_from_gigaflops(self) -> None:
        metrics = {"peak_f32_gflops": 211.6, "predict_letters_rows_per_s": 0.56e8}
        self.assertEqual(judge(METRIC["predict_letters_rows_per_s"], metrics), "reached")

    def test_difference_of_two_metrics(self) -> None:
        metrics = {"wall_example_s": 0.20, "kernel_example_s": 0.16}
        self.assertEqual(judge(METRIC["wall_example_s"], metrics), "reached")
        metrics["wall_example_s"] = 0.26
        self.assertEqual(judge(METRIC["wall_example_s"], metrics), "missed by 100.0%")

    def test_stretch(self) -> None:
        ratio = METRIC["time_to_4pct_vs_torch"]
        self.assertEqual(judge(ratio, {ratio.key: 3.0}), "reached")
        self.assertEqual(judge(ratio, {ratio.key: 5.0}), "stretch target reached")
        self.assertEqual(judge(METRIC["best_error"], {"best_error": 0.0175}), "stretch target reached")

    def test_time_of_the_best_error_depends_on_the_error(self) -> None:
        seconds = METRIC["best_error_s"]
        self.assertEqual(judge(seconds, {"best_error": 0.018, "best_error_s": 9.0}), "reached")
        self.assertEqual(judge(seconds, {"best_error": 0.019, "best_error_s": 9.0}),
                         "missed by 50.0%")

    def test_what_is_absent(self) -> None:
        self.assertEqual(judge(METRIC["letters_b64_vs_torch"], {}), "not measured")
        self.assertEqual(judge(METRIC["time_to_3pct_vs_torch"], {}), "not reached")
        self.assertEqual(judge(METRIC["peak_f32_gflops"], {}), "")


class Documents(unittest.TestCase):
    metrics = {metric.key: 1.0 for metric in METRICS} | {"torch_letters_full_samples_per_s": 2e6}
    about = {"variants": {"letters_full torch": "by-hand"}, "machine": {"processor": "made up"}}

    def test_results_hold_every_metric_of_training(self) -> None:
        text = report.results(self.metrics, self.about, ["ratios.svg"], runs=3)
        for part in ("2,000,000", "by-hand", "made up", "(ratios.svg)", "median of 3 runs"):
            self.assertIn(part, text)
        self.assert_keys(text, TRAINING, SERVING)

    def test_serving_holds_every_metric_of_predictions(self) -> None:
        text = report.serving(self.metrics, self.about["machine"], runs=1)
        self.assertIn("a single run", text)
        self.assertIn("made up", text)
        self.assert_keys(text, SERVING, TRAINING)

    def test_results_of_nothing(self) -> None:
        self.assertIn("not measured", report.results({}, {}, [], runs=1))

    def test_table_on_the_terminal(self) -> None:
        text = report.plain(report.rows(self.metrics, QUICK))
        self.assertIn("double_letters_full_gflops", text)
        self.assertNotIn("wall_example_s", text)

    def assert_keys(self, text: str, present: list[Metric], absent: list[Metric]) -> None:
        for metric in present:
            self.assertIn(f"`{metric.key}`", text)
        for metric in absent:
            self.assertNotIn(f"`{metric.key}`", text)


class Lines(unittest.TestCase):
    def test_only_names_with_a_number_count(self) -> None:
        self.assertEqual(values(["a 1.5", "b x", "c", "d 1 2", ""]), {"a": 1.5})


if __name__ == "__main__":
    unittest.main()
