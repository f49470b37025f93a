"""Measures the loss on large real tables, and how the training time falls with more slots and nodes.

Each part replaces its results in scale.json, from which scale.md, its plot and a table in the README are rendered.
"""
import argparse
import json
import os
import re
import sys
import tempfile
import time
from pathlib import Path

from servers import exit_on_signals

from bench.common.processes import BIN, RESULTS, ROOT, Failed, run
from bench.report import machine
from bench.scale import page, plots, tables
from bench.scale.parts import PARTS, Settings, log

PARTITION_BYTES = 8 << 20


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "scripts/bench --scale", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="parts:\n" + "\n".join(f"  {name:12}{part.__doc__}" for name, part in PARTS.items()))
    parser.add_argument("--only", nargs="*", choices=PARTS, metavar="PART",
                        help="the parts to measure (default: all; loss only with --tables); without a part, only render")
    parser.add_argument("--size", type=float, default=1, metavar="FACTOR",
                        help="multiplies the rows of the generated tables; below 1, also the size of a partition")
    parser.add_argument("--preset", choices=("auto", "fast", "accurate", "best"), default="auto", help="default: auto")
    parser.add_argument("--tables", type=Path, metavar="DIR",
                        help="real tables for loss and slots, listed in index.tsv")
    parser.add_argument("--simulate", choices=tables.GENERATORS, nargs="+", default=["clicks"],
                        help="the tables of the part simulation (default: clicks, which needs the most traffic)")
    parser.add_argument("--output", type=Path, metavar="DIR",
                        help="default: bench/results, or build/scale with another size or preset")
    options = parser.parse_args()
    if options.size <= 0:
        parser.error("--size must be positive")
    if options.only is None:
        options.only = [name for name in PARTS if options.tables or name != "loss"]
    if not options.output:
        options.output = RESULTS if (options.size, options.preset) == (1, "auto") else ROOT / "build" / "scale"
    return options


def render(record: page.Record, directory: Path) -> None:
    text = page.render(record)
    (directory / "scale.md").write_text(text)
    if "loss" in record and directory == RESULTS:
        readme = ROOT / "README.md"
        readme.write_text(re.sub(r"(?s)(?<=<!-- large tables -->).*(?=<!-- end of large tables -->)",
                                 lambda _: f"\n\n{page.loss_summary(record['loss'])}\n\n", readme.read_text()))
    if "simulation" in record:
        plots.speed_up(record, directory / "scale_nodes.svg")
    print(text)


def main() -> None:
    options = parse_arguments()
    exit_on_signals()
    if options.size < 1:
        os.environ.setdefault("GRADMILL_TEST_PARTITION_BYTES", str(round(PARTITION_BYTES * options.size)))
    real_tables = tables.listed(options.tables) if options.tables else []
    environment = {"Version": run([str(BIN / "gradmill"), "--version"]).stdout.split()[1],
                   "Date": time.strftime("%Y-%m-%d"), "Size": f"{options.size:g}", "Preset": options.preset,
                   "Processor": machine.processor(), "Cores": str(len(os.sched_getaffinity(0)))}
    options.output.mkdir(parents=True, exist_ok=True)
    path = options.output / "scale.json"
    record, failures = json.loads(path.read_text()) if path.exists() else {}, []
    with tempfile.TemporaryDirectory(prefix="gradmill-bench-") as directory:
        settings = Settings(Path(directory), options.size, options.preset, tuple(real_tables), tuple(options.simulate))
        for name in options.only:
            log(f"part: {name}")
            try:
                record[name] = PARTS[name](settings) | {"environment": environment}
                path.write_text(json.dumps(record, indent=2) + "\n")
            except Failed as error:
                log(f"{name} failed: {error}")
                failures.append(name)
    if record:
        render(record, options.output)
    if failures:
        sys.exit(f"failed: {', '.join(failures)}")


if __name__ == "__main__":
    main()
