"""The Python API for images and texts, in this process and on a cluster."""

import io
import multiprocessing
import pickle
import signal
import threading

import numpy as np
import pandas as pd
import pytest
from harness import BIN, Deployment
from numpy.testing import assert_allclose, assert_array_equal
from PIL import ExifTags, Image
from scipy.special import softmax
from servers import wait_until
from sklearn.base import clone
from sklearn.exceptions import NotFittedError
from sklearn.model_selection import cross_val_score

import gradmill
import tiny_networks
from gradmill import AutoClassifier, AutoRegressor, Client, DiagnosticWarning, ImageClassifier
from tiny_networks import COLOURS, image_bytes

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

SMALL = {"n_estimators": 2, "hidden_layer_sizes": 16, "epochs": 40, "learning_rate": 0.02}
UNSEEN = [image_bytes(colour, seed=99) for colour in COLOURS]
IMAGES = [image_bytes(colour, seed) for seed in range(8) for colour in COLOURS]
TEXTS = [f"this film {n} is {word} {word}" for n in range(40) for word in ("good", "bad")]
MOODS = ["happy", "sad"] * 40


@pytest.fixture(scope="module", autouse=True)
def files(tmp_path_factory):
    directory = tmp_path_factory.mktemp("items")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GRADMILL_CACHE", str(directory / "cache"))
        patch.setenv("GRADMILL_PYTHON", str(BIN / "gradmill-python"))
        tiny_networks.image_model(directory / "eyes.safetensors", classes=False)
        tiny_networks.text_model(directory / "words.safetensors", classes=False)
        tiny_networks.image_folders(directory / "images", 8)
        yield directory


@pytest.fixture(scope="module")
def colours(files):
    return gradmill.import_model(tiny_networks.image_source(files / "source"))


@pytest.fixture(scope="module")
def sentiment(files):
    return gradmill.load(tiny_networks.text_model(files / "sentiment.safetensors"))


@pytest.fixture(scope="module")
def classifier(files):
    return ImageClassifier(files / "eyes.safetensors", **SMALL).fit(files / "images")


@pytest.fixture(scope="module")
def servers():
    with Deployment() as started:
        # With an empty cache, the nodes must compute the embeddings.
        started.environment["GRADMILL_CACHE"] = str(started.directory / "cache")
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None, slots=1)
        started.wait_for_nodes()
        yield started


@pytest.fixture
def client(servers):
    return Client(servers.addresses)


def copies(model, directory):
    model.save(directory / "copy.safetensors")
    return gradmill.load(directory / "copy.safetensors"), pickle.loads(pickle.dumps(model))


def test_an_imported_model_predicts_and_embeds(colours, sentiment):
    assert list(colours.predict(UNSEEN)) == COLOURS
    assert list(colours.classes_) == ["blue", "green", "red"]
    logits = 4 * colours.embed(UNSEEN)[:, [2, 1, 0]]
    assert_allclose(colours.predict_proba(UNSEEN), softmax(logits, axis=1), atol=1e-6)
    assert list(sentiment.predict(pd.Series(["we love you", "awful"]))) == ["POSITIVE", "NEGATIVE"]
    assert_array_equal(sentiment.embed([None, np.nan]), sentiment.embed(["", ""]))
    assert colours.embed([]).shape == (0, tiny_networks.FEATURES)


@pytest.mark.parametrize(("mode", "format"), [("CMYK", "JPEG"), ("L", "JPEG"), ("RGBA", "PNG")])
def test_paths_bytes_and_pil_images_agree(colours, tmp_path, mode, format):
    path, exif = tmp_path / "photo", Image.Exif()
    exif[ExifTags.Base.Orientation] = 6
    Image.open(io.BytesIO(UNSEEN[0])).convert(mode).save(path, format, exif=exif)
    with Image.open(path) as image:
        embeddings = colours.embed([path, str(path), path.read_bytes(), image])
    assert (embeddings == embeddings[0]).all()


@pytest.mark.parametrize("channels", [(), (1,), (3,), (4,)])
def test_arrays_and_pil_images_agree(colours, channels):
    X = np.random.default_rng(0).integers(0, 256, (2, 21, 17, *channels), np.uint8)
    expected = colours.embed([Image.fromarray(image.squeeze()) for image in X])
    for same in X, list(X), np.asfortranarray(X), X / 255, (X / 255).astype(np.float16):
        assert_array_equal(colours.embed(same), expected)


@pytest.mark.parametrize(
    ("X", "message"),
    [
        (np.zeros((5, 784)), "reshape flattened"),
        (np.zeros((8, 8, 3)), "ambiguous"),
        (np.zeros((2, 3, 8, 8)), "channels last"),
        ([np.zeros((0, 8))], "shape"),
        (np.zeros((2, 8, 8), int), "not int64"),
        (np.full((2, 8, 8), 255.0), "ranges from 255"),
        (np.full((2, 8, 8), -0.5), "ranges from -0.5"),
        (np.full((2, 8, 8), np.nan), "ranges from nan"),
    ],
)
def test_unclear_arrays_are_refused(colours, X, message):
    with pytest.raises((TypeError, ValueError), match=message):
        colours.predict(X)


def test_arrays_train_and_predict_on_a_cluster(classifier, client):
    X = np.stack([Image.open(io.BytesIO(image)).resize((20, 20)) for image in IMAGES])
    model = clone(classifier).set_params(fine_tune=False).fit(X, COLOURS * 8)
    assert model.score(X, COLOURS * 8) == 1
    for images in X[:3], list(X[:3]):
        assert list(client.predict(client.register_model("arrays", model), images)) == COLOURS


def test_only_the_image_classifier_has_image_options():
    names = {"fine_tune", "architecture", "image_size", "augmentation", "shards"}
    assert names <= ImageClassifier().get_params().keys()
    assert names.isdisjoint(AutoClassifier().get_params() | AutoRegressor().get_params())


def test_an_unreadable_image_affects_only_its_row(colours):
    images = [UNSEEN[0], b"corrupt", bytes(65 << 20), UNSEEN[1]]
    for method in colours.predict_proba, colours.embed:
        with pytest.warns(DiagnosticWarning, match="2 of the inputs, first at index 1"):
            values = method(images)
        assert np.isnan(values[1:3]).all()
        assert_array_equal(values[[0, 3]], method(UNSEEN[:2]))
    with pytest.raises(ValueError, match="index 1: .*corrupt"):
        colours.predict(images)


def test_an_unreadable_file_is_named(colours, tmp_path):
    (tmp_path / "bad.jpg").write_bytes(b"corrupt")
    with pytest.raises(ValueError, match=r"index 1: .*bad\.jpg: .*corrupt"):
        colours.predict([UNSEEN[0], tmp_path / "bad.jpg"])
    with pytest.raises(ValueError, match="index 0: the item"):
        colours.predict([b"corrupt"])


def test_wrong_inputs_are_named(files, colours, sentiment):
    with pytest.raises(TypeError, match="list of strings"):
        sentiment.predict("we love you")
    with pytest.raises(TypeError, match="must be a string"):
        sentiment.predict(UNSEEN)
    with pytest.raises(FileNotFoundError):
        colours.predict([files / "absent.png"])
    with pytest.raises(ValueError, match="not a file"):
        colours.predict([files])
    with pytest.raises(ValueError, match="use embed"):
        gradmill.load(files / "eyes.safetensors").predict(UNSEEN)
    with pytest.raises(NotFittedError):
        ImageClassifier().predict(UNSEEN)
    with pytest.raises(ValueError, match="2 labels for 3 images"):
        ImageClassifier().fit(UNSEEN, [0, 1])
    with pytest.raises(ValueError, match="text"):
        ImageClassifier(files / "words.safetensors").fit(files / "images")


def test_models_survive_saving_and_pickling(colours, classifier, tmp_path):
    for model in colours, classifier:
        for copy in copies(model, tmp_path):
            assert type(copy) is type(model)
            assert_array_equal(copy.predict_proba(UNSEEN), model.predict_proba(UNSEEN))


def test_a_loaded_model_does_not_depend_on_its_file(colours, tmp_path):
    path = tmp_path / "model.safetensors"
    colours.save(path)
    loaded = gradmill.load(path)
    path.write_bytes(bytes(path.stat().st_size))
    for copy in copies(loaded, tmp_path):
        assert list(copy.predict(UNSEEN)) == COLOURS


def test_a_trained_model_does_not_depend_on_the_backbone_file(tmp_path):
    path = tiny_networks.image_model(tmp_path / "backbone.safetensors", classes=False)
    trained = ImageClassifier(path, **SMALL).fit(IMAGES, COLOURS * 8)
    path.write_bytes(bytes(path.stat().st_size))
    for copy in copies(trained, tmp_path):
        assert list(copy.predict(UNSEEN)) == COLOURS


def test_numeric_folder_names_match_text_classes(classifier, tmp_path):
    (tmp_path / "1").mkdir()
    (tmp_path / "1" / "image.png").write_bytes(UNSEEN[0])
    assert clone(classifier).fit(IMAGES, ["1", "2", "other"] * 8).score(tmp_path) == 1


def test_a_forked_child_has_its_own_workers(colours, monkeypatch):
    monkeypatch.setattr(colours, "n_jobs", 1)
    expected = colours.embed(UNSEEN)

    def check(index):
        assert (colours.embed([UNSEEN[index]] * 300) == expected[index]).all()

    child = multiprocessing.get_context("fork").Process(target=check, args=[0], daemon=True)
    child.start()
    check(1)
    child.join(100)
    assert child.exitcode == 0
    check(2)


def test_folders_lists_and_the_command_line_train_the_same_model(files, classifier, servers):
    assert list(classifier.predict(UNSEEN)) == COLOURS
    assert classifier.score(files / "images") == 1
    from_lists = clone(classifier).fit(IMAGES, COLOURS * 8)
    options = ["--members=2", "--hidden=16", "--epochs=40", "--learning-rate=0.02"]
    report = servers.client(
        "train", files / "images", "--backbone", classifier.backbone, *options, at=""
    )
    assert (
        report["parameters_sha256"]
        == classifier.parameters_sha256_
        == from_lists.parameters_sha256_
    )


@pytest.mark.parametrize("labels", [[10, 2, -1], [3.0, 1.0, 2.0], ["1", "01", "NA"]])
def test_labels_keep_their_values(classifier, labels):
    assert clone(classifier).fit(IMAGES, labels * 8).predict(UNSEEN).tolist() == labels


def test_cross_validation_and_validation_images(classifier):
    assert cross_val_score(classifier, IMAGES, COLOURS * 8, cv=2).min() > 0.9
    fitted = clone(classifier).fit(IMAGES, COLOURS * 8, X_val=UNSEEN, y_val=COLOURS[::-1])
    assert fitted.metrics_["accuracy"] == pytest.approx(1 / 3)


def test_training_skips_unreadable_images(classifier):
    with pytest.warns(DiagnosticWarning, match="item 24"):
        fitted = clone(classifier).fit([*IMAGES, b"corrupt"], [*COLOURS * 8, "red"])
    assert fitted.parameters_sha256_ == classifier.parameters_sha256_


def test_a_text_classifier_takes_lists_and_tables(files, client, tmp_path):
    model = AutoClassifier(backbone=files / "words.safetensors", **SMALL).fit(TEXTS, MOODS)
    texts = ["this film really is good good", "this film really is bad bad"]
    assert list(model.predict(texts)) == ["happy", "sad"]
    client.register_model("mood", model)
    for X in texts, pd.DataFrame({"text": texts}):
        assert_array_equal(client.predict_proba("mood", X), model.predict_proba(texts))
        for copy in copies(model, tmp_path):
            assert_array_equal(copy.predict_proba(X), model.predict_proba(texts))


def test_text_columns_join_the_other_features(files, client):
    X = pd.DataFrame({"review": TEXTS, "price": np.random.default_rng(0).normal(size=80)})
    y = X["price"] + [1, -1] * 40  # Each column explains half of the variance.
    model = AutoRegressor(backbone=files / "words.safetensors", **SMALL)
    remote = clone(model).set_params(cluster=client).fit(X, y)
    assert model.fit(X, y).score(X, y) > 0.85
    assert list(model.feature_names_in_) == ["review", "price"]
    assert_array_equal(client.predict(client.register_model("stars", remote), X), model.predict(X))
    with pytest.raises(ValueError, match="takes a two-dimensional table"):
        model.predict(TEXTS)


def test_embedded_columns_are_explained(files):
    X = pd.DataFrame({"review": TEXTS, "noise": np.random.default_rng(0).normal(size=80)})
    model = AutoClassifier(backbone=files / "words.safetensors", **SMALL).fit(X, MOODS)
    review, noise = model.permutation_importance(X, MOODS, n_repeats=2).importances_mean
    assert review > 5 * abs(noise)
    review, noise = np.abs(model.shapley_values(X[:10], 0).contributions[:, 0])
    assert review > 5 * noise


def test_single_words_can_be_embedded(files):
    X = pd.DataFrame({"word": ["good", "bad", "love", "hate"] * 20, "n": np.arange(80) % 3})
    model = AutoClassifier(backbone=files / "words.safetensors", **SMALL)
    with pytest.raises(ValueError, match="text_features"):
        model.fit(X, MOODS)
    assert model.fit(X["word"], MOODS).score(X["word"], MOODS) == 1
    assert model.set_params(text_features=["word"]).fit(X, MOODS).score(X, MOODS) == 1


def test_a_cluster_serves_imported_models(client, colours, sentiment):
    for name, model, X in ("colours", colours, [*UNSEEN, b""]), ("sentiment", sentiment, TEXTS):
        assert client.register_model(name, model) == f"{name}@1"
        assert_array_equal(client.predict(name, X[:3]), model.predict(X[:3]))
        assert_array_equal(client.predict_proba(name, X), model.predict_proba(X))
        assert_array_equal(client.embed(name, X), model.embed(X))
        assert_array_equal(client.load_model(name).predict_proba(X), model.predict_proba(X))
    with pytest.raises(ValueError, match="list of images, not a table"):
        client.predict("colours", pd.DataFrame({"a": [1]}))


def test_a_cluster_trains_the_same_model_and_reuses_embeddings(files, client, classifier):
    backbone = client.register_model("eyes", gradmill.load(classifier.backbone))
    remote = clone(classifier).set_params(backbone=backbone, cluster=client)
    for embedded in 24, 0:
        remote.fit(files / "images")
        assert client.jobs()[0]["items"] == embedded
        assert_array_equal(remote.predict_proba(UNSEEN), classifier.predict_proba(UNSEEN))


def test_ctrl_c_cancels_an_embedding_job(colours, request):
    def interrupt():
        wait_until(lambda: client.nodes()[0]["active_tasks"], "the job to start")
        signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    request.addfinalizer(lambda: signal.signal(signal.SIGINT, previous))
    with Deployment() as stalled:
        client = Client(stalled.add_coordinator("--state-dir", "state").address)
        stalled.add_node(task_delay="60min")
        stalled.wait_for_nodes()
        client.register_model("colours", colours)
        threading.Thread(target=interrupt, daemon=True).start()
        with pytest.raises(KeyboardInterrupt):
            client.embed("colours", UNSEEN)
        wait_until(lambda: client.jobs()[0]["state"] == "cancelled", "the cancellation")


def test_split_folders_are_not_classes(files, classifier, tmp_path):
    for split in "train", "test":
        (tmp_path / split).symlink_to(files / "images")
    (tmp_path / "val").mkdir()
    (tmp_path / "val/red").symlink_to(files / "images/blue")
    fitted = clone(classifier).fit(tmp_path)
    assert list(fitted.classes_) == sorted(COLOURS)
    assert fitted.metrics_["accuracy"] == 0  # The validation images are in the wrong folder.


def test_evaluating_images_and_texts(files, classifier, sentiment):
    result = gradmill.evaluate(classifier, files / "images", n_resamples=0)
    assert [own["rows"] for own in result["models"][0]["classes"]] == [8] * len(COLOURS)
    labels = classifier.predict(UNSEEN).tolist()
    with pytest.warns(DiagnosticWarning, match="cannot predict"):
        result = gradmill.evaluate(classifier, [*UNSEEN, b"broken"], [*labels, labels[0]])
    assert (result["rows"], result["models"][0]["metrics"]["accuracy"]["value"]) == (len(UNSEEN), 1)
    result = gradmill.evaluate(sentiment, TEXTS, sentiment.predict(TEXTS), by=MOODS)
    assert [group["rows"] for group in result["groups"]] == [40, 40]
