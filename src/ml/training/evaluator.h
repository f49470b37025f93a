// Evaluation of a trained network on labelled rows.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "ml/metrics/losses.h"
#include "ml/training/samples.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// The true label, the prediction and the error for one row.
struct EvaluatedRow {
  std::int32_t label = -1;      ///< The true class; -1 for regression.
  std::int32_t predicted = -1;  ///< The predicted class; -1 for regression or on numeric overflow.
  double error = 0;             ///< Zero-one loss, or mean squared error for regression.
};

/// Evaluates one network on labelled samples. Rows are evaluated independently, so splitting the
/// samples into chunks does not change the results. Not thread-safe.
class Evaluator {
 public:
  /// Creates an evaluator that uses up to `threads` threads. `parameters` holds one network as
  /// little-endian values in the floating-point type `rule.precision`.
  Evaluator(const TrainingConfig& rule, std::string_view parameters, int threads);
  Evaluator(Evaluator&&) noexcept;
  Evaluator& operator=(Evaluator&&) noexcept;
  ~Evaluator();

  /// Returns the prediction and error for each sample. `samples` must come from prepare_samples()
  /// with the evaluator's training configuration. Ties go to the lowest class index.
  [[nodiscard]] std::vector<EvaluatedRow> evaluate(const Samples& samples);

 private:
  class Network;
  template <class T>
  class BlockNetwork;
  template <class T>
  class BatchNetwork;
  template <class T>
  class CompactNetwork;
  std::unique_ptr<Network> network_;
};

/// Returns the prediction error (zero-one loss or mean squared error) summed over all samples.
[[nodiscard]] double errors_of(const std::vector<EvaluatedRow>& rows);

}  // namespace gradmill::ml
