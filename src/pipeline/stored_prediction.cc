#include "pipeline/stored_prediction.h"

#include "pipeline/split/split.h"
#include "pipeline/workflow/partitioned_prediction.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"

namespace gradmill::pipeline {
namespace {

/// Estimates the uncompressed size of stored files from their names, so that they need not be read.
/// Returns nullopt if one cannot be split into partitions.
std::optional<std::uint64_t> splittable_bytes(const Manifest& input) {
  constexpr std::uint64_t kTypicalCompression = 4;
  std::uint64_t bytes = 0;
  for (const auto& [path, content] : input.contents) {
    const std::string name = parse_store_path(path).name;
    const std::string plain = name.ends_with(".gz") ? table::uncompressed_name(name) : name;
    const bool is_parquet = table::is_parquet_path(name);
    if (!is_parquet && !plain.ends_with(".csv") && !plain.ends_with(".tsv") &&
        !plain.ends_with(".txt")) {
      return std::nullopt;
    }
    for (const FileExtent& extent : content) {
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
  const std::optional<OutputFormat> format = format_of_file(output.name);
  if (!request.path.starts_with(kStoreScheme) || plan.model.backbone || plan.batch_rows > 0 ||
      (format != OutputFormat::kCsv && format != OutputFormat::kParquet)) {
    return std::nullopt;
  }
  const std::map<std::string, StoredFile> files = open_stored_path(request.path, resolvers);
  FileContents contents;
  for (const auto& [path, file] : files) {
    contents[path] = file.content;
  }
  PredictionSource source = {{},
                             request.reading,
                             request.keep,
                             output.top,
                             output.interval,
                             format == OutputFormat::kParquet,
                             Threshold::parse(output.threshold, plan.model)};
  std::vector<FileRef> inputs;
  for (const std::string& path : table::list_table_files(request.path, BlobFiles(contents))) {
    source.input.files.training.push_back(path);
    source.input.contents[path] = contents.at(path);
    inputs.push_back(files.at(path).version);
  }
  const std::optional<std::uint64_t> bytes = splittable_bytes(source.input);
  if (!bytes || (!request.allows_small_input &&
                 *bytes < kPartitionsOfLargeTable * source.input.partition_bytes)) {
    return std::nullopt;
  }
  PredictionJob job = make_partitioned_prediction_job(source, plan);
  job.inputs = std::move(inputs);
  return job;
}

}  // namespace gradmill::pipeline
