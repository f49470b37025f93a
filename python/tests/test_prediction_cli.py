"""Passed-through columns, bad rows and output formats of predictions, on the command line."""

import csv
import io
import json
import shlex

import pyarrow.parquet
import pytest
from harness import Deployment

SMALL = "--hidden 8 --members 2 --epochs 5"
IDS = ["007", "9223372036854775801", "9223372036854775802", "1.50", "NA", 'a,"b"']
ROUTES = [
    "predict {}.safetensors {}",
    "predict {}@1 {}",
    "job submit predict --batch-size 2 --model {}@1 --data {}",
]


class Orders(Deployment):
    def write(self, name, rows):
        with open(self.directory / name, "w", newline="") as file:
            csv.writer(file).writerows(rows)

    def command(self, line, code=0):
        done = self.run("gradmill", *shlex.split(line), "--coordinator", self.addresses)
        assert done.returncode == code, done.stderr
        return done

    def table(self, line):
        return list(csv.DictReader(io.StringIO(self.command(f"{line} --output -").stdout)))


def history(count=60):
    """The identifiers are equal as doubles."""
    rows = [[10**18 + n, n % 20 + 0.5, n % 3 == 0, n * 1.1, "ny"[n % 20 > 9]] for n in range(count)]
    return [["order_id", "weight", "express", "cost", "late"], *rows]


@pytest.fixture(scope="module")
def orders():
    with Orders() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        started.wait_for_nodes()
        started.write("history.csv", history())
        started.command(f"train history.csv --label late --ignore cost --model late {SMALL}")
        started.command(f"train history.csv --label cost --ignore late --model cost {SMALL}")
        header = ["order_id", "weight", "express", "late"]
        started.write("new.csv", [header, *([name, "02.50", True, "?"] for name in IDS)])
        bad = [["01", 3], ["02", 2.5, True, "n"], ["03", "heavy", True, "n"]]
        started.write("bad.csv", [header, *bad])
        started.write("hopeless.csv", [header, bad[0], bad[2]])
        yield started


@pytest.mark.parametrize("route", ROUTES)
def test_columns_keep_their_exact_text(orders, route):
    rows = orders.table(route.format("late", "new.csv") + " --keep late,weight")
    assert list(rows[0])[:4] == ["order_id", "weight", "late_", "late"]
    assert list(rows[0])[4:] == ["probability of n", "probability of y"]
    assert [row["order_id"] for row in rows] == IDS
    assert {(row["weight"], row["late_"]) for row in rows} == {("02.50", "?")}


@pytest.mark.parametrize("route", ROUTES)
def test_bad_rows_get_errors_in_their_place(orders, route):
    done = orders.command(route.format("late", "bad.csv") + " --output -")
    short, good, invalid = csv.DictReader(io.StringIO(done.stdout))
    assert "rows without a prediction: 2 of 3" in done.stderr
    assert (short["order_id"], short["late"], invalid["late"]) == ("01", "", "")
    assert "line 2" in short["error"]
    assert "'weight' has 'heavy'" in invalid["error"]
    assert good == orders.table("predict late@1 new.csv")[0] | {"order_id": "02", "error": ""}


@pytest.mark.parametrize("route", ROUTES)
@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("hopeless.csv", "no row is usable"),
        ("new.csv --keep colour", "no column 'colour'"),
        ("new.csv --interval 0.9", "classifier"),
        ("new.csv --interval 90", "between 0 and 1"),
    ],
)
def test_bad_input_writes_nothing(orders, route, arguments, message):
    done = orders.command(route.format("late", arguments) + " --output none.csv", code=2)
    assert message in done.stderr
    assert not (orders.directory / "none.csv").exists()


@pytest.mark.parametrize("route", ROUTES)
def test_unsupported_output_format_is_refused(orders, route):
    done = orders.command(route.format("late", "new.csv") + " --output out.xlsx", code=2)
    assert "use .csv or .parquet" in done.stderr
    assert not (orders.directory / "out.xlsx").exists()


def test_error_names_the_stored_delimiter(orders):
    text = (orders.directory / "history.csv").read_text()
    (orders.directory / "semi.csv").write_text(text.replace(",", ";"))
    orders.command(f"train semi.csv --delimiter ';' --output semi.safetensors {SMALL}")
    line = "predict semi.safetensors history.csv"
    assert "stores the delimiter ';'" in orders.command(line, code=2).stderr
    assert len(orders.table(f"{line} --delimiter ,")) == 60


def test_formats_and_stored_jobs_agree(orders):
    direct = "predict cost.safetensors bad.csv --interval 0.8"
    row = orders.table(direct)[1]
    numbers = [float(row[name]) for name in ("cost", "lower", "upper")]
    assert numbers[1] < numbers[0] < numbers[2]
    orders.command("job submit predict --model cost@1 --data bad.csv --id stored")
    for line in direct, "job output stored --interval 0.8":
        text = orders.command(line).stdout.splitlines()
        assert text[0] == "order_id value lower upper"
        assert text[1].startswith("01 error: ")
        assert text[2].split() == list(row.values())[:4]
        shown = json.loads(orders.command(f"{line} --format json").stdout)["predictions"]
        assert [row["input"]["order_id"] for row in shown] == ["01", "02", "03"]
        assert [shown[1][name] for name in ("value", "lower", "upper")] == numbers
        orders.command(f"{line} --output out.parquet")
        saved = pyarrow.parquet.read_table(orders.directory / "out.parquet").to_pylist()
        assert list(saved[1].values()) == ["02", *numbers, None]
        assert saved[0]["cost"] is None


def test_identifiers_are_optional_and_booleans_accept_digits(orders):
    flags = [[5, flag] for flag in (True, False, 1, 0)]
    orders.write("flags.csv", [["weight", "express"], *flags])
    true, false, digit_1, digit_0 = orders.table("predict cost@1 flags.csv")
    assert list(true) == ["cost"]
    assert digit_1 == true != false == digit_0


def test_retraining_replaces_the_model_and_keeps_the_previous(orders):
    current, previous = (orders.directory / f"t{tag}.safetensors" for tag in ("", ".previous"))

    def train(rows):
        orders.write("t.csv", rows)
        return orders.run("gradmill", *f"train t.csv {SMALL}".split())

    assert previous.name not in train(history()).stderr
    current.chmod(0o600)
    first = current.read_bytes()
    assert previous.name in train(history(50)).stderr
    second = current.read_bytes()
    assert train(history(2)).returncode == 2
    assert previous.read_bytes() == first != second == current.read_bytes()
    assert previous.stat().st_mode & 0o777 == 0o600

    orders.write("t.csv", history())
    orders.client(*f"train t.csv {SMALL}".split())  # On the cluster.
    assert (current.read_bytes() != second, previous.read_bytes()) == (True, second)

    previous.write_text("mine")
    refused = train(history())
    assert refused.returncode == 2 and "not a gradmill model" in refused.stderr
    assert previous.read_text() == "mine"
