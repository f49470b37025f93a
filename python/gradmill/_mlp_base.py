"""What the MLP estimators share: input validation, initial weights and the calls into C++."""

import warnings
from abc import ABC, abstractmethod
from itertools import pairwise
from numbers import Integral, Real
from typing import Any, ClassVar, NamedTuple, Self

import numpy as np
from numpy.typing import ArrayLike
from scipy import optimize, sparse
from sklearn import neural_network
from sklearn.base import BaseEstimator, is_classifier
from sklearn.exceptions import ConvergenceWarning
from sklearn.model_selection import train_test_split
from sklearn.utils import Tags, check_random_state, column_or_1d
from sklearn.utils._param_validation import Interval
from sklearn.utils.validation import _check_sample_weight, check_is_fitted, validate_data

from gradmill import _core
from gradmill._mlp_network import (
    Array,
    Data,
    FitOptions,
    FitState,
    Network,
    features_of,
    split_parameters,
)
from gradmill._progress import progress_bar
from gradmill._threads import thread_count

_DTYPES = (np.float64, np.float32)
_UINT32_MAX = 2**32 - 1
_AUTO_BATCH_SIZE = 200
_SMALL_INPUT = 100_000  # elements


class Targets(NamedTuple):
    """Encoded targets, and the output layer that they need."""

    values: Array
    outputs: int
    activation: str
    class_weights: Array | None = None  # per row


def is_stochastic(estimator: BaseMLP) -> bool:
    """Return whether the estimator's solver works in mini-batches."""
    return bool(estimator.solver != "lbfgs")


class BaseMLP(BaseEstimator, ABC):
    """The base of both estimators. Fitted attributes are plain Python and NumPy objects."""

    _parameter_constraints: ClassVar[dict[str, Any]] = {
        **neural_network.MLPClassifier._parameter_constraints,
        "dropout": [Interval(Real, 0, 1, closed="left")],
        "n_jobs": [Integral, None],
    }

    coefs_: list[Array]
    intercepts_: list[Array]
    n_outputs_: int
    out_activation_: str
    _state: FitState | None = None
    _optimizer_key: tuple[str, float] | None = None

    def fit(self, X: Any, y: ArrayLike, sample_weight: ArrayLike | None = None) -> Self:
        """Train the network and return the estimator.

        Parameters
        ----------
        X : array-like or sparse matrix of shape (n_samples, n_features)
            Finite numbers. Training uses float32 if `X` has that dtype, and otherwise float64.
        y : array-like of shape (n_samples,) or (n_samples, n_outputs)
            Class labels, a 0/1 matrix of multi-label targets, or regression targets.
        sample_weight : array-like of shape (n_samples,), default=None
            Non-negative factors of the rows' losses.
        """
        return self._fit(X, y, sample_weight, incremental=False)

    def __sklearn_is_fitted__(self) -> bool:
        return hasattr(self, "coefs_")

    def __sklearn_tags__(self) -> Tags:
        tags = super().__sklearn_tags__()
        tags.input_tags.sparse = True
        return tags

    @abstractmethod
    def _encode_targets(self, y: Array, *, restart: bool, incremental: bool) -> Targets: ...

    def _fit(self, X: Any, y: Any, sample_weight: ArrayLike | None, *, incremental: bool) -> Self:
        self._validate_params()
        if incremental and self.early_stopping:
            raise ValueError("early stopping needs fit; set early_stopping=False for partial_fit")
        if self.dropout and not is_stochastic(self):
            raise ValueError("dropout needs solver='adam' or solver='sgd'")
        restart = not (self.__sklearn_is_fitted__() and (self.warm_start or incremental))
        dtype = _DTYPES if restart else self.coefs_[0].dtype
        X, y = validate_data(
            self,
            X,
            y,
            reset=restart,
            accept_sparse="csr",
            dtype=dtype,
            order="C",
            multi_output=True,
        )
        if sparse.issparse(y):
            y = y.toarray()
        if y.shape[1:] == (1,):
            y = column_or_1d(y, warn=True)
        targets = self._encode_targets(y, restart=restart, incremental=incremental)
        data = _training_data(X, targets, sample_weight)

        random = check_random_state(self.random_state)
        units = [data.columns, *self._hidden_units(), targets.outputs]
        if restart:
            self._initialize(units, targets.activation, X.dtype, random)
        elif (units, targets.activation) != (self._units(), self.out_activation_):
            raise ValueError("the layer sizes or the kind of target changed; fit a new estimator")

        network = self._network(X.dtype)
        try:
            if is_stochastic(self):
                options = self._fit_options(targets, random, incremental=incremental)
                self._fit_stochastic(network, data, options, incremental=incremental)
            else:
                self._fit_lbfgs(network, data)
        finally:  # Ctrl-C keeps the weights trained so far.
            parameters = np.asarray(network.parameters())
            self.coefs_, self.intercepts_ = split_parameters(parameters, units)
        if not np.isfinite(parameters).all():
            raise ValueError(
                "training diverged to non-finite weights; scale the data or lower the learning rate"
            )
        return self

    def _hidden_units(self) -> list[int]:
        sizes = np.atleast_1d(self.hidden_layer_sizes).tolist()
        if any(size <= 0 for size in sizes):
            raise ValueError(f"hidden_layer_sizes must be positive, but got {sizes}")
        return list(sizes)

    def _units(self) -> list[int]:
        return [len(self.coefs_[0]), *map(len, self.intercepts_)]

    def _initialize(
        self, units: list[int], output: str, dtype: np.dtype[Any], random: np.random.RandomState
    ) -> None:
        """Draw Glorot-uniform parameters from the same random numbers as scikit-learn."""
        gain = 2 if self.activation == "logistic" else 6
        layers = []
        for inputs, outputs in pairwise(units):
            bound = np.sqrt(gain / (inputs + outputs))
            layers.append(random.uniform(-bound, bound, (inputs + 1) * outputs))
        self.coefs_, self.intercepts_ = split_parameters(np.concatenate(layers, dtype=dtype), units)
        self.n_layers_ = len(units)
        self.n_outputs_ = units[-1]
        self.out_activation_ = output
        self.n_iter_ = self.t_ = 0
        self._state = None

    def _network(self, dtype: np.dtype[Any]) -> Network:
        units = self._units()
        shapes = [np.shape(weights) for weights in self.coefs_]
        if shapes != (expected := list(pairwise(units))):
            raise ValueError(f"coefs_ has the shapes {shapes}, but intercepts_ implies {expected}")
        layers = zip(self.coefs_, self.intercepts_, strict=True)
        return (_core.Network32 if dtype == np.float32 else _core.Network64)(
            units,
            _core.HiddenActivation[self.activation],
            _core.OutputActivation[self.out_activation_],
            [np.ascontiguousarray(tensor, dtype) for layer in layers for tensor in layer],
        )

    def _validation_rows(self, targets: Targets, random: np.random.RandomState) -> Array:
        is_binary = is_classifier(self) and targets.outputs == 1
        _, rows = train_test_split(
            np.arange(len(targets.values), dtype=np.uint32),
            test_size=self.validation_fraction,
            random_state=random,
            stratify=targets.values if is_binary else None,
        )
        if len(rows) < 2:
            raise ValueError("early stopping needs two validation rows; raise validation_fraction")
        return np.asarray(np.sort(rows))

    def _fit_options(
        self, targets: Targets, random: np.random.RandomState, *, incremental: bool
    ) -> FitOptions:
        held_out = self._validation_rows(targets, random) if self.early_stopping else None
        rows = len(targets.values) - (0 if held_out is None else len(held_out))
        batch_size = min(_AUTO_BATCH_SIZE, rows) if self.batch_size == "auto" else self.batch_size
        if batch_size > rows:
            warnings.warn(f"batch_size is reduced to the {rows} training rows", stacklevel=4)
        return FitOptions(
            solver=_core.Solver[self.solver],
            schedule=_core.RateSchedule[self.learning_rate],
            learning_rate=self.learning_rate_init,
            power_t=self.power_t,
            momentum=self.momentum,
            nesterov=bool(self.nesterovs_momentum),
            beta1=self.beta_1,
            beta2=self.beta_2,
            epsilon=self.epsilon,
            alpha=self.alpha,
            dropout=self.dropout,
            batch_size=min(batch_size, rows),
            max_epochs=1 if incremental else min(self.max_iter, _UINT32_MAX),
            shuffle=bool(self.shuffle),
            # With an integer random_state, each continuation would otherwise repeat the same masks.
            seed=random.randint(_UINT32_MAX) + self.t_,
            patience=min(self.n_iter_no_change, _UINT32_MAX),
            tolerance=self.tol,
            validation_rows=held_out,
        )

    def _fit_stochastic(
        self, network: Network, data: Data, options: FitOptions, *, incremental: bool
    ) -> None:
        if self._state is None:
            self._state = FitState()
            self.loss_curve_: list[float] = []
            self.validation_scores_: list[float] | None = None
        state = self._state
        key = (self.solver, self.learning_rate_init)
        state.begin_fit(keep_optimizer=incremental and key == self._optimizer_key)
        self._optimizer_key = key
        try:
            self._train(network, data, options, state)
        finally:
            self._record_history(state)
        if not (incremental or state.converged):
            reason = "it diverged" if np.isnan(self.loss_) else "raise max_iter to train longer"
            message = f"training did not converge in {self.n_iter_} epochs; {reason}"
            warnings.warn(message, ConvergenceWarning, stacklevel=4)

    def _train(self, network: Network, data: Data, options: FitOptions, state: FitState) -> None:
        has_bar = options.max_epochs > 1 and not self.verbose
        with progress_bar(type(self).__name__, None if has_bar else False) as advance:

            def on_epoch(epoch: int, loss: float, score: float | None) -> None:
                if self.verbose:
                    _print_epoch(epoch, loss, score)
                if advance:
                    advance(_epoch_progress(epoch, options.max_epochs))

            network.fit(data, options, state, thread_count(self.n_jobs), on_epoch)

    def _record_history(self, state: FitState) -> None:
        self.n_iter_ = len(state.losses)
        self.t_ = state.samples_seen
        self.loss_curve_ += state.losses
        self.loss_ = self.loss_curve_[-1] if self.loss_curve_ else np.nan
        self.best_loss_ = None if self.early_stopping else state.best_loss
        self.best_validation_score_ = state.best_score if self.early_stopping else None
        if self.early_stopping:
            self.validation_scores_ = (self.validation_scores_ or []) + state.validation_scores
        self._no_improvement_count = state.stale_epochs  # scikit-learn's tests read this name.

    def _fit_lbfgs(self, network: Network, data: Data) -> None:
        start = np.asarray(network.parameters())
        gradient = np.empty_like(start)
        threads = thread_count(self.n_jobs)

        def objective(parameters: Array) -> tuple[float, Array]:
            network.set_parameters(parameters.astype(start.dtype))
            loss = network.loss_gradient(data, self.alpha, gradient, threads)
            return loss, gradient.astype(np.float64)

        limits = {"maxiter": self.max_iter, "maxfun": self.max_fun, "gtol": self.tol}
        result = optimize.minimize(
            objective, start.astype(np.float64), method="L-BFGS-B", jac=True, options=limits
        )
        network.set_parameters(result.x.astype(start.dtype))
        self.n_iter_ = min(result.nit, self.max_iter)
        self.loss_ = result.fun
        if not result.success:
            message = f"lbfgs did not converge ({result.message}); scale the data or raise max_iter"
            warnings.warn(message, ConvergenceWarning, stacklevel=4)

    def _outputs(self, X: Any) -> Array:
        """Return the activations of the output layer, of shape (n_samples, n_outputs_)."""
        if not self._is_small_valid_array(X):
            check_is_fitted(self)
            X = validate_data(self, X, reset=False, accept_sparse="csr")
        is_single = np.promote_types(X.dtype, self.coefs_[0].dtype) == np.float32
        outputs = np.empty((X.shape[0], self.n_outputs_), np.float32 if is_single else np.float64)
        features = features_of(X, outputs.dtype)
        self._network(outputs.dtype).predict(features, outputs, thread_count(self.n_jobs))
        return outputs

    def _is_small_valid_array(self, X: Any) -> bool:
        """Recognise input for which scikit-learn's validation would take most of the time."""
        return (
            type(X) is np.ndarray
            and X.dtype in _DTYPES
            and 0 < X.size <= _SMALL_INPUT
            and self.__sklearn_is_fitted__()
            and X.shape[1:] == (len(self.coefs_[0]),)
            and not hasattr(self, "feature_names_in_")
            and bool(np.isfinite(X).all())
        )


def _training_data(X: Any, targets: Targets, sample_weight: ArrayLike | None) -> Data:
    data = features_of(X, X.dtype)
    weights = targets.class_weights
    if sample_weight is not None:
        given = _check_sample_weight(sample_weight, X)
        weights = given if weights is None else given * weights
    if weights is not None:
        data = data._replace(weights=np.ascontiguousarray(weights, X.dtype))
    if targets.activation == "softmax":
        return data._replace(labels=targets.values)
    return data._replace(targets=np.ascontiguousarray(targets.values, X.dtype))


def _epoch_progress(epoch: int, max_epochs: int) -> _core.JobProgress:
    """Describe a fit without a job. It may converge at any time, so it has no estimate."""
    progress = _core.JobProgress()
    progress.stage, progress.unit = "fitting", "epochs"
    progress.done, progress.total, progress.fraction = epoch, max_epochs, epoch / max_epochs
    return progress


def _print_epoch(epoch: int, loss: float, score: float | None) -> None:
    validation = "" if score is None else f", validation score = {score:.6f}"
    print(f"Iteration {epoch}, loss = {loss:.8f}{validation}")
