"""Turns the saved results of tables.py into Markdown and a plot of loss against CPU time."""
import re
import textwrap
from itertools import compress
from pathlib import Path
from statistics import geometric_mean

import pandas as pd
from matplotlib import pyplot

from bench.common.figures import save
from bench.common.tables import markdown

LADDER = {"fast": "gradmill --preset fast", "default": "gradmill", "accurate": "gradmill --preset accurate",
          "best": "gradmill --preset best"}
# The systems in the summary and the plot.
COMPARED = {**LADDER, "h2o": "H2O-3 AutoML (one minute)", "autogluon": "AutoGluon", "catboost-defaults": "CatBoost (defaults)",
            "catboost": "CatBoost (early stopping)", "xgboost": "XGBoost", "lightgbm": "LightGBM",
            "recorded-autogluon": "AutoGluon †", "recorded-catboost": "CatBoost (defaults) †",
            "tabarena-autogluon": "AutoGluon \"best\" (TabArena) †",
            "tabarena-realmlp": "RealMLP, tuned ensemble (TabArena) †", "tabarena-tabm": "TabM (TabArena) †",
            "tabarena-catboost": "CatBoost, bagged (TabArena) †"}
NAMES = {**COMPARED, "mlp": "gradmill --learners mlp", "baseline-default": "Baseline gradmill",
         "baseline-fast": "Baseline gradmill --preset fast", "recorded-0.2": "gradmill 0.2 †",
         "tfidf-words": "TF-IDF (words)", "tfidf-ngrams": "TF-IDF (words and characters)"}
BASELINES = {**NAMES, "reference": "XGBoost †"}
# A recorded system is omitted from a comparison if the measured system covers its tables.
MEASURED = {"recorded-autogluon": "autogluon", "recorded-catboost": "catboost-defaults"}
SUITES = {"large": "Large tables", "balanced": "Balanced accuracy (higher is better)",
          "text": "Text", "small": "Small tables"}
DEVELOPMENT = {"real": "used to develop every version since 0.2", "arena": "used to develop every version since 0.3",
               "tabarena": "used to develop version 0.4"}
RECORDS = "† Measured on another machine, so there is no CPU time to compare."
# System and baseline.
PAIRS = [
    ("default", "autogluon"),
    ("default", "recorded-autogluon"),
    ("default", "catboost-defaults"),
    ("default", "recorded-catboost"),
    ("default", "tabarena-catboost"),
    ("default", "h2o"),
    ("default", "reference"),
    ("default", "baseline-default"),
    ("fast", "default"),
    ("fast", "baseline-fast"),
    ("fast", "baseline-default"),
    ("fast", "recorded-0.2"),
    ("fast", "xgboost"),
    ("accurate", "default"),
    ("best", "accurate"),
    ("best", "tabarena-autogluon"),
    ("best", "tabarena-realmlp"),
    ("mlp", "tabarena-tabm"),
    ("default", "tfidf-words"),
    ("default", "tfidf-ngrams"),
]
TIMES = {"cpu_seconds": "Training time", "row_seconds": "Predicting one row", "batch_seconds": "100,000 rows"}


def _by_table(rows: pd.DataFrame, quantity: str) -> pd.DataFrame:
    """Returns means over seeds, with a row per table and a column per baseline; NaN if not measured."""
    means = rows.reindex(columns=["table", "system", quantity]).groupby(["table", "system"])[quantity].mean()
    values = means.unstack().reindex(columns=list(BASELINES))
    return values.assign(reference=rows.groupby("table").reference.first()) if quantity == "loss" else values


def _ratios(rows: pd.DataFrame, system: str, baseline: str, quantity: str = "loss") -> pd.Series:
    values = _by_table(rows, quantity)
    return (values[system] / values[baseline]).dropna()


def _mean(ratios: pd.Series) -> str:
    return "" if ratios.empty else f"{geometric_mean(ratios):.3f}"


def _collections(results: pd.DataFrame) -> dict[str, pd.DataFrame]:
    return dict(iter(results[results.suite == "mixed"].groupby("collection")))


def _caption(collection: str, rows: pd.DataFrame) -> str:
    return f"{collection}: {rows.table.nunique()} tables, {DEVELOPMENT.get(collection, 'use in development unknown')}"


def _pairs(results: pd.DataFrame) -> str:
    groups = _collections(results)
    lines = []
    for group, rows in [*groups.items(), *results[results.suite.isin(["large", "text"])].groupby("suite")]:
        for system, baseline in PAIRS:
            loss = _ratios(rows, system, baseline)
            if not loss.empty:
                lines.append([f"{group} ({len(loss)})", NAMES[system], BASELINES[baseline], _mean(loss),
                              f"{loss.max():.3f} ({loss.idxmax()})",
                              *(_mean(_ratios(rows, system, baseline, time)) for time in TIMES)])
    headings = ["Tables", "System", "Relative to", "Loss", "Worst loss", *TIMES.values()]
    filled = [any(column) for column in zip(*lines)] or [True] * len(headings)
    return markdown(list(compress(headings, filled)), (list(compress(line, filled)) for line in lines))


def _comparisons(rows: pd.DataFrame) -> dict[str, pd.Series]:
    """Returns each system's losses relative to the default recipe, by table."""
    losses = {system: _ratios(rows, system, "default") for system in COMPARED}
    for recorded, measured in MEASURED.items():
        if losses[recorded].index.isin(losses[measured].index).all():
            del losses[recorded]
    return {system: loss for system, loss in losses.items() if not loss.empty}


def _summary(results: pd.DataFrame, by_collection: bool = True) -> str:
    results = results.assign(table=results.collection + "/" + results.table)  # Names are unique only in a collection.
    mixed, collections = results[results.suite == "mixed"], _collections(results) if by_collection else {}
    table = markdown(
        ["Relative to gradmill's default", "Test loss", *(f"On {name}" for name in collections), "CPU time",
         "The default wins"],
        ([NAMES[system], _mean(loss), *(_mean(loss[loss.index.isin(rows.table)]) for rows in collections.values()),
          _mean(_ratios(mixed, system, "default", "cpu_seconds")), f"{(loss > 1).sum()} of {len(loss)}"]
         for system, loss in _comparisons(mixed).items() if system != "default"))
    return f"{table}\n\n{RECORDS}"


def _details(rows: pd.DataFrame) -> str:
    loss = _by_table(rows, "loss").dropna(axis="columns", how="all")
    cpu = _by_table(rows, "cpu_seconds")
    metric = rows.groupby("table").metric.first()

    def cell(table: str, system: str) -> str:
        if pd.isna(value := loss.at[table, system]):
            return ""
        return f"{value:.5g}" + (f" ({cpu.at[table, system]:.1f} s)" if pd.notna(cpu.at[table, system]) else "")

    reference = "Limit" if (rows.suite == "small").all() else BASELINES["reference"]
    return markdown(["Table", "Metric", *(NAMES.get(system, reference) for system in loss)],
                    ([table, metric[table], *(cell(table, system) for system in loss)] for table in loss.index))


def _versions(results: pd.DataFrame) -> str:
    counts = results.groupby(["system", "version"]).size()
    return markdown(["System", "Version", "Measurements"],
                    ([NAMES[system], version, str(count)] for (system, version), count in counts.items()))


def report(results: pd.DataFrame) -> str:
    """Returns the contents of tables.md."""
    parts = ["# Accuracy and CPU time on tables",
             "Generated by `scripts/bench --tables` from `tables.csv`; see "
             "[the method](../../docs/design/accuracy.md).\n"
             "Times are CPU seconds of training. Ratios are geometric means over tables, and lower is better.",
             "## Summary", _summary(results)]
    for collection, rows in _collections(results).items():
        parts += [f"## {_caption(collection, rows)}", _details(rows)]
    for suite, title in SUITES.items():
        if (results.suite == suite).any():
            parts += [f"## {title}", _details(results[results.suite == suite])]
    return "\n\n".join([*parts, "## Selected ratios", _pairs(results), "## Versions", _versions(results)]) + "\n"


def _draw(axes: pyplot.Axes, rows: pd.DataFrame) -> None:
    """Draws the presets as a curve. A recorded loss has no CPU time, so it is a horizontal line."""
    ladder = {}
    for system, ratios in _comparisons(rows).items():
        loss, cpu = geometric_mean(ratios), _ratios(rows, system, "default", "cpu_seconds")
        style = list(COMPARED).index(system) - len(LADDER)
        if system in LADDER:
            ladder[system] = geometric_mean(cpu), loss
            axes.annotate(system, ladder[system], xytext=(6, 6), textcoords="offset points")
        elif cpu.empty:
            axes.axhline(loss, color=f"C{style % 10}", linestyle="--", linewidth=1, label=NAMES[system])
        else:
            axes.scatter(geometric_mean(cpu), loss, s=70, marker="v<>^sD"[style], color=f"C{style}", label=NAMES[system])
    axes.plot(*zip(*ladder.values()), color="black", marker="o", zorder=3, label="gradmill's presets")
    axes.margins(x=0.12, y=0.08)
    axes.set(xscale="log", yscale="log", xlabel="CPU time relative to gradmill's default")
    axes.xaxis.set_major_formatter("{x:g}")
    axes.yaxis.set_major_formatter("{x:g}")
    axes.yaxis.set_minor_formatter("{x:g}")


def plot(results: pd.DataFrame, path: Path) -> None:
    """Draws a panel per collection."""
    collections = {name: rows for name, rows in _collections(results).items() if _comparisons(rows)}
    if not collections:
        return
    figure, (panels,) = pyplot.subplots(ncols=len(collections), figsize=(3 + 4 * len(collections), 4.6), squeeze=False)
    for axes, (collection, rows) in zip(panels, collections.items()):
        _draw(axes, rows)
        axes.set_title(textwrap.fill(_caption(collection, rows), 45), fontsize=10)
    panels[0].set_ylabel("test loss relative to gradmill's default")
    legend = {label: handle for axes in panels for handle, label in zip(*axes.get_legend_handles_labels())}
    panels[-1].legend(legend.values(), legend.keys(), title="geometric means over the tables\n† measured on another machine",
                      loc="upper left", bbox_to_anchor=(1, 1), frameon=False)
    save(figure, path)


def update_readme(results: pd.DataFrame, path: Path) -> None:
    """Replaces the text between the README's two `table results` comments."""
    path.write_text(re.sub(r"(?s)(?<=<!-- table results -->).*(?=<!-- end of table results -->)",
                           lambda _: f"\n\n{_summary(results, by_collection=False)}\n\n", path.read_text()))
