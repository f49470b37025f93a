"""Compares the worker's trainer with a plain PyTorch loop. Needs the finetune extra."""

import copy

import torch

from gradmill._training.trainer import Settings, Trainer

torch.set_num_threads(1)
trainer = Trainer(Settings("cnn", 16, 3, [0.5] * 3, [0.25] * 3, "none", 0.5, 0.1, 1, 2))
plain = copy.deepcopy(trainer.network).to(memory_format=torch.contiguous_format)
optimizer = torch.optim.AdamW(
    [{"params": p, "weight_decay": 0.5 if p.ndim > 1 else 0} for p in plain.parameters()], lr=1e-3
)
for step in range(3):
    images = torch.randint(256, (64, 3, 16, 16), dtype=torch.uint8)
    labels, weights = torch.randint(3, (64,)), torch.rand(64)
    loss, errors = trainer.step(images, labels, weights, 1e-3, step)

    halves = ((images / 255 - 0.5) / 0.25).chunk(2)
    replicas = [copy.deepcopy(plain) for _ in halves]
    logits = torch.cat([plain(half) for half in halves])
    losses = torch.nn.functional.cross_entropy(
        logits, labels, reduction="none", label_smoothing=0.1
    )
    expected = losses @ weights / weights.sum()
    optimizer.zero_grad()
    expected.backward()
    optimizer.step()
    for replica, half in zip(replicas, halves, strict=True):
        replica(half)
    for mean, a, b in zip(*(n.buffers() for n in (plain, *replicas)), strict=True):
        mean.copy_((a + b) / 2)

    assert abs(loss / 64 - expected.item()) < 1e-4
    assert errors == (logits.argmax(1) != labels).sum()
    for name, value in trainer.network.state_dict().items():
        if value.is_floating_point():
            assert (value - plain.state_dict()[name]).abs().mean() < 1e-5, name
