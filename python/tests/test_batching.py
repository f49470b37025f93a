"""Texts run in batches only where that does not change a bit."""

from types import SimpleNamespace

import numpy as np
import pytest

import tiny_networks as tiny
from gradmill._backbone.batching import TextBatcher, group_by_length
from worker_client import Worker

DESCRIPTION = {"input": "text", "preprocessing": {"features_output": "features"}}


class Session:
    """Stands in for ONNX Runtime, and records the size of each batch."""

    def __init__(self, function, batch_size="n"):
        self.function, self.batch_size, self.sizes = function, batch_size, []

    def get_inputs(self):
        return [SimpleNamespace(shape=[self.batch_size, "tokens"])]

    def run(self, outputs, inputs):
        self.sizes.append(len(inputs["input_ids"]))
        return [self.function(inputs["input_ids"])] * len(outputs)


def last_runs(session, graph=b"", lengths=(40, 40, 40, 41, 41, 41)):
    """Check a batch of four texts for each length, and return the sizes of the last one's runs."""
    batcher, random = TextBatcher(session, graph, DESCRIPTION), np.random.default_rng(0)
    for length in lengths:
        session.sizes.clear()
        texts = random.integers(1 << 30, size=(4, 1, length))
        rows = batcher.run("features", [{"input_ids": text} for text in texts])
        np.testing.assert_array_equal(rows, [session.function(text)[0] for text in texts])
    return session.sizes


def test_independent_texts_share_a_run():
    assert last_runs(Session(np.sqrt)) == [4]


@pytest.mark.parametrize(
    "function",
    [
        pytest.param(lambda x: x / x.max(axis=0), id="neighbours"),
        pytest.param(lambda x: x + (np.arange(len(x)) == 2)[:, None], id="position"),
        pytest.param(lambda x: x + (x.shape == (4, 41)), id="shape"),
        pytest.param(lambda x: x.reshape(1, x.shape[1]), id="failure"),
    ],
)
def test_a_failed_probe_ends_batching(function):
    assert last_runs(Session(function)) == [1] * 4


def test_some_graphs_are_never_batched():
    assert last_runs(Session(np.sqrt, batch_size=1)) == [1] * 4
    assert last_runs(Session(np.sqrt), b"DynamicQuantizeLinear") == [1] * 4


def test_a_small_output_needs_several_probes():
    assert last_runs(Session(np.sqrt), lengths=[2] * 5)[-4:] == [1] * 4
    assert last_runs(Session(np.sqrt), lengths=[2] * 20) == [4]


def test_batches_have_bounded_sizes():
    assert group_by_length([5, 0, 5, 0, 5, 100, 100]).tolist() == [0, 1, 0, 3, 4, 5, 6]
    assert np.bincount(group_by_length([10] * 100)).max() == 8


def test_texts_with_errors_or_warnings_stay_alone(tmp_path):
    texts = [b"good film", b"\xff", b"bad " * 50] * 2
    with Worker(tiny.text_model(tmp_path / "model")) as worker:
        response = worker.request("group", b"".join(texts), sizes=list(map(len, texts)))
    assert np.frombuffer(response.payload, np.uint32).tolist() == [0, 1, 2, 0, 4, 5]
