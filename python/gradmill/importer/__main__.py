"""The importer's command line, and its cache of model files."""

import argparse
import hashlib
import json
import os
import re
import shutil
import signal
import sys
import uuid
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stdout, suppress
from pathlib import Path
from typing import IO
from urllib.parse import quote

from gradmill._backbone import model_file
from gradmill._errors import InvalidInputError, UnavailableError, blame_input, error_response
from gradmill._extras import has_extra, require_extra

CACHE_BYTES_MAX = 4 << 30
# The cache names a file after its digest or its quoted hub name. It never evicts other files.
_CACHED_NAME = re.compile(r"([0-9a-f]{64}|.+%2F.+)\.safetensors")


def import_model(source: str, output: Path | None = None, labels: list[str] | None = None) -> Path:
    """Import `source` and return the model file, which is in the cache unless `output` is given.

    A model from the hub is downloaded and converted only once. `labels` replaces its class names.
    """
    if not source.startswith("hf:") or labels is not None:
        built = _build_file(source, output, labels)
        if not output:
            _trim_cache(built)
        return built
    cached = _cache_path(quote(source.removeprefix("hf:"), safe="@"))
    if not cached.exists() or _is_damaged(cached):
        _build_file(source, cached, None)
    elif _lacks_weights(cached):
        try:
            _build_file(source, cached, None)
        except (InvalidInputError, UnavailableError) as error:
            print(f"warning: using the cached import, which cannot be fine-tuned: {error}")
    _trim_cache(cached)
    if output:
        with cached.open("rb") as original, _replacing(output) as copy:
            shutil.copyfileobj(original, copy)
    return output or cached


def _trim_cache(used: Path) -> None:
    """Mark a cached file as used, and evict the least recently used others beyond the limit."""
    with suppress(OSError):  # The cache may be read-only, or another process may be trimming it.
        os.utime(used)
        entries = [path for path in used.parent.iterdir() if _CACHED_NAME.fullmatch(path.name)]
        total = 0
        for path in sorted(entries, key=os.path.getmtime, reverse=True):
            total += path.stat().st_size
            if total > CACHE_BYTES_MAX and path != used:
                path.unlink()


def _is_damaged(path: Path) -> bool:
    with path.open("rb") as file:
        if is_damaged := model_file.is_damaged(file):
            print(f"the cached file {path} is damaged or outdated, so the model is imported again")
    return is_damaged


def _lacks_weights(path: Path) -> bool:
    """Return whether a file was imported before the extra for fine-tuning was installed."""
    with path.open("rb") as file:
        description = model_file.read_description(file.fileno())
    is_fine_tunable = description["architecture"] in model_file.FINE_TUNABLE
    return is_fine_tunable and "weights_sha256" not in description and has_extra("finetune")


def _build_file(source: str, path: Path | None, labels: list[str] | None) -> Path:
    require_extra("pretrained", "importing a pretrained model")
    from gradmill.importer.assembly import assemble

    backbone, labels = assemble(source, labels)
    identity = json.dumps([backbone.description, labels]).encode()
    path = path or _cache_path(hashlib.sha256(identity).hexdigest())
    with _replacing(path) as file:
        model_file.write(file, backbone, labels)
    return path


def _cache_path(name: str) -> Path:
    caches = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    directory = Path(os.environ.get("GRADMILL_CACHE") or Path(caches, "gradmill"), "models")
    with blame_input("cannot create the model cache; set GRADMILL_CACHE to a writable directory"):
        directory.mkdir(parents=True, exist_ok=True)
    return directory / f"{name}.safetensors"


@contextmanager
def _replacing(path: Path) -> Iterator[IO[bytes]]:
    """Open a temporary file that atomically replaces `path` once it is complete."""
    temporary = path.with_name(f".{uuid.uuid4().hex}.tmp")
    try:
        with blame_input(f"cannot write {path}"), temporary.open("xb") as file:
            yield file
            file.flush()
            os.fsync(file.fileno())
            temporary.replace(path)
    finally:
        temporary.unlink(missing_ok=True)


def main() -> int:
    """Print the model file's path and description, or an error, and return the exit code."""
    parser = argparse.ArgumentParser(prog="gradmill.importer")
    parser.add_argument("source", help="hf:OWNER/NAME[@REVISION], a directory or an .onnx file")
    parser.add_argument("--output", type=Path, help="model file to write (default: in the cache)")
    parser.add_argument("--labels", type=Path, help="text file with one class name per line")
    arguments = parser.parse_args()
    for number in signal.SIGINT, signal.SIGTERM:  # Exit quietly, and remove temporary files.
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    os.environ.setdefault("HF_HUB_DISABLE_TELEMETRY", "1")
    if not sys.stderr.isatty():
        os.environ.setdefault("HF_HUB_DISABLE_PROGRESS_BARS", "1")
    try:
        with blame_input("cannot read the labels"):
            labels = arguments.labels and arguments.labels.read_text("utf-8").strip().splitlines()
        with redirect_stdout(sys.stderr):
            path = import_model(arguments.source, arguments.output, labels)
        with path.open("rb") as file:
            description = model_file.read_description(file.fileno())
    except Exception as error:
        print(json.dumps(error_response(error)))
        return 1
    print(json.dumps({"path": str(path.absolute()), **description}))
    return 0


if __name__ == "__main__":
    sys.exit(main())
