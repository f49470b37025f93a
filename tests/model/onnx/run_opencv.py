"""Runs an ONNX model in OpenCV. The two data files hold a row-major matrix of floats.

usage: run_opencv.py MODEL OUTPUT_NAME FEATURES INPUT_FILE OUTPUT_FILE
"""

import sys

import cv2
import numpy as np

model, name, features, source, destination = sys.argv[1:]
network = cv2.dnn.readNetFromONNX(model)
assert list(network.getUnconnectedOutLayersNames()) == [name]
network.setInput(np.fromfile(source, np.float32).reshape(-1, int(features)), "features")
network.forward(name).astype(np.float32).tofile(destination)
