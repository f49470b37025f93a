#include "pipeline/workflow/table_workflow.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "base/freed_memory.h"
#include "pipeline/encode/partition_encoding.h"
#include "pipeline/split/split.h"
#include "pipeline/workflow/cross_stages.h"
#include "table/read/read_table.h"

namespace gradmill::table {

/// Omits what planning derives from the other options.
auto as_tuple(MaybeConst<SchemaOptions> auto& options) {
  return std::tie(options.label,
                  options.trailing_targets,
                  options.expected_features,
                  options.expected_others,
                  options.ignored,
                  options.types,
                  options.task,
                  options.weight,
                  options.group,
                  options.time,
                  options.date_format);
}

}  // namespace gradmill::table

namespace gradmill::pipeline {
namespace {

/// The attachments of a task on a partition are its chunks, followed by the plan for encoding.
struct PartitionRequest {
  Partition partition{};
  PartitionSlice slice{};
  bool is_validation = false;
  table::ReadOptions reading{};
  table::SchemaOptions columns{};
  ProfileOptions profile{};
  bool weighs_classes = false;
  ml::CrossPlan crosses{};
};

/// The attachments are the profiles of the training table, and then those of the validation table.
struct PlanRequest {
  OptionValues options{};
  Precedent precedent{};
  table::SchemaOptions columns{};
  TableFacts facts{};
  DataLimits limits{};
  std::uint64_t training_profiles = 0;
  /// How the tables were profiled. Unset if that was their second time.
  std::optional<std::vector<ProfileOptions>> revisable{};
};

auto as_tuple(MaybeConst<PartitionRequest> auto& request) {
  return std::tie(request.partition,
                  request.slice,
                  request.is_validation,
                  request.reading,
                  request.columns,
                  request.profile,
                  request.weighs_classes,
                  request.crosses);
}
auto as_tuple(MaybeConst<PlanRequest> auto& request) {
  return std::tie(request.options,
                  request.precedent,
                  request.columns,
                  request.facts,
                  request.limits,
                  request.training_profiles,
                  request.revisable);
}

/// Views the output of the plan stage.
struct PlanResponse {
  explicit PlanResponse(const Blob& output) {
    BinaryReader reader{stage_result(output)};
    reader.read(revised);
    plan = reader.rest;
  }

  std::vector<ProfileOptions> revised;  ///< If there are any, planning needs new profiles.
  std::string_view plan;                ///< See TablePlan::encode().
};

std::string profile_stage(const job::StageInput& input) {
  const auto request = decode_binary<PartitionRequest>(input.request);
  emit_part(input,
            profile_partition(
                read_partition(request.partition, request.reading, input.attachments, input.stop),
                request.partition.first_row,
                request.columns,
                request.profile));
  return "";
}

std::string plan_stage(const job::StageInput& input) {
  const auto request = decode_binary<PlanRequest>(input.request);
  BinaryReader::require(request.training_profiles <= input.attachments.size() &&
                        !request.facts.files.training.empty());
  std::vector<std::string_view> profiles;
  for (const Blob& profile : input.attachments) {
    profiles.push_back(*profile.bytes);
  }
  const std::span<const std::string_view> all = profiles;
  TableProfile training(all.first(request.training_profiles), request.columns);
  TableProfile validation(all.subspan(request.training_profiles), request.columns);
  if (const auto& used = request.revisable) {
    BinaryReader::require(used->size() == 2);
    std::vector<ProfileOptions> revised = {training.revise(used->front(), request.columns),
                                           validation.revise(used->back(), request.columns)};
    revised.back().counted.clear();  // Only the training table has a vocabulary.
    revised.back().separators.clear();
    if (revised != *used) {
      return encode_binary(revised);
    }
  }
  TrainingOptions options = parse_training_options(request.options, request.precedent);
  options.columns = request.columns;
  options.feature_bytes_max = request.limits.feature_bytes;
  options.slots = request.limits.slots;
  options.stop = input.stop;
  const bool has_validation = !request.facts.files.validation.empty();
  return encode_binary(std::vector<ProfileOptions>()) +
         plan_table(training, has_validation ? &validation : nullptr, request.facts, options)
             .encode();
}

/// The parts of its payloads are the stripes, followed by the counts of cells.
std::string encode_stage(const job::StageInput& input) {
  const auto request = decode_binary<PartitionRequest>(input.request);
  BinaryReader::require(!input.attachments.empty());
  PartitionEncoding encoding = encode_partition(
      read_partition(request.partition, request.reading, input.attachments, input.stop).table,
      request.slice,
      TablePlan::decode_rule(PlanResponse(input.attachments.back()).plan, request.is_validation),
      request.weighs_classes,
      input.stop);
  std::vector<std::string> counts = count_cells(request.crosses, encoding.stripes);
  for (std::vector<std::string>* const parts : {&encoding.stripes, &counts}) {
    if (!parts->empty()) {
      input.emit(pack_payload(std::move(*parts)));
    }
  }
  return std::move(encoding.summary);
}

class TableWorkflow {
 public:
  TableWorkflow(const TableSource& source, StageRunner& runner) : source_(source), runner_(runner) {
    if (manifest_.has_appended_weights) {
      request_.columns.weight = kAppendedWeightColumn;
    }
  }

  /// Returns the output of the plan stage.
  Blob plan() {
    request_.facts.training_notes = add_table(training_, source_.options.reading);
    request_.training_profiles = training_.partitions.size();
    if (!manifest_.files.validation.empty()) {
      request_.facts.validation_notes = add_table(validation_, validation_reading());
    }
    request_.revisable = {training_.how, validation_.how};
    Blob planned = run_planning();
    const std::vector<ProfileOptions> revised = PlanResponse(planned).revised;
    if (revised.empty()) {
      return planned;
    }
    for (Input* const table : {&training_, &validation_}) {
      if (const ProfileOptions& how = revised.at(table == &training_ ? 0 : 1); how != table->how) {
        table->how = how;
        profile(*table);
      }
    }
    request_.revisable.reset();
    return run_planning();
  }

  EncodedTable encode(const Blob& planned) {
    EncodedTable encoded = {TablePlan::decode(PlanResponse(planned).plan)};
    std::vector<StageCall> calls;
    add_encoding_calls(training_, encoded.plan, planned.ref, calls);
    const std::size_t of_training = calls.size();
    add_encoding_calls(validation_, encoded.plan, planned.ref, calls);
    std::vector<std::vector<Blob>> counts;
    for (StageOutput& output : runner_.run(std::move(calls))) {
      const Blob summary = runner_.load(output.result);
      const std::size_t stripes = EncodedPartition(stage_result(summary)).shards.size();
      BinaryReader::require(stripes <= output.parts.size());
      if (counts.size() < of_training) {
        counts.emplace_back(output.parts.begin() + static_cast<std::ptrdiff_t>(stripes),
                            output.parts.end());
      }
      output.parts.resize(stripes);
      (encoded.training.size() < of_training ? encoded.training : encoded.validation)
          .push_back({summary, std::move(output.parts)});
    }
    encoded.cell_sums = merge_cells(encoded.plan.crosses, counts, rows_, runner_);
    return encoded;
  }

 private:
  /// The training or the validation table.
  struct Input {
    const std::vector<std::string>& paths;
    const std::optional<PartitionedTable>& parsed;
    table::ReadOptions reading{};
    std::vector<Partition> partitions{};
    ProfileOptions how{};
    std::vector<Blob> profiles{};
  };

  [[nodiscard]] StageCall call(const char* stage,
                               const Input& table,
                               PartitionSlice slice,
                               const ml::CrossPlan& crosses = {}) const {
    const Partition& partition = table.partitions[slice.partition];
    const PartitionRequest request = {partition,
                                      slice,
                                      &table == &validation_,
                                      table.reading,
                                      request_.columns,
                                      table.how,
                                      !source_.options.class_weights.empty(),
                                      crosses};
    return {job::stage_input(stage, encode_binary(request), partition.chunks()), partition.rows()};
  }

  void add_encoding_calls(const Input& table,
                          const TablePlan& plan,
                          const BlobRef& planned,
                          std::vector<StageCall>& calls) const {
    for (std::size_t n = 0; n < table.partitions.size(); ++n) {
      // A task may produce twice the values that it reads, or twice the bytes of a partition.
      const std::uint64_t rows = table.partitions[n].rows();
      const std::uint64_t values_max =
          std::max(2 * rows * plan.schema.columns.size(), manifest_.partition_bytes / 2);
      const std::uint64_t slices = 1 + rows * plan.features / (values_max + 1);
      for (std::uint64_t slice = 0; slice < slices; ++slice) {
        calls
            .emplace_back(call("encode",
                               table,
                               {n, slice, slices},
                               &table == &training_ ? plan.crosses : ml::CrossPlan()))
            .input.attachments.push_back({planned, nullptr});
      }
    }
  }

  PartitionedTable split(const Input& table) {
    if (table.parsed) {
      return *table.parsed;
    }
    if (has_ranges(table.paths, manifest_, kPartitionsOfLargeTable, runner_.loader())) {
      if (auto ranges = split_into_ranges(table.paths, manifest_, table.reading, runner_)) {
        return *std::move(ranges);
      }
    }
    return decode_binary<PartitionedTable>(runner_.once([&] {
      return encode_binary(split_rows(table::read_table(table.paths, table.reading, source_.files),
                                      table.paths,
                                      manifest_.partition_bytes,
                                      std::bind_front(&StageRunner::keep, &runner_)));
    }));
  }

  /// Splits and profiles a table, and returns the notes of the split.
  Diagnostics add_table(Input& table, table::ReadOptions reading) {
    table.reading = std::move(reading);
    table.reading.stop = source_.options.stop;
    PartitionedTable parts = split(table);
    rows_ += parts.rows;
    const double rate = sample_rate_of(parts, manifest_.partition_bytes);
    table.how = {rate, rate, manifest_.files.training.size() + manifest_.files.validation.size()};
    table.partitions = std::move(parts.partitions);
    profile(table);
    return std::move(parts.notes);
  }

  void profile(Input& table) {
    std::vector<StageCall> calls;
    calls.reserve(table.partitions.size());
    for (std::size_t n = 0; n < table.partitions.size(); ++n) {
      calls.push_back(call("profile", table, {n}));
    }
    table.profiles.clear();
    std::ranges::transform(
        runner_.run(std::move(calls)), std::back_inserter(table.profiles), &StageOutput::only_part);
  }

  [[nodiscard]] table::ReadOptions validation_reading() {
    if (validation_.parsed) {
      return {};
    }
    const Blob first = runner_.load_part(training_.profiles.front());
    return table::options_like(TableProfile(std::array{*first.bytes}, request_.columns).sample(),
                               training_.reading);
  }

  Blob run_planning() {
    std::vector<Blob> profiles = training_.profiles;
    profiles.insert(profiles.end(), validation_.profiles.begin(), validation_.profiles.end());
    const StageCall planning = {job::stage_input("plan", encode_binary(request_), profiles), rows_};
    return runner_.load(runner_.run({planning}).front().result);
  }

  const TableSource& source_;
  const Manifest& manifest_ = source_.manifest;
  StageRunner& runner_;
  Input training_ = {manifest_.files.training, manifest_.parsed_training};
  Input validation_ = {manifest_.files.validation, manifest_.parsed_validation};
  PlanRequest request_ = {
      source_.options.values,
      source_.options.precedent,
      source_.options.columns,
      {manifest_.files, manifest_.has_appended_weights, source_.embedding_width, source_.backbone},
      manifest_.limits};
  std::uint64_t rows_ = 0;
};

}  // namespace

void register_table_stages() {
  job::register_stage("profile", reporting_errors<profile_stage>);
  job::register_stage("plan", reporting_errors<plan_stage>);
  job::register_stage("encode", reporting_errors<encode_stage>);
  register_split_stages();
  register_cross_stages();
  register_join_stages();
}

EncodedTable encode_table(const TableSource& source, StageRunner& runner) {
  TableWorkflow workflow(source, runner);
  return workflow.encode(workflow.plan());
}

TablePlan preview_plan(const TableSource& source, StageRunner& runner) {
  return TablePlan::decode(PlanResponse(TableWorkflow(source, runner).plan()).plan);
}

TrainingJob make_table_job(const TableSource& source, StageRunner& runner) {
  EncodedTable encoded = encode_table(source, runner);
  release_freed_memory();
  TrainingJob job = join_partitions(std::move(encoded), source.options, runner);
  finish_job(job, source.options);
  return job;
}

void add_parsed_tables(DataSet data,
                       const std::function<BlobRef(std::string)>& keep,
                       Manifest& manifest) {
  manifest.files = std::move(data.files);
  manifest.has_appended_weights = data.has_appended_weights;
  manifest.parsed_training =
      split_rows(data.training, manifest.files.training, manifest.partition_bytes, keep);
  if (data.validation) {
    manifest.parsed_validation =
        split_rows(*data.validation, manifest.files.validation, manifest.partition_bytes, keep);
  }
}

}  // namespace gradmill::pipeline
