"""The contents of the training and serving pages: each metric, and the baseline that it is compared with."""
from typing import NamedTuple


class Row(NamedTuple):
    """A measurement of gradmill. `key`, `baseline_key` and `ratio_key` name metrics."""
    description: str
    key: str
    unit: str = ""
    baseline: str = ""
    baseline_key: str = ""
    ratio_key: str = ""  # The median ratio of interleaved runs. Without it, the two medians are divided.


class Section(NamedTuple):
    title: str
    text: str
    rows: list[Row]
    plot: str = ""


class Page(NamedTuple):
    name: str
    title: str
    sections: list[Section]


PEERS = {"torch": "PyTorch", "torch_by_hand": "PyTorch, manual gradients", "torch_adam": "PyTorch, untuned Adam",
         "numpy": "NumPy", "numpy_by_hand": "NumPy, fastest layout"}
WORKLOADS = {"letters_full": "16-24-26, full batch of 1,500",
             "letters_b64": "16-24-26, SGD, batch of 64",
             "mlp_16_256_128_26_b64": "16-256-128-26, Adam, batch of 64",
             "mnist_784_512_10_b256": "784-512-10, SGD, batch of 256"}


def _throughput(workload: str, *peers: str) -> list[Row]:
    return [Row(WORKLOADS[workload], f"{workload}_samples_per_s", "rows/s", PEERS[peer],
                f"{peer}_{workload}_samples_per_s", f"{workload}_vs_{peer}")
            for peer in ("torch", "torch_by_hand", *peers)]


def _against_peak(workload: str) -> Row:
    return Row(WORKLOADS[workload], f"{workload}_gflops", "GFLOP/s", "Peak, float32", "peak_f32_gflops")


def _time_to_error(percent: int) -> list[Row]:
    name = f"time_to_{percent}pct"
    return [Row(f"Time to {percent} % error", f"{name}_s", "s", PEERS[peer], f"{peer}_{name}_s", f"{name}_vs_{peer}")
            for peer in ("torch", "torch_by_hand", "torch_adam")]


KERNEL_SECTIONS = [
    Section(
        "Training throughput on one core",
        "Runs of gradmill, PyTorch and NumPy are interleaved on the same core. \"PyTorch\" is the fastest variant that "
        "uses modules, autograd and `torch.optim`, without `torch.compile`. \"Manual gradients\" is the fastest of all "
        "variants, including backpropagation into preallocated arrays. \"NumPy\" stores one sample per row.",
        [*_throughput("letters_full", "numpy", "numpy_by_hand"), *_throughput("letters_b64"),
         *_throughput("mlp_16_256_128_26_b64"), *_throughput("mnist_784_512_10_b256")],
        "![Speed-up over PyTorch and NumPy](ratios.svg)"),
    Section(
        "Kernel efficiency",
        "The peak is the throughput of fused multiply-add instructions on one core, which no kernel can exceed.",
        [_against_peak("letters_full"), _against_peak("mlp_16_256_128_26_b64"), _against_peak("mnist_784_512_10_b256"),
         Row("16-24-26, full batch, float64", "double_letters_full_gflops", "GFLOP/s", "Peak, float64",
             "peak_f64_gflops"),
         Row("784-512-10 with `--kernel eigen`", "eigen_mnist_784_512_10_b256_gflops", "GFLOP/s", "The tuned kernel",
             "mnist_784_512_10_b256_gflops"),
         Row("16-24-26, full batch: speed-up of two threads over one", "letters_full_threads2"),
         Row("16-256-256-26: throughput with batches of 32 over batches of 128", "batch_32_over_128"),
         Row("16-24-26, inference on one core", "predict_letters_rows_per_s", "rows/s")]),
]

TRAINING = Page("training", "Training benchmarks", [
    *KERNEL_SECTIONS,
    Section(
        "scikit-learn",
        "`MLPClassifier` runs on one thread, and uses Adam for both networks.",
        [Row(WORKLOADS["letters_b64"], "letters_b64_samples_per_s", "rows/s", "scikit-learn",
             "sklearn_16_24_26_b64_samples_per_s"),
         Row(WORKLOADS["mlp_16_256_128_26_b64"], "mlp_16_256_128_26_b64_samples_per_s", "rows/s", "scikit-learn",
             "sklearn_16_256_128_26_b64_samples_per_s")]),
    Section(
        "Time to a validation error on the letters",
        "gradmill trains one network on two nodes, with `--preset fast --rounds 62` unless noted. Its time includes "
        "everything from the start of the client. PyTorch's time excludes imports, data loading and validation. Except "
        "for the Adam recipe, the PyTorch recipes were tuned on the validation file, which favours them.",
        [*_time_to_error(4), *_time_to_error(3),
         Row("Final validation error", "fast_error"),
         Row("Wall time of the whole job", "fast_error_s", "s"),
         Row("Final validation error of `--preset accurate --rounds 160`", "best_error"),
         Row("Wall time of `--preset accurate --rounds 160`", "best_error_s", "s")],
        "![Validation error over time](time_to_error.svg)"),
    Section(
        "Ensembles on the letters",
        "Each value comes from one run.",
        [Row("Validation error of `--preset accurate`", "accurate_members_error", "", "The default recipe",
             "members_error"),
         Row("Wall time of the default recipe on two nodes", "members_s", "s"),
         Row("Speed-up of two nodes over one", "members_nodes2")]),
    Section(
        "Cluster overhead",
        "The letters example trains 24 hidden units on 11 shards, for 3 rounds of 75 epochs.",
        [Row("The letters example on two nodes (5 runs)", "wall_example_s", "s", "Two threads in one process",
             "kernel_example_s"),
         Row("Scheduling and RPC overhead per task (5 runs)", "task_overhead_us", "µs"),
         Row("Relative slowdown of the example against an in-memory store (31 runs)", "durability_cost"),
         Row("Relative slowdown of a 12-round example due to heartbeats (15 runs)", "heartbeat_cost"),
         Row("Network traffic over the size of weights and updates (one run)", "wire_bytes_ratio")]),
])

SERVING = Page("serving", "Serving benchmarks", [
    Section(
        "Predictions",
        "The coordinator, two nodes and the load generator share one machine. A request holds one row. Latency is "
        "measured at 2,000 requests/s, and throughput on 64 connections. Neither baseline computes anything: the empty "
        "RPC passes through a relay, as a prediction does, and nginx returns a constant response.",
        [Row("Thrift: median latency", "predict_p50_us_at_2000", "µs", "Empty RPC", "bare_two_hop_p50_us_at_2000"),
         Row("Thrift: median latency", "predict_p50_us_at_2000", "µs", "nginx", "nginx_p50_us_at_2000"),
         Row("Thrift: p99 latency", "predict_p99_us_at_2000", "µs", "Empty RPC", "bare_two_hop_p99_us_at_2000"),
         Row("Thrift: p99 latency during a training job", "predict_p99_us_while_training", "µs", "Without training",
             "predict_p99_us_at_2000"),
         Row("Thrift: throughput", "predict_rps_64_connections", "requests/s", "Empty RPC",
             "bare_two_hop_rps_64_connections"),
         Row("REST: throughput", "http_rps_64_connections", "requests/s", "nginx", "nginx_rps_64_connections"),
         Row("Open Inference: throughput", "open_inference_rps_64_connections", "requests/s", "nginx",
             "nginx_rps_64_connections"),
         Row("REST: throughput over Thrift's", "http_rps_over_native"),
         Row("REST: median latency minus Thrift's", "http_p50_us_above_native", "µs"),
         Row("Open Inference: throughput over Thrift's", "open_inference_rps_over_native"),
         Row("Open Inference: median latency minus Thrift's", "open_inference_p50_us_above_native", "µs"),
         Row("Thrift: throughput with 4,096 rows per request, 4 connections", "predict_batch4096_rows_per_s",
             "rows/s")]),
    Section(
        "Two concurrent prediction jobs",
        "The values come from one run of 60 s. The costly model has two hidden layers of 4,096 units, and the cheap "
        "model has one layer of 24. Both jobs use batches of 100 rows. Throughput is averaged over 10 s, after a "
        "warm-up of 5 s, and differences are relative to the faster job.",
        [Row("Largest throughput difference", "fair_share_apart_max"),
         Row("Mean throughput difference", "fair_share_apart_mean")],
        "![Throughput of two prediction jobs of equal weight](fair_share.svg)"),
    Section(
        "Queueing time of new jobs",
        "The values come from one run, in which 25 jobs start while another job fills all slots.",
        [Row("Median queueing time", "first_task_p50_ms", "ms"),
         Row("Longest queueing time", "first_task_max_ms", "ms"),
         Row("p95 task duration of the job that fills the slots", "holding_task_p95_ms", "ms")]),
])
