"""The only networks that a worker builds. src/ml/learners/cnn/cnn_config.cc lists their sizes."""

from collections import OrderedDict

import timm
from torch import nn

from gradmill._backbone.model_file import FINE_TUNABLE
from gradmill._errors import InvalidInputError

_CNN_FEATURES = 128


def build(architecture: str, image_size: int, classes: int) -> nn.Sequential:
    """Return a randomly initialised ``body`` that computes features, and a linear ``head``.

    No layer draws random numbers, because the threads of a step would race for them.
    """
    if architecture == "cnn":
        body, features = _small_cnn(image_size), _CNN_FEATURES
    elif architecture in FINE_TUNABLE:
        body = timm.create_model(architecture, pretrained=False, num_classes=0)
        features = body.num_features
    else:
        raise InvalidInputError(f"the architecture {architecture!r} cannot be trained")
    return nn.Sequential(OrderedDict(body=body, head=nn.Linear(features, classes)))


def _small_cnn(side: int) -> nn.Module:
    """Return convolution blocks that halve the image to less than 8 pixels, and a dense layer."""
    layers = []
    channels, wider = 3, 32
    while side >= 8:
        convolution = nn.Conv2d(channels, wider, 3, padding=1, bias=False)
        layers += [convolution, nn.MaxPool2d(2), nn.BatchNorm2d(wider), nn.ReLU()]
        side, channels, wider = side // 2, wider, min(2 * wider, 128)
    dense = nn.Linear(channels * side * side, _CNN_FEATURES, bias=False)
    return nn.Sequential(*layers, nn.Flatten(), dense, nn.BatchNorm1d(_CNN_FEATURES), nn.ReLU())
