// The plan stage: infers the schema, fits the encoder, chooses the recipe and divides the rows.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "pipeline/plan/recipe.h"
#include "pipeline/plan/repeated_rows.h"
#include "pipeline/plan/sample_weights.h"
#include "pipeline/plan/training_job.h"

namespace gradmill::pipeline {

/// A job whose tables have yet to be encoded.
struct TablePlan {
  DataSet data;
  TrainingOptions options;
  ColumnEmbeddings embeddings;
  TrainingJob job{};  ///< Without shards, standardization and learners.
  model::Signature signature{};
  std::vector<ml::TrainingConfig> candidates{};  ///< The networks of an ensemble.
  DataShape shape{};
  model::Rows rows{};      ///< The training rows.
  model::Rows held_out{};  ///< Rows of the training table that are reserved for validation.
  RepeatedRows repeats = RepeatedRows::kIndependent;
  std::vector<std::vector<std::uint8_t>> blocks{};  ///< Of an ensemble's shards; see ml::Shard.
  std::vector<model::Rows> shards{};                ///< A division of `rows`.
  RowWeights weights{};
  /// Rows of the validation table, or else rows that are held out of the training table.
  std::vector<model::Rows> validation_shards{};
  std::vector<double> validation_weights{};

  /// Returns whether the job trains a head on the embeddings of a backbone.
  [[nodiscard]] bool is_head() const { return embeddings.width > 0; }
  /// Returns the number of encoded and embedded features.
  [[nodiscard]] std::size_t feature_count() const;
  /// Adds a note for the user.
  void note(Diagnostic diagnostic);
  /// Adds a warning for the user, unless its message is empty.
  void warn(Diagnostic diagnostic);
  /// Returns the network that is trained in rounds, or the first candidate.
  [[nodiscard]] ml::TrainingConfig& network();
  /// Sets the learners of the job: those of the networks, and the trees. Returns notes on
  /// omissions.
  Diagnostics create_learners();
};

/// The table of which the training data is a sample.
struct Population {
  std::uint64_t rows = 0;  ///< Those with a label.
  /// Replaces table::infer_schema().
  std::function<table::Schema(table::Table&, const table::SchemaOptions&)> infer_schema;
  decltype(table::EncoderOptions::frequencies) frequencies;
};

/// The first half of plan_and_encode(). `population` requires the default recipe.
[[nodiscard]] TablePlan plan_table(DataSet data,
                                   TrainingOptions options,
                                   ColumnEmbeddings embeddings,
                                   const Population* population = nullptr);

}  // namespace gradmill::pipeline
