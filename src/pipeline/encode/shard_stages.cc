#include "pipeline/encode/shard_stages.h"

#include <algorithm>
#include <cstring>
#include <deque>

#include "base/binary_codec.h"
#include "base/stop.h"
#include "pipeline/encode/partition_encoding.h"
#include "pipeline/plan/sample_weights.h"

namespace gradmill::pipeline {
namespace {

/// Returns an element of a shard's section, or `absent` if the shard lacks that section.
template <class T>
T section_value(std::string_view section, std::size_t index, T absent = {}) {
  if (!section.empty()) {
    std::memcpy(&absent, &section[index * sizeof(T)], sizeof(T));
  }
  return absent;
}

/// Returns slices of `stripes` in the order of their ranks.
std::vector<formats::ShardView> merge_by_rank(std::span<const Stripe> stripes) {
  if (stripes.size() == 1) {
    return {stripes.front().rows};
  }
  struct Slice {
    std::uint32_t rank, stripe, first, rows;
  };
  std::vector<Slice> slices;
  for (std::uint32_t n = 0; n < stripes.size(); ++n) {
    for (std::uint32_t first = 0; const RankRun run : stripes[n].runs) {
      slices.push_back({run.rank, n, first, run.rows});
      first += run.rows;
    }
  }
  std::ranges::stable_sort(slices, {}, &Slice::rank);
  std::vector<formats::ShardView> views;
  views.reserve(slices.size());
  for (const Slice& slice : slices) {
    views.push_back(formats::slice_shard(stripes[slice.stripe].rows, slice.first, slice.rows));
  }
  return views;
}

/// Returns the features of a stripe as floats, with embeddings instead of the indices of texts.
std::vector<float> expand_features(const formats::ShardView& rows,
                                   std::size_t attachment,
                                   const TextEmbedder& embedder) {
  if (!rows.has_floats) {
    const auto* const bytes = reinterpret_cast<const std::uint8_t*>(rows.values.data());
    return {bytes, bytes + rows.values.size()};
  }
  std::vector<float> values;
  for (std::size_t n = 0; n < std::size_t{rows.rows} * rows.features; ++n) {
    const auto value = section_value<float>(rows.values, n);
    if (n % rows.features + embedder.columns < rows.features) {
      values.push_back(value);
    } else {
      const std::span<const float> embedding = embedder.embedding(attachment, value);
      values.insert(values.end(), embedding.begin(), embedding.end());
    }
  }
  return values;
}

std::vector<float> weigh_rows(const formats::ShardView& rows,
                              std::span<const double> class_factors) {
  std::vector<float> weights(rows.rows);
  for (std::size_t row = 0; row < rows.rows; ++row) {
    const auto label = section_value<std::uint16_t>(rows.labels, row);
    BinaryReader::require(label < class_factors.size());
    weights[row] = stored_weight(section_value(rows.weights, row, 1.0F) * class_factors[label]);
  }
  return weights;
}

/// Returns whether concatenate_shards() can join the rows of two stripes.
bool have_same_sections(const formats::ShardView& a, const formats::ShardView& b) {
  return a.features == b.features && a.target_count == b.target_count &&
         a.weights.empty() == b.weights.empty() && a.blocks.empty() == b.blocks.empty();
}

/// Joins `blobs`, which start at attachment `first`.
Blob join_shard(std::span<const Blob> blobs,
                std::size_t first,
                std::span<const double> class_factors,
                const TextEmbedder& embedder) {
  std::deque<std::vector<float>> owners;
  const auto view_of = [&](std::vector<float> values) {
    const std::vector<float>& kept = owners.emplace_back(std::move(values));
    return std::string_view(reinterpret_cast<const char*>(kept.data()),
                            kept.size() * sizeof(float));
  };
  std::vector<Stripe> stripes;
  for (const Blob& blob : blobs) {
    stripes.push_back(Stripe::view(*blob.bytes));
    BinaryReader::require(have_same_sections(stripes.back().rows, stripes.front().rows));
  }
  const bool has_floats =
      std::ranges::any_of(stripes, [](const Stripe& stripe) { return stripe.rows.has_floats; });
  for (std::size_t n = 0; n < stripes.size(); ++n) {
    formats::ShardView& rows = stripes[n].rows;
    if (rows.has_floats != has_floats || embedder.columns > 0) {
      rows.values = view_of(expand_features(rows, first + n, embedder));
      rows.features = static_cast<std::uint32_t>(rows.values.size() / sizeof(float) / rows.rows);
      rows.has_floats = true;
    }
    if (!class_factors.empty()) {
      rows.weights = view_of(weigh_rows(rows, class_factors));
    }
  }
  return store_joined_shard(merge_by_rank(stripes));
}

/// See JoinedShards::label_sums.
void add_label_sums(const formats::ShardView& rows, std::vector<double>& sums) {
  sums.resize(std::max<std::size_t>(sums.size(), 1 + rows.classes + rows.target_count));
  for (std::size_t row = 0; row < rows.rows; ++row) {
    const double weight = section_value(rows.weights, row, 1.0F);
    sums[0] += weight;
    if (rows.target_count == 0) {
      const std::size_t label = section_value<std::uint16_t>(rows.labels, row);
      BinaryReader::require(label < rows.classes);
      sums[1 + label] += weight;
    }
    for (std::size_t k = 0; k < rows.target_count; ++k) {
      sums[1 + k] += weight * section_value<double>(rows.targets, row * rows.target_count + k);
    }
  }
}

}  // namespace

JoinedShards join_shards(const JoinRequest& request,
                         const job::StageInput& input,
                         const TextEmbedder& embedder) {
  BinaryReader::require(request.stripes.size() == request.hashed_rows.size());
  JoinedShards joined;
  for (std::size_t first = 0; const std::uint64_t count : request.stripes) {
    throw_if_stopped(input.stop);
    BinaryReader::require(count > 0 && count <= input.attachments.size() - first);
    const Blob shard =
        join_shard(input.attachments.subspan(first, count), first, request.class_factors, embedder);
    first += count;
    const formats::ShardView view = formats::view_shard(*shard.bytes);
    joined.hashes.push_back(
        first_hashes(shard, request.compared, request.hashed_rows[joined.rows.size()]));
    joined.rows.push_back(view.rows);
    joined.features = view.features;
    joined.has_floats |= view.has_floats;
    add_column_sums(shard, request.moments, {}, joined.sums);
    add_label_sums(view, joined.label_sums);
    if (request.sampled_shards > 0) {
      sample_targets(shard, request.sampled_shards, joined.sampled_targets);
    }
    input.emit({shard});
  }
  return joined;
}

std::string join_stage(const job::StageInput& input) {
  const JoinedShards joined = join_shards(decode_binary<JoinRequest>(input.request), input);
  return encode_binary(std::pair(joined, joined.label_sums));
}

JoinedShards decode_joined_shards(std::string_view bytes) {
  BinaryReader reader{bytes};
  auto joined = reader.next<JoinedShards>();
  if (!reader.rest.empty()) {  // The results in a store of schema 5 have no such sums.
    reader.read(joined.label_sums);
  }
  return joined;
}

std::string recount_stage(const job::StageInput& input) {
  const auto request = decode_binary<RecountRequest>(input.request);
  BinaryReader::require(!input.attachments.empty());
  const std::span<const Blob> shards =
      input.attachments.first(input.attachments.size() - (request.counts_rows ? 1 : 0));
  Recount counted;
  for (const Blob& shard : shards) {
    add_column_sums(shard, request.moments, request.mean, counted.squares);
  }
  if (request.counts_rows) {
    const auto hashes = decode_binary<std::vector<std::uint64_t>>(*input.attachments.back().bytes);
    const std::vector<std::uint8_t> counts = count_occurrences(hashes, shards, request.compared);
    for (std::uint32_t n = 0; n < counts.size(); ++n) {
      if (counts[n] > 0) {
        counted.occurrences.emplace_back(n, counts[n]);
      }
    }
  }
  return encode_binary(counted);
}

}  // namespace gradmill::pipeline
