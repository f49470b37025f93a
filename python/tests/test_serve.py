"""`gradmill.serve`. tests/web/serve_test.py tests the server itself."""

import json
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


def test_reports_why_the_server_did_not_start():
    with pytest.raises(LookupError, match="no model file"):
        gradmill.serve("absent", local=True)
    with pytest.raises(ValueError, match="requires a token"):
        gradmill.serve("absent", host="0.0.0.0")
