"""Turns a trained network into a backbone that ONNX Runtime serves."""

import copy
import io
from dataclasses import asdict

import torch

from gradmill._backbone import model_file
from gradmill._backbone.images import ImageTransform
from gradmill._backbone.torch_export import export_graph
from gradmill._training.trainer import Trainer


def backbone_file(trainer: Trainer, source: str) -> bytes:
    """Return a model file with the network's body and the preprocessing of its training."""
    settings = trainer.settings
    side = settings.image_size
    body = copy.deepcopy(trainer.network.body).to(memory_format=torch.contiguous_format).eval()
    graph = export_graph(body, torch.zeros(1, 3, side, side), "pixel_values", "features")
    preprocessing = asdict(ImageTransform.for_training(side)) | {
        "mean": settings.mean,
        "deviation": settings.deviation,
        "logits_output": "",
        "features_output": "features",
        "pooling": "none",
        "normalize": False,
    }
    description = {
        "input": "image",
        "source": source,
        "revision": "",
        "architecture": settings.architecture,
        "parameters": sum(parameter.numel() for parameter in body.parameters()),
        "sha256": model_file.network_digest(graph, b"", preprocessing),
        "preprocessing": preprocessing,
        "classes": 0,
        "features": trainer.network.head.in_features,
    }
    file = io.BytesIO()
    model_file.write(file, model_file.Backbone(description, graph), [])
    return file.getvalue()
