"""Every file of a directory is read, or the command names it; no output goes into its input."""

import gzip
import json
import urllib.error

import pandas as pd
import pytest

import gradmill
import tiny_networks
from test_formats import SMALL, Files, zipped

ROWS = pd.DataFrame({"x": [n * n % 7 for n in range(20)], "y": ["a", "b"] * 10})
CSV = ROWS.to_csv(index=False).encode()
PARQUET = ROWS.to_parquet()


def write(place, contents):
    for name, content in contents.items():
        (place / name).parent.mkdir(parents=True, exist_ok=True)
        (place / name).write_bytes(content)


def run(place, command, code=0):
    done = place.run("gradmill", *command.split(), GRADMILL_COORDINATOR=place.addresses)
    assert done.returncode == code, done.stderr
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def place():
    with Files() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        write(
            started,
            {
                "months/1.csv": CSV,
                "months/1.csv.gz": gzip.compress(CSV),
                "months/2.json": ROWS.to_json(orient="records", lines=True).encode(),
                "months/000003_0": PARQUET,
                "months/trains.csv": CSV,
                "months/validity.csv": CSV,
                "months/_SUCCESS": b"",
                "months/README": b"Five months.",
                "months/old/0.csv": CSV,
                "plain/1.csv": CSV,
                "plain/2.csv": CSV,
            },
        )
        for name in "months", "plain":
            run(started, f"file put --recursive {name} {name}")
        run(started, f"train plain {SMALL} --model m --output m.safetensors")
        yield started


@pytest.mark.parametrize("path", ["months", "store:months"])
def test_all_formats_are_read_and_subdirectories_named(place, path):
    for command, rows in (
        (f"describe {path}", "rows:   100"),
        (f"train {path} {SMALL} --model months", "100 rows"),
        (f"predict m.safetensors {path} --output out.csv", "100 predictions"),
        (f"job submit predict --model m@1 --data {path} --output out.csv", "100"),
        (f"evaluate m.safetensors {path}", "100 rows"),
        (f"explain m.safetensors {path}", "100 rows"),
    ):
        output = run(place, command)
        assert rows in output and f"{path}/old/" in output, command


def test_python_reads_all_formats(place):
    with pytest.warns(UserWarning, match="months/old/"):
        assert len(gradmill.load(place / "m.safetensors").predict(str(place / "months"))) == 100


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("b.orc", b"ORC"),
        ("train.parquet", PARQUET),
        ("train.csv.gz", gzip.compress(CSV + b"99,a\n")),
        ("bus.csv", CSV),
        ("train_2", b"other,columns\n1,2\n"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_doubtful_file_stops_the_command(place, name, content):
    write(place, {f"{name}-d/train.csv": CSV, f"{name}-d/{name}": content})
    assert f"/{name}" in place.error(f"train {name}-d")


def test_unclear_roles_are_refused_or_named(place):
    write(place, {"pair/loans_train.csv": CSV, "pair/loans-test.csv": CSV})
    assert "loans-test.csv" in place.error("train pair")
    write(place, dict.fromkeys(["p/expired.csv", "p/valid_ones.csv", "p/_2024/a.csv"], CSV))
    output = run(place, f"train p {SMALL} --local")
    assert "'valid_ones.csv' is validation data" in output and "p/_2024/" in output


def test_splits_that_are_not_read_are_named(place):
    names = "Train1.csv", "trainingData.csv", "val.csv", "test.csv", "sample_submission.csv"
    write(place, {f"split/{name}": CSV for name in names})
    output = run(place, f"train split {SMALL} --local")
    assert "40 rows" in output and "test.csv" in output and "sample_submission.csv" in output
    assert "val.csv" in run(place, f"train split {SMALL} --local --validation split/test.csv")


@pytest.mark.parametrize(
    ("kind", "log"),
    [
        ("Delta", "_delta_log/0.json"),
        ("Iceberg", "metadata/v1.metadata.json"),
        ("Hudi", ".hoodie/hoodie.properties"),
    ],
)
def test_lakehouse_tables_are_refused(place, kind, log):
    parts = [f"{kind}/t/data/day=1/{n}.parquet" for n in range(2)]
    write(place, {f"{kind}/t/{log}": b"{}"} | dict.fromkeys(parts, PARQUET))
    run(place, f"file put --recursive {kind} {kind}")
    commands = [f"{verb} {' '.join(parts)} --local" for verb in ("train", "predict m.safetensors")]
    for path in kind, f"{kind}/t", f"{kind}/t/data/day=1":
        commands += [f"describe {path}", f"describe store:{path}", f"train store:{path}"]
    for command in commands:
        output = run(place, command, code=2)
        assert f"{kind}/t: is " in output and "export" in output, command


def test_an_archive_with_another_table_is_refused(place):
    write(place, {"two.zip": zipped({"a.csv": CSV, "000000_0": CSV, "README": "text"})})
    assert "'000000_0'" in place.error("describe two.zip")


def test_hidden_sheets_are_named(place):
    for name, other in ("lookup", ROWS.rename(columns=str.upper)), ("more", ROWS):
        with pd.ExcelWriter(place / f"{name}.xlsx") as book:
            ROWS.to_excel(book, sheet_name="May", index=False)
            other.to_excel(book, sheet_name="June", index=False)
            book.sheets["June"].sheet_state = "hidden"
    assert "hidden sheets are ignored: 'June'" in run(place, "describe lookup.xlsx")
    assert "--sheet" in place.error("describe more.xlsx")


def test_images_beside_the_training_folder_are_named(place):
    for split in "train", "test":
        tiny_networks.image_folders(place / f"photos/{split}", 2)
    assert "photos/test/" in run(place, "describe photos")
    (place / "photos/test").rename(place / "photos/bus")
    assert "photos/bus/" in place.error("describe photos")


@pytest.mark.parametrize(
    ("data", "output"),
    [
        ("plain", "plain/out.csv"),
        ("plain/", "./plain/../plain/out.csv"),
        ("store:plain/1.csv@1", "store:plain/1.csv"),
        ("store:plain", "store:plain/out.csv"),
        ("store:plain/", "store:plain/new/out.csv"),
    ],
)
def test_an_output_stays_out_of_its_input(place, data, output):
    for command in (
        f"predict m.safetensors {data} --output {output}",
        f"job submit predict --model m@1 --data {data} --output {output}",
        f"train {data} {SMALL} --timing {output}",
    ):
        assert "the input" in run(place, command, code=2), command
    if output.startswith("store:"):
        with pytest.raises(ValueError, match="the input"):
            gradmill.Client(place.addresses).submit_prediction("m@1", data, output)
        request = json.dumps({"model": "m@1", "data_id": data, "output": output}).encode()
        with pytest.raises(urllib.error.HTTPError) as refusal:
            place.http("jobs:predict", request, "application/json")
        with refusal.value as response:
            assert "the input" in json.load(response)["detail"]


def test_an_output_may_lie_beside_its_input(place):
    run(place, "job submit predict --model m@1 --data store:plain --output store:plain.csv")
    run(place, "predict m.safetensors months/old/0.csv --output months/old/out.csv")
    run(place, "evaluate m.safetensors plain --output plain/report.html")
