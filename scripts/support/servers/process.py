"""Server processes, and the ports and temporary directories that they use."""

import contextlib
import http.client
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]
HOST = "127.0.0.1"


class LaunchError(Exception):
    """A server is not installed, or did not reach the expected state."""


def wait_until(condition, description, seconds=120):
    """Polls `condition` and returns its first true result."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise LaunchError(f"timed out after {seconds} s waiting for {description}")
        time.sleep(0.05)
    return result


def run(command, **options):
    """Runs a command to completion and returns its standard output."""
    done = subprocess.run(command, capture_output=True, text=True, **options)
    if done.returncode != 0:
        raise LaunchError(f"{command[0]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def http_request(port, path, method="GET", body=None, host=HOST):
    """Returns the status and body of a response. The status is 0 if the server did not respond."""
    try:
        with contextlib.closing(http.client.HTTPConnection(host, port, timeout=10)) as connection:
            connection.request(method, path, body)
            response = connection.getresponse()
            return response.status, response.read()
    except (OSError, http.client.HTTPException):
        return 0, b""


def exit_on_signals():
    """Turns the first SIGINT, SIGTERM or SIGHUP into SystemExit. Later ones cannot interrupt the clean-up."""
    signals = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

    def handle(received, _frame):
        for number in signals:
            signal.signal(number, signal.SIG_IGN)
        sys.exit(128 + received)

    for number in signals:
        signal.signal(number, handle)


class Server:
    """A process that can be stopped, killed and started again with the same ports and data."""

    def __init__(self, directory, port, command, is_ready, signals=(signal.SIGTERM, signal.SIGKILL), **options):
        """`is_ready` takes this server. `signals` are sent by stop() and kill(). `options` are for Popen."""
        self.name = directory.name
        self.directory = directory
        self.port = port
        self.address = f"{HOST}:{port}"
        self.process = None
        self._command = [str(word) for word in command]
        self._is_ready = is_ready
        self._stop_signal, self._kill_signal = signals
        self._options = options
        self.log_path = directory.with_suffix(".log")

    def start(self, wait=True):
        """Starts the process. The kernel kills it when the calling thread ends, so it cannot be orphaned."""
        with self.log_path.open("wb") as log:
            # A process group of its own shields it from Ctrl-C, so that servers stop in order.
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", self._kill_signal.name, *self._command], cwd=self.directory,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0, **self._options)
        if wait:
            self.wait_until_ready()

    def wait_until_ready(self):
        with contextlib.suppress(LaunchError):
            wait_until(lambda: not self.is_running() or self._is_ready(self), self.name)
            if self.is_running():
                return
        raise LaunchError(f"{self.name} did not start; its log ends with:\n{self.log()[-2000:]}")

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def child(self, pattern):
        """Waits for the child process whose command line matches `pattern`, and returns its ID."""
        command = ["pgrep", "--parent", str(self.process.pid), "--full", pattern]
        return int(wait_until(lambda: subprocess.run(command, capture_output=True).stdout, pattern))

    def log(self):
        """The output since the last start."""
        return self.log_path.read_text(errors="replace")

    def stop(self):
        """Shuts the server down cleanly."""
        self._end(self._stop_signal)

    def kill(self):
        """Ends the server as a crash would."""
        self._end(self._kill_signal)

    def _end(self, number):
        if not self.is_running():
            return
        self.process.send_signal(number)
        self.process.send_signal(signal.SIGCONT)  # A test may have suspended it.
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()


class ServerGroup(contextlib.ExitStack):
    """Owns servers, their ports and a temporary directory. Subclasses implement _launch()."""

    def __enter__(self):
        try:
            prefix = f"gradmill-{type(self).__name__.lower()}-"
            self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix=prefix)))
            self._launch()
        except BaseException:
            self.close()
            raise
        return self

    def _launch(self):
        raise NotImplementedError

    def reserve_port(self, port=0):
        """Returns a free port. A bound socket keeps it from being assigned again while its server is down."""
        holder = self.enter_context(socket.socket())
        holder.bind((HOST, port))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # After bind(), which must be exclusive.
        return holder.getsockname()[1]

    def add_server(self, name, port, command, is_ready, **options):
        """Returns a Server with a working directory of its own, not yet started."""
        directory = self.directory / name
        directory.mkdir()
        server = Server(directory, port, command, is_ready, **options)
        self.callback(server.kill)  # Its data is about to be deleted.
        return server
