"""Copies the conda-forge libraries that a package's binaries load, and collects their licences.

usage: bundle_libraries.py deb|wheel CONDA_PREFIX LIBRARY_DIRECTORY LICENCE_DIRECTORY BINARY...

The Debian package installs LIBRARY_DIRECTORY as /usr/lib/gradmill. For a wheel, `auditwheel repair` takes the libraries
from there. They need a newer C++ runtime than a manylinux_2_28 system has, and auditwheel never bundles libstdc++, so the
copy of libstdc++ gets a private name.

The programs use only that copy. A Python process must not have two runtimes, because exceptions and locales are shared
with other extensions. So the extension lists the system's libstdc++ first, which then supplies every symbol of the
manylinux policy, also to the copy. The newer symbols get private version names, and always come from the copy. Red Hat's
GCC Toolset divides the runtime in the same way.
"""

import json
import re
import shutil
import struct
import subprocess
import sys
from pathlib import Path

from elftools.elf.elffile import ELFFile
from elftools.elf.hash import ELFHashTable

RUNTIME, PRIVATE_RUNTIME = "libstdc++.so.6", "libstdc++-gradmill.so.6"
# For each family of symbol versions: the newest that manylinux_2_28 allows, and a private name of the same length.
VERSIONS = {"GLIBCXX": ((3, 4, 24), "GRADCXX"), "CXXABI": ((1, 3, 11), "GRDABI")}
# These leave no shared library behind, but their code is in the programs.
COMPILED_IN = {"eigen", "fast_float", "jwt-cpp", "libboost-headers", "libgomp", "nlohmann_json"}


def patchelf(path, *arguments):
    return subprocess.check_output(["patchelf", *arguments, path], text=True)


def private_version(name):
    """Returns the new name of a symbol version, or None if it keeps its name."""
    family, _, number = name.partition("_")
    if family not in VERSIONS or not re.fullmatch(r"[\d.]+", number):
        return None
    newest, private = VERSIONS[family]
    return f"{private}_{number}" if tuple(map(int, number.split("."))) > newest else None


def version_records(elf):
    """Yields each version that a file needs or defines, with the offsets of its name and of its name's hash."""
    strings = elf.get_section_by_name(".dynstr")["sh_offset"]
    for section in elf.iter_sections("SHT_GNU_verneed"):
        offset = section["sh_offset"]
        for library, versions in section.iter_versions():
            record = offset + library["vn_aux"]
            for version in versions:
                yield version.name, strings + version["vna_name"], record
                record += version["vna_next"]
            offset += library["vn_next"]
    for section in elf.iter_sections("SHT_GNU_verdef"):
        offset = section["sh_offset"]
        for definition, names in section.iter_versions():
            version = next(names)
            yield version.name, strings + version["vda_name"], offset + 8  # The field vd_hash.
            offset += definition["vd_next"]


def use_private_runtime(path):
    with path.open("r+b") as file:
        for name, name_offset, hash_offset in list(version_records(ELFFile(file))):
            if private := private_version(name):
                file.seek(name_offset)
                file.write(private.encode())
                file.seek(hash_offset)
                file.write(struct.pack("<I", ELFHashTable.elf_hash(private)))
    patchelf(path, "--replace-needed", RUNTIME, PRIVATE_RUNTIME)


def remove_build_paths(path, prefix):
    """Replaces `prefix` in a library with a path of equal length that nobody can create.

    OpenSSL and Kerberos look there for settings and modules, which another user could otherwise plant on the target machine.
    """
    old = bytes(prefix)
    path.write_bytes(path.read_bytes().replace(old, b"/proc/none".ljust(len(old), b"/")))


def write_empty_icu_data(path):
    """Writes a library that stands in for ICU's 33 MB of locale data.

    SQLite links ICU for collations, and libcurl for the domains of cookies. gradmill uses neither. Case folding, which
    SQLite's LIKE needs, is part of ICU's code.
    """
    source = f"const char icudt{path.suffix[1:]}_dat[64] __attribute__((aligned(16))) = {{0}};"
    subprocess.run(["gcc", "-shared", "-s", f"-Wl,-soname,{path.name}", "-o", path, "-xc", "-"],
                   input=source, text=True, check=True)


def conda_libraries(prefix, binaries):
    """Returns the libraries in `prefix` that the binaries load, by the names under which they are loaded."""
    listing = subprocess.check_output(["ldd", *binaries], text=True)
    paths = {name: Path(path).resolve() for name, path in re.findall(r"(\S+) => (/\S+)", listing)}
    return {name: path for name, path in paths.items() if path.is_relative_to(prefix)}


def copy_licences(prefix, libraries, directory):
    files = {str(path.relative_to(prefix)) for path in libraries}
    lines = ["This package contains code from these conda-forge packages. Their recipes name the sources.\n\n"]
    directory.mkdir(parents=True)
    for record in sorted(prefix.glob("conda-meta/*.json")):
        package = json.loads(record.read_text())
        if package["name"] in COMPILED_IN or files.intersection(package["files"]):
            lines.append(f"{record.stem}: {package['license']}\n")
            target = directory / package["name"]
            target.mkdir()
            if record.with_suffix(".licenses").exists():
                shutil.copytree(record.with_suffix(".licenses"), target, dirs_exist_ok=True)
            for name in package["files"]:
                if name.startswith("share/licenses/"):
                    shutil.copy(prefix / name, target)
            if not any(target.iterdir()) and package["license"] != "blessing":  # SQLite is in the public domain.
                sys.exit(f"{record.stem} has no licence file; delete {prefix}, and run the command again")
    (directory / "SOURCES.txt").write_text("".join(lines))


def prepare_for_auditwheel(copies, binaries):
    for path in (*copies.iterdir(), *binaries):
        use_private_runtime(path)
    patchelf((copies / RUNTIME).rename(copies / PRIVATE_RUNTIME), "--set-soname", PRIVATE_RUNTIME)
    for path in binaries:
        patchelf(path, "--force-rpath", "--set-rpath", copies)
        if path.suffix == ".so":
            patchelf(path, "--add-needed", RUNTIME)  # It becomes the first entry.


def main(kind, prefix, copies, licences, *binaries):
    libraries = conda_libraries(prefix, binaries)
    copy_licences(prefix, libraries.values(), licences)
    copies.mkdir(parents=True)
    for name, path in libraries.items():
        if name.startswith("libicudata."):
            write_empty_icu_data(copies / name)
        else:
            subprocess.run(["strip", "--strip-unneeded", "-o", copies / name, path], check=True)
        remove_build_paths(copies / name, prefix)
    if kind == "wheel":
        prepare_for_auditwheel(copies, binaries)
    else:
        for path in (*copies.iterdir(), *binaries):
            patchelf(path, "--force-rpath", "--set-rpath", "/usr/lib/gradmill")


if __name__ == "__main__":
    main(sys.argv[1], *(Path(argument).resolve() for argument in sys.argv[2:]))
