"""Train a classifier on a CSV file, evaluate it, and save it for the gradmill command."""

import argparse

import pandas as pd
from sklearn.metrics import classification_report
from sklearn.model_selection import train_test_split

import gradmill

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("csv", help="a table of numbers, strings, dates and missing values")
parser.add_argument("target", help="the column to predict")
parser.add_argument("--output", default="model.safetensors", help="the model file to write")
arguments = parser.parse_args()

X = pd.read_csv(arguments.csv)
y = X.pop(arguments.target)
X_train, X_test, y_train, y_test = train_test_split(X, y, stratify=y, random_state=0)

model = gradmill.AutoClassifier(preset="fast").fit(X_train, y_train)
print(*model.notes_, sep="\n")
print(classification_report(y_test, model.predict(X_test)))

model.save(arguments.output)
print(f"accuracy: {gradmill.load(arguments.output).score(X_test, y_test):.3f}")
