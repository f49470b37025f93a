#include "client/commands/stored_prediction.h"

#include <ostream>

#include "base/durable_file.h"
#include "base/spilled_bytes.h"
#include "client/commands/prediction_input.h"
#include "client/commands/prediction_output.h"
#include "client/files/cluster_training.h"
#include "client/files/upload.h"
#include "client/report/output_file.h"
#include "client/request/store_path.h"
#include "engine/partition/split.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"

namespace gradmill::client {
namespace {

/// Judges stored files by their names and sizes, so that they need not be downloaded.
bool is_large_splittable_table(const engine::Manifest& input) {
  constexpr std::uint64_t kTypicalCompression = 4;
  std::uint64_t bytes = 0;
  for (const auto& [path, content] : input.contents) {
    const std::string name = parse_store_path(path).name;
    const std::string plain = name.ends_with(".gz") ? table::uncompressed_name(name) : name;
    const bool is_parquet = table::is_parquet_path(name);
    if (!is_parquet && !plain.ends_with(".csv") && !plain.ends_with(".tsv") &&
        !plain.ends_with(".txt")) {
      return false;
    }
    for (const FileExtent& extent : content) {
      bytes += extent.bytes * (is_parquet || plain != name ? kTypicalCompression : 1);
    }
  }
  return bytes >= engine::kPartitionsOfLargeTable * input.partition_bytes;
}

}  // namespace

std::optional<Submission> partitioned_prediction(const PredictFileRequest& request,
                                                 const ServedModel& model,
                                                 CoordinatorClient& link) {
  const bool is_parquet = table::is_parquet_path(request.output);
  if (!is_store_path(request.file) || !is_store_path(request.output) || model.backbone ||
      request.batch_rows || (!is_parquet && !request.output.ends_with(".csv"))) {
    return std::nullopt;
  }
  std::string path = request.file;
  engine::FileContents stored;
  std::map<std::string, FileRef> versions;
  std::vector<FileRef> inputs;
  for (auto& [name, file] : engine::open_stored_path(path, cluster_resolvers(link, {}))) {
    versions[name] = file.version;
    stored[name] = std::move(file.content);
  }
  engine::PredictionSource source = {{},
                                     request.rows.reading,
                                     request.rows.keep,
                                     request.items.top,
                                     request.rows.interval,
                                     is_parquet,
                                     engine::Threshold::parse(request.rows.threshold, model)};
  for (const std::string& file : table::list_table_files(path, engine::BlobFiles(stored))) {
    source.input.files.training.push_back(file);
    source.input.contents[file] = stored.at(file);
    inputs.push_back(versions.at(file));
  }
  if (!is_large_splittable_table(source.input)) {
    return std::nullopt;
  }
  reject_item_options(request.items, request.output, model);
  engine::PredictionJob job = engine::make_partitioned_prediction_job(
      source, {.model = model, .labelled = request.labelled});
  SubmitOptions options = {
      .model = request.model, .priority = request.priority, .nodes = request.nodes};
  options.record_inputs(std::move(inputs), job.blobs);
  return Submission{std::move(job.specification), std::move(job.blobs), std::move(options)};
}

std::string save_prediction_file(const engine::PredictionFile& file,
                                 const JobOutputRequest& request,
                                 CoordinatorClient& link,
                                 const Console& console) {
  require_input(request.top == 0 && !request.interval && request.threshold.empty(),
                "the job has already written its output; give --threshold, --top and --interval "
                "when you submit it");
  require_input(format_of_path(request.output) ==
                    (file.is_parquet ? engine::OutputFormat::kParquet : engine::OutputFormat::kCsv),
                std::string("the job has written a file; fetch it with --output FILE.") +
                    (file.is_parquet ? "parquet" : "csv"));
  if (is_store_path(request.output)) {
    const std::string name = parse_store_destination(request.output);
    return std::string(kStoreScheme) +
           FileRef{name, commit_blobs(link, name, file.chunks).version}.text();
  }
  std::vector<SharedBytes> chunks;
  std::vector<std::string_view> views;
  for (const BlobRef& ref : file.chunks) {
    const Blob chunk = link.get_blob(ref);
    if (names_file(request.output)) {
      views.push_back(*chunks.emplace_back(share_or_spill(std::string(*chunk.bytes))));
    } else if (!(console.out << *chunk.bytes)) {
      throw Error(ErrorCode::kFailed,
                  "cannot write the predictions: the pipe is closed or the disk is full");
    }
  }
  if (names_file(request.output)) {
    write_file_durably(request.output, views);
  }
  return request.output;
}

}  // namespace gradmill::client
