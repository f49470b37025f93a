#include "pipeline/encode/table_encoding.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/freed_memory.h"
#include "base/stop.h"
#include "model/evaluation/trained_model.h"
#include "model/formats/shard_blob.h"
#include "pipeline/encode/stored_shards.h"
#include "pipeline/plan/head_recipe.h"
#include "pipeline/plan/metric_choice.h"
#include "pipeline/plan/plan_notes.h"
#include "pipeline/plan/validation_set.h"
#include "protocol/specification_check.h"

namespace gradmill::pipeline {
namespace {

std::vector<float> shard_weights(const std::vector<double>& of_table, const model::Rows& rows) {
  std::vector<float> weights(of_table.empty() ? 0 : rows.size());
  for (std::size_t n = 0; n < weights.size(); ++n) {
    weights[n] = static_cast<float>(of_table[rows[n]]);
  }
  return weights;
}

class TableEncoding {
 public:
  explicit TableEncoding(TablePlan& plan) : plan_(plan) {}

  void run() {
    encode_tables();
    fit_plan_to_shards();
    standardize();
    std::ranges::move(plan_.create_learners(), std::back_inserter(job_.schema.notes));
    add_blobs();
  }

 private:
  [[nodiscard]] std::span<const Blob> training_shards() const {
    return {job_.blobs.data(), plan_.shards.size()};
  }

  /// Encodes `table` shard by shard, so that only one shard must fit in memory.
  void encode(table::Table table, std::vector<model::Rows> shards) {
    const std::vector<std::string> names = used_columns(plan_.signature);
    const std::set<std::string> used(names.begin(), names.end());
    std::erase_if(table.columns,
                  [&](const table::Column& column) { return !used.contains(column.name); });
    for (table::Column& column : table.columns) {
      if (job_.schema.has_classes() &&
          std::ranges::count(plan_.signature.encoder.header().targets, column.name) > 0) {
        column.restore_text();  // A part has no spellings.
      }
    }
    for (table::Table& part : table::split_table(std::move(table), std::move(shards))) {
      throw_if_stopped(options_.stop);
      release_freed_memory();
      const model::Rows rows = model::rows_from(0, part.rows());
      ml::Shard shard = encode_labelled_rows(plan_.signature, part, rows, options_.stop);
      plan_.embeddings.append_to(shard, part, rows, plan_.signature.text_columns);
      part = {};
      if (const std::size_t index = job_.blobs.size(); index < plan_.shards.size()) {
        if (!plan_.blocks.empty()) {
          shard.blocks = std::move(plan_.blocks[index]);
        }
        shard.weights = shard_weights(plan_.weights.of_row, plan_.shards[index]);
      } else {
        shard.weights = shard_weights(plan_.validation_weights,
                                      plan_.validation_shards[index - plan_.shards.size()]);
      }
      job_.blobs.push_back(store_shard(shard));
    }
  }

  /// Encodes the training and validation tables into shards, consuming both tables.
  void encode_tables() {
    std::vector<model::Rows> of_training = plan_.shards;
    if (!plan_.data.validation) {
      of_training.insert(
          of_training.end(), plan_.validation_shards.begin(), plan_.validation_shards.end());
    }
    encode(std::exchange(plan_.data.training, {}), std::move(of_training));
    if (plan_.data.validation) {
      encode(std::exchange(*plan_.data.validation, {}), plan_.validation_shards);
    }
    release_freed_memory();
  }

  void fit_plan_to_shards() {
    bool are_bytes = true;
    for (const Blob& shard : training_shards()) {
      are_bytes = are_bytes && !formats::view_shard(*shard.bytes).has_floats;
    }
    // The default tolerance was tuned on small unscaled integers. On other data it mistakes the
    // slow start of gradient descent for convergence.
    if (options_.shards_by_file() && !options_.given.contains("min-loss-change") &&
        (!are_bytes || options_.standardize)) {
      plan_.network().min_loss_change = 0;
    }
  }

  /// Regression targets are always standardized, and features only on request.
  void standardize() {
    ml::Standardization& all = plan_.network().standardization;
    if (options_.standardize && !plan_.signature.encoder.is_compact()) {
      all = full_standardization(training_shards());
    } else if (job_.schema.task == table::Task::kRegression) {
      all = target_standardization(training_shards());
    }
    if (has_absolute_loss(plan_.network().output.link)) {
      use_robust_target_scale(all, training_shards());
    }
    if (plan_.embeddings.width > 0) {
      std::vector<ml::Shard> decoded;
      for (const Blob& shard : training_shards()) {
        decoded.push_back(formats::decode_shard(*shard.bytes));
      }
      standardize_embeddings(
          all, decoded, plan_.signature.encoder.features(), plan_.embeddings.width);
    }
    for (ml::TrainingConfig& candidate : plan_.candidates) {
      candidate.standardization = all;
    }
  }

  void add_blobs() {
    std::vector<BlobRef>& shards = job_.specification.shards;
    for (std::size_t n = 0; n < job_.blobs.size(); ++n) {
      const BlobRef ref = job_.blobs[n].ref;
      if (n < plan_.shards.size()) {
        shards.push_back(ref);
      } else {
        job_.specification.training().validation.push_back(ref);
      }
    }
  }

  TablePlan& plan_;
  const TrainingOptions& options_ = plan_.options;
  TrainingJob& job_ = plan_.job;  // Its blobs start with the training shards.
};

}  // namespace

TrainingJob encode_planned_table(TablePlan plan) {
  TableEncoding(plan).run();
  return std::move(plan.job);
}

void finish_job(TrainingJob& job, const TrainingOptions& options) {
  constexpr std::size_t kStoredWarningsMax = 32;
  if (!options.trains_image_network() &&
      (options.uses_default_recipe() || options.values.contains("strategy"))) {
    job.schema.notes.push_back(recipe_note(job.specification));
  }
  std::vector<std::string>& stored = job.specification.training().table.warnings;
  std::ranges::transform(job.schema.warnings, std::back_inserter(stored), encode_diagnostic);
  stored.resize(std::min(stored.size(), kStoredWarningsMax));
  check_specification(job.specification);
  evaluation::check_model_fits_file(job.specification);
}

ml::Shard encode_features(const model::Signature& signature,
                          const table::Table& table,
                          std::span<const std::uint32_t> rows,
                          const std::stop_token& stop) {
  constexpr std::size_t kBlockRows = 4096;
  const table::Encoder& encoder = signature.encoder;
  if (!encoder.is_compact() ||
      rows.size() <= kBlockRows) {  // Only compact rows have text, which is slow.
    return signature.features(table, rows);
  }
  std::vector<float> values;
  values.reserve(rows.size() * encoder.features());
  for (std::size_t first = 0; first < rows.size(); first += kBlockRows) {
    throw_if_stopped(stop);
    const std::vector<float> block =
        encoder.encode(table, rows.subspan(first, std::min(kBlockRows, rows.size() - first)));
    values.insert(values.end(), block.begin(), block.end());
  }
  return {.rows = static_cast<std::uint32_t>(rows.size()),
          .features = static_cast<std::uint32_t>(encoder.features()),
          .values = std::move(values)};
}

ml::Shard encode_labelled_rows(const model::Signature& signature,
                               const table::Table& table,
                               std::span<const std::uint32_t> rows,
                               const std::stop_token& stop) {
  ml::Shard shard = signature.ground_truth(table, rows);
  shard.features = static_cast<std::uint32_t>(signature.encoder.features());
  shard.values = encode_features(signature, table, rows, stop).values;
  return shard;
}

}  // namespace gradmill::pipeline
