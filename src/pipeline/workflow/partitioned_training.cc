#include "pipeline/workflow/partitioned_training.h"

#include <algorithm>
#include <bitset>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "base/freed_memory.h"
#include "base/stop.h"
#include "pipeline/encode/stored_shards.h"
#include "pipeline/encode/table_encoding.h"
#include "pipeline/plan/learners.h"
#include "pipeline/plan/plan_notes.h"
#include "pipeline/plan/sample_weights.h"
#include "pipeline/split/sample_plan.h"
#include "pipeline/split/split.h"
#include "protocol/specification_codec.h"
#include "table/profile/diagnostics.h"

namespace gradmill::pipeline {
namespace {

/// The attachments of a task on a partition are its chunks, followed by the plan for encoding.
struct PartitionRequest {
  Partition partition{};
  table::ReadOptions reading{};
  OptionValues options{};
  ProfileOptions profile{};
  bool is_validation = false;
};

/// The attachments are the profiles of the training table, and then those of the validation table.
struct PlanRequest {
  OptionValues options{};
  DataFiles files{};
  DataLimits limits{};
  std::uint64_t training_profiles = 0;
  Diagnostics notes{};
  bool may_recount = true;
};

struct PlanResponse {
  std::optional<SamplePlan> plan{};
  std::vector<std::string> columns_to_count{};  ///< If there are any, planning needs new profiles.
};

auto as_tuple(MaybeConst<PartitionRequest> auto& request) {
  return std::tie(
      request.partition, request.reading, request.options, request.profile, request.is_validation);
}
auto as_tuple(MaybeConst<PlanRequest> auto& request) {
  return std::tie(request.options,
                  request.files.training,
                  request.files.validation,
                  request.files.ignored,
                  request.limits,
                  request.training_profiles,
                  request.notes,
                  request.may_recount);
}
auto as_tuple(MaybeConst<PlanResponse> auto& response) {
  return std::tie(response.plan, response.columns_to_count);
}

PlanResponse decode_plan_response(const Blob& output) {
  return decode_binary<PlanResponse>(stage_result(output));
}

std::string profile_stage(const job::StageInput& input) {
  const auto request = decode_binary<PartitionRequest>(input.request);
  return profile_partition(
      read_partition(request.partition, request.reading, input.attachments, input.stop),
      parse_training_options(request.options).columns,
      request.profile);
}

std::string plan_stage(const job::StageInput& input) {
  const auto request = decode_binary<PlanRequest>(input.request);
  BinaryReader::require(request.training_profiles <= input.attachments.size() &&
                        !request.files.training.empty());
  TrainingOptions options = parse_training_options(request.options);
  options.feature_bytes_max = request.limits.feature_bytes;
  options.slots = request.limits.slots;
  options.stop = input.stop;
  std::vector<std::string_view> profiles;
  std::ranges::transform(input.attachments, std::back_inserter(profiles), stage_result);
  const std::span<const std::string_view> all = profiles;
  TableProfile training(all.first(request.training_profiles), options.columns);
  if (const auto columns = training.columns_to_count(); request.may_recount && !columns.empty()) {
    return encode_binary(PlanResponse{.columns_to_count = columns});
  }
  const TableProfile validation(all.subspan(request.training_profiles), options.columns);
  return encode_binary(
      PlanResponse{plan_from_samples(training,
                                     request.files.validation.empty() ? nullptr : &validation,
                                     request.files,
                                     options,
                                     request.notes)});
}

std::string encode_stage(const job::StageInput& input) {
  const auto request = decode_binary<PartitionRequest>(input.request);
  BinaryReader::require(!input.attachments.empty());
  const SamplePlan plan = decode_plan_response(input.attachments.back()).plan.value();
  return encode_partition(
      read_partition(request.partition, request.reading, input.attachments, input.stop),
      request.is_validation ? plan.validation : plan.training,
      input.stop);
}

/// Returns the rate that samples 65,536 rows, or fewer if they are long, with default partitions.
double sample_rate_of(const PartitionedTable& table, std::uint64_t partition_bytes) {
  constexpr double kRowsMin = 1000;
  constexpr double kRowBytesMin = 128;
  const auto rows = static_cast<double>(table.rows);
  return std::max(kRowsMin / rows,
                  static_cast<double>(partition_bytes) /
                      std::max(kRowBytesMin * rows, static_cast<double>(table.bytes)));
}

/// Replaces the warnings that count rows of the sample.
void report_exact_counts(const Stripes& stripes,
                         const std::vector<std::string>& labels,
                         table::Schema& schema) {
  std::erase_if(schema.warnings, [](const Diagnostic& warning) {
    return warning.code == "rare_classes" || warning.code == "invalid_values";
  });
  for (Diagnostic& warning : schema.warnings) {
    if (warning.code == "missing_labels" && !warning.column.empty()) {
      warning.message = fmt::format("skipping {} of {} rows with a missing{} label",
                                    stripes.unlabelled,
                                    schema.rows,
                                    schema.has_classes() ? "" : " or non-numeric");
    }
  }
  for (const auto& [column, cells] : stripes.invalid) {
    schema.warnings.push_back(
        {.code = "invalid_values",
         .column = column,
         .message = fmt::format("column {} has invalid numbers or dates in {} of its rows, first "
                                "{}; they are treated as missing",
                                formats::in_quotes(column),
                                cells.rows,
                                cells.first),
         .remedy = {"as", join_list({column + "=category"}), "to keep them, use {}"}});
  }
  const std::vector<double> rows = class_totals(stripes, labels.size(), /*is_weighted=*/false);
  std::map<std::string_view, double> by_label;
  for (std::size_t n = 0; n < labels.size(); ++n) {
    by_label[labels[n]] = rows[n];
  }
  for (auto* const list :
       {&schema.classes, &schema.columns[schema.targets.front()].most_frequent}) {
    for (auto& [label, count] : *list) {
      count = by_label.contains(label) ? static_cast<std::uint64_t>(by_label[label]) : count;
    }
  }
  table::warn_about_rare_classes(schema);
}

void check_folds_have_rows(const Stripes& stripes, std::uint32_t folds) {
  std::bitset<UINT8_MAX + 1> used;
  for (const auto& [shard, parts] : stripes.by_shard) {
    for (const formats::ShardView& part : parts) {
      for (std::size_t row = 0; row < part.blocks.size() && used.count() < folds; ++row) {
        used.set(static_cast<std::uint8_t>(part.blocks[row]) % folds);
      }
    }
  }
  if (used.count() < folds) {
    throw invalid_option("members",
                         fmt::format("the table has too few usable rows for {} folds", folds));
  }
}

class PartitionedTraining {
 public:
  PartitionedTraining(const Manifest& manifest, const TrainingOptions& options, StageRunner& runner)
      : manifest_(manifest), options_(options), runner_(runner) {}

  std::optional<TrainingJob> prepare() {
    if (!profile(options_.reading, /*is_validation=*/false)) {
      return std::nullopt;
    }
    const std::size_t training = partitions_.size();
    if (!manifest_.files.validation.empty() &&
        !profile(validation_options(), /*is_validation=*/true)) {
      return std::nullopt;
    }
    const BlobRef planned = run_planning(training);
    const std::optional<SamplePlan> plan = decode_plan_response(runner_.load(planned)).plan;
    if (!plan) {
      return std::nullopt;
    }
    std::vector<StageCall> calls;
    for (const PartitionRequest& partition : partitions_) {
      calls.emplace_back(call("encode", partition)).input.attachments.push_back({planned, nullptr});
    }
    std::vector<Blob> encoded;
    std::ranges::transform(
        runner_.run(std::move(calls)), std::back_inserter(encoded), runner_.loader());
    release_freed_memory();
    return join(*plan, std::span(encoded).first(training), std::span(encoded).subspan(training));
  }

 private:
  static StageCall call(const char* stage, const PartitionRequest& request) {
    return {job::stage_input(stage, encode_binary(request), request.partition.chunks()),
            request.partition.rows()};
  }

  /// Splits and profiles a table. Returns false if it cannot be split.
  bool profile(const table::ReadOptions& reading, bool is_validation) {
    const DataFiles& files = manifest_.files;
    const std::optional<PartitionedTable> split =
        is_validation ? split_files(files.validation, manifest_, reading, 0, runner_)
                      : split_files(files.training,
                                    manifest_,
                                    reading,
                                    kPartitionsOfLargeTable * manifest_.partition_bytes,
                                    runner_);
    if (!split) {
      return false;
    }
    rows_ += split->rows;
    std::ranges::copy(split->notes, std::back_inserter(notes_));
    const ProfileOptions how = {sample_rate_of(*split, manifest_.partition_bytes),
                                files.training.size() + files.validation.size()};
    std::vector<StageCall> calls;
    for (const Partition& partition : split->partitions) {
      partitions_.push_back({partition, reading, options_.values, how, is_validation});
      calls.push_back(call("profile", partitions_.back()));
    }
    for (const BlobRef& output : runner_.run(std::move(calls))) {
      profiles_.push_back({output, nullptr});
    }
    return true;
  }

  /// Runs the plan stage. If it lacks value counts, the `training` partitions are profiled again.
  BlobRef run_planning(std::size_t training) {
    PlanRequest request = {options_.values, manifest_.files, manifest_.limits, training, notes_};
    const auto run = [&] {
      return runner_.run({{job::stage_input("plan", encode_binary(request), profiles_), rows_}})
          .front();
    };
    const BlobRef planned = run();
    const std::vector<std::string> columns =
        decode_plan_response(runner_.load(planned)).columns_to_count;
    if (columns.empty()) {
      return planned;
    }
    std::vector<StageCall> calls;
    for (PartitionRequest& partition : std::span(partitions_).first(training)) {
      partition.profile.counted = columns;
      calls.push_back(call("profile", partition));
    }
    const std::vector<BlobRef> outputs = runner_.run(std::move(calls));
    for (std::size_t n = 0; n < training; ++n) {
      profiles_[n].ref = outputs[n];
    }
    request.may_recount = false;
    return run();
  }

  [[nodiscard]] table::ReadOptions validation_options() {
    const Blob first = runner_.load(profiles_.front().ref);
    return table::options_like(
        TableProfile(std::array{stage_result(first)}, options_.columns).sample(), options_.reading);
  }

  [[nodiscard]] TrainingJob join(const SamplePlan& plan,
                                 std::span<const Blob> training,
                                 std::span<const Blob> validation) const {
    TrainingJob job = {
        decode_specification(plan.specification), {}, table::decode_schema(plan.schema)};
    auto& ensemble = std::get<EnsemblePlan>(job.specification.plan);
    const std::vector<std::string>& labels = plan.training.labels;
    Stripes stripes;
    for (const Blob& partition : training) {
      stripes.add(stage_result(partition));
    }
    check_folds_have_rows(stripes, ensemble.portfolio.folds());
    report_exact_counts(stripes, labels, job.schema);
    std::vector<double> factors;
    if (!options_.class_weights.empty()) {
      factors = class_factors(labels,
                              options_.class_weights,
                              class_totals(stripes, labels.size(), /*is_weighted=*/true));
      ensemble.class_weights = ensemble.has_sample_weights ? factors : std::vector<double>();
    }
    job.specification.shards.clear();
    for (const auto& [shard, parts] : stripes.by_shard) {
      throw_if_stopped(options_.stop);
      job.specification.shards.push_back(job.blobs.emplace_back(join_stripes(parts, factors)).ref);
    }
    if (labels.empty()) {
      // The plan has only the moments of its sample.
      set_standardization(ensemble.portfolio, target_standardization(job.blobs));
    }
    stripes = {};
    for (const Blob& partition : validation) {
      stripes.add(stage_result(partition));
    }
    for (const formats::ShardView& part : stripes.by_shard[0]) {
      ensemble.validation.push_back(job.blobs.emplace_back(join_stripes({part}, {})).ref);
    }
    finish_job(job, options_);
    return job;
  }

  const Manifest& manifest_;
  const TrainingOptions& options_;
  StageRunner& runner_;
  std::vector<PartitionRequest> partitions_;
  std::vector<Blob> profiles_;  // Without bytes.
  Diagnostics notes_;
  std::uint64_t rows_ = 0;
};

bool options_allow_partitions(const TrainingOptions& options) {
  return options.uses_default_recipe() && options.backbone.empty() && options.target_count == 0;
}

/// Explains why a table was not read in partitions. Returns nothing for a small table.
std::string reason_for_reading_whole(const Manifest& manifest,
                                     const TrainingOptions& options,
                                     const BlobLoader& load) {
  const std::uint64_t bytes_min = kPartitionsOfLargeTable * manifest.partition_bytes;
  if (!can_split(manifest.files.training, manifest.contents, bytes_min, load)) {
    return total_file_bytes(manifest.files.training, manifest.contents) < bytes_min
               ? ""
               : "its files are not all CSV or all Parquet";
  }
  if (!options_allow_partitions(options)) {
    return "the job does not train a new model by the default recipe";
  }
  return can_split(manifest.files.validation, manifest.contents, 0, load)
             ? "at most 5 % of the training or validation rows have a label"
             : "the validation data is not in CSV or Parquet files";
}

}  // namespace

void register_training_stages() {
  job::register_stage("profile", reporting_errors<profile_stage>);
  job::register_stage("plan", reporting_errors<plan_stage>);
  job::register_stage("encode", reporting_errors<encode_stage>);
}

TrainingJob plan_and_encode_partitions(const Manifest& manifest,
                                       const TrainingOptions& options,
                                       StageRunner& runner,
                                       const std::function<TrainingJob()>& read_whole) {
  if (options_allow_partitions(options)) {
    register_training_stages();
    if (std::optional<TrainingJob> job = PartitionedTraining(manifest, options, runner).prepare()) {
      return *std::move(job);
    }
  }
  const std::string reason = reason_for_reading_whole(manifest, options, runner.loader());
  TrainingJob job = read_whole();
  if (!reason.empty()) {
    job.schema.notes.push_back({.code = "not_partitioned",
                                .message = "one process reads the whole table, because " + reason});
  }
  return job;
}

}  // namespace gradmill::pipeline
