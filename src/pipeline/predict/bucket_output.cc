#include "pipeline/predict/bucket_output.h"

#include <set>

#include <fmt/core.h>

#include "base/plain_text.h"

namespace gradmill::pipeline {
namespace {

std::string marker_url(const std::string& prefix) {
  return without_final_slash(prefix) + "/_SUCCESS";
}

/// Returns how many of `parts` exist. Throws if there are other objects, apart from the marker.
std::size_t count_parts(Buckets& buckets,
                        const std::string& prefix,
                        std::span<const std::string> parts) try {
  const std::set<std::string> expected(parts.begin(), parts.end());
  std::size_t count = 0;
  for (const ObjectVersion& object : list_objects(buckets, without_final_slash(prefix) + '/')) {
    require_input(expected.contains(object.url) || object.url == marker_url(prefix),
                  plain_line(object.url) +
                      " is not from this job; choose an output that is empty, and that nothing "
                      "else writes to");
    count += expected.count(object.url);
  }
  return count;
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  return 0;
}

}  // namespace

std::string part_url(const std::string& prefix,
                     std::size_t index,
                     const Digest& identity,
                     OutputFormat format) {
  return fmt::format("{}/part-{:05}-{}.{}",
                     without_final_slash(prefix),
                     index,
                     identity.hex().substr(0, 12),
                     format == OutputFormat::kParquet ? "parquet"
                     : format == OutputFormat::kNpy   ? "npy"
                                                      : "csv");
}

void mark_success(Buckets& buckets, const std::string& prefix, std::span<const std::string> parts) {
  require_input(count_parts(buckets, prefix, parts) == parts.size(),
                plain_line(prefix) +
                    ": parts were deleted while the job ran; empty it, and run the job again");
  buckets.write(marker_url(prefix), "");
}

void write_single_part(Buckets& buckets,
                       const std::string& prefix,
                       std::string_view content,
                       OutputFormat format) {
  const std::string url = part_url(prefix, 0, sha256(content), format);
  if (count_parts(buckets, prefix, {&url, 1}) == 0) {
    buckets.write(url, content);
  }
  mark_success(buckets, prefix, {&url, 1});
}

PredictionFile write_bucket_output(const JobSpecification& specification,
                                   const job::DurableState& state,
                                   const StoredOutput& output,
                                   const BlobLoader& load,
                                   Buckets& buckets,
                                   const std::stop_token& stop) {
  std::string content;
  const auto append = [&](const std::string& chunk) {
    content += chunk;
    return BlobRef();
  };
  PredictionFile file = write_stored_output(specification, state, output, load, append, stop);
  write_single_part(buckets, output.name, content, format_of_output(output.name).value());
  file.chunks.clear();
  return file;
}

}  // namespace gradmill::pipeline
