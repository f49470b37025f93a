"""The files of a model, on the Hugging Face hub or on disk."""

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from gradmill._errors import InvalidInputError, UnavailableError, blame_input, one_line

WEIGHTS = "model.safetensors"
PICKLE_SUFFIXES = (".bin", ".ckpt", ".pickle", ".pkl", ".pt", ".pth")
PICKLE_REFUSAL = (
    "pickled weights are refused because loading them can run arbitrary code; "
    "save the model as safetensors or ONNX"
)


@dataclass(frozen=True)
class Source:
    """A set of files that are downloaded on demand."""

    name: str
    """The hub name, or the last component of a path."""
    files: frozenset[str]
    fetch: Callable[[str], Path]
    """Returns the local path of one of `files`."""
    revision: str = ""
    chosen_graph: str | None = None
    """The ONNX file, if the user named one."""

    def find(self, name: str) -> str | None:
        """Look for a file at the top level, and then among the files of an ONNX export."""
        return next((path for path in (name, f"onnx/{name}") if path in self.files), None)

    def config(self, name: str) -> Any:
        """Parse a JSON file. Returns an empty dictionary if the file does not exist."""
        path = self.find(name)
        with blame_input(f"cannot read {path} of {self.name}"):
            return json.loads(self.fetch(path).read_bytes()) if path else {}

    def refusal(self, reason: str) -> InvalidInputError:
        """Return the error for a model that cannot be imported."""
        return InvalidInputError(f"cannot import {self.name}: {reason}")


def open_source(name: str) -> Source:
    """Open ``hf:OWNER/NAME[@REVISION]``, a directory or an ONNX file."""
    if name.startswith("hf:"):
        return _open_repository(name)
    path = Path(name).absolute()
    if not path.exists():
        raise InvalidInputError(f"{name} does not exist; a model on the hub is named hf:OWNER/NAME")
    if path.is_dir():
        root, graph = path, None
    elif path.suffix == ".onnx":
        root = path.parents[1] if path.parent.name == "onnx" else path.parent
        graph = str(path.relative_to(root))
    elif path.suffix in PICKLE_SUFFIXES:
        raise InvalidInputError(f"cannot import {name}: {PICKLE_REFUSAL}")
    else:
        raise InvalidInputError(f"cannot import {name}: expected a directory or an .onnx file")
    paths = (file for pattern in ("*", "onnx/*", "1_Pooling/*") for file in root.glob(pattern))
    files = frozenset(str(file.relative_to(root)) for file in paths)
    return Source(path.name, files, root.joinpath, chosen_graph=graph)


def _open_repository(name: str) -> Source:
    from huggingface_hub import hf_hub_download, model_info

    repository, _, revision = name.removeprefix("hf:").partition("@")
    with _hub_errors(name):
        info = model_info(repository, revision=revision or None, timeout=60)
    print(f"downloading {name}")

    def fetch(file: str) -> Path:
        with _hub_errors(name):
            return Path(hf_hub_download(repository, file, revision=info.sha))

    files = frozenset(file.rfilename for file in info.siblings or [])
    return Source(f"hf:{repository}", files, fetch, revision=info.sha or "")


@contextmanager
def _hub_errors(name: str) -> Iterator[None]:
    from huggingface_hub.errors import HfHubHTTPError, HFValidationError

    try:
        yield
    except HFValidationError:
        raise InvalidInputError(f"{name} is not of the form hf:OWNER/NAME[@REVISION]") from None
    except Exception as error:
        if isinstance(error, HfHubHTTPError) and error.response.status_code in (401, 403, 404):
            raise InvalidInputError(
                f"{name} is not available on the Hugging Face hub; "
                "check the name, or set HF_TOKEN for a private or gated model"
            ) from error
        raise UnavailableError(f"cannot download {name}: {one_line(error)}") from error
