"""Run the fits of a grid search on a cluster. To start one, run `gradmill up`."""

import argparse

from joblib import parallel_config
from sklearn.datasets import load_wine
from sklearn.model_selection import GridSearchCV

from gradmill import AutoClassifier

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("coordinator", metavar="HOST:PORT")
arguments = parser.parse_args()

X, y = load_wine(return_X_y=True)
model = AutoClassifier(preset="fast", epochs=20, cluster=arguments.coordinator)
search = GridSearchCV(model, {"hidden_layer_sizes": [(16,), (32, 32)]}, cv=3, n_jobs=6)

# The workers only wait for the cluster, so threads are enough.
with parallel_config(backend="threading"):
    search.fit(X, y)

print(f"best parameters: {search.best_params_}")
print(f"accuracy: {search.best_score_:.3f}")
