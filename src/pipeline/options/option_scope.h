// The kinds of job to which an option can be restricted.
#pragma once

#include <string_view>

#include "gradmill/options.h"

namespace gradmill::pipeline {

/// A property of a job. Scopes are compared by address.
struct OptionScope {
  std::string_view description;  ///< Completes "applies only to".
  /// The setting that gives a job this property, if there is one.
  const char* remedy_option = "";
  const char* remedy_value = "";
  bool is_listed = true;  ///< Whether the help names the scope. It omits those that are evident.
};

namespace scope {
inline constexpr OptionScope kTables = {.description = "tables", .is_listed = false};
inline constexpr OptionScope kFiles = {.description = "tables that are read from files",
                                       .is_listed = false};
inline constexpr OptionScope kImages = {"images"};
inline constexpr OptionScope kImageNetworks = {"fine-tuning and CNNs"};
inline constexpr OptionScope kEnsemble = {"ensembles", "strategy", "ensemble"};
inline constexpr OptionScope kRounds = {"training in rounds", "strategy", "rounds"};
inline constexpr OptionScope kSplit = {
    .description = "jobs that validate on some of their training rows", .is_listed = false};
inline constexpr OptionScope kSingleLabel = {.description = "a single label column",
                                             .is_listed = false};
inline constexpr OptionScope kClassification = {"classification", "task", "classification"};
inline constexpr OptionScope kRegression = {"regression", "task", "regression"};
inline constexpr OptionScope kFullBatch = {"the optimiser gd", "optimizer", "gd"};
inline constexpr OptionScope kMiniBatch = {"mini-batch optimisers", "optimizer", "adam"};
inline constexpr OptionScope kMomentum = {"the optimiser momentum", "optimizer", "momentum"};
inline constexpr OptionScope kAdam = {"the optimiser adam", "optimizer", "adam"};
inline constexpr OptionScope kServerMomentum = {
    "the server optimiser momentum", "server_optimizer", "momentum"};
inline constexpr OptionScope kDropout = {"networks with dropout", "dropout", "0.1"};
inline constexpr OptionScope kCompactRows = {"the default recipe without a backbone"};
inline constexpr OptionScope kEmbeddings = {"networks that learn embeddings"};
inline constexpr OptionScope kCategoryEmbeddings = {
    "networks that embed columns with many categories"};
inline constexpr OptionScope kTextEmbeddings = {"networks that embed the terms of text columns"};
}  // namespace scope

/// Throws Error(kInvalidInput) if the job is not in `scope` but `values` has an option that is
/// restricted to it. Call it as soon as the property is known. Thread-safe.
void check_scope(const OptionValues& values, const OptionScope& scope, bool is_in_scope);

}  // namespace gradmill::pipeline
