"""Estimators that choose their preprocessing and hyperparameters from the data."""

from typing import Any

import numpy as np
from numpy.typing import NDArray
from sklearn.base import ClassifierMixin, MultiOutputMixin, RegressorMixin
from sklearn.utils import Tags, check_array

from gradmill import _core
from gradmill._auto_base import AutoEstimator
from gradmill._columns import add_column
from gradmill._labels import (
    Threshold,
    are_exact_doubles,
    check_label_columns,
    check_labels,
    class_options,
    match_classes,
    match_targets,
    predicted_classes,
    predicted_targets,
    reject_threshold,
    target_probabilities,
)
from gradmill._recipe import IMAGE_SCOPES, with_training_options


@with_training_options(without=IMAGE_SCOPES)
class AutoClassifier(ClassifierMixin, AutoEstimator):
    """Neural networks and boosted trees that classify tables without preprocessing or tuning.

    It runs the default recipe of `gradmill train`: it encodes numbers, categories, dates, free text
    and missing values, compares several configurations by cross-validation, and combines the useful
    ones. Hyperparameters that are left at None are chosen from the data. Setting `n_estimators`,
    `hidden_layer_sizes` or `epochs` skips the comparison and the trees.
    The other options of `gradmill train`, such as `budget` and `strategy`, are parameters too.

    Parameters
    ----------
    preset : {"auto", "fast", "accurate", "best"}, default=None
        The trade-off between time and accuracy; by default, "auto".
    learners : str or sequence of str, default=None
        What to compare: "mlp" (networks), "trees" or, by default, "mlp,trees".
    backbone : str or path-like, default=None
        A frozen pretrained network that embeds the text columns: a model file, a source for
        `import_model` or, with `cluster`, a registered model. It becomes part of the model.
    search : int, default=None
        The number of further candidates, after those of "auto" or "fast"; at most 256.
        By default, the preset decides.
    n_estimators : int, default=None
        The number of models, one per cross-validation fold, from 2 to 64.
    hidden_layer_sizes : sequence of int, default=None
        The width of each hidden layer.
    activation : {"relu", "tanh", "sigmoid"}, default=None
        The activation function of the hidden layers.
    epochs : int, default=None
        The number of passes over the data per network.
    learning_rate : float, default=None
        The peak learning rate of Adam.
    batch_size : int, default=None
        The number of rows per mini-batch.
    dropout : float, default=None
        The dropout rate of the hidden layers.
    weight_decay : float, default=None
        The strength of decoupled weight decay.
    categorical_features : sequence of str or int, default=None
        The names or indices of further columns to treat as categories, such as postal codes.
    numeric_features : sequence of str or int, default=None
        The names or indices of columns to treat as numbers, even if they look like identifiers.
    text_features : sequence of str or int, default=None
        The names or indices of further columns to treat as free text, such as short titles.
    group_column : str or int, default=None
        The name or index of a column that identifies subjects, such as patients. Each subject's
        rows stay in one fold, so that `metrics_` holds for new subjects. It is not a feature.
    time_column : str or int, default=None
        The name or index of a column of dates or numbers. The latest rows are used for
        validation, so that `metrics_` holds for the future. It excludes `group_column`.
    class_weight : dict or "balanced", default=None
        A positive weight by label. "balanced" gives every class the same total weight.
    metric : str, default=None
        The metric to optimise; by default, "log_loss" or "rmse". "f1", "f1_macro", "mcc" and
        "balanced_accuracy" also tune the decision of `predict`, but not the probabilities.
        For regression, "mae", "rmsle" and "mape" also choose the loss.
    positive_class : label, default=None
        The class that "f1", "average_precision" and thresholds refer to. By default, it is 1, True
        or "yes", and for other labels the rarer class.
    random_state : int, RandomState or None, default=1
        The seed. The default is that of `gradmill train`; None draws a seed for each fit.
    n_jobs : int, default=None
        The number of threads; by default, one per core. It does not affect the result.
    cluster : str or Client, default=None
        Train on the cluster with this "HOST:PORT" coordinator. The result is bit-identical.
    verbose : bool, default=None
        Whether to show a progress bar and the leaderboard. By default, long fits show only the
        bar, in terminals and notebooks.

    Attributes
    ----------
    classes_ : ndarray of shape (n_classes,) or (n_targets, 2)
        The sorted class labels, of each target if there are several.
    positive_class_ : label or None
        The positive class, if there are two classes.
    threshold_ : float or None
        The probability above which `predict` returns `positive_class_`.
    leaderboard_ : list of dict
        The score, weight and training time of each candidate. It prints as a table.
    metrics_ : dict of str to float
        The validation metrics, such as "accuracy" and "log_loss".
    crosses_ : list of str
        The combinations of columns whose target statistics the model uses.
    derived_columns_ : list of str
        The numbers that the model computes from two columns, such as "instalment / amount".
    notes_ : list of Diagnostic
        The choices that `fit` made, such as which columns it ignored.
    warnings_ : list of Diagnostic
        The warnings about the training data, which are saved with the model.
    parameters_sha256_ : str
        The SHA-256 of the weights.
    feature_importances_ : ndarray of shape (n_features_in_,)
        The permutation importance of each column, scaled to a sum of 1.
    n_features_in_ : int
        The number of columns of the training data.
    feature_names_in_ : ndarray of shape (n_features_in_,)
        Their names, if they had any.
    """

    def predict(self, X: Any, *, threshold: Threshold = None) -> NDArray[Any]:
        """Predict the class of each row.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features)
            Columns are matched by name if both `X` and the training data have names,
            and otherwise by position.
        threshold : float or dict, default=None
            Overrides the model's decision: the positive class, or the class in ``{label: p}``,
            is predicted if and only if it has at least this probability.

        Returns
        -------
        ndarray of shape (n_samples,) or (n_samples, n_targets)
            Elements of `classes_`.
        """
        result = self._predict(X, needs_values=threshold is not None)
        if self._model.target_labels:
            reject_threshold(threshold)
            return predicted_targets(result.values, self.classes_, self._class_of_output)
        classes = self.classes_[self._class_of_output]
        return predicted_classes(result, classes, self._model.positive_class, threshold)

    def predict_proba(self, X: Any) -> NDArray[np.float32]:
        """Predict the class probabilities of each row.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features)
            See `predict`.

        Returns
        -------
        ndarray of shape (n_samples, n_classes) or (n_samples, n_targets)
            Single-precision probabilities, in the order of `classes_`. With several targets,
            those of the classes `classes_[:, 1]`.
        """
        return self._arrange_outputs(self._predict(X).values)

    def _arrange_outputs(self, outputs: NDArray[np.float64]) -> NDArray[np.float32]:
        if self._model.target_labels:
            return target_probabilities(outputs, self._class_of_output)
        probabilities = np.zeros((len(outputs), len(self.classes_)), dtype=np.float32)
        probabilities[:, self._class_of_output] = outputs
        return probabilities

    def __sklearn_tags__(self) -> Tags:
        tags = super().__sklearn_tags__()
        tags.classifier_tags.multi_label = True
        return tags

    def _check_targets(self, y: Any) -> NDArray[Any]:
        matrix = np.asarray(y)
        if matrix.ndim == 2 and matrix.shape[1] > 1:
            return check_label_columns(matrix)
        return check_labels(y)[:, np.newaxis]

    def _add_target(self, data: _core.Dataset, name: str, values: NDArray[Any]) -> None:
        if are_exact_doubles(values):
            add_column(data, name, values)
        else:
            data.add_labels(name, [str(label) for label in values.tolist()])

    def _task_options(self, targets: NDArray[Any] | None) -> dict[str, str]:
        return class_options(targets, self.class_weight)

    def _set_model(self, model: _core.Model, targets: NDArray[Any] | None) -> None:
        super()._set_model(model, targets)
        if model.target_labels:
            self.classes_, self._class_of_output = match_targets(model.target_labels, targets)
        else:
            self.classes_, self._class_of_output = match_classes(model.labels, targets)
        index = model.positive_class
        self.positive_class_ = (
            None if index is None else self.classes_[self._class_of_output[index]]
        )
        self.threshold_ = model.threshold


@with_training_options(without={"classification", *IMAGE_SCOPES})
class AutoRegressor(MultiOutputMixin, RegressorMixin, AutoEstimator):
    """Neural networks and boosted trees for regression on tables, without preprocessing or tuning.

    It has the parameters of `AutoClassifier`, except those for classes. It estimates the mean of
    one or several targets, which need no scaling or transformation. If no target is negative,
    neither is a prediction. With the `metric` "mae", "rmsle" or "mape", it minimises that error
    instead of estimating the mean.

    Attributes
    ----------
    leaderboard_ : list of dict
        The score, weight and training time of each candidate. It prints as a table.
    metrics_ : dict of str to float
        The validation metrics, such as "rmse", "mae" and "r2".
    crosses_ : list of str
        The combinations of columns whose target statistics the model uses.
    derived_columns_ : list of str
        The numbers that the model computes from two columns, such as "instalment / amount".
    notes_ : list of Diagnostic
        The choices that `fit` made, such as which columns it ignored.
    warnings_ : list of Diagnostic
        The warnings about the training data, which are saved with the model.
    parameters_sha256_ : str
        The SHA-256 of the weights.
    feature_importances_ : ndarray of shape (n_features_in_,)
        The permutation importance of each column, scaled to a sum of 1.
    n_features_in_ : int
        The number of columns of the training data.
    feature_names_in_ : ndarray of shape (n_features_in_,)
        Their names, if they had any.
    """

    def predict(self, X: Any) -> NDArray[np.float64]:
        """Predict the targets of each row.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features)
            Columns are matched by name if both `X` and the training data have names,
            and otherwise by position.

        Returns
        -------
        ndarray of shape (n_samples,) or (n_samples, n_targets)
            The predicted values; one-dimensional for a single target.
        """
        return self._arrange_outputs(self._predict(X).values)

    def predict_interval(
        self, X: Any, coverage: float = 0.9
    ) -> tuple[NDArray[np.float64], NDArray[np.float64]]:
        """Compute conformal prediction intervals from the held-out residuals of `fit`.

        Parameters
        ----------
        X : array-like or table of shape (n_samples, n_features)
            The rows, as for `predict`.
        coverage : float, default=0.9
            The fraction of true values that the intervals should contain, at most 0.99.
            It holds on average over rows that resemble the training data.

        Returns
        -------
        lower : ndarray of shape (n_samples,) or (n_samples, n_targets)
            The lower bounds; one-dimensional for a single target.
        upper : ndarray of the same shape
            The upper bounds.
        """
        predictions = self._predict(X)
        bounds = self._model.intervals(predictions, coverage)
        rows, targets = predictions.values.shape
        shape = (rows,) if targets == 1 else (rows, targets)
        return np.reshape(bounds.lower, shape), np.reshape(bounds.upper, shape)

    def _arrange_outputs(self, outputs: NDArray[np.float64]) -> NDArray[np.float64]:
        return outputs[:, 0] if outputs.shape[1] == 1 else outputs

    def _check_targets(self, y: Any) -> NDArray[Any]:
        # The engine reads strings such as "18%" or "56.900" as in a file.
        given = np.asarray(y)
        is_text = given.dtype.kind in "OU" and all(isinstance(value, str) for value in given.flat)
        dtype = None if is_text else np.float64
        values: NDArray[Any] = check_array(y, dtype=dtype, ensure_2d=False, input_name="y")
        return values.reshape(len(values), -1)

    def _add_target(self, data: _core.Dataset, name: str, values: NDArray[Any]) -> None:
        add_column(data, name, values)

    def _task_options(self, targets: NDArray[Any] | None) -> dict[str, str]:
        return {"task": "regression"}
