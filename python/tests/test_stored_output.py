"""A prediction job writes its own stored file, whichever interface has submitted it."""

import json
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

import pandas as pd
import pytest

from gradmill import Client
from test_pretrained_cli import Workspace

PREDICT = "job submit predict --model m"


@pytest.fixture(scope="module")
def cluster():
    with Workspace() as place:
        place.serve()
        place.start_node()
        rows = "".join(f"r{n},{n % 10},n{n % 2},{'ab'[n % 10 > 4]}\n" for n in range(60))
        (place.directory / "parts").mkdir()
        (place.directory / "t.csv").write_text("id,x,note,y\n" + rows)
        (place.directory / "parts/t.csv").write_text(f"id,x,note,y\n{rows}ragged\n")
        (place.directory / "parts/README.md").write_text("not a table")
        place.text("file put --recursive parts parts")
        place.text("train t.csv --members 2 --hidden 4 --epochs 2 --model m")
        place.text("model promote m@1 --force")
        options = "--data parts --keep note --threshold b=0.1"
        place.text(f"{PREDICT} {options} --output expected.csv")
        yield place


def post(cluster, **fields):
    url = f"http://127.0.0.1:{cluster.coordinators[0].http_port}/api/v1/jobs:predict"
    body = json.dumps({"model": "m", **fields}).encode()
    request = Request(url, body, {"Content-Type": "application/json"})
    with build_opener(ProxyHandler({})).open(request, timeout=60) as response:
        return json.load(response)["job_id"]


def stored(cluster, job):
    """Waits for a job, and downloads the one version that its file has."""
    client = Client(cluster.addresses)
    name, version = client.wait_for_job(job)["prediction"]["output"].split("@")
    name = name.removeprefix("store:")
    assert (version, len(client.file_versions(name))) == ("1", 1)
    client.download_file(name, cluster.directory / name)
    return cluster.directory / name


def test_every_interface_stores_what_the_cli_would_save(cluster):
    options = "--data store:parts/ --keep note --threshold b=0.1"
    fields = {"keep": ["note"], "threshold": "b=0.1"}
    client = Client(cluster.addresses)
    jobs = [
        cluster.json(f"{PREDICT} {options} --output store:cli.csv --no-wait")["job_id"],
        post(cluster, data_id="store:parts/t.csv", output="store:file.csv", **fields),
        post(cluster, data_id="store:parts/", output="store:folder.csv", **fields),
        client.submit_prediction(
            "m", "store:parts/", "store:python.csv", keep=["note"], threshold={"b": 0.1}
        ),
    ]
    for job in jobs:
        assert stored(cluster, job).read_text() == (cluster.directory / "expected.csv").read_text()
        url = f"http://127.0.0.1:{cluster.coordinators[0].http_port}/api/v1/jobs/{job}/output"
        with build_opener(ProxyHandler({})).open(url, timeout=60) as response:
            assert response.read() == (cluster.directory / "expected.csv").read_bytes()
        assert client.wait_for_job(job)["warnings"][-1]["code"] == "unusable_rows"
        cluster.text(f"job output {job} --output fetched.csv")
        assert (cluster.directory / "fetched.csv").read_text() == stored(cluster, job).read_text()

    cluster.text("file rm parts/README.md")
    assert cluster.json("gc")["jobs"] == [], "no job has read that file"


def test_a_job_writes_parquet_once_across_a_restart(cluster):
    cluster.nodes[0].stop()
    command = f"{PREDICT} --data parts --output store:once.parquet --id once"
    cluster.text(f"{command} --no-wait")
    cluster.coordinators[0].kill()
    cluster.coordinators[0].start()
    cluster.nodes[0].start()
    done = cluster.text(command)
    assert "saved to store:once.parquet@1" in done.stdout
    warning = "rows without a prediction: 1 of 61"
    assert warning in done.stderr
    assert warning in cluster.text("job follow once").stderr
    assert warning in cluster.text("job show once").stdout
    frame = pd.read_parquet(stored(cluster, "once"))
    assert frame.id.equals(pd.read_csv(cluster.directory / "expected.csv").id)
    other = command.replace("once.parquet", "twice.parquet")
    assert "already exists" in cluster.text(other, code=2).stderr
    refused = cluster.text("job output once --output store:later.csv", code=2)
    assert "when you submit it" in refused.stderr


def test_a_failed_job_has_no_result_to_keep(cluster):
    (cluster.directory / "ragged").mkdir()
    (cluster.directory / "ragged/t.csv").write_text("id,x,note,y\n" + "r,no number,n0,a\n" * 9)
    cluster.text("file put --recursive ragged ragged")
    job = post(cluster, data_id="store:ragged/", output="store:never.csv")
    cluster.text(f"job follow {job}", code=2)
    assert job in cluster.text("gc --keep-jobs 0 --dry-run --format json").stdout


def test_images_keep_their_names(cluster):
    cluster.text("model import image.safetensors --model image")
    cluster.text("file put --recursive photos photos")
    cluster.text("job submit predict --model image --data store:photos/ --output photos.csv")
    job = Client(cluster.addresses).submit_prediction("image", "store:photos/", "store:images.csv")
    assert stored(cluster, job).read_text() == (cluster.directory / "photos.csv").read_text()


def test_the_log_says_why_an_output_was_not_written(cluster):
    cluster.text("model import image.safetensors --model unlucky")
    (cluster.directory / "corrupt.png").write_text("no image")
    cluster.text("file put corrupt.png corrupt/1.png")
    job = post(cluster, model="unlucky", data_id="store:corrupt/", output="store:corrupt.csv")
    cluster.text(f"job follow {job}", code=2)
    lines = cluster.coordinators[0].log().splitlines()
    assert any("computation_failed" in line and "1.png" in line for line in lines)


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"output": "p.csv"}, "store:NAME"),
        ({"data_id": "store:parts/"}, "tables also need 'output'"),
        ({"output": "store:p.csv@2"}, "omit @2"),
        ({"output": "store:p.txt"}, "use .csv or .parquet"),
        ({"output": "store:p.csv", "interval": 0.9}, "regression model"),
        ({"top": 2}, "require 'output'"),
    ],
)
def test_an_impossible_output_is_refused(cluster, fields, message):
    with pytest.raises(HTTPError) as refusal:
        post(cluster, **{"data_id": "store:parts/t.csv"} | fields)
    with refusal.value as response:
        assert (response.status, message in json.load(response)["detail"]) == (400, True)
