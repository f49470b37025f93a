#include "simulation/workload.h"

#include <utility>

#include "base/checksum.h"
#include "ml/parameter_bytes.h"
#include "model/formats/shard_blob.h"
#include "simulation/random.h"

namespace gradmill::simulation {
namespace {

std::string random_floats(std::uint64_t seed, std::uint64_t bytes) {
  Random random(seed);
  std::vector<float> values(bytes / sizeof(float));
  for (float& value : values) {
    value = static_cast<float>(random.below(1000)) / 1000;
  }
  return ml::bytes_from<float>(values);
}

}  // namespace

job::Definition Workload::planned() const {
  return {std::make_shared<JobSpecification>(specification), shard_rows};
}

job::Definition Workload::submitted() const {
  if (!preparation) {
    return planned();
  }
  SourcePlan plan = {.options = {{"workload", id}}, .manifest = make_blob(id).ref};
  if (!preparation->items.empty()) {
    plan.backbone = make_blob("backbone").ref;
    plan.backbone_info.embedding = 1;
    plan.runtime = preparation->runtime;
  }
  return {std::make_shared<JobSpecification>(JobSpecification{plan, {}}), {}};
}

Workload rounds_job(std::string id,
                    Duration task_time,
                    std::uint32_t rounds,
                    std::uint32_t shards) {
  Workload job = {std::move(id), task_time};
  RoundsPlan plan;
  plan.rounds = rounds;
  plan.server = {ml::ServerOptimizer::kMomentum, 0.1, 0.9};
  plan.rule.topology.units = {4, 4};
  job.weights = make_blob(random_floats(checksum(job.id), ml::weight_bytes(plan.rule)));
  plan.initial_weights = job.weights.ref;
  job.specification = {std::move(plan), std::vector(shards, make_blob(job.id).ref)};
  for (std::uint32_t shard = 0; shard < shards; ++shard) {
    job.shard_rows.push_back(100 + shard % 3);
  }
  return job;
}

Workload ensemble_job(std::string id,
                      Duration task_time,
                      std::uint32_t members,
                      const FitBehaviour& fits) {
  EnsemblePlan plan;
  plan.portfolio = {{make_learner(members, checksum(id), fits)}};
  const BlobRef shard = make_blob(id).ref;
  Workload job = {std::move(id), task_time, {plan, {shard}}, {100}};
  job.fits = fits;
  return job;
}

Workload prediction_job(std::string id,
                        Duration task_time,
                        std::uint32_t shard_rows,
                        std::uint32_t batch_rows) {
  Workload job = {std::move(id), task_time};
  const ServedModel model = {.model = "parity",
                             .version = 1,
                             .file = make_blob(job.id).ref,
                             .features = 1,
                             .labels = {"even", "odd"}};
  job.specification.plan = PredictionPlan{model, batch_rows, true};
  Random random(checksum(job.id));
  for (int shard = 0; shard < 2; ++shard) {
    std::vector<std::uint8_t> features(shard_rows);
    for (std::uint8_t& feature : features) {
      feature = static_cast<std::uint8_t>(random.below(128));
    }
    job.shards.push_back(
        make_blob(formats::encode_shard({.rows = shard_rows,
                                         .features = 1,
                                         .classes = 1,
                                         .values = features,
                                         .labels = std::vector<std::uint16_t>(shard_rows)})));
    job.specification.shards.push_back(job.shards.back().ref);
    job.shard_rows.push_back(shard_rows);
  }
  return job;
}

std::string training_output(const Workload& job, TaskKey key, std::string_view weights) {
  const std::uint64_t seed = mixed(mixed(checksum(job.id) + key.step) + key.index);
  if (const RoundsPlan* const plan = job.specification.rounds()) {
    return random_floats(seed ^ plan->rule.seed ^ checksum(weights), weights.size());
  }
  return fit_output(checksum(job.id), ml::decode_fit_request(weights));
}

std::string prediction_output(std::string_view features) {
  std::vector<std::uint16_t> classes;
  std::vector<float> probabilities;
  for (const char feature : features) {
    classes.push_back(static_cast<std::uint16_t>(feature % 2));
    probabilities.push_back(0.5F + static_cast<float>(feature) / 256);
  }
  return ml::bytes_from<std::uint16_t>(classes) + ml::bytes_from<float>(probabilities);
}

std::string embedding_output(std::string_view item) {
  return random_floats(checksum(item), sizeof(float)) + std::string(sizeof(float), '\0');
}

ValidationResult validation_of(std::string_view weights) {
  Random random(checksum(weights));
  return {.error = random.between(1U, 4U) / 8.0, .rows_left_out = random.chance(0.2) ? 1U : 0U};
}

}  // namespace gradmill::simulation
