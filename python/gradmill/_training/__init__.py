"""Trains convolutional networks with PyTorch, for src/ml/learners/cnn. Needs the finetune extra."""
