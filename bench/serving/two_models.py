"""Two models whose batches differ in cost, and rows for them."""
import itertools
from pathlib import Path

from bench.common.cluster import Cluster
from bench.common.processes import ROOT

LETTERS = ROOT / "data" / "letters"
# Hidden layers; a batch of the first takes thousands of times as long as one of the second.
MODELS = {"costly": "4096,4096", "cheap": "24"}


def train(cluster: Cluster, folder: Path) -> None:
    """Accuracy is irrelevant here, so the models are trained on a few rows."""
    data = folder / "data"
    data.mkdir()
    _write_samples(LETTERS / "train_letters1.txt", data / "train_1.txt", 26)
    _write_samples(LETTERS / "validate_letters.txt", data / "validate_1.txt", 26)
    for model, hidden in MODELS.items():
        cluster.client("job", "submit", "train", "--data", str(data), "--model", model, "--classes",
                       "26", "--hidden", hidden, "--rounds", "1", "--epochs", "1", "--lr", "1e-4")


def write_rows(path: Path, rows: int) -> None:
    """Writes `rows` rows, cycling through the letters."""
    known = [line.rsplit(",", 1)[0] for line in (LETTERS / "validate_letters.txt").open()]
    with path.open("w") as stream:
        for row in itertools.islice(itertools.cycle(known), rows):
            stream.write(row + "\n")


def _write_samples(source: Path, target: Path, rows: int) -> None:
    with source.open() as lines:
        target.write_text("".join(itertools.islice(lines, rows)))
