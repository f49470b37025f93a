// The plain data that describes a NeuralNetwork and its training. T is float or double.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

namespace gradmill {

enum class HiddenActivation : std::uint8_t { kIdentity, kRelu, kTanh, kLogistic };

/// The activation of the output layer. It determines the loss.
enum class OutputActivation : std::uint8_t {
  kIdentity,  ///< Regression with half the squared error.
  kExp,       ///< Regression on non-negative targets with half the Poisson deviance.
  kLogistic,  ///< Binary or multi-label classification with binary cross-entropy.
  kSoftmax,   ///< Multi-class classification with cross-entropy.
};

/// The architecture of a multilayer perceptron.
///
/// Its *parameters* are one flat vector: for each layer, the row-major [inputs, outputs] weights,
/// followed by the biases.
struct NetworkSpec {
  std::vector<std::uint32_t> units{};  ///< The width of each layer, from input to output.
  HiddenActivation hidden = HiddenActivation::kRelu;
  OutputActivation output = OutputActivation::kSoftmax;
};

/// A non-owning matrix of finite values. It is dense and row-major if `row_starts` is empty, and
/// otherwise in compressed sparse row (CSR) format, where duplicate entries are added.
template <class T>
struct FeatureMatrix {
  std::size_t rows = 0;
  std::size_t columns = 0;
  std::span<const T> values{};
  std::span<const std::int64_t> row_starts{};      ///< Offsets into `values`, [rows + 1].
  std::span<const std::int32_t> column_indices{};  ///< One per value.
};

/// Non-owning training data. A softmax output needs `labels`, and the others need `targets`.
template <class T>
struct NetworkData {
  FeatureMatrix<T> features{};
  std::span<const std::int32_t> labels{};  ///< Class indices, [rows].
  std::span<const T> targets{};            ///< [rows, outputs]; 0 or 1 for a logistic output.
  std::span<const T> weights{};            ///< Non-negative factors of the rows' losses, or empty.
};

enum class Solver : std::uint8_t { kSgd, kAdam };

/// How the learning rate of Solver::kSgd changes between epochs.
enum class RateSchedule : std::uint8_t {
  kConstant,
  kInverseScaling,  ///< learning_rate / (samples_seen + 1) ^ power_t.
  kAdaptive,        ///< Divides the rate by 5 instead of stopping, until it is at most 1e-6.
};

/// The hyperparameters of mini-batch training. Defaults and meaning follow scikit-learn's MLP.
struct NetworkFitOptions {
  Solver solver = Solver::kAdam;
  RateSchedule schedule = RateSchedule::kConstant;
  double learning_rate = 1e-3;
  double power_t = 0.5;
  double momentum = 0.9;
  bool nesterov = true;
  double beta1 = 0.9;
  double beta2 = 0.999;
  double epsilon = 1e-8;
  double alpha = 1e-4;  ///< Adds alpha / 2 times the squared weights to each batch's summed loss.
  double dropout = 0;   ///< The probability of dropping a hidden unit, in [0, 1).
  std::uint32_t batch_size = 200;
  std::uint32_t max_epochs = 200;
  bool shuffle = true;
  std::uint64_t seed = 1;  ///< Seeds shuffling and dropout.
  /// Training stops after more than `patience` consecutive epochs that improve the training loss,
  /// or the validation score if there is one, by less than `tolerance`.
  std::uint32_t patience = 10;
  double tolerance = 1e-4;
  /// Ascending indices of rows to hold out. If there are any, each epoch is scored on them by
  /// accuracy or R^2, and the fit ends with the parameters of the best epoch.
  std::vector<std::uint32_t> validation_rows{};
};

/// The optimiser between two steps. Empty vectors stand for zeros.
template <class T>
struct SolverState {
  std::vector<T> first{};   ///< The velocity, or Adam's first moment of the negative gradient.
  std::vector<T> second{};  ///< Adam's second moment.
  double beta1_power = 1;
  double beta2_power = 1;
  double learning_rate = 0;  ///< The scheduled rate; 0 stands for the initial rate.
};

/// What one fit has done so far.
struct FitHistory {
  std::uint64_t steps = 0;
  double partial_loss = 0;  ///< Summed over the steps of the unfinished epoch.
  /// The mean training loss of each epoch, with the L2 penalty. The squared error is also averaged
  /// over the outputs.
  std::vector<double> losses{};
  std::vector<double> validation_scores{};  ///< One per epoch, or empty.
  bool converged = false;                   ///< Whether the fit ran out of patience.
  bool finished = false;  ///< Whether the fit converged, diverged or reached its last epoch.
};

/// Everything besides the parameters that training changes. Use a default state to start, the same
/// state to resume, and the same state with a default `history` to continue on other data.
template <class T>
struct NetworkFitState {
  FitHistory history{};
  SolverState<T> solver{};
  std::uint64_t samples_seen = 0;  ///< In completed epochs.
  std::uint32_t stale_epochs = 0;  ///< Consecutive epochs without sufficient improvement.
  double best_loss = std::numeric_limits<double>::infinity();    ///< Without validation rows.
  double best_score = -std::numeric_limits<double>::infinity();  ///< With validation rows.
  std::vector<T> best_parameters{};  ///< At `best_score`; empty stands for the current parameters.
};

}  // namespace gradmill
