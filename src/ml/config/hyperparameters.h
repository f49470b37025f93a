// Tables of the numeric hyperparameters. Command-line options, validation, serialisation, job
// digests and reports are all derived from these tables.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "base/number_range.h"
#include "ml/training/server_optimizer.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Describes one numeric hyperparameter. To add a hyperparameter, add a member to TrainingConfig
/// and append an entry to the table in hyperparameters.cc.
struct Hyperparameter {
  /// The hyperparameter's name in serialised data, which must never change. In JSON, hyphens in the
  /// name become underscores.
  std::string_view name;
  std::variant<double TrainingConfig::*, std::uint32_t TrainingConfig::*> field;
  NumberRange range;
  std::span<const Optimizer> optimizers;  ///< The optimisers that use this hyperparameter.
  /// If set, the hyperparameter applies only to this loss function.
  std::optional<Objective> objective{};
  /// The hyperparameter's default value, or std::nullopt if the user or a preset must supply the
  /// value.
  std::optional<double> default_value{};
  /// If true, the value 0 disables the hyperparameter and is accepted even outside its valid range.
  /// The hash that identifies a job omits disabled hyperparameters, so adding such a hyperparameter
  /// does not change the hashes of existing jobs.
  bool zero_disables = false;
  std::string_view help;

  /// Returns true if the hyperparameter applies to the given optimiser or loss function.
  [[nodiscard]] bool applies_to(Optimizer optimizer) const;
  [[nodiscard]] bool applies_to(Objective of) const { return objective.value_or(of) == of; }
  /// Returns the value of this hyperparameter in the training configuration `rule`.
  [[nodiscard]] double get(const TrainingConfig& rule) const;
  /// Sets this hyperparameter to `value` in the training configuration `rule`. Throws
  /// Error(kInvalidInput) if the value is out of range.
  void set(TrainingConfig& rule, double value) const;
  /// Throws Error(kInvalidInput), naming the hyperparameter and its valid range, if `value` is out
  /// of range.
  void check(double value) const;
};

/// Returns all hyperparameters in the order in which they are hashed into a job digest.
[[nodiscard]] std::span<const Hyperparameter> hyperparameters();

/// Returns the hyperparameter with the given serialised key, or nullptr if there is none.
[[nodiscard]] const Hyperparameter* find_hyperparameter(std::string_view name);

/// Returns the command-line option for a serialised hyperparameter key, such as "--dropout" for
/// "dropout" or "--learning-rate" for "eta".
[[nodiscard]] std::string option_name(std::string_view key);

/// Returns a hyperparameter's name in JSON and RPC messages, such as "learning_rate". The keys
/// themselves cannot change, because job digests, stores and model files contain them.
[[nodiscard]] std::string api_name(std::string_view key);

/// Describes one numeric hyperparameter of the server optimiser, with which the coordinator applies
/// the averaged update of each round.
struct ServerHyperparameter {
  /// The hyperparameter's name in serialised data, which must never change.
  std::string_view name;
  double ServerRule::* field;
  NumberRange range;
  /// The default values, indexed by ServerOptimizer. std::nullopt means that the optimiser does not
  /// use the hyperparameter, whose value must then be 0.
  std::array<std::optional<double>, 2> defaults;

  [[nodiscard]] std::optional<double> default_for(ServerOptimizer optimizer) const {
    return defaults[static_cast<std::size_t>(optimizer)];
  }
};

/// All hyperparameters of the federated-averaging server optimiser, in the order in which they are
/// hashed to identify a job.
inline constexpr std::array<ServerHyperparameter, 2> kServerHyperparameters = {{
    {"server-eta", &ServerRule::learning_rate, kAboveZero, {1, 1}},
    {"server-momentum", &ServerRule::momentum, kFraction, {std::nullopt, 0.9}},
}};

}  // namespace gradmill::ml
