// The tasks of the join stage. Each handles some consecutive shards of one table.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "job/stage.h"
#include "pipeline/encode/repeated_rows.h"
#include "pipeline/encode/stored_shards.h"

namespace gradmill::pipeline {

/// The attachments are the stripes of each shard in turn, in the order of their partitions.
struct JoinRequest {
  std::vector<std::uint64_t> stripes{};      ///< Their number for each shard.
  std::vector<std::uint64_t> hashed_rows{};  ///< For each shard; see first_hashes().
  Compared compared = Compared::kFeatures;
  std::vector<double> class_factors{};  ///< For the weights of the rows, or empty.
  Moments moments = Moments::kNone;
  std::uint64_t sampled_shards = 0;  ///< If positive, see sample_targets().
};

/// Describes the shards, which are payloads.
struct JoinedShards {
  std::vector<std::uint64_t> rows{};
  std::uint32_t features = 0;
  bool has_floats = false;
  std::vector<double> sums{};
  std::vector<std::vector<double>> sampled_targets{};
  std::vector<std::vector<std::uint64_t>> hashes{};  ///< For each shard.
  /// The sum of the rows' weights, followed by the weighted sum of each class or target. Classes
  /// after the last that occurs are omitted.
  std::vector<double> label_sums{};
};

/// A second pass, for what depends on the first. The attachments are the shards and then, if it
/// `counts_rows`, the encode_binary() of hashes.
struct RecountRequest {
  Moments moments = Moments::kNone;
  std::vector<double> mean{};
  bool counts_rows = false;
  Compared compared = Compared::kFeatures;
};

struct Recount {
  std::vector<double> squares{};
  /// The index of each hash that occurs, and how often.
  std::vector<std::pair<std::uint32_t, std::uint8_t>> occurrences{};
};

auto as_tuple(MaybeConst<JoinRequest> auto& request) {
  return std::tie(request.stripes,
                  request.hashed_rows,
                  request.compared,
                  request.class_factors,
                  request.moments,
                  request.sampled_shards);
}
auto as_tuple(MaybeConst<JoinedShards> auto& joined) {
  return std::tie(joined.rows,
                  joined.features,
                  joined.has_floats,
                  joined.sums,
                  joined.sampled_targets,
                  joined.hashes);
}
auto as_tuple(MaybeConst<RecountRequest> auto& request) {
  return std::tie(request.moments, request.mean, request.counts_rows, request.compared);
}
auto as_tuple(MaybeConst<Recount> auto& counted) {
  return std::tie(counted.squares, counted.occurrences);
}

/// Replaces the indices with which the rows of a stripe end.
struct TextEmbedder {
  std::size_t columns = 0;
  /// Returns the embedding of EncodedPartition::texts[`text`] of the partition of an attachment.
  std::function<std::span<const float>(std::size_t attachment, float text)> embedding{};
};

/// Builds shards, and emits them with their digests. Throws Error(kInvalidInput) for malformed
/// input.
[[nodiscard]] JoinedShards join_shards(const JoinRequest& request,
                                       const job::StageInput& input,
                                       const TextEmbedder& embedder = {});

/// Parses the result of join_stage(). Throws Error(kInvalidInput) for malformed bytes.
[[nodiscard]] JoinedShards decode_joined_shards(std::string_view bytes);

/// The Stages that return a JoinedShards and a Recount.
[[nodiscard]] std::string join_stage(const job::StageInput& input);
[[nodiscard]] std::string recount_stage(const job::StageInput& input);

}  // namespace gradmill::pipeline
