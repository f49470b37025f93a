"""Progress bars, as a user sees them in a terminal."""

import os
import pty
import subprocess
import sys
import termios

# The table is large enough for idle threads to start fits that the job may never need.
DEFAULTS = """
from sklearn import datasets
from gradmill import AutoClassifier

AutoClassifier().fit(*datasets.load_breast_cancer(return_X_y=True))
"""


def run_in_terminal(program):
    """Return the exit code and the output of a Python program in a pseudo-terminal."""
    terminal, device = pty.openpty()
    termios.tcsetwinsize(device, (24, 100))
    with subprocess.Popen([sys.executable, "-c", program], stdout=device, stderr=device) as process:
        os.close(device)
        output = b""
        try:
            while chunk := os.read(terminal, 4096):
                output += chunk
        except OSError:  # The program has closed the terminal.
            pass
        os.close(terminal)
    return process.returncode, output.decode()


def test_the_defaults_train_in_a_terminal():
    code, output = run_in_terminal(DEFAULTS)
    assert code == 0, output
