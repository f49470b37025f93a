"""The reported metrics and their targets, in table order."""
from __future__ import annotations

from typing import Callable, Mapping, NamedTuple, Optional

Metrics = Mapping[str, float]

PREDICT_FLOP = 2116  # a row of 16-24-26


class Metric(NamedTuple):
    key: str
    description: str
    goal: Optional[Callable[[Metrics], float]] = None
    goal_text: str = ""
    at_most: bool = False  # else at least
    stretch: Optional[float] = None
    value: Optional[Callable[[Metrics], float]] = None  # what is compared; else the metric itself
    quick: bool = True


def share(part: float, of: str) -> Callable[[Metrics], float]:
    return lambda metrics: part * metrics[of]


def fixed(value: float) -> Callable[[Metrics], float]:
    return lambda metrics: value


F32, F64 = "peak_f32_gflops", "peak_f64_gflops"

TRAINING = [
    Metric(F32, "Peak FMA throughput of one core, float32"),
    Metric("letters_full_gflops", "16-24-26, full batch of 1,500, one thread",
           share(0.75, F32), "0.75 × peak"),
    Metric("letters_full_vs_torch", "Speed-up over PyTorch", fixed(4.5), "4.5 ×"),
    Metric("letters_full_vs_numpy", "Speed-up over NumPy", fixed(3.2), "3.2 ×"),
    Metric("letters_b64_vs_torch", "16-24-26, SGD, batch of 64: speed-up over PyTorch", fixed(20), "20 ×"),
    Metric("mlp_16_256_128_26_b64_gflops", "16-256-128-26, Adam, batch of 64", share(0.60, F32), "0.60 × peak"),
    Metric("mlp_16_256_128_26_b64_vs_torch", "Speed-up over PyTorch", fixed(2), "2 ×"),
    Metric("mnist_784_512_10_b256_gflops", "784-512-10, SGD, batch of 256", share(0.80, F32), "0.80 × peak"),
    Metric("mnist_784_512_10_b256_vs_torch", "Speed-up over PyTorch", fixed(1), "1 ×"),
    Metric("letters_full_threads2", "Speed-up of two threads over one", fixed(1.75), "1.75"),
    Metric("predict_letters_rows_per_s", "Inference throughput of 16-24-26, one core",
           lambda metrics: 0.55 * metrics[F32] * 1e9 / PREDICT_FLOP,
           f"0.55 × peak / {PREDICT_FLOP} FLOP"),
    Metric(F64, "Peak FMA throughput of one core, float64"),
    Metric("double_letters_full_gflops", "16-24-26, full batch, float64", share(0.65, F64),
           "0.65 × peak"),
    Metric("kernel_example_s", "Compute time of the letters example, two threads", quick=False),
    Metric("wall_example_s", "Wall time of the letters example, two nodes (5 runs)",
           fixed(0.05), "compute time + 0.05 s", at_most=True, quick=False,
           value=lambda metrics: metrics["wall_example_s"] - metrics["kernel_example_s"]),
    Metric("task_overhead_us", "Scheduling and RPC overhead per task (5 runs)", fixed(200), "200",
           at_most=True, quick=False),
    Metric("durability_cost", "Slowdown of the example relative to an in-memory store (31 runs)",
           fixed(0.05), "0.05", at_most=True, quick=False),
    Metric("heartbeat_cost", "Slowdown of a 12-round example due to heartbeats (15 runs)", fixed(0.02),
           "0.02", at_most=True, quick=False),
    Metric("wire_bytes_ratio", "Network traffic relative to the size of weights and updates (one run)",
           fixed(1.05), "1.05", at_most=True, quick=False),
    Metric("time_to_4pct_s", "Time to 4 % validation error, two nodes", quick=False),
    Metric("time_to_4pct_vs_torch", "Speed-up over PyTorch", fixed(3), "3 ×",
           stretch=5, quick=False),
    Metric("time_to_3pct_s", "Time to 3 % validation error, two nodes", quick=False),
    Metric("time_to_3pct_vs_torch", "Speed-up over PyTorch", fixed(3), "3 ×",
           stretch=5, quick=False),
    Metric("best_error", "Validation error of `--preset accurate --rounds 160`", fixed(0.020), "0.020",
           at_most=True, stretch=0.018, quick=False),
    Metric("best_error_s", "Wall time of that job, two nodes",
           lambda metrics: 10 if metrics["best_error"] <= 0.018 else 6, "6 s (10 s if the error is ≤ 0.018)",
           at_most=True, quick=False),
    Metric("members_error", "Validation error of the default ensemble (one run)", fixed(0.020), "0.020",
           at_most=True, quick=False),
    Metric("members_s", "Wall time of that job, two nodes (one run)", fixed(20), "20 s", at_most=True, quick=False),
    Metric("members_nodes2", "Speed-up of two nodes over one (one run)", fixed(1.9), "1.9 ×", quick=False),
    Metric("accurate_members_error", "Validation error of `--preset accurate` (one run)", fixed(0.0165), "0.0165",
           at_most=True, quick=False),
]

SERVING = [
    Metric("bare_two_hop_p50_us_at_2000", "Baseline, an empty RPC through a relay: median latency"),
    Metric("bare_two_hop_p99_us_at_2000", "Empty RPC: p99 latency"),
    Metric("bare_two_hop_rps_64_connections", "Empty RPC: throughput"),
    Metric("predict_p50_us_at_2000", "Thrift: median latency", fixed(150),
           "150", at_most=True),
    Metric("predict_p99_us_at_2000", "Thrift: p99 latency", fixed(1000), "1000", at_most=True),
    Metric("predict_p99_us_while_training", "Thrift: p99 latency during a training job", fixed(5000), "5000",
           at_most=True),
    Metric("predict_rps_64_connections", "Thrift: throughput", fixed(35_000),
           "35,000"),
    Metric("http_p50_us_above_native", "REST: median latency minus Thrift's", fixed(100), "100", at_most=True),
    Metric("http_rps_over_native", "REST: throughput relative to Thrift",
           fixed(0.8), "0.8"),
    Metric("http_rps_64_connections", "REST: throughput"),
    Metric("open_inference_p50_us_above_native", "Open Inference: median latency minus Thrift's", fixed(100), "100", at_most=True),
    Metric("open_inference_rps_over_native", "Open Inference: throughput relative to Thrift", fixed(0.8), "0.8"),
    Metric("open_inference_rps_64_connections", "Open Inference: throughput"),
    Metric("nginx_p50_us_at_2000", "Baseline, nginx with a constant response: median latency"),
    Metric("nginx_rps_64_connections", "nginx: throughput"),
    Metric("predict_batch4096_rows_per_s", "Thrift: throughput with 4,096 rows per request, 4 connections",
           fixed(10e6), "10,000,000"),
    Metric("fair_share_apart_max", "Largest throughput difference of two jobs (one run of 60 s)", fixed(0.10), "0.10", at_most=True),
    Metric("fair_share_apart_mean", "Mean throughput difference in that run"),
    Metric("holding_task_p95_ms", "p95 task duration of a job that fills all slots (one run)"),
    Metric("first_task_p50_ms", "Median queueing time of 25 new jobs in that run"),
    Metric("first_task_max_ms", "Longest queueing time in that run", fixed(100), "100", at_most=True),
]

METRICS = TRAINING + SERVING
QUICK = [metric for metric in TRAINING if metric.quick]


def judge(metric: Metric, metrics: Metrics) -> str:
    """Reached, or by how much it is missed; empty without a target."""
    if metric.goal is None:
        return ""
    try:
        value = metric.value(metrics) if metric.value else metrics[metric.key]
        goal = metric.goal(metrics)
    except KeyError:
        return "not reached" if metric.key.startswith("time_to") else "not measured"
    if value <= goal if metric.at_most else value >= goal:
        better = metric.stretch is not None and (
            value <= metric.stretch if metric.at_most else value >= metric.stretch)
        return "stretch target reached" if better else "reached"
    return f"missed by {abs(value - goal) / goal:.1%}"


def goal_of(metric: Metric, metrics: Metrics) -> str:
    """The target in words, and in numbers where it depends on a measured one."""
    if metric.goal is None:
        return "–"
    text = ("≤ " if metric.at_most else "≥ ") + metric.goal_text
    if "peak" in metric.goal_text:
        try:
            text += f" = {number(metric.goal(metrics))}"
        except KeyError:
            pass
    if metric.stretch is not None:
        text += f", stretch {metric.stretch:g}"
    return text


def number(value: float) -> str:
    """Formats a number with four significant digits or thousands separators."""
    return f"{value:,.0f}" if abs(value) >= 10000 else f"{value:.4g}"
