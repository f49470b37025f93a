"""Trains trees with gradmill and with the xgboost wheel, and prints a hash of each one's results.

usage: beside_xgboost.py PACKAGE...      The packages are imported and used in this order.
"""

import hashlib
import importlib
import sys

from sklearn.datasets import load_wine

X, y = load_wine(return_X_y=True)
hashes = set()
for name in 2 * sys.argv[1:]:
    package = importlib.import_module(name)
    if name == "gradmill":
        model = package.AutoClassifier(learners=["trees"], random_state=0)
    else:
        model = package.XGBClassifier()
    assert model.fit(X, y).score(X, y) > 0.95
    hashes.add(f"{name} {hashlib.sha256(model.predict_proba(X).tobytes()).hexdigest()}")
print(*sorted(hashes), sep="\n")
