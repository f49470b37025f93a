"""Serves the CatBoost classifier in $MODEL as quickly as FastAPI allows.

The handler uses no thread pool, no validation and no DataFrame, each of which would slow it down.
"""
import os

import catboost
from fastapi import FastAPI, Request
from fastapi.responses import JSONResponse

model = catboost.CatBoostClassifier().load_model(os.environ["MODEL"])
columns = model.feature_names_
labels = [str(label) for label in model.classes_]
app = FastAPI()


@app.post("/predict")
async def predict(request: Request):
    record = await request.json()
    shares = model.predict_proba([record[name] for name in columns], thread_count=1)
    return JSONResponse({"label": labels[shares.argmax()], "probabilities": dict(zip(labels, shares.tolist()))})
