"""Access to the jobs, models, nodes and files of a cluster."""

from __future__ import annotations

import functools
import json
import os
import tempfile
import warnings
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import numpy as np
from numpy.typing import NDArray

from gradmill import _core
from gradmill._cluster import BaseClient, StrPath, as_list
from gradmill._diagnostics import (
    Diagnostic,
    DiagnosticWarning,
    raise_row_error,
    warn_all,
    warn_row_errors,
)
from gradmill._items import has_image_arrays, is_item_list, read_items

# Methods import the estimators on demand, because scikit-learn is slow to load.
if TYPE_CHECKING:
    from gradmill._evaluation import Evaluation
    from gradmill._loading import LoadedModel

Record = dict[str, Any]


@dataclass(frozen=True)
class Client(BaseClient):
    """A handle to a cluster, which also serves as the `cluster` parameter of an estimator.

    Each call opens its own connection, so a client can be pickled and shared between threads and
    processes. Records have the fields of the HTTP API. A model reference is "NAME" for the
    champion, "NAME@VERSION" or "NAME@ALIAS".

    Calls raise ConnectionError within 5 seconds if no coordinator responds, PermissionError if the
    certificate's role is insufficient, and LookupError for an unknown job, model, node or file.
    A call whose job has no node waits for one, and reports the reason on standard error.

    Parameters
    ----------
    address : str
        The coordinator's "HOST:PORT", followed by those of any standbys, separated by commas.
        The default is the environment variable GRADMILL_COORDINATOR, or else the cluster that
        `gradmill login` remembered, or else your running `gradmill up`.
    tls_cert : str or path-like
        The client's certificate, which enables TLS. The default is GRADMILL_TLS_CERT, or else the
        certificate from `gradmill login` if that login is for `address`.
    tls_key : str or path-like
        Its private key. The default is GRADMILL_TLS_KEY.
    tls_ca : str or path-like
        The certificate authority. The default is GRADMILL_TLS_CA.
    tls_coordinators : sequence of str, default=("coordinator",)
        The certificate names that are accepted as coordinators.
    reconnect_timeout : float, default=60
        The longest outage, in seconds, that a call in progress survives.
    priority : int, default=0
        The priority of fits, from -100 to 100. Higher priorities are scheduled first.
    node_filter : sequence of str, default=()
        The names or addresses of the nodes that fit and predict; by default, all nodes.
    run_name : str, default=""
        A readable name for the jobs that this client submits. By default, they are numbered.
    tags : sequence of str, default=()
        Their tags, by which the web UI filters runs.
    note : str, default=""
        A free-text note about them.
    """

    def nodes(self) -> list[Record]:
        """List the compute nodes with their state and load."""
        return _records(self._handle().nodes())

    def jobs(self) -> list[Record]:
        """List the jobs, newest first."""
        return _records(self._handle().jobs())

    def job(self, job_id: str) -> Record:
        """Return the current status of a job."""
        return _record(self._handle().job(job_id))

    def wait_for_job(self, job_id: str) -> Record:
        """Wait until a job has ended, successfully or not, and return its status."""
        return _record(self._handle().wait_for_job(job_id))

    def annotate_job(
        self,
        job_id: str,
        *,
        name: str | None = None,
        tags: Sequence[str] | None = None,
        note: str | None = None,
    ) -> None:
        """Change the name, tags or note in a job's ``["run"]``. None keeps the current value."""
        self._handle().annotate_job(job_id, name, None if tags is None else as_list(tags), note)

    def cancel_job(self, job_id: str) -> None:
        """Cancel a job. A `fit` that waits for it raises RuntimeError."""
        self._handle().cancel_job(job_id)

    def pause_job(self, job_id: str) -> None:
        """Pause a job and free its slots."""
        self._handle().pause_job(job_id)

    def resume_job(self, job_id: str) -> None:
        """Resume a paused or failed job from its finished work."""
        self._handle().resume_job(job_id)

    def delete_job(self, job_id: str) -> None:
        """Delete a job that has ended."""
        self._handle().delete_job(job_id)

    def models(self, name: str = "") -> list[Record]:
        """List the versions of the model `name`, or else the champion of each model."""
        return _records(self._handle().models(name))

    def model(self, reference: str) -> Record:
        """Return the metrics, labels and lineage of a model version."""
        return _record(self._handle().model(reference))

    def model_statistics(self, reference: str) -> Record:
        """Return the throughput, latency and monitored inputs of a model version.

        ``inputs`` is None until the first online prediction. Its ``columns`` and ``classes``
        compare the served rows with the training rows, and its ``warnings`` report recent drift.
        """
        return _record(self._handle().model_statistics(reference))

    def register_model(self, name: str, estimator: LoadedModel) -> str:
        """Add a fitted or pretrained model to the registry, and return its "NAME@VERSION"."""
        from gradmill._loading import LoadedModel

        if not isinstance(estimator, LoadedModel):
            raise TypeError(
                "only an AutoClassifier, AutoRegressor, ImageClassifier or PretrainedModel "
                "can be registered"
            )
        return self._handle().register_model(name, estimator._fitted_model())

    def load_model(self, reference: str) -> LoadedModel:
        """Download a model version as a fitted estimator, which predicts in this process."""
        from gradmill._loading import from_model

        return from_model(self._handle().load_model(reference))

    def promote_model(
        self,
        reference: str,
        alias: str = "champion",
        *,
        validation: Any = None,
        force: bool = False,
    ) -> Record:
        """Point an alias at a model version, and return the `move`, `notes` and `warnings`.

        Unless forced, raises ValueError if the version is no better than a constant, has another
        target than the alias's current version, or is worse on the same rows. Warns if their scores
        are not comparable. The notes list changed columns, classes and constraints.
        `validation` is a labelled table, a tuple `(X, y)`, or the path of a table or image folder,
        also as "store:NAME" or "store:PREFIX/". Without it, the scores from training are compared.
        """
        if force or validation is None:
            text = self._handle().promote_model(reference, alias, "", force)
        elif isinstance(validation, (str, os.PathLike)):
            text = self._handle().promote_model(reference, alias, os.fspath(validation), False)
        else:
            X, y = validation if isinstance(validation, tuple) else (validation, None)
            text = self._promote_on(reference, alias, X, y)
        result: Record = json.loads(text)
        for warning in result["warnings"]:
            diagnostic = Diagnostic(warning["message"], warning["code"], warning["column"] or None)
            warnings.warn(DiagnosticWarning(diagnostic), stacklevel=2)
        return result

    def _promote_on(self, reference: str, alias: str, X: Any, y: Any) -> str:
        from gradmill._evaluation import _input

        candidate = self.model(reference)
        holders = [one for one in self.models(candidate["model"]) if alias in one["aliases"]]
        names = [f"{one['model']}@{one['version']}" for one in [candidate, *holders]]
        inputs = [_input(name, self.load_model(name), X, y) for name in names]
        return self._handle().promote_model_on(names[0], alias, inputs)

    def rollback_model(self, name: str, alias: str = "champion") -> Record:
        """Move an alias back to its previous version, whatever its score, and return the move."""
        move: Record = json.loads(self._handle().rollback_model(name, alias))
        return move

    def set_model_alias(self, reference: str, alias: str = "champion") -> None:
        """Point an alias at a model version, without comparing metrics.

        Raises ValueError if the alias's current version has another target; `promote_model` with
        `force=True` overrides that.
        """
        self._handle().set_model_alias(reference, alias)

    def delete_model(self, name: str, version: int | None = None) -> None:
        """Delete one version of a model, or by default all of its versions."""
        if version is not None and version < 1:
            raise ValueError(f"version must be at least 1, not {version}")
        self._handle().delete_model(name, version or 0)

    def predict(
        self, reference: str, X: Any, *, threshold: float | Mapping[Any, float] | None = None
    ) -> NDArray[Any]:
        """Predict labels or values on the cluster's nodes.

        Parameters
        ----------
        reference : str
            The model version.
        X : array-like or table of shape (n_samples, n_features)
            The rows, as for `AutoClassifier.predict`, or a list of images or texts.
        threshold : float or dict, default=None
            Overrides the model's decision: the positive class, or the class in ``{label: p}``,
            is predicted if and only if it has at least this probability.

        Returns
        -------
        ndarray of shape (n_samples,) or (n_samples, n_targets)
            The same values as from ``load_model(reference).predict(X)``.
        """
        from gradmill._labels import (
            match_targets,
            parse_labels,
            predicted_classes,
            predicted_targets,
            reject_threshold,
        )

        served = self._predict(reference, X)
        result = served.result
        raise_row_error(result.errors)
        if served.labels:
            classes = parse_labels(served.labels)
            return predicted_classes(result, classes, served.positive_class, threshold)
        reject_threshold(threshold)
        if served.target_labels:
            return predicted_targets(result.values, *match_targets(served.target_labels, None))
        return result.values[:, 0] if result.values.shape[1] == 1 else result.values

    def predict_proba(self, reference: str, X: Any) -> NDArray[np.float32]:
        """Like `predict`, but return the class probabilities, in the order of the sorted labels."""
        from gradmill._labels import match_targets, parse_labels, target_probabilities

        served = self._predict(reference, X)
        labels, result = parse_labels(served.labels), served.result
        if served.target_labels:
            return target_probabilities(result.values, match_targets(served.target_labels, None)[1])
        if len(labels) == 0:
            raise ValueError(f"{reference} is a regression model; use predict")
        if result.values.shape[1] == 0:
            raise ValueError(f"{reference} is served without class probabilities; use load_model")
        warn_row_errors(result.errors)
        return result.values[:, np.argsort(labels)].astype(np.float32)

    def submit_prediction(
        self,
        reference: str,
        data: StrPath,
        output: str,
        *,
        keep: Sequence[str] = (),
        labelled: bool = False,
        threshold: float | Mapping[Any, float] | None = None,
        interval: float | None = None,
        top: int = 0,
        job_id: str = "",
    ) -> str:
        """Submit a batch prediction job that writes a stored file, and return its ID at once.

        The job needs no client. Once it has succeeded, ``["prediction"]["output"]`` of
        `wait_for_job` is the version that it wrote, as "store:NAME@VERSION".

        Parameters
        ----------
        reference : str
            The model version.
        data : str or path-like
            A table, a text file, or a folder of tables or images; also as "store:NAME",
            "store:PREFIX/" or a URL. The nodes read a table at an ``s3://`` URL in place.
        output : str
            "store:NAME", where NAME ends in .csv or .parquet, or in .npy for images and texts.
            Or an empty prefix, "s3://BUCKET/PREFIX/", which gets parts and then _SUCCESS.
        keep : sequence of str, default=()
            The input columns to copy to the output, besides identifiers.
        labelled : bool, default=False
            Whether the job measures its accuracy against the labels in `data`.
        threshold : float or dict, default=None
            Overrides the model's decision, as in `predict`.
        interval : float, default=None
            The coverage of a regressor's prediction intervals, such as 0.9.
        top : int, default=0
            The number of most probable classes to list.
        job_id : str, default=""
            Random if empty. Submitting the same job with the same ID again has no effect.
        """
        if top < 0:
            raise ValueError(f"top must be at least 0, not {top}")
        options = _core.PredictionJobOptions()
        options.id, options.labelled, options.top = job_id, labelled, top
        options.keep = [keep] if isinstance(keep, str) else list(keep)
        if interval is not None:
            options.interval = interval
        if isinstance(threshold, Mapping):
            if len(threshold) != 1:
                raise ValueError("threshold must have exactly one class")
            options.threshold = "{}={}".format(*next(iter(threshold.items())))
        elif threshold is not None:
            options.threshold = str(threshold)
        job = self._handle().submit_prediction(reference, os.fspath(data), output, options)
        warn_all(job.warnings)
        return job.id

    def evaluate(
        self, references: str | Sequence[str], X: Any, y: Any = None, **options: Any
    ) -> Evaluation:
        """Download model versions, and pass them to `gradmill.evaluate` with its `options`.

        `X` may also be a stored table, "store:NAME", a stored folder, "store:PREFIX/", or a URL.
        """
        from gradmill._evaluation import Evaluation, evaluate

        names = [references] if isinstance(references, str) else references
        versions = ["{model}@{version}".format_map(self.model(name)) for name in names]
        models = {version: self.load_model(version) for version in versions}
        if not (isinstance(X, str) and X.startswith(("store:", "s3://"))):
            return evaluate(models, X, y, **options)
        with tempfile.TemporaryDirectory() as directory:
            copy = Path(self._handle().download_data(X, directory))
            return Evaluation(evaluate(models, copy, y, **options), data=X)

    def embed(self, reference: str, X: Any) -> NDArray[np.float32]:
        """Like `PretrainedModel.embed`, but run a job on the cluster's nodes."""
        handle = self._handle()
        result = handle.embed(reference, read_items(X, handle.model_input(reference)))
        warn_all(result.warnings)
        warn_row_errors(result.errors)
        return result.values.astype(np.float32)

    def files(self, prefix: str = "") -> list[Record]:
        """List the newest version of each stored file whose name starts with `prefix`."""
        return _records(self._handle().files(prefix))

    def file_versions(self, name: str) -> list[Record]:
        """List the versions of a stored file, newest first."""
        return _records(self._handle().file_versions(name))

    def upload_file(self, path: StrPath, name: str) -> str:
        """Store a local file as a new version of `name`, and return its "NAME@VERSION"."""
        os.stat(path)  # Raises the OSError that Python users expect.
        return self._handle().upload_file(os.fspath(path), name)

    def download_file(self, reference: str, path: StrPath) -> None:
        """Copy the stored file "NAME" or "NAME@VERSION" to `path`, replacing any file there."""
        self._handle().download_file(reference, os.fspath(path))

    def delete_file(self, name: str) -> None:
        """Delete all versions of the stored file "NAME", or only "NAME@VERSION"."""
        self._handle().delete_file(name)

    def _predict(self, reference: str, X: Any) -> _core.ServedPredictions:
        handle = self._handle()
        has_items = is_item_list(X) or has_image_arrays(X)
        if has_items and (kind := handle.model_input(reference)) != _core.ModelInput.table:
            served = handle.predict_items(reference, read_items(X, kind))
        else:
            served = handle.predict(reference, self._read_table(reference, X))
            raise_row_error(served.result.errors)
        warn_all(served.result.warnings, stacklevel=3)
        return served

    def _read_table(self, reference: str, X: Any) -> _core.Dataset:
        from gradmill._auto_base import AutoEstimator
        from gradmill._tables import is_record_list

        load_model = functools.cache(lambda: self.load_model(reference))

        def is_needed(name: str) -> bool:
            model = load_model()
            return not isinstance(model, AutoEstimator) or name in model._model.used_input_names

        table = AutoEstimator._read(X)
        table.is_needed = is_needed
        # As for a CSV file, the engine would take a surplus unnamed column for the target.
        is_unnamed = table.names is None or is_item_list(X)
        if (is_unnamed or is_record_list(X)) and isinstance(model := load_model(), AutoEstimator):
            table = model._read_input(X)
        return table.to_dataset()


def _record(text: str) -> Record:
    return cast(Record, json.loads(text))


def _records(text: str) -> list[Record]:
    return cast(list[Record], json.loads(text))
