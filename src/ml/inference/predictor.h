// Inference with the weighted members of a model.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "ml/crosses/cross_tables.h"
#include "ml/inference/member.h"
#include "ml/problem.h"

namespace gradmill::ml {

/// A model converted for inference. Immutable, so threads may share it.
class PreparedModel {
 public:
  /// `members` must not be empty, and must solve `problem`. They are not retained. Throws
  /// Error(kInvalidInput) if they need more inputs than `crosses` has.
  PreparedModel(Problem problem,
                std::span<const WeightedMember> members,
                CrossTablesPtr crosses = nullptr);

  [[nodiscard]] const Problem& problem() const { return problem_; }
  /// Returns the approximate memory use in bytes.
  [[nodiscard]] std::size_t bytes() const;

 private:
  friend class Predictor;
  struct Term {
    std::unique_ptr<const PreparedMember> member;
    double divisor = 1;  ///< The total weight over the member's weight.
  };

  Problem problem_;
  CrossTablesPtr crosses_;
  std::vector<Term> terms_;
};

/// Computes the weighted mean of a model's members. A row's prediction is bit-identical however the
/// rows are batched. Buffers are reused between calls. Not thread-safe: use one per thread.
class Predictor {
 public:
  explicit Predictor(std::shared_ptr<const PreparedModel> model);
  Predictor(Problem problem,
            std::span<const WeightedMember> members,
            CrossTablesPtr crosses = nullptr);
  Predictor(const Predictor&) = delete;
  Predictor& operator=(const Predictor&) = delete;

  /// Writes the most probable class of each row and its probability; both arrays are [rows].
  ///
  /// Ties go to the lowest class index. On numeric overflow the probability is the canonical quiet
  /// NaN. The probability may round differently than in predict_outputs().
  void predict(const RowsView& rows, std::uint16_t* classes, float* probabilities);
  /// Writes class probabilities or predicted regression values to `outputs`, [rows, outputs].
  ///
  /// On numeric overflow, all outputs of the affected row are NaN. As in predict(), `rows.features`
  /// must be the problem's row width.
  void predict_outputs(const RowsView& rows, double* outputs);

 private:
  void average_members(double* means);

  std::shared_ptr<const PreparedModel> model_;
  MemberBatch batch_;
  std::vector<double> member_outputs_;
};

}  // namespace gradmill::ml
