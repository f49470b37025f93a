// The plan stage: infers the schema, fits the encoder, chooses the recipe and divides the rows.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "ml/crosses/cross.h"
#include "pipeline/options/training_options.h"
#include "pipeline/plan/row_placement.h"
#include "pipeline/profile/profile.h"
#include "pipeline/read/data_set.h"
#include "protocol/job_specification.h"

namespace gradmill::pipeline {

/// How to encode the partitions of one table.
struct EncodingRule {
  std::string encoder{};  ///< See table::Encoder::text().
  std::vector<std::string> labels{};
  std::vector<std::string> text_columns{};  ///< Those that a backbone embeds.
  RowPlacement placement{};
  std::vector<std::uint64_t> first_rows{};  ///< See TableProfile::first_rows().
  std::string weight{};                     ///< The column of sample weights, if any.
  double largest_weight = 1;
  bool has_appended_weights = false;  ///< See DataSet.
  // A placement that lists its rows has applied these already.
  table::Cell total{};  ///< See table::Schema.
  /// The range of a column outside which a validation row is excluded as an outlier.
  std::map<std::string, std::array<double, 2>> inlier_bounds{};
};

auto as_tuple(MaybeConst<EncodingRule> auto& rule) {
  return std::tie(rule.encoder,
                  rule.labels,
                  rule.text_columns,
                  rule.placement,
                  rule.first_rows,
                  rule.weight,
                  rule.largest_weight,
                  rule.has_appended_weights,
                  rule.total,
                  rule.inlier_bounds);
}

/// What join_partitions() has to compute from all rows.
struct JoinRule {
  bool standardizes_features = false;
  bool has_robust_targets =
      false;                     ///< Whether the loss is absolute; see use_robust_target_scale().
  bool reports_repeats = false;  ///< Whether equal rows can be in different folds by chance.
  std::uint32_t embedding_width = 0;
};

/// A job that lacks its shards and their standardization, and how to make them.
struct TablePlan {
  JobSpecification specification;
  table::Schema schema{};  ///< With notes and warnings for the user.
  EncodingRule training{};
  EncodingRule validation{};  ///< For the validation table, if there is one.
  JoinRule join{};
  std::uint64_t features = 0;  ///< Of an encoded row, without embeddings.
  ml::CrossPlan crosses{};     ///< May have none.

  [[nodiscard]] std::string encode() const;
  /// Safe for untrusted bytes. Throws Error(kInvalidInput).
  [[nodiscard]] static TablePlan decode(std::string_view bytes);
  /// Like decode(), but quicker if only one rule is needed.
  [[nodiscard]] static EncodingRule decode_rule(std::string_view bytes, bool is_validation);
};

/// What planning knows besides the profiles and the options.
struct TableFacts {
  DataFiles files{};
  bool has_appended_weights = false;  ///< See DataSet.
  std::uint32_t embedding_width = 0;  ///< If positive, the job trains a head on such embeddings.
  std::optional<BlobRef> backbone{};  ///< The model that computes them.
  Diagnostics training_notes{};       ///< See PartitionedTable.
  Diagnostics validation_notes{};
};

auto as_tuple(MaybeConst<TableFacts> auto& facts) {
  return std::tie(facts.files.training,
                  facts.files.validation,
                  facts.files.ignored,
                  facts.has_appended_weights,
                  facts.embedding_width,
                  facts.backbone,
                  facts.training_notes,
                  facts.validation_notes);
}

/// Plans a training job, and converts the cells of the samples. `validation` may be null.
///
/// If a sample has all labelled rows, the plan does not depend on their order, on file boundaries
/// or on the CSV dialect, except with full-batch gradient descent. Throws Error(kInvalidInput) if
/// the data is unusable, for example with a single class or too few rows.
[[nodiscard]] TablePlan plan_table(TableProfile& training,
                                   TableProfile* validation,
                                   const TableFacts& facts,
                                   TrainingOptions options);

}  // namespace gradmill::pipeline
