"""Free text in tables, without a backbone."""

import random
import string

import pandas as pd
import pytest
from harness import Deployment

import gradmill


def make_texts(vocabulary, length, markers, separator=" "):
    """Return texts of random words that end with the marker of their class, and the classes."""
    draw = random.Random(1)
    labels = [n % 2 for n in range(400)]
    return [
        separator.join([*draw.choices(vocabulary, k=length), markers[n]]) for n in labels
    ], labels


WORDS = ["".join(random.Random(n).choices(string.ascii_lowercase, k=8)) for n in range(200)]
TEXTS = {
    "long": (WORDS, 1000, ["sunny warm", "rainy cold"]),
    "japanese": ([chr(0x3042 + n) for n in range(60)], 10, ["晴", "雨"], ""),
    "emoji": (WORDS[:12], 5, ["🌞", "☔"]),
}


@pytest.mark.parametrize("kind", TEXTS)
def test_text_is_recognised_and_learned(kind):
    texts, labels = make_texts(*TEXTS[kind])
    model = gradmill.AutoClassifier("fast").fit(pd.DataFrame({"note": texts[:300]}), labels[:300])
    assert model.score(texts[300:], labels[300:]) > 0.9


def test_training_on_a_list_of_texts():
    texts, labels = make_texts(*TEXTS["emoji"])
    assert gradmill.AutoClassifier("fast").fit(texts, labels).score(texts, labels) > 0.9


def test_texts_without_a_table_and_top_classes():
    texts, labels = make_texts(*TEXTS["emoji"])
    with Deployment() as cluster:
        cluster.add_coordinator("--state-dir", "state")
        cluster.add_node(task_delay=None)
        frame = pd.DataFrame({"id": range(400), "note": texts, "sky": labels})
        frame.to_csv(cluster.directory / "sky.csv", index=False)
        cluster.client("train", "sky.csv", "--preset", "fast")
        expected = cluster.client("predict", "sky", "sky.csv", "--top", "2")["predictions"][1][
            "top"
        ]
        assert [entry["label"] for entry in expected] == ["1", "0"]
        for model in "sky@1", "sky.safetensors":
            [row] = cluster.client("predict", model, "--text", texts[1], "--top", "2")[
                "predictions"
            ]
            assert row["top"] == expected
        client = gradmill.Client(cluster.coordinators[0].address)
        assert list(client.predict("sky", texts[:4])) == list(client.predict("sky", frame[:4]))

        regression = ["--as=id=number", "--task=regression", "--output=sky.safetensors"]
        cluster.client("train", "sky.csv", "--preset=fast", "--model=sky", *regression)
        for option, message in ("--text=a", "only feature"), ("--top=2", "requires a classifier"):
            refused = cluster.run("gradmill", "predict", "sky.safetensors", option)
            assert refused.returncode == 2 and message in refused.stderr
        with pytest.raises(ValueError, match="only feature"):
            client.predict("sky@2", texts)
