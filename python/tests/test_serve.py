"""`gradmill.serve`. tests/web/serve_test.py tests the server itself."""

import contextlib
import json
import subprocess
import sys
from urllib.error import HTTPError, URLError
from urllib.request import Request, urlopen

import numpy as np
import psutil
import pytest
from servers.process import wait_until

import gradmill


def test_serves_an_estimator_until_the_block_ends():
    X = np.random.default_rng(0).normal(size=(60, 2))
    model = gradmill.AutoRegressor(preset="fast").fit(X, X.sum(axis=1))
    with gradmill.serve(model, port=0, token="a-long-enough-secret", name="sum") as server:
        headers = {"Content-Type": "application/json"}
        request = Request(server.url + "/predict", json.dumps(X.tolist()).encode(), headers)
        with pytest.raises(HTTPError, match="401") as refusal:
            urlopen(request)
        refusal.value.close()
        request.add_header("Authorization", "Bearer a-long-enough-secret")
        with urlopen(request) as response:
            result = json.load(response)
    assert result["model"] == "sum"
    assert [row["value"] for row in result["predictions"]] == model.predict(X).tolist()
    with pytest.raises(URLError, match="refused"):
        urlopen(request)


def test_the_server_ends_when_python_is_killed(tmp_path):
    X = np.random.default_rng(0).normal(size=(60, 2))
    gradmill.AutoRegressor(preset="fast").fit(X, X.sum(axis=1)).save(tmp_path / "m.safetensors")
    script = "import gradmill; print(gradmill.serve('m', port=0), flush=True); input()"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-c", script], cwd=tmp_path, **pipes) as python:
        python.stdout.readline()
        (server,) = psutil.Process(python.pid).children()
        python.kill()
    with contextlib.suppress(psutil.NoSuchProcess):
        try:  # An orphan stays a zombie in a container without an init process.
            wait_until(lambda: server.status() == psutil.STATUS_ZOMBIE, "the server to end", 30)
        finally:
            server.kill()


def test_reports_why_the_server_did_not_start():
    with pytest.raises(LookupError, match="no model file"):
        gradmill.serve("absent", local=True)
    with pytest.raises(ValueError, match="requires a token"):
        gradmill.serve("absent", host="0.0.0.0")
