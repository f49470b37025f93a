// The file that a prediction job writes to the cluster's store.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/blob_loader.h"
#include "job/durable.h"
#include "pipeline/predict/prediction_writer.h"
#include "protocol/submit_options.h"

namespace gradmill::pipeline {

/// The content of a job's output job::kFileOutput.
struct PredictionFile {
  /// Each is fit for the file store. With a PredictionPlan::source, they are outputs of the job.
  std::vector<BlobRef> chunks;
  bool is_parquet = false;
  std::uint64_t errors = 0;  ///< The rows without a prediction.
  Diagnostics warnings;

  [[nodiscard]] std::string encode() const;
  /// Safe for untrusted bytes. Throws Error(kInvalidInput).
  [[nodiscard]] static PredictionFile decode(std::string_view bytes);
};

/// Stores a chunk of a file, and returns its reference.
using ChunkSink = std::function<BlobRef(std::string chunk)>;

/// Cuts the bytes that `produce` writes into the chunks of a stored file, holding one at a time.
[[nodiscard]] std::vector<BlobRef> write_chunks(
    const ChunkSink& keep, const std::function<void(const PredictionWriter::Sink&)>& produce);

/// Returns the format that the extension of a file selects: CSV, Parquet or .npy.
[[nodiscard]] std::optional<OutputFormat> format_of_file(const std::string& name);

/// Returns the format of a job's output. That of a prefix in a bucket is CSV, unless the prefix has
/// another extension.
[[nodiscard]] std::optional<OutputFormat> format_of_output(const std::string& name);

/// Returns the name in `store:NAME`, or an `s3://` URL with a final slash. Throws
/// Error(kInvalidInput) for any other path.
[[nodiscard]] std::string stored_output_name(const std::string& path);

/// Throws Error(kInvalidInput) if a job with `model` cannot write `output`. The interval is not
/// checked, because that needs the model's file.
void check_stored_output(const StoredOutput& output, const ServedModel& model);

/// Writes the file of a job without a PredictionPlan::source that has predicted all its rows.
///
/// Throws Error(kInvalidInput) if no row has a prediction, Error(kCancelled) after `stop`, like
/// PredictionWriter::finish(), and the errors of `load` and `keep`.
[[nodiscard]] PredictionFile write_stored_output(const JobSpecification& specification,
                                                 const job::DurableState& state,
                                                 const StoredOutput& output,
                                                 const BlobLoader& load,
                                                 const ChunkSink& keep,
                                                 const std::stop_token& stop);

}  // namespace gradmill::pipeline
