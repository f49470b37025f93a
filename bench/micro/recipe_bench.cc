// Whole fits of the networks that the default preset trains on a table of 16 numbers: the letters,
// with their own classes, with two classes, and as a regression. A fit includes the expansion of
// the inputs, dropout and the optimiser.
#include <string>
#include <vector>

#include <benchmark/benchmark.h>

#include "ml/parameter_bytes.h"
#include "ml/standardization.h"
#include "ml/training/batch_trainer.h"
#include "ml/training/initial_parameters.h"
#include "ml/training/samples.h"
#include "pipeline/plan/candidates.h"
#include "workloads.h"

namespace gradmill::bench {
namespace {

/// Returns standardised letters with this many classes, or with one numeric target.
ml::Shard table(std::uint32_t outputs) {
  std::vector<ml::Shard> parts;
  for (int k = 1; k <= 11; ++k) {
    parts.push_back(letters("train_letters" + std::to_string(k) + ".txt"));
  }
  const ml::Standardization scaling = ml::standardization_of(parts);
  ml::Shard all = {.features = parts.front().features,
                   .classes = outputs > 1 ? outputs : 0,
                   .target_count = outputs > 1 ? 0U : 1U,
                   .values = std::vector<float>()};
  for (const ml::Shard& part : parts) {
    for (std::size_t row = 0; row < part.rows; ++row, ++all.rows) {
      for (std::size_t k = 0; k < all.features; ++k) {
        std::get<std::vector<float>>(all.values)
            .push_back(
                static_cast<float>((part.value(row, k) - scaling.mean[k]) / scaling.deviation[k]));
      }
      if (outputs > 1) {
        all.labels.push_back(static_cast<std::uint16_t>(part.labels[row] % outputs));
      } else {
        all.targets.push_back((part.labels[row] - 12.5) / 7.5);
      }
    }
  }
  return all;
}

void recipe(benchmark::State& state) {
  const auto outputs = static_cast<std::uint32_t>(state.range(0));
  const ml::Shard shard = table(outputs);
  const ml::InputField number = {.encoding = ml::InputEncoding::kNumber, .edges = {-1, 0, 1}};
  const pipeline::DataShape data = {
      .rows = shard.rows,
      .features = shard.features,
      .outputs = outputs,
      .objective = outputs > 1 ? ml::Objective::kCrossEntropy : ml::Objective::kSquaredError,
      .columns = shard.features,
      .inputs = {std::vector(shard.features, number)}};
  const ml::TrainingConfig rule = pipeline::make_candidate(
      pipeline::default_networks(data).at(static_cast<std::size_t>(state.range(1))),
      data,
      pipeline::parse_training_options({}));
  std::string shape;
  for (const std::uint32_t units : rule.topology.units) {
    shape += (shape.empty() ? "" : "-") + std::to_string(units);
  }
  state.SetLabel(shape + (rule.inputs.periodic_fields() > 0 ? ", periodic" : ""));
  const ml::Samples samples = ml::prepare_samples(shard, rule);
  const std::string parameters = ml::bytes_from<float>(ml::initial_parameters<float>(rule));
  measure_training(state, rule, shard.rows, 1, [&] {
    return ml::BatchTrainer<float>(rule, 1).train(
        rule, std::get<ml::SampleRows<float>>(samples.layout), parameters, {}, {});
  });
}

BENCHMARK(recipe)
    ->ArgNames({"outputs", "network"})
    ->ArgsProduct({{1, 2, 26}, {0, 1, 2}})
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace gradmill::bench
