"""End-to-end tests of parsing options, bad rows and spellings. Usage: parsing_test.py GRADMILL"""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

GRADMILL = Path(sys.argv.pop(1)).absolute()
MODEL = "m.safetensors"


def table(header, row):
    return header + "".join(row(n) + "\n" for n in range(60))


class Parsing(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_on(self, text, *words, code=0):
        (self.directory / "t.csv").write_bytes(text if isinstance(text, bytes) else text.encode())
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GRADMILL_")}
        environment.update(HOME=str(self.directory), XDG_CONFIG_HOME=str(self.directory))
        ended = subprocess.run([GRADMILL, *words], cwd=self.directory, env=environment, capture_output=True,
                               text=True, timeout=60)
        self.assertEqual(ended.returncode, code, ended.stderr)
        return ended

    def describe(self, text, *options, code=0):
        ended = self.run_on(text, "describe", "t.csv", *options, code=code)
        return ended.stdout + ended.stderr

    def train(self, text, *options):
        ended = self.run_on(text, "train", "t.csv", "--hidden", "4", "--members", "2", "--epochs", "3",
                            "--output", MODEL, "--format", "json", *options)
        return json.loads(ended.stdout)["parameters_sha256"]

    def predict(self, text, *options):
        ended = self.run_on(text, "predict", MODEL, "t.csv", "--format", "json", *options)
        return json.loads(ended.stdout)["predictions"]

    def test_skipping_bad_rows_equals_removing_them(self):
        good = table("a,b,y\n", lambda n: f"{n}.5,{n % 7},{n % 2}")
        bad = good.replace("\n9.5", "\n1,2\n1,2,3,4\n9.5") + "(60 rows)\n"
        self.assertIn("--on-bad-rows skip", self.describe(bad, code=2))
        self.assertIn("skipped 3 rows", self.describe(bad, "--on-bad-rows", "skip"))
        self.assertEqual(self.train(bad, "--on-bad-rows", "skip"), self.train(good))
        self.assertIn("line 1 has 4", self.describe("c," + good, "--on-bad-rows", "skip", code=2))

    def test_the_model_stores_the_options(self):
        def region(n):
            return ["東", "NA", "西"][n % 3]

        plain = table("a,b,y\n", lambda n: f"{1000 + 7 * n if n else ''},{region(n)},{n % 2}")
        odd = table("a:b:y\n", lambda n: f"{f'1.{7 * n:03}' if n else -999}:{region(n)}:{n % 2}").encode("shift_jis")
        weights = self.train(plain, "--na-values", "")
        expected = self.predict(plain)
        self.assertEqual(weights, self.train(odd, "--delimiter", ":", "--decimal", ",", "--header", "yes",
                                             "--encoding", "shift_jis", "--na-values", "-999"))
        self.assertEqual(self.predict(odd), expected)
        self.assertEqual(self.predict(plain, "--delimiter", ",", "--encoding", "utf-8"), expected)

    def test_header_overrides_detection(self):
        rows = table("", lambda n: f"{n % 7},{n % 2}")
        self.assertRegex(self.describe("5,1" + rows[3:], "--header", "yes"), r"rows: +59")
        self.assertRegex(self.describe("a,y\n" + rows, "--header", "no"), r"rows: +61")

    def test_invalid_options_are_named(self):
        for option, value in [("--delimiter", "ab"), ("--delimiter", '"'), ("--decimal", ";"), ("--header", "1"),
                              ("--encoding", "klingon"), ("--encoding", "ascii"), ("--on-bad-rows", "keep")]:
            self.assertIn(option, self.describe("ä,y\n1,2\n", option, value, code=2))

    def test_other_spellings_give_the_same_prediction(self):
        self.train(table("zone,fast,day,y\n",
                         lambda n: f"{['Isle', 'North', 'South'][n % 3]},{n % 4 == 0},{20220901 + n % 29},{n % 2}"))
        first, *same, other = self.predict("zone,fast,day\nIsle,True,20220917\nISLE,TRUE,20220917\n"
                                           "isle,1,2022-09-17\nIsle,0,20220917\n")
        self.assertEqual(same, [first, first])
        self.assertNotEqual(other, first)

    def test_spellings_are_understood_or_reported(self):
        text = table("weight,stamp,y\n",
                     lambda n: f"{n % 17}.5 kg,{20220901 + n % 29}T000000,{['yes', 'Yes', 'NA'][n % 3]}")
        self.assertIn("--na-values ''", self.describe(text, code=2))
        report = self.describe(text, "--na-values", "NA")
        for expected in ["numbers with the unit 'kg'", r"stamp +date", "'Yes' and 'yes'"]:
            self.assertRegex(report, expected)
        self.assertIn("3 classes", self.describe(text, "--na-values", ""))


if __name__ == "__main__":
    unittest.main()
