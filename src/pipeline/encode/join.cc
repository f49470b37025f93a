#include "pipeline/encode/join.h"

#include <algorithm>
#include <bitset>
#include <cstring>
#include <deque>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/stop.h"
#include "model/evaluation/trained_model.h"
#include "pipeline/encode/partition_encoding.h"
#include "pipeline/encode/repeated_rows.h"
#include "pipeline/encode/stored_shards.h"
#include "pipeline/plan/head_recipe.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/plan_notes.h"
#include "pipeline/plan/sample_weights.h"
#include "pipeline/split/stage_runner.h"
#include "protocol/row_mask.h"
#include "protocol/specification_check.h"
#include "table/profile/diagnostics.h"

namespace gradmill::pipeline {
namespace {

/// Returns an element of a shard's section, or `absent` if the shard lacks that section.
template <class T>
T section_value(std::string_view section, std::size_t index, T absent = {}) {
  if (!section.empty()) {
    std::memcpy(&absent, &section[index * sizeof(T)], sizeof(T));
  }
  return absent;
}

/// A stripe, and the partition that it belongs to.
struct Part {
  const EncodedPartition* partition;
  const Stripe* stripe;
};

/// The encoded partitions of one table.
struct Stripes {
  explicit Stripes(std::span<const Blob> outputs) {
    for (const Blob& output : outputs) {
      const EncodedPartition& partition = partitions.emplace_back(stage_result(output));
      unlabelled += partition.unlabelled;
      outliers = {outliers.rows + partition.outliers.rows,
                  (outliers.rows > 0 ? outliers : partition.outliers).first};
      for (const auto& [column, cells] : partition.invalid) {
        invalid.try_emplace(column, InvalidCells{0, cells.first}).first->second.rows += cells.rows;
      }
      for (const auto& [shard, stripe] : partition.stripes) {
        by_shard[shard].push_back({&partition, &stripe});
      }
    }
  }

  std::deque<EncodedPartition> partitions;
  std::map<std::uint32_t, std::vector<Part>> by_shard;
  std::uint64_t unlabelled = 0;
  std::map<std::string, InvalidCells> invalid;
  InvalidCells outliers;
};

/// Returns slices of the `stripes`, which belong to `parts`, in the order of their ranks.
std::vector<formats::ShardView> merge_by_rank(std::span<const Part> parts,
                                              const std::vector<formats::ShardView>& stripes) {
  if (stripes.size() == 1) {
    return stripes;
  }
  struct Slice {
    std::uint32_t rank, stripe, first, rows;
  };
  std::vector<Slice> slices;
  for (std::uint32_t n = 0; n < parts.size(); ++n) {
    for (std::uint32_t first = 0; const RankRun run : parts[n].stripe->runs) {
      slices.push_back({run.rank, n, first, run.rows});
      first += run.rows;
    }
  }
  std::ranges::stable_sort(slices, {}, &Slice::rank);
  std::vector<formats::ShardView> views;
  views.reserve(slices.size());
  for (const Slice& slice : slices) {
    views.push_back(formats::slice_shard(stripes[slice.stripe], slice.first, slice.rows));
  }
  return views;
}

class Join {
 public:
  Join(TablePlan plan, const TrainingOptions& options, const EmbeddingOf& embedding_of)
      : plan_(std::move(plan)), options_(options), embedding_of_(embedding_of) {}

  void add_training_table(const Stripes& stripes) {
    const std::uint32_t shards = plan_.training.placement.training_shards;
    std::vector<Part> parts;
    for (auto next = stripes.by_shard.begin(); next != stripes.by_shard.lower_bound(shards);
         ++next) {
      std::ranges::copy(next->second, std::back_inserter(parts));
    }
    check_folds_have_rows(parts);
    const std::vector<double> factors = weigh_classes(parts);
    for (const auto& [shard, of_shard] : stripes.by_shard) {
      if (shard < shards) {
        training_.push_back(join_shard(of_shard, factors));
      } else {
        validation_.push_back(join_shard(of_shard, {}));
      }
    }
    report_exact_counts(stripes);
    report_outliers(stripes.outliers);
  }

  void add_validation_table(const Stripes& stripes) {
    for (const auto& [shard, parts] : stripes.by_shard) {
      validation_.push_back(join_shard(parts, {}));
    }
    report_outliers(stripes.outliers);
    if (stripes.unlabelled > 0) {
      plan_.schema.warnings.push_back(
          {.code = "missing_labels",
           .message = fmt::format("validation rows without a label: {}; these rows are excluded",
                                  stripes.unlabelled)});
    }
    if (const auto [leaked, checked] = find_leaked_rows(training_, validation_, kMaskedRowsMax);
        !leaked.empty()) {
      plan_.schema.warnings.push_back(
          {.code = "optimistic_validation",
           .message =
               fmt::format("{} of {} {}validation rows also occur in the training data, so the "
                           "validation error is optimistic; remove them from one of the tables",
                           leaked.size(),
                           checked,
                           checked < kMaskedRowsMax ? "" : "sampled ")});
    }
  }

  TrainingJob finish() {
    standardize();
    relax_convergence_test();
    if (plan_.join.reports_repeats) {
      RepeatedRows repeats = find_repeated_rows(training_, validation_);
      training().table.unrepeated_rows = std::move(repeats.unrepeated);
      if (!repeats.diagnostic.message.empty()) {
        (repeats.look_copied ? plan_.schema.warnings : plan_.schema.notes)
            .push_back(std::move(repeats.diagnostic));
      }
    }
    std::ranges::transform(training_, std::back_inserter(plan_.specification.shards), &Blob::ref);
    std::ranges::transform(validation_, std::back_inserter(training().validation), &Blob::ref);
    std::ranges::move(validation_, std::back_inserter(training_));
    return {std::move(plan_.specification), std::move(training_), std::move(plan_.schema)};
  }

 private:
  TrainingPlan& training() { return plan_.specification.training(); }

  /// Hashing may leave a fold of a small class of rows empty.
  void check_folds_have_rows(std::span<const Part> parts) const {
    require_input(!parts.empty(), "the table has no usable rows");
    const EnsemblePlan* const ensemble = plan_.specification.ensemble();
    if (ensemble == nullptr || !plan_.training.placement.hashed) {
      return;
    }
    const std::uint32_t folds = ensemble->portfolio.folds();
    std::bitset<UINT8_MAX + 1> used;
    for (const Part& part : parts) {
      const std::string_view blocks = part.stripe->rows.blocks;
      for (std::size_t row = 0; row < blocks.size() && used.count() < folds; ++row) {
        used.set(static_cast<std::uint8_t>(blocks[row]) % folds);
      }
    }
    if (used.count() < folds) {
      throw invalid_option("members",
                           fmt::format("the table has too few usable rows for {} folds", folds));
    }
  }

  /// Returns the factor of each class in the weights of the training rows, or nothing.
  std::vector<double> weigh_classes(std::span<const Part> parts) {
    if (options_.class_weights.empty()) {
      return {};
    }
    std::vector<double> totals(plan_.training.labels.size());
    for (const Part& part : parts) {
      const formats::ShardView& rows = part.stripe->rows;
      for (std::size_t row = 0; row < rows.rows; ++row) {
        totals.at(section_value<std::uint16_t>(rows.labels, row)) +=
            section_value(rows.weights, row, 1.0F);
      }
    }
    std::vector<double> factors =
        class_factors(plan_.training.labels, options_.class_weights, totals);
    if (training().has_sample_weights) {
      training().class_weights = factors;
    }
    return factors;
  }

  /// Returns the features of a stripe as floats, with embeddings instead of the indices of texts.
  [[nodiscard]] std::vector<float> expand_features(const Part& part) const {
    const formats::ShardView& rows = part.stripe->rows;
    if (!rows.has_floats) {
      const auto* const bytes = reinterpret_cast<const std::uint8_t*>(rows.values.data());
      return {bytes, bytes + rows.values.size()};
    }
    const std::size_t texts = plan_.training.text_columns.size();
    std::vector<float> values;
    for (std::size_t n = 0; n < std::size_t{rows.rows} * rows.features; ++n) {
      const auto value = section_value<float>(rows.values, n);
      if (n % rows.features + texts < rows.features) {
        values.push_back(value);
        continue;
      }
      BinaryReader::require(value >= 0 && value < static_cast<float>(part.partition->texts.size()));
      const std::span<const float> embedding =
          embedding_of_(part.partition->texts[static_cast<std::size_t>(value)]);
      values.insert(values.end(), embedding.begin(), embedding.end());
    }
    return values;
  }

  /// Multiplies the weights by `class_factors`, unless that is empty.
  [[nodiscard]] Blob join_shard(std::span<const Part> parts,
                                std::span<const double> class_factors) const {
    throw_if_stopped(options_.stop);
    std::deque<std::vector<float>> owners;
    const auto view_of = [&](std::vector<float> values) {
      const std::vector<float>& kept = owners.emplace_back(std::move(values));
      return std::string_view(reinterpret_cast<const char*>(kept.data()),
                              kept.size() * sizeof(float));
    };
    const bool has_floats =
        std::ranges::any_of(parts, [](const Part& part) { return part.stripe->rows.has_floats; });
    std::vector<formats::ShardView> stripes;
    for (const Part& part : parts) {
      formats::ShardView& rows = stripes.emplace_back(part.stripe->rows);
      if (rows.has_floats != has_floats || !plan_.training.text_columns.empty()) {
        rows.values = view_of(expand_features(part));
        rows.features = static_cast<std::uint32_t>(rows.values.size() / sizeof(float) / rows.rows);
        rows.has_floats = true;
      }
      if (!class_factors.empty()) {
        std::vector<float> weights(rows.rows);
        for (std::size_t row = 0; row < rows.rows; ++row) {
          weights[row] =
              stored_weight(section_value(rows.weights, row, 1.0F) *
                            class_factors[section_value<std::uint16_t>(rows.labels, row)]);
        }
        rows.weights = view_of(std::move(weights));
      }
    }
    return store_joined_shard(merge_by_rank(parts, stripes));
  }

  /// Replaces the counts of the sample in warnings, and adds the warnings that it has missed.
  void report_exact_counts(const Stripes& stripes) {
    table::Schema& schema = plan_.schema;
    const auto find = [&](std::string_view code, const std::string& column) {
      return std::ranges::find_if(schema.warnings, [&](const Diagnostic& warning) {
        return warning.code == code && warning.column == column;
      });
    };
    if (const auto warning = find("missing_labels", schema.columns[schema.targets.front()].name);
        warning != schema.warnings.end()) {
      warning->message = table::missing_labels_message(schema, stripes.unlabelled);
    }
    std::erase_if(schema.warnings, [&](const Diagnostic& warning) {
      return warning.code == "invalid_values" && !stripes.invalid.contains(warning.column);
    });
    for (const table::ColumnSummary& column : schema.columns) {
      if (const auto cells = stripes.invalid.find(column.name); cells != stripes.invalid.end()) {
        const auto known = find("invalid_values", column.name);
        (known != schema.warnings.end() ? *known : schema.warnings.emplace_back()) =
            table::invalid_values_warning(column, cells->second.rows, cells->second.first);
      }
    }
  }

  void report_outliers(const InvalidCells& outliers) {
    if (outliers.rows == 0) {
      return;
    }
    std::uint64_t rows = outliers.rows;
    for (const Blob& shard : validation_) {
      rows += formats::view_shard(*shard.bytes).rows;
    }
    Diagnostics& warnings = plan_.schema.warnings;
    std::erase_if(warnings,
                  [](const Diagnostic& warning) { return warning.code == "validation_outliers"; });
    warnings.push_back({.code = "validation_outliers",
                        .message = outliers_message(outliers.rows, rows, outliers.first, true)});
    training().table.outliers_removed = true;
  }

  /// Regression targets and embeddings are always standardized, and other features only on request.
  void standardize() {
    ml::Standardization moments;
    if (plan_.join.standardizes_features) {
      moments = full_standardization(training_);
    } else if (plan_.training.labels.empty()) {
      moments = target_standardization(training_);
    }
    if (plan_.join.has_robust_targets) {
      use_robust_target_scale(moments, training_);
    }
    if (const std::size_t width = plan_.join.embedding_width; width > 0) {
      std::vector<ml::Shard> shards;
      for (const Blob& shard : training_) {
        shards.push_back(formats::decode_shard(*shard.bytes));
      }
      standardize_embeddings(moments,
                             shards,
                             shards.front().features - plan_.training.text_columns.size() * width,
                             width);
    }
    if (RoundsPlan* const rounds = plan_.specification.rounds()) {
      rounds->rule.standardization = std::move(moments);
      return;
    }
    for (ml::LearnerPtr& candidate : plan_.specification.ensemble()->portfolio.candidates) {
      candidate = candidate->with_moments(moments);
    }
  }

  /// The default tolerance of gradient descent was tuned on small unscaled integers. On other data
  /// it mistakes the slow start for convergence.
  void relax_convergence_test() {
    const auto has_floats = [](const Blob& shard) {
      return formats::view_shard(*shard.bytes).has_floats;
    };
    if (options_.shards_by_file() && !options_.given.contains("min-loss-change") &&
        (options_.standardize || std::ranges::any_of(training_, has_floats))) {
      plan_.specification.rounds()->rule.min_loss_change = 0;
    }
  }

  TablePlan plan_;
  const TrainingOptions& options_;
  const EmbeddingOf& embedding_of_;
  std::vector<Blob> training_;
  std::vector<Blob> validation_;
};

}  // namespace

TrainingJob join_partitions(EncodedTable encoded,
                            const TrainingOptions& options,
                            const EmbeddingOf& embedding_of) {
  Join join(std::move(encoded.plan), options, embedding_of);
  join.add_training_table(Stripes(encoded.training));
  if (!encoded.validation.empty()) {
    join.add_validation_table(Stripes(encoded.validation));
  }
  TrainingJob job = join.finish();
  for (const Blob& sums : encoded.cell_sums) {
    job.specification.ensemble()->cell_sums.push_back(job.blobs.emplace_back(sums).ref);
  }
  return job;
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

}  // namespace gradmill::pipeline
