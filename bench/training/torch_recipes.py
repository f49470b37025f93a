"""Candidate PyTorch recipes for the letters. The fastest to reach each error is reported."""
from typing import NamedTuple

ALL_ROWS, ROUNDS = "torch_time_to_error.py", "torch_rounds.py"


class Recipe(NamedTuple):
    name: str
    script: str
    options: str


def nesterov(hidden: str, batch: int, learning_rate: float, epochs: int) -> Recipe:
    return Recipe(f"Nesterov, {hidden}, batch {batch}, one cycle of {epochs} epochs, learning rate {learning_rate}",
                  ALL_ROWS, f"--optimizer nesterov --hidden {hidden} --batch {batch} --learning-rate {learning_rate} "
                            f"--epochs {epochs}")


def adam(epochs: int, learning_rate: float) -> Recipe:
    return Recipe(f"Adam, 256,128, batch 128, one cycle of {epochs} epochs, learning rate {learning_rate}",
                  ALL_ROWS, f"--optimizer adam --batch 128 --learning-rate {learning_rate} --epochs {epochs}")


# An untuned recipe, which is also reported separately.
PLAIN_ADAM = adam(15, 0.01)

# The likely winners come first, so that the search can abandon slow recipes early.
RECIPES = [
    nesterov("192,96", 128, 0.8, 5),
    nesterov("192,96", 256, 1.2, 5),
    nesterov("256,128", 128, 0.8, 5),
    nesterov("256,128", 256, 1.2, 6),
    PLAIN_ADAM,
    adam(11, 0.01),
    adam(9, 0.01),
    adam(5, 0.02),
    Recipe("11 shards, averaged after each epoch", ROUNDS,
           "--batch 16 --learning-rate 0.1 --steps-per-round 93 --rounds 24 --server-learning-rate 0.7 "
           "--server-momentum 0.7"),
    Recipe("gradmill's fast preset: 11 shards, averaged every 9 steps", ROUNDS,
           "--batch 32 --learning-rate 0.6 --momentum 0.8 --label-smoothing 0.05 --steps-per-round 9 "
           "--rounds 62 --server-learning-rate 1 --server-momentum 0.7"),
]
