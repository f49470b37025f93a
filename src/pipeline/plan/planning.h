// The steps of plan_table(), and the state that they share.
#pragma once

#include <chrono>

#include "model/signature.h"
#include "pipeline/plan/count_weights.h"
#include "pipeline/plan/recipe.h"
#include "pipeline/plan/table_plan.h"

namespace gradmill::pipeline {

struct Planning {
  TableProfile& training;
  TableProfile* validation;  ///< May be null.
  const TableFacts& facts;
  TrainingOptions options;
  std::chrono::steady_clock::time_point started = std::chrono::steady_clock::now();
  table::Schema schema{};
  model::Signature signature{};
  model::Rows rows{};                ///< The sample's training rows, in canonical order.
  std::uint32_t positive_class = 1;  ///< See ml::Decision.
  CountFolds counts = CountFolds::kOrdinary;
  /// Rows with equal values in these columns share a fold, although the user has named no group.
  std::vector<std::string> fold_columns{};

  [[nodiscard]] table::Table& sample() const { return training.sample(); }
  [[nodiscard]] bool is_head() const { return facts.embedding_width > 0; }
  void note(Diagnostic diagnostic) { schema.notes.push_back(std::move(diagnostic)); }
  /// Adds a warning, unless its message is empty.
  void warn(Diagnostic diagnostic) {
    if (!diagnostic.message.empty()) {
      schema.warnings.push_back(std::move(diagnostic));
    }
  }
};

/// Returns what the reader has said about a table: its `notes`, and those of its partitions.
[[nodiscard]] Diagnostics reader_notes(Diagnostics notes, const TableProfile& profile);

/// Infers the schema, and sets the rows, the embedded columns and the classes.
void plan_columns(Planning& planning);

/// Fits the encoder to `planning.rows`, and returns the shape of `table_rows` encoded rows.
[[nodiscard]] DataShape fit_encoder(Planning& planning, std::uint64_t table_rows);

/// Returns the groups of `planning.rows` that must share a fold.
[[nodiscard]] RowGroups find_fold_groups(const Planning& planning);

/// Returns the rule that makes `folds` folds of `planning.rows`, and of the rows that it lacks.
[[nodiscard]] HashRule hash_rule(const Planning& planning, std::uint64_t folds);

/// Searches distinct `rows` of the sample, which form these `groups`, and adds the derived columns
/// that it finds to the encoder and to `shape`. With a recipe, its columns replace the search.
void plan_derived_columns(Planning& planning,
                          const model::Rows& rows,
                          const RowGroups& groups,
                          DataShape& shape);

/// The crosses of a table, in the order that DataShape describes.
struct CrossChoice {
  ml::CrossPlan plan{};              ///< Without its folds.
  std::vector<std::string> names{};  ///< See EnsemblePlan::cross_names.
  std::vector<NamedCross> found{};   ///< The crosses of several columns, for the model's recipe.
};

/// Searches distinct `rows` of the sample, which form these `groups`, and sets the numbers of cross
/// inputs in `shape`. With a recipe, its crosses replace the search.
[[nodiscard]] CrossChoice plan_crosses(Planning& planning,
                                       const model::Rows& rows,
                                       const RowGroups& groups,
                                       DataShape& shape);

/// What is trained, and on which rows.
struct Training {
  JobSpecification specification;
  DataShape shape{};
  /// Of the training table. If rows are listed, `shards` and `blocks` have yet to be added.
  RowPlacement placement{};
  std::vector<model::Rows> shards{};
  std::vector<std::vector<std::uint8_t>> blocks{};
  model::Rows held_out{};           ///< The sample's rows that are reserved for validation.
  std::uint64_t held_out_rows = 0;  ///< Their expected number in the table.
  ml::Link link = ml::Link::kIdentity;
  ml::CrossPlan crosses{};
};

/// Plans the default recipe: an ensemble of cross-validated fits.
[[nodiscard]] Training plan_ensemble(Planning& planning);

/// Plans one network, with the rounds that the user has configured.
[[nodiscard]] Training plan_rounds(Planning& planning);

/// Checks the rows of the validation table, or else the held-out rows, and completes the placement
/// of both tables in `plan`. Records the identity of those rows.
void plan_validation(Planning& planning, Training training, TablePlan& plan);

}  // namespace gradmill::pipeline
