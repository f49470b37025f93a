"""Uses several packages with C++ code in one process, and prints hashes of their results.

usage: beside_peers.py PACKAGE...      The packages are imported and used in this order.
"""

import hashlib
import importlib
import sys
from contextlib import suppress

packages = [importlib.import_module(name) for name in sys.argv[1:]]
X, y = importlib.import_module("sklearn.datasets").load_wine(return_X_y=True)


def predict(package):
    if package.__name__ == "torch":
        with suppress(RuntimeError):  # An exception and a formatted message from C++.
            package.ones(2, 3) @ package.ones(2, 3)
        return (package.tensor(X) @ package.tensor(X).T).softmax(1).numpy()
    if package.__name__ == "gradmill":
        with suppress(ValueError):
            package.AutoClassifier(metric="none").fit(X, y)
        model = package.AutoClassifier(random_state=0)  # Networks and trees.
    elif package.__name__ == "xgboost":
        model = package.XGBClassifier()
    elif package.__name__ == "lightgbm":
        model = package.LGBMClassifier(verbose=-1)
    else:
        model = package.HistGradientBoostingClassifier()
    assert model.fit(X, y).score(X, y) > 0.95
    return model.predict_proba(X)


results = {(package.__name__, predict(package).tobytes()) for package in 2 * packages}
for name, result in sorted(results):
    print(name, hashlib.sha256(result).hexdigest())
