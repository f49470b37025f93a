"""Tables in a real S3 service, written and read with Arrow's client."""

import random
import secrets
import sys

import pyarrow as pa
import pyarrow.csv
import pyarrow.dataset
import pyarrow.fs

from servers.process import ROOT

SETTINGS = {"GRADMILL_TEST_PARTITION_BYTES": "100000",  # Small tables then have several partitions.
            "GRADMILL_PYTHON": sys.executable, "PYTHONPATH": str(ROOT / "python"), "PYTHONDONTWRITEBYTECODE": "1"}
# Its weight updates are so large that nodes average them in slices.
ROUNDS = ["--label", "late", "--strategy", "rounds", "--epochs", 2, "--hidden", "500,500", "--members", 2]
NO_CREDENTIALS = {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null",
                  "AWS_CONFIG_FILE": "/dev/null"}


def orders(rows, seed=1):
    draw = random.Random(seed)
    weight, shop = [round(draw.uniform(0, 9), 6) for _ in range(rows)], [draw.randrange(8) for _ in range(rows)]
    return pa.table({"weight": weight, "distance": [draw.random() for _ in weight], "shop": [f"s{n}" for n in shop],
                     "customer": [f"c{draw.randrange(400)}" for _ in weight], "year": [2020 + n % 2 for n in range(rows)],
                     "late": ["yes" if w + s + draw.gauss(0, 1) > 8 else "no" for w, s in zip(weight, shop)]})


class Lake:
    """A new prefix in the bucket of a server. Paths are relative to it."""

    def __init__(self, server):
        settings = server.environment
        self.files = pyarrow.fs.S3FileSystem(
            endpoint_override=settings["AWS_ENDPOINT_URL"], region=settings["AWS_REGION"],
            access_key=settings["AWS_ACCESS_KEY_ID"], secret_key=settings["AWS_SECRET_ACCESS_KEY"])
        self._root = f"{server.bucket}/{secrets.token_hex(4)}"

    def url(self, path=""):
        return f"s3://{self._root}/{path}"

    def put(self, path, content):
        with self.files.open_output_stream(f"{self._root}/{path}", compression=None) as stream:
            stream.write(content)

    def upload(self, directory, path):
        for file in directory.rglob("*"):
            if file.is_file():
                self.put(f"{path}/{file.relative_to(directory)}", file.read_bytes())

    def objects(self, path):
        """Returns the FileInfo of each object below a prefix, in order of their names."""
        found = self.files.get_file_info(pyarrow.fs.FileSelector(f"{self._root}/{path}", True, True))
        return sorted((info for info in found if info.is_file), key=lambda info: info.path)

    def read(self, path, file_format):
        return pyarrow.dataset.dataset(f"{self._root}/{path}", format=file_format, filesystem=self.files).to_table()


def write_like_spark(table, directory):
    """Writes Parquet files in partition directories, with Spark's markers."""
    pyarrow.dataset.write_dataset(table, directory, format="parquet", partitioning=["year"], partitioning_flavor="hive",
                                  basename_template="part-{i}-c000.snappy.parquet", max_rows_per_group=2000,
                                  use_threads=False)
    (directory / "_SUCCESS").touch()
    (directory / "._SUCCESS.crc").write_text("crc")
