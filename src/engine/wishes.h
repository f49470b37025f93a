// What a user says of a training; the rest follows from the data.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ml/server_optimizer.h"
#include "ml/training_rule.h"
#include "table/schema.h"

namespace gradmill::engine {

/// How much compute the recipe spends.
enum class Effort { kAuto, kFast, kAccurate };
inline constexpr std::array<std::string_view, 3> kEffortNames = {"auto", "fast", "accurate"};

/// Whether a job of rounds brings features to mean 0 and deviation 1.
enum class Standardize {
  kNo,
  kByPreset,  ///< Unless the job starts from a model that does not.
  kAsked,     ///< By the user: an error if the job starts from a model that does not.
};

/// How many shards a late round must have.
struct Quorum {
  std::uint32_t shards = 0;  ///< 0: as the share says.
  double share = 0;          ///< Of all shards, rounded up; in (0, 1].
};

/// How much the rows of each class count.
struct ClassWeights {
  bool balanced = false;                   ///< All classes together as much as each other.
  std::map<std::string, double> by_label;  ///< Above 0; 1 for labels that are not here.

  [[nodiscard]] bool empty() const { return !balanced && by_label.empty(); }
};

/// What is known of the recipe before the data are.
[[nodiscard]] inline ml::TrainingRule rule_of_recipe() {
  return {.optimizer = ml::Optimizer::kAdam, .batch_size = 1, .schedule = ml::Schedule::kCosine};
}

struct TrainingWishes {
  table::SchemaWishes columns;
  std::optional<std::uint32_t> classes;  ///< The labels are 0, 1, ... below this.
  std::uint32_t amounts = 0;             ///< Last columns that are targets; 0: as `columns` say.
  ClassWeights class_weights;
  std::string metric;     ///< As in TrainingPlan.
  std::string init_from;  ///< The model file to start from; empty: the seed.

  std::uint64_t feature_bytes_max = UINT64_MAX;  ///< For a coordinator that makes the job itself.
  Effort effort = Effort::kAuto;
  /// For a search, of one processor such as this; 0: the rule says whether there is one.
  std::chrono::milliseconds budget{0};
  std::vector<std::uint32_t> hidden;  ///< Units of the hidden layers.
  /// All but what needs the data. For the recipe only those numbers count that are `given`.
  ml::TrainingRule rule;
  /// What the user chose, of the hyper-parameters, "hidden" and "activation".
  std::set<std::string, std::less<>> given;

  std::uint32_t rounds = 0;          ///< 0: the recipe decides, also on all that follows.
  std::uint32_t validate_every = 1;  ///< Rounds from one validation to the next.
  std::uint32_t early_stop = 0;      ///< Rounds without a lower error; 0: never.
  std::optional<Quorum> quorum;      ///< Absent: each round has all shards.
  std::chrono::milliseconds round_deadline{0};
  ml::ServerRule server;
  Standardize standardize = Standardize::kNo;
  bool eta_is_of_preset = false;  ///< Then it is fitted to the shards and the objective.

  [[nodiscard]] bool follows_recipe() const { return rounds == 0; }
  /// The course's rule keeps a file a shard, and its rows in their order.
  [[nodiscard]] bool keeps_files() const {
    return !follows_recipe() && rule.optimizer == ml::Optimizer::kGd;
  }
};

}  // namespace gradmill::engine
