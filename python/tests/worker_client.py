"""Starts the worker and the importer in the way that the C++ programs do."""

import json
import socket
import subprocess
import sys
from pathlib import Path

import numpy as np

from gradmill.worker.frames import Frame, receive, send


class Worker:
    def __init__(self, model=None, python_options=()):
        self.channel, theirs = socket.socketpair()
        command = [sys.executable, *python_options, "-P", "-m", "gradmill.worker"]
        with theirs:
            redirect = ["sh", "-c", 'exec "$@" 3<&0 </dev/null', "sh"]
            self.process = subprocess.Popen(redirect + command, stdin=theirs)
        if model:
            response = self.load(model)
            assert "error" not in response, response

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.channel.close()
        self.process.kill()
        self.process.wait()

    def request(self, op, payload=b"", descriptor=None, **fields):
        send(self.channel, Frame({"op": op, **fields}, payload, descriptor))
        return receive(self.channel)

    def load(self, path):
        with open(path, "rb") as file:
            return self.request("load", descriptor=file.fileno()).header

    def classify(self, item):
        return self._vector("classify", item)

    def embed(self, item):
        return self._vector("embed", item)

    def _vector(self, op, item):
        response = self.request(op, item)
        assert "error" not in response.header, response.header
        return np.frombuffer(response.payload, np.float32)


def faulty_python(directory, kind):
    """Return a GRADMILL_PYTHON that runs faulty_machine.py with the argument `kind`."""
    tests = Path(__file__).parent
    command = f'"{sys.executable}" -B "{tests}/faulty_machine.py" {kind}'
    script = directory / f"{kind}-python"
    script.write_text(f'#!/bin/sh\nPYTHONPATH="{tests.parent}" exec {command}\n')
    script.chmod(0o755)
    return str(script)


def run_importer(*arguments, python=sys.executable):
    command = [python, "-P", "-m", "gradmill.importer", *arguments]
    done = subprocess.run(command, stdout=subprocess.PIPE, timeout=900)
    result = json.loads(done.stdout)
    assert done.returncode == int("error" in result)
    return result


def labels_of(path):
    with open(path, "rb") as file:
        header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
    return json.loads(header["__metadata__"]["labels"])
