// Predictions in a bucket: parts below a prefix and then a marker, as Hadoop and Spark write them.
#pragma once

#include <span>
#include <string>

#include "base/buckets.h"
#include "pipeline/predict/prediction_writer.h"
#include "pipeline/predict/stored_output.h"

namespace gradmill::pipeline {

/// Returns the URL of a part. `identity` tells different jobs apart, so that a repeated write has
/// the same content, and no write replaces an object of another job.
[[nodiscard]] std::string part_url(const std::string& prefix,
                                   std::size_t index,
                                   const Digest& identity,
                                   OutputFormat format);

/// Writes the object _SUCCESS. Throws Error(kInvalidInput) instead unless the objects below
/// `prefix` are exactly `parts`. Idempotent.
void mark_success(Buckets& buckets, const std::string& prefix, std::span<const std::string> parts);

/// Writes `content` as the only part, and then the marker. Throws Error(kInvalidInput), and writes
/// nothing, if `prefix` has other objects. Idempotent.
void write_single_part(Buckets& buckets,
                       const std::string& prefix,
                       std::string_view content,
                       OutputFormat format);

/// Like write_stored_output(), with write_single_part(). The result has no chunks.
[[nodiscard]] PredictionFile write_bucket_output(const JobSpecification& specification,
                                                 const job::DurableState& state,
                                                 const StoredOutput& output,
                                                 const BlobLoader& load,
                                                 Buckets& buckets,
                                                 const std::stop_token& stop);

}  // namespace gradmill::pipeline
