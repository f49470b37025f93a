#include "pipeline/encode/join.h"

#include <algorithm>
#include <bitset>
#include <cmath>
#include <deque>
#include <numeric>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/stop.h"
#include "model/evaluation/trained_model.h"
#include "pipeline/encode/partition_encoding.h"
#include "pipeline/encode/shard_stages.h"
#include "pipeline/plan/head_recipe.h"
#include "pipeline/plan/metric_choice.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/plan_notes.h"
#include "pipeline/plan/sample_weights.h"
#include "protocol/specification_check.h"
#include "table/profile/diagnostics.h"

namespace gradmill::pipeline {
namespace {

/// A stripe, and the partition that it belongs to.
struct Part {
  const EncodedPartition* partition;
  Blob stripe;
};

/// The encoded partitions of one table.
struct Stripes {
  explicit Stripes(std::span<const EncodedPart> outputs) {
    for (const EncodedPart& output : outputs) {
      const EncodedPartition& partition = partitions.emplace_back(stage_result(output.summary));
      unlabelled += partition.unlabelled;
      outliers = {outliers.rows + partition.outliers.rows,
                  (outliers.rows > 0 ? outliers : partition.outliers).first};
      for (const auto& [column, cells] : partition.invalid) {
        invalid.try_emplace(column, InvalidCells{0, cells.first}).first->second.rows += cells.rows;
      }
      BinaryReader::require(partition.shards.size() == output.stripes.size());
      for (std::size_t n = 0; n < output.stripes.size(); ++n) {
        by_shard[partition.shards[n]].push_back({&partition, output.stripes[n]});
      }
    }
  }

  std::deque<EncodedPartition> partitions;
  std::map<std::uint32_t, std::vector<Part>> by_shard;
  std::uint64_t unlabelled = 0;
  std::map<std::string, InvalidCells> invalid;
  InvalidCells outliers;
};

/// The shards of one task.
struct ShardGroup {
  bool is_training = false;
  JoinRequest request{};
  std::vector<Part> parts{};
  std::uint64_t bytes = 0;  ///< Of the parts.
  JoinedShards joined{};
  std::vector<Blob> shards{};

  [[nodiscard]] std::vector<Blob> stripes() const {
    std::vector<Blob> blobs;
    std::ranges::transform(parts, std::back_inserter(blobs), &Part::stripe);
    return blobs;
  }
};

void add_vector(std::vector<double>& sums, const std::vector<double>& values) {
  sums.resize(sums.empty() ? values.size() : sums.size());
  BinaryReader::require(sums.size() == values.size());
  std::ranges::transform(sums, values, sums.begin(), std::plus());
}

class Join {
 public:
  /// The arguments must outlive this object. `embedding_of` may be empty.
  Join(EncodedTable& encoded,
       const TrainingOptions& options,
       StageRunner& runner,
       const EmbeddingOf& embedding_of)
      : plan_(encoded.plan),
        options_(options),
        runner_(runner),
        embedding_of_(embedding_of),
        of_training_(encoded.training),
        of_validation_(encoded.validation),
        has_validation_table_(!encoded.validation.empty()) {}

  TrainingJob run() {
    make_groups();
    embedding_of_ ? join_here() : join_in_tasks();
    recount();
    report_exact_counts(of_training_);
    report_outliers(of_training_.outliers);
    if (has_validation_table_) {
      report_validation_table();
    }
    standardize();
    set_target_means();
    relax_convergence_test();
    if (plan_.join.reports_repeats) {
      RepeatedRows repeats = repeated_rows_of({hashes_, occurrences_});
      training().table.unrepeated_rows = std::move(repeats.unrepeated);
      if (!repeats.diagnostic.message.empty()) {
        (repeats.look_copied ? plan_.schema.warnings : plan_.schema.notes)
            .push_back(std::move(repeats.diagnostic));
      }
    }
    return finish();
  }

 private:
  using Shards = std::vector<const std::vector<Part>*>;

  TrainingPlan& training() { return plan_.specification.training(); }

  [[nodiscard]] Compared compared() const {
    return has_validation_table_ ? Compared::kFeaturesAndLabels : Compared::kFeatures;
  }

  /// Regression targets and embeddings are always standardized, and other features only on request.
  [[nodiscard]] Moments moments() const {
    return plan_.join.standardizes_features ? Moments::kOfAll
           : plan_.training.labels.empty()  ? Moments::kOfTargets
                                            : Moments::kNone;
  }

  [[nodiscard]] std::uint64_t rows(bool of_training) const {
    std::uint64_t sum = 0;
    for (const ShardGroup& group : groups_) {
      sum += group.is_training == of_training
                 ? std::reduce(group.joined.rows.begin(), group.joined.rows.end())
                 : 0;
    }
    return sum;
  }

  void make_groups() {
    Shards trained;
    Shards held_out;
    for (const auto& [shard, parts] : of_training_.by_shard) {
      (shard < plan_.training.placement.training_shards ? trained : held_out).push_back(&parts);
    }
    for (const auto& [shard, parts] : of_validation_.by_shard) {
      held_out.push_back(&parts);
    }
    require_input(!trained.empty(), "the table has no usable rows");
    check_folds_have_rows();
    const bool reports_repeats = plan_.join.reports_repeats;
    add_groups(trained,
               true,
               has_validation_table_ || (reports_repeats && held_out.empty()),
               {.compared = compared(),
                .class_factors = weigh_classes(),
                .moments = moments(),
                .sampled_shards = plan_.join.has_robust_targets ? trained.size() : 0});
    add_groups(held_out, false, has_validation_table_ || reports_repeats, {.compared = compared()});
  }

  void add_groups(const Shards& shards,
                  bool is_training,
                  bool hashes_rows,
                  const JoinRequest& request) {
    constexpr std::uint64_t kGroupBytes = std::uint64_t{8} << 20U;
    for (std::size_t n = 0; n < shards.size(); ++n) {
      std::uint64_t bytes = 0;
      for (const Part& part : *shards[n]) {
        bytes += part.stripe.ref.bytes;
      }
      if (n == 0 || groups_.back().bytes + bytes > kGroupBytes) {
        groups_.push_back({is_training, request});
      }
      ShardGroup& group = groups_.back();
      group.bytes += bytes;
      group.request.stripes.push_back(shards[n]->size());
      group.request.hashed_rows.push_back(hashes_rows ? interleaved_rows(n, shards.size()) : 0);
      std::ranges::copy(*shards[n], std::back_inserter(group.parts));
    }
  }

  /// Hashing may leave a fold of a small class of rows empty.
  void check_folds_have_rows() const {
    const EnsemblePlan* const ensemble = plan_.specification.ensemble();
    if (ensemble == nullptr || !plan_.training.placement.hashed) {
      return;
    }
    const std::uint32_t folds = ensemble->portfolio.folds();
    std::bitset<UINT8_MAX + 1> used;
    for (const EncodedPartition& partition : of_training_.partitions) {
      for (const std::uint8_t block : partition.blocks) {
        used.set(block % folds);
      }
    }
    if (used.count() < folds) {
      throw invalid_option("members",
                           fmt::format("the table has too few usable rows for {} folds", folds));
    }
  }

  /// Returns the factor of each class in the weights of the training rows, or nothing.
  std::vector<double> weigh_classes() {
    if (options_.class_weights.empty()) {
      return {};
    }
    std::vector<double> totals(plan_.training.labels.size());
    for (const EncodedPartition& partition : of_training_.partitions) {
      for (const auto& [label, weight] : partition.class_weights) {
        totals.at(label) += weight;
      }
    }
    std::vector<double> factors =
        class_factors(plan_.training.labels, options_.class_weights, totals);
    if (training().has_sample_weights) {
      training().class_weights = factors;
    }
    return factors;
  }

  /// Returns a task's size in the rows of a typical table.
  [[nodiscard]] static std::uint64_t size_of(const ShardGroup& group) {
    return 1 + group.bytes / 64;
  }

  void join_in_tasks() {
    std::vector<StageCall> calls;
    calls.reserve(groups_.size());
    for (const ShardGroup& group : groups_) {
      calls.push_back({job::stage_input("join", encode_binary(group.request), group.stripes()),
                       size_of(group)});
    }
    for (auto group = groups_.begin(); StageOutput& output : runner_.run(std::move(calls))) {
      group->joined = decode_joined_shards(stage_result(runner_.load(output.result)));
      group->shards = std::move(output.parts);
      BinaryReader::require(group->shards.size() == group->request.stripes.size() &&
                            group->shards.size() == group->joined.rows.size());
      ++group;
    }
  }

  void join_here() {
    for (ShardGroup& group : groups_) {
      const auto embedding = [&](std::size_t attachment, float text) {
        const std::vector<std::string_view>& texts = group.parts[attachment].partition->texts;
        BinaryReader::require(text >= 0 && text < static_cast<float>(texts.size()));
        return embedding_of_(texts[static_cast<std::size_t>(text)]);
      };
      std::vector<Blob> stripes = group.stripes();
      std::ranges::transform(
          stripes, stripes.begin(), std::bind_front(&StageRunner::load_part, &runner_));
      const auto keep = [&](const Payload& shard) { group.shards.push_back(shard.blob); };
      group.joined = join_shards(group.request,
                                 {"", stripes, 1, options_.stop, keep},
                                 {plan_.training.text_columns.size(), embedding});
    }
  }

  /// Sets `hashes_` to those of the training shards, followed by those of the others.
  void collect_hashes() {
    for (const bool of_training : {true, false}) {
      std::vector<std::vector<std::uint64_t>> by_shard;
      for (const ShardGroup& group : groups_) {
        if (group.is_training == of_training) {
          std::ranges::copy(group.joined.hashes, std::back_inserter(by_shard));
        }
      }
      training_hashes_ = hashes_.size();
      std::ranges::copy(interleave(by_shard), std::back_inserter(hashes_));
    }
    occurrences_.resize(hashes_.size());
  }

  /// Runs the second pass, which finds the variances and the occurrences of the hashed rows.
  void recount() {
    collect_hashes();
    for (const ShardGroup& group : groups_) {
      if (group.is_training) {
        add_vector(mean_, group.joined.sums);
      }
    }
    for (const auto count = static_cast<double>(rows(true)); double& value : mean_) {
      value /= count;
    }
    const Blob hashes = make_blob(encode_binary(hashes_));
    std::vector<StageCall> calls;
    for (const ShardGroup& group : groups_) {
      const RecountRequest request = {
          group.request.moments,
          mean_,
          !hashes_.empty() && (group.is_training || !has_validation_table_),
          compared()};
      std::vector<Blob> attachments = group.shards;
      attachments.resize(attachments.size() + (request.counts_rows ? 1 : 0), hashes);
      if (request.counts_rows || request.moments != Moments::kNone) {
        calls.push_back(
            {job::stage_input("recount", encode_binary(request), std::move(attachments)),
             size_of(group)});
      }
    }
    for (const StageOutput& output : runner_.run(std::move(calls))) {
      const auto counted = decode_binary<Recount>(stage_result(runner_.load(output.result)));
      if (!counted.squares.empty()) {
        add_vector(squares_, counted.squares);
      }
      for (const auto& [index, count] : counted.occurrences) {
        BinaryReader::require(index < occurrences_.size());
        occurrences_[index] =
            static_cast<std::uint8_t>(std::min(UINT8_MAX, occurrences_[index] + count));
      }
    }
    BinaryReader::require(squares_.size() == mean_.size());
  }

  void report_validation_table() {
    report_outliers(of_validation_.outliers);
    if (of_validation_.unlabelled > 0) {
      plan_.schema.warnings.push_back(
          {.code = "missing_labels",
           .message = fmt::format("validation rows without a label: {}; these rows are excluded",
                                  of_validation_.unlabelled)});
    }
    const std::size_t split = training_hashes_;
    if (const auto [leaked, checked] = leaked_rows_of(
            {std::span(hashes_).first(split), std::span(occurrences_).first(split)},
            {std::span(hashes_).subspan(split), std::span(occurrences_).subspan(split)});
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
    TrainingJob job;
    for (const ShardGroup& group : groups_) {
      for (std::size_t n = 0; const Blob& shard : group.shards) {
        (group.is_training ? plan_.specification.shards : training().validation)
            .push_back(shard.ref);
        if (const std::uint64_t count = group.joined.rows[n++]; shard.bytes == nullptr) {
          job.stored_rows[shard.ref] = count;
        } else {
          job.blobs.push_back(shard);
        }
      }
    }
    job.specification = std::move(plan_.specification);
    job.schema = std::move(plan_.schema);
    return job;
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
    Diagnostics& warnings = plan_.schema.warnings;
    std::erase_if(warnings,
                  [](const Diagnostic& warning) { return warning.code == "validation_outliers"; });
    warnings.push_back({.code = "validation_outliers",
                        .message = outliers_message(
                            outliers.rows, outliers.rows + rows(false), outliers.first, true)});
    training().table.outliers_removed = true;
  }

  void standardize() {
    ml::Standardization moments =
        ml::standardization_from(mean_, squares_, static_cast<double>(rows(true)));
    if (this->moments() == Moments::kOfTargets) {
      moments.mean.insert(moments.mean.begin(), groups_.front().joined.features, 0);
      moments.deviation.insert(moments.deviation.begin(), groups_.front().joined.features, 1);
    }
    std::vector<std::vector<double>> targets;
    std::vector<ml::Shard> shards;
    const std::size_t width = plan_.join.embedding_width;
    for (const ShardGroup& group : groups_) {
      targets.resize(std::max(targets.size(), group.joined.sampled_targets.size()));
      for (std::size_t k = 0; const std::vector<double>& values : group.joined.sampled_targets) {
        std::ranges::copy(values, std::back_inserter(targets[k++]));
      }
      for (std::size_t n = 0; n < group.shards.size() && group.is_training && width > 0; ++n) {
        shards.push_back(formats::decode_shard(*runner_.load_part(group.shards[n]).bytes));
      }
    }
    use_robust_target_scale(moments, std::move(targets));
    if (width > 0) {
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

  /// Class weights ask for other totals, and a loss for a median or a logarithm has none. A total
  /// that one extreme target dominates would spread that value, often a typo, over all predictions.
  void set_target_means() {
    EnsemblePlan* const ensemble = plan_.specification.ensemble();
    if (ensemble == nullptr || !options_.class_weights.empty() ||
        !estimates_mean(options_.metric) ||
        std::ranges::contains(plan_.schema.warnings, "target_outlier", &Diagnostic::code)) {
      return;
    }
    std::vector<double> sums(1 + ensemble->portfolio.problem().outputs);
    for (const ShardGroup& group : groups_) {
      if (const std::vector<double>& own = group.joined.label_sums; group.is_training) {
        BinaryReader::require(own.size() <= sums.size());
        if (own.empty()) {
          return;
        }
        std::ranges::transform(own, sums, sums.begin(), std::plus());
      }
    }
    if (std::ranges::all_of(sums, [](double sum) { return std::isfinite(sum); })) {
      for (const double sum : std::span(sums).subspan(1)) {
        ensemble->target_means.push_back(sum / sums[0]);
      }
    }
  }

  /// The default tolerance of gradient descent was tuned on small unscaled integers. On other data
  /// it mistakes the slow start for convergence.
  void relax_convergence_test() {
    const auto has_floats = [](const ShardGroup& group) {
      return group.is_training && group.joined.has_floats;
    };
    if (options_.shards_by_file() && !options_.given.contains("min-loss-change") &&
        (options_.standardize || std::ranges::any_of(groups_, has_floats))) {
      plan_.specification.rounds()->rule.min_loss_change = 0;
    }
  }

  TablePlan& plan_;
  const TrainingOptions& options_;
  StageRunner& runner_;
  const EmbeddingOf& embedding_of_;
  const Stripes of_training_;
  const Stripes of_validation_;
  const bool has_validation_table_;
  std::vector<ShardGroup> groups_;  // Those of training come first.
  std::vector<double> mean_;
  std::vector<double> squares_;
  std::vector<std::uint64_t> hashes_;
  std::size_t training_hashes_ = 0;
  std::vector<std::uint8_t> occurrences_;  // Of each hash.
};

TrainingJob join_with(EncodedTable encoded,
                      const TrainingOptions& options,
                      StageRunner& runner,
                      const EmbeddingOf& embedding_of) {
  TrainingJob job = Join(encoded, options, runner, embedding_of).run();
  for (const Blob& sums : encoded.cell_sums) {
    job.specification.ensemble()->cell_sums.push_back(sums.ref);
    if (sums.bytes != nullptr) {
      job.blobs.push_back(sums);
    }
  }
  return job;
}

}  // namespace

TrainingJob join_partitions(EncodedTable encoded,
                            const TrainingOptions& options,
                            StageRunner& runner) {
  return join_with(std::move(encoded), options, runner, {});
}

TrainingJob join_partitions(EncodedTable encoded,
                            const TrainingOptions& options,
                            const EmbeddingOf& embedding_of,
                            const BlobLoader& load) {
  LocalStageRunner runner(1, options.stop, load);
  return join_with(std::move(encoded), options, runner, embedding_of);
}

void register_join_stages() {
  job::register_stage("join", reporting_errors<join_stage>);
  job::register_stage("recount", reporting_errors<recount_stage>);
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
