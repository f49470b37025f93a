"""Serves a model over HTTP, by running ``gradmill serve`` in the background."""

import atexit
import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Sequence
from contextlib import ExitStack
from typing import IO, Protocol

from gradmill._cluster import BaseClient, StrPath
from gradmill._programs import program_path

_ERROR_OF_EXIT_CODE = {2: ValueError, 4: ConnectionError, 5: PermissionError, 6: LookupError}

_Option = StrPath | Sequence[str] | float | None


class _Saveable(Protocol):
    def save(self, path: str) -> None: ...


class Server:
    """A running model server, as returned by `serve`. A ``with`` block stops it on exit.

    Attributes
    ----------
    url : str
        The address of the home page. Send rows to ``url + "/predict"``.
    """

    def __init__(self, url: str, resources: ExitStack) -> None:
        self.url = url
        self._resources = resources
        self._owner = os.getpid()
        atexit.register(self.stop)

    def stop(self) -> None:
        """Let the requests in progress finish, and stop the server. Further calls do nothing."""
        atexit.unregister(self.stop)
        if os.getpid() == self._owner:  # A forked child also runs the exit handlers.
            self._resources.close()

    def __enter__(self) -> Server:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<gradmill.Server at {self.url}>"


def serve(
    model: StrPath | _Saveable,
    *,
    port: int = 8080,
    token: str | None = None,
    cluster: str | BaseClient | None = None,
    reload_interval: float = 1,
    **options: _Option,
) -> Server:
    """Serve a model over HTTP until `Server.stop` is called or Python exits.

    Parameters
    ----------
    model : estimator, path or str
        A fitted estimator that has ``save``, a model file, or a registered name. A file is reloaded
        when it is replaced, and ``"NAME@champion"`` follows promotions and rollbacks. A bare name
        means ``NAME.safetensors`` or the champion, and raises ValueError if they differ.
    port : int, default=8080
        The HTTP port. 0 picks a free port.
    token : str, optional
        The bearer token that requests must carry, of at least 16 characters.
    cluster : Client or str, optional
        The cluster that has the registered model. By default, that of the command line.
    reload_interval : float, default=1
        Seconds between checks for a new version. 0 turns reloading off.
    **options
        Other options of ``gradmill serve``, such as ``name="churn"``, ``access_log=True`` or
        ``cors_origin=["https://example.com"]``.

    Returns
    -------
    Server
        The server, which is ready for requests. Its log goes to ``sys.stderr``.
    """
    options |= {"port": port, "reload_interval": f"{reload_interval}s", "stop_on_eof": True}
    environment = dict(os.environ)
    if token is not None:
        environment["GRADMILL_SERVE_TOKEN"] = token
    if cluster is not None:
        client = cluster if isinstance(cluster, BaseClient) else BaseClient(cluster)
        options |= {"coordinator": client.address, "tls_coordinators": client.tls_coordinators}
        for name in ("tls_cert", "tls_key", "tls_ca"):
            environment[f"GRADMILL_{name.upper()}"] = os.fspath(getattr(client, name))
    with ExitStack() as resources:
        process = subprocess.Popen(
            ["gradmill", "serve", _model_argument(model, resources), *_as_arguments(options)],
            executable=program_path("client"),
            env=environment,
            stdin=subprocess.PIPE,  # It closes however Python ends, which stops the server.
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
        )
        resources.enter_context(process)
        resources.callback(process.terminate)
        assert process.stdout is not None
        assert process.stderr is not None
        if not (url := process.stdout.readline().strip()):
            message = process.stderr.read().strip().removeprefix("gradmill: ")
            raise _ERROR_OF_EXIT_CODE.get(process.wait(), RuntimeError)(message)
        log = threading.Thread(target=_forward, args=[process.stderr], daemon=True)
        log.start()
        resources.callback(_end, process, log)
        return Server(url, resources.pop_all())


def _model_argument(model: StrPath | _Saveable, resources: ExitStack) -> str:
    if isinstance(model, str | os.PathLike):
        return os.fspath(model)
    if not hasattr(model, "save"):
        raise TypeError(f"{type(model).__name__} has no model file, so it cannot be served")
    directory = resources.enter_context(tempfile.TemporaryDirectory(prefix="gradmill-"))
    model.save(path := os.path.join(directory, "model.safetensors"))
    return path


def _as_arguments(options: dict[str, _Option]) -> list[str]:
    words = []
    for name, value in options.items():
        option = "--" + name.replace("_", "-")
        if value is True:
            words.append(option)
        elif value is not None and value is not False:
            words += [option, ",".join(value) if isinstance(value, list | tuple) else str(value)]
    return words


def _forward(log: IO[str]) -> None:
    for line in log:
        sys.stderr.write(line)


def _end(process: subprocess.Popen[str], log: threading.Thread) -> None:
    process.terminate()
    process.wait()
    log.join()
