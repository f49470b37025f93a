// Jobs of the real kinds whose task outputs are cheap hashes of their inputs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "job/execution/kinds.h"
#include "protocol/submit_options.h"
#include "simulation/learner.h"

namespace gradmill::simulation {

/// The stages of a training job before it is planned.
struct Preparation {
  std::string items;    ///< Each byte is an item and a batch. Empty for a job without a backbone.
  std::string runtime;  ///< Of the nodes that may embed the items.
  bool has_bad_data = false;
  std::uint32_t partitions = 0;  ///< Without a backbone: the tasks in each of two steps.
};

/// A job and the behaviour of its tasks.
struct Workload {
  std::string id;
  Duration task_time{};              ///< On a node of normal speed.
  JobSpecification specification{};  ///< Once the job is planned.
  std::vector<std::uint64_t> shard_rows{};
  std::vector<Blob> shards{};  ///< Prediction jobs only; no other kind reads its shards.
  Blob weights{};
  SubmitOptions options{};
  std::optional<TaskKey> diverges{};  ///< Of a job with a RoundsPlan.
  std::optional<TaskKey> poison{};    ///< Crashes every node that runs it.
  std::optional<Preparation> preparation{};
  FitBehaviour fits{};

  [[nodiscard]] job::Definition planned() const;
  /// Has a SourcePlan if the job has a `preparation`.
  [[nodiscard]] job::Definition submitted() const;
};

[[nodiscard]] Workload rounds_job(std::string id,
                                  Duration task_time,
                                  std::uint32_t rounds,
                                  std::uint32_t shards);
/// The job has one candidate and one shard.
[[nodiscard]] Workload ensemble_job(std::string id,
                                    Duration task_time,
                                    std::uint32_t members,
                                    const FitBehaviour& fits = {});
/// The job has two shards of `shard_rows` rows, each with one byte feature and the label 0.
[[nodiscard]] Workload prediction_job(std::string id,
                                      Duration task_time,
                                      std::uint32_t shard_rows,
                                      std::uint32_t batch_rows);

/// Returns a shard's update or a fit's result, which depends on the same weights as a real one.
[[nodiscard]] std::string training_output(const Workload& job,
                                          TaskKey key,
                                          std::string_view weights);
/// Returns packed predictions. A row's class is the parity of its feature.
[[nodiscard]] std::string prediction_output(std::string_view features);
/// Returns an item's packed embedding, which is a single float and no warning.
[[nodiscard]] std::string embedding_output(std::string_view item);
/// Returns one of only a few results, so that rounds often tie.
[[nodiscard]] ValidationResult validation_of(std::string_view weights);

}  // namespace gradmill::simulation
