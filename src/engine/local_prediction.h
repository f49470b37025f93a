// In-process prediction and evaluation on tables.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/signature.h"
#include "evaluation/scores.h"

namespace gradmill::engine {

/// A model loaded for in-process inference. Predictions are bit-identical to those of a compute
/// node, and include the probabilities of all classes. Thread-safe.
class LocalModel {
 public:
  /// Loads a model. Throws Error(kInvalidInput), prefixed with `name`, if its metadata and tensors
  /// are inconsistent.
  LocalModel(formats::ModelFile file, const std::string& name);

  [[nodiscard]] const Signature& signature() const { return signature_; }
  [[nodiscard]] const PredictionLayout& layout() const { return layout_; }

  /// Predicts the given rows of a table prepared by Signature::prepare_table(). The result does not
  /// depend on `threads`.
  [[nodiscard]] Predictions predict(const table::Table& table,
                                    std::span<const std::uint32_t> rows,
                                    int threads) const;
  /// Computes metrics over the labelled rows of a table checked by Signature::prepare_table(). Rows
  /// listed in `incomplete` are scored as having no prediction.
  [[nodiscard]] Metrics measure(const table::Table& table,
                                int threads,
                                const Rows& incomplete = {}) const;
  /// Returns each row's largest absolute error over its regression targets, or infinity if the row
  /// has no prediction. All `rows` must have targets.
  [[nodiscard]] std::vector<double> absolute_errors(const table::Table& table,
                                                    const Rows& rows,
                                                    int threads) const;
  /// Returns the largest standard deviation among the regression targets, or 0 if it is unknown.
  [[nodiscard]] double deviation() const { return deviation_; }

 private:
  Signature signature_;
  double deviation_ = 0;
  PredictionLayout layout_;
  // True if compute nodes return only the top class for this model. That faster code path rounds
  // differently, so predict() must use it too.
  bool nodes_return_top_class_only_ = false;
  std::shared_ptr<const ml::PreparedNetwork> network_;
};

/// Invalidates the predictions of rows that lack a required value. `predictions` has one entry per
/// element of `rows`; `incomplete` is the sorted list from Signature::prepare_table().
void invalidate_incomplete_rows(Predictions& predictions,
                                const PredictionLayout& layout,
                                const Rows& rows,
                                const Rows& incomplete);

/// Adds one prediction to `scores`, comparing it with row `row` of `truth`. An absent prediction
/// counts as an error in classification and is skipped in regression.
void add_score(evaluation::Scores& scores,
               const ml::Shard& truth,
               std::size_t row,
               const std::optional<RowPrediction>& predicted);

/// Applies a decision threshold: each row is assigned class `label` if its probability is at least
/// `threshold`, and otherwise the most probable other class. `layout` must include all
/// probabilities.
void apply_threshold(Predictions& predictions,
                     const PredictionLayout& layout,
                     std::size_t label,
                     double threshold);

}  // namespace gradmill::engine
