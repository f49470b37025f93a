"""Multilayer perceptrons with scikit-learn's interface."""

from collections.abc import Sequence
from typing import Any, ClassVar, Self

import numpy as np
from numpy.typing import ArrayLike
from sklearn.base import ClassifierMixin, RegressorMixin
from sklearn.utils import Tags, compute_sample_weight
from sklearn.utils._param_validation import StrOptions
from sklearn.utils.metaestimators import available_if
from sklearn.utils.multiclass import unique_labels

from gradmill._mlp_base import BaseMLP, Targets, is_stochastic
from gradmill._mlp_network import Array


class MLPClassifier(ClassifierMixin, BaseMLP):
    """A neural network classifier that can replace scikit-learn's class of the same name.

    It handles binary, multi-class and multi-label targets. Features must be numeric and should be
    standardised; `AutoClassifier` accepts raw tables.

    Parameters
    ----------
    hidden_layer_sizes : int or sequence of int, default=(100,)
        The width of each hidden layer.
    activation : {"relu", "tanh", "logistic", "identity"}, default="relu"
        The activation function of the hidden layers.
    solver : {"adam", "sgd", "lbfgs"}, default="adam"
        The optimiser. "lbfgs" is SciPy's full-batch method, which suits small data sets.
    alpha : float, default=1e-4
        The L2 penalty on the weights, relative to the summed loss of a batch.
    batch_size : int or "auto", default="auto"
        Rows per step; "auto" means 200.
    learning_rate : {"constant", "invscaling", "adaptive"}, default="constant"
        The schedule of "sgd". "adaptive" divides the rate by 5 on each plateau.
    learning_rate_init : float, default=1e-3
        The learning rate of the first epoch.
    power_t : float, default=0.5
        "invscaling" divides the initial rate by ``(t_ + 1) ** power_t``.
    max_iter : int, default=200
        The limit on epochs, or on iterations of "lbfgs".
    shuffle : bool, default=True
        Whether each epoch visits the rows in a new order.
    random_state : int, RandomState or None, default=None
        Seeds the initial weights, the validation split, shuffling and dropout.
    tol : float, default=1e-4
        The smallest change that counts as an improvement; the gradient tolerance of "lbfgs".
    verbose : bool, default=False
        Whether a local fit prints one line per epoch instead of showing a progress bar.
    warm_start : bool, default=False
        Whether `fit` continues from the current weights.
    momentum : float, default=0.9
        The momentum of "sgd".
    nesterovs_momentum : bool, default=True
        Whether "sgd" uses Nesterov's variant of momentum.
    early_stopping : bool, default=False
        Whether to stop by the score on held-out rows, and keep the best epoch.
    validation_fraction : float, default=0.1
        The share of rows that early stopping holds out.
    beta_1 : float, default=0.9
        The decay of Adam's first moment.
    beta_2 : float, default=0.999
        The decay of Adam's second moment.
    epsilon : float, default=1e-8
        The constant in the denominator of Adam's update.
    n_iter_no_change : int, default=10
        Training stops after more than this many epochs without improvement.
    max_fun : int, default=15000
        The limit on gradient evaluations of "lbfgs".
    class_weight : dict, "balanced" or None, default=None
        Multiplies the sample weights by class. "balanced" equalises the class frequencies.
    dropout : float, default=0.0
        The probability of dropping a hidden unit in a step of "adam" or "sgd".
    n_jobs : int or None, default=None
        The maximum number of threads; all cores by default. It does not affect results.

    Attributes
    ----------
    classes_ : ndarray
        The sorted labels, or the column indices of multi-label targets.
    coefs_ : list of ndarray
        The weights of each layer, of shape (inputs, outputs).
    intercepts_ : list of ndarray
        The biases of each layer.
    loss_ : float
        The final training loss, including the L2 penalty.
    loss_curve_ : list of float
        The training loss of each epoch.
    best_loss_ : float or None
        The lowest training loss; None with early stopping.
    validation_scores_ : list of float or None
        The score of each epoch; None without early stopping.
    best_validation_score_ : float or None
        The highest of those scores.
    n_iter_ : int
        The epochs or iterations of the latest fit.
    t_ : int
        The number of rows processed, over all epochs.
    n_layers_ : int
        The number of layers, including input and output.
    n_outputs_ : int
        The width of the output layer.
    out_activation_ : str
        The activation function of the output layer.
    n_features_in_ : int
        The number of columns of `X`.
    feature_names_in_ : ndarray
        The column names of `X`, if it has any.
    """

    _parameter_constraints: ClassVar[dict[str, Any]] = {
        **BaseMLP._parameter_constraints,
        "class_weight": [dict, StrOptions({"balanced"}), None],
    }

    classes_: Array

    def __init__(
        self,
        hidden_layer_sizes: int | Sequence[int] = (100,),
        activation: str = "relu",
        *,
        solver: str = "adam",
        alpha: float = 1e-4,
        batch_size: int | str = "auto",
        learning_rate: str = "constant",
        learning_rate_init: float = 1e-3,
        power_t: float = 0.5,
        max_iter: int = 200,
        shuffle: bool = True,
        random_state: int | np.random.RandomState | None = None,
        tol: float = 1e-4,
        verbose: bool | int = False,
        warm_start: bool = False,
        momentum: float = 0.9,
        nesterovs_momentum: bool = True,
        early_stopping: bool = False,
        validation_fraction: float = 0.1,
        beta_1: float = 0.9,
        beta_2: float = 0.999,
        epsilon: float = 1e-8,
        n_iter_no_change: float = 10,
        max_fun: int = 15000,
        class_weight: dict[Any, float] | str | None = None,
        dropout: float = 0.0,
        n_jobs: int | None = None,
    ) -> None:
        self.hidden_layer_sizes = hidden_layer_sizes
        self.activation = activation
        self.solver = solver
        self.alpha = alpha
        self.batch_size = batch_size
        self.learning_rate = learning_rate
        self.learning_rate_init = learning_rate_init
        self.power_t = power_t
        self.max_iter = max_iter
        self.shuffle = shuffle
        self.random_state = random_state
        self.tol = tol
        self.verbose = verbose
        self.warm_start = warm_start
        self.momentum = momentum
        self.nesterovs_momentum = nesterovs_momentum
        self.early_stopping = early_stopping
        self.validation_fraction = validation_fraction
        self.beta_1 = beta_1
        self.beta_2 = beta_2
        self.epsilon = epsilon
        self.n_iter_no_change = n_iter_no_change
        self.max_fun = max_fun
        self.class_weight = class_weight
        self.dropout = dropout
        self.n_jobs = n_jobs

    @available_if(is_stochastic)  # type: ignore[untyped-decorator]
    def partial_fit(
        self,
        X: Any,
        y: ArrayLike,
        sample_weight: ArrayLike | None = None,
        classes: ArrayLike | None = None,
    ) -> Self:
        """Train for one epoch in this process, keeping the weights and the optimiser's state.

        The arguments are those of `fit`. The first call also needs `classes`, the labels of all
        calls.
        """
        if self.class_weight == "balanced":
            raise ValueError("partial_fit cannot balance classes; pass a dict as class_weight")
        if classes is not None:
            labels = unique_labels(classes)
            if not np.array_equal(labels, getattr(self, "classes_", labels)):
                raise ValueError(f"classes must remain {self.classes_}, but got {labels}")
            self.classes_ = labels
        elif not hasattr(self, "classes_"):
            raise ValueError("the first call of partial_fit needs all labels in `classes`")
        return self._fit(X, y, sample_weight, incremental=True)

    def predict(self, X: Any) -> Array:
        """Return each row's most probable label, or a 0/1 matrix for multi-label targets."""
        outputs = self._outputs(X)
        if self.out_activation_ == "softmax":
            return np.asarray(self.classes_[outputs.argmax(axis=1)])
        positive = (outputs > 0.5).astype(int)
        # Clipping covers a model that has seen only one class.
        return positive if self.n_outputs_ > 1 else self.classes_.take(positive[:, 0], mode="clip")

    def predict_proba(self, X: Any) -> Array:
        """Return probabilities of shape (n_samples, n_classes), in the order of `classes_`."""
        outputs = self._outputs(X)
        return outputs if self.n_outputs_ > 1 else np.concatenate([1 - outputs, outputs], axis=1)

    def predict_log_proba(self, X: Any) -> Array:
        """Return the natural logarithm of `predict_proba`."""
        probabilities = self.predict_proba(X)
        np.log(probabilities, out=probabilities)
        return probabilities

    def __sklearn_tags__(self) -> Tags:
        tags = super().__sklearn_tags__()
        tags.classifier_tags.multi_label = True
        return tags

    def _encode_targets(self, y: Array, *, restart: bool, incremental: bool) -> Targets:
        present = unique_labels(y)
        if incremental:
            if unknown := set(present.tolist()) - set(self.classes_.tolist()):
                raise ValueError(f"y has the labels {sorted(unknown)}, which are not in `classes`")
        elif restart:
            self.classes_ = present
        elif not np.array_equal(present, self.classes_):
            raise ValueError(f"warm_start needs the classes {self.classes_}, but y has {present}")

        if y.ndim == 2:
            weights = compute_sample_weight(self.class_weight, y) if self.class_weight else None
            return Targets(y > 0, y.shape[1], "logistic", weights)
        labels = np.searchsorted(self.classes_, y).astype(np.int32)
        weights = self._class_weights(labels)
        if len(self.classes_) > 2:
            return Targets(labels, len(self.classes_), "softmax", weights)
        return Targets(labels > 0, 1, "logistic", weights)

    def _class_weights(self, labels: Array) -> Array | None:
        """Return each row's class weight, given its index into `classes_`."""
        if self.class_weight is None:
            return None
        if isinstance(self.class_weight, str):
            return np.asarray(compute_sample_weight(self.class_weight, labels))
        named, classes = set(self.class_weight), set(self.classes_.tolist())
        # Surplus keys alone are no mistake: a cross-validation fold may lack a rare class.
        if named - classes and classes - named:
            raise ValueError(f"class_weight names {named - classes}, but y has {self.classes_}")
        return np.array([self.class_weight.get(label, 1.0) for label in self.classes_]).take(labels)


class MLPRegressor(RegressorMixin, BaseMLP):
    """A neural network regressor that can replace scikit-learn's class of the same name.

    It predicts one or several targets. Besides `loss`, it has the parameters and attributes of
    `MLPClassifier`, without `class_weight` and `classes_`. Early stopping scores by R².

    Parameters
    ----------
    loss : {"squared_error", "poisson"}, default="squared_error"
        "poisson" predicts the exponential of the output layer, for non-negative targets.
    """

    _parameter_constraints: ClassVar[dict[str, Any]] = {
        **BaseMLP._parameter_constraints,
        "loss": [StrOptions({"squared_error", "poisson"})],
    }

    def __init__(
        self,
        loss: str = "squared_error",
        hidden_layer_sizes: int | Sequence[int] = (100,),
        activation: str = "relu",
        *,
        solver: str = "adam",
        alpha: float = 1e-4,
        batch_size: int | str = "auto",
        learning_rate: str = "constant",
        learning_rate_init: float = 1e-3,
        power_t: float = 0.5,
        max_iter: int = 200,
        shuffle: bool = True,
        random_state: int | np.random.RandomState | None = None,
        tol: float = 1e-4,
        verbose: bool | int = False,
        warm_start: bool = False,
        momentum: float = 0.9,
        nesterovs_momentum: bool = True,
        early_stopping: bool = False,
        validation_fraction: float = 0.1,
        beta_1: float = 0.9,
        beta_2: float = 0.999,
        epsilon: float = 1e-8,
        n_iter_no_change: float = 10,
        max_fun: int = 15000,
        dropout: float = 0.0,
        n_jobs: int | None = None,
    ) -> None:
        self.loss = loss
        self.hidden_layer_sizes = hidden_layer_sizes
        self.activation = activation
        self.solver = solver
        self.alpha = alpha
        self.batch_size = batch_size
        self.learning_rate = learning_rate
        self.learning_rate_init = learning_rate_init
        self.power_t = power_t
        self.max_iter = max_iter
        self.shuffle = shuffle
        self.random_state = random_state
        self.tol = tol
        self.verbose = verbose
        self.warm_start = warm_start
        self.momentum = momentum
        self.nesterovs_momentum = nesterovs_momentum
        self.early_stopping = early_stopping
        self.validation_fraction = validation_fraction
        self.beta_1 = beta_1
        self.beta_2 = beta_2
        self.epsilon = epsilon
        self.n_iter_no_change = n_iter_no_change
        self.max_fun = max_fun
        self.dropout = dropout
        self.n_jobs = n_jobs

    @available_if(is_stochastic)  # type: ignore[untyped-decorator]
    def partial_fit(self, X: Any, y: ArrayLike, sample_weight: ArrayLike | None = None) -> Self:
        """Train for one epoch in this process, keeping the weights and the optimiser's state.

        The arguments are those of `fit`.
        """
        return self._fit(X, y, sample_weight, incremental=True)

    def predict(self, X: Any) -> Array:
        """Return predicted values of shape (n_samples,) or (n_samples, n_targets)."""
        outputs = self._outputs(X)
        return outputs if self.n_outputs_ > 1 else outputs[:, 0]

    def _encode_targets(self, y: Array, *, restart: bool, incremental: bool) -> Targets:
        return Targets(y, y.size // len(y), "exp" if self.loss == "poisson" else "identity")
