"""Turns the saved results of tables.py into Markdown and a plot of loss against CPU time."""
from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path
from statistics import geometric_mean

import pandas as pd
from matplotlib import pyplot

from plots import save

NAMES = {"default": "gradmill", "fast": "gradmill --preset fast", "search": "gradmill --search",
         "catboost-defaults": "CatBoost (defaults)", "catboost": "CatBoost", "xgboost": "XGBoost",
         "lightgbm": "LightGBM", "tfidf-words": "TF-IDF (words)", "tfidf-ngrams": "TF-IDF (words and characters)"}
BASELINES = {**NAMES, "reference": "the recorded XGBoost"}
# Suite, system, baseline, quantity, and the greatest acceptable geometric mean of their ratio.
TARGETS = [
    ("mixed", "default", "reference", "loss", 1.0),
    ("mixed", "default", "catboost-defaults", "loss", 1.02),
    ("mixed", "default", "catboost-defaults", "cpu_seconds", 1.0),
    ("mixed", "fast", "reference", "loss", 1.06),
    ("mixed", "fast", "xgboost", "loss", 1.06),
    ("mixed", "fast", "xgboost", "cpu_seconds", 1.0),
    ("mixed", "search", "default", "loss", 0.97),
    ("mixed", "search", "catboost-defaults", "loss", 0.99),
    ("text", "default", "tfidf-words", "loss", 1.0),
    ("text", "default", "tfidf-ngrams", "loss", 1.0),
]
WORST_RATIO_MAX = 1.25


def _markdown(header: list[str], rows: Iterable[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(row)} |" for row in [header, ["---"] * len(header), *rows])


def _by_table(results: pd.DataFrame, suite: str, quantity: str) -> pd.DataFrame:
    """Returns means over seeds, with a row per table and a column per baseline; NaN if not measured."""
    rows = results[results.suite == suite]
    values = rows.pivot_table(quantity, "table", "system").reindex(columns=list(NAMES))
    return values.assign(reference=rows.groupby("table").reference.first())


def _ratios(results: pd.DataFrame, suite: str, system: str, baseline: str, quantity: str) -> pd.Series:
    values = _by_table(results, suite, quantity)
    return (values[system] / values[baseline]).dropna()


def _targets(results: pd.DataFrame) -> str:
    def row(name: str, suite: str, ratios: pd.Series, limit: float, is_worst: bool = False) -> list[str]:
        if ratios.empty:
            return [name, "", f"≤ {limit:.2f}", "", "not measured"]
        value = ratios.max() if is_worst else geometric_mean(ratios)
        tables = results[results.suite == suite].table.nunique()
        return [name, f"{value:.3f}" + (f" ({ratios.idxmax()})" if is_worst else ""), f"≤ {limit:.2f}",
                f"{len(ratios)} of {tables}", "reached" if value <= limit else "missed"]

    rows = []
    for suite, system, baseline, quantity, limit in TARGETS:
        what = "CPU time" if quantity == "cpu_seconds" else "Error" if suite == "text" else "Loss"
        rows.append(row(f"{what} of {NAMES[system]} over {BASELINES[baseline]}", suite,
                        _ratios(results, suite, system, baseline, quantity), limit))
    recorded = _ratios(results, "mixed", "default", "reference", "loss")
    rows.insert(1, row("The same, on the worst table", "mixed", recorded, WORST_RATIO_MAX, is_worst=True))
    small = results[results.suite == "small"]
    rows.append(row("Error over the limit, on the worst small table and seed", "small",
                    (small.loss / small.reference).groupby(small.table).max(), 1.0, is_worst=True))
    return _markdown(["Ratio", "Measured", "Target", "Tables", "Result"], rows)


def _comparisons(results: pd.DataFrame) -> Iterable[tuple[str, pd.Series, pd.Series]]:
    """Yields each system with its loss and CPU time relative to the default recipe, by table."""
    for system in NAMES:
        loss, cpu = (_ratios(results, "mixed", system, "default", what) for what in ("loss", "cpu_seconds"))
        if not loss.empty:
            yield system, loss, cpu


def _summary(results: pd.DataFrame) -> str:
    return _markdown(
        ["Relative to gradmill's default", "Test loss", "CPU time", "The default wins", "The default loses on"],
        ([NAMES[system], f"{geometric_mean(loss):.3f}", f"{geometric_mean(cpu):.2f}",
          f"{(loss > 1).sum()} of {len(loss)}", ", ".join(loss.index[loss < 1]) or "none"]
         for system, loss, cpu in _comparisons(results) if system != "default"))


def _details(results: pd.DataFrame, suite: str) -> str:
    loss = _by_table(results, suite, "loss").dropna(axis="columns", how="all")
    cpu = _by_table(results, suite, "cpu_seconds")
    metric = results[results.suite == suite].groupby("table").metric.first()

    def cell(table: str, system: str) -> str:
        if pd.isna(value := loss.at[table, system]):
            return ""
        return f"{value:.5g}" + (f" ({cpu.at[table, system]:.1f} s)" if system in NAMES else "")

    reference = "Limit" if suite == "small" else "Recorded XGBoost"
    return _markdown(["Table", "Metric", *(NAMES.get(system, reference) for system in loss)],
                     ([table, metric[table], *(cell(table, system) for system in loss)] for table in loss.index))


def report(results: pd.DataFrame) -> str:
    """Returns the contents of TABLES.md."""
    parts = ["# Accuracy and CPU time on tables",
             "Generated by `scripts/bench --tables` from `tables.csv`; see [the method](../docs/design/accuracy.md).\n"
             "Times are CPU seconds of training. Ratios are geometric means over tables, and lower is better.\n"
             f"Peers: {', '.join(sorted(set(results.version.dropna()))) or 'none'}."]
    for suite, title in ("mixed", "Mixed tables"), ("text", "Text"), ("small", "Small tables"):
        if (results.suite == suite).any():
            parts += [f"## {title}", _details(results, suite)]
    return "\n\n".join([*parts, "## Summary", _summary(results), "## Targets", _targets(results)]) + "\n"


def plot(results: pd.DataFrame, path: Path) -> None:
    """Draws each system's geometric mean as a large marker, and its tables as small ones."""
    figure, axes = pyplot.subplots(figsize=(8, 4.2))
    for (system, loss, cpu), marker in zip(_comparisons(results), "ov^sDPX"):
        mean = axes.scatter(geometric_mean(cpu), geometric_mean(loss), s=110, marker=marker, edgecolors="black",
                            zorder=3, label=NAMES[system])
        axes.scatter(cpu, loss, s=12, marker=marker, color=mean.get_facecolor(), alpha=0.45)
    axes.axhline(1, color="grey", linewidth=0.6)
    axes.set(xscale="log", yscale="log", xlabel="CPU time relative to gradmill's default",
             ylabel="test loss relative to gradmill's default")
    axes.xaxis.set_major_formatter("{x:g}")
    axes.yaxis.set_major_formatter("{x:g}")
    axes.yaxis.set_minor_formatter("{x:g}")
    if axes.collections:
        axes.legend(title="large: geometric mean\nsmall: one table", loc="upper left", bbox_to_anchor=(1, 1),
                    frameon=False)
    save(figure, path)


def update_readme(results: pd.DataFrame, path: Path) -> None:
    """Replaces the text between the README's two `table results` comments."""
    path.write_text(re.sub(r"(?s)(?<=<!-- table results -->).*(?=<!-- end of table results -->)",
                           lambda _: f"\n\n{_summary(results)}\n\n", path.read_text()))
