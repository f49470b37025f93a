// What a model says of the rows of a table, in this process.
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

/// A model that tells the probabilities of all classes, with the bits that a node gives.
/// Thread-safe.
class LocalModel {
 public:
  /// Throws Error(kInvalidInput) starting with `name` if the parts of the model do not fit
  /// together.
  LocalModel(formats::ModelFile file, const std::string& name);

  [[nodiscard]] const Signature& signature() const { return signature_; }
  [[nodiscard]] const PredictionLayout& layout() const { return layout_; }

  /// Of rows of a table that the signature has adopted. The bits do not depend on `threads`.
  [[nodiscard]] Predictions predict(const table::Table& table,
                                    std::span<const std::uint32_t> rows,
                                    int threads) const;
  /// Over all rows of such a table that have a label; `incomplete` ones have no prediction.
  [[nodiscard]] Metrics measure(const table::Table& table,
                                int threads,
                                const Rows& incomplete = {}) const;
  /// For each of `rows`, which have amounts: the largest distance of one from what the model says,
  /// or infinity if it has no answer.
  [[nodiscard]] std::vector<double> misses(const table::Table& table,
                                           const Rows& rows,
                                           int threads) const;
  /// The largest of those of the amounts that it learned; 0 if it does not know them.
  [[nodiscard]] double deviation() const { return deviation_; }

 private:
  Signature signature_;
  double deviation_ = 0;
  PredictionLayout layout_;
  // Of such a model nodes tell one class and its probability, by a faster way that rounds
  // otherwise.
  bool nodes_tell_likeliest_ = false;
  std::shared_ptr<const ml::PreparedNetwork> network_;
};

/// Takes those of the predictions of `rows` away that Signature::adopt() found `incomplete`.
void withhold(Predictions& predictions,
              const PredictionLayout& layout,
              const Rows& rows,
              const Rows& incomplete);

/// Adds what a model says of row `row` of `truth`, if anything.
void add_score(evaluation::Scores& scores,
               const ml::Shard& truth,
               std::size_t row,
               const std::optional<RowPrediction>& said);

/// Makes each row's class `label` if that has a probability of `least` or more, else the likeliest
/// of the others. The layout has all probabilities.
void apply_threshold(Predictions& predictions,
                     const PredictionLayout& layout,
                     std::size_t label,
                     double least);

}  // namespace gradmill::engine
