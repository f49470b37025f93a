#include "pipeline/stored_prediction.h"

#include <expected>

#include "base/plain_text.h"
#include "pipeline/split/split.h"
#include "pipeline/workflow/partitioned_prediction.h"
#include "protocol/output_place.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"

namespace gradmill::pipeline {
namespace {

/// Estimates the uncompressed size of stored files from their names, so that they need not be read.
/// Returns the path of a file instead if it cannot be split into partitions, or not like the first.
std::expected<std::uint64_t, std::string> splittable_bytes(const std::vector<std::string>& paths,
                                                           const FileContents& contents) {
  constexpr std::uint64_t kTypicalCompression = 4;
  std::uint64_t bytes = 0;
  bool are_parquet = false;
  for (const std::string& path : paths) {
    const std::string name = is_s3_url(path) ? path : parse_store_path(path).name;
    const std::string plain = name.ends_with(".gz") ? table::uncompressed_name(name) : name;
    const bool is_parquet = table::is_parquet_path(name);
    const bool is_text =
        plain.ends_with(".csv") || plain.ends_with(".tsv") || plain.ends_with(".txt");
    if (&path == &paths.front()) {
      are_parquet = is_parquet;
    }
    if (are_parquet ? !is_parquet : !is_text) {
      return std::unexpected(path);
    }
    for (const FileExtent& extent : contents.at(path)) {
      bytes += extent.bytes * (is_parquet || plain != name ? kTypicalCompression : 1);
    }
  }
  return bytes;
}

}  // namespace

std::optional<PredictionJob> make_stored_prediction_job(StoredPrediction request,
                                                        const PredictionPlan& plan,
                                                        const Resolvers& resolvers) {
  const StoredOutput& output = request.output;
  if (!output.name.empty()) {
    check_output_outside(
        is_s3_url(output.name) ? output.name : std::string(kStoreScheme) + output.name,
        request.path);
  }
  const std::optional<OutputFormat> format = format_of_output(output.name);
  const bool reads_bucket = is_s3_url(request.path);
  if ((!reads_bucket && !request.path.starts_with(kStoreScheme)) || plan.model.backbone ||
      plan.batch_rows > 0 || (format != OutputFormat::kCsv && format != OutputFormat::kParquet)) {
    return std::nullopt;
  }
  std::map<std::string, StoredFile> files;
  std::map<std::string, ObjectVersion> objects;
  FileContents contents;
  LocalStageRunner runner(1, {}, resolvers.stored_blob, resolvers.buckets.get());
  if (reads_bucket) {
    for (ObjectVersion& object : open_bucket_path(request.path, resolvers)) {
      contents[object.url] = runner.add_object(object);
      objects[object.url] = std::move(object);
    }
  } else {
    for (const auto& [path, file] : files = open_stored_path(request.path, resolvers)) {
      contents[path] = file.content;
    }
  }
  const auto [paths, ignored] =
      table::list_tables(request.path, BlobFiles(contents, runner.loader()));
  const std::expected<std::uint64_t, std::string> bytes = splittable_bytes(paths, contents);
  if (!bytes && request.allows_small_input && !reads_bucket) {
    throw invalid_input(plain_line(bytes.error()) +
                        ": the tables of a stored folder must be all .csv or all .parquet here; "
                        "submit the job from the command line or Python");
  }
  const bool writes_bucket = is_s3_url(output.name);
  if (!bytes || (!request.allows_small_input && !reads_bucket && !writes_bucket &&
                 paths.size() <= kFilesOfLargeTable &&
                 *bytes < kPartitionsOfLargeTable * default_partition_bytes())) {
    return std::nullopt;
  }
  const bool follows_input = writes_bucket && !format_of_file(without_final_slash(output.name));
  PredictionSource source = {
      {.files = {paths, {}, {}}},
      request.reading,
      request.keep,
      output.top,
      output.interval,
      follows_input ? table::is_parquet_path(reads_bucket ? paths.front()
                                                          : files.at(paths.front()).version.name)
                    : format == OutputFormat::kParquet,
      Threshold::parse(output.threshold, plan.model),
      writes_bucket ? output.name : ""};
  std::vector<FileRef> inputs;
  for (const std::string& path : paths) {
    if (reads_bucket) {
      source.input.objects.push_back(objects.at(path));
      source.input.sources = {request.path};
    } else {
      source.input.contents[path] = contents.at(path);
      inputs.push_back(files.at(path).version);
    }
  }
  PredictionJob job = make_partitioned_prediction_job(source, plan);
  job.inputs = std::move(inputs);
  if (!ignored.empty()) {
    job.warnings.push_back(table::ignored_files_note(ignored));
  }
  return job;
}

std::pair<PredictionFile, std::uint64_t> predict_between_buckets(
    const PredictionJob& job,
    const Blob& model,
    Buckets& buckets,
    const model::PredictOptions& options) {
  std::vector<Blob> blobs = job.blobs;
  blobs.push_back(model);
  LocalStageRunner runner(options.threads, options.stop, loader_of(blobs), &buckets);
  job::WorkflowStep step;
  predict_partitions(*job.specification.prediction(), runner, step);
  return {PredictionFile::decode(*step.commit.outputs.at(job::kFileOutput).bytes),
          step.commit.summary.rows};
}

}  // namespace gradmill::pipeline
