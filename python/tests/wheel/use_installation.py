"""Uses the estimators and all three programs of an installation, in the working directory."""

import ctypes.util
import json
import os
import shutil
import subprocess
import sys
import urllib.request
from importlib import metadata, resources

import numpy as np
from sklearn.datasets import load_iris

import gradmill


def output_of(*command):
    return subprocess.check_output(command, text=True)


if "--minimal-system" in sys.argv:
    assert os.getuid() != 0
    assert not shutil.which("c++")
    assert not ctypes.util.find_library("gomp")
    assert any((resources.files("gradmill") / "licenses/openssl").iterdir())

assert gradmill.__version__ == metadata.version("gradmill")
for program in ("gradmill", "gradmill-coordinator", "gradmill-node"):
    assert gradmill.__version__ in output_of(program, "--version")
for name in ("py.typed", "_core.pyi"):
    assert (resources.files("gradmill") / name).is_file(), name

X, y = load_iris(return_X_y=True)
assert gradmill.MLPClassifier(max_iter=1000, random_state=0).fit(X, y).score(X, y) > 0.9
local = gradmill.AutoClassifier(preset="fast", random_state=0).fit(X, y)
local.save("iris.onnx")
if "--minimal-system" in sys.argv:
    with open("/proc/self/maps") as mappings:
        assert "/usr/lib/x86_64-linux-gnu/libstdc++.so" in mappings.read()

# The client must find the wheel's copy of XGBoost.
np.savetxt("iris.csv", np.column_stack([X, y]), "%g", ",", header="a,b,c,d,species", comments="")
output_of("gradmill", "train", "iris.csv", "--label", "species", "--learners", "trees")

os.environ["XDG_CONFIG_HOME"] = os.path.abspath("config")  # Hides the cluster from other tests.
up = "gradmill up --port 0 --http 0 --nodes 1 --no-open --state-dir state --format json"
cluster = subprocess.Popen(up.split(), stdout=subprocess.PIPE, text=True)
text = ""
for line in cluster.stdout:
    text += line
    if line.endswith("}\n"):
        break
addresses = json.loads(text)
assert b"gradmill" in urllib.request.urlopen(addresses["page"]).read()
remote = gradmill.AutoClassifier(preset="fast", random_state=0, cluster=addresses["coordinator"])
np.testing.assert_array_equal(remote.fit(X, y).predict_proba(X), local.predict_proba(X))
if "--minimal-system" in sys.argv:
    assert "no landlock" in output_of("gradmill", "node", "list")
    output_of("gradmill", "predict", "iris", "iris.csv", "--output", "iris.parquet")
cluster.terminate()
assert cluster.wait() == 0

output_of("gradmill", "backup", "backup.db", "--state-dir", "state")
assert os.path.getsize("backup.db") > 0
print("the installation works")
