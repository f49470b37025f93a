"""Renders the training and serving pages in bench/results from the JSON records beside them."""
import argparse
import json
from pathlib import Path
from typing import Any, Iterable, Mapping, Optional

from bench.common.processes import RESULTS
from bench.common.tables import aligned, markdown
from bench.report.layout import SERVING, TRAINING, Page, Row, Section

Metrics = Mapping[str, float]

HEADINGS = ("Measurement", "gradmill", "Baseline", "Baseline's result", "Ratio")


def number(value: float) -> str:
    """Formats a number with four significant digits or thousands separators."""
    return f"{value:,.0f}" if abs(value) >= 10000 else f"{value:.4g}"


def ratio(row: Row, metrics: Metrics) -> Optional[float]:
    """Returns how many times better gradmill is than the row's baseline, or None if either result is missing."""
    if row.ratio_key:
        return metrics.get(row.ratio_key)
    if row.key not in metrics or row.baseline_key not in metrics:
        return None
    quotient = metrics[row.key] / metrics[row.baseline_key]
    return quotient if row.unit.endswith("/s") else 1 / quotient


def cells(row: Row, metrics: Metrics, loss: str = "**{}**") -> list[str]:
    """Returns the cells under HEADINGS. `loss` formats a ratio below 1."""
    def result(key: str) -> str:
        return f"{number(metrics[key])} {row.unit}".rstrip() if key in metrics else "no result"

    if not row.baseline:
        return [row.description, result(row.key), "", "", ""]
    value = ratio(row, metrics)
    comparison = "" if value is None else (loss if value < 1 else "{}").format(number(value))
    return [row.description, result(row.key), row.baseline, result(row.baseline_key), comparison]


def _table(section: Section, metrics: Metrics) -> str:
    columns = len(HEADINGS) if any(row.baseline for row in section.rows) else 2
    return markdown(HEADINGS[:columns], (cells(row, metrics)[:columns] for row in section.rows))


def for_terminal(sections: Iterable[Section], metrics: Metrics) -> str:
    return "\n\n".join(
        aligned((section.title, *HEADINGS[1:]), (cells(row, metrics, "{} (worse)") for row in section.rows))
        for section in sections)


def render(page: Page, record: Mapping[str, Any]) -> str:
    """Returns the Markdown of a page."""
    runs = record["runs"]
    statistic = "comes from a single run" if runs == 1 else f"is the median of {runs} runs"
    parts = [f"# {page.title}",
             f"Version {record['version']}, recorded on {record['date']} by `scripts/bench --runs {runs}` in "
             f"[this environment](#environment). Each value {statistic}, unless noted.",
             "Each baseline was measured in the same benchmark run as gradmill. A ratio above 1 means that gradmill "
             "is better; ratios below 1 are **bold**. The ratio of interleaved runs is the median over the pairs, so "
             "it can differ from the ratio of the two medians."]
    for section in page.sections:
        parts += [f"## {section.title}", section.text, _table(section, record["metrics"]), section.plot]
    if record["variants"]:
        parts += ["## Fastest variants of the baselines",
                  markdown(("Benchmark", "Variant"), sorted(record["variants"].items()))]
    parts += ["## Environment", markdown(("", ""), record["environment"].items())]
    return "\n\n".join(filter(None, parts)) + "\n"


def write(page: Page, record: Mapping[str, Any], directory: Path = RESULTS) -> None:
    """Saves the page, and the record with only the metrics that the page shows."""
    keys = {key for section in page.sections for row in section.rows
            for key in (row.key, row.baseline_key, row.ratio_key)}
    record = {**record, "metrics": {key: value for key, value in record["metrics"].items() if key in keys}}
    (directory / f"{page.name}.json").write_text(json.dumps(record, indent=2) + "\n")
    (directory / f"{page.name}.md").write_text(render(page, record))


def main() -> None:
    argparse.ArgumentParser("scripts/bench --render", description=__doc__).parse_args()
    for page in TRAINING, SERVING:
        write(page, json.loads((RESULTS / f"{page.name}.json").read_text()))


if __name__ == "__main__":
    main()
