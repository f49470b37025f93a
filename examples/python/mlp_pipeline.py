"""Recognise handwritten digits with gradmill's MLPClassifier in a scikit-learn pipeline."""

from sklearn.datasets import load_digits
from sklearn.model_selection import train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

from gradmill import MLPClassifier  # Instead of: from sklearn.neural_network import MLPClassifier

X, y = load_digits(return_X_y=True)
X_train, X_test, y_train, y_test = train_test_split(X, y, stratify=y, random_state=0)

network = MLPClassifier((64,), learning_rate_init=0.01, early_stopping=True, random_state=0)
pipeline = make_pipeline(StandardScaler(), network).fit(X_train, y_train)

print(f"stopped after {network.n_iter_} epochs")
print(f"accuracy: {pipeline.score(X_test, y_test):.3f}")
