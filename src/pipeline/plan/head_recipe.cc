#include "pipeline/plan/head_recipe.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "ml/config/hyperparameters.h"

namespace gradmill::pipeline {
namespace {

/// The root mean square length of a standardised embedding, whatever its width.
constexpr double kEmbeddingLength = 4;

/// Returns the root mean square distance from `mean` over the features [first, first + width).
double embedding_spread(std::span<const ml::Shard> shards,
                        const std::vector<double>& mean,
                        std::size_t first,
                        std::size_t width) {
  double squares = 0;
  double rows = 0;
  for (const ml::Shard& shard : shards) {
    rows += shard.rows;
    for (std::size_t row = 0; row < shard.rows; ++row) {
      for (std::size_t k = first; k < first + width; ++k) {
        const double distance = shard.value(row, k) - mean[k];
        squares += distance * distance;
      }
    }
  }
  return std::sqrt(squares / rows);
}

}  // namespace

TrainingOptions with_head_recipe(const DataShape& data, TrainingOptions options) {
  const auto preset = [&](const char* name, double value) {
    if (options.given.emplace(name).second) {
      ml::find_hyperparameter(name)->set(options.rule, value);
    }
  };
  const bool has_few_rows = data.rows < 2000;
  if (options.given.emplace("hidden").second) {
    options.hidden = {has_few_rows ? 128U : 256U};
  }
  preset("batch-size", has_few_rows ? 32 : 128);
  // Small data sets need more epochs to reach a useful number of steps.
  constexpr double kSteps = 150;
  const double steps_per_epoch =
      std::ceil(static_cast<double>(data.rows) / std::max(1U, options.rule.batch_size));
  preset(
      "epochs",
      std::max(options.effort == Effort::kFast ? 10.0 : 20.0, std::ceil(kSteps / steps_per_epoch)));
  preset("eta", 0.01);
  preset("weight-decay", 0.1);
  preset("dropout", 0.3);
  preset("dropout-fade", 0);
  return options;
}

void standardize_embeddings(ml::Standardization& standardization,
                            std::span<const ml::Shard> shards,
                            std::size_t first,
                            std::size_t width) {
  const std::vector<double> mean = ml::standardization_of(shards).mean;
  standardization.mean.resize(mean.size(), 0);
  standardization.deviation.resize(mean.size(), 1);
  for (; first < shards.front().features; first += width) {
    const double spread = embedding_spread(shards, mean, first, width);
    for (std::size_t k = first; k < first + width; ++k) {
      standardization.mean[k] = mean[k];
      standardization.deviation[k] = spread > 0 ? spread / kEmbeddingLength : 1;
    }
  }
}

}  // namespace gradmill::pipeline
