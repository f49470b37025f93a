#include "pipeline/workflow/partitioned_prediction.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/plain_text.h"
#include "job/prediction/prediction_kind.h"
#include "model/drift.h"
#include "model/input_counts.h"
#include "pipeline/predict/bucket_output.h"
#include "pipeline/predict/evaluation.h"
#include "pipeline/predict/prediction_writer.h"
#include "pipeline/split/split.h"
#include "protocol/file_name.h"
#include "protocol/specification_check.h"
#include "table/cell_text.h"
#include "table/read/formats/parquet_footer.h"

namespace gradmill::pipeline {

/// All but the input.
auto as_tuple(MaybeConst<PredictionSource> auto& source) {
  return std::tie(source.reading,
                  source.keep,
                  source.top,
                  source.interval,
                  source.is_parquet,
                  source.threshold,
                  source.destination);
}

namespace {

using TypedColumns = std::vector<table::ParquetColumn>;

/// Returns the position in `all` of each of `columns`, or all.size(). Equal names match in order.
std::vector<std::size_t> positions_by_name(const TypedColumns& columns, const TypedColumns& all) {
  std::vector<std::size_t> positions;
  for (const table::ParquetColumn& column : columns) {
    std::size_t at = 0;
    while (at < all.size() &&
           (all[at].name != column.name || std::ranges::contains(positions, at))) {
      ++at;
    }
    positions.push_back(at);
  }
  return positions;
}

/// The attachments are the partition's chunks, followed by the model file.
struct PredictRequest {
  PredictionSource options;
  bool labelled = false;
  Partition partition{};
};

/// Describes predicted rows, which are the task's payloads: CSV, in the chunks of a stored file.
struct PredictedRows {
  std::uint64_t rows = 0;
  std::uint64_t labelled = 0;
  std::uint64_t misclassified = 0;
  std::uint64_t errors = 0;
  std::string first_error;
  TypedColumns columns;  ///< They end with `error` only if there are errors.
  Diagnostics warnings;
  // A partition of a sorted table is no sample of it, so only the totals are tested for drift.
  InputCounts inputs;
  InputCounts::Column predictions{};

  void append(const PredictedRows& next, const std::string& path) {
    const auto common = [](const PredictedRows& part) {
      return std::span(part.columns).first(part.columns.size() - (part.errors > 0 ? 1 : 0));
    };
    const auto name = &table::ParquetColumn::name;
    BinaryReader::require(next.errors == 0 || !next.columns.empty());
    require_input(rows == 0 || next.rows == 0 ||
                      std::ranges::is_permutation(common(*this), common(next), {}, name, name),
                  path + ": its passed-through columns differ from those of the preceding files");
    const std::size_t known = columns.size();
    const std::vector<std::size_t> positions = positions_by_name(next.columns, columns);
    for (std::size_t k = 0; k < positions.size(); ++k) {
      if (positions[k] < known) {
        table::ParquetColumn& column = columns[positions[k]];
        column.types &= next.columns[k].types;
        column.arrow_type =
            column.arrow_type == next.columns[k].arrow_type ? column.arrow_type : "";
      } else {
        columns.push_back(next.columns[k]);
      }
    }
    first_error = errors == 0 ? next.first_error : first_error;
    rows += next.rows;
    labelled += next.labelled;
    misclassified += next.misclassified;
    errors += next.errors;
    std::ranges::copy(next.warnings, std::back_inserter(warnings));
    model::add_counts(inputs, next.inputs);
    std::ranges::transform(predictions, next.predictions, predictions.begin(), std::plus());
  }
};

auto as_tuple(MaybeConst<PredictRequest> auto& request) {
  return std::tie(request.options, request.labelled, request.partition);
}
auto as_tuple(MaybeConst<PredictedRows> auto& part) {
  return std::tie(part.rows,
                  part.labelled,
                  part.misclassified,
                  part.errors,
                  part.first_error,
                  part.columns,
                  part.warnings,
                  part.inputs.rows,
                  part.inputs.columns,
                  part.predictions);
}

/// The attachments are the chunks of predicted rows.
struct WriteRequest {
  TypedColumns own{};
  TypedColumns columns{};  ///< Those that fit all partitions.
  bool is_parquet = false;
  bool is_file = false;  ///< Whether the payload is a file of its own instead of chunks of one.
};

auto as_tuple(MaybeConst<WriteRequest> auto& request) {
  return std::tie(request.own, request.columns, request.is_parquet, request.is_file);
}

void emit_chunks(const job::StageInput& task, std::string_view bytes) {
  for (std::size_t at = 0; at < bytes.size(); at += kFileChunkBytesMax) {
    emit_part(task, std::string(bytes.substr(at, kFileChunkBytesMax)));
  }
}

void count_misclassified(const PredictionInput& input,
                         const model::Signature& signature,
                         const PredictionsView& predictions,
                         PredictedRows& part) {
  const model::Rows rows = signature.labelled_rows(input.table);
  const std::vector<std::uint16_t> labels = signature.ground_truth(input.table, rows).labels;
  for (std::size_t n = 0; n < labels.size(); ++n) {
    const std::optional<RowPrediction> prediction = predictions.at(rows[n]);
    part.labelled += prediction ? 1U : 0U;
    part.misclassified += prediction && prediction->index != labels[n] ? 1U : 0U;
  }
  std::ranges::move(ground_truth(input, signature).warnings, std::back_inserter(part.warnings));
}

std::string predict_stage(const job::StageInput& task) {
  const auto [options, labelled, partition] = decode_binary<PredictRequest>(task.request);
  BinaryReader::require(!task.attachments.empty());
  const formats::ModelFile file = formats::decode_model(task.attachments.back().bytes, "the model");
  const auto loaded = model::load_model(file, "the model", model::Probabilities::kAsServed);
  const model::Signature& signature = loaded->signature();
  PartitionRows rows = read_partition(partition,
                                      input_read_options(signature, options.reading, options.keep),
                                      task.attachments,
                                      task.stop);
  PredictedRows part;
  part.rows = rows.table.rows();
  if (part.rows == 0) {
    return encode_binary(part);
  }
  const std::string name = "the partition from " + rows.origins->describe(0);
  const PredictionInput input =
      table_part_input(signature, std::move(rows.table), name, options.keep);
  Predictions predicted = predict_range(*loaded, input, 0, input.rows(), {task.threads, task.stop});
  part.inputs = input.value_counts(signature);
  model::count_predictions(
      signature.training.prediction, predicted.view(loaded->layout()), part.predictions);
  if (options.threshold) {
    BinaryReader::require(options.threshold->label < loaded->layout().probabilities);
    options.threshold->apply(predicted, loaded->layout());
  }
  const PredictionsView predictions = predicted.view(loaded->layout());
  part.warnings = input.warnings;
  if (labelled) {
    count_misclassified(input, signature, predictions, part);
  }
  for (Diagnostic& warning : part.warnings) {
    warning.message.insert(0, name + ": ");
  }
  for (std::size_t row = 0; row < part.rows; ++row) {
    if (const std::optional<RowError> error = predictions.error_at(row);
        error && ++part.errors == 1) {
      part.first_error = rows.origins->describe(row) + ": " + input.details.error(row, *error);
    }
  }
  OutputOptions output = {
      .format = options.is_parquet ? OutputFormat::kParquet : OutputFormat::kCsv,
      .top = options.top,
      .details = input.details,
      .is_part = true};
  if (options.interval) {
    output.intervals.emplace(file, *options.interval);
  }
  const OutputNames names(
      {.model = {}, .file = {}, .labels = signature.labels, .layout = loaded->layout()},
      signature.encoder.header());
  std::string csv;
  PredictionWriter writer(names, std::move(output), [&](std::string_view bytes) { csv += bytes; });
  writer.write(predictions);
  writer.finish();
  part.columns = writer.columns();
  emit_chunks(task, csv);
  return encode_binary(part);
}

bool have_same_order(const TypedColumns& own, const TypedColumns& columns) {
  return own.size() == columns.size() && std::ranges::is_sorted(positions_by_name(columns, own));
}

/// Returns CSV rows with their `own` columns in the order of `columns`, with an empty error if only
/// other parts have that column.
std::string rows_with_columns(std::string_view rows,
                              const TypedColumns& own,
                              const TypedColumns& columns) {
  if (have_same_order(own, columns)) {
    return std::string(rows);
  }
  const std::vector<std::size_t> positions = positions_by_name(columns, own);
  std::string csv;
  std::vector<std::string_view> fields;
  bool is_quoted = false;
  for (std::size_t begin = 0, at = 0; at < rows.size(); ++at) {
    is_quoted = is_quoted != (rows[at] == '"');
    if (is_quoted || (rows[at] != ',' && rows[at] != '\n')) {
      continue;
    }
    fields.push_back(rows.substr(begin, at - begin));
    begin = at + 1;
    if (rows[at] == '\n') {
      fields.resize(own.size() + 1);
      for (std::size_t k = 0; k < positions.size(); ++k) {
        csv.append(fields[positions[k]]) += k + 1 < positions.size() ? ',' : '\n';
      }
      fields.clear();
    }
  }
  return csv;
}

std::string csv_header(const TypedColumns& columns) {
  std::string header;
  for (const table::ParquetColumn& column : columns) {
    header += table::csv_field(plain_line(column.name)) + (&column == &columns.back() ? '\n' : ',');
  }
  return header;
}

/// Gives rows their final columns and format. For chunks of Parquet, returns ParquetBody::metadata.
std::string write_stage(const job::StageInput& task) {
  const auto request = decode_binary<WriteRequest>(task.request);
  std::string bytes;
  for (const Blob& chunk : task.attachments) {
    bytes += *chunk.bytes;
  }
  bytes = rows_with_columns(bytes, request.own, request.columns);
  if (request.is_parquet) {
    table::ParquetWriter writer;
    writer.append_csv(std::exchange(bytes, {}));
    writer.finish(request.columns, [&](std::string_view part) { bytes += part; });
  }
  if (request.is_file) {
    emit_part(task, request.is_parquet ? std::move(bytes) : csv_header(request.columns) + bytes);
    return "";
  }
  const auto body =
      request.is_parquet ? table::ParquetBody::of(bytes) : table::ParquetBody{bytes, ""};
  emit_chunks(task, body.pages);
  return std::string(body.metadata);
}

/// The predictions of all partitions.
struct PredictedParts {
  std::vector<StageOutput> outputs;
  std::vector<PredictedRows> each{};
  PredictedRows all{};

  [[nodiscard]] StageCall write_call(std::size_t n, const PredictionSource& source) const {
    const WriteRequest request = {
        each[n].columns, all.columns, source.is_parquet, !source.destination.empty()};
    return {job::stage_input("write", encode_binary(request), outputs[n].parts), each[n].rows};
  }
};

void check_destination(const PredictionSource& source, StageRunner& runner) {
  static_cast<void>(runner.once([&] {
    check_empty_prefix(runner.buckets(), source.destination);
    return "";
  }));
}

/// Writes an object for each partition with rows, and then the marker of success.
void write_objects(const PredictedParts& parts,
                   const PredictionSource& source,
                   const Digest& job,
                   StageRunner& runner) {
  std::vector<StageCall> calls;
  std::vector<std::string> urls;
  for (std::size_t n = 0; n < parts.each.size(); ++n) {
    if (parts.each[n].rows > 0) {
      urls.push_back(part_url(source.destination,
                              urls.size(),
                              job,
                              source.is_parquet ? OutputFormat::kParquet : OutputFormat::kCsv));
      calls.emplace_back(parts.write_call(n, source)).destination = urls.back();
    }
  }
  check_destination(source, runner);  // Something else may have written there meanwhile.
  static_cast<void>(runner.run(std::move(calls)));
  mark_success(runner.buckets(), source.destination, urls);
}

/// Returns the chunks of a stored file. Only its header or footer is made here.
std::vector<BlobRef> write_stored_file(PredictedParts parts,
                                       const PredictionSource& source,
                                       StageRunner& runner) {
  std::vector<StageCall> calls;
  std::vector<std::size_t> rewritten;
  for (std::size_t n = 0; n < parts.each.size(); ++n) {
    if (parts.each[n].rows > 0 &&
        (source.is_parquet || !have_same_order(parts.each[n].columns, parts.all.columns))) {
      calls.push_back(parts.write_call(n, source));
      rewritten.push_back(n);
    }
  }
  std::vector<std::pair<std::uint64_t, std::string>> footers;
  for (StageOutput& output : runner.run(std::move(calls))) {
    auto& [bytes, metadata] = footers.emplace_back(0, stage_result(runner.load(output.result)));
    for (const Blob& chunk : output.parts) {
      bytes += chunk.ref.bytes;
    }
    parts.outputs[rewritten[footers.size() - 1]] = std::move(output);
  }
  return decode_binary<std::vector<BlobRef>>(runner.once([&] {
    const auto keep_chunks = [&](std::string_view bytes) {
      return write_chunks(std::bind_front(&StageRunner::keep, &runner),
                          [&](const auto& write) { write(bytes); });
    };
    std::vector<BlobRef> chunks = keep_chunks(source.is_parquet ? std::string(table::kParquetMagic)
                                                                : csv_header(parts.all.columns));
    for (const StageOutput& output : parts.outputs) {
      std::ranges::transform(output.parts, std::back_inserter(chunks), &Blob::ref);
    }
    if (source.is_parquet) {
      std::ranges::copy(keep_chunks(table::joined_parquet_footer(footers)),
                        std::back_inserter(chunks));
    }
    return encode_binary(chunks);
  }));
}

StageCall predict_call(PredictRequest request, const Partition& partition, const BlobRef& model) {
  request.partition = partition;
  StageCall call = {job::stage_input("predict", encode_binary(request), partition.chunks()),
                    partition.rows()};
  call.input.attachments.push_back({model, nullptr});
  return call;
}

}  // namespace

std::string PredictionSource::encode() const { return encode_binary(*this) + input.encode(); }

PredictionSource PredictionSource::decode(std::string_view bytes) {
  BinaryReader reader{bytes};
  auto source = reader.next<PredictionSource>();
  source.reading.format.check();
  source.input = Manifest::decode(reader.rest);
  BinaryReader::require(source.input.images.empty());
  return source;
}

PredictionJob make_partitioned_prediction_job(const PredictionSource& source, PredictionPlan plan) {
  const Blob encoded = make_blob(source.encode());
  plan.source = encoded.ref;
  plan.batch_rows = 1;  // The workflow reports the size of its partitions instead.
  PredictionJob job = {{std::move(plan), source.input.blobs()}, {encoded}, {}};
  check_specification(job.specification);
  return job;
}

void register_prediction_stages() {
  job::register_stage("predict", reporting_errors<predict_stage>);
  job::register_stage("write", reporting_errors<write_stage>);
}

void predict_partitions(const PredictionPlan& plan, StageRunner& runner, job::WorkflowStep& step) {
  PredictRequest request = {PredictionSource::decode(*runner.load(plan.source.value()).bytes),
                            plan.labelled};
  Manifest input = std::exchange(request.options.input, {});
  const PredictionSource& source = request.options;
  add_objects(input, runner);
  if (!source.destination.empty()) {
    check_destination(source, runner);
  }
  const auto signature = model::Signature::of(
      formats::decode_model(runner.load(plan.model.file).bytes, "the model"), "the model");
  const std::vector<std::string>& paths = input.files.training;
  const std::optional<PartitionedTable> ranges =
      has_ranges(paths, input, 0, runner.loader())
          ? split_into_ranges(
                paths, input, input_read_options(signature, source.reading, source.keep), runner)
          : std::nullopt;
  require_input(ranges.has_value(), "the input files must be all CSV or all Parquet");
  const PartitionedTable& split = *ranges;

  std::vector<StageCall> calls;
  calls.reserve(split.partitions.size());
  for (const Partition& partition : split.partitions) {
    calls.push_back(predict_call(request, partition, plan.model.file));
  }
  job::Summary& summary = step.commit.summary;
  summary.rows = split.rows;
  summary.unlabelled = split.rows;  // The accuracy is unknown until all tasks have finished.
  summary.batch_rows = static_cast<std::uint32_t>(split.rows / calls.size());
  step.counted = &job::Summary::rows_done;
  PredictedParts parts = {runner.run(std::move(calls))};
  step.counted = nullptr;

  parts.all.warnings = split.notes;
  for (std::size_t n = 0; const StageOutput& output : parts.outputs) {
    parts.each.push_back(decode_binary<PredictedRows>(stage_result(runner.load(output.result))));
    parts.all.append(parts.each.back(), split.partitions[n++].ranges.front().path);
  }
  const PredictedRows& all = parts.all;
  require_input(all.rows > 0, plain_line(paths.front()) + ": has a header but no data rows");
  require_input(all.errors == 0 || all.errors < all.rows, "no row is usable: " + all.first_error);
  summary.rows = summary.rows_done = all.rows;
  summary.misclassified = all.misclassified;
  summary.unlabelled = all.rows - all.labelled;
  PredictionFile file = {{}, source.is_parquet, all.errors, condense(all.warnings)};
  model::add_drift_warnings(signature.training, all.inputs, "", file.warnings);
  model::add_prediction_drift_warning(signature.training, all.predictions, "", file.warnings);
  if (source.destination.empty()) {
    file.chunks = write_stored_file(parts, source, runner);
  } else {
    const Digest job =
        sha256(std::string(*runner.load(*plan.source).bytes) + plan.model.file.digest.hex());
    write_objects(parts, source, job, runner);
  }
  if (all.errors > 0) {
    file.warnings.push_back(
        {.code = "unusable_rows",
         .message = fmt::format("rows without a prediction: {} of {}, first at {}",
                                all.errors,
                                all.rows,
                                all.first_error)});
  }
  step.commit.outputs[job::kFileOutput] = make_blob(file.encode());
  step.outcome = job::prediction_outcome(plan, summary);
}

}  // namespace gradmill::pipeline
