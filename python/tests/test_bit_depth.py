"""The conversion of deep images to 8 bits."""

import numpy as np
from PIL import Image

from gradmill._backbone.bit_depth import reduce_depth


def test_a_hot_pixel_does_not_hide_a_deep_image():
    values = np.linspace(100, 300, 1024).astype(np.uint16).reshape(32, 32)
    values[0, 0] = 65535
    image, warning = reduce_depth(Image.fromarray(values), deep_colour=False)
    assert warning == "rescaled"
    assert len(np.unique(image)) > 32
