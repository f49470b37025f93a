"""Measures how soon the web UI is usable with a long job list or a wide model, in Chromium against a real cluster."""
import argparse
import json
import os
import shutil
import subprocess


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow job_list", description=__doc__)
    parser.add_argument("--bin", default="build/release/bin")
    parser.add_argument("--jobs", type=int, default=2000)
    options = parser.parse_args()
    if not shutil.which("chromium"):
        subprocess.run(["scripts/support/install-packages", "chromium"], check=True)
    subprocess.run(["scripts/support/install-node-packages"], check=True)
    result = json.loads(subprocess.check_output(["node", "web/tests/list_bench.js", str(options.jobs)],
                                                env=os.environ | {"GRADMILL_BIN": options.bin}))
    empty = result["empty_list"]["seconds"]
    print(f"first load, compressed: {result['first_use']['bytes'] / 1000:.0f} kB")
    print(f"an empty list: {empty:.3f} s")
    for key, name in ("long_list", f"{options.jobs} jobs"), ("wide_model", "a model with 500 columns and 50 classes"):
        seconds = result[key]["seconds"]
        print(f"{name}: {seconds:.3f} s, {seconds / empty:.2f} times the empty list")
    print(f"the slowest change of the sort order or of a filter: {result['slowest_change']:.3f} s")


if __name__ == "__main__":
    main()
