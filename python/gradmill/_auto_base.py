"""Training, prediction and saving, as shared by the Auto estimators."""

import os
import sys
import warnings
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from numbers import Integral
from typing import Any, ClassVar, Self

import numpy as np
from numpy.typing import ArrayLike, NDArray
from sklearn.base import BaseEstimator
from sklearn.utils import Bunch, Tags, check_array, check_scalar
from sklearn.utils.validation import check_is_fitted

from gradmill import _cluster, _core, _explanation
from gradmill._cluster import BaseClient, Progress
from gradmill._diagnostics import in_python_terms, raise_row_error, warn_all
from gradmill._display import ModelDisplay
from gradmill._items import is_item_list, read_items
from gradmill._leaderboard import Leaderboard
from gradmill._progress import progress_bar
from gradmill._recipe import (
    RECIPE_CONSTRAINTS,
    check_model_name,
    engine_seed,
    option_text,
    option_values,
)
from gradmill._tables import Table, complete_records, is_path, is_record_list
from gradmill._threads import thread_count

# From this many rows on, the engine tests a table for drift.
_TABLE_ROWS_MIN = 10


class AutoEstimator(ModelDisplay, BaseEstimator, ABC):
    """The base class of AutoClassifier and AutoRegressor, which document the parameters."""

    _parameter_constraints: ClassVar[dict[str, Any]] = {
        **RECIPE_CONSTRAINTS,
        "categorical_features": ["array-like", None],
        "numeric_features": ["array-like", None],
        "text_features": ["array-like", None],
        "group_column": [str, Integral, None],
        "time_column": [str, Integral, None],
    }

    def __init__(
        self,
        preset: str | None = None,
        *,
        categorical_features: Sequence[str | int] | None = None,
        numeric_features: Sequence[str | int] | None = None,
        text_features: Sequence[str | int] | None = None,
        random_state: int | np.random.RandomState | None = 1,
        n_jobs: int | None = None,
        cluster: str | BaseClient | None = None,
        verbose: bool | None = None,
        **options: Any,
    ) -> None:
        self.preset = preset
        self.categorical_features = categorical_features
        self.numeric_features = numeric_features
        self.text_features = text_features
        self.random_state = random_state
        self.n_jobs = n_jobs
        self.cluster = cluster
        self.verbose = verbose
        for name, value in options.items():
            setattr(self, name, value)

    def fit(
        self,
        X: Any,
        y: Any,
        sample_weight: ArrayLike | str | None = None,
        *,
        X_val: Any = None,
        y_val: Any = None,
    ) -> Self:
        """Fit the feature encoding and train the networks.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features)
            A NumPy array, a sparse matrix, a pandas or Polars frame, a list of dicts, or any table
            with `__arrow_c_stream__`.
            It may contain numbers, strings, dates and missing values.
            It may also be a list of texts, or the path of a table that need not fit in memory: a
            file, a directory, an ``s3://`` or ``https://`` URL, or a cluster's ``store:NAME``.
        y : array-like of shape (n_samples,) or (n_samples, n_targets)
            The targets, without missing values. If a classifier has several targets, each must
            have two classes. If `X` is a path, the name of their column, or a list of names.
        sample_weight : array-like of shape (n_samples,), default=None
            Non-negative weights. Rows are sampled in proportion to them. If `X` is a path, the name
            of their column.
        X_val : array-like or table, default=None
            Validation data for `metrics_`. By default, the metrics are cross-validated. If `X` is a
            path, so is this, and it includes its targets.
        y_val : array-like, default=None
            The targets of `X_val`.

        Returns
        -------
        self : object
            The fitted estimator.

        Warns
        -----
        DiagnosticWarning
            For each likely problem with the data or the model.
        """
        self._validate_params()
        if y is None:
            raise ValueError("fit requires y to be passed, but the target y is None")
        if is_path(X):
            return self._fit_files(X, y, sample_weight, X_val, y_val)
        if (X_val is None) != (y_val is None):
            raise ValueError("pass both X_val and y_val, or neither")
        table = self._read(X)
        if table.shape[0] == 1:
            raise ValueError("X has only 1 sample, which is too few to train and validate a model")
        targets = self._check_targets(y)
        names = _target_names(y, targets.shape[1], table)
        ignored = _select_columns(self.ignored_features, table)
        table.is_needed = lambda name: name not in ignored
        data = self._labelled_dataset(table, targets, names)

        options = _core.TrainOptions()
        label = _core.join_list(data.column_names[table.shape[1] :])
        options.values = (
            self._option_values(table, is_item_list(X))
            | self._task_options(targets)
            | {"label": label}
        )
        if sample_weight is not None:
            options.sample_weights = _check_weights(sample_weight, len(targets))
        if X_val is not None:
            validation = self._read(X_val, table.names[0] if table.names else "")
            self._match_columns(validation, table.shape[1], table.names is not None)
            validation.is_needed = table.is_needed
            options.validation = self._labelled_dataset(
                validation, self._check_targets(y_val), names
            )

        with self._training(targets) as advance:
            if self.cluster is None:
                result = _core.train(data, options, thread_count(self.n_jobs), advance)
            else:
                result = _cluster.train(self.cluster, data, options, advance)
        return self._adopt(result, targets)

    def _fit_files(self, X: Any, y: Any, sample_weight: Any, X_val: Any, y_val: Any) -> Self:
        labels = [y] if isinstance(y, str) else y
        if not isinstance(labels, list | tuple) or not all(isinstance(n, str) for n in labels):
            raise ValueError("X is a path, so y must be the name of a column, or a list of names")
        if not isinstance(sample_weight, str | None):
            raise ValueError("X is a path, so sample_weight must be the name of a column")
        if y_val is not None or not (X_val is None or is_path(X_val)):
            raise ValueError("X is a path, so X_val must be a path that includes the targets")
        options = _core.TrainOptions()
        options.values = (
            self._option_values(None, is_text_list=False)
            | self._task_options(None)
            | {"label": _core.join_list(labels)}
            | ({"sample_weight": sample_weight} if sample_weight else {})
        )
        paths = os.fspath(X), os.fspath(X_val or "")
        with self._training(None) as advance:
            if self.cluster is None:
                result = _core.train_on_files(*paths, options, thread_count(self.n_jobs), advance)
            else:
                result = _cluster.train_on_files(self.cluster, *paths, options, advance)
        return self._adopt(result, None, stacklevel=4)

    @contextmanager
    def _training(self, targets: NDArray[Any] | None) -> Iterator[Progress]:
        """Show a progress bar, and keep the model trained so far after Ctrl-C."""
        try:
            with progress_bar(type(self).__name__, self.verbose) as advance:
                yield advance
        except KeyboardInterrupt as interruption:
            if (result := vars(interruption).pop("partial_result", None)) is not None:
                self._adopt(result, targets, stacklevel=5)
                interruption.add_note(f"{type(self).__name__} keeps the best model so far.")
            raise

    def _adopt(
        self, result: _core.TrainResult, targets: NDArray[Any] | None, stacklevel: int = 3
    ) -> Self:
        self._set_model(result.model, targets)
        self.leaderboard_ = Leaderboard(result.leaderboard)
        if self.verbose:
            print(self.leaderboard_, file=sys.stderr)
        self.notes_ = [in_python_terms(note) for note in result.notes]
        warn_all(result.warnings, stacklevel=stacklevel)
        return self

    @property
    def feature_importances_(self) -> NDArray[np.float64]:
        """The permutation importance of each column, scaled to a sum of 1.

        Training measures it on a sample of its own rows, which overrates columns that the model has
        memorised, such as one with many categories. Prefer `permutation_importance` on other rows.
        A model with more than 200 features, or with a backbone, lacks this attribute.
        """
        losses = np.maximum(self._fitted_model().importances, 0.0)
        if losses.size == 0:
            raise AttributeError(
                "a model with a backbone, very few rows or more than 200 features has no "
                "feature_importances_; call permutation_importance instead"
            )
        return np.asarray(losses / (losses.sum() or 1))

    def permutation_importance(
        self,
        X: Any,
        y: Any = None,
        *,
        metric: str | None = None,
        n_repeats: int = 5,
        max_samples: int = 2000,
        random_state: int | np.random.RandomState | None = 1,
    ) -> Bunch:
        """Measure how much a metric worsens when each column is shuffled.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features), or path
            Preferably rows that were not used for training.
        y : array-like of shape (n_samples,) or (n_samples, n_targets), default=None
            Their targets. A path includes them, so `y` may only repeat their names.
        metric : str, default=None
            A metric such as "auc" or "r2". By default, "log_loss" or "rmse".
        n_repeats : int, default=5
            How often each column is shuffled.
        max_samples : int, default=2000
            The maximum number of rows, which each repeat samples anew.
        random_state : int, RandomState instance or None, default=1
            Controls sampling and shuffling.

        Returns
        -------
        Bunch
            `feature_names`, `importances_mean` and `importances_std` have an entry per training
            column, in order. `baseline` is the value of `metric` without shuffling.
        """
        model = self._fitted_model()
        options = _core.ImportanceOptions()
        options.metric = metric or ""
        _explanation.configure_sampling(options, n_repeats, max_samples, random_state)
        targets = None
        if is_path(X):
            check_target_names(y, model)
        else:
            targets = _core.Dataset()
            for values in self._check_targets(y).T:
                self._add_target(targets, "", values)
        threads = thread_count(self.n_jobs)
        result = _core.permutation_importance(model, self._dataset(X), targets, options, threads)
        warn_all(result.warnings)
        return _explanation.importance_arrays(result, model.input_names)

    def shapley_values(
        self,
        X: Any,
        row: int,
        *,
        n_repeats: int = 5,
        max_samples: int = 100,
        random_state: int | np.random.RandomState | None = 1,
    ) -> Bunch:
        """Attribute the difference between one prediction and the mean to the columns.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features), or path
            The row to explain, and the background rows to compare it with.
        row : int
            The zero-based position of the row in `X`.
        n_repeats : int, default=5
            The number of estimates to average. Up to 8 columns, the values are exact instead.
        max_samples : int, default=100
            The maximum number of background rows.
        random_state : int, RandomState instance or None, default=1
            Controls sampling.

        Returns
        -------
        Bunch
            `feature_names`, `contributions` and `standard_errors` have an entry per training
            column, in order. `base_values + contributions.sum(axis=0)` equals the row's result of
            `predict_proba`, or of a regressor's `predict`.
        """
        model = self._fitted_model()
        options = _core.ShapleyOptions()
        _explanation.configure_sampling(options, n_repeats, max_samples, random_state)
        data = self._dataset(X)
        check_scalar(row, "row", Integral, min_val=0, max_val=data.rows - 1)
        threads = thread_count(self.n_jobs)
        result = _core.shapley_values(model, data, row, options, threads)
        warn_all(result.warnings)
        return _explanation.shapley_arrays(result, model.input_names, self._arrange_outputs)

    def partial_dependence(
        self,
        X: Any,
        feature: str | int,
        *,
        grid_resolution: int = 20,
        max_samples: int = 1000,
        random_state: int | np.random.RandomState | None = 1,
    ) -> Bunch:
        """Return the mean prediction if one column is set to each of several of its values.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features), or path
            The rows to average over. They also supply the values.
        feature : str or int
            The name or zero-based position of a numeric, date or categorical column.
        grid_resolution : int, default=20
            The maximum number of values. If there are more, these are evenly spaced percentiles
            from the 5th to the 95th, or the most frequent categories.
        max_samples : int, default=1000
            The maximum number of rows to average over.
        random_state : int, RandomState instance or None, default=1
            Controls sampling.

        Returns
        -------
        Bunch
            `grid_values` has the values. For each of them, `average` has the mean result of
            `predict_proba`, or of a regressor's `predict`.
        """
        model = self._fitted_model()
        names = model.input_names
        if not isinstance(feature, str):
            check_scalar(feature, "feature", Integral, min_val=0, max_val=len(names) - 1)
            feature = names[feature]
        options = _core.DependenceOptions()
        options.points = check_scalar(grid_resolution, "grid_resolution", Integral, min_val=2)
        options.sample_rows = check_scalar(max_samples, "max_samples", Integral, min_val=2)
        options.seed = engine_seed(random_state)
        data = self._dataset(X)
        result = _core.partial_dependence(model, data, feature, options, thread_count(self.n_jobs))
        warn_all(result.warnings)
        return Bunch(
            grid_values=_explanation.grid_values(result),
            average=self._arrange_outputs(np.array(result.means)),
        )

    def save(self, path: str | os.PathLike[str]) -> None:
        """Write the model, including its feature encoding, as the `gradmill` command does.

        Parameters
        ----------
        path : str or path-like
            The file to create or replace. The extension selects the format: `.onnx`
            (for export only) or, by default, safetensors.
        """
        self._fitted_model().save(os.fspath(path))

    def __sklearn_tags__(self) -> Tags:
        tags = super().__sklearn_tags__()
        tags.input_tags.allow_nan = True
        tags.input_tags.sparse = True
        return tags

    @abstractmethod
    def _check_targets(self, y: Any) -> NDArray[Any]:
        """Validate `y` and return it with the shape (n_samples, n_targets)."""

    @abstractmethod
    def _add_target(self, data: _core.Dataset, name: str, values: NDArray[Any]) -> None:
        """Append one column of the targets."""

    @abstractmethod
    def _task_options(self, targets: NDArray[Any] | None) -> dict[str, str]:
        """Return the options of classification or regression. `targets` is None for a path."""

    @abstractmethod
    def _arrange_outputs(self, outputs: NDArray[np.float64]) -> NDArray[Any]:
        """Convert the engine's outputs to the result of `predict_proba`, or else of `predict`."""

    def _labelled_dataset(
        self, table: Table, targets: NDArray[Any], names: list[str]
    ) -> _core.Dataset:
        if targets.shape != (table.shape[0], len(names)):
            raise ValueError(f"X and y have inconsistent shapes: {table.shape} and {targets.shape}")
        data = table.to_dataset()
        for name, values in zip(names, targets.T, strict=True):
            self._add_target(data, name if table.names else "", values)
        return data

    def _option_values(self, table: Table | None, is_text_list: bool) -> dict[str, str]:
        parameters = self.get_params(deep=False)
        if self.cluster is None and parameters["recipe_from"] is not None:
            check_model_name(parameters["recipe_from"])
        parameters["ignored_features"] = _select_columns(self.ignored_features, table) or None
        for name in ("group_column", "time_column"):
            if parameters.get(name) is not None:
                [parameters[name]] = _select_columns([parameters[name]], table)
        if isinstance(monotone := parameters["monotone"], Mapping):
            directions = {1: "increasing", -1: "decreasing"}
            parameters["monotone"] = {
                _select_columns([column], table)[0]: directions.get(direction, direction)
                for column, direction in monotone.items()
                if direction != 0
            } or None
        values = option_values(parameters)
        is_one_column = table is not None and table.shape[1] == 1
        is_one_text = is_text_list or (self.backbone is not None and is_one_column)
        types = dict.fromkeys(
            _select_columns(table.categorical if table else None, table), "category"
        )
        for kind, selection in (
            ("category", self.categorical_features),
            ("number", self.numeric_features),
            ("text", [0] if is_one_text else self.text_features),
        ):
            types |= dict.fromkeys(_select_columns(selection, table), kind)
        if types:
            values["as"] = option_text(_core.OptionType.mapping, types)
        return values

    def _set_model(self, model: _core.Model, targets: NDArray[Any] | None) -> None:
        """Set the fitted attributes. `targets` is None for a model from a file."""
        self._model = model
        self.n_features_in_ = len(model.input_names)
        if model.has_column_names:
            self.feature_names_in_ = np.array(model.input_names, dtype=object)
        elif hasattr(self, "feature_names_in_"):
            del self.feature_names_in_
        self.metrics_ = model.metrics
        self.leaderboard_ = Leaderboard(model.leaderboard)
        self.crosses_ = model.crosses
        self.derived_columns_ = model.derived_columns
        self.parameters_sha256_ = model.parameters_sha256
        self.warnings_ = [in_python_terms(warning) for warning in model.warnings]
        self.notes_ = []

    def _fitted_model(self) -> _core.Model:
        check_is_fitted(self)
        return self._model

    def _input_names(self) -> list[str]:
        """Return the model's `input_names` without converting them from C++ again."""
        names: list[str] = self.feature_names_in_.tolist()
        return names

    @staticmethod
    def _read(X: Any, text_column: str = "") -> Table:
        """Read a table, or a list of texts as a table with one column."""
        if isinstance(X, (str, bytes)) or not is_item_list(X):
            return Table.read(X)
        name = text_column or getattr(X, "name", None)
        return Table((len(X), 1), [list(X)], [name if name and isinstance(name, str) else "text"])

    def _read_input(self, X: Any) -> Table:
        """Read rows for the fitted model."""
        model = self._fitted_model()
        if is_record_list(X) and model.has_column_names:
            X = complete_records(X, model)
        table = self._read(X, model.sole_text_column)
        if model.backbone or not is_item_list(X):
            self._match_columns(table, self.n_features_in_, model.has_column_names)
        elif not model.sole_text_column:
            raise ValueError(
                "X is a list of texts, which requires a model whose only feature is a text "
                "column; pass a table or a 2D array"
            )
        elif not model.has_column_names:
            table.names = None
        if table.names:
            if table.names != self._input_names():
                table.names = _core.match_column_names(table.names, self._input_names())
            table.is_needed = lambda name: name in model.used_input_names
        else:
            table.is_needed = lambda n: model.input_names[int(n) - 1] in model.used_input_names
        return table

    def _dataset(self, X: Any) -> _core.Dataset:
        """Read rows or a file for the fitted model."""
        if is_path(X):
            return self._fitted_model().read(os.fspath(X))
        return self._read_input(X).to_dataset()

    def _match_columns(self, table: Table, features: int, has_names: bool) -> None:
        """Match a table to the training data: by name if possible, else by position."""
        if not has_names:
            table.names = None
        elif isinstance(table.columns, np.ndarray) and table.columns.dtype == bool:
            table.columns = list(table.columns)  # Categories, as in the training table.
        if table.names is None and table.shape[1] != features:
            raise ValueError(
                f"X has {table.shape[1]} features, but {type(self).__name__} is expecting "
                f"{features} features as input"
            )
        if has_names and table.names is None:
            # The wording is scikit-learn's, which users' warning filters match.
            warnings.warn(
                f"X does not have valid feature names, but {type(self).__name__} was fitted with "
                "feature names",
                UserWarning,
                skip_file_prefixes=(os.path.dirname(__file__),),
            )

    def _predict_few_rows(self, table: Table, threads: int) -> _core.PredictionResult | None:
        """Predict numeric rows as records, whose cost per column is far below a table's."""
        if (
            table.shape[0] < _TABLE_ROWS_MIN
            and (table.names is None or table.names == self._input_names())
            and (matrix := table.numbers()) is not None
            and self._model.takes_plain_numbers
        ):
            with suppress(ValueError):  # The table then reports the row.
                return self._model.predict_matrix(matrix, threads)
        return None

    def _predict(self, X: Any, needs_values: bool = True) -> _core.PredictionResult:
        check_is_fitted(self)
        threads = thread_count(self.n_jobs)
        if is_path(X):
            result = self._model.predict(self._dataset(X), threads, needs_values)
        elif self._model.backbone and is_item_list(X):
            result = self._model.predict_items(read_items(X, self._model.input), threads)
        else:
            table = self._read_input(X)
            result = self._predict_few_rows(table, threads) or self._model.predict(
                table.to_dataset(), threads, needs_values
            )
        raise_row_error(result.errors)
        warn_all(result.warnings, stacklevel=3)
        return result


def check_target_names(y: Any, model: _core.Model) -> None:
    """Check the `y` that accompanies a path. It may name the model's targets, as in `fit`."""
    names = [y] if isinstance(y, str) else y
    if y is not None and not (isinstance(names, list | tuple) and [*names] == model.target_names):
        raise ValueError(
            "X is a path, so the targets are read from the model's target columns, "
            f"{model.target_names}; omit y"
        )


def _target_names(y: Any, count: int, table: Table) -> list[str]:
    """Name the target columns after `y` where possible. They head the output of the CLI."""
    given = list(getattr(y, "columns", [getattr(y, "name", None)] * count))
    taken = {*(table.names or []), "first", "last"}  # These two have a meaning in a label option.
    names = []
    for position, candidate in enumerate(given, start=1):
        is_usable = isinstance(candidate, str) and candidate and "," not in candidate
        name = candidate if is_usable else "target" if count == 1 else f"target {position}"
        while name in taken:
            name += "_"
        taken.add(name)
        names.append(name)
    return names


def _select_columns(selection: Sequence[str | int] | None, table: Table | None) -> list[str]:
    """Convert names and zero-based indices to the engine's column names."""
    if table is None:
        given = [] if selection is None else list(selection)
        if not all(isinstance(column, str) for column in given):
            raise ValueError("X is a path, so columns must be given by name")
        return [str(column) for column in given]
    names = table.names or [str(position + 1) for position in range(table.shape[1])]
    selected = []
    for column in () if selection is None else selection:
        if isinstance(column, str) and column in names:
            selected.append(column)
        elif np.issubdtype(type(column), np.integer) and 0 <= int(column) < len(names):
            selected.append(names[int(column)])
        else:
            raise ValueError(f"X has no column {column!r}; pass column names or zero-based indices")
    return selected


def _check_weights(sample_weight: ArrayLike, rows: int) -> list[float]:
    weights = check_array(sample_weight, dtype=float, ensure_2d=False, input_name="sample_weight")
    if weights.shape != (rows,):
        raise ValueError(f"sample_weight has the shape {weights.shape}, but X has {rows} rows")
    if weights.min() < 0 or weights.max() == 0:
        raise ValueError("sample weights must be non-negative, and at least one must be non-zero")
    return list(weights.tolist())
