"""`gradmill.serve`. tests/web/serve_test.py tests the server itself."""

import json
import os
import select
import signal
import subprocess
import sys
from urllib.error import HTTPError, URLError
from urllib.request import Request, urlopen

import numpy as np
import pytest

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
        with open(f"/proc/{python.pid}/task/{python.pid}/children") as children:
            server = os.pidfd_open(int(children.read()))
        python.kill()
    has_ended = select.select([server], [], [], 30)[0]
    if not has_ended:
        signal.pidfd_send_signal(server, signal.SIGKILL)
    os.close(server)
    assert has_ended


def test_reports_why_the_server_did_not_start():
    with pytest.raises(LookupError, match="no model file"):
        gradmill.serve("absent", local=True)
    with pytest.raises(ValueError, match="requires a token"):
        gradmill.serve("absent", host="0.0.0.0")
