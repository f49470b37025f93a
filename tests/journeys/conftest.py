"""The users of the journeys."""

import os
from pathlib import Path

import pytest

from sandbox import user_in_sandbox
from user import ROOT

INSTALLATION = ROOT / "build/journeys"  # scripts/support/install-for-journeys creates it.


@pytest.fixture
def newcomer(tmp_path):
    """A user in a sandbox who has built gradmill, and whose .venv is installed but not active."""
    models = os.environ.get("HF_HOME", str(Path.home() / ".cache/huggingface"))
    with user_in_sandbox(tmp_path, HF_HOME=models) as user:
        user.run(f"mkdir -p .venv && mount --bind {INSTALLATION} .venv")
        # The journeys of one run share their imported backbones, as the commands of one person would.
        if cache := os.environ.get("JOURNEYS_CACHE"):
            user.run(f"mkdir ~/.cache && ln -s {cache} ~/.cache/gradmill")
        yield user


@pytest.fixture
def user(newcomer):
    """The same user, after activating the installation."""
    newcomer.run(". .venv/bin/activate")
    return newcomer
