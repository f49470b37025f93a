"""What a file does not say is asked for, and real exports are read without options."""

import decimal
import json
from datetime import datetime

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import gradmill
from test_model_files import Workspace

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

QUICK = "--members 2 --hidden 4 --epochs 2 --output m.safetensors"


@pytest.fixture
def machine():
    with Workspace() as started:
        yield started


def save(machine, header, rows, encoding="utf-8", name="t.csv"):
    (machine.directory / name).write_bytes("\n".join([header, *rows, ""]).encode(encoding))


def described(machine, arguments="t.csv"):
    return {column["name"]: column for column in machine.json(f"describe {arguments}")["columns"]}


def values_of(column):
    return {entry["value"] for entry in column["most_frequent"]}


def test_another_encoding_is_asked_for_and_stored(machine):
    rows = [f"{n},{'Москва' if n > 2 else 'Oslo'},{'ab'[n % 2]}" for n in range(40)]
    save(machine, "x,town,y", rows, "cp1251")
    refusal = machine.command("train t.csv", code=2).stderr
    assert "line 5 " in refusal
    assert "--encoding cp1252" in refusal
    assert "Москва" in values_of(described(machine, "t.csv --encoding cp1251")["town"])
    machine.command(f"train t.csv --encoding cp1251 {QUICK}")
    assert machine.json("predict m.safetensors t.csv")["warnings"] == []


def test_a_number_with_two_readings_stops_training(machine):
    save(machine, "x;y", [f"{1 + n % 7}.{92 + n:03};{'ab'[n % 2]}" for n in range(40)])
    refusal = machine.command("train t.csv", code=2).stderr
    assert "could be 1092 or 1.092" in refusal
    assert "--decimal" in refusal
    assert described(machine, "t.csv --decimal ,")["x"]["minimum"] == "1092"
    assert described(machine, "t.csv --decimal .")["x"]["minimum"] == "1.092"


def test_a_number_of_a_typed_format_has_one_reading(machine):
    exact = [decimal.Decimal(f"1.{92 + n:03}") for n in range(40)]
    table = {"x": exact, "z": [f"{n},5" for n in range(40)], "y": ["a", "b"] * 20}
    pq.write_table(pa.table(table), machine.directory / "t.parquet")
    columns = described(machine, "t.parquet")
    assert (columns["x"]["minimum"], columns["z"]["minimum"]) == ("1.092", "0.5")
    machine.command(f"train t.parquet {QUICK}")
    frame = pd.DataFrame(table)
    model = gradmill.AutoClassifier(n_estimators=2, hidden_layer_sizes=(4,), epochs=2)
    stored = gradmill.load(machine.directory / "m.safetensors")
    assert model.fit(frame[["x", "z"]], frame.y).parameters_sha256_ == stored.parameters_sha256_


def test_parsing_options_apply_to_frames():
    counts = pd.DataFrame({"x": [f"1.{100 + n}" if n else "-" for n in range(40)]})
    plain = pd.DataFrame({"x": [1100.0 + n if n else np.nan for n in range(40)]})
    quick = {"n_estimators": 2, "hidden_layer_sizes": (4,), "epochs": 2}
    labels = ["a", "b"] * 20
    given = gradmill.AutoClassifier(decimal=",", na_values=["-"], **quick).fit(counts, labels)
    expected = gradmill.AutoClassifier(**quick).fit(plain, labels)
    assert given.parameters_sha256_ == expected.parameters_sha256_
    assert given.predict_proba(counts).tolist() == expected.predict_proba(plain).tolist()


def test_a_frequent_na_among_classes_stops_training(machine):
    save(machine, "x,y", [f"{n % 9},{['EU', 'NA', 'AS'][n % 3]}" for n in range(60)])
    assert "--na-values" in machine.command("train t.csv", code=2).stderr
    assert len(machine.json("describe t.csv --na-values ''")["classes"]) == 3
    assert len(machine.json("describe t.csv --na-values NA")["classes"]) == 2


def test_unreadable_amounts_are_not_dropped_as_identifiers(machine):
    save(machine, "x,z,y", [f"~{n * 37 % 101}.{n:02},{n % 3},{'ab'[n % 2]}" for n in range(90)])
    assert "could hold numbers" in machine.command("train t.csv", code=2).stderr
    machine.command(f"train t.csv --ignore x {QUICK}")


def test_a_marker_in_many_rows_gets_advice(machine):
    rows = [f"{-200 if n % 5 == 0 else 3 + n % 37 / 10:g},{'ab'[n % 2]}" for n in range(200)]
    save(machine, "x,y", rows)
    (warning,) = machine.json("describe t.csv")["warnings"]
    assert (warning["code"], warning["remedy"]["value"]) == ("missing_value_code", "-200")
    assert described(machine, "t.csv --na-values=-200")["x"]["missing"] == 40


def test_files_of_spark_are_read(machine):
    save(machine, "x,y", [f'"{n % 3}\\" pipe, \\"long\\"",{"ab"[n % 2]}' for n in range(30)])
    assert '1" pipe, "long"' in values_of(described(machine)["x"])
    ends = ["9999-12-31", "2020-05-17", "2021-01-02"] * 10
    keys = [bytes([255, n % 2]) for n in range(29)] + [b"text"]
    table = pa.table(
        {"end": list(map(datetime.fromisoformat, ends)), "key": keys, "y": ["a", "b"] * 15}
    )
    path = machine.directory / "t.parquet"
    pq.write_table(table, path, use_deprecated_int96_timestamps=True, store_schema=False)
    assert described(machine, "t.parquet")["end"]["maximum"].startswith("9999-12-31")
    machine.command(f"train t.parquet {QUICK}")
    machine.command("predict m.safetensors t.parquet --keep key --output out.parquet")
    assert pq.read_table(machine.directory / "out.parquet")["key"].to_pylist() == keys


def test_names_match_in_any_case_and_spacing_unless_two_do(machine):
    rows = [f"{n % 11},{n % 7},{'ab'[n % 2]}" for n in range(40)]
    save(machine, "Net Price,Größe,y", rows)
    machine.command(f"train t.csv {QUICK}")
    expected = machine.outputs("m.safetensors", "t.csv")
    save(machine, " NET  PRICE,gro\u0308ße,y", rows, name="new.csv")
    assert machine.outputs("m.safetensors", "new.csv").tolist() == expected.tolist()
    model = gradmill.load(machine.directory / "m.safetensors")
    frame = pd.read_csv(machine.directory / "new.csv")
    for data in (frame, frame.to_dict("records")):
        np.testing.assert_allclose(model.predict_proba(data), expected, rtol=1e-6)
    save(machine, "net price,NET PRICE,Größe", [row[:-1] + "1" for row in rows], name="two.csv")
    assert "Net Price" in machine.command("predict m.safetensors two.csv", code=2).stderr


def test_json_lines_with_too_many_keys_are_refused(machine):
    lines = [json.dumps({f"k{n}_{k}": 1 for k in range(1000)}) for n in range(101)]
    save(machine, lines[0], lines[1:], name="t.jsonl")
    assert "100000" in machine.command("describe t.jsonl", code=2).stderr.replace(",", "")


BODY = [f"2023-01-{1 + n % 28:02},{n % 17}.5,{n % 5}" for n in range(40)]


@pytest.mark.parametrize(
    "above",
    [
        ["latitude,longitude,zone", "52.5,13.4,GMT", "", "day,x,y"],
        ["Source,Site,Height", "NSRDB,17,34", "day,x,y"],
        ["Report,Printed by,Ann", "", "day,x,y"],
        ["Station,Berlin,", "Latitude,52.5,deg", ",,", "day,x,y"],
        ["day,x,y", ",°C,1/h"],
    ],
)
def test_the_header_is_found_among_lines_of_its_width(machine, above):
    save(machine, "\n".join(above), BODY)
    table = machine.json("describe t.csv")
    assert (table["rows"], [c["name"] for c in table["columns"]]) == (40, ["day", "x", "y"])


@pytest.mark.parametrize(
    "first", ["S,<0.5,<0.1", "Adams,(D),(Z)", "A,Small,Regular", "A,18 months,2 years"]
)
def test_an_odd_first_row_is_not_a_header(machine, first):
    rows = [f"{'bc'[n % 2]},{n % 17}.5,{n % 5}" for n in range(200)]
    save(machine, "kind,x,z", rows)
    machine.command(f"train t.csv --label kind {QUICK}")
    save(machine, "kind,x,z", [first, *rows])
    assert machine.json("describe t.csv --label kind")["rows"] == 201
    assert len(machine.json("predict m.safetensors t.csv")["predictions"]) == 201


def test_rows_of_another_width_are_not_a_title(machine):
    save(machine, "day,y", [*(f"2022-12-{n + 1:02},{n % 5}" for n in range(9)), "day,x,y", *BODY])
    assert "expected" in machine.command("describe t.csv", code=2).stderr


def test_files_with_different_decimal_separators_stop_training(machine):
    save(machine, "x,y", ["1200.5,1.5", "800.25,2.5"], name="a.csv")
    save(machine, "x;y", ["1.300;1,5", "2.700;2,5"], name="b.csv")
    assert "could be 1300 or 1.3" in machine.command("describe a.csv b.csv", code=2).stderr


def test_each_file_decides_its_own_ambiguous_numbers(machine):
    save(machine, "x,y", ["1.205,1.5", "3.125,2.5"], name="a.csv")
    save(machine, "x;y", ["1,125;1,5", "4,705;2,5"], name="b.csv")
    column = described(machine, "a.csv b.csv")["x"]
    assert (column["minimum"], column["maximum"]) == ("1.125", "4.705")
    save(machine, "x,y", ['"1,205",1.5', '"5,125",2.5'], name="a.csv")
    assert "save them alike" in machine.command("describe a.csv b.csv", code=2).stderr


@pytest.mark.parametrize(
    ("values", "kind"),
    [
        (["10-", "20-", "30-"], "category"),
        (["65-", "65+"], "category"),
        ([*map(str, range(1, 12)), "2-", "3-", "12+"], "category"),
        (["1", "2", "3", "1-"], "number"),
        (["10.11.12", "10.11.13", "11.10.10"], "category"),
        (["1.2.24", "1.3.24", "20.04.1"], "category"),
        (["10.11.12", "09.11.12", "11.10.10"], "date"),
    ],
)
def test_levels_and_versions_are_not_amounts_or_dates(machine, values, kind):
    save(machine, "x,y", [f"{value},{label}" for value in values * 5 for label in "ab"])
    assert described(machine)["x"]["type"] == kind


@pytest.mark.parametrize("separator", "/.")
def test_dates_with_a_short_year_first_are_asked_for(machine, separator):
    days = pd.date_range("2023-01-01", periods=500)
    first, last = (separator.join(parts) for parts in (["%y", "%m", "%d"], ["%d", "%m", "%y"]))
    save(machine, "x,y", [f"{day:{first}},{'ab'[day.day % 2]}" for day in days])
    assert f"or {first} as its value" in machine.command("train t.csv", code=2).stderr
    assert described(machine, f"t.csv --date-format {first}")["x"]["minimum"].startswith("23")
    for usual in (days, pd.date_range("2001-01-01", periods=300, freq="MS")):
        save(machine, "x,y", [f"{day:{last}},{'ab'[day.month % 2]}" for day in usual])
        assert described(machine)["x"]["minimum"] == f"{usual[0]:{last}}"


def test_a_number_that_fits_both_readings_is_not_predicted(machine):
    save(machine, "x,y", [f"{1.09**n - 1:.2f},{'ab'[n % 2]}" for n in range(100)])
    machine.command(f"train t.csv {QUICK}")
    save(machine, "x;y", ["1.234;a", "950,5;a"], name="new.csv")
    doubtful, clear = machine.json("predict m.safetensors new.csv")["predictions"]
    assert "--decimal" in doubtful["error"]
    assert "label" in clear


def test_markers_and_separators_apply_to_float32_and_to_targets():
    quick = {"n_estimators": 2, "hidden_layer_sizes": (4,), "epochs": 2}
    matrix = np.array([[-999.9 if n % 4 == 0 else n] for n in range(40)], dtype=np.float32)
    prices = [f"{50 + n}.900" for n in range(40)]
    model = gradmill.AutoRegressor(na_values=["-999.9"], decimal=",", **quick).fit(matrix, prices)
    expected = model.predict(np.where(matrix < 0, np.nan, matrix)).tolist()
    assert min(expected) > 10_000
    assert model.predict(matrix).tolist() == expected
    assert model.predict(np.ma.masked_array(matrix + (matrix < 0), matrix < 0)).tolist() == expected
