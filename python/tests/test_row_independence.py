"""A row's prediction or error depends on that row alone, in every interface."""

import csv
import io
import json
import urllib.error
import urllib.request
from random import Random

import pandas as pd
import pytest
import safetensors

import gradmill
from test_pretrained_cli import Workspace

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

COLUMNS = ["debt", "rate", "mass", "share", "day", "town"]
PLAIN = ["40000", "2", "70 kg", "20%", "03/04/2021", "Ayr"]
STRAY = "Jane Roe sick leave"
# For each column, cells that are valid, missing, invalid, or in another notation.
ODD = [
    ["95000 EUR", STRAY, "unknown", "", "NA", "1,234", "1.234", "12.500,5", "12,500.5", "5%"],
    ["2.125", "2,125", "2,5", "2.5", "high", "", "1e39"],
    ["1,500 kg", "1.500 kg", "70,5 kg", "70.5 kg", "150 lb", "70", ""],
    ["20", "0.2", "20,5%", "900%", "$20"],
    ["2021-04-03", "02/19/2021", "soon", "never", "20210403", ""],
    ["Oban", "Atlantis", "", "3.10"],
]
ERROR = None


def as_csv(rows, delimiter=",", header=COLUMNS):
    text = io.StringIO()
    csv.writer(text, delimiter=delimiter).writerows([header, *rows])
    return text.getvalue()


def training_rows(decimal):
    random = Random(0)
    for n in range(150):
        debt, rate, mass = random.randrange(10**5), random.randrange(500) / 100, n + 0.5
        day = f"{n % 28 + 1:02}/{n % 12 + 1:02}/2021"
        cells = [debt, rate, f"{mass} kg", f"{n % 50}%", day, ["Ayr", "Oban"][n % 2]]
        cells[0] = STRAY if n == 7 else cells[0]
        cells[4] = "never" if n == 9 else cells[4]
        y = round(debt / 10**4 + rate + mass / 50 + n % 50 / 10, 2)
        yield [str(cell).replace(".", decimal) for cell in [*cells, y]]


def values_of(response):
    return [row.get("value") for row in response["predictions"]]


class Routes(Workspace):
    """Each route returns a value or ERROR per row."""

    jobs = 0

    def post(self, path, body, kind):
        url = f"http://127.0.0.1:{self.coordinators[0].http_port}{path}"
        request = urllib.request.Request(url, body.encode(), {"Content-Type": kind})
        try:
            response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return json.load(response)

    def request(self, model, body, kind, count):
        response = self.post(f"/api/v1/predictions?model={model}@1", body, kind)
        if "predictions" not in response:
            assert "no row is usable" in str(response)
            return [ERROR] * count
        return values_of(response)

    def predict(self, model, text, *options):
        (self.directory / "new.csv").write_text(text)
        words = ["predict", f"{model}.safetensors", "new.csv", "--format", "json", *options]
        done = self.run("gradmill", *words, "--local")
        if done.returncode != 0:
            assert "no row is usable" in done.stderr
            return [ERROR] * (text.count("\n") - 1)
        return values_of(json.loads(done.stdout))

    def cli(self, model, rows, delimiter=","):
        return self.predict(model, as_csv(rows, delimiter))

    def rest_csv(self, model, rows, delimiter=","):
        return self.request(model, as_csv(rows, delimiter), "text/csv", len(rows))

    def rest_json(self, model, rows):
        return self.request(model, json.dumps({"rows": rows}), "application/json", len(rows))

    def infer(self, model, rows):
        inputs = [
            {"name": name, "datatype": "BYTES", "shape": [len(rows), 1], "data": list(cells)}
            for name, cells in zip(COLUMNS, zip(*rows, strict=True), strict=True)
        ]
        body = {"inputs": inputs, "outputs": [{"name": "predictions"}, {"name": "error"}]}
        path = f"/v2/models/{model}/versions/1/infer"
        return self.post(path, json.dumps(body), "application/json")["outputs"][0]["data"]

    def job(self, model, rows, delimiter, place=""):
        self.jobs += 1
        data, output = f"in{self.jobs}.csv", f"out{self.jobs}.csv"
        (self.directory / data).write_text(as_csv(rows, delimiter))
        self.text(f"file put {data} {data}")
        self.text(
            f"job submit predict --model {model}@1 --data {place}{data} --output {place}{output}"
        )
        if place:
            self.text(f"file get {output} {output}")
        written = csv.DictReader((self.directory / output).read_text().splitlines())
        return [ERROR if row.get("error") else float(row["y"]) for row in written]


@pytest.fixture(scope="module")
def routes():
    with Routes() as started:
        started.environment["GRADMILL_TEST_PARTITION_BYTES"] = "2000"
        started.serve()
        started.start_node()
        for model, decimal, delimiter in ("points", ".", ","), ("commas", ",", ";"):
            text = as_csv(training_rows(decimal), delimiter, [*COLUMNS, "y"])
            (started.directory / "t.csv").write_text(text)
            options = f"--members 2 --hidden 8 --epochs 10 --output {model}.safetensors"
            started.text(f"train t.csv --label y --model {model} {options}")
        yield started


def changed(column, cell):
    return [cell if k == column else plain for k, plain in enumerate(PLAIN)]


def odd_rows(random):
    rows = [changed(column, cell) for column, cells in enumerate(ODD) for cell in cells]
    rows += [
        [random.choice([*cells, p, p]) for cells, p in zip(ODD, PLAIN, strict=True)]
        for _ in range(8)
    ]
    return [PLAIN, [""] * len(PLAIN), *rows]


def batches(random, count):
    """Yield lists of row indices: all rows shuffled, small parts, and parts padded with one row."""
    order = random.sample(range(count), count)
    yield order
    for first in range(0, count, 6):
        part = order[first : first + 6]
        yield part
        yield [random.randrange(count)] * 30 + part


@pytest.mark.parametrize(
    ("model", "delimiter"), [("points", ","), ("points", ";"), ("points", "\t"), ("commas", ";")]
)
def test_no_batch_changes_a_row_of_a_file(routes, model, delimiter):
    random = Random(model + delimiter)
    rows = [*odd_rows(random), [*PLAIN, "extra"], PLAIN[:-1]]
    alone = [routes.rest_csv(model, [row], delimiter)[0] for row in rows]
    assert alone[0] is not ERROR and alone[1] is ERROR and alone[-2:] == [ERROR] * 2
    for batch in batches(random, len(rows)):
        for route in routes.cli, routes.rest_csv:
            assert route(model, [rows[n] for n in batch], delimiter) == [alone[n] for n in batch]
    # Runs of equal rows fill whole partitions.
    batch = [
        n
        for n in random.sample(range(len(rows) - 2), len(rows) - 2)
        for _ in range(random.choice([1, 1, 60]))
    ]
    for place in "", "store:":
        found = routes.job(model, [rows[n] for n in batch], delimiter, place)
        assert found == [alone[n] for n in batch]


@pytest.mark.parametrize("model", ["points", "commas"])
def test_no_batch_changes_a_record_or_a_row_of_a_frame(routes, model):
    random = Random(model)
    rows = odd_rows(random)
    in_file = routes.cli(model, rows)
    alone = [routes.rest_json(model, [row])[0] for row in rows]
    # A JSON string such as 1,234 is refused, because a request has no decimal separator.
    assert all(value in (ERROR, other) for value, other in zip(alone, in_file, strict=True))
    estimator = gradmill.load(routes.directory / f"{model}.safetensors")
    for batch in batches(random, len(rows)):
        assert routes.rest_json(model, [rows[n] for n in batch]) == [alone[n] for n in batch]
        assert routes.infer(model, [rows[n] for n in batch]) == [alone[n] for n in batch]
        frame = pd.DataFrame([rows[n] for n in batch], columns=COLUMNS)
        expected = [in_file[n] for n in batch]
        if ERROR in expected:
            with pytest.raises(ValueError, match=f"at index {expected.index(ERROR)}:|no row is"):
                estimator.predict(frame)
        if usable := [value for value in expected if value is not ERROR]:
            assert list(estimator.predict(frame[[v is not ERROR for v in expected]])) == usable


def test_no_batch_changes_a_record_with_absent_keys(routes):
    """Only debt and day had missing values in training."""
    random = Random(1)
    whole = dict(zip(COLUMNS, PLAIN, strict=True))
    estimator = gradmill.load(routes.directory / "points.safetensors")

    def without(*keys, **more):
        return {key: value for key, value in whole.items() if key not in keys} | more

    def in_file(records):
        (routes.directory / "new.jsonl").write_text("".join(json.dumps(r) + "\n" for r in records))
        done = routes.run("gradmill", "predict", "points.safetensors", "new.jsonl", "--format=json")
        if done.returncode != 0:
            assert "has no key" in done.stderr
            return [ERROR] * len(records)
        return values_of(json.loads(done.stdout))

    records = [whole, without(id=7), without("debt"), without("rate"), without("debt", dept=1)]
    plain, imputed = routes.cli("points", [PLAIN, changed(0, "")])
    expected = [plain, plain, imputed, ERROR, ERROR]
    for batch in [*([n] for n in range(5)), *(random.sample(range(5), 3) for _ in range(6))]:
        rows, wanted = [records[n] for n in batch], [expected[n] for n in batch]
        assert in_file(rows) == wanted
        if ERROR in wanted:
            with pytest.raises(ValueError, match=f"at index {wanted.index(ERROR)} has no key"):
                estimator.predict(rows)
        else:
            assert list(estimator.predict(rows)) == wanted


def test_failed_formulas_and_grouped_thousands_are_not_guessed(routes):
    assert routes.cli("points", [changed(1, "#DIV/0!"), changed(1, "#N/A")])[0] is ERROR
    assert routes.rest_json("points", [changed(1, "#VALUE!")]) == [ERROR]
    assert routes.cli("points", [changed(1, "#N/A")]) == routes.cli("points", [changed(1, "")])
    assert routes.cli("points", [changed(0, "95,000")], ";") == [ERROR]


def test_new_product_codes_with_letters_are_predicted():
    codes = [f"{20_000 + n}{'ABCD'[n % 4] if n < 4 else ''}" for n in range(60)] * 4
    frame = pd.DataFrame({"code": codes, "size": range(240)})
    model = gradmill.AutoRegressor(preset="fast", epochs=1).fit(frame, frame["size"])
    assert len(model.predict(pd.DataFrame({"code": ["84913E"], "size": [7]}))) == 1


def test_every_score_leaves_out_the_rows_with_errors(routes):
    rows = [[n % 10, "ab"[n % 10 >= 5]] for n in range(200)]
    (routes.directory / "ab.csv").write_text(as_csv(rows, header=["x", "y"]))
    (routes.directory / "dirty.csv").write_text(as_csv([*rows[:5], ["5 EUR", "a"]], header="xy"))
    routes.text("train ab.csv --learners trees --members 2 --model ab")
    assert routes.json("predict ab@1 dirty.csv --labelled")["accuracy"] == 1
    routes.text("job submit predict --model ab@1 --data dirty.csv --labelled --id scored")
    assert routes.json("job show scored")["accuracy"] == 1


def test_a_csv_response_has_the_error_in_its_row(routes):
    url = f"http://127.0.0.1:{routes.coordinators[0].http_port}/api/v1/predictions?model=points@1"
    body = as_csv([PLAIN, changed(0, "95000 EUR")]).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "text/csv", "Accept": "text/csv"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        good, bad = csv.DictReader(response.read().decode("utf-8-sig").splitlines())
    assert good["error"] == "" and "95000 EUR" in bad["error"]


def test_only_markers_of_training_or_of_the_option_are_missing(routes):
    cells = ["", "NA", STRAY, "unknown", "95000 EUR"]
    rows = [changed(0, cell) for cell in cells]
    missing, *others = routes.cli("points", rows)
    assert missing is not ERROR and others == [missing, missing, ERROR, ERROR]
    assert routes.rest_json("points", rows) == [missing, *others]
    listed = routes.predict("points", as_csv(rows), "--na-values", "unknown")
    assert listed == [missing] * 4 + [ERROR]
    missing, *others = routes.cli("points", [changed(4, cell) for cell in ["", "never", "soon"]])
    assert missing is not ERROR and others == [missing, ERROR]
    with safetensors.safe_open(routes.directory / "points.safetensors", "numpy") as file:
        assert STRAY not in file.metadata()["encoder"]


def test_new_missing_values_and_categories_are_predicted(routes):
    assert ERROR not in routes.cli(
        "points", [changed(1, ""), changed(5, "Atlantis"), changed(5, "")]
    )


@pytest.mark.parametrize(
    ("model", "delimiter", "column", "cell", "meant"),
    [
        ("points", ",", 0, "1,234", "1234"),
        ("points", ";", 0, "1.234", ERROR),
        ("commas", ",", 0, "1,234", ERROR),
        ("points", ";", 1, "2,125", "2.125"),
        ("points", ";", 1, "2.125", "2.125"),
        ("points", "\t", 1, "2,125", ERROR),
        ("points", ",", 0, "5%", ERROR),
        ("points", ",", 2, "70,5 kg", "70.5"),
        ("points", ",", 2, "150 lb", ERROR),
        ("points", ",", 3, "20", ERROR),
        ("commas", ";", 0, "1.234", "1234"),
        ("commas", ";", 1, "2.125", ERROR),
        ("commas", ",", 1, "2.125", "2.1250"),
        ("commas", ",", 1, "2,125", "2.1250"),
    ],
)
def test_a_notation_is_read_with_certainty_or_refused(
    routes, model, delimiter, column, cell, meant
):
    expected = [ERROR] if meant is ERROR else routes.rest_csv(model, [changed(column, meant)])
    assert (expected == [ERROR]) == (meant is ERROR)
    assert routes.rest_csv(model, [changed(column, cell)], delimiter) == expected


def test_options_apply_to_each_row(routes):
    expected = routes.cli("points", [changed(0, "1234"), PLAIN])
    text = as_csv([changed(0, "1.234"), PLAIN], ";")
    assert routes.predict("points", text, "--decimal", ",") == expected
    days = ["04/03/2021", "2021-04-03", "19/02/2021", "soon"]
    meant = [expected[1], expected[1], ERROR, ERROR]
    for part in slice(4), *(slice(n, n + 1) for n in range(4)):
        text = as_csv([changed(4, day) for day in days[part]])
        assert routes.predict("points", text, "--date-format", "%m/%d/%Y") == meant[part]


def test_a_stored_decimal_comma_yields_to_the_delimiter_and_the_training_values(routes):
    (routes.directory / "t.csv").write_text(as_csv(training_rows(","), ";", [*COLUMNS, "y"]))
    routes.text("train t.csv --label y --preset fast --decimal , --output set.safetensors --local")
    given = routes.cli("set", [changed(1, "2.125"), changed(0, "1.234")])
    assert ERROR not in given
    assert given == routes.cli("set", [changed(1, "2,125"), changed(0, "1234")], ";")


def test_a_malformed_record_fails_alone(routes):
    good = dict(zip(COLUMNS, PLAIN, strict=True))
    rows = [None, PLAIN[1:], {"debt": 1}, good | {"debt": [1]}, good | {"share": 20}, good]
    assert routes.rest_json("points", rows) == [ERROR] * 5 + routes.cli("points", [PLAIN])


def test_an_empty_row_is_predicted_only_if_training_had_one(routes):
    rows = [["", "", 50] if n % 10 == 0 else [n, n % 7, n / 10] for n in range(100)]
    (routes.directory / "t.csv").write_text(as_csv(rows, header=["a", "b", "y"]))
    routes.text("train t.csv --label y --preset fast --output gaps.safetensors --local")
    assert ERROR not in routes.predict("gaps", "a,b\n,\n")


def test_evaluate_and_explain_report_the_rows_with_errors(routes):
    rows = list(training_rows("."))[:40]
    rows[3][0], rows[5][:-1] = "95000 EUR", [""] * len(COLUMNS)
    (routes.directory / "test.csv").write_text(as_csv(rows, header=[*COLUMNS, "y"]))
    for command in "evaluate", "explain":
        done = routes.text(f"{command} points.safetensors test.csv --local")
        assert "2 of 40, first at row 4: column 'debt' has '95000 EUR'" in done.stderr
