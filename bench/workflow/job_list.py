"""Measures sorting and filtering a long job list in the web UI, in Chromium against a real cluster."""
import argparse
import json
import os
import shutil
import subprocess


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow job_list", description=__doc__)
    parser.add_argument("--bin", default="build/release/bin")
    parser.add_argument("--jobs", type=int, default=5000)
    options = parser.parse_args()
    if not shutil.which("chromium"):
        subprocess.run(["scripts/support/install-packages", "chromium"], check=True)
    subprocess.run(["scripts/build-page", "--packages"], check=True)
    result = json.loads(subprocess.check_output(["node", "web/tests/list_bench.js", str(options.jobs)],
                                                env=os.environ | {"GRADMILL_BIN": options.bin}))
    print(f"load {options.jobs} jobs: {result.pop('load'):.3f} s")
    for action, seconds in result.items():
        print(f"{action}, slowest of {len(seconds)}: {max(seconds):.3f} s")


if __name__ == "__main__":
    main()
