"""Stores and runs pretrained networks. The importer verifies the same code that the worker runs."""

import os

# Otherwise, importing ONNX Runtime stores a device ID and starts a thread that uploads usage data.
os.environ["ORT_DISABLE_TELEMETRY"] = "1"

HEIF_PLUGINS = ("pi_heif", "pillow_heif")
"""The Pillow plugins for HEIC images, which are used if they are installed."""
