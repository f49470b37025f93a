#!/usr/bin/env python3
"""Tests which measurements scripts/bench --tables selects, and how it reports them. Nothing is trained."""
import sys
import tempfile
import unittest
from argparse import Namespace
from pathlib import Path
from unittest import mock

import pandas as pd

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
sys.modules.update(dict.fromkeys(["catboost", "lightgbm", "matplotlib", "xgboost"], mock.Mock()))

from bench.accuracy import page, tables  # noqa: E402
from bench.accuracy.systems import Table, version  # noqa: E402

TABLE = Table("mixed", "houses", [], "price", "rmse", collection="arena")


class TablesTest(unittest.TestCase):
    def test_resuming_skips_only_the_results_of_the_same_build(self):
        with tempfile.TemporaryDirectory() as scratch:
            path, program = Path(scratch, "tables.csv"), Path(scratch, "gradmill")
            program.write_text("#!/bin/sh\necho gradmill 1.0\n")
            program.chmod(0o700)
            options = Namespace(resume=True, systems=["default", "fast"], seeds=[1], program=program)
            tables.save(TABLE.result("fast", 1, version=version("fast", program)), path)
            self.assertEqual(list(tables.pending(options, TABLE, path)), [("default", program, 1)])
            program.write_text(program.read_text() + "# rebuilt\n")
            self.assertEqual(len(list(tables.pending(options, TABLE, path))), 2)

    def test_a_measurement_replaces_the_recorded_loss_in_the_summary(self):
        rows = [TABLE.result("default", 1, loss=2, cpu_seconds=1, version="1"),
                TABLE.result("recorded-autogluon", 1, loss=3)]
        self.assertIn("| AutoGluon † | 1.500 | 1.500 |  | 1 of 1 |", page.report(pd.DataFrame(rows)))
        report = page.report(pd.DataFrame([*rows, TABLE.result("autogluon", 1, loss=1, cpu_seconds=8)]))
        self.assertIn("| AutoGluon | 0.500 | 0.500 | 8.000 | 0 of 1 |", report)
        self.assertNotIn("\n| AutoGluon †", report)

    def test_tasks_of_tabarena_have_its_metric_and_records_and_may_share_a_name_with_other_tables(self):
        with tempfile.TemporaryDirectory() as scratch:
            directory = Path(scratch, "tabarena")
            directory.mkdir()
            (directory / "index.tsv").write_text("name\tlabel\ttask\tmetric\tcatboost\nhouses\ty\tbinary\tauc\t0.3\n")
            (task,) = tables.read_index("mixed", directory)
        self.assertEqual((task.metric, task.recorded), ("auc_error", {"tabarena-catboost": 0.3}))
        report = page.report(pd.DataFrame([TABLE.result("default", 1, loss=2, cpu_seconds=1, version="1"),
                                           task.result("default", 1, loss=0.2, cpu_seconds=1),
                                           task.result("tabarena-catboost", 1, loss=0.3)]))
        self.assertIn("| CatBoost, bagged (TabArena) † | 1.500 |  | 1.500 |  | 1 of 1 |", report)


if __name__ == "__main__":
    unittest.main()
