"""Prints tests/data/periodic_gradients.txt: PyTorch's gradient for the network of PeriodicEmbeddings in compact_test.cc."""
import torch

NUMBERS, WIDTH, WAVES, HIDDEN, CLASSES, ROWS = 2, 2, 16, 3, 2, 5
INPUTS = NUMBERS * (WIDTH + 1)
SHAPES = [(HIDDEN, INPUTS), (HIDDEN,), (CLASSES, HIDDEN), (CLASSES,), (NUMBERS, WAVES), (NUMBERS, WAVES), (NUMBERS, WIDTH, WAVES)]

sizes = [torch.Size(shape).numel() for shape in SHAPES]
parameters = torch.arange(sum(sizes), dtype=torch.float64).sin().requires_grad_()
w1, b1, w2, b2, frequency, phase, weight = (part.view(shape) for part, shape in zip(parameters.split(sizes), SHAPES))

z = torch.arange(ROWS * NUMBERS, dtype=torch.float64).view(ROWS, NUMBERS) / 2 - 2
x = z / (1 + (z / 3) ** 2).sqrt()
embedded = torch.einsum("rnk,njk->rnj", torch.cos(2 * torch.pi * (x[..., None] * frequency + phase)), weight)
logits = torch.tanh(torch.cat([embedded.flatten(1), x], dim=1) @ w1.T + b1) @ w2.T + b2
torch.nn.functional.cross_entropy(logits, torch.arange(ROWS) % CLASSES).backward()
print(*(f"{value:.14e}" for value in parameters.grad), sep="\n")
