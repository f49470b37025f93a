"""Measures the file store against curl and cp. Run it with scripts/bench --store --files."""

import argparse
import filecmp
import os
import pathlib
import statistics
import time

from harness import BIN, Deployment
from memory import peak_anonymous_mb
from servers import SeaweedFS, exit_on_signals
from servers.process import run

MB = 1_000_000


def write_unique(path, megabytes):
    """Writes data that can be neither compressed nor deduplicated by chunk."""
    block = os.urandom(MB - 16)
    with path.open("wb") as file:
        for _ in range(megabytes):
            file.write(os.urandom(16) + block)
    return path


def seconds(*commands):
    os.sync()  # Otherwise the commands would pay for earlier writes.
    start = time.monotonic()
    for command in commands:
        run(command)
    return time.monotonic() - start


def file_command(cluster, *arguments):
    return [cluster.programs / "gradmill", "file", *arguments, "--coordinator", cluster.addresses]


def measure_throughput(options):
    print(f"A file of {options.size} MB to and from SeaweedFS with one copy (median of {options.runs})", flush=True)
    with SeaweedFS() as s3, Deployment(options.bin, s3.environment) as cluster:
        cluster.add_coordinator("--blobs", f"{s3.url}/files")
        curl = ["curl", "-sSf", "--noproxy", "*", "--aws-sigv4", "aws:amz:{AWS_REGION}:s3".format(**s3.environment),
                "-u", "{AWS_ACCESS_KEY_ID}:{AWS_SECRET_ACCESS_KEY}".format(**s3.environment),
                "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
        source, copy = cluster.directory / "source", cluster.directory / "copy"

        def download_seconds(command):
            elapsed = seconds(command)
            assert filecmp.cmp(source, copy, shallow=False)
            copy.unlink()
            return elapsed

        puts, gets = [], []
        for number in range(options.runs):
            write_unique(source, options.size)
            url = f"{s3.environment['AWS_ENDPOINT_URL']}/{s3.bucket}/curl-{number}"
            puts.append((seconds(file_command(cluster, "put", source, "file")), seconds([*curl, url, "-T", source])))
            gets.append((download_seconds(file_command(cluster, "get", "file", copy)),
                         download_seconds([*curl, url, "-o", copy])))
    for name, times in (("put", puts), ("get", gets)):
        ours, peer = (options.size / statistics.median(column) for column in zip(*times))
        print(f"  {name} {ours:.0f} MB/s, curl {peer:.0f} MB/s: {ours / peer:.2f}")


def measure_memory(options):
    print(f"Peak anonymous memory during put and get of {options.large_size} MB, in a directory", flush=True)
    with Deployment(options.bin) as cluster:
        cluster.add_coordinator()
        cluster.add_node(task_delay=None)
        path = write_unique(cluster.directory / "file", options.large_size)

        def put_and_get():
            run(file_command(cluster, "put", path, "file"))
            path.unlink()
            run(file_command(cluster, "get", "file", path))

        peaks = peak_anonymous_mb([*cluster.coordinators, *cluster.nodes], put_and_get)
    for server, peak in peaks.items():
        print(f"  {server.name} {peak:.0f} MB")


def measure_small_files(options):
    print(f"{options.count} files of 4 kB, on SQLite and a directory (median of {options.runs})", flush=True)
    with Deployment(options.bin) as cluster:
        cluster.add_coordinator()
        times = []
        for number in range(options.runs):
            source = cluster.directory / f"small-{number}"
            source.mkdir()
            for name in range(options.count):
                (source / str(name)).write_bytes(os.urandom(4000))
            times.append((seconds(file_command(cluster, "put", "--recursive", source, source.name)),
                          seconds(["cp", "-r", source, f"{source}-copy"], ["sync"])))
            assert cluster.client("file", "ls", source.name)["count"] == options.count
    ours, peer = map(statistics.median, zip(*times))
    print(f"  put --recursive {ours:.2f} s, cp -r and sync {peer:.2f} s: {ours / peer:.2f}")


def main():
    measurements = {"throughput": measure_throughput, "memory": measure_memory, "small": measure_small_files}
    parser = argparse.ArgumentParser(prog="scripts/bench --store --files", description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--bin", type=lambda path: pathlib.Path(path).resolve(), default=BIN, metavar="DIR",
                        help="directory of the programs")
    parser.add_argument("--only", choices=measurements, help="run one measurement")
    parser.add_argument("--size", type=int, default=1000, metavar="MB", help="file size for throughput")
    parser.add_argument("--large-size", type=int, default=5000, metavar="MB", help="file size for memory")
    parser.add_argument("--count", type=int, default=10_000, metavar="N", help="number of small files")
    parser.add_argument("--runs", type=int, default=1, metavar="N", help="repetitions of each timing")
    options = parser.parse_args()
    if min(options.size, options.large_size, options.count, options.runs) < 1:
        parser.error("sizes and counts must be at least 1")
    exit_on_signals()
    for name in [options.only] if options.only else measurements:
        measurements[name](options)


if __name__ == "__main__":
    main()
