"""Trains the default recipe on generated tables that each need one of its techniques.

usage: accuracy_test.py PROGRAM [unittest options]
"""
import csv
import json
import math
import os
import random
import statistics
import subprocess
import sys
import tempfile
import unittest

PROGRAM = os.path.abspath(sys.argv.pop(1))
os.environ.pop("GRADMILL_COORDINATOR", None)


def error_rate(pairs):
    return statistics.fmean(truth != predicted for truth, predicted in pairs)


def rmse(pairs):
    return math.sqrt(statistics.fmean((truth - predicted) ** 2 for truth, predicted in pairs))


class AccuracyTest(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        self.random = random.Random(1)

    def gradmill(self, *arguments):
        done = subprocess.run([PROGRAM, *arguments], cwd=self.directory, capture_output=True, text=True, timeout=240)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def write(self, name, rows):
        with open(f"{self.directory}/{name}", "w", newline="") as file:
            writer = csv.DictWriter(file, rows[0])
            writer.writeheader()
            writer.writerows(rows)

    def train(self, make_row, rows, *options):
        self.write("train.csv", [make_row() for _ in range(rows)])
        return self.gradmill("train", "train.csv", "--label", "y", "--output", "m.safetensors", "--format", "json",
                             *options)

    def predict(self, make_row):
        """Returns the truth and the prediction for 400 new rows."""
        rows = [make_row() for _ in range(400)]
        self.write("test.csv", rows)
        self.gradmill("predict", "m.safetensors", "test.csv", "--labelled", "--output", "out.csv")
        with open(f"{self.directory}/out.csv") as file:
            return [(row["y"], type(row["y"])(out["y"])) for row, out in zip(rows, csv.DictReader(file), strict=True)]

    def rows_with_effects(self, values):
        """Each value has a random effect with a deviation of 10, and the noise has a deviation of 1."""
        effects = {value: self.random.gauss(0, 10) for value in values}

        def make_row():
            value, size = self.random.choice(values), self.random.random()
            return {"place": value, "size": size, "y": effects[value] + 5 * size + self.random.gauss(0, 1)}
        return make_row

    def test_learns_from_free_text(self):
        topics = {"garden": ["spade", "Tulips", "hedge"], "kitchen": ["kettle", "OVEN", "whisk"],
                  "garage": ["wrench", "tyres", "jack"]}
        filler = "where can we find the new old blue cheap one for my aunt today".split()

        def make_row():
            topic = self.random.choice(list(topics))
            words = self.random.sample(filler, 5)
            words.insert(self.random.randrange(6), self.random.choice(topics[topic]))
            return {"message": " ".join(words), "y": topic}
        self.assertNotIn("warning:", self.train(make_row, 300, "--epochs", "30").stderr)
        self.assertLess(error_rate(self.predict(make_row)), 0.03)

    def test_distinguishes_hundreds_of_categories(self):
        make_row = self.rows_with_effects([f"shop{n}" for n in range(300)])
        self.train(make_row, 2500, "--preset", "fast")
        self.assertLess(rmse(self.predict(make_row)), 2.5)

    def test_learns_numeric_codes_by_value(self):
        make_row = self.rows_with_effects(self.random.sample(range(10_000, 99_999), 60))
        self.train(make_row, 480)
        self.assertLess(rmse(self.predict(make_row)), 3)

    def test_predicts_small_values_of_a_skewed_target_in_proportion(self):
        def make_row():
            a, b = self.random.gauss(0, 1), self.random.gauss(0, 1)
            return {"a": a, "b": b, "y": math.exp(3 + 1.5 * a - b + self.random.gauss(0, 0.2))}
        self.train(make_row, 480)
        pairs = self.predict(make_row)
        self.assertGreaterEqual(min(predicted for _, predicted in pairs), 0)
        self.assertLess(sum(predicted > 2 * truth for truth, predicted in pairs), 40)

    def test_the_score_of_a_wide_table_holds_on_new_rows(self):
        def make_row():
            positive = self.random.random() < 0.5
            row = {f"x{n}": round(self.random.gauss(2 * (positive and n == 0), 1), 2) for n in range(400)}
            return row | {"y": "yes" if positive else "no"}
        estimate = json.loads(self.train(make_row, 120).stdout)["validation_error"]
        error = error_rate(self.predict(make_row))
        self.assertLess(error, 0.3)
        self.assertAlmostEqual(estimate, error, delta=0.12)

    def test_target_statistics_do_not_leak_random_labels(self):
        def make_row():
            return {"place": f"shop{self.random.randrange(150)}", "y": self.random.choice(["yes", "no"])}
        self.assertGreater(json.loads(self.train(make_row, 450).stdout)["validation_error"], 0.4)


if __name__ == "__main__":
    unittest.main()
