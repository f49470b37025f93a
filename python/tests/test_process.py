"""The package inside a larger process: imports, fork and other libraries."""

import ast
import os
import subprocess
import sys
from graphlib import TopologicalSorter
from pathlib import Path
from textwrap import dedent

import pytest

ROOT = Path(__file__).resolve().parents[2]
PEERS_PYTHON = Path(os.environ.get("GRADMILL_PEERS", ROOT / "build/peers"), "bin/python")

# The MLP is large enough to use two threads.
DEFINE_FIT = """
import numpy as np
X = np.random.default_rng(0).normal(size=(1024, 256)).astype(np.float32)
y = (X[:, 0] > 0).astype(int)

def fit():
    from gradmill import AutoClassifier, MLPClassifier
    mlp = MLPClassifier((512,), batch_size=512, max_iter=3, n_jobs=2, random_state=0).fit(X, y)
    auto = AutoClassifier(preset="fast", n_jobs=2, random_state=0).fit(X[:40, :2], y[:40])
    return mlp.predict_proba(X).tobytes() + auto.predict_proba(X[:, :2]).tobytes()
"""

# Each snippet uses the library's own OpenMP runtime or Thrift.
USE_LIBRARY = {
    "pyarrow": """
        import pyarrow, pyarrow.parquet
        # pyarrow can abort at exit after its threads have read a Python file object.
        file = pyarrow.BufferOutputStream()
        pyarrow.parquet.write_table(pyarrow.table({"y": y}), file)
        assert pyarrow.parquet.read_table(file.getvalue())["y"].to_pylist() == y.tolist()
    """,
    "torch": """
        import torch
        assert torch.ones(500, 500).mm(torch.ones(500, 500)).mean() == 500
    """,
    "xgboost": """
        import xgboost
        assert xgboost.XGBClassifier(n_estimators=2, n_jobs=2).fit(X, y).score(X, y) > 0.9
    """,
}


def run(*snippets, python=sys.executable):
    """Run the snippets in one new interpreter and return its output."""
    command = [python, "-c", "\n".join(map(dedent, snippets))]
    return subprocess.check_output(command, text=True, timeout=200)


def test_import_is_lazy():
    modules = run("import sys, gradmill._programs; print(*sys.modules)").split()
    assert not {"gradmill._core", "numpy", "sklearn"} & set(modules)


def test_client_does_not_load_scikit_learn():
    assert (
        "sklearn" not in run("import sys, gradmill; gradmill.Client; print(*sys.modules)").split()
    )


def test_modules_have_no_import_cycle():
    """Imports inside functions and for type checking count as well."""
    graph = TopologicalSorter()
    for path in (ROOT / "python/gradmill").glob("*.py"):
        for node in ast.walk(ast.parse(path.read_text())):
            if not isinstance(node, ast.ImportFrom):
                continue
            if node.module == "gradmill":
                names = [alias.name for alias in node.names]
                graph.add(path.stem, *(name if name[0] == "_" else "__init__" for name in names))
            else:
                graph.add(path.stem, node.module.removeprefix("gradmill."))
    order = list(graph.static_order())  # Raises CycleError.
    assert order.index("_auto") < order.index("_client")


def test_extension_leaves_the_environment_alone():
    # os.environ is a copy, so only a child process would see a change.
    run("""
        import os, subprocess
        os.environ["GRADMILL_PYTHON"] = "python3"  # The package would set a default.
        before = subprocess.check_output("env")
        import gradmill._core
        assert subprocess.check_output("env") == before
    """)


def test_extension_exports_only_its_entry_point():
    from gradmill import _core

    symbols = subprocess.check_output(["nm", "-Dj", "--defined-only", _core.__file__], text=True)
    assert symbols.split() == ["PyInit__core"]


def test_stub_is_current(tmp_path):
    stub = tmp_path / "_core.pyi"
    stubgen = [sys.executable, "-m", "nanobind.stubgen", "-m", "gradmill._core", "-o", stub]
    subprocess.run(stubgen, check=True)
    committed = (ROOT / "python/gradmill/_core.pyi").read_text()
    assert stub.read_text() == committed, "build the target gradmill_python_stub"


def test_launcher_passes_arguments_and_exit_code():
    launcher = [sys.executable, "-c", "from gradmill._programs import node; node()"]
    result = subprocess.run([*launcher, "--no-such-option"], capture_output=True, text=True)
    assert result.returncode == 2
    assert "--no-such-option" in result.stderr


def test_forked_child_trains_on_threads(monkeypatch):
    # Clang builds need the fork handler of LLVM's OpenMP runtime, which scikit-learn turns off.
    # GCC's runtime ignores this variable.
    monkeypatch.setenv("KMP_INIT_AT_FORK", "TRUE")
    fork = """
        import multiprocessing
        expected = fit()
        with multiprocessing.get_context("fork").Pool(1) as pool:
            assert pool.apply_async(fit).get(timeout=100) == expected
    """
    run(DEFINE_FIT, fork)


def test_exit_during_a_fit_on_a_daemon_thread():
    run("""
        import sys, threading, time
        from gradmill import MLPRegressor

        class SlowExit:
            def __del__(self, sleep=time.sleep):
                sleep(0.2)  # Lets the fit ask for the GIL while the interpreter shuts down.

        sys.modules["slow_exit"] = SlowExit()
        model = MLPRegressor(batch_size=1, max_iter=10**9, n_iter_no_change=10**9)
        threading.Thread(target=model.fit, args=([[0]] * 5000, [0] * 5000), daemon=True).start()
        time.sleep(0.5)
        assert threading.active_count() == 2
    """)


@pytest.mark.slow
@pytest.mark.parametrize("library", USE_LIBRARY)
def test_coexists_in_either_import_order(library):
    python = sys.executable if library == "pyarrow" else PEERS_PYTHON
    theirs, ours = USE_LIBRARY[library], "print(fit().hex())"
    ours_first = run("import gradmill._core", DEFINE_FIT, ours, theirs, ours, python=python)
    theirs_first = run(DEFINE_FIT, theirs, ours, theirs, python=python)
    assert ours_first == 2 * theirs_first
