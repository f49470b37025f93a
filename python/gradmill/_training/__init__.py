"""Trains convolutional networks with PyTorch, for src/ml/vision. Needs the finetune extra."""
