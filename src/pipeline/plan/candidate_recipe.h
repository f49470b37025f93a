// Describes the candidates of an ensemble in terms that hold for any table.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gradmill::pipeline {

/// The target statistics that a candidate reads. Each level includes those before it.
enum class Statistics { kNone, kOfCategories, kOfSingleColumns, kOfCrosses };

/// Describes a network independently of the table. ml::TrainingConfig documents the fields that
/// have no comment here.
struct NetworkRecipe {
  /// The loss of a skewed target. Candidates differ in it, so that validation can choose.
  enum Loss { kUsualLoss, kSquaredError, kOtherDeviance };

  std::vector<std::uint32_t> hidden = {128, 128};  ///< Empty for a linear model.
  /// The optimiser's steps on 1,000 rows, in batches of 64. They grow with the square root of
  /// the number of rows.
  double steps = 1000;
  double epochs = 0;       ///< If positive, it replaces `steps`.
  double rate_factor = 2;  ///< Multiplies the standard learning rate.
  double dropout = 0.05;
  double weight_decay = 0.01;
  double input_l1 = 0.08;
  double input_scale_rate = 0.05;
  double relevance_power = 0;
  double label_smoothing = 0;
  double output_init_scale = 0.1;
  bool has_bins = false;     ///< Numbers have piecewise-linear bins instead of periodic embeddings.
  double frequency_max = 3;  ///< If 0, numbers have no periodic embeddings.
  std::uint32_t periodic_width = 3;
  Statistics statistics = Statistics::kOfSingleColumns;
  /// Whether columns with many categories are embedded although they have target statistics.
  bool embeds_categories = false;
  bool embeds_codes = false;  ///< Whether numeric codes, except days, are embedded like categories.
  Loss loss = kUsualLoss;
  bool reads_text = true;      ///< Whether the network uses the columns with free text.
  bool reads_derived = false;  ///< Whether it uses the derived columns, as trees always do.
  double embedding_damping = 0;
  /// If positive, this seeds a random choice of the learning rate, dropout and weight decay.
  std::uint32_t variation = 0;
};

/// Describes boosted trees independently of the table. ml::TreeConfig documents the fields that
/// have no comment here.
struct TreeRecipe {
  std::uint32_t depth = 6;
  double rounds_factor = 1;  ///< Multiplies the standard rounds, and divides the learning rate.
  double column_fraction = 0.5;
  double row_fraction = 0.8;
  double min_child_weight = 0.3;
  double l2 = 1;
  std::uint32_t bins = 63;  ///< If 0, the number of numeric columns decides.
  Statistics statistics = Statistics::kOfCategories;
  /// Whether a column with few categories has one-hot inputs instead of one ordinal number.
  bool is_one_hot = false;
  std::uint32_t nodes_max = 125'000;  ///< The default lets a model hold many candidates.
};

using CandidateRecipe = std::variant<NetworkRecipe, TreeRecipe>;

/// A recipe, and how far validation has enlarged it; see ml::Learner::larger().
struct Candidate {
  CandidateRecipe recipe;
  std::uint32_t growth_steps = 0;
  bool grows_gradually = false;

  /// Serialises the candidate as the JSON object that a model file stores.
  [[nodiscard]] std::string text() const;
  /// Parses the untrusted result of text(). Throws Error(kInvalidInput).
  [[nodiscard]] static Candidate from_text(std::string_view text);
};

}  // namespace gradmill::pipeline
