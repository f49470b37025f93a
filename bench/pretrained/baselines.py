"""Other ways to run models: ONNX Runtime, transformers, sentence-transformers and Ray Data."""

import logging
import multiprocessing
import os
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import numpy as np
import onnxruntime

from gradmill._backbone import model_file
from gradmill._backbone.images import ImageTransform

BATCH_SIZE = 8
CORES = 2


class OnnxLoop:
    """ONNX Runtime on one thread, with the graph and the preprocessing of a model file."""

    def __init__(self, model):
        with open(model, "rb") as file:
            backbone = model_file.read(file.fileno())
        settings = backbone.description["preprocessing"]
        self.transform = ImageTransform(
            **{key: settings[key] for key in settings.keys() & vars(ImageTransform())}
        )
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = 1
        self.session = onnxruntime.InferenceSession(backbone.graph, options)

    def __call__(self, batch):
        inputs = (
            {"pixel_values": self.transform(Path(path).read_bytes())[0]} for path in batch["item"]
        )
        return {"class": np.array([self.session.run(["logits"], x)[0].argmax() for x in inputs])}


class Pipeline:
    """The transformers pipeline on one thread, with its default settings."""

    def __init__(self, name):
        import torch
        import transformers

        torch.set_num_threads(1)
        self.pipeline = transformers.pipeline("image-classification", name, device="cpu")

    def __call__(self, batch):
        return self.pipeline(batch["item"], top_k=1)


class SentenceEncoder:
    """sentence-transformers on one thread, with its default settings."""

    def __init__(self, name):
        import torch
        from sentence_transformers import SentenceTransformer

        torch.set_num_threads(1)
        self.model = SentenceTransformer(name, device="cpu")

    def __call__(self, batch):
        return self.model.encode(batch["item"])


def loop_seconds(classifier_type, model, paths):
    """Return the wall time of `loop_times`."""
    return loop_times(classifier_type, model, paths)[0]


def loop_times(classifier_type, model, paths):
    """Split `paths` between one process per core. Return wall and CPU time after warming up."""
    context = multiprocessing.get_context("spawn")
    with context.Manager() as manager, ProcessPoolExecutor(CORES, context) as pool:
        start = manager.Barrier(CORES, timeout=600)
        shares = [
            pool.submit(_time_share, classifier_type, model, paths[core::CORES], start)
            for core in range(CORES)
        ]
        wall, cpu = zip(*(share.result() for share in shares), strict=True)
        return max(wall), sum(cpu)


def _time_share(classifier_type, model, paths, start):
    classify = classifier_type(model)
    classify({"item": paths[:2]})
    start.wait()
    wall, cpu = time.monotonic(), time.process_time()
    classify({"item": paths})
    return time.monotonic() - wall, time.process_time() - cpu


def ray_seconds(model, paths):
    """Time Ray Data from submission to output, on a running cluster without the model."""
    os.environ.update(
        RAY_USAGE_STATS_ENABLED="0", RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0"
    )  # Loopback only.
    import ray.data

    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory,
        ray.init(
            "local",
            num_cpus=CORES,
            include_dashboard=False,
            logging_level="ERROR",
            _temp_dir=directory,
        ),
    ):
        logging.getLogger("ray.data").setLevel(logging.ERROR)
        ray.data.DataContext.get_current().enable_progress_bars = False
        ray.data.range(CORES).take_all()  # Starts Ray Data's own actors.
        begin = time.monotonic()
        # The actors read the files, because separate read tasks would reserve one of the two cores.
        items = ray.data.from_items(paths, override_num_blocks=len(paths) // BATCH_SIZE)
        rows = items.map_batches(
            OnnxLoop,
            fn_constructor_args=[model],
            batch_size=BATCH_SIZE,
            compute=ray.data.ActorPoolStrategy(size=CORES),
            num_cpus=1,
        ).take_all()
        assert len(rows) == len(paths)
        return time.monotonic() - begin


def transformers_probabilities(name, paths):
    """Return the probabilities of the original model for each of transformers' ways to resize."""
    import torch
    from PIL import Image
    from transformers import AutoImageProcessor, AutoModelForImageClassification

    model = AutoModelForImageClassification.from_pretrained(name)
    photographs = [Image.open(path).convert("RGB") for path in paths]
    results = {}
    for backend in "pil", "torchvision":
        processor = AutoImageProcessor.from_pretrained(name, backend=backend)
        with torch.no_grad():
            logits = model(**processor(photographs, return_tensors="pt")).logits
        results[backend] = logits.softmax(1).numpy()
    return results
