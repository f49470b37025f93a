"""Compares what gradmill reads with pandas and NumPy, cell by cell.

usage: other_readers_test.py PRINT_TABLE
"""

import gzip
import pathlib
import struct
import subprocess
import sys
import tempfile
import unittest

import numpy
import pandas

PROGRAM = sys.argv.pop(1)
TABLES = pathlib.Path(__file__).parents[1] / "data" / "tables"

# Format options that pandas needs explicitly and gradmill must detect.
OPTIONS = {
    "excel_german.csv": {"sep": ";", "decimal": ",", "encoding": "cp1252"},
    "excel_unicode.txt": {"sep": "\t", "encoding": "utf-16"},
    "postgres.txt": {"sep": "\t", "names": list("12345"), "na_values": r"\N"},
    "r_csv2.csv": {"sep": ";", "decimal": ","},
    "r_table.txt": {"sep": " ", "escapechar": "\\"},
    "sqlite_list.txt": {"sep": "|"},
}


def read(path, encoding=""):
    """Returns a dict of columns by name, or the error message if the file is rejected."""
    done = subprocess.run([PROGRAM, path, encoding], capture_output=True, check=False)
    assert done.returncode in (0, 2), done.stderr
    if done.returncode == 2:
        return done.stderr.decode()
    columns = [line.split("\x1f") for line in done.stdout.decode().split("\x1e\n")[:-1]]
    return {name: [cell[1:] if cell.startswith("'") else float(cell) if cell else None for cell in cells]
            for name, *cells in columns}


def cells_of(values):
    return [None if pandas.isna(value) else value for value in values.tolist()]


def numbered(*arrays):
    columns = [column for array in arrays for column in array.reshape(len(array), -1).T]
    return {str(n): cells_of(column) for n, column in enumerate(columns, 1)}


class Texts(unittest.TestCase):
    maxDiff = None

    def test_cells_match_pandas(self):
        files = [*TABLES.glob("*.csv*"), *TABLES.glob("*.txt")]
        self.assertEqual(len(files), 14)
        for file in files:
            with self.subTest(file.name):
                table = pandas.read_csv(file, float_precision="round_trip", **OPTIONS.get(file.name, {}))
                if file.name == "r_table.txt":
                    table = table.reset_index(names="row")
                table = table.rename(columns={"Unnamed: 0": "row"})
                self.assertEqual(read(file, "cp1252" if "german" in file.name else ""), {name: cells_of(table[name]) for name in table})


class Arrays(unittest.TestCase):
    x = numpy.random.default_rng(1).normal(0, 40, (300, 2, 3))
    y = numpy.arange(300) % 3

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def npz(self, *arrays, save=numpy.savez, **named):
        save(self.directory / "a.npz", *arrays, **named)
        return read(self.directory / "a.npz")

    def test_supports_all_numeric_dtypes_and_orders(self):
        for dtype in "? i1 u1 <i2 >u2 >i4 <u4 <i8 <f2 <f4 >f4 <f8 >f8".split():
            for order in "CF":
                array = self.x.astype(dtype, order=order)
                if "f" in dtype:
                    array[7, 1, 0] = numpy.nan
                numpy.save(self.directory / "a.npy", array)
                self.assertEqual(read(self.directory / "a.npy"), numbered(array), dtype + order)

    def test_array_spanning_several_chunks(self):
        for order in "CF":
            array = numpy.arange(120_000).reshape(-1, 2, 3).astype("<f8", order=order)
            numpy.save(self.directory / "a.npy", array)
            self.assertTrue(read(self.directory / "a.npy") == numbered(array), order)

    def test_finds_features_and_labels_in_npz(self):
        x, y = self.x, self.y
        words = numpy.array(["elm", "café", "a"])[y]
        self.assertEqual(self.npz(y=words, X=x), numbered(x, words))
        self.assertEqual(self.npz(x, y, save=numpy.savez_compressed), numbered(x, y))
        self.assertEqual(self.npz(x_test=x[:9], y_test=y[:9], x_train=x, y_train=y), numbered(x, y))
        self.assertEqual(self.npz(kind=y, pixels=x), numbered(x, y))
        self.assertEqual(self.npz(X=x, y=numpy.eye(3)[y]), numbered(x, y))
        self.assertEqual(self.npz(x), numbered(x))
        self.assertEqual(self.npz(n=y, kind=words), {"n": list(y), "kind": list(words)})

    def test_errors_name_the_cause(self):
        self.assertIn("'y' has 9 labels for 300 rows", self.npz(X=self.x, y=self.y[:9]))
        self.assertIn("pickled objects", self.npz(self.y.astype(object)))
        self.assertIn("has no rows", self.npz(self.x[:0]))
        self.assertIn("X=features, y=labels", self.npz(a=self.x, b=self.x))

    def test_finds_label_file_in_same_directory(self):
        numpy.save(self.directory / "X_train.npy", self.x)
        numpy.save(self.directory / "y_train.npy", self.y)
        self.assertEqual(read(self.directory), numbered(self.x, self.y))

    def test_reads_mnist_idx_files(self):
        x, y = self.x.astype("u1"), self.y.astype("u1")
        images = self.directory / "train-images-idx3-ubyte.gz"
        labels = self.directory / "train-labels-idx1-ubyte"
        images.write_bytes(gzip.compress(struct.pack(">4I", 2051, *x.shape) + x.tobytes()))
        self.assertIn("no label file found", read(images))
        labels.write_bytes(struct.pack(">2I", 2049, len(y)) + y.tobytes())
        self.assertEqual(read(images), numbered(x, y))
        self.assertIn("contains only labels", read(labels))


if __name__ == "__main__":
    unittest.main()
