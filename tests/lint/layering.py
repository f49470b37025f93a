"""Checks the #include lines of src/ against the libraries that CMake has declared.

usage: tests/lint/layering.py LIBRARIES_JSON, in the root of the checkout
"""

import graphlib
import json
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

# The start of a header's name, and the CMake target that a library must link to include it.
PACKAGES = {
    "boost/program_options": "Boost::program_options",
    "boost/": "Boost::headers",
    "curl/": "CURL::libcurl",
    "Eigen/": "gradmill_eigen",
    "fast_float/": "FastFloat::fast_float",
    "google/protobuf/": "protobuf::libprotobuf",
    "iconv.h": "Iconv::Iconv",
    "jwt-cpp/": "jwt-cpp::jwt-cpp",
    "libpq": "PostgreSQL::PostgreSQL",
    "omp.h": "gradmill_openmp",
    "onnx/": "ONNX::onnx_proto",
    "openssl/ssl.h": "OpenSSL::SSL",
    "openssl/": "OpenSSL::Crypto",
    "prometheus/": "PkgConfig::Prometheus",
    "pugixml": "pugixml::pugixml",
    "sodium.h": "PkgConfig::Sodium",
    "spdlog/": "spdlog::spdlog",
    "sqlite3": "PkgConfig::Sqlite",
    "thrift/": "PkgConfig::Thrift",
    "utf8proc.h": "PkgConfig::Utf8proc",
    "wire/": "gradmill_wire_types",
    "xgboost/": "PkgConfig::Xgboost",
    "xxhash.h": "PkgConfig::Xxhash",
    "zip.h": "PkgConfig::Libzip",
    "zlib.h": "ZLIB::ZLIB",
}
NOT_IN_A_NODE = {"model/onnx", "net/http", "pipeline/evaluate", "serving/rest"}


class Library(NamedTuple):
    target: str
    links: list[str]  # Its direct dependencies.
    sources: list[str]  # What the targets of its CMakeLists.txt compile, relative to it.
    test: str


def includes(path: Path) -> list[tuple[str, str]]:
    """Returns the opening quote or bracket, and the name, of each included header."""
    return re.findall(r'^\s*#\s*include ([<"])([^>"]+)', path.read_text(), re.M)


def cpp_files(directory: str) -> list[Path]:
    pattern = re.compile(r".*\.(h|cc)(\.in)?")
    return sorted(path for path in Path(directory).rglob("*") if pattern.fullmatch(path.name))


class Layout:
    def __init__(self, libraries: dict[str, Library]) -> None:
        self.libraries = libraries

    def owner(self, path: Path) -> str:
        """Returns the nearest folder above a file that is a library, or an empty string."""
        folders = map(str, path.relative_to("src").parents)
        return next((folder for folder in folders if folder in self.libraries), "")

    def closure(self, folder: str) -> set[str]:
        links = self.libraries[folder].links
        used = [other for other, library in self.libraries.items() if library.target in links]
        return {folder}.union(*map(self.closure, used))

    def check_libraries(self) -> Iterator[str]:
        for folder, library in self.libraries.items():
            if library.sources and not library.test:
                yield f"src/{folder} has no test target; declare one in tests/{folder}"
            for name in library.sources:
                source = Path("src", folder, name).resolve().relative_to(Path.cwd())
                if self.owner(source) != folder:
                    yield f"src/{folder} compiles {source}, which belongs to another library"
        for folder in sorted(NOT_IN_A_NODE & self.closure("compute_node")):
            yield f"compute_node links src/{folder}"

    def check_files(self) -> Iterator[str]:
        closures = {folder: self.closure(folder) for folder in self.libraries}
        folders = defaultdict(set)
        for path in cpp_files("src"):
            if not (folder := self.owner(path)):
                yield f"{path} is in no library; add its folder to src/CMakeLists.txt"
                continue
            library = self.libraries[folder]
            if path.suffix == ".cc" and str(path.relative_to("src")) not in {
                f"{folder}/{name}" for name in library.sources
            }:
                yield f"{path} is not compiled by src/{folder}/CMakeLists.txt"
            for opening, name in includes(path):
                if (header := Path("src", name)).is_file():
                    folders[path.parent] |= {header.parent} - {path.parent}
                    if (used := self.owner(header)) not in closures[folder]:
                        yield f"{path} includes {name}, but its library does not use {used}"
                elif opening == '"' and not Path("include", name).is_file():
                    yield f"{path} includes {name}, which is not a path in src or include"
                else:
                    package = next(
                        (PACKAGES[start] for start in PACKAGES if name.startswith(start)), None
                    )
                    if package and package not in library.links:
                        yield f"{path} includes {name}, but its library does not link {package}"
        try:
            graphlib.TopologicalSorter(folders).prepare()
        except graphlib.CycleError as error:
            yield "these folders include each other: " + ", ".join(map(str, error.args[1][1:]))


def check_users_of_the_public_api() -> Iterator[str]:
    for path in cpp_files("include") + cpp_files("python/src") + cpp_files("examples"):
        for _, name in includes(path):
            if Path("src", name).is_file():
                yield f"{path} includes {name}, which is not in the public API"


def check_json_parsing() -> Iterator[str]:
    for path in cpp_files("src"):
        if path.name != "json_text.cc" and re.search(
            r"[jJ]son::(sax_)?parse\([^)]", path.read_text()
        ):
            yield f"{path} parses JSON itself, which takes seconds to compile; use base/json_text.h"


def find_faults(description: Path) -> list[str]:
    entries = json.loads(description.read_text())
    layout = Layout(
        {
            folder: Library(
                entry["target"],
                entry["links"].split(";"),
                list(filter(None, entry["sources"].split(";"))),
                entry["test"],
            )
            for folder, entry in entries.items()
        }
    )
    return [
        *layout.check_libraries(),
        *layout.check_files(),
        *check_users_of_the_public_api(),
        *check_json_parsing(),
    ]


if __name__ == "__main__":
    sys.exit("\n".join(find_faults(Path(sys.argv[1]))) or None)
